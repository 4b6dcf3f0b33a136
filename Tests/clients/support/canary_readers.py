"""Restricted users who read without pause, for canaries.py."""

import base64
import contextlib
import hmac
import json
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterator

from canary_sources import CANARY
from own_cluster import get, psycopg
from pyarrow import ArrowException, flight
from waiting import until

SECRET = "0123456789abcdef" * 4
Ports = dict[str, int]


def over_postgres(ports: Ports, user: str, statements: list[str]) -> Iterator[str]:
    options = {"host": "127.0.0.1", "port": ports["pg"], "dbname": "leibrix", "autocommit": True}
    with psycopg.connect(user=user, password="p", **options) as connection:
        for sql in statements:
            try:
                yield str(connection.execute(sql, prepare=True).fetchall())
            except psycopg.Error as error:
                yield f"{error.sqlstate} {error} {error.diag.message_detail} {error.diag.message_hint}"


def over_http(ports: Ports, user: str, statements: list[str]) -> Iterator[str]:
    return (get(ports["http"], "/query", f"{user}:p", {"sql": sql})[1] for sql in statements)


def over_flight(ports: Ports, user: str, statements: list[str]) -> Iterator[str]:
    with flight.connect(f"grpc://127.0.0.1:{ports['flight']}") as client:
        options = flight.FlightCallOptions(headers=[client.authenticate_basic_token(user, "p")], timeout=120)
        for sql in statements:
            try:
                info = client.get_flight_info(flight.FlightDescriptor.for_command(sql), options)
                yield str(client.do_get(info.endpoints[0].ticket, options).read_all().to_pylist())
            except ArrowException as error:
                yield str(error)


def over_mysql(ports: Ports, user: str, statements: list[str]) -> Iterator[str]:
    client = ["mariadb", "--no-defaults", "-h127.0.0.1", f"-P{ports['mysql']}", f"-u{user}", "-pp", "-Nf", "leibrix"]
    done = subprocess.run(client, input=";\n".join(statements), capture_output=True, text=True)
    yield done.stdout + done.stderr


def page_token(page: str) -> str:
    def encoded(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).decode().rstrip("=")

    claims = {"leibrix_page": page, "leibrix_filters": {"owner": "reader"}, "exp": time.time() + 3600}
    signed = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "HS256", "typ": "JWT"}, claims))
    return f"{signed}.{encoded(hmac.digest(SECRET.encode(), signed.encode(), 'sha256'))}"


def as_visitor(ports: Ports, _: str, pages: list[str]) -> Iterator[str]:
    """Each page has the name of its dataset."""
    for page in pages:
        headers = {"Authorization": f"Bearer {page_token(page)}", "Content-Type": "application/json"}
        body = json.dumps({"sql": f'SELECT * FROM "public"."{page}"'}).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{ports['http']}/query", body, headers)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
                yield answer.read().decode()
        except urllib.error.HTTPError as error:
            yield error.read().decode()


def over_grpc(ports: Ports, user: str, datasets: list[str]) -> Iterator[str]:
    """It runs no queries, but it shows why a load has failed."""
    for method, dataset in [("ListDatasets", ""), ("RefreshDataset", datasets[0])]:
        request = b"\x12" + bytes([len(dataset)]) + dataset.encode()
        address = f"http://127.0.0.1:{ports['rpc']}/leibrix.v1.ManagementService/{method}"
        client = ["curl", "-q", "-si", "--noproxy", "*", "--http2-prior-knowledge", "-u", f"{user}:p", address]
        client += ["-H", "content-type: application/grpc", "-H", "te: trailers", "--data-binary", "@-"]
        framed = b"\0" + len(request).to_bytes(4, "big") + request
        yield subprocess.run(client, input=framed, capture_output=True).stdout.decode(errors="replace")


PROTOCOLS = [over_postgres, over_http, over_flight, over_mysql]


class Readers(contextlib.AbstractContextManager):
    """Takes the ways to read in turn. `work` gives a way's user, its statements, and whether each must succeed."""

    def __init__(self, ports: Callable[[], Ports], work: Callable[[Callable], tuple], pause: float) -> None:
        """It pauses between two ways, unless a round is awaited or its statements must succeed."""
        self.ports, self.work, self.pause, self.is_stopped = ports, work, pause, False
        self.ways, self.hurry = [*PROTOCOLS, as_visitor, over_grpc], threading.Event()
        self.leaks, self.refusals, self.turns, self.rows = [], [], 0, Counter()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def __exit__(self, *error: object) -> None:
        self.is_stopped = True
        self.thread.join()

    def run(self) -> None:
        while not self.is_stopped:
            way = self.ways[self.turns % len(self.ways)]
            user, statements, must_succeed = self.work(way)
            # A server that is down answers nothing.
            with contextlib.suppress(psycopg.OperationalError, OSError, ArrowException, ValueError):
                for place, answer in enumerate(way(self.ports(), user, statements) if statements else []):
                    self.rows[way.__name__] += ("grpc-status: 0" if way is over_grpc else "plain") in answer
                    if CANARY in answer or must_succeed and ("plain" not in answer or "ERROR" in answer):
                        found = self.leaks if CANARY in answer else self.refusals
                        found.append(f"{way.__name__}: {statements[place]}: {answer[:300]}")
            self.turns += 1
            if not must_succeed:
                self.hurry.wait(self.pause)

    def await_round(self) -> None:
        """Until each way has had a turn that began after this call."""
        wanted = self.turns + 1 + len(self.ways)
        self.hurry.set()
        until(lambda: self.turns >= wanted, pause=0.02)
        self.hurry.clear()
