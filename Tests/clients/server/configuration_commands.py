"""What `leibrix export`, `plan` and `apply` print, refuse and leave alone.

usage: configuration_commands.py LEIBRIX FOLDER
"""

import json
import os
import subprocess
import sys
from functools import partial
from pathlib import Path

from check import checked, done, equal
from configurations import ROWS
from own_cluster import add_file, failure, get, until
from own_server import Server, refusal
from provisioning import DRIFT, Deployer, read, same_files, write

program, folder = sys.argv[1:]
LAKE = f"{folder}/lake"
add_file(f"{LAKE}/orders", ROWS)
FILES = {
    "default/a_report.sql": """
        CREATE VIEW sales.report AS SELECT * FROM sales.orders; GRANT SELECT ON sales.report TO staff""",
    "default/b_orders.sql": """
        CREATE DATASET sales.orders FROM lake.orders WITH (refresh = '1h');
        CREATE POLICY own ON sales.orders TO staff USING (region = 'eu');
        GRANT SELECT ON sales.orders TO staff""",
    "default/c_rest.sql": """
        GRANT USAGE ON SCHEMA sales TO staff; CREATE SCHEMA sales;
        CREATE USER ana PASSWORD '${ANA_PASSWORD}' IN ROLE staff; CREATE ROLE staff;
        CREATE CATALOG lake WITH (type = 'parquet', uri = '${LAKE}')""",
    "default/d_clicks.sql": """
        CREATE SOURCE clicks (n int); CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM clicks""",
    "default/models/sales.orders.json": '{"measures": [{"name": "ids", "label": "Ids", "sql": "sum(id)"}]}',
    "default/pages/All orders.txt": "from=sales.orders\n",
    "acme/tenant.sql": "CREATE TENANT acme WITH (concurrency = 4)",
    "acme/all.sql": """
        CREATE USER sue SUPERUSER PASSWORD '${SUE_PASSWORD}';
        CREATE FUNCTION as_owner(q text) RETURNS void LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN EXECUTE q; END'""",
}


def edited(path, old, new):
    assert old in FILES[path]
    return FILES | {path: FILES[path].replace(old, new)}


def has(text, *parts):
    missing = [part for part in parts if part not in text]
    assert not missing, f"{missing} is not in:\n{text}"


def one(sql, user="admin", password="p"):
    with server.connect(user, password) as session:
        return session.execute(sql).fetchone()[0]


def epochs():
    return server.execute("SELECT epoch_id, version FROM leibrix.epochs WHERE state = 'READY' ORDER BY 1").fetchall()


