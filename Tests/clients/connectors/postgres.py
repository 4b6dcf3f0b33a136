"""Mirrors of a real PostgreSQL, and sinks into it. usage: postgres.py LEIBRIX FOLDER [CHECK...]"""
from check import done, equal
from peers import KILLS, Leibrix, Postgres, checked, eventually, repeating, running

# isort: split
import psycopg

SLOTS = "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication"
ORDERS = {
    "id bigint PRIMARY KEY": "g", "n int": "0", "placed_at timestamptz": "now() - g * interval '1 day'",
    "shipped_at timestamp": "now()", "order_date date": "current_date - g", "sku varchar(20)": "'é''\\' || g",
    "returned smallint": "nullif(g % 3, 0)", "amount numeric(12,2)": "g / -7.0", "fx numeric": "g / 3.0",
    "weight float8": "random()", "paid boolean": "g % 2 = 0", "attrs jsonb": "jsonb_build_object('k', g, 'aa', 1.50)",
    "tags text[]": "ARRAY['a,b', NULL, '']", "token uuid": "gen_random_uuid()", "code char(4)": "'ab'",
    "raw bytea": "'\\x00ff'", "span interval": "'-1 day 02:00'", "clock time": "'23:59:59.5'", "ratio real": "0.1",
    "mood mood": "'fine'", "prices numeric(5,1)[]": "'{1,2.5}'",
}


def mirror(name, columns="id int PRIMARY KEY, n int", rows="VALUES (1, 1), (2, 2)"):
    source.execute(f"CREATE TABLE {name} ({columns}); INSERT INTO {name} {rows}")
    server.execute(f"CREATE MIRROR {name} FROM shop.public.{name}")


def same(name):
    query = f"SELECT * FROM {name} ORDER BY 1, 2"
    eventually(lambda: repr(server.rows(query)), repr(source.rows(query)))


def orders(first, last):
    return f"SELECT {', '.join(ORDERS.values())} FROM generate_series({first}, {last}) g"


