"""What a tenant gets of the server's environment, hosts and folders. usage: tenant_confinement.py LEIBRIX FOLDER"""
import os
import sys
from pathlib import Path

from check import checked, done, equal
from own_cluster import children, read, tenant_process
from own_cluster import until as eventually
from own_server import Server, refusal
from listeners import PasswordCollector, Peer, Redirect
from streaming import rows, run, until

PROGRAM, FOLDER = sys.argv[1:3]
OWN, SECRET = Path(FOLDER, "own"), Path(FOLDER, "secret")
for folder in OWN / "table", OWN / "in", SECRET:
    folder.mkdir(parents=True)
(SECRET / "pgpass").write_text("*:*:*:*:of-the-file\n")
(SECRET / "pgpass").chmod(0o600)
os.environ.update(PGPASSWORD="of-the-server", PGPASSFILE=f"{SECRET}/pgpass", AWS_SECRET_ACCESS_KEY="k", UNLISTED="u")

postgres, forbidden = PasswordCollector(), Peer()
redirect = Redirect(forbidden)
HOSTS = f"hosts = ['127.0.0.1:{postgres.port}', '127.0.0.1:{redirect.port}', 'localhost:{redirect.port}']"
URI = f"postgresql://u@127.0.0.1:{postgres.port}/d"


def users_of(uri):
    return [
        f"CREATE CATALOG c WITH (type = 'postgres', uri = '{uri}')",
        f"CREATE LOOKUP TABLE l (id int, PRIMARY KEY (id)) FROM POSTGRES (uri = '{uri}', table = 't')",
        f"CREATE SINK k AS SELECT * FROM s INTO POSTGRES (uri = '{uri}', table = 't')",
    ]


def variables(process):
    return {entry.partition("=")[0] for entry in read(f"/proc/{process}/environ").split("\0")}


with Server(PROGRAM, FOLDER) as server:
    acme = server.tenant("acme", f"{HOSTS}, folders = ['{OWN}']")
    inside = server.tenant("inside", f"{HOSTS}, isolation = 'none'")
    for tenant in acme, inside:
        tenant.execute("CREATE SOURCE s (id int)")

    @checked
    def passwords():
        """only the tenant default signs in with the server's password"""
        for tenant in acme, inside:
            for sql in users_of(URI) + users_of(URI + "?password=")[1:]:
                before = postgres.visits
                refusal(tenant, sql)
                assert postgres.visits > before, sql
        equal(postgres.passwords - {"", "none"}, set())
        refusal(server, users_of(URI)[0])
        assert "of-the-server" in postgres.passwords

    @checked
    def environment():
        """processes and loaders have only listed variables, and those of AWS only after a grant"""
        process = tenant_process(server.process.pid, "acme")
        withheld = {"PGPASSWORD", "AWS_SECRET_ACCESS_KEY", "UNLISTED"}
        for number, (grant, wanted) in enumerate([("NULL", set()), ("['aws']", {"AWS_SECRET_ACCESS_KEY"})]):
            server.execute(f"ALTER TENANT acme SET (credentials = {grant})")
            acme.execute(f"CREATE CATALOG files{number} WITH (type = 'files', uri = '{OWN}/in')")
            equal([variables(loader) & withheld for loader in children(process)], [wanted])
        assert "PATH" in variables(process) and not variables(process) & withheld

    @checked
    def options():
        """no parameter of a connection string leads to another port or to a file outside the folders"""
        hidden = f"host=127.0.0.1 port={forbidden.port} application_name=x://127.0.0.1:{postgres.port}"
        for uri in f"{URI}?port={forbidden.port}", f"{URI}?passfile={SECRET}/pgpass", hidden:
            for sql in users_of(uri):
                equal((sql, refusal(acme, sql).sqlstate), (sql, "42501"))
        equal(forbidden.visits, 0)

    @checked
    def redirects():
        """a redirect is followed only to the tenant's hosts"""
        keys = f"endpoint = 'http://127.0.0.1:{redirect.port}', key = 'k', secret = 's'"
        rest = f"CREATE CATALOG r WITH (type = 'iceberg', uri = 'http://localhost:{redirect.port}', warehouse = 'w')"
        server.execute("ALTER TENANT acme SET (buckets = ['s3://lake'])")
        for sql in rest, f"CREATE CATALOG b WITH (type = 'parquet', uri = 's3://lake/t', {keys})":
            before = redirect.visits
            equal((refusal(acme, sql).sqlstate, forbidden.visits), ("42501", 0))
            assert redirect.visits > before, sql
        server.execute(f"ALTER TENANT acme SET (hosts = ['localhost:{redirect.port}', '127.0.0.1:{forbidden.port}'])")
        assert refusal(acme, rest).sqlstate != "42501" and forbidden.visits > 0

    @checked
    def links():
        """a lookup table over a folder does not read through a link that leaves the folders"""
        (SECRET / "rows.csv").write_text("id\n7\n")
        (OWN / "table/rows.csv").symlink_to(SECRET / "rows.csv")
        lookup = f"CREATE LOOKUP TABLE f (id int, PRIMARY KEY (id)) FROM FILES (path = '{OWN}/table') FORMAT CSV"
        equal(refusal(acme, lookup).sqlstate, "42501")
        (OWN / "table/rows.csv").unlink()
        (OWN / "table/rows.csv").write_text("id\n1\n")
        acme.execute(lookup)
        equal(rows(acme, "SELECT * FROM f"), [(1,)])

    @checked
    def withdrawn():
        """withdrawing a folder stops its sources, sinks and lookup tables"""
        run(acme, f"""CREATE SOURCE files (id int) FROM FILES (path = '{OWN}/in/*.jsonl') FORMAT JSON;
            CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM files;
            CREATE SINK out AS SELECT * FROM s INTO FILES (path = '{OWN}/out.jsonl', delivery = 'live') FORMAT JSON;
            INSERT INTO s VALUES (1);
            CHECKPOINT""")
        server.execute("ALTER TENANT acme SET (folders = NULL)")
        (OWN / "in/a.jsonl").write_text('{"id": 1}\n')
        acme.execute("INSERT INTO s VALUES (2)")
        until(acme, "SELECT state, backlog_rows FROM leibrix.sinks", [("STOPPED", 1)])
        until(acme, "SELECT source, state FROM leibrix.sources WHERE error LIKE '%may not%'", [("files", "STOPPED")])
        assert "may not use" in str(refusal(acme, "SELECT * FROM f"))
        equal((len((OWN / "out.jsonl").read_text().splitlines()), rows(acme, "SELECT * FROM total")), (1, [(0,)]))


with Server(PROGRAM, FOLDER) as server:

    @checked
    def granted_again():
        """they go on where they were when the folder is granted again, also after a restart"""
        acme = server.connect("acme")
        until(acme, "SELECT state FROM leibrix.sinks", [("STOPPED",)])
        server.execute(f"ALTER TENANT acme SET (folders = ['{OWN}'])")
        until(acme, "SELECT * FROM total, f", [(1, 1)])
        eventually(lambda: (OWN / "out.jsonl").read_text().replace(" ", "").split() == ['{"id":1}', '{"id":2}'])


done()
