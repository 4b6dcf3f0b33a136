"""`leibrix apply` gives connectors and lookup tables a new password. usage: rotated_secrets.py LEIBRIX FOLDER"""

import sys
from pathlib import Path

from check import checked, done, equal
from own_cluster import one
from own_server import Server
from provisioning import DRIFT, Deployer
from source_servers import postgres
from waiting import until

program, folder = sys.argv[1:]
LOOKUP = """CREATE LOOKUP TABLE names (id int, name text, PRIMARY KEY (id)) FROM POSTGRES ({login}, table = 'names');
    CREATE SOURCE asked (id int);
    CREATE MATERIALIZED VIEW named AS SELECT a.id, n.name FROM asked a JOIN names n ON n.id = a.id"""
CONNECTORS = """CREATE CATALOG shop WITH (type = 'postgres', {login}); CREATE MIRROR changes FROM shop.public.names;
    CREATE SOURCE events (id int); CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM events;
    CREATE SINK copies FROM events INTO POSTGRES ({login}, table = 'copies')"""


def rotate(password):
    """Returns the deployer that knows it. Connections with the old one are cut."""
    source.execute(f"ALTER ROLE app PASSWORD '{password}'")
    source.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'")
    return Deployer(program, server.port, APP_PASSWORD=password)


with postgres("wal_level=logical") as (source, _), Server(program, folder, "--threads", "2") as server:
    source.execute("""CREATE ROLE app SUPERUSER LOGIN; CREATE TABLE names (id int PRIMARY KEY, name text);
        INSERT INTO names VALUES (1, 'one'); CREATE TABLE copies (id int)""")
    rules = Path(one(source, "SHOW hba_file"))
    rules.write_text("host all app 127.0.0.1/32 scram-sha-256\n" + rules.read_text())
    source.execute("SELECT pg_reload_conf()")
    login = f"host = '127.0.0.1', port = {source.info.port}, database = 'postgres', user = 'app'"
    login += ", password = '${APP_PASSWORD}'"

    @checked
    def _():
        """a mirror's catalog and a sink get it in place, and keep their state"""
        files = {"default/all.sql": CONNECTORS.format(login=login)}
        for count, password in enumerate(["first-secret", "second-secret", "third-secret"], 1):
            cli = rotate(password)
            shown = cli.run("apply", files)
            assert "-secret" not in shown + str(cli.export()) and (count == 1 or "2 changed" in shown), shown
            server.execute("INSERT INTO events VALUES (1)")
            source.execute(f"INSERT INTO names VALUES ({count + 1}, 'more')")
            until(lambda n=count: one(source, "SELECT count(*) FROM copies") == n)
            until(lambda n=count: one(server, "SELECT count(*) FROM changes") == n + 1)
            equal(one(server, "SELECT n FROM total"), count)
            cli.run("plan", files)
        cli.replace({})

    @checked
    def _():
        """a lookup table is replaced, and the views that read it only on request"""
        files = {"default/all.sql": LOOKUP.format(login=login)}
        rotate("first-secret").run("apply", files)
        cli = rotate("second-secret")
        assert "-secret" not in cli.run("plan", files, status=DRIFT)
        assert "materialized view public.named" in cli.run("apply", files, status=1)
        cli.run("apply", files, "--discard-state")
        server.execute("INSERT INTO asked VALUES (1)")
        until(lambda: server.execute("TABLE named").fetchall() == [(1, "one")])
        cli.run("plan", files)


done()
