"""Prefect 3 migrates its database, runs a flow and polls for work.

usage: app_prefect.py PORT FOLDER
"""

import asyncio
import os
import subprocess
import sys
import time

import httpx
from check import checked, done, equal, new_database
from ports import free_port

port, folder = sys.argv[1:3]
api_port = free_port()
api = f"http://127.0.0.1:{api_port}/api"
os.makedirs(folder, exist_ok=True)
os.environ.update(
    PREFECT_HOME=folder,
    PREFECT_API_URL=api,
    PREFECT_API_DATABASE_CONNECTION_URL=f"postgresql+asyncpg://admin@127.0.0.1:{port}/{new_database(port, 'prefect')}",
    PREFECT_API_DATABASE_TIMEOUT="120",
    PREFECT_SERVER_ANALYTICS_ENABLED="false",
    PREFECT_CLOUD_ENABLE_ORCHESTRATION_TELEMETRY="false",
    PREFECT_UI_ENABLED="false",
    DO_NOT_TRACK="1",
    NO_PROXY="127.0.0.1",
    no_proxy="127.0.0.1",
)

# Prefect reads its settings when it is imported.
from prefect import flow, get_client, task  # noqa: E402
from prefect.client.schemas.actions import WorkPoolCreate  # noqa: E402

PREFECT = [sys.executable, "-m", "prefect"]


@task
def square(n):
    return n * n


@flow
def squares():
    return sum(square(n) for n in range(4))


def await_api(server):
    while server.poll() is None:
        try:
            return httpx.get(f"{api}/health", timeout=120).raise_for_status()
        except httpx.TransportError:
            time.sleep(0.5)
    raise AssertionError(f"Prefect's server has ended; see {folder}/server.log")


async def poll():
    async with get_client() as client:
        await client.create_work_pool(WorkPoolCreate(name="pool", type="process"))
        queue = await client.create_work_queue("narrow", work_pool_name="pool", concurrency_limit=2)
        deployment = await client.create_deployment(
            await client.create_flow(squares), "nightly", work_pool_name="pool", work_queue_name="narrow"
        )
        runs = [(await client.create_flow_run_from_deployment(deployment)).id for _ in range(3)]
        equal([found.flow_run.id for found in await client.get_scheduled_flow_runs_for_work_pool("pool")], runs[:2])
        equal({found.id for found in await client.get_runs_in_work_queue(queue.id)}, set(runs[:2]))


@checked
def migrations():
    """Prefect's migrations run"""
    result = subprocess.run([*PREFECT, "server", "database", "upgrade", "-y"], capture_output=True, text=True)
    assert result.returncode == 0, (result.stdout + result.stderr)[-1500:]


with open(f"{folder}/server.log", "w+") as log:
    start = [*PREFECT, "server", "start", "--host", "127.0.0.1", "--port", str(api_port)]
    server = subprocess.Popen(start, stdout=log, stderr=log)
    try:
        await_api(server)

        @checked
        def flow_run():
            """a flow runs, and its state is stored"""
            state = squares(return_state=True)
            stored = httpx.get(f"{api}/flow_runs/{state.state_details.flow_run_id}", timeout=120).json()
            equal((state.result(), stored["state_type"]), (14, "COMPLETED"))

        @checked
        def polling():
            """a work pool and a queue give as many scheduled runs as the queue has slots"""
            asyncio.run(poll())

    finally:
        server.terminate()
        server.wait()

    @checked
    def services():
        """no statement of Prefect's background services has failed"""
        log.seek(0)
        equal(sorted({line for line in log if "asyncpg.exceptions" in line}), [])


done()
