"""A client of /mcp: the official Python SDK, called without `await`."""
import contextlib
import json

import httpx2
from anyio.from_thread import start_blocking_portal
from mcp import Client
from mcp.client.streamable_http import streamable_http_client


class Agent(contextlib.ExitStack):
    """`options` are those of the SDK's Client, such as mode="legacy"."""

    def __init__(self, port, user=None, password="p", token=None, **options):
        super().__init__()
        self.portal = self.enter_context(start_blocking_portal())
        http = httpx2.AsyncClient(auth=user and (user, password), timeout=120, trust_env=False,
                                  headers={"Authorization": f"Bearer {token}"} if token else {})
        self.enter_context(self.portal.wrap_async_context_manager(http))
        transport = streamable_http_client(f"http://127.0.0.1:{port}/mcp", http_client=http)
        self.client = self.enter_context(self.portal.wrap_async_context_manager(Client(transport, **options)))

    def tools(self):
        return self.portal.call(self.client.list_tools).tools

    def attempt(self, tool, **arguments):
        """Whether the call failed, and its result."""
        result = self.portal.call(self.client.call_tool, tool, arguments)
        assert json.loads(result.content[0].text) == result.structured_content
        return result.is_error, result.structured_content

    def call(self, tool, **arguments):
        is_error, result = self.attempt(tool, **arguments)
        assert not is_error, result
        return result

    def error(self, tool, **arguments):
        is_error, result = self.attempt(tool, **arguments)
        assert is_error, f"accepted: {arguments}: {result}"
        return result

    def rows(self, sql):
        return self.call("query", sql=sql)["rows"]
