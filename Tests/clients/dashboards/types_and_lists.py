"""Enums, numerics, zones, JSON paths and long lists over a table: acceleration on, against off and PostgreSQL 15.

types_and_lists.py LEIBRIX FOLDER
"""

import sys

import source_servers
import visits
from check import checked, done, equal
from lakes import psycopg
from own_server import Server

TABLE = r"""
    CREATE TYPE state AS ENUM ('queued', 'running', 'failed', 'done');
    CREATE TABLE jobs (id int PRIMARY KEY, state state, owner smallint, token uuid, task text, code char(6), load real,
        zone text, queued_at timestamp, started_at timestamp, body text);
    INSERT INTO jobs SELECT id, (ARRAY['queued', 'running', 'failed', 'done'])[1 + id % 5]::state, nullif(id % 701, 9),
        ('00000000-0000-0000-0000-' || lpad((id % 900)::text, 12, '0'))::uuid, 't''"\' || id % 997, id % 500, id % 300,
        (ARRAY['Europe/Berlin', 'Australia/Lord_Howe', 'EST', 'America/New_York'])[1 + id % 5],
        TIMESTAMP '2026-03-01' + id * INTERVAL '17 seconds',
        CASE WHEN id = 150001 THEN 'infinity'
            ELSE TIMESTAMP '2026-03-01' + (id * 17 + id % 89) * INTERVAL '1 second' END,
        '{"a": {"n": ' || id % 13 || '.0e1}, "b": "x\n' || id % 3 || '", "id": ' || id || '}'
    FROM generate_series(1, 210000) id"""
WAIT = "extract(epoch FROM started_at) - extract(epoch FROM queued_at)"
NUMBERS = ", ".join(str(n) for n in range(-30, 900, 3))
QUOTED = ", ".join(f"'{n}'" for n in range(0, 900, 3))
TASKS = ", ".join(f"""'t''"\\{n}'""" for n in range(0, 900, 3))
TOKENS = [f"00000000-0000-0000-0000-{n:012}" for n in range(0, 900, 3)]


def agree(sql, is_accelerated=True):
    told = visits.judge(session, sql)
    equal(visits.answer(session, sql)[1], visits.answer(postgres, sql)[1])
    assert not is_accelerated or "providers" in told, f"{sql[:200]}: {told}"


def both(sql):
    for each in session, postgres:
        each.execute(sql)


def state_of(each, sql):
    try:
        each.execute(sql)
    except psycopg.Error as error:
        return error.sqlstate


with source_servers.postgres() as (postgres, _), Server(*sys.argv[1:3], "--result-cache", "0") as server:
    session = server.connect()
    both(f"SET TimeZone = 'UTC'; {TABLE}")

    @checked
    def enums():
        """an enum keeps the order of its labels, also after one is put between them"""
        middle = "percentile_disc(0.4) WITHIN GROUP (ORDER BY state)::text"
        for change in "RENAME VALUE 'done' TO 'passed'", "ADD VALUE 'held' BEFORE 'running'":
            both(f"ALTER TYPE state {change}")
            agree("SELECT state::text, count(DISTINCT task) FROM jobs WHERE state >= 'running' GROUP BY state")
            agree(f"SELECT zone, max(state)::text, {middle} FROM jobs GROUP BY 1")

    @checked
    def percentiles():
        """an infinite duration is no decimal, and the statement answers all the same"""
        for rows in "id < 100000", "true":
            agree(
                f"SELECT zone, percentile_disc(ARRAY[0.5, 1]) WITHIN GROUP (ORDER BY {WAIT})::text, max({WAIT})::text "
                f"FROM jobs WHERE {rows} GROUP BY 1",
                is_accelerated=rows != "true",
            )

    @checked
    def zones():
        """local hours where each row has its zone, and clocks change by an hour or by half of one"""
        local = "queued_at AT TIME ZONE 'UTC' AT TIME ZONE zone"
        agree(f"SELECT zone, sum(extract(epoch FROM {local} - queued_at))::text FROM jobs GROUP BY 1")

    @checked
    def documents():
        """several paths of one document, as json and as jsonb"""
        for kind in "json", "jsonb":
            paths = f"body::{kind} ->> 'b', body::{kind} -> 'a' ->> 'n'"
            agree(f"SELECT {paths}, sum((body::{kind} ->> 'id')::int) FROM jobs GROUP BY 1, 2")
        equal(state_of(session, "SELECT count(task::json ->> 'a'), count(task::json ->> 'b') FROM jobs"), "22P02")

    @checked
    def lists():
        """a long list has the type of what it is compared with"""
        for condition in (
            f"id IN ({NUMBERS})",
            f"owner NOT IN ({NUMBERS}, 70000)",
            f"owner IN ({QUOTED})",
            f"owner NOT IN ({NUMBERS}, NULL)",
            f"owner = ANY ('{{{NUMBERS}}}'::int[])",
            f"load IN ({NUMBERS})",
            f"code IN ({QUOTED})",
            f"task IN ({TASKS})",
            f"task <> ALL (ARRAY[{TASKS}])",
            f"token = ANY ('{{{','.join(TOKENS)}}}'::uuid[])",
            f"token IN ({', '.join(map(repr, TOKENS))})",
            f"6 IN ({NUMBERS})",
        ):
            agree(f"SELECT count(*), sum(id) FROM jobs WHERE {condition}", is_accelerated=False)
        for condition in f"owner IN ({QUOTED}, 'x')", f"owner IN ({QUOTED}, '70000')", f"token IN ({QUOTED})":
            sql = f"SELECT count(*) FROM jobs WHERE {condition}"
            equal(state_of(session, sql)[:2], state_of(postgres, sql)[:2])

    @checked
    def lists_in_definitions():
        """views, checks, functions and changes take a long list too"""
        listed = f"SELECT id, owner FROM jobs WHERE id IN ({NUMBERS})"
        both(f"CREATE TABLE few (id int CHECK (id IN ({NUMBERS})), owner int); INSERT INTO few {listed}")
        both(f"CREATE VIEW shown AS {listed}")
        both(f"CREATE MATERIALIZED VIEW kept AS SELECT * FROM few WHERE owner IN ({QUOTED})")
        both(f"CREATE FUNCTION is_listed(n int) RETURNS bool LANGUAGE sql AS $$ SELECT n IN ({NUMBERS}) $$")
        both(f"UPDATE few SET owner = 0 WHERE id + 600 IN ({NUMBERS}); DELETE FROM few WHERE id - 801 IN ({NUMBERS})")
        postgres.execute("REFRESH MATERIALIZED VIEW kept")
        for rows in "few", "shown", "kept", "few WHERE is_listed(id / 2)":
            sql = f"SELECT count(*), sum(owner) FROM {rows}"
            equal(visits.answer(session, sql)[1], visits.answer(postgres, sql)[1])
        equal(state_of(session, "INSERT INTO few VALUES (1, 1)"), "23514")


done()
