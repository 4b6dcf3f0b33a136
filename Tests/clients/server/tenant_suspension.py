"""auto_suspend on one server. usage: tenant_suspension.py LEIBRIX FOLDER"""

import os
import shutil
import subprocess
import sys
import time

from check import checked, done, equal
from own_cluster import add_file, children, get, one, tenant_process
from own_server import Server, refusal
from pages import publish, save, site_flags, visitor
from suspension import add_tenant, await_suspension, column, count_rows, events
from waiting import until
from web import Client

program, folder = sys.argv[1:3]
QUICK = "auto_suspend = '200ms'"
TABLES = ["catalogs", "datasets", "epochs", "loads"]


def system_rows():
    return [server.execute(f"SELECT * FROM leibrix.{table} ORDER BY 1, 2, 3").fetchall() for table in TABLES]


def change_and_let_age(table, rows):
    """The rule under test is one of time: afterwards the last poll is older than the dataset's `refresh`."""
    add_file(table, f"SELECT i, hash(i) AS h FROM range({rows}) r(i)")
    time.sleep(1)


flags = [*site_flags(folder), "--embed-tenant", "acme", "--auto-suspend", "1h"]
with Server(program, f"{folder}/one", *flags) as server:

    @checked
    def _():
        """the server's default applies to new tenants with a process, and bad values are refused"""
        for name, options in ("a", "cpu = 1"), ("b", "auto_suspend = NULL"), ("c", "isolation = 'none'"):
            server.execute(f"CREATE TENANT {name} WITH ({options})")
        equal([column(server, "auto_suspend_ms", name) for name in "abc"], [3_600_000, None, None])
        equal([column(server, "state", name) for name in ("a", "c", "default")], ["stopped", "running", "running"])
        for value in "'1ms'", "'2 months'", "'soon'", "5":
            equal(refusal(server, f"ALTER TENANT a SET (auto_suspend = {value})").sqlstate, "22023")
        changes = {"c": "auto_suspend = '5m'", "default": "resume_wait = '1s'", "a": "isolation = 'none'"}
        for name, option in changes.items():
            equal(refusal(server, f'ALTER TENANT "{name}" SET ({option})').sqlstate, "0A000")

    server.execute("CREATE USER monitor PASSWORD 'p'; GRANT admin TO monitor")
    table = add_tenant(server, "acme", "auto_suspend = '1h'")
    with server.connect("acme") as own:
        own.execute("CREATE TABLE notes (id int PRIMARY KEY); INSERT INTO notes VALUES (1)")
        own.execute("CREATE USER reader PASSWORD 'p'; GRANT SELECT ON notes TO reader")
        awake_rows = system_rows()
        server.execute(f"ALTER TENANT acme SET ({QUICK})")
        until(lambda: column(server, "kept_awake_by", "acme") == "connections")

    @checked
    def _():
        """a suspended tenant has no process, and keeps its rows in system tables, metrics and backups"""
        await_suspension(server, "acme")
        until(lambda: not children(server.process.pid))
        equal(system_rows(), awake_rows)
        metrics = get(server.http_port, "/metrics", "monitor:p")[1]
        assert 'leibrix_dataset_rows{tenant="acme",dataset="t"} 1000' in metrics, metrics
        assert 'leibrix_tenant_suspended{tenant="acme"} 1' in metrics and "age_seconds{" not in metrics
        equal(get(server.http_port, "/ready")[0], 200)
        equal(refusal(server, "DROP USER reader").sqlstate, "2BP01")
        server.execute("CREATE ROLE passing; DROP ROLE passing")
        for command, data in ("backup", server.folder), ("restore", f"{folder}/restored"):
            arguments = [command, f"{folder}/backup", "--data", f"{data}/data"]
            subprocess.run([program, *arguments], check=True, capture_output=True)
        equal((events(server, "tenant.resumed"), column(server, "process_memory_bytes", "acme")), (0, 0))
        assert column(server, "cpu_time_ms", "acme") > 0
        with Server(program, f"{folder}/restored") as restored:
            equal(one(restored.connect("acme"), "SELECT id FROM notes"), 1)

    @checked
    def _():
        """the first statement after a resume reads what the source has got meanwhile"""
        change_and_let_age(table, 500)
        equal(one(server, "SELECT rows FROM leibrix.datasets"), 1000)
        with server.connect("acme") as own:
            equal(count_rows(own), (1500, []))
            equal(one(own, "SELECT id FROM notes"), 1)

    @checked
    def _():
        """HTTP and a published page resume it"""
        await_suspension(server, "acme")
        owner = Client(server, ("acme", "p"))
        equal(owner.rows("SELECT count(*) FROM t"), [[1500]])
        save(owner, "Rows", "t", ("measure", "sum:i"))
        publish(owner, "Rows", unfiltered=True)
        await_suspension(server, "acme")
        equal(visitor(server, "Rows").rows('SELECT count(*) FROM "public"."t"'), [[1500]])

    @checked
    def _():
        """after resume_wait a statement gets the old rows with a warning"""
        server.execute("ALTER TENANT acme SET (resume_wait = '1ms')")
        await_suspension(server, "acme")
        change_and_let_age(table, 2_000_000)
        with server.connect("acme") as own:
            rows, warnings = count_rows(own)
            assert rows == 2_001_500 or "its refresh has not ended yet" in warnings[0], (rows, warnings)
            until(lambda: count_rows(own) == (2_001_500, []))
        server.execute("ALTER TENANT acme SET (resume_wait = NULL)")

    @checked
    def _():
        """rights that change during a suspension apply to the first statement"""
        await_suspension(server, "acme")
        resumes = events(server, "tenant.resumed")
        server.execute("ALTER TENANT acme SET (folders = NULL); REVOKE admin FROM acme")
        equal(events(server, "tenant.resumed"), resumes)
        time.sleep(1)
        with server.connect("acme") as own:
            equal(refusal(own, "CREATE USER another").sqlstate, "42501")
        server.execute("GRANT admin TO acme")
        with server.connect("acme") as own:
            assert "its refreshes fail" in count_rows(own)[1][0]
        server.execute(f"ALTER TENANT acme SET (folders = ['{os.path.dirname(table)}'])")

    @checked
    def _():
        """streams and sinks keep it awake"""
        with server.connect("acme") as own:
            own.execute("CREATE SOURCE ticks (id int)")
            own.execute("CREATE SINK kept FROM ticks INTO TABLE notes")
        until(lambda: column(server, "kept_awake_by", "acme") == "streams, sinks")
        process = tenant_process(server.process.pid, "acme")
        add_tenant(server, "witness", QUICK)
        await_suspension(server, "witness")
        equal(tenant_process(server.process.pid, "acme"), process)
        with server.connect("acme") as own:
            own.execute("DROP SINK kept")
            own.execute("DROP SOURCE ticks")
        await_suspension(server, "acme")

    suspensions = f"{server.folder}/data/suspended"
    until(lambda: len([name for name in os.listdir(suspensions) if "." not in name]) == 2)
    suspended_rows = system_rows()

