"""Tiles with the clock, with parameters and with lists of any length, against the same tiles with literals.

Each page load has a later start and other filters. Every spelling has its own copy of the rows and its own session,
so that none gains from what another has computed.
"""

import datetime
import random
import tempfile
import time
from collections import defaultdict
from pathlib import Path
from statistics import geometric_mean, median
from typing import Any

import duckdb

from .answers import Answer, difference
from .report import Figure
from .runner import Options
from .server import serving
from .workload import pick, scaled

DEFAULT_LOADS, LEARNING_SHARE = 60, 0.4
LITERALS, CLOCK, PARAMETERS = SPELLINGS = "literals", "clock", "parameters"
FILTER = "sold >= {since} AND shop <> {shop} AND product IN ({products})"
TILES = {
    "total": f"SELECT count(*), sum(price) FROM sales WHERE {FILTER}",
    "by_day": f"SELECT date_trunc('day', sold), sum(price) FROM sales WHERE {FILTER} GROUP BY 1",
    "by_region": f"SELECT region, sum(price) FROM sales JOIN shops ON shops.id = shop WHERE {FILTER} GROUP BY 1",
    "shares": f"""WITH own AS (SELECT channel, sum(price) AS takings FROM sales WHERE {FILTER} GROUP BY 1)
        SELECT channel, takings, (SELECT sum(takings) FROM own) FROM own""",
    "open_shops": f"""SELECT channel, count(*) FROM sales
        WHERE {FILTER} AND shop IN (SELECT id FROM shops WHERE is_open) GROUP BY 1""",
}


def write_rows(lake: Path, scale: float) -> None:
    """No sale is near the start of the range, so all spellings select the same ones."""
    rows = scaled(1_000_000, scale)
    tables = {
        "shops": "SELECT i::int AS id, 'region ' || i % 7 AS region, i % 5 > 0 AS is_open FROM range(200) r(i)",
        "sales": f"""FROM (SELECT now() - to_seconds(({rows} - i) * 14 * 86400 // {rows}) AS sold,
            {pick(200, "i", 1)} AS shop, {pick(40, "i", 2)} AS product, 'channel ' || {pick(5, "i", 3)} AS channel,
            ({pick(9000, "i", 4)} / 100)::decimal(10, 2) AS price FROM range({rows}) r(i))
            WHERE sold NOT BETWEEN now() - interval '169 hours' AND now() - interval '167 hours'""",
    }
    for name, select in tables.items():
        (lake / name).mkdir()
        duckdb.sql(f"COPY ({select}) TO '{lake / name}/0.parquet'")


def spelled(tile: str, spelling: str, shop: int, products: list[int]) -> tuple[str, list[Any] | None]:
    since = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=7)
    if spelling == PARAMETERS:
        return tile.format(since="%s", shop="%s", products=", ".join(["%s"] * len(products))), [since, shop, *products]
    start = "now() - interval '7 days'" if spelling == CLOCK else f"TIMESTAMPTZ '{since}'"
    return tile.format(since=start, shop=shop, products=", ".join(map(str, products))), None


def measure(options: Options, scale: float, loads: int) -> tuple[list[Figure], bool]:
    """Prints and returns the figures, and returns whether all answers were right."""
    times: dict[tuple[str, str], list[float]] = defaultdict(list)
    draw, learning, is_right = random.Random(1), int(loads * LEARNING_SHARE), True
    with tempfile.TemporaryDirectory() as lake, serving(options.binary, options.threads) as server:
        write_rows(Path(lake), scale)
        sessions = {spelling: server.connect() for spelling in SPELLINGS}
        sessions[LITERALS].execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
        for spelling, session in sessions.items():
            session.execute(f"IMPORT DATASETS FROM lake INTO {spelling}")
            session.execute(f"SET search_path = {spelling}; SET TimeZone = 'UTC'; SET statement_timeout = 0")
            session.execute("REFRESH DATASET sales")
            session.execute("REFRESH DATASET shops")
        for number in range(loads):
            if number == learning:
                server.wait_for_background_work()
            shop, products = draw.randrange(200), draw.sample(range(40), draw.randint(2, 12))
            answers: dict[str, Answer] = {}
            for spelling, session in sessions.items():
                for name, tile in TILES.items():
                    sql, values = spelled(tile, spelling, shop, products)
                    before = server.cpu_ms()
                    cursor = session.execute(sql, values)
                    # A server still works for a moment after it has answered.
                    time.sleep(0.002)
                    times[name, spelling].append(server.cpu_ms() - before)
                    answer = Answer.of([], cursor.fetchall())
                    if mismatch := difference(answer, answers.setdefault(name, answer)):
                        is_right = False
                        print(f"  WRONG: {name} with {spelling}: {mismatch}")
    figures = []
    for spelling in CLOCK, PARAMETERS:
        pairs = {name: [median(times[name, own][learning:]) for own in (spelling, LITERALS)] for name in TILES}
        pairs["geometric mean"] = [geometric_mean(column) for column in zip(*pairs.values())]
        for name, (own, literal) in pairs.items():
            print(f"{name:16}{own:8.2f} ms of CPU time with {spelling}, literals {literal:5.2f}, {own / literal:.2f}")
            figures.append(Figure(f"CPU time, {name}, {spelling}", "ms", own, literal, "Leibrix with literals"))
    return figures, is_right
