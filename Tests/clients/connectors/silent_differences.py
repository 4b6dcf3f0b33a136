"""What once differed from PostgreSQL without an error gives its answer, or is refused.

usage: silent_differences.py LEIBRIX FOLDER [CHECK...]
"""
from decimal import Decimal

from check import done, equal
from own_cluster import failure, psycopg
from peers import Leibrix, Postgres, checked, eventually, running

LONG = Decimal("0.12345678901234567890123")


def both(sql):
    for side in source, server:
        side.execute(sql)


def same(sql, parameters=None):
    got, wanted = (side.execute(sql, parameters).fetchall() for side in (server, source))
    equal((sql, parameters, got), (sql, parameters, wanted))


with running:
    source, server = Postgres(), Leibrix()
    links = psycopg.connect(source.uri, autocommit=True), server.connect()
    server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options}, dialect = 'postgres')")

    @checked
    def blanks():
        """beside a char(n) the trailing blanks of a text count, and those of other strings do not"""
        for table in "CREATE TABLE keyed (c char(4) PRIMARY KEY)", "CREATE TABLE plain (c char(4))":
            both(table)
        both("INSERT INTO keyed VALUES ('ab'), ('b'); INSERT INTO plain TABLE keyed")
        conditions = [
            "c = %s", "c = %s::text", "c = %s::varchar", "%s::text = c", "c <> %s::text", "c >= %s::text",
            "c = lower(%s)", "c IN (%s::text)", "c IN (%s::text, 'x')", "c IN (SELECT %s::text)", "c IN (SELECT %s)",
            "c BETWEEN %s::text AND 'c'", "coalesce(c, c) = %s::text", "c = ANY (ARRAY[%s::text])",
            "c || ' ' = %s", "lower(c) = %s", "c LIKE %s || ' '", "starts_with(c, %s)",
            "nullif(c, %s::text) IS NULL", "c IS DISTINCT FROM %s::text", "CASE c WHEN %s::text THEN true END",
        ]
        for table in "keyed", "plain":
            query = f"SELECT c FROM {table} WHERE {{}} ORDER BY c".format
            for value in "ab", "ab ":
                for condition in conditions:
                    same(query(condition), [value])
                    same(query(condition % f"'{value}'"))
                for oid in 25, 1043:
                    sql = query("c = $1").encode()
                    counts = [link.pgconn.exec_params(sql, [value.encode()], [oid]).ntuples for link in links]
                    equal((table, value, oid, counts[0]), (table, value, oid, counts[1]))
                for array in "%s", "%s::text[]", "%s::varchar[]", "%s::bpchar[]":
                    same(query(f"c = ANY ({array})"), [f'{{"{value}",x}}'])
                    same(query(f"c <> ALL ({array})"), [f'{{"{value}",x}}'])

    @checked
    def casts():
        """text() is a cast, a parameter beside a jsonb is a jsonpath, and a negative one is no oid"""
        same("SELECT text('w'), text(true), text('10.0.0.1'::inet), text('a '::char(3)), text(%s)", ["x"])
        same("""SELECT %s::oid::bigint, '{"a": 2}'::jsonb @@ %s""", ["7", "$.a > 1"])
        equal(failure(server.execute, "SELECT %s @@ %s", ["a cat", "cat"]).sqlstate, "0A000")
        assert "OID out of range" in str(failure(server.execute, "SELECT %s::oid", ["-1"]))

    @checked
    def policies():
        """a policy sees the case of a citext beside a text"""
        source.execute("CREATE EXTENSION citext; CREATE TABLE inbox AS SELECT 'Ann@x'::citext AS mail")
        server.run("""CREATE USER ann PASSWORD 'p';
            CREATE DATASET inbox FROM shop.inbox;
            REFRESH DATASET inbox;
            CREATE TABLE members AS TABLE inbox;
            CREATE TABLE notes AS SELECT 1 AS n;
            GRANT SELECT, INSERT ON members, notes TO ann;
            GRANT SELECT ON inbox TO ann;
            CREATE POLICY own ON inbox USING (mail = current_setting('app.mail'));
            CREATE POLICY own ON members USING (members.mail = current_setting('app.mail'));
            CREATE POLICY own ON notes USING (EXISTS (
                SELECT 1 FROM members m WHERE m.mail = current_setting('app.mail')));
            ALTER TABLE notes ENABLE ROW LEVEL SECURITY""")
        ann = server.connect("ann")
        for relation in "notes", "inbox", "members":
            if relation == "members":
                server.execute("ALTER TABLE members ENABLE ROW LEVEL SECURITY")
            for mail, count in ("Ann@x", 1), ("ann@x", 0):
                ann.execute(f"SET app.mail = '{mail}'")
                equal((relation, ann.execute(f"SELECT count(*) FROM {relation}").fetchone()), (relation, (count,)))
        server.refuses("INSERT INTO members VALUES ('ANN@x')", "row-level security", ann)

    @checked
    def single_bytes():
        """a dataset has the text of a "char", and not its byte"""
        source.execute(r"""CREATE TABLE flags (id int, v "char"); INSERT INTO flags VALUES (1, ''), (2, '\310')""")
        server.run("CREATE DATASET flags FROM shop.flags; REFRESH DATASET flags")
        same("SELECT id, v::text FROM flags ORDER BY id")

    @checked
    def mirrors():
        """a plain mirror's enum has its order, which a stream refuses; a view of ONLY a partitioned table is skipped"""
        source.execute("""CREATE EXTENSION IF NOT EXISTS citext; CREATE TYPE level AS ENUM ('low', 'high');
            CREATE TABLE alarms (id int PRIMARY KEY, n level, who citext);
            INSERT INTO alarms VALUES (1, 'high', 'A'), (2, 'low', 'a');
            CREATE SCHEMA app; CREATE TABLE app.parts (id int PRIMARY KEY) PARTITION BY RANGE (id);
            CREATE TABLE app.first PARTITION OF app.parts DEFAULT; INSERT INTO app.parts VALUES (1);
            CREATE VIEW app.own AS SELECT id FROM ONLY app.parts; CREATE VIEW app.every AS SELECT id FROM app.parts""")
        server.execute("CREATE MIRROR alarms FROM shop.alarms")
        same("SELECT id, n::text FROM alarms ORDER BY alarms.n")
        for clause in "WHERE n > 'low'", "WHERE who = 'a'", "WHERE coalesce(n, 'low') BETWEEN 'low' AND 'high'":
            server.refuses(f"CREATE STREAM s AS SELECT id FROM alarms {clause}", "as text")
        for query in "SELECT max(n) FROM alarms", "SELECT who, count(*) FROM alarms GROUP BY 1":
            server.refuses(f"CREATE STREAM s AS {query}", "as text")
        server.execute("CREATE STREAM s AS SELECT n, who FROM alarms WHERE n IN ('low', 'high') AND lower(who) = 'a'")
        report = server.rows("IMPORT MIRRORS FROM shop.app WITH (keep_definitions = true)")
        equal([row[3] for row in report if row[2] != "CREATED"],
              ["it reads a partitioned table with ONLY, and so none of its rows"])

    @checked
    def encodings():
        """COPY converts a client's text once, and binary results are not converted"""
        link = server.connect()
        link.execute("CREATE TABLE latin (t text)")
        link.execute("SET client_encoding = LATIN1")
        with link.cursor().copy("COPY latin FROM STDIN") as copy:
            copy.write(b"\xe9\n")
        equal(server.rows("TABLE latin"), [("é",)])
        equal(failure(link.cursor(binary=True).execute, "SELECT 50089").sqlstate, "0A000")

    @checked
    def digits():
        """a sink keeps all digits of a numeric, or stops"""
        source.execute("CREATE TABLE rates (id int PRIMARY KEY, x numeric)")
        server.run(f"""CREATE TABLE rates (id int PRIMARY KEY, x numeric);
            CREATE SINK copied AS SELECT id, x * 2 AS x FROM rates
                INTO POSTGRES (uri = '{source.uri}', table = 'rates', key = 'id');
            CREATE SOURCE ticks (id int, x numeric);
            CREATE SINK fixed AS SELECT * FROM ticks INTO ICEBERG (path = '{server.folder}/fixed');
            CREATE STREAM priced AS SELECT t.id, r.x FROM ticks t
                JOIN rates FOR SYSTEM_TIME AS OF PROCTIME() AS r ON r.id = t.id;
            INSERT INTO rates VALUES (1, {LONG}), (2, 'NaN');
            INSERT INTO ticks VALUES (1, {LONG})""")
        eventually(lambda: source.rows("SELECT x::text FROM rates ORDER BY id"), [(str(LONG * 2),), ("NaN",)])
        server.expect("SELECT error LIKE '%does not fit%' FROM leibrix.sinks WHERE sink = 'fixed'", [(True,)])
        server.expect("SELECT error LIKE '%10 decimals%' FROM leibrix.streams WHERE stream = 'priced'", [(True,)])
        server.refuses(f"CREATE SOURCE back (x numeric) FROM ICEBERG (path = '{server.folder}/fixed')", "digits")

done()
