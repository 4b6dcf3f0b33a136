"""For tests of published pages: a site that signs page tokens with a secret, and an administrator who publishes."""
import json
import pathlib
import time
import urllib.parse

import jwt
from web import Client

SECRET = "0123456789abcdef" * 4


def site_flags(folder):
    pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
    pathlib.Path(folder, "secret").write_text(SECRET + "\n")
    return ["--embed-secret-file", f"{folder}/secret"]


def site_token(page, filters=None, secret=SECRET, **changes):
    claims = {"leibrix_page": page, "leibrix_filters": filters, "exp": time.time() + 3600} | changes
    return jwt.encode({name: value for name, value in claims.items() if value is not None}, secret, "HS256")


def visitor(server, page, filters=None, **changes):
    return Client(server, token=site_token(page, filters, **changes))


def call(client, method, path, body=None, status=200, **headers):
    response = client(method, path, body, **headers)
    assert response.status_code == status, f"{method} {path} {body}: {response.status_code} {response.text}"
    return response.json()


def refusal(client, sql, status=403):
    """The whole error, as text."""
    return json.dumps(call(client, "POST", "/query", {"sql": sql}, status))


def save(client, name, relation, *parameters, status=200):
    """`parameters` are pairs, whose values may be lists."""
    pairs = [(key, value if isinstance(value, str) else json.dumps(value)) for key, value in parameters]
    page = {"name": name, "content": urllib.parse.urlencode([("from", relation), *pairs]), "replace": True}
    return call(client, "POST", "/api/v1/saved-pages", page, status)


def publish(client, name, status=200, **options):
    return call(client, "POST", f"/api/v1/published-pages/{name}", options, status)
