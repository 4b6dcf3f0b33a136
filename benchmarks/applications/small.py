"""One seller's page of a marketplace, as a driver sends it: small statements with parameters.

Each page load is for another seller. The CPU time of the whole server is compared with that of the backend of
PostgreSQL, which has the application's indexes, and is also the source of the datasets or mirrors.
"""

import contextlib
import datetime
import os
import random
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from statistics import fmean, geometric_mean
from typing import Any

import psycopg

from .answers import Answer, difference
from .report import Figure
from .runner import Options
from .server import process_cpu_ms, serving
from .workload import scaled

FORMS = "datasets", "mirrors"
TABLES = "listings", "looks", "sales"
DEFAULT_LOADS, LEARNING_SHARE, SELLERS = 100, 0.4, 3000
PEER, PROGRAMS = "PostgreSQL 15", "/usr/lib/postgresql/15/bin"
OWN_SALES = "FROM sales s JOIN listings l ON l.id = listing WHERE s.seller = %(seller)s"
TOP = "GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT %(top)s"
STATEMENTS = {
    "takings": "SELECT count(*), sum(price) FROM sales WHERE seller = %(seller)s AND at >= %(since)s",
    "this_month": """SELECT state, sum(price) FROM sales
        WHERE seller = %(seller)s AND at >= date_trunc('hour', now()) - interval '30 days' GROUP BY 1""",
    "looks_by_day": """SELECT at::date, count(*), sum(seconds) FROM looks
        WHERE listing IN ({list}) AND at >= %(since)s GROUP BY 1""",
    "visitors": "SELECT count(DISTINCT visitor) FROM looks WHERE listing = ANY(%(ids)s) AND at >= %(since)s",
    "sources": f"""SELECT came_from, count(*) FROM looks
        WHERE listing IN (SELECT id FROM listings WHERE seller = %(seller)s AND is_live) {TOP}""",
    "best_listings": f"SELECT title, sum(price) {OWN_SALES} {TOP}",
    "latest_sales": f"SELECT s.id, title, price {OWN_SALES} ORDER BY at DESC LIMIT %(top)s",
    "each_listing": """SELECT title, (SELECT count(*) FROM looks WHERE listing = l.id AND at >= %(since)s),
        (SELECT max(at) FROM sales WHERE listing = l.id) FROM listings l WHERE seller = %(seller)s""",
    "each_week": """SELECT w, count(id) FROM generate_series(%(since)s, current_date::timestamp, interval '1 week') w
        LEFT JOIN sales ON seller = %(seller)s AND at >= w AND at < w + interval '1 week' GROUP BY 1""",
    "unsold": """SELECT count(*) FROM listings l
        WHERE seller = %(seller)s AND NOT EXISTS (SELECT 1 FROM sales WHERE listing = l.id AND at >= %(since)s)""",
}


def schema(scale: float) -> str:
    """At every scale a seller has about as many rows, over about a year."""
    listings, looks, sales = (scaled(count, scale) for count in (60_000, 1_500_000, 400_000))
    return f"""SELECT setseed(.5);
        CREATE TABLE listings AS
        SELECT i AS id, (1 + floor({scaled(SELLERS, scale)} * power(random(), 1.5)))::int AS seller,
            'Listing ' || i AS title, random() < .9 AS is_live FROM generate_series(1, {listings}) i;
        CREATE TABLE looks AS
        SELECT i AS id, (1 + floor({listings} * random()))::int AS listing,
            (1 + floor(200000 * random()))::int AS visitor, 'site' || floor(40 * power(random(), 3)) AS came_from,
            floor(300 * random())::int AS seconds, current_date - interval '20 seconds' * ({looks} - i) / {scale} AS at
        FROM generate_series(1, {looks}) i;
        CREATE TABLE sales AS
        SELECT i AS id, l.id AS listing, seller, (1 + floor(90000 * random()))::int AS buyer,
            (ARRAY['paid', 'paid', 'sent', 'returned'])[1 + i % 4] AS state,
            (5 + 200 * random())::numeric(10, 2) AS price,
            current_date - interval '75 seconds' * ({sales} - i) / {scale} AS at
        FROM generate_series(1, {sales}) i JOIN listings l ON l.id = 1 + i * 7919::bigint % {listings} ORDER BY i;
        ALTER TABLE listings ADD PRIMARY KEY (id); CREATE INDEX ON listings (seller);
        ALTER TABLE looks ADD PRIMARY KEY (id); CREATE INDEX ON looks (listing, at);
        ALTER TABLE sales ADD PRIMARY KEY (id); CREATE INDEX ON sales (seller, at); CREATE INDEX ON sales (listing)"""


