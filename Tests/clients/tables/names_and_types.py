"""What qualified names resolve to, the limits that SHOW reports, and the types of series and plans."""
import sys

from check import check, checked, done, equal
from own_server import Server, refusal

DAYS = ["2026-03-01 00:00:00", "2026-03-02 00:00:00"]
BERLIN = ["Europe/Berlin", "2026-03-01 00:00+01", "2026-03-02 00:00+01"]
ZONED = "generate_series($2::timestamptz AT TIME ZONE $1, $3::timestamptz AT TIME ZONE $1, '1 day')"
CUT = "generate_series(date_trunc($1, $2::timestamp), $3, '1 day')"
# Parameters without types, and PostgreSQL 15's answers.
SERIES = [
    (f"SELECT d FROM {ZONED} d", BERLIN, DAYS),
    (f"SELECT {ZONED}", BERLIN, DAYS),
    (f"SELECT d FROM {ZONED} d", [None, *BERLIN[1:]], []),
    (f"""SELECT count(at) FROM {ZONED} d LEFT JOIN rides ON at AT TIME ZONE $1 >= d
         AND at AT TIME ZONE $1 < d + interval '1 day' GROUP BY d ORDER BY d""", BERLIN, ["1", "2"]),
    (f"SELECT d FROM {CUT} d", ["day", "2026-03-01 09:00", "2026-03-02"], DAYS),
    (f"SELECT d FROM {CUT} d", [None, "2026-03-01 09:00", "2026-03-02"], []),
    (f"SELECT d FROM {CUT} WITH ORDINALITY s(d, n)", ["day", "2026-03-01 09:00", "2026-03-02"], DAYS),
    (f"SELECT {CUT}", ["day", None, "2026-03-02"], []),
    ("""SELECT count(at) FROM generate_series(date_trunc($1, $2::timestamp), date_trunc($1, $3::timestamp),
        ('1 ' || $1)::interval) d LEFT JOIN rides ON date_trunc($1, at) = d GROUP BY d ORDER BY d""",
     ["month", "2026-02-11", "2026-03-20"], ["0", "3"]),
    ("SELECT d AT TIME ZONE $1 FROM generate_series(date_trunc($4, $2::timestamptz, $1), $3, '1 day') d",
     [*BERLIN, "day"], DAYS),
    ("""SELECT to_char(d, $5) FROM generate_series(date_trunc($4, timezone($1, $2::timestamptz)),
        timezone($1, $3::timestamptz), '1 day') d""", [*BERLIN, "day", "DD"], ["01", "02"]),
    ("SELECT d::date FROM generate_series(to_date($1, $2), to_date($1, $2), '1 day') d",
     ["2026", "YYYY"], ["2026-01-01"]),
    ("SELECT d + $3 FROM generate_series($1::timestamptz, $2, $3) d", [None, "2026-03-02", "1 day"], []),
    ("SELECT d + $3 FROM generate_series($1::timestamptz, $2, $3) d", [None, None, None], []),
    ("SELECT d + $3 FROM generate_series($1::timestamp, $2, $3) d", [None, None, "1 day"], []),
    ("SELECT n + 1 FROM generate_series(1, $1) n", [None], []),
    ("SELECT n + 1 FROM generate_series(1, $1::bigint) n", [None], []),
    ("SELECT n + 1 FROM generate_series(1.5, $1) n", [None], []),
    ("SELECT generate_series(1, NULL)", [], []),
]


def series(sql, values):
    result = admin.pgconn.exec_params(sql.encode(), [value and value.encode() for value in values])
    assert not result.error_message, result.error_message
    return [result.get_value(row, 0).decode() for row in range(result.ntuples)]


def own_functions():
    link = server.connect()
    link.execute("SET search_path = fiscal, public")
    equal(link.execute("""SELECT fiscal.now()::text, now() > '2020-01-01', fiscal.round(2.5)::int, round(2.5)::int,
        fiscal.lower('A'), lower('A'), pg_catalog.lower('A'), quarter(date '2026-02-01')""").fetchone(),
          ("2017-08-15", True, 2, 3, "own a", "a", "a", 4))
    equal(link.execute("SELECT now::text FROM opening").fetchone(), ("2017-08-15",))
    equal(link.execute("SELECT now::text FROM fiscal.now()").fetchone(), ("2017-08-15",))
    equal(link.execute("SELECT DISTINCT quarter, abs, plain FROM periods").fetchall(), [(4, 7, 1)])
    equal(link.execute("INSERT INTO entries (id) VALUES (1) RETURNING day::text").fetchone(), ("2017-08-15",))