with Server(program, f"{folder}/server", "--threads", "2") as server:
    SECRET = "it's hidden"
    cli = Deployer(program, server.port, LAKE=LAKE, ANA_PASSWORD=SECRET)

    @checked
    def _():
        """a plan names what is created and who gains access, shows no variable's value, and changes nothing"""
        shown = cli.run("plan", FILES, status=DRIFT)
        has(shown, "+ create dataset sales.orders", "+ create tenant acme", "ana gains SELECT on view sales.report")
        has(shown, "sue gains everything", "'${ANA_PASSWORD}'", "'${LAKE}'")
        assert "hidden" not in shown and LAKE not in shown, shown
        equal(cli.export(), {})

    @checked
    def _():
        """one login applies all tenants from files in any order, and the next plan is empty"""
        cli.run("apply", FILES)
        equal(one("SELECT count(*) FROM sales.report", "ana", SECRET), 20)
        equal(one("SELECT count(*) FROM pg_proc WHERE proname = 'as_owner'", "sue"), 1)
        has(get(server.http_port, "/api/v1/models/sales.orders")[1], "sum(id)")
        equal(
            [page["content"] for page in json.loads(get(server.http_port, "/api/v1/saved-pages")[1])],
            ["from=sales.orders"],
        )
        has(cli.run("plan", FILES), "No changes")

    @checked
    def _():
        """no secret is exported or logged, and an export over the files keeps their variables"""
        place = write(f"{folder}/files", FILES)
        has(cli.run("export", place, status=2), "--overwrite")
        Deployer(program, server.port).run("export", place, "--overwrite")
        texts = read(place)
        has(texts["default/roles/ana.sql"] + texts["default/catalogs/lake.sql"], "'${ANA_PASSWORD}'", "'${LAKE}'")
        assert "default/c_rest.sql" not in texts
        cli.run("plan", place, "--prune")
        logged = server.execute(
            "SELECT query FROM leibrix.queries UNION ALL SELECT statement FROM leibrix.audit"
        ).fetchall()
        assert "hidden" not in str([logged, cli.export()])

    @checked
    def _():
        """a changed option or secret is set in place, and a changed filter reloads"""
        server.execute("REFRESH DATASET sales.orders; INSERT INTO clicks VALUES (1)")
        before = epochs()
        has(cli.run("apply", edited("default/b_orders.sql", "'1h'", "'2h'")), "0 created, 1 changed, 0 reloaded")
        has(Deployer(program, server.port, LAKE=LAKE, ANA_PASSWORD="new").run("apply", FILES), "~ change role ana")
        equal((epochs(), one("SELECT current_user", "ana", "new")), (before, "ana"))
        filtered = edited("default/b_orders.sql", "lake.orders", "lake.orders WHERE id < 10")
        has(cli.run("apply", filtered), "! reload dataset sales.orders", "ana may see other data")
        equal(one("SELECT count(*) FROM sales.orders"), 10)
        cli.run("apply", FILES)

    @checked
    def _():
        """a wider dataset and a narrower policy commit together or not at all, and apply waits for the rows"""
        narrow = edited("default/b_orders.sql", "lake.orders", "lake.orders WHERE id < 10")
        cli.run("apply", narrow)
        wide = edited("default/b_orders.sql", "region = 'eu'", "id < 4")
        broken = wide | {"default/z.sql": "CREATE VIEW z AS SELECT missing FROM sales.orders"}
        has(cli.run("apply", broken, status=1), "old rows stop serving", "changes, through view sales.report")
        equal(one("SELECT count(*) FROM sales.report", "ana", SECRET), 5)
        cli.run("apply", wide)
        equal(one("SELECT state FROM leibrix.datasets"), "READY")
        equal(one("SELECT count(*) FROM sales.report", "ana", SECRET), 4)
        cli.run("apply", FILES)

    @checked
    def _():
        """datasets that reference each other are created, get their keys in place, and are dropped"""

        def pair(keys):
            sql = "CREATE DATASET {0} " + keys + " FROM lake.orders;"
            return FILES | {"default/pair.sql": sql.format("a", "b") + sql.format("b", "a")}

        cyclic = pair("(PRIMARY KEY (id), FOREIGN KEY (id) REFERENCES {1})")
        for files in cyclic, pair(""), cyclic:
            has(cli.run("apply", files), " 0 reloaded")
            server.execute("REFRESH DATASET a, b")
            equal(one("SELECT count(*) FROM pg_constraint WHERE contype = 'f'"), 2 * (files is cyclic))
        cli.run("apply", cli.export(), "--prune")
        cli.run("apply", FILES, "--prune")

    @checked
    def _():
        """drift is found; a grant made by hand is revoked, and an object is dropped only with --prune"""
        server.execute("CREATE POLICY wide ON sales.orders USING (true); GRANT SELECT ON sales.report TO PUBLIC")
        server.execute("CREATE SCHEMA marts; CREATE VIEW marts.built AS SELECT 1 AS n")
        has(cli.run("apply", FILES), "REVOKE SELECT ON sales.report FROM PUBLIC", "3 not in the files")
        has(cli.run("plan", FILES, status=DRIFT), "policy wide on sales.orders")
        has(cli.run("apply", FILES, "--prune", "--ignore-schema", "marts"), "- drop policy wide", "1 dropped")
        cli.run("plan", FILES, "--ignore-schema", "marts")
        cli.run("apply", FILES, "--prune")
        equal(refusal(server, "TABLE marts.built").sqlstate, "42P01")

    @checked
    def _():
        """state is discarded only on request, and an appended ALTER keeps it"""
        for files in (
            edited("default/d_clicks.sql", "n int", "n bigint"),
            edited("default/d_clicks.sql", FILES["default/d_clicks.sql"], ""),
        ):
            has(
                cli.run("apply", files, "--prune", status=1),
                "source public.clicks",
                "materialized view public.total",
                "--discard-state",
            )
        only_default = {path: text for path, text in FILES.items() if path.startswith("default")}
        has(cli.run("apply", only_default, "--prune", status=1), "tenant acme")
        FILES["default/d_clicks.sql"] += "; ALTER SOURCE clicks ADD COLUMN extra text"
        cli.run("apply", FILES)
        equal(one("SELECT n FROM total"), 1)

    @checked
    def _():
        """a tenant changes in one transaction: a failure leaves nothing, and the corrected files apply"""
        before = cli.export()
        more = """CREATE ROLE extra; CREATE INDEX by_id ON sales.orders (id);
            CREATE ROLLUP ids ON sales.orders AS SELECT region, max(id) FROM sales.orders GROUP BY 1"""
        files = edited("default/b_orders.sql", "region = 'eu'", "true") | {"default/new.sql": more}
        broken = files | {"default/z.sql": "CREATE VIEW z AS SELECT missing FROM sales.orders"}
        has(cli.run("apply", broken, status=1), "view public.z", "default/z.sql")
        same_files(cli.export(), before)
        has(cli.run("apply", files), "ana may see other data: policy own on sales.orders changes")
        cli.run("apply", FILES, "--prune")

    @checked
    def _():
        """a run that is killed between its transactions can be repeated"""
        more = FILES | {
            "default/more.sql": "".join(f"CREATE SOURCE s{n} (n int);" for n in range(3))
            + "GRANT SELECT ON members TO staff"
        }
        server.execute("CREATE TABLE members (login text)")
        with server.connect() as holder, holder.transaction():
            holder.execute("LOCK TABLE members")
            with subprocess.Popen(
                **cli.command("apply", write(f"{folder}/more", more)), stdout=subprocess.DEVNULL
            ) as process:
                until(lambda: one("SELECT count(*) FROM leibrix.sources") > 1)
                process.kill()
        cli.run("apply", more)
        cli.run("plan", more)
        cli.replace(FILES)

    @checked
    def _():
        """default privileges give the files' objects nothing, and a role's membership shows as access"""
        server.execute("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC")
        files = FILES | {
            "default/new.sql": "CREATE DATASET closed FROM lake.orders; CREATE USER bo PASSWORD 'p' IN ROLE staff"
        }
        shown = cli.run("apply", files)
        has(shown, "bo gains SELECT on dataset sales.orders", "PASSWORD '***'")
        with server.connect("bo") as session:
            equal(refusal(session, "TABLE closed").sqlstate, "42501")
        cli.run("apply", FILES, "--prune")

    @checked
    def _():
        """a tenant's administrator applies their own tenant alone, and other users nothing"""
        own = Deployer(program, server.port, "sue")
        own.run(
            "apply",
            FILES | {"acme/view.sql": "CREATE VIEW mine AS SELECT 1 AS n", "default/more.sql": "CREATE ROLE no"},
        )
        equal({path.split("/")[0] for path in own.export()}, {"acme"})
        equal(one("SELECT count(*) FROM pg_roles WHERE rolname = 'no'"), 0)
        has(own.run("apply", edited("acme/tenant.sql", "4", "9"), status=1), "permission denied")
        has(own.run("plan", FILES, "--tenant", "default", status=2), "administers no tenant default")
        has(Deployer(program, server.port, "ana", PGPASSWORD=SECRET).run("export", {}, status=1), "permission denied")

    @checked
    def _():
        """only the server's administrators enter other tenants, and what they own there has no rights on the server"""
        server.execute("CREATE USER root SUPERUSER PASSWORD 'p'; CREATE TENANT other")
        equal(one("SELECT current_user", "root@acme"), "root@acme")
        for user, password in ("root@acme", "wrong"), ("ana@acme", SECRET), ("sue@other", "p"), ("root@nowhere", "p"):
            assert failure(server.connect, user, password), user
        with server.connect("sue") as session:
            equal(refusal(session, "SELECT as_owner('ALTER USER root PASSWORD NULL')").sqlstate, "42501")
            equal(refusal(session, 'CREATE USER "admin@other"').sqlstate, "42710")
            equal(refusal(session, 'CREATE USER "admin@later"').sqlstate, "42939")
            session.execute('CREATE USER "root@later"; CREATE USER "admin@example.com"')
            has(str(refusal(server, "CREATE TENANT later")), '"root@later" of tenant "acme"')
            session.execute('DROP USER "root@later", "admin@example.com"')
        equal(one("SELECT pg_get_userbyid(proowner) FROM pg_proc WHERE proname = 'as_owner'", "sue"), "admin@acme")

    @checked
    def _():
        """dropping or demoting a server administrator ends their sessions, in other tenants too"""
        for change in "DROP USER leaver", "ALTER USER leaver NOSUPERUSER":
            server.execute("CREATE USER leaver SUPERUSER PASSWORD 'p'")
            sessions = server.connect("leaver"), server.connect("leaver@acme")
            server.execute("ALTER USER leaver CREATEDB")
            equal([failure(session.execute, "SELECT 1") for session in sessions], [None, None])
            server.execute(change)
            assert failure(sessions[0].execute, "TABLE members")
            until(partial(failure, sessions[1].execute, "SELECT 1"), 60)
        server.execute("DROP USER leaver")

    @checked
    def _():
        """a view follows the columns of what it reads in the same run"""
        typed = "CREATE FUNCTION f() RETURNS {} LANGUAGE sql AS 'SELECT 1'; CREATE VIEW typed AS SELECT f() AS n".format
        for result in "int", "bigint":
            cli.run("apply", FILES | {"default/typed.sql": typed(result)})
        server.execute("DROP VIEW typed; DROP FUNCTION f()")

    @checked
    def _():
        """a file that is wrong is named with its line, before anything changes"""
        for text, words in [
            ("CREATE ROLE a;\nCREATE TABLE t (n int)", ["default/bad.sql:2", "migration tool"]),
            ("CREATE ROLE staff", ["also defined"]),
            ("CREATE USER u PASSWORD '${UNSET}'", ["${UNSET} is not set"]),
            ("CREATE DATASET d FROM lake.orders WITH (refrsh = '1h')", ["default/bad.sql", "refrsh"]),
            ("REVOKE SELECT ON sales.report FROM staff", ["another revokes"]),
        ]:
            has(cli.run("apply", FILES | {"default/bad.sql": text}, status=2), *words)
        has(cli.run("apply", {}, "--prune", status=2), "has no file")

    @checked
    def _():
        """neither an error nor a stored definition shows a variable's value"""
        database = "CREATE CATALOG c WITH (type = 'postgres', uri = 'postgresql://u:${ANA_PASSWORD}@127.0.0.1:1/x')"
        for text, status in ("CREATE USER u '${ANA_PASSWORD}'", 2), (database, 1):
            told = cli.run("apply", FILES | {"default/bad.sql": text}, status=status)
            assert "hidden" not in told, told
        salted = FILES | {"default/salted.sql": "CREATE VIEW salted AS SELECT md5('${ANA_PASSWORD}') AS h"}
        cli.run("apply", salted)
        told = Deployer(program, server.port, LAKE=LAKE, ANA_PASSWORD="new").run("plan", salted, status=DRIFT)
        assert "change view public.salted" in told and "hidden" not in told, told
        server.execute("DROP VIEW salted")

    @checked
    def _():
        """a reload that fails leaves the dataset its last check and its last key"""
        guarded = "CREATE DATASET guarded {} FROM lake.orders {}".format
        for constraint in "(CHECK (id >= 0))", "(PRIMARY KEY (id))":
            cli.run("apply", FILES | {"default/guarded.sql": guarded(constraint, "")})
            server.execute("REFRESH DATASET guarded")
            before = cli.export()
            cli.run("apply", FILES | {"default/guarded.sql": guarded("", "WHERE di < 5")}, status=1)
            same_files(cli.export(), before)
            cli.run("apply", FILES | {"default/guarded.sql": guarded("", "WHERE id < 5")})
            equal(one("SELECT count(*) FROM guarded"), 5)
            server.execute("DROP DATASET guarded")

    @checked
    def _():
        """an export over the files writes no value of a variable, old or new"""
        rotated = Deployer(program, server.port, LAKE=LAKE, ANA_PASSWORD=SECRET, SALT="rotated")
        salting = Deployer(program, server.port, LAKE=LAKE, ANA_PASSWORD=SECRET, SALT="pepper")
        for sql, status in [
            ("CREATE VIEW salted AS SELECT md5('${SALT}') AS h", 0),
            ("CREATE FUNCTION salted() RETURNS text LANGUAGE sql AS 'SELECT md5(''${SALT}'')'", 0),
            ("CREATE FUNCTION salted() RETURNS text RETURN md5('${SALT}')", 2),
            ("CREATE ROLE salted; ALTER ROLE salted SET app.salt = '${SALT}'", 0),
        ]:
            place = write(f"{folder}/salted", files := FILES | {"default/salted.sql": sql})
            salting.run("apply", place)
            has(rotated.run("export", place, "--overwrite", status=2), "salted", "default/salted.sql")
            same_files(read(place), files)
            told = salting.run("export", place, "--overwrite", status=status) + str(read(place))
            assert "${SALT}" in told and "pepper" not in told, told
            server.execute(f"DROP {sql.split()[1]} salted")

    @checked
    def _():
        """an invalid view or function is exported with its query, and its file binds it again"""
        sql = """CREATE DATASET cut (id, region) FROM lake.orders; CREATE VIEW lost AS SELECT region FROM cut;
            CREATE FUNCTION lost() RETURNS text LANGUAGE sql AS 'SELECT max(region) FROM cut'"""
        cli.run("apply", files := FILES | {"default/cut.sql": sql})
        server.execute("REFRESH DATASET cut")
        server.execute("CREATE OR REPLACE DATASET cut (id) FROM lake.orders")
        exported = cli.export()
        has(exported["default/views/public.lost.sql"], "/* invalid", "AS SELECT region FROM ")
        has(exported["default/functions/public.lost.sql"], "/* invalid", "$$SELECT max(region) FROM cut$$")
        assert "LBX" not in str(exported), exported
        cli.run("apply", files)
        equal(one("SELECT max(region) || lost() FROM lost"), "usus")
        server.execute("DROP VIEW lost; DROP FUNCTION lost; DROP DATASET cut")

    @checked
    def _():
        """files are read as Windows saves them, and a dangling link is refused"""
        cli.replace(FILES)
        saved = {
            str(Path(path).with_suffix(Path(path).suffix.upper())): "\ufeff" + text.replace("\n", "\r\n")
            for path, text in FILES.items()
        }
        has(cli.run("plan", saved, "--prune"), "No changes")
        for link in "default/policies.sql", "default/shared", "unit":
            place = write(f"{folder}/linked", FILES)
            os.symlink("nowhere", f"{place}/{link}")
            has(cli.run("apply", place, "--prune", status=2), f"{link} cannot be read")

    @checked
    def _():
        """a plan refuses rights of a missing role, or on a missing object"""
        for text, words in [
            ("GRANT SELECT ON sales.orders TO stuff", "role stuff, which does not exist"),
            ("GRANT stuff TO ana", "role stuff"),
            ("GRANT staff TO anna", "role anna"),
            ("CREATE POLICY p ON sales.orders TO stuff USING (true)", "role stuff"),
            ("CREATE SCHEMA s AUTHORIZATION stuff", "role stuff"),
            ("GRANT SELECT ON sales.ordres TO staff", "relation sales.ordres"),
            ("CREATE POLICY p ON sales.ordres USING (true)", "relation sales.ordres"),
            ("GRANT USAGE ON SCHEMA sails TO staff", "schema sails"),
            ("GRANT EXECUTE ON FUNCTION nothing() TO staff", "function public.nothing()"),
        ]:
            has(cli.run("plan", FILES | {"default/bad.sql": text}, status=2), words)
        pruned = edited("default/c_rest.sql", "CREATE ROLE staff;", "")
        has(cli.run("plan", pruned, "--prune", status=2), "role staff, which would be dropped")

    @checked
    def _():
        """a view without its schema's name is no change while its dataset has not loaded"""
        sql = """CREATE DATASET unready (PRIMARY KEY (region)) FROM lake.orders;
            CREATE FUNCTION twice(n bigint) RETURNS bigint RETURN n * 2;
            CREATE VIEW {}doubled AS SELECT twice(id) AS n FROM unready""".format
        cli.run("apply", FILES | {"default/unready.sql": sql("public.")})
        cli.run("plan", FILES | {"default/unready.sql": sql("")})
        equal(failure(server.execute, "SELECT * FROM doubled").sqlstate, "55000")
        cli.replace(FILES)

    @checked
    def _():
        """a view moves to another dataset while their catalog is created again and the first one is dropped"""
        sql = """CREATE CATALOG pond WITH (type = '{}', uri = '${{LAKE}}');
            CREATE DATASET {name} FROM pond.orders; CREATE VIEW moved AS SELECT id FROM {name}""".format
        cli.replace(FILES | {"default/pond.sql": sql("files", name="earlier")})
        files = FILES | {"default/pond.sql": sql("parquet", name="later")}
        cli.replace(files)
        cli.run("plan", files, "--prune")
        cli.replace(FILES)

    @checked
    def _():
        """a rollup is seen as soon as it is created"""
        rollup = "CREATE ROLLUP sums ON sales.orders AS SELECT region, sum(id) FROM sales.orders GROUP BY 1"
        cli.run("apply", FILES | {"default/rollup.sql": rollup})
        has(cli.export()["default/datasets/sales.orders.sql"], rollup)

    @checked
    def _():
        """any name survives an export, and each login has a variable of its own"""
        logins = '"иван"', '"олег"', '"a.b"', "a_b", '"A_b"'
        for login in logins:
            server.execute(f"CREATE USER {login} PASSWORD 'p'")
        server.execute("""CREATE OR REPLACE PAGE "Übersicht" AS 'from=sales.orders'""")
        files = cli.export()
        has(files, "default/pages/Übersicht.txt", "default/roles/иван.sql")
        variables = [text.split("${")[1].split("}")[0] for text in files.values() if "PASSWORD '${" in text]
        equal(len(set(variables)), len(variables))
        server.execute(f"DROP USER {', '.join(logins)}")
        server.execute('DROP PAGE "Übersicht"')

    @checked
    def _():
        """SHOW CREATE has the statements of the export, without secrets"""
        exported = "".join(cli.export().values())
        for what in (
            "TENANT acme",
            "CATALOG lake",
            "ROLE staff",
            "SCHEMA sales",
            "VIEW sales.report",
            "POLICY own ON sales.orders",
        ):
            has(exported, server.execute(f"SHOW CREATE {what}").fetchone()[1] + ";")
        equal(server.execute("SHOW CREATE USER ana").fetchone(), ("ana", "CREATE ROLE ana LOGIN PASSWORD '***'"))
        equal(refusal(server, "SHOW CREATE MIRROR nothing").sqlstate, "42704")


done()
