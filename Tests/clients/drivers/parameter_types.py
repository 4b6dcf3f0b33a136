"""A declared type wins, and a parameter without one has the type of its first place."""

import datetime as dt
import os
import sys

from check import checked, done, equal
from lakes import duckdb, psycopg
from own_server import Server

MOMENT, DAY = dt.datetime(2026, 3, 10, tzinfo=dt.timezone.utc), dt.date(2026, 3, 10)
TICKS = "SELECT i AS id, make_timestamp_ns(1772443800000000000 + i * 250) AS at FROM range(1, 12) r(i)"
TICK = "2026-03-02 09:30:00.000001750"

with Server(*sys.argv[1:3]) as server:
    link = server.connect()
    link.execute("SET TimeZone = 'UTC'")
    link.execute("CREATE TABLE rides (id int PRIMARY KEY, at timestamptz, day date)")
    link.execute(
        "INSERT INTO rides VALUES (1, '2026-03-01 10:00+00', '2026-03-01'), (2, '2026-03-09 10:00+00', '2026-03-09')"
    )

    def column(sql, *values):
        """psycopg leaves the type of a string to the server, and declares all others."""
        return [row[0] for row in psycopg.RawCursor(link).execute(sql, values)]

    @checked
    def intervals():
        """a time parameter plus or minus an interval is a time"""
        equal(column("SELECT id FROM rides WHERE at >= $1 - interval '7 days'", MOMENT), [2])
        equal(column("SELECT count(*) FROM rides WHERE day BETWEEN $1 - interval '1 month' AND $1", DAY), [2])
        equal(
            column("SELECT id FROM rides WHERE at < date_trunc('week', $1 - make_interval(days => $2))", MOMENT, 3), [1]
        )
        equal(column("SELECT id FROM rides WHERE at >= $1 AND at < $1 + interval '1 day'", "2026-03-09"), [2])
        equal(column("UPDATE rides SET day = day WHERE at < $1 - interval '7 days' RETURNING id", MOMENT), [1])
        link.execute("PREPARE recent (timestamp) AS SELECT id FROM rides WHERE at >= $1 - interval '7 days'")
        equal(column("EXECUTE recent ('2026-03-10')"), [2])

    @checked
    def nanoseconds():
        """a parameter beside a timestamp of nanoseconds keeps them, and any other is rounded"""
        lake = f"{server.folder}/lake"
        os.makedirs(lake)
        duckdb.sql(f"COPY ({TICKS}) TO '{lake}/ticks.parquet'")
        link.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
        for dialect in "duckdb", "postgres":
            link.execute(f"CREATE DATASET of_{dialect} FROM lake.ticks WITH (dialect = '{dialect}')")
            link.execute(f"REFRESH DATASET of_{dialect}")
        link.execute(
            "CREATE TABLE stored (id bigint, at timestamp_ns PRIMARY KEY); INSERT INTO stored SELECT * FROM of_postgres"
        )
        for relation in "of_duckdb", "of_postgres", "stored":
            for condition, value, wanted in (
                ('"at" = $1', TICK, [7]),
                ('"at" > $1', TICK, [8, 9, 10, 11]),
                ('"at" = $1::timestamp_ns', TICK, [7]),
                ('"at" BETWEEN $1 AND $1', TICK, [7]),
                ("\"at\" IN ($1, '2000-01-01')", TICK, [7]),
                ('"at" = ANY ($1)', f'{{"{TICK}"}}', [7]),
                ('id > 9 AND "at" < $1', "infinity", [10, 11]),
            ):
                sql = f"SELECT id FROM {relation} WHERE {condition} ORDER BY id"
                equal((sql, column(sql, value)), (sql, wanted))
        equal(column("SELECT $1::timestamp::text", TICK), ["2026-03-02 09:30:00.000002"])

    @checked
    def binary_nanoseconds():
        """a binary timestamp has microseconds, also for a column of nanoseconds"""
        micros = (dt.datetime(2026, 3, 2, 9, 30, 0, 2) - dt.datetime(2000, 1, 1)) // dt.timedelta(microseconds=1)
        result = link.pgconn.exec_params(
            b'SELECT id FROM stored WHERE "at" = $1', [micros.to_bytes(8, "big")], [0], [1]
        )
        equal((result.ntuples, result.get_value(0, 0)), (1, b"8"))

    @checked
    def clock():
        """now, today, tomorrow and yesterday are those of the transaction, in the session's zone"""
        link.execute("SET TimeZone = 'Pacific/Kiritimati'")
        for kind, word, wanted in (
            ("timestamptz", "now", "now()"),
            ("timestamp", " NOW ", "localtimestamp"),
            ("time", "now", "localtime"),
            ("date", "tomorrow", "current_date + 1"),
            ("timestamptz", "yesterday", "(current_date - 1)::timestamptz"),
            ("timestamp[]", "{today}", "ARRAY[current_date::timestamp]"),
        ):
            sql = f"SELECT $1::{kind} = {wanted}"
            equal((sql, column(sql, word)), (sql, [True]))
            with link.transaction():
                equal((sql, column(sql, word)), (sql, [True]))

    @checked
    def planned_types():
        """a value arrives in the type that its statement was planned for"""
        link.execute("CREATE TABLE shelves (sizes int[], opens time_ns)")
        link.execute("INSERT INTO shelves VALUES ('{1}', '09:30:00.000001750')")
        equal(column("SELECT sizes || $1 FROM shelves", "{2}"), [[1, 2]])
        equal(column("SELECT coalesce($1, sizes) FROM shelves", "{}"), [[]])
        equal(column("SELECT opens = $1 FROM shelves", "09:30:00.000001750"), [True])
        equal(column("SELECT nullif($1, '1'::jsonb)", '{"a": 1}'), [{"a": 1}])
        equal(column("SELECT $1::time", "2026-03-02 09:30"), [dt.time(9, 30)])

    @checked
    def infinite_times():
        """an infinite timestamp has no time of day"""
        for value in "infinity", "-infinity":
            equal(column("SELECT $1::timestamp::time FROM rides WHERE id = 1", value), [None])
            equal(column("SELECT $1::timestamp::time FROM rides ORDER BY random() LIMIT 1", value), [None])


done()
