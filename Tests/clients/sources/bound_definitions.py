"""Views, SQL functions and rights keep their columns through migrations, or are invalid.

usage: bound_definitions.py LEIBRIX FOLDER
"""

import shutil
import sys
from functools import partial
from pathlib import Path

import pyarrow as pa
from canary_readers import SECRET, as_visitor
from check import check, checked, done, equal
from imports import catalog, load, refused, rows, write
from own_cluster import failure, get, until
from own_server import Server
from source_servers import postgres

PROGRAM, FOLDER = sys.argv[1:3]
TABLES = """
    CREATE TABLE {0}_bills (id int PRIMARY KEY, firm int, unit int, note text, pin text);
    INSERT INTO {0}_bills VALUES (1, 10, 10, 'plain', 'secret'), (2, 20, 20, 'theirs', 'secret');
    CREATE TABLE {0}_staff (login text PRIMARY KEY, firm int, area int);
    INSERT INTO {0}_staff VALUES ('ana', 10, 10), ('bob', 20, 20)"""
FIRMS = "firm IN (SELECT firm FROM {0}_staff WHERE login = 'ana')"
DEFINITIONS = [
    f"CREATE VIEW {{0}}_mine AS SELECT id, note FROM {{0}}_bills WHERE {FIRMS}",
    "CREATE VIEW {0}_nested AS SELECT note FROM {0}_mine",
    "CREATE VIEW {0}_correlated AS SELECT id FROM {0}_bills "
    "WHERE EXISTS (SELECT * FROM {0}_staff WHERE login = 'ana' AND area = unit)",
    "CREATE VIEW {0}_whole AS SELECT to_json(s)::text AS person FROM {0}_staff s WHERE login = 'ana'",
    "GRANT SELECT ON {0}_nested, {0}_correlated, {0}_whole TO ana",
]
FUNCTIONS = [
    f"CREATE FUNCTION {{0}}_{name}() RETURNS bigint {options} LANGUAGE sql "
    f"AS $$ SELECT count(*) FROM {{0}}_bills WHERE {FIRMS} $$"
    for name, options in [("inlined", "STABLE"), ("definer", "SECURITY DEFINER")]
] + [
    "CREATE FUNCTION {0}_looping() RETURNS bigint SECURITY DEFINER LANGUAGE plpgsql AS $$ "
    "DECLARE found_row record; n bigint := 0; BEGIN "
    f"FOR found_row IN SELECT {{0}}_bills.id, {FIRMS} AS is_own FROM {{0}}_bills LOOP "
    "IF found_row.is_own THEN n := n + 1; END IF; END LOOP; RETURN n; END $$"
]
CALLS = "SELECT {0}_inlined(), {0}_definer(), {0}_looping()"


def invalid(prefix: str) -> list:
    return rows(server, f"SELECT kind, name FROM leibrix.invalid_definitions WHERE name LIKE '{prefix}_%' ORDER BY 2")


def columns(connection: object, table: str) -> list[str]:
    return [column.name for column in connection.execute(f"TABLE {table}").description]


class Tables:
    """Two tables of the source as datasets or mirrors, with views and functions."""

    def __init__(self, kind: str, name: str) -> None:
        self.kind, self.name = kind, f"{kind}{name}"
        source.execute(TABLES.format(self.name))
        for table in f"{self.name}_bills", f"{self.name}_staff":
            options = "WITH (on_schema_change = 'follow', private = true)" if kind == "dataset" else ""
            server.execute(f"CREATE {kind} {table} FROM pg.{table} {options}")
            self.follow(table)
        self.define(*DEFINITIONS)
        self.first = self.answers()

    def define(self, *statements: str) -> None:
        for statement in statements:
            server.execute(statement.format(self.name))

    def follow(self, table: str) -> None:
        if self.kind == "dataset":
            server.execute(f"REFRESH DATASET {table}")
        sql = f"TABLE {table} ORDER BY 1"
        until(lambda: not failure(server.execute, sql) and rows(server, sql) == rows(source, sql), 90)
        until(lambda: columns(server, table) == columns(source, table), 90)

    def alter(self, table: str, *changes: str) -> None:
        table = f"{self.name}_{table}"
        touch = f"UPDATE {table} SET {columns(source, table)[0]} = {columns(source, table)[0]}"
        source.execute("; ".join([*(f"ALTER TABLE {table} {change}" for change in changes), touch]))
        self.follow(table)

    def answers(self) -> list:
        with server.connect("ana") as ana:
            return [rows(ana, f"TABLE {self.name}_{view}") for view in ("nested", "correlated", "whole")]