@contextlib.contextmanager
def postgres() -> Iterator[str]:
    """Gives the address of a new server."""
    with tempfile.TemporaryDirectory(prefix="leibrix-bench-") as folder:
        # It refuses to run as root.
        if user := "postgres" if os.getuid() == 0 else None:
            shutil.chown(folder, user)

        def control(*words: str) -> None:
            command = [f"{PROGRAMS}/pg_ctl", "-D", "data", *words]
            subprocess.run(command, user=user, cwd=folder, stdout=subprocess.DEVNULL, check=True)

        control("init", "-o", "-A trust -U admin --no-sync -E UTF8 --locale=C.UTF-8")
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        settings = "--wal_level=logical --jit=off --max_parallel_workers_per_gather=0 --TimeZone=UTC"
        control("start", "-l", "log", "-o", f"-h 127.0.0.1 -p {port} -k {folder} -F {settings}")
        try:
            yield f"postgresql://admin@127.0.0.1:{port}/postgres"
        finally:
            control("stop", "-m", "immediate")


def load(session: psycopg.Connection[Any], address: str, form: str, tables: Sequence[str] = TABLES) -> None:
    session.execute("SET TimeZone = 'UTC'; SET statement_timeout = 0")
    session.execute(f"CREATE CATALOG shop WITH (type = 'postgres', uri = '{address}')")
    session.execute(f"IMPORT {form} FROM shop.public")
    for table in tables if form == "datasets" else ():
        session.execute(f"REFRESH DATASET {table}")


def pages(source: psycopg.Connection[Any], loads: int) -> Iterator[dict[str, Any]]:
    """The parameters of each load."""
    draw, today = random.Random(1), source.execute("SELECT current_date::timestamp").fetchall()[0][0]
    sellers = source.execute("SELECT seller, array_agg(id ORDER BY id) FROM listings GROUP BY 1 ORDER BY 1").fetchall()
    if len(sellers) < loads:
        raise SystemExit(f"there are only {len(sellers)} sellers; choose fewer --loads or a larger --scale")
    for seller, ids in draw.sample(sellers, loads):
        since = today - datetime.timedelta(days=draw.randint(30, 180))
        yield {"seller": seller, "ids": ids, "top": 10, "since": since} | {f"id{n}": own for n, own in enumerate(ids)}


def timed_answers(
    name: str, systems: Sequence[tuple[psycopg.Connection[Any], int]], sql: str, values: Mapping[str, Any]
) -> tuple[list[float], bool]:
    """The CPU time of each system's process, and whether their answers agree."""
    times, answers = [], []
    for connection, process_id in systems:
        before = process_cpu_ms(process_id)
        cursor = connection.execute(sql, values)
        # A server still works for a moment after it has answered.
        time.sleep(0.002)
        times.append(process_cpu_ms(process_id) - before)
        answers.append(Answer.of([], cursor.fetchall()))
    if mismatch := difference(*answers):
        print(f"  WRONG: {name}: {mismatch}")
    return times, not mismatch


def measure(options: Options, form: str, scale: float, loads: int) -> tuple[list[Figure], bool]:
    """Prints and returns the figures, and returns whether all answers were right."""
    times: dict[str, tuple[list[float], list[float]]] = {name: ([], []) for name in STATEMENTS}
    is_right, learning = True, int(loads * LEARNING_SHARE)
    with (
        postgres() as address,
        psycopg.connect(address, autocommit=True) as source,
        serving(options.binary, options.threads) as server,
        server.connect() as session,
    ):
        source.execute(schema(scale))
        source.execute("VACUUM ANALYZE")
        load(session, address, form)
        systems = (session, server.process_id), (source, source.info.backend_pid)
        for number, values in enumerate(pages(source, loads)):
            if number in (0, learning // 4, learning):
                server.wait_for_background_work()
            listed = ", ".join(f"%(id{place})s" for place in range(len(values["ids"])))
            for name, sql in STATEMENTS.items():
                spent, agree = timed_answers(name, systems, sql.format(list=listed), values)
                is_right &= agree
                for side, milliseconds in zip(times[name], spent):
                    side.append(milliseconds)
    means = {name: (fmean(ours[learning:]), fmean(theirs[learning:])) for name, (ours, theirs) in times.items()}
    all_ours, all_theirs = zip(*means.values())
    means["geometric mean"] = geometric_mean(all_ours), geometric_mean(all_theirs)
    for name, (own, peer) in means.items():
        print(f"{name:16}{own:8.2f} ms of CPU time on {form}, PostgreSQL {peer:6.2f}, ratio {own / peer:.1f}")
    return [Figure(f"CPU time, {name}", "ms", own, peer, PEER) for name, (own, peer) in means.items()], is_right