with server:

    @checked
    def _():
        """a restart leaves it suspended, and taking the option away resumes it"""
        equal((system_rows(), children(server.process.pid)), (suspended_rows, []))
        equal(column(server, "state", "acme"), "suspended")
        with server.connect("acme") as own:
            equal((count_rows(own), events(server, "epoch.damaged")), ((2_001_500, []), 0))
        await_suspension(server, "acme")
        until(lambda: os.path.exists(f"{suspensions}/{b'acme'.hex()}"))
        server.execute("ALTER TENANT witness SET (auto_suspend = NULL)")
        until(lambda: column(server, "state", "witness") == "running")


with open(f"{suspensions}/{b'acme'.hex()}", "r+b") as file:
    file.truncate(40)
with server:

    @checked
    def _():
        """a tenant whose file is damaged starts, and is suspended again"""
        await_suspension(server, "acme")
        equal(one(server, "SELECT rows FROM leibrix.datasets WHERE tenant = 'acme'"), 2_001_500)


with Server(program, f"{folder}/short", "--dataset-memory", "3600KB") as server:

    @checked
    def _():
        """when memory is short, the tenant with datasets that has been idle longest is suspended early"""
        with server.tenant("bare", "auto_suspend = '1h'") as own:
            own.execute("CREATE TABLE notes (id int)")
        for name in "older", "newer":
            add_tenant(server, name, "auto_suspend = '1h'", refresh="1h", rows=100_000)
        equal([column(server, "state", name) for name in ("older", "newer")], ["running"] * 2)
        each = one(server, "SELECT max(bytes) FROM leibrix.datasets")
        add_tenant(server, "large", "cpu = 1", refresh="1h", rows=int((3600 * 1024 * 0.95 / each - 2) * 100_000))
        await_suspension(server, "older")
        equal([column(server, "state", name) for name in ("bare", "newer")], ["running"] * 2)
        with server.connect("older") as own:
            equal(count_rows(own), (100_000, []))
            await_suspension(server, "newer")


