"""What readers learn while a dataset's refreshes fail. stale_datasets.py LEIBRIX FOLDER"""

import http.client
import json
import re
import sys

from check import checked, done, equal
from cloud import until
from imports import catalog, count, ids, load, refused, rows, write
from own_cluster import get
from own_server import Server

program, folder = sys.argv[1:3]
write(lake := f"{folder}/lake", {"t.parquet": ids(3), "other.parquet": ids(1)})


def warnings(connection, relation):
    return notices(connection, f"SELECT sum(id) FROM {relation}")


def notices(connection, sql):
    found = []

    def hear(notice):
        found.append(f"{notice.severity} {notice.message_primary} {notice.message_detail}")

    connection.add_notice_handler(hear)
    connection.execute(sql)
    connection.remove_notice_handler(hear)
    return found


def alerted():
    """The datasets for which the condition of the alert LeibrixRefreshFailing holds."""
    metrics = get(server.http_port, "/metrics", "admin:")[1]
    return re.findall(r'^leibrix_dataset_failed\{.*dataset="(.*)"\} 1$', metrics, re.MULTILINE)


def break_source():
    write(lake, {"t.parquet": "no Parquet file"})
    refused(server, f"REFRESH DATASET {name}", "t.parquet")


with Server(program, f"{folder}/server") as server:
    source = catalog(server, type="parquet", uri=lake)
    name, other, admin = load(server, f"{source}.t"), load(server, f"{source}.other"), server.connect()
    server.execute(f"CREATE VIEW shown AS SELECT id FROM {name}")
    server.execute(f"CREATE USER ana PASSWORD 'p'; GRANT SELECT ON {name} TO ana")
    server.execute(f"CREATE POLICY few ON {name} TO ana USING (id > 0)")
    STALE = "leibrix.datasets WHERE stale_since IS NOT NULL"

    @checked
    def _():
        """each read warns, also from the cache and through a view"""
        equal(warnings(admin, name), [])
        break_source()
        equal(warnings(admin, other), [])
        (warning,) = warnings(admin, name)
        assert warning.startswith("WARNING") and " ago" in warning and "t.parquet" in warning, warning
        equal([len(warnings(admin, relation)) for relation in (name, "shown")], [1, 1])

    @checked
    def _():
        """so does every other statement that reads it, once"""
        for sql in [
            "CREATE TABLE kept AS SELECT id FROM {}",
            "INSERT INTO kept SELECT id FROM {}",
            "UPDATE kept SET id = 0 WHERE id IN (SELECT id FROM {})",
            "DELETE FROM kept USING {} d WHERE d.id = kept.id",
            "MERGE INTO kept USING {} d ON d.id = kept.id WHEN NOT MATCHED THEN INSERT VALUES (d.id)",
            "WITH added AS (INSERT INTO kept SELECT id FROM {} RETURNING id) SELECT count(*) FROM added",
            "DECLARE held CURSOR WITH HOLD FOR SELECT id FROM {}",
            "DO $$ BEGIN FOR i IN 1..3 LOOP PERFORM count(*) FROM {}; END LOOP; END $$",
        ]:
            equal((sql, len(notices(admin, sql.format(name)))), (sql, 1))

    @checked
    def _():
        """client_min_messages holds warnings back"""
        quiet = server.connect()
        for level, wanted in ("warning", 1), ("error", 0):
            quiet.execute(f"SET client_min_messages = {level}")
            for sql in f"SELECT sum(id) FROM {name}", f"INSERT INTO kept SELECT id FROM {name}", "COMMIT":
                equal((sql, len(notices(quiet, sql))), (sql, wanted))

    @checked
    def _():
        """HTTP has them in a header, and in JSON's body"""
        for accept in "text/csv", "application/json":
            client = http.client.HTTPConnection("127.0.0.1", server.http_port)
            headers = {"Content-Type": "application/json", "Accept": accept}
            client.request("POST", "/query", json.dumps({"sql": f"TABLE {name}"}), headers)
            answer = client.getresponse()
            assert f'dataset "{name}" may be stale' in answer.headers["Leibrix-Warning"]
        (warning,) = json.load(answer)["warnings"]
        assert "may be stale" in warning["message"] and "t.parquet" in warning["detail"], warning

    @checked
    def _():
        """a user under a row policy gets the age without the cause"""
        (warning,) = warnings(ana := server.connect("ana"), name)
        assert warning.endswith(" ago None"), warning
        equal(count(ana, STALE), 1)

    @checked
    def _():
        """the alert's metric names the stale dataset, though it is READY"""
        equal(rows(server, f"SELECT state FROM {STALE}"), [("READY",)])
        until(lambda: alerted() == [name])

    @checked
    def _():
        """a refresh that succeeds ends the warnings, and the next outage warns again"""
        write(lake, {"t.parquet": ids(4)})
        server.execute(f"REFRESH DATASET {name}")
        equal((warnings(server.connect(), name), count(server, STALE)), ([], 0))
        until(lambda: not alerted())
        break_source()
        equal(len(warnings(admin, name)), 1)


done()