def kept(kind: str) -> None:
    tables = Tables(kind, "kept")
    tables.define(*FUNCTIONS)
    equal(tables.first[:2], [[("plain",)], [(1,)]])
    for table, *changes in [
        ("staff", "ADD unit int DEFAULT 20"),
        ("staff", "RENAME firm TO firm_id"),
        ("bills", "RENAME note TO spare", "RENAME pin TO note", "RENAME spare TO pin"),
        ("bills", "DROP note"),
    ]:
        tables.alter(table, *changes)
        equal((changes, tables.answers()), (changes, tables.first))
        equal(rows(server, CALLS.format(tables.name)), [(1, 1, 1)])
    restart()
    equal((tables.answers(), invalid(tables.name)), (tables.first, []))
    equal(rows(server, CALLS.format(tables.name)), [(1, 1, 1)])
    [(dumped,)] = rows(server, f"SELECT pg_get_viewdef('{tables.name}_mine'::regclass)")
    equal(rows(server, dumped), [(1, "plain")])


def lost(kind: str) -> None:
    tables = Tables(kind, "lost")
    name = tables.name
    tables.alter("bills", "DROP note")
    tables.alter("bills", "RENAME pin TO note")
    restart()
    with server.connect("ana") as ana:
        refused(ana, f"TABLE {name}_nested", "42703", f'view "{name}_mine" is invalid', '"note"')
        refused(ana, f"SELECT 1 WHERE NOT EXISTS (TABLE {name}_nested)", "42703")
        equal(rows(ana, f"TABLE {name}_correlated"), [(1,)])
    equal(invalid(name), [("view", f"{name}_mine")])
    [exported] = [row[4] for row in rows(server, "SHOW DEFINITIONS") if row[3] == f"{name}_mine"]
    assert "SELECT id, note FROM " in exported and "/* invalid" in exported and "LBX" not in exported, exported
    tables.define("CREATE OR REPLACE VIEW {0}_mine AS SELECT id, note FROM {0}_bills WHERE id = 1", *FUNCTIONS)
    equal((invalid(name), tables.answers()[0]), ([], [("secret",)]))
    tables.alter("staff", "DROP firm")
    functions = ["definer", "inlined", "looping"]
    for function in functions:
        refused(server, f"SELECT {name}_{function}()", "42703", f'function "{name}_{function}" is invalid')
    equal(invalid(name), [*(("function", f"{name}_{function}") for function in functions), ("view", f"{name}_whole")])


def restart() -> None:
    server.process.kill()
    server.process.wait()
    server.__enter__()