def await_stored_suspension(server):
    until(lambda: os.path.exists(f"{server.folder}/data/suspended/{b'acme'.hex()}"))


def restored_notes(name):
    restore = [program, "restore", f"file://{archive}", "--data", f"{folder}/{name}/data"]
    subprocess.run(restore, check=True, capture_output=True)
    with Server(program, f"{folder}/{name}") as restored:
        return one(restored.connect("acme"), "SELECT count(*) FROM notes")


archive = f"{folder}/archive"
flags = ["--archive-url", f"file://{archive}", "--archive-interval", "200ms"]
with Server(program, f"{folder}/archived", *flags) as server:

    @checked
    def _():
        """an unfinished archive keeps it awake, and a suspended tenant's commits are all in the archive"""
        with server.tenant("acme", QUICK) as own:
            own.execute("CREATE TABLE notes (id int PRIMARY KEY); INSERT INTO notes VALUES (1)")
            until(lambda: one(own, "SELECT state FROM leibrix.archive") == "RUNNING")
            os.rename(archive, f"{archive}.away")
            open(archive, "w").close()
            own.execute("INSERT INTO notes VALUES (2)")
            until(lambda: one(own, "SELECT state FROM leibrix.archive") == "FAILING")
        until(lambda: column(server, "kept_awake_by", "acme") == "archive")
        os.remove(archive)
        os.rename(f"{archive}.away", archive)
        await_suspension(server, "acme")
        until(lambda: one(server, "SELECT max(failures) FROM leibrix.archive") == 0)
        equal(restored_notes("recovered"), 2)

    @checked
    def _():
        """a follower is not behind for a suspended tenant, and goes on when that resumes"""
        with Server(program, f"{folder}/follower", "--follow", f"file://{archive}", *flags[2:]) as follower:
            for rows in 2, 3:
                until(lambda rows=rows: one(follower.connect("acme"), "SELECT count(*) FROM notes") == rows)
                await_suspension(server, "acme")
                until(lambda: one(follower, "SELECT lag_ms FROM leibrix.archive WHERE tenant = 'acme'") == 0)
                with server.connect("acme") as own:
                    own.execute(f"INSERT INTO notes VALUES ({rows + 1})")
        await_stored_suspension(server)


shutil.rmtree(archive)
os.mkdir(archive)
os.remove(f"{server.folder}/data/archive-state/location")
with server:

    @checked
    def _():
        """a new archive at the same URL gets the tenants that were suspended"""
        await_stored_suspension(server)
        until(lambda: one(server, "SELECT complete_at FROM leibrix.archive WHERE database IS NULL"))
        equal(restored_notes("again"), 4)


with Server(program, f"{folder}/recovered", *flags) as paused:
    with paused.connect("acme") as own:
        own.execute("INSERT INTO notes VALUES (10)")
    await_stored_suspension(paused)
os.remove(f"{paused.folder}/data/archive-origin")
subprocess.run([program, "resume", "--data", f"{paused.folder}/data", "--take-over", *flags[:2]], check=True)
with paused:

    @checked
    def _():
        """so does an archive that a restored server has taken over"""
        await_stored_suspension(paused)
        equal(restored_notes("taken"), 3)


done()
