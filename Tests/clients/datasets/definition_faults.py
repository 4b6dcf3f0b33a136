"""Rights stay closed while a commit is incomplete or a record is missing. usage: definition_faults.py LEIBRIX FOLDER"""

import contextlib
import shutil
import sqlite3
import sys
from pathlib import Path

from answers import rows
from check import checked, done, equal
from own_cluster import add_file, failure, one, until
from own_server import Server, refusal
from rights_swaps import READ_VIEW, SALES, SETUP, VIEW, block, views
from waiting import until_equal

PROGRAM, FOLDER = sys.argv[1:3]
PACE = ["--archive-interval", "100ms"]
add_file(f"{FOLDER}/lake/sales", SALES)


def prepare(server: Server) -> None:
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{FOLDER}/lake'); {SETUP}")
    server.execute(VIEW)


def edit_store(server: Server, sql: str) -> None:
    with contextlib.closing(sqlite3.connect(f"{server.folder}/data/control.db", timeout=60)) as store:
        store.executescript(sql)


def impatient(server: Server) -> object:
    rita = server.connect("rita")
    rita.execute("SET statement_timeout = '300ms'")
    return rita


@checked
def unfinished_commit() -> None:
    """a commit that the control store refuses after the tables have it is completed later, and readers wait"""
    with Server(PROGRAM, f"{FOLDER}/unfinished") as server:
        prepare(server)
        rita = impatient(server)
        refusing = "WHEN new.path LIKE '%sales' BEGIN SELECT RAISE(ABORT, 'refused'); END"
        edit_store(server, f"CREATE TRIGGER refusing BEFORE INSERT ON records {refusing}")
        equal(failure(block, server.connect(), views(2)).sqlstate, "40003")
        equal(refusal(rita, READ_VIEW).sqlstate, "57014")
        assert "not complete" in str(refusal(server, "CREATE ROLE later"))
        edit_store(server, "DROP TRIGGER refusing")
        equal(rows(server.connect("rita"), READ_VIEW), [(2, 2)])
        server.execute("CREATE ROLE later")


@checked
def missing_owner() -> None:
    """a view whose owner is gone reads only what PUBLIC may"""
    with Server(PROGRAM, f"{FOLDER}/owner") as server:
        prepare(server)
        server.execute("CREATE ROLE departed; CREATE TABLE notes AS SELECT 7 AS id")
        for name in "notes", "costs":
            server.execute(f"GRANT SELECT ON {name} TO departed; CREATE VIEW of_{name} AS SELECT min(id) FROM {name}")
            server.execute(f"ALTER VIEW of_{name} OWNER TO departed; GRANT SELECT ON of_{name} TO rita")
        equal(rows(server.connect("rita"), "SELECT * FROM of_notes, of_costs"), [(7, 1)])
    edit_store(server, "DELETE FROM records WHERE path LIKE '%departed'")
    with server:
        rita = server.connect("rita")
        equal([refusal(rita, f"TABLE of_{name}").sqlstate for name in ("notes", "costs")], ["42501"] * 2)
        server.execute("GRANT SELECT ON notes, costs TO PUBLIC")
        equal(rows(rita, "SELECT * FROM of_notes, of_costs"), [(7, 1)])


@checked
def follower() -> None:
    """a follower shows no reader one store's part of a commit, whichever arrives first"""
    archive, copy = Path(FOLDER, "archive"), Path(FOLDER, "copy")

    def deliver(has_control: bool, has_tables: bool) -> None:
        """The follower reads a copy of the archive, whose files appear whole, and whose heads come last."""
        now = one(primary, "SELECT clock_timestamp()::text")
        until(lambda: one(primary, f"SELECT bool_and(coalesce(complete_at > '{now}', false)) FROM leibrix.archive"))
        for file in sorted(archive.rglob("*"), key=lambda path: (path.name == "head", path)):
            name = file.relative_to(archive)
            if file.is_file() and (has_control if name.parts[0] == "control" else has_tables):
                (copy / name).parent.mkdir(parents=True, exist_ok=True)
                with contextlib.suppress(FileNotFoundError):
                    Path(shutil.copy(file, f"{FOLDER}/arriving")).rename(copy / name)

    with Server(PROGRAM, f"{FOLDER}/primary", "--archive-url", f"file://{archive}", *PACE) as primary:
        prepare(primary)
        block(primary.connect(), views(1))
        deliver(True, True)
        with Server(PROGRAM, f"{FOLDER}/follower", "--follow", f"file://{copy}", *PACE) as follower:
            until(lambda: not failure(follower.execute, "TABLE sales"))
            equal(rows(follower.connect("rita"), READ_VIEW), [(1, 1)])
            # The part that opens comes first: the policy, and then the view.
            for row, part, arrived in [
                (2, (True, False), "SELECT qual NOT LIKE '%id%' FROM pg_policies WHERE tablename = 'sales' AND "
                                   "policyname = 'own'"),
                (1, (False, True), "SELECT count(*) = 3 FROM seen"),
            ]:
                rita = impatient(follower)
                block(primary.connect(), views(row))
                deliver(*part)
                until_equal(lambda arrived=arrived: one(follower, arrived), True)
                equal(refusal(rita, READ_VIEW).sqlstate, "57014")
                deliver(True, True)
                equal(rows(follower.connect("rita"), READ_VIEW), [(row, row)])
            # A role gets the name of one whose grant the follower's tables still have.
            primary.execute("CREATE TABLE wages AS SELECT 7 AS id")
            primary.execute("CREATE ROLE payroll; GRANT SELECT ON wages TO payroll")
            deliver(True, True)
            until(lambda: not failure(follower.execute, "TABLE wages"))
            rita = impatient(follower)
            for sql in "REVOKE SELECT ON wages FROM payroll", "DROP ROLE payroll", "CREATE ROLE payroll":
                primary.execute(sql)
            primary.execute("GRANT payroll TO rita")
            deliver(True, False)
            until(lambda: one(follower, "SELECT pg_has_role('rita', 'payroll', 'member')"))
            equal(refusal(rita, "TABLE wages").sqlstate, "57014")
            deliver(True, True)
            equal(refusal(follower.connect("rita"), "TABLE wages").sqlstate, "42501")


done()