with Server(*sys.argv[1:3]) as server:
    admin = server.connect()
    admin.execute("""SET TimeZone = 'UTC'; CREATE SCHEMA fiscal; CREATE TABLE rides (at timestamptz);
        INSERT INTO rides VALUES ('2026-03-01 10:00+00'), ('2026-03-01 23:30+00'), ('2026-03-02 08:00+00');
        CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT 2 * n'""")
    for sql, values, want in SERIES:
        check(f"{' '.join(sql.split())} with {values}", lambda: equal(series(sql, values), want))

    @checked
    def missing_functions():
        """a schema has only its own functions"""
        for sql in [
            "SELECT fiscal.now()", "SELECT fiscal.quarter(date '2026-02-01')", 'SELECT "fiscal"."round"(2.5)',
            "SELECT public.now()", "SELECT leibrix.fiscal.now()", "SELECT fiscal.twice(1)",
            "SELECT fiscal.count(*) FROM rides", "SELECT * FROM fiscal.generate_series(1, 2)",
            "SELECT 1 FROM rides a JOIN rides b ON fiscal.now() > a.at", "INSERT INTO rides VALUES (fiscal.now())",
            "CREATE VIEW v AS SELECT fiscal.now()", "CREATE TABLE t (at timestamptz DEFAULT fiscal.now())",
            "CREATE POLICY p ON rides USING (at < fiscal.now())", "DO 'BEGIN PERFORM fiscal.now(); END'",
            "DO 'DECLARE n int := fiscal.abs(1); BEGIN END'",
            "CREATE FUNCTION f() RETURNS timestamptz LANGUAGE sql AS 'SELECT fiscal.now()'",
        ]:
            equal((sql, refusal(admin, sql).sqlstate), (sql, "42883"))
        admin.execute("""CREATE EXTENSION "uuid-ossp" SCHEMA fiscal; SELECT fiscal.uuid_generate_v4(), public.twice(1);
            CREATE TABLE fiscal.year (n int PRIMARY KEY REFERENCES fiscal.year (n)); CREATE INDEX ON fiscal.year (n);
            INSERT INTO fiscal.year (n) VALUES (1)""")

    admin.execute("""CREATE FUNCTION fiscal.now() RETURNS date LANGUAGE sql IMMUTABLE AS $$SELECT date '2017-08-15'$$;
        CREATE FUNCTION fiscal.round(n numeric) RETURNS numeric LANGUAGE plpgsql AS 'BEGIN RETURN floor(n); END';
        CREATE FUNCTION fiscal.lower(t text) RETURNS text LANGUAGE sql AS $$SELECT 'own ' || lower(t)$$;
        CREATE FUNCTION fiscal.quarter(d date) RETURNS int LANGUAGE sql AS 'SELECT 4';
        CREATE VIEW opening AS SELECT fiscal.now(); CREATE TABLE entries (id int, day date DEFAULT fiscal.now())""")
    admin.execute("""CREATE FUNCTION fiscal.abs(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT n + 6';
        INSERT INTO entries VALUES (1)""")
    admin.execute("""CREATE MATERIALIZED VIEW periods AS
        SELECT fiscal.quarter(day), fiscal.abs(id), abs(id) AS plain FROM entries""")
    check("only a qualified call reaches a function with a built-in name", own_functions)

    @checked
    def unreachable_names():
        """a function that no call could reach is refused"""
        for name in "fiscal.date", "fiscal.count", "pg_temp.lower":
            create = f"CREATE FUNCTION {name}(t text) RETURNS int LANGUAGE sql AS 'SELECT 1'"
            equal(refusal(admin, create).sqlstate, "0A000")

    @checked
    def closed_schema():
        """search_path skips a schema without USAGE"""
        admin.execute("""CREATE USER ana PASSWORD 'p'; CREATE ROLE clerks; GRANT USAGE ON SCHEMA fiscal TO clerks;
            CREATE TABLE fiscal.rides (at timestamptz); GRANT SELECT ON rides, fiscal.rides TO ana""")
        ana = server.connect("ana")
        ana.execute("SET search_path = fiscal, public; PREPARE q AS SELECT count(*), current_schema::text FROM rides")
        for change, want in ("GRANT clerks TO ana", (0, "fiscal")), ("REVOKE clerks FROM ana", (3, "public")):
            admin.execute(change)
            equal(ana.execute("EXECUTE q").fetchone(), want)
        equal([refusal(ana, f"SELECT * FROM {name}").sqlstate for name in ("year", "fiscal.year")], ["42P01", "42501"])

    @checked
    def limits():
        """names and indexes may be as large as SHOW says"""
        name = "n" * int(admin.execute("SHOW max_identifier_length").fetchone()[0])
        for alias in name, name + "x":
            equal(admin.execute(f"SELECT 1 AS {alias}").description[0].name, name)
        columns = [f"c{n}" for n in range(int(admin.execute("SHOW max_index_keys").fetchone()[0]))]
        admin.execute(f"CREATE ROLE {name}; CREATE TABLE {name} ({' int, '.join(columns)} int)")
        admin.execute(f"CREATE INDEX ON {name} ({', '.join(columns)})")
        equal(refusal(admin, f"CREATE INDEX ON {name} ({', '.join(columns)}, c0)").sqlstate, "54011")

    @checked
    def long_setting_names():
        """a setting's name may have many parts"""
        for change, want in ("SET request.jwt.claim.sub = 'ida'", "ida"), ("RESET request.jwt.claim.sub", ""):
            admin.execute(change)
            equal(admin.execute("SHOW request.jwt.claim.sub").fetchone(), (want,))

    @checked
    def json_plans():
        """drivers decode EXPLAIN (FORMAT JSON)"""
        for sql in "SELECT * FROM rides", "DELETE FROM rides", "INSERT INTO fiscal.year VALUES (2)":
            for binary in False, True:
                assert admin.execute(f"EXPLAIN (FORMAT JSON) {sql}", binary=binary).fetchone()[0][0]["Plan"]

with server:
    check("functions resolve in the same way after a restart", own_functions)

    @checked
    def dropped():
        """dropping a schema's function leaves the built-in one"""
        server.execute("DROP FUNCTION fiscal.lower(text)")
        equal(refusal(server.connect(), "SELECT fiscal.lower('A')").sqlstate, "42883")
        equal(server.execute("SELECT lower('A')").fetchone(), ("a",))

done()
