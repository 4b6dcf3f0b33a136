"""A stored view that follows the clock, when the server's clock passes midnight.

midnight.py LEIBRIX FOLDER
"""

import datetime
import os
import sys

import visits
from check import checked, done, equal
from own_cluster import with_clock
from own_server import Server, set_stored_limits
from visits import wait_until

program, folder = sys.argv[1:3]
FIRST_DAY, DAY_ROWS = datetime.date(2026, 3, 1), 20_000
TILE = "SELECT min(read_on), max(read_on), count(*) FROM lately WHERE estate <> {}"


def set_clock(moment):
    """It runs on from there."""
    with open(f"{folder}/clock.new", "w") as file:
        file.write(f"{round((moment - datetime.datetime.now(datetime.UTC)).total_seconds()):+d}\n")
    os.replace(f"{folder}/clock.new", f"{folder}/clock")


def wanted(today):
    return today - datetime.timedelta(days=2), today, 3 * DAY_ROWS // 8 * 7


def is_stored(session, estate):
    return "stored subquery" in visits.explain(session, TILE.format(estate)).get("fast paths", "")


def read_until_stored(session, today):
    estates = iter(range(1_000_000))

    def read():
        estate = next(estates)
        equal(session.execute(TILE.format(estate % 8) + f" AND meter <> 'm{estate}'").fetchone(), wanted(today))
        return is_stored(session, 0)

    wait_until(read, "a stored subquery")


visits.write(
    f"{folder}/lake/lines.parquet",
    f"""SELECT TIMESTAMP '{FIRST_DAY} 06:00' + INTERVAL (i // {DAY_ROWS}) DAY AS read_at, (i % 8)::INT AS estate,
        'meter ' || i % {DAY_ROWS} AS meter, i % 97 AS units FROM range({10 * DAY_ROWS}) r(i)""",
)
set_clock(datetime.datetime(2026, 3, 6, 23, tzinfo=datetime.UTC))
set_stored_limits()
server = Server(program, folder)
clock = [word for word in with_clock("") if word != "FAKETIME="]
server.command = [*clock, f"FAKETIME_TIMESTAMP_FILE={folder}/clock", "FAKETIME_CACHE_DURATION=1", *server.command]

with server:
    session = server.connect()
    session.execute(f"SET TimeZone = 'UTC'; CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    visits.create(session, "lines", "lines", "time_column = 'read_at', granularity = 'day'")
    session.execute(
        """CREATE VIEW lately AS SELECT read_at::date AS read_on, estate, meter, median(units) AS units FROM lines
        WHERE read_at >= current_date - 2 AND read_at < current_date + 1 GROUP BY 1, 2, 3"""
    )

    @checked
    def after_midnight():
        """yesterday's stored rows and plans serve no statement of today, but an open transaction keeps its day"""
        yesterday, today = datetime.date(2026, 3, 6), datetime.date(2026, 3, 7)
        read_until_stored(session, yesterday)
        for prepare in False, True, True:
            equal(session.execute(TILE.format(1), prepare=prepare).fetchone(), wanted(yesterday))
        earlier = server.connect()
        earlier.execute("SET TimeZone = 'UTC'")
        earlier.execute("BEGIN")
        equal(visits.value(earlier, "SELECT current_date"), yesterday)
        set_clock(datetime.datetime(2026, 3, 7, 0, 0, 2, tzinfo=datetime.UTC))
        wait_until(lambda: visits.value(session, "SELECT current_date") == today, "midnight")
        for prepare in False, True:
            equal(session.execute(TILE.format(1), prepare=prepare).fetchone(), wanted(today))
        equal(earlier.execute(TILE.format(1)).fetchone(), wanted(yesterday))
        earlier.execute("COMMIT")
        read_until_stored(session, today)
        equal(session.execute(TILE.format(2)).fetchone(), wanted(today))

    @checked
    def another_zone():
        """a session in a zone where it is still yesterday has yesterday's rows"""
        session.execute("SET TimeZone = 'America/Denver'")
        equal(session.execute(TILE.format(2)).fetchone(), wanted(datetime.date(2026, 3, 6)))


done()