with running:
    source, server = Postgres(), Leibrix()
    server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")

    @checked
    def load():
        """snapshots and kills under load lose and double nothing, and no reader sees part of a transaction"""
        source.execute(f"""CREATE TYPE mood AS ENUM ('fine'); CREATE TABLE orders ({", ".join(ORDERS)});
            INSERT INTO orders {orders(1, 50)};
            CREATE TABLE history (id int, n int); ALTER TABLE history REPLICA IDENTITY FULL""")
        writer = psycopg.connect(source.uri, autocommit=True)

        def transaction(n):
            writer.execute(f"""UPDATE orders SET n = n + 1 WHERE id = {n % 50 + 1}; INSERT INTO history VALUES (1, 1);
                INSERT INTO orders {orders(100 + n, 100 + n)}; DELETE FROM orders WHERE id = {90 + n}""")

        def applied():
            ((total, count),) = server.rows("SELECT sum(n), (SELECT count(*) FROM history) FROM orders")
            equal(total, count)
            return count

        with repeating(transaction):
            server.run("""CREATE MIRROR orders FROM shop.public.orders;
                CREATE MIRROR history FROM shop.history;
                CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM orders""")
            for kill in range(KILLS + 1):
                goal = applied() + 30
                eventually(lambda: applied() > goal)
                if kill % 2:
                    server.execute("CHECKPOINT")
                server.restart()
        same("orders")
        same("history")
        server.expect("SELECT * FROM total", source.rows("SELECT sum(n) FROM orders"))
        equal(len(source.rows(SLOTS)), 2)

    @checked
    def changes():
        """TOASTed values, changed keys, equal rows without a key, partitions and TRUNCATE"""
        large = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 500) g)"
        mirror("toast", "id int PRIMARY KEY, n int, body text", f"VALUES (1, 1, {large}), (2, 2, {large})")
        source.execute("""CREATE TABLE bag (a float8, b numeric(9,2)); ALTER TABLE bag REPLICA IDENTITY FULL;
            INSERT INTO bag VALUES ('NaN', 1), ('NaN', 1), (NULL, 2);
            CREATE TABLE parted (id int, n text, PRIMARY KEY (n, id)) PARTITION BY LIST (id);
            CREATE TABLE part PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1, 'a')""")
        server.run("CREATE MIRROR bag FROM shop.bag;\nCREATE MIRROR parted FROM shop.parted")
        for sql in ("UPDATE toast SET n = 5; UPDATE toast SET id = 3 WHERE id = 1; UPDATE parted SET n = 'b'",
                    "DELETE FROM bag WHERE ctid = '(0,1)'; UPDATE bag SET b = 3 WHERE a IS NULL; TRUNCATE part",
                    "INSERT INTO toast VALUES (8); TRUNCATE toast, bag; INSERT INTO toast VALUES (2)",
                    "INSERT INTO toast SELECT generate_series(10, 5000); DELETE FROM toast WHERE id > 12"):
            source.execute(sql)
            for name in "toast", "bag", "parted":
                same(name)

    @checked
    def schemas():
        """added columns and swapped tables follow, with their views; other changes stop that mirror alone"""
        for name in "grown", "viewed", "shrunk":
            mirror(name)
        mirror("odd", "id int PRIMARY KEY, n numeric(5,1)")
        server.execute("CREATE MATERIALIZED VIEW summed AS SELECT sum(n) FROM viewed")
        source.execute("""ALTER TABLE shrunk DROP n; UPDATE odd SET n = 'NaN'; ALTER TABLE grown ADD x serial;
            ALTER TABLE viewed ADD x int DEFAULT 7; INSERT INTO viewed VALUES (3, 3, 3)""")
        server.reports("mirror", "shrunk", "STOPPED", '"n" of public.shrunk was dropped')
        server.reports("mirror", "odd", "STOPPED", "NaN")
        same("grown")
        same("viewed")
        source.execute("""CREATE TABLE copy (LIKE viewed INCLUDING ALL); INSERT INTO copy VALUES (9, 9, 9);
            ALTER TABLE viewed RENAME TO retired; ALTER TABLE copy RENAME TO viewed; UPDATE odd SET n = 4""")
        server.expect("SELECT * FROM summed", [(9,)])
        server.refuses("REFRESH MIRROR shrunk", "was dropped")
        server.execute("REFRESH MIRROR odd")
        source.execute("UPDATE odd SET n = 5; UPDATE viewed SET n = 1")
        same("odd")
        same("viewed")

    @checked
    def slots():
        """the slot advances past other tables' writes; a recreated slot leads to a new snapshot"""
        mirror("quiet")
        source.execute("CREATE TABLE busy AS SELECT generate_series(1, 10000)")
        ((end,),) = source.rows("SELECT pg_current_wal_lsn()")
        eventually(lambda: source.rows(f"SELECT confirmed_flush_lsn >= '{end}' FROM pg_replication_slots"), [(True,)])
        server.expect("SELECT lag_bytes, lag_ms FROM leibrix.mirrors WHERE mirror = 'quiet'", [(0, 0)])
        source.stop()
        server.reports("mirror", "quiet", "RETRYING", "PostgreSQL")
        server.__exit__()
        source.start()
        slot = source.rows(SLOTS)[0][0]
        source.execute(f"SELECT pg_drop_replication_slot('{slot}'); DELETE FROM quiet WHERE id = 1")
        source.execute(f"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')")
        server.restart()
        same("quiet")

    @checked
    def refusals():
        """a mirror is read-only, and what cannot be mirrored is refused"""
        mirror("fixed")
        for sql in ("INSERT INTO fixed VALUES (5, 5)", "UPDATE fixed SET n = 0 WHERE id = 1", "DELETE FROM fixed",
                    "TRUNCATE fixed", "ALTER TABLE fixed ADD x int", "ALTER TABLE fixed RENAME n TO m",
                    "CREATE UNIQUE INDEX ON fixed (n)", "ALTER TABLE fixed ADD CHECK (n < 9)"):
            server.refuses(sql, "is a mirror")
        server.run("""CREATE INDEX ON fixed (n);
            CREATE MIRROR IF NOT EXISTS fixed FROM shop.fixed;
            CREATE TABLE alike (LIKE fixed INCLUDING ALL);
            INSERT INTO alike SELECT * FROM fixed;
            CREATE DATASET pulled FROM shop.public.fixed;
            REFRESH DATASET pulled;
            DROP DATASET pulled;
            CREATE USER reader PASSWORD 'p';
            GRANT SELECT ON fixed TO reader""")
        source.execute("UPDATE fixed SET n = 7; CREATE TABLE keyless (n int); CREATE VIEW seen AS SELECT 1")
        reader = server.connect("reader")
        eventually(lambda: reader.execute("SELECT count(*) FROM fixed WHERE n = 7").fetchall(), [(2,)])
        server.refuses("CREATE MIRROR m FROM shop.fixed", "permission denied", reader)
        server.refuses("DROP MIRROR fixed", "must be owner", reader)
        for name, words in {"shop.keyless": "replica identity", "shop.seen": "not a logged table", "shop": "no table",
                            "shop.none": "no table", "none.t": "does not exist", "shop.fixed": "already has"}.items():
            server.refuses(f"CREATE MIRROR m FROM {name}", words)
        server.refuses("DROP MIRROR alike", "does not exist")
        server.refuses("DROP CATALOG shop", "depends on")
        # A snapshot waits for the source's open transactions, and can be cancelled meanwhile.
        with psycopg.connect(source.uri) as blocker, server.connect() as impatient:
            blocker.execute("UPDATE fixed SET n = 8")
            impatient.execute("SET statement_timeout = '300ms'")
            server.refuses("REFRESH MIRROR fixed", "timeout", impatient)
        same("fixed")

    @checked
    def dropping():
        """the last mirror takes the slot and the publication with it"""
        for (name,) in server.rows("SELECT mirror FROM leibrix.mirrors"):
            server.execute(f"DROP MIRROR {name} CASCADE")
        eventually(lambda: source.rows(SLOTS), [])
        mirror("brief")
        server.run("DROP TABLE brief;\nDROP CATALOG shop")
        equal(source.rows(SLOTS), [])

    @checked
    def appends():
        """a sink writes each row once through kills, and through an outage that outlasts several checkpoints"""
        source.execute("CREATE TABLE appended (id int)")
        server.run(f"""CREATE SOURCE fed (id int);
            CREATE SINK appended AS SELECT id FROM fed INTO POSTGRES (uri = '{source.uri}', table = 'appended')""")

        def settled(count):
            eventually(lambda: source.rows("SELECT count(*), count(DISTINCT id) FROM appended"), [(count, count)])

        count = server.feed_through_kills("fed", settled)
        server.execute("CHECKPOINT")
        source.stop()
        for number in range(4):
            server.execute(f"INSERT INTO fed VALUES ({count + number})")
            server.refuses("CHECKPOINT", "does not take its rows")
        server.restart()
        source.start()
        settled(count + 4)
        source.execute("UPDATE leibrix_sink_epochs SET epoch = epoch + 1000")
        server.execute("INSERT INTO fed VALUES (-1)")
        server.reports("sink", "appended", "RETRYING", "never wrote")
        server.execute("DROP SINK appended")

    @checked
    def upserts():
        """a sink with a key keeps a table equal to a changing one"""
        table = """CREATE TABLE stock (id int PRIMARY KEY, s text, d numeric(9,2), f float8, ts timestamptz, raw bytea,
            ok boolean, token uuid, span interval)"""
        source.execute(table)
        server.execute(table)
        sink = f"CREATE SINK upserts AS SELECT * FROM stock INTO POSTGRES ({source.options}, {{}})".format
        server.refuses(sink("table = 'stock'"), "needs a key")
        server.refuses(sink("table = 'stock', key = 's'"), "no unique")
        server.refuses(sink("table = 'none', key = 'id'"), "does not exist")
        server.execute(sink("table = 'public.stock', key = 'id'"))
        for sql in (r"""INSERT INTO stock SELECT g, E'a",\n\\.\n', -0.5, '-Infinity', now(), '\x00', true,
                        gen_random_uuid(), '-1 day 02:00' FROM generate_series(1, 3) g""",
                    "UPDATE stock SET id = id + 1, s = '', d = NULL", "DELETE FROM stock WHERE id = 3"):
            server.execute(sql)
            query = "SELECT * FROM stock ORDER BY 1"
            eventually(lambda: source.rows(query), server.rows(query))

    @checked
    def tenants():
        """a tenant's mirror resumes after a restart before anybody connects"""
        source.execute("CREATE TABLE owned (id int PRIMARY KEY)")
        tenant = server.tenant("acme", f"hosts = ['127.0.0.1:{source.port}']")
        tenant.execute(f"CREATE CATALOG shop WITH (type = 'postgres', uri = '{source.uri}')")
        tenant.execute("CREATE MIRROR owned FROM shop.owned")
        tenant.execute("CREATE STREAM owned_changes AS SELECT id FROM owned")
        server.process.terminate()
        equal(server.process.wait(60), 0)
        source.execute("INSERT INTO owned VALUES (1)")
        server.restart()
        eventually(lambda: source.rows("SELECT bool_or(active) FROM pg_replication_slots"), [(True,)])
        eventually(lambda: server.connect("acme").execute("SELECT * FROM owned").fetchall(), [(1,)])
        # It disconnects while the tenant lacks its host.
        tenant = server.connect("acme")
        server.execute("ALTER TENANT acme SET (hosts = NULL)")
        eventually(lambda: tenant.execute("SELECT error LIKE '%may not use%' FROM leibrix.mirrors").fetchone(), (True,))
        source.execute("INSERT INTO owned VALUES (2)")
        server.execute(f"ALTER TENANT acme SET (hosts = ['127.0.0.1:{source.port}'])")
        eventually(lambda: tenant.execute("SELECT count(*) FROM owned").fetchone(), (2,))

done()