write(FOLDER, {"secret": SECRET + "\n"})
server = Server(PROGRAM, FOLDER, "--embed-secret-file", f"{FOLDER}/secret")
with postgres("wal_level=logical") as (source, options), server:
    server.execute(f"CREATE CATALOG pg WITH ({options}, dialect = 'postgres'); CREATE USER ana PASSWORD 'p'")
    for kind in "dataset", "mirror":
        check(f"a {kind}'s new and renamed columns change no view or function", partial(kept, kind))
        check(f"what has lost a column of a {kind} is invalid, whatever gets its name", partial(lost, kind))

    @checked
    def procedural() -> None:
        """a name that returns stops following where PL/pgSQL may read it, and ALTER DATASET does not accept it"""
        tables = Tables("dataset", "late")
        body = "BEGIN RETURN (SELECT min(note) FROM {0}_bills); END"
        tables.define(f"CREATE FUNCTION {{0}}_note() RETURNS text SECURITY DEFINER LANGUAGE plpgsql AS $$ {body} $$")
        tables.alter("bills", "DROP note")
        source.execute("ALTER TABLE datasetlate_bills RENAME pin TO note")
        for sql in "REFRESH DATASET datasetlate_bills", "ALTER DATASET datasetlate_bills SET (\"where\" = 'id > 0')":
            refused(server, sql, "55000", "function datasetlate_note")

    @checked
    def earlier_functions() -> None:
        """a function that is older than its mirrors, as one of 0.8 is, keeps the columns before their first change"""
        server.execute("SET check_function_bodies = off")
        for function in FUNCTIONS:
            server.execute(function.format("mirrorearly"))
        server.execute("RESET check_function_bodies")
        tables = Tables("mirror", "early")
        for table, change in ("staff", "RENAME firm TO firm_id"), ("bills", "RENAME firm TO company"):
            tables.alter(table, change)
            equal(rows(server, CALLS.format(tables.name)), [(1, 1, 1)])

    @checked
    def failed_message() -> None:
        """a failed message leaves no mirror"""
        source.execute("CREATE TABLE brief (id int PRIMARY KEY)")
        refused(server, "CREATE MIRROR brief FROM pg.brief; SELECT 1 / 0", "22012")
        equal(rows(server, "SELECT to_regclass('brief')"), [(None,)])
        until(lambda: not rows(server, "SELECT 1 FROM leibrix.mirrors WHERE mirror = 'brief'"))

    @checked
    def invalid_policies() -> None:
        """a policy that has lost a column shows no row, whatever gets its name, until it is replaced"""
        tables = Tables("dataset", "closed")
        own, reading = "own ON {0}_staff", "listed ON {0}_bills"
        tables.define(f"CREATE POLICY {own} USING (area = 10)", f"CREATE POLICY {reading} USING ({FIRMS})")
        tables.define("GRANT SELECT ON {0}_staff, {0}_bills TO ana")
        policies = "SELECT name, relation FROM leibrix.invalid_definitions WHERE kind = 'policy' ORDER BY 1"
        refused(server, "ALTER DATASET datasetclosed_staff SET (columns = ['login', 'firm'])", "policy own")
        tables.alter("staff", "DROP area")
        tables.alter("staff", "ADD area int DEFAULT 10")
        restart()
        ana = server.connect("ana")
        [(dumped,)] = rows(server, "SELECT qual FROM pg_policies WHERE tablename = 'datasetclosed_staff'")
        for _ in "stored", "restored":
            refused(ana, "TABLE datasetclosed_staff", "42P01", "policy_own_lacks_column_area")
            refused(ana, "SELECT (SELECT min(login) FROM datasetclosed_staff) FROM (SELECT 10 AS area) o", "42P01")
            equal(rows(server, policies), [("own", "datasetclosed_staff")])
            tables.define(f"CREATE OR REPLACE POLICY {own} USING ({dumped})")
        tables.define(f"ALTER POLICY {own} USING (area = 10)")
        equal((rows(ana, "SELECT id FROM datasetclosed_bills"), rows(server, policies)), ([(1,)], []))
        tables.alter("staff", "DROP firm")
        refused(ana, "TABLE datasetclosed_bills", "42P01", "policy_listed_lacks_column_firm")
        equal(rows(server, policies), [("listed", "datasetclosed_bills")])

    @checked
    def streams() -> None:
        """a stream follows renames in a dataset that it joins, and no name that its star reads passes to another"""
        tables = Tables("dataset", "joined")
        server.execute("CREATE SOURCE orders (bill int)")
        server.execute("CREATE STREAM joined AS SELECT b.* FROM orders JOIN datasetjoined_bills b ON bill = firm")
        server.execute("CREATE MATERIALIZED VIEW noted AS SELECT note, count(*) FROM joined GROUP BY 1")
        for count, change in enumerate(["RENAME firm TO company", "RENAME note TO remark", "ADD bill int"], 1):
            tables.alter("bills", change)
            if count == 2:
                restart()
            server.execute("INSERT INTO orders VALUES (10)")
            until(lambda count=count: rows(server, "TABLE noted") == [("plain", count)])
        source.execute("ALTER TABLE datasetjoined_bills DROP remark; ALTER TABLE datasetjoined_bills ADD remark text")
        refused(server, "REFRESH DATASET datasetjoined_bills", '"remark"', "is another column", "stream joined")

    @checked
    def pages() -> None:
        """a published page follows renames, and is closed without its locked column"""
        source.execute("CREATE TABLE deals (owner text, note text, pin text)")
        source.execute("INSERT INTO deals VALUES ('reader', 'plain', 'secret'), ('other', 'secret', 'secret')")
        name, port = load(server, "pg.deals", on_schema_change="follow"), server.http_port
        server.execute(f"GRANT SELECT ON {name} TO PUBLIC; ALTER USER admin PASSWORD 'p'")
        equal(get(port, "/api/v1/saved-pages", "admin:p", {"name": name, "content": f"from={name}"})[0] // 100, 2)
        path = f"/api/v1/published-pages/{name}"
        equal(get(port, path, "admin:p", {"locked": ["owner"], "columns": ["note"]})[0], 200)

        def visit(change: str) -> str:
            source.execute(f"ALTER TABLE deals {change}")
            server.execute(f"REFRESH DATASET {name}")
            return next(as_visitor({"http": port}, "", [name]))

        for change in "RENAME owner TO seller", "RENAME note TO remark", "RENAME seller TO dealer":
            answer = visit(change)
            assert '"note"' in answer and "plain" in answer and "secret" not in answer, answer
        assert "have changed since it was published" in visit("DROP dealer")
        assert "has lost a column" in get(port, path, "admin:p")[1]
        source.execute("ALTER TABLE deals ADD owner text DEFAULT 'reader'")
        refused(server, f"REFRESH DATASET {name}", '"owner"', "is another column", "page")

    @checked
    def rights() -> None:
        """a dataset's policy and grants follow a rename, and a grant that is not committed yet fails"""
        tables = Tables("dataset", "rights")
        tables.define(f"CREATE POLICY own ON {{0}}_bills USING ({FIRMS})", "GRANT SELECT ON {0}_staff TO ana")
        tables.define("GRANT SELECT (id, note) ON {0}_bills TO ana")
        tables.alter("bills", "RENAME firm TO company", "RENAME note TO remark")
        tables.alter("bills", "ADD note text")
        with server.connect("ana") as ana:
            equal(rows(ana, "SELECT id, remark FROM datasetrights_bills"), [(1, "plain")])
            refused(ana, "SELECT note FROM datasetrights_bills", "42501")
        with server.connect() as block:
            block.execute("BEGIN; GRANT SELECT (unit) ON datasetrights_bills TO ana")
            tables.alter("bills", "RENAME unit TO team")
            refused(block, "COMMIT", "40001")

    @checked
    def entitlements() -> None:
        """a policy follows renames in the dataset that it reads, and so do keys, indexes and comments"""
        tables = Tables("dataset", "read")
        tables.define(f"CREATE POLICY own ON {{0}}_bills USING ({FIRMS})", "GRANT SELECT ON {0}_bills TO ana")
        tables.define("GRANT SELECT ON {0}_staff TO ana")
        tables.define("ALTER DATASET {0}_staff DROP PRIMARY KEY", "ALTER DATASET {0}_staff ADD PRIMARY KEY (firm)")
        tables.define("CREATE INDEX by_firm ON {0}_staff (firm)", "COMMENT ON COLUMN {0}_staff.firm IS 'employer'")
        for change in "RENAME firm TO firm_id", "RENAME firm_id TO company":
            tables.alter("staff", change)
            equal(rows(server.connect("ana"), "SELECT id FROM datasetread_bills"), [(1,)])
        declared = """SELECT pg_get_constraintdef(oid), col_description(conrelid, 2), column_name
            FROM pg_constraint, leibrix.dataset_indexes WHERE conname = 'datasetread_staff_pkey' AND name = 'by_firm'"""
        equal(rows(server, declared), [("PRIMARY KEY (company)", "employer", "company")])
        [(dumped,)] = rows(server, "SELECT qual FROM pg_policies WHERE tablename = 'datasetread_bills'")
        equal(rows(server, f"SELECT id FROM datasetread_bills WHERE {dumped}"), [(1,)])
        tables.define("ALTER DATASET {0}_staff DROP PRIMARY KEY")
        source.execute("ALTER TABLE datasetread_staff DROP company; ALTER TABLE datasetread_staff ADD company int")
        refused(server, "REFRESH DATASET datasetread_staff", '"company"', "is another column", "policy own")

    @checked
    def replaced_in_block() -> None:
        """a view keeps its column when a block replaces its dataset"""
        tables = Tables("dataset", "block")
        tables.alter("bills", "RENAME note TO spare", "RENAME pin TO note")
        server.execute("BEGIN; CREATE OR REPLACE DATASET datasetblock_bills FROM pg.datasetblock_bills; COMMIT")
        tables.follow("datasetblock_bills")
        equal(tables.answers(), tables.first)

    @checked
    def unlisted() -> None:
        """in files, a listed name must not pass to a column that the list leaves out"""
        lake, whole = f"{FOLDER}/listed", {"id": [1], "note": ["plain"], "pin": ["secret"], "age": [7]}
        write(lake, {"t.parquet": pa.table(whole)})
        files = catalog(server, type="parquet", uri=f"file://{lake}")
        server.execute(f"CREATE DATASET listed (id, note) FROM {files}.t; REFRESH DATASET listed")
        for texts in {"note": ["secret"]}, {"pin": ["plain"], "note": ["secret"]}:
            write(lake, {"t.parquet": pa.table({"id": [1], **texts, "age": [7]})})
            refused(server, "REFRESH DATASET listed", '"note"', "may be another column")
            equal(rows(server, "TABLE listed"), [(1, "plain")])
        write(lake, {"t.parquet": pa.table({"id": [2], "note": ["plain"], "pin": ["secret"]})})
        server.execute("REFRESH DATASET listed")
        equal(rows(server, "TABLE listed"), [(2, "plain")])

    @checked
    def missed() -> None:
        """in files, a granted name that a failed refresh has missed does not come back, also after a restart"""
        for action in "stop", "follow":
            lake = f"{FOLDER}/missed_{action}"
            write(lake, {"t.parquet": pa.table({"id": [1], "note": ["plain"]})})
            table = f"{catalog(server, type='parquet', uri=f'file://{lake}')}.t"
            name = load(server, table, on_schema_change=action, private=True)
            server.execute(f"GRANT SELECT (note) ON {name} TO ana")
            write(lake, {"t.parquet": pa.table({"id": [1]})})
            refused(server, f"REFRESH DATASET {name}", "55000")
            restart()
            write(lake, {"t.parquet": pa.table({"id": [1], "note": ["secret"]})})
            refused(server, f"REFRESH DATASET {name}", '"note"', "may be another column", "grant to ana")
            equal(rows(server.connect("ana"), f"SELECT note FROM {name}"), [("plain",)])
            server.execute(f"CREATE OR REPLACE DATASET {name} FROM {table}; REFRESH DATASET {name}")

    @checked
    def stopping() -> None:
        """with 'stop', a policy's name must not pass to another column, and a view keeps its own"""
        source.execute("CREATE TABLE fixed AS SELECT 'ana' AS owner, 'bob' AS other")
        name = load(server, "pg.fixed")
        server.execute(f"CREATE POLICY own ON {name} USING (owner = 'ana'); CREATE VIEW owners AS TABLE {name}")
        for rename in "owner TO spare", "other TO owner", "spare TO other":
            source.execute(f"ALTER TABLE fixed RENAME {rename}")
        refused(server, f"REFRESH DATASET {name}", "55000", '"owner"', "is another column", "policy own")
        equal(rows(server, f"SELECT owner FROM {name}"), [("ana",)])
        server.execute(f"DROP POLICY own ON {name}")
        server.execute(f"REFRESH DATASET {name}")
        equal(rows(server, f"SELECT d.owner, v.owner FROM {name} d, owners v"), [("bob", "ana")])

    @checked
    def files() -> None:
        """in files, a name that may have passed to a hidden column stops following; one that returns is a new column"""
        lake = f"{FOLDER}/lake"
        write(lake, {"t.parquet": pa.table({"id": [1], "note": ["plain"], "pin": ["secret"]})})
        table = f"{catalog(server, type='parquet', uri=f'file://{lake}')}.t"
        name = load(server, table, on_schema_change="follow", private=True)
        server.execute(f"CREATE VIEW notes AS SELECT note FROM {name}; GRANT SELECT ON notes TO ana")
        write(lake, {"t.parquet": pa.table({"id": [1], "note": ["either"]})})
        refused(server, f"REFRESH DATASET {name}", "may be another column", "view notes")
        server.execute(f"CREATE OR REPLACE DATASET {name} FROM {table}")
        equal(rows(server, "TABLE notes"), [("either",)])
        write(lake, {"t.parquet": pa.table({"id": [1], "note": ["plain"], "pin": ["secret"]})})
        for listed in "'id', 'note', 'pin'", "'id', 'note'":
            server.execute(f"ALTER DATASET {name} SET (columns = [{listed}])")
        equal(rows(server, "TABLE notes"), [("plain",)])
        server.execute(f"ALTER DATASET {name} SET (columns = NULL, on_schema_change = 'follow')")
        for table in {"id": [1]}, {"id": [1], "note": ["secret"]}:
            write(lake, {"t.parquet": pa.table(table)})
            server.execute(f"REFRESH DATASET {name}")
            restart()
            refused(server, "TABLE notes", "42703", "is invalid")

    @checked
    def snapshots() -> None:
        """a REPEATABLE READ block gets names and values of one version, or an error"""
        for number, later in enumerate([{"cost": [3], "price": [10]}, {"price": [10], "margin": [7]}]):
            lake = f"{FOLDER}/goods{number}"
            write(lake, {"t.parquet": pa.table({"price": [10], "cost": [3]})})
            table = f"{catalog(server, type='parquet', uri=f'file://{lake}', dialect='postgres')}.t"
            name = load(server, table, on_schema_change="follow")
            with server.connect() as block:
                block.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
                equal(rows(block, f"SELECT * FROM {name}"), [(10, 3)])
                write(lake, {"t.parquet": pa.table(later)})
                server.execute(f"REFRESH DATASET {name}")
                equal(rows(block, f"SELECT price FROM {name}"), [(10,)])
                refused(block, f"SELECT * FROM {name}", "40001")

    @checked
    def spellings() -> None:
        """a view keeps its column however it spells its dataset"""
        tables = Tables("dataset", "spelled")
        forms = ["{0}_bills *", "ONLY ({0}_bills)", "b: {0}_bills"]
        for n, form in enumerate(forms):
            tables.define(f"CREATE VIEW {{0}}_{n} AS SELECT note FROM {form} WHERE id = 1")
        tables.alter("bills", "RENAME note TO spare", "RENAME pin TO note")
        equal([rows(server, f"TABLE {tables.name}_{n}") for n in range(3)], [[("plain",)]] * 3)

    @checked
    def unwritable_view() -> None:
        """a view that cannot be rewritten fails alone, and does not hold its dataset back"""
        tables = Tables("dataset", "held")
        tables.define("CREATE VIEW {0}_odd AS SELECT note FROM b: ONLY {0}_bills")
        tables.alter("bills", "RENAME note TO spare", "RENAME pin TO note")
        for step in restart, None:
            refused(server, f"TABLE {tables.name}_odd", "0A000", "is invalid")
            equal((tables.answers(), columns(server, f"{tables.name}_bills")[3:]), (tables.first, ["spare", "note"]))
            if step:
                step()

    @checked
    def renamed_dataset() -> None:
        """a view stays bound when its dataset gets another name, and works again over one that is created anew"""
        tables = Tables("dataset", "moved")
        server.execute("ALTER DATASET datasetmoved_staff RENAME TO people")
        source.execute("ALTER TABLE datasetmoved_staff ADD unit int DEFAULT 20")
        server.execute("REFRESH DATASET people")
        equal(tables.answers(), tables.first)
        server.execute("DROP DATASET people")
        equal([name.rpartition("_")[2] for _, name in invalid(tables.name)], ["correlated", "mine", "whole"])
        server.execute("CREATE TABLE people AS SELECT 'ana' AS login, 20 AS firm, 20 AS area")
        with server.connect("ana") as ana:
            refused(ana, f"TABLE {tables.name}_nested", "42P01", "has gone")
        equal(len(invalid(tables.name)), 3)
        server.execute("DROP TABLE people")
        server.execute("CREATE DATASET people FROM pg.datasetmoved_staff")
        server.execute("REFRESH DATASET people")
        equal(tables.answers(), tables.first)


@checked
def upgrade() -> None:
    """what 0.8.0 has stored is bound to the columns of the upgrade, and a view that was broken stays so"""
    folder = f"{FOLDER}/upgraded"
    shutil.unpack_archive(Path(__file__).parents[2] / "stored/dataset_views.tar.xz", folder)
    old = Server(PROGRAM, folder)
    sales = pa.table({"unit": ["retail", "online"], "amount": [1, 2]})
    members = {"login": ["rita", "walt"], "area": ["retail", "online"]}
    for added in {}, {"unit": ["retail", "online"]}, {"unit": ["retail", "online"], "level": [1, 2]}:
        write(f"{folder}/lake", {"sales.parquet": sales, "members.parquet": pa.table(members | added)})
        with old, old.connect("rita") as rita:
            old.execute(f"ALTER CATALOG lake SET (uri = 'file://{folder}/lake')")
            old.execute("REFRESH DATASET members")
            equal((rows(rita, "TABLE my_sales"), rows(rita, "SELECT my_total()")), ([("retail", 1)], [(1,)]))
            refused(old, "TABLE levels", "42703")
    with old, old.connect("rita") as rita:
        old.execute("DROP DATASET members")
        old.execute("CREATE TABLE members AS SELECT 'rita' AS login, 'online' AS area")
        refused(rita, "TABLE my_sales", "42P01", "has gone")
        old.execute("DROP TABLE members")
        old.execute("CREATE DATASET members FROM lake.members; REFRESH DATASET members")
        equal(rows(rita, "TABLE my_sales"), [("retail", 1)])


done()
