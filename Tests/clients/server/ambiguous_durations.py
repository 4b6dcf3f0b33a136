"""A duration that deletes data gets a warning if it is easy to misread. usage: ambiguous_durations.py LEIBRIX FOLDER"""
import os
import subprocess
import sys

from answers import value
from check import checked, done, equal
from lakes import duckdb
from own_server import Server

PROGRAM, FOLDER = sys.argv[1:3]
BY_DAY = "time_column = 'at', granularity = 'day'"


@checked
def settings():
    """archive.retain without a unit, or with M, keeps its meaning and gets a warning"""

    def warning(text, **environment):
        command = [PROGRAM, "check-config", "--archive-retain", text]
        return subprocess.run(command, env=os.environ | environment, capture_output=True, text=True, check=True).stderr

    assert "archive.retain is 3600ms (--archive-retain): a number without a unit is milliseconds" in warning("3600")
    assert "archive.retain is 6min (--archive-retain): the unit M is minutes" in warning("6M")
    equal([warning(text) for text in ("3600s", "6m", "7d", "3600MS")], [""] * 4)
    equal(warning("7d", LEIBRIX_ARCHIVE_RETAIN="3600"), "")


with Server(PROGRAM, FOLDER) as server:
    os.makedirs(f"{FOLDER}/lake")
    duckdb.sql(f"""COPY (SELECT TIMESTAMP '2025-01-01' AS "at") TO '{FOLDER}/lake/events.parquet'""")
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{FOLDER}/lake', dialect = 'postgres')")
    session, notices = server.connect(), []
    session.add_notice_handler(lambda notice: notices.append((notice.severity, notice.message_primary)))

    def warnings(sql):
        notices.clear()
        session.execute(sql)
        return [message for severity, message in notices if severity == "WARNING"]

    @checked
    def datasets():
        """so does a dataset's retain with M, in each statement that sets it"""
        wanted = ["retain = '6M' means 6 minutes: the unit M is minutes, not months"]
        equal(warnings(f"CREATE DATASET a FROM lake.events WITH ({BY_DAY}, retain = '6M')"), wanted)
        equal(value(session, "SELECT retain FROM leibrix.datasets"), "6 minutes")
        equal(warnings("ALTER DATASET a SET (retain = '6M')"), wanted)
        equal(warnings(f"CREATE OR REPLACE DATASET b FROM lake.events WITH ({BY_DAY}, retain = '6M')"), wanted)
        equal(warnings(f"IMPORT DATASETS FROM lake WITH ({BY_DAY}, retain = '6M')"), wanted)
        for options in "retain = '6m'", "retain = '6 Months'", "refresh = '6M'":
            equal(warnings(f"ALTER DATASET a SET ({options})"), [])

    @checked
    def sinks():
        """so does a lake sink's snapshot_retention"""
        wanted = ["snapshot_retention = '1M' means 1 minutes: the unit M is minutes, not months"]
        session.execute("CREATE SOURCE numbers (n int)")
        sink = f"CREATE SINK out FROM numbers INTO DELTA (path = '{FOLDER}/out', snapshot_retention = '1M')"
        equal(warnings(sink), wanted)
        equal(warnings("ALTER SINK out SET (snapshot_retention = '1M')"), wanted)


done()
