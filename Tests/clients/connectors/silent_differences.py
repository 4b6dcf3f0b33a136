"""What once differed from PostgreSQL without an error gives its answer, or is refused.

usage: silent_differences.py LEIBRIX FOLDER [CHECK...]
"""
import random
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
        """COPY converts a client's text once, and the binary format has only its texts converted"""
        link = server.connect()
        link.execute("CREATE TABLE latin (t text)")
        link.execute("SET client_encoding = LATIN1")
        with link.cursor().copy("COPY latin FROM STDIN") as copy:
            copy.write(b"\xe9\n")
        equal(server.rows("TABLE latin"), [("é",)])
        links[0].execute("SET client_encoding = LATIN1")
        for side in links[0], link:
            # The bytes of 50089 end with those of é in UTF-8.
            sql = "SELECT 50089, %b::text, length(%b::text), %b::text[], %b::int, ARRAY[50089], %b::bytea"
            values = ["é", "é", ["ä", None], 50089, "é".encode()]
            wanted = (50089, "é", 1, ["ä", None], 50089, [50089], "é".encode())
            equal(side.cursor(binary=True).execute(sql, values).fetchone(), wanted)
            with side.pipeline():
                cursors = [side.cursor(binary=True).execute(f"SELECT {value}") for value in ("50089", "'é'", "50089")]
            equal([cursor.fetchone()[0] for cursor in cursors], [50089, "é", 50089])
        links[0].execute("RESET client_encoding")
        equal(failure(link.execute, "COPY latin TO STDOUT (FORMAT binary)").sqlstate, "0A000")

    @checked
    def lengths():
        """casts cut to the lengths of elements, fields, names and bits, and columns check them"""
        both("""CREATE DOMAIN brief AS varchar(3); CREATE DOMAIN positive AS int CHECK (VALUE > 0);
            CREATE TYPE tag AS (s varchar(3), n positive); CREATE TYPE tagged AS (t tag, more varchar(3)[]);
            CREATE TABLE limited (n name, o oid, tags tag[], nested tagged, words varchar(3)[])""")
        for value in "ARRAY['abcdé', NULL, 'äöüß']", "'{abcdef,x}'", "ARRAY[['abcd'], ['e']]", "NULL", "'{}'":
            same(f"SELECT {value}::varchar(3)[]::text")
        same("SELECT ARRAY['abcd']::char(3)[]::text, ARRAY['abcd']::brief[]::text")
        same("SELECT %s::varchar(3)[], ARRAY[%s]::varchar(3)[], %s::varchar(3)[] @> '{abc}'",
             [["abcd"], "abcd", ["abcd"]])
        same("SELECT ROW(ROW('abcd', 1), NULL)::tagged::text, ARRAY[ROW('abcd', 1)]::tag[]::text")
        same("SELECT B'101'::bit::text, X'7F'::bit::text, B'1'::bit::text, B'101'::\"bit\"::text")
        same("SELECT repeat('é', 40)::name, %s::name, 'x'::name", ["y" * 70])
        for side in links:
            side.execute("INSERT INTO limited (n, o) VALUES (repeat('é', 40), 4294967295)")
            side.execute("INSERT INTO limited (n, words) VALUES (%s, %s::varchar(3)[])", ["x" * 70, ["abcd"]])
            side.execute("INSERT INTO limited (tags, nested)"
                         " VALUES (ARRAY['(abc,1)'::tag, NULL], '(\"(abc,1)\",{abc})')")
            with side.cursor().copy("COPY limited (n) FROM STDIN") as copy:
                copy.write_row(["z" * 70])
        same("SELECT n, o::bigint, words, tags::text, nested::text FROM limited ORDER BY n")
        for column, value, state in (
            ("o", "5000000000", "22003"), ("o", "-1::bigint", "22003"), ("tags", "ARRAY['(abcd,1)'::tag]", "22001"),
            ("tags", "ARRAY['(a,-1)'::tag]", "23514"), ("nested", """'("(abcd,1)",)'""", "22001"),
            ("nested", "'(,{abcd})'", "22001"),
        ):
            sql = f"INSERT INTO limited ({column}) VALUES ({value})"
            equal((sql, [failure(side.execute, sql).sqlstate for side in links]), (sql, [state, state]))
        both("CREATE TYPE label AS (s varchar(9), n int)")
        sql = "INSERT INTO limited (tags) VALUES (ARRAY['(abcd,1)'::tag])"
        equal([failure(side.execute, sql).sqlstate for side in links], ["22001"] * 2)
        equal(failure(server.execute, "SELECT r::tag FROM (SELECT 'abcd'::text AS s, 1 AS n) r").sqlstate, "0A000")

    @checked
    def mixed_values():
        """numbers of a UNION keep their scales as text, char(n) its blanks, and arrays must have one length"""
        both("""CREATE TABLE mixed (a numeric(5, 0), b numeric(6, 2), c char(4), d char(6));
            INSERT INTO mixed VALUES (0, 1.5, 'ab', 'ab'), (2, 2.5, NULL, 'ab')""")
        for operator in "UNION ALL", "UNION":
            rows = f"(SELECT a AS x FROM mixed {operator} SELECT b FROM mixed) q"
            for text in "x::text", "x || ''", "concat(x)":
                same(f"SELECT {text} FROM {rows} ORDER BY x")
            same(f"SELECT count(*) FROM {rows} WHERE x::text = '0'")
        both("""CREATE VIEW stacked AS SELECT a AS x FROM mixed UNION ALL SELECT b FROM mixed;
            CREATE TABLE piled AS SELECT * FROM (SELECT a FROM mixed UNION ALL SELECT b FROM mixed) q(x);
            CREATE TABLE filled (x numeric); INSERT INTO filled TABLE stacked""")
        both("CREATE MATERIALIZED VIEW written AS SELECT x::text FROM stacked")
        both("""CREATE MATERIALIZED VIEW heaped AS
            SELECT x || '' AS x FROM (SELECT coalesce(a, b) x FROM mixed GROUP BY 1) q""")
        both("CREATE MATERIALIZED VIEW summed AS SELECT max(x) FROM stacked")
        kinds = "SELECT view, maintenance FROM leibrix.materialized_views WHERE view IN ('summed', 'written')"
        equal(sorted(server.rows(kinds)), [("summed", "incremental"), ("written", "computed")])
        for query in (
            "SELECT x::text FROM stacked", "SELECT x::text FROM piled", "SELECT x::text FROM filled",
            "SELECT count(*) FROM stacked WHERE x::text = '0'", "SELECT min(x)::text FROM stacked",
            "SELECT to_json(x)::text FROM stacked", "WITH s AS MATERIALIZED (TABLE stacked) SELECT x || '' FROM s",
            "SELECT x::text FROM (SELECT * FROM (SELECT a FROM mixed) s UNION ALL SELECT 0.5) q(x)",
            "SELECT x::text FROM (SELECT coalesce(nullif(a, 2), b) FROM mixed GROUP BY 1) q(x)",
            "SELECT (CASE a WHEN 0 THEN 1 ELSE 1.5 END)::text FROM mixed GROUP BY CASE a WHEN 0 THEN 1 ELSE 1.5 END",
            "SELECT coalesce(sum(b) FILTER (WHERE a > 0), 0)::text FROM mixed GROUP BY a",
            "SELECT row_to_json(s)::text FROM stacked s", "SELECT to_jsonb(s)::text FROM stacked s",
            "SELECT s::text FROM stacked s", "SELECT jsonb_agg(s ORDER BY x)::text FROM stacked s",
            "SELECT array_agg(x ORDER BY x)::text FROM stacked", "SELECT ARRAY[a, b]::text FROM mixed",
            "SELECT y::text FROM stacked, unnest(ARRAY[x]) y", "TABLE written", "TABLE heaped",
        ):
            equal((query, sorted(server.rows(query))), (query, sorted(source.rows(query))))
        server.execute("CREATE SOURCE whole (a numeric(5, 0)); CREATE SOURCE cents (a numeric(6, 2))")
        fed = "(SELECT a FROM whole UNION ALL SELECT a FROM cents) q"
        for query in (
            f"SELECT a::text FROM {fed}", f"SELECT concat(max(a)) FROM {fed}",
            f"SELECT 1 FROM {fed} WHERE a || '' = '0'",
            "SELECT x::text FROM (SELECT * FROM (SELECT a FROM mixed) s UNION ALL SELECT b FROM mixed) q(x)",
        ):
            error = failure(server.execute, f"CREATE STREAM padded AS {query}")
            equal((query, "different scales" in str(error)), (query, True))
        server.execute(f"CREATE STREAM rounded AS SELECT a, round(a, 1) AS r FROM {fed}")
        cast = fed.replace("a FROM whole", "a::numeric(7, 2) AS a FROM whole")
        server.execute(f"CREATE STREAM levelled AS SELECT a::text FROM {cast}")
        for pattern in "ab", "ab__", "ab____", "ab%":
            same(f"SELECT a FROM mixed WHERE coalesce(c, d) LIKE '{pattern}' ORDER BY a")
            same(f"SELECT a FROM mixed, unnest(ARRAY[c]) x WHERE x LIKE '{pattern}' ORDER BY a")
            same(f"SELECT count(*) FROM (SELECT unnest(ARRAY[c]) x FROM mixed) q WHERE x LIKE '{pattern}'")
        chosen = "SELECT count(*) FROM (SELECT coalesce(c, d) x FROM mixed) q WHERE x"
        same(f"{chosen} LIKE 'ab%' AND x::text LIKE 'ab'")
        for pattern in "'ab'", "lower('AB')":
            equal(failure(server.execute, f"{chosen} LIKE {pattern}").sqlstate, "0A000")
        same("SELECT array_agg(ARRAY[a, b] ORDER BY a)::float8[] FROM mixed")
        ragged = "SELECT array_agg(x) FROM (VALUES (ARRAY[1]), (ARRAY[1, 2])) v(x)"
        equal([failure(side.execute, ragged).sqlstate for side in links], ["2202E"] * 2)

    @checked
    def chosen_numbers():
        """a view over a source makes PostgreSQL's text of a chosen number, or is refused"""
        columns = "prices (k int, a numeric(5, 0), b numeric(6, 2))"
        source.execute(f"CREATE TABLE {columns}")
        server.execute(f"CREATE SOURCE {columns}")
        choices = [
            "coalesce(a, b)", "coalesce(b, 0)", "CASE WHEN k = 1 THEN a ELSE b END", "greatest(a, b)",
            "abs(least(a, b))", "coalesce(b, 0) * 2",
        ]
        shapes = [
            "SELECT ({0})::text FROM prices", "SELECT x::text FROM (SELECT {0} AS x FROM prices) q",
            "SELECT x || '' FROM (SELECT {0} AS x FROM prices GROUP BY 1) q",
            "SELECT k::text FROM prices WHERE ({0})::text = '0'", "SELECT sum({0})::text FROM prices GROUP BY k",
            "SELECT round({0}, 1)::text FROM prices GROUP BY {0}",
            "SELECT to_char({0}, '990.0') FROM prices GROUP BY {0}",
            "SELECT array_agg({0} ORDER BY k)::text FROM prices",
        ]
        queries = [shape.format(choice) for shape in shapes for choice in choices] + [
            "SELECT coalesce(sum(b), 0)::text FROM prices GROUP BY k",
            "SELECT coalesce(a::numeric(7, 2), b)::text FROM prices GROUP BY coalesce(a::numeric(7, 2), b)",
        ]
        for place, query in enumerate(queries):
            server.execute(f"CREATE MATERIALIZED VIEW chosen{place} AS SELECT v FROM ({query}) q(v)")
        both("INSERT INTO prices VALUES (1, 0, NULL), (2, NULL, 1.5), (3, 7, 2.25)")
        for place, query in enumerate(queries):
            wanted = query, sorted(source.rows(query))
            eventually(lambda: (query, sorted(server.rows(f"SELECT v FROM chosen{place}"))), wanted)
        for choice in choices:
            query = f"SELECT ({choice})::text FROM prices GROUP BY {choice}"
            error = failure(server.execute, f"CREATE MATERIALIZED VIEW padded AS {query}")
            equal((query, "different scales" in str(error)), (query, True))

    @checked
    def groups():
        """a match is divided among its groups as in PostgreSQL, whatever the order of the alternatives"""
        for text, pattern in (
            ("abcd", "(a|ab)(c|bcd)(d*)"), ("abcd", "((a|ab)(c|bcd))(d*)"), ("abcd", "(?:a|ab)(?:c|bcd)(d*)"),
            ("https://a/b", "^(https?|ftp)://([^/]+)(.*)"), ("https://a", "^(http|https)(.*)$"), ("b", "(a|b)"),
            ("Mrs X", r"^(Mr|Mrs)\.?\s*(.*)$"), ("a,b", "^(.*?)(,|$)"), ("x12ab", r"(?<=x)(\d|\d\d)([]0-9[:alpha:]]*)"),
            ("abbaba", "((.*?|b?ba))(?:.|.*?)ba"), ("aaba", "(a(a*?|a*[ab]+))((aba)|a*?.)"),
            ("1" * 200 + "@x", r"^((?:\w|\d)+)@(.*)"), ("abc", r"(\w+)+"), ("ab", "((a)|b)*"), ("ab", "(a|ab|b)*"),
            ("1.22.333", r"^(\d+)(\.\d+)+$"), ("aaa", "(a*)+"), ("aaaaa", "(a+){2,3}"), ("a,b," * 300, "(.,|;)*"),
        ):
            same("SELECT regexp_match(t, %(p)s), substring(t FROM %(p)s), regexp_replace(t, %(p)s, '\\1-\\2')"
                 " FROM unnest(ARRAY[%(t)s::text]) t", {"t": text, "p": pattern})
        seed = 7
        chance = random.Random(seed)

        def part(depth):
            if depth == 0 or chance.random() < 0.3:
                return chance.choice(["a", "b", "ab", "ba", "a*", "b?", ".", "[ab]+"])
            branches = ["".join(part(depth - 1) for _ in range(chance.randint(1, 2))) for _ in range(2)]
            closing = chance.choice([")"] * 5 + [")*", ")+", "){2}", "){1,2}"])
            return chance.choice(["(", "(", "(?:"]) + "|".join(branches) + closing

        texts = ["".join(chance.choices("ab", k=chance.randint(1, 7))) for _ in range(12)]
        for _ in range(150):
            pattern = "(a|ab|)" + "".join(part(2) for _ in range(chance.randint(1, 2)))
            same("SELECT t, regexp_match(t, %s) FROM unnest(%s::text[]) t ORDER BY t", [pattern, texts])

        def optional(depth):
            if depth == 0 or chance.random() < 0.3:
                return chance.choice(["a", "b", "ab", "a?", "b?", "a*", ".?"])
            return "(" + optional(depth - 1) + optional(depth - 1) + chance.choice([")", ")?"])

        for pattern in ["(a?(ab)?)(b?)"] + [optional(2) + optional(2) for _ in range(150)]:
            same("SELECT t, regexp_match(t, %s) FROM unnest(%s::text[]) t ORDER BY t", [pattern, texts + ["ab"]])

    @checked
    def streams():
        """a view over a source has the digits of a quotient and the order of each type, and no user"""
        source.execute("CREATE EXTENSION IF NOT EXISTS citext")
        both("CREATE TABLE sample (t text, x numeric(10, 2), n int)")
        both("INSERT INTO sample VALUES ('NaN', 1.01, 2000000001)")
        server.execute("CREATE SOURCE samples (t text, x numeric(10, 2), n int)")
        items = ["x / n", "t::tsvector > 'b'::tsvector", "x / 3 * 3 = x", "(t || 'A')::citext = 'nana'::citext",
                 "('10.0.0.' || length(t))::inet > '9.0.0.0'::inet", "int4range(n, NULL) > '[9,10)'::int4range"]
        for place, item in enumerate(items):
            server.execute(f"CREATE MATERIALIZED VIEW sampled{place} AS SELECT {item} AS v FROM samples")
        server.execute("INSERT INTO samples VALUES ('NaN', 1.01, 2000000001)")
        for place, item in enumerate(items):
            server.expect(f"SELECT v::text FROM sampled{place}", source.rows(f"SELECT ({item})::text FROM sample"))
        both("CREATE TABLE zeros (id int PRIMARY KEY, z float8); INSERT INTO zeros VALUES (1, '-0'), (2, 1)")
        for place, query in enumerate(["SELECT z FROM zeros", "SELECT z, count(*) FROM zeros GROUP BY z"]):
            both(f"CREATE MATERIALIZED VIEW signed{place} AS {query}")
            same(f"SELECT z::text FROM signed{place} ORDER BY z")
        server.execute("DELETE FROM zeros WHERE id = 1")
        for place in 0, 1:
            server.expect(f"SELECT z FROM signed{place}", [(1,)])
        for kind in "MATERIALIZED VIEW", "STREAM":
            server.refuses(f"CREATE {kind} mine AS SELECT t FROM samples WHERE t = current_user", "on the user")
        server.execute("CREATE MATERIALIZED VIEW mine AS SELECT t, current_user AS who FROM sample")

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
