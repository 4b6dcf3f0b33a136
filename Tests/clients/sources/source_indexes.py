"""A source's indexes become automatic ones, before any statement asks. usage: source_indexes.py LEIBRIX FOLDER"""

import sys

import source_servers
from check import checked, done, equal
from imports import Up
from own_cluster import Cluster
from own_server import Server
from waiting import until, until_equal

program, folder = sys.argv[1:]
SCHEMA = """
    CREATE TABLE boards AS SELECT i AS id, i / 5 AS firm FROM generate_series(0, 4999) i;
    ALTER TABLE boards ADD PRIMARY KEY (id);
    CREATE TABLE tickets AS SELECT i AS id, i % 5000 AS board, md5((i % 900)::text) AS owner, i % 777 AS points,
        i % 778 AS closed_by, timestamp '2026-01-01' + i * interval '1 minute' AS made
        FROM generate_series(1, 250000) i;
    ALTER TABLE tickets ADD PRIMARY KEY (id), ADD FOREIGN KEY (board) REFERENCES boards;
    CREATE INDEX ON tickets (owner, points); CREATE INDEX ON tickets (made); CREATE INDEX ON tickets ((points + 1));
    CREATE INDEX ON tickets (closed_by) WHERE points = 0"""
MARIADB_SCHEMA = """CREATE TABLE orders (id int PRIMARY KEY, buyer int, total int, KEY (buyer, total));
    INSERT INTO orders SELECT seq, seq % 3000, seq FROM seq_1_to_120000"""


def indexed(session, relation):
    built = "SELECT column_name FROM leibrix.dataset_indexes WHERE dataset = %s AND origin = 'automatic' AND bytes > 0"
    return sorted(row[0] for row in session.execute(built, [relation]))


def first_plan(session, schema):
    sql = f"SELECT t.id FROM {schema}.boards b JOIN {schema}.tickets t ON t.board = b.id WHERE firm = 7"
    equal(len(session.execute(sql).fetchall()), 250)
    return "\n".join(row[0] for row in session.execute("EXPLAIN ANALYZE " + sql))


with source_servers.postgres("wal_level=logical") as (source, catalog):
    source.execute(SCHEMA)
    with Server(program, f"{folder}/server") as server:
        admin = server.connect()
        for name in "shop", "again":
            admin.execute(f"CREATE CATALOG {name} WITH ({catalog})")

        @checked
        def datasets():
            """leading columns of plain indexes, and foreign keys, are indexed after the load"""
            admin.execute("IMPORT DATASETS FROM shop INTO copied")
            until_equal(lambda: indexed(admin, "copied.tickets"), ["board", "id", "owner"])
            assert "fetches by an automatic index" in first_plan(admin, "copied")

        @checked
        def new_version():
            """a new version of the dataset has them too"""
            admin.execute("ALTER DATASET copied.tickets SET (time_column = 'made', granularity = 'month')")
            until_equal(lambda: indexed(admin, "copied.tickets"), ["board", "id", "owner"])

        @checked
        def mirrors():
            """a mirror gets those that its key does not serve, and rows that come later are found"""
            admin.execute("IMPORT MIRRORS FROM shop INTO live")
            until_equal(lambda: indexed(admin, "live.tickets"), ["board", "owner"])
            assert "fetches by an automatic index" in first_plan(admin, "live")
            source.execute("INSERT INTO tickets VALUES (0, 35)")
            joined = "SELECT min(t.id) FROM live.boards b JOIN live.tickets t ON t.board = b.id WHERE firm = 7"
            until(lambda: admin.execute(joined).fetchone() == (0,))
            source.execute("DELETE FROM tickets WHERE id = 0")

        @checked
        def turned_off():
            """source_indexes = false takes none, and an import that repeats it drops a dataset's"""
            admin.execute("IMPORT MIRRORS FROM again INTO bare WITH (source_indexes = false)")
            admin.execute("IMPORT DATASETS FROM shop INTO copied WITH (source_indexes = false)")
            until_equal(lambda: indexed(admin, "copied.tickets"), [])
            equal(indexed(admin, "bare.tickets"), [])

        @checked
        def mysql():
            """MySQL's indexes count too"""
            with source_servers.mariadb(MARIADB_SCHEMA) as options:
                admin.execute(f"CREATE CATALOG till WITH ({options})")
                admin.execute("IMPORT DATASETS FROM till")
                until_equal(lambda: indexed(admin, "orders"), ["buyer", "id"])

    with Server(program, f"{folder}/server") as server:

        @checked
        def restart():
            """they are built again after a restart"""
            until_equal(lambda: indexed(server.connect(), "live.tickets"), ["board", "owner"])
            until_equal(lambda: indexed(server.connect(), "orders"), ["buyer", "id"])

    @checked
    def up():
        """leibrix up takes them, unless --with says otherwise"""
        uri = catalog.split("'")[-2]
        for options, wanted in ([], ["board", "id", "owner"]), (["--with", "source_indexes=false"], []):
            with Up(program, f"{folder}/up", uri, *options) as running:
                until(lambda: "tickets" in running.output())
                until_equal(lambda: indexed(running.connect(), "tickets"), wanted)

    @checked
    def cluster():
        """the worker that holds a dataset builds them"""
        with Cluster(program, f"{folder}/cluster", workers=1) as nodes:
            session = nodes.connect()
            session.execute(f"CREATE CATALOG shop WITH ({catalog})")
            session.execute("IMPORT DATASETS FROM shop")
            until_equal(lambda: indexed(session, "tickets"), ["board", "id", "owner"])


done()
