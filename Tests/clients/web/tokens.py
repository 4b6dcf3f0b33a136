"""Logging in with JSON Web Tokens. usage: tokens.py LEIBRIX FOLDER"""
import json
import pathlib
import subprocess
import sys
import time
from functools import partial

from check import check, checked, done, equal
from own_server import Server, parquet_lake, psycopg, refusal
from web import Client, Issuer, SmallCluster, certificate, check_live_tail, eventually, free_address, log_in

program, folder = sys.argv[1:]
issuer = Issuer()
FLAGS = [*certificate(folder), *issuer.flags, "--jwt-tenant-claim", "org"]
flight_address, mysql_address = free_address(), free_address()
FLAGS += ["--flight", flight_address, "--mysql", mysql_address]
WHO = "SELECT current_user, current_setting('request.jwt.claims')::json ->> 'region'"
SETUP = """CREATE USER ana; CREATE USER bo PASSWORD 'p'; CREATE ROLE readers; CREATE TABLE notes (n int PRIMARY KEY);
    INSERT INTO notes VALUES (1); GRANT SELECT ON notes TO readers, bo;
    CREATE TENANT acme; CREATE USER cy TENANT acme"""


def status(server, token, sql="SELECT 1"):
    return Client(server, token=token).query(sql).status_code


def login_error(*arguments, **options):
    try:
        log_in(*arguments, **options)
    except psycopg.OperationalError as error:
        return str(error)
    raise AssertionError("let in")


def accepted(server):
    """a token logs in as a bearer and as a password, and its claims are readable"""
    for user, tenant in ("ana", "default"), ("cy", "acme"):
        for region in "north", "sü'd":
            token = issuer.token(sub=user, org=tenant, region=region, padding="x" * 5000)
            equal(Client(server, token=token).rows(WHO), [[user, region]])
            for name in user, "token":
                equal(Client(server, (name, token)).rows(WHO), [[user, region]])
                equal(log_in(server, name, token).execute(WHO).fetchone(), (user, region))
    for token in issuer.token(algorithm="PS256"), issuer.token("curve", "ES256"), issuer.token(aud=["x", "leibrix"]):
        equal(status(server, token), 200)
    equal(log_in(server, "bo").execute("SELECT current_user").fetchone(), ("bo",))


def refused(server):
    """expired, unsigned, altered and misaddressed tokens are refused, each with its reason"""
    altered = issuer.token(sub="bo").rpartition(".")[0] + "." + issuer.token().rpartition(".")[2]
    for reason, token in [
        ("expired", issuer.token(exp=time.time() - 1)), ("no expiry", issuer.token(exp=None)),
        ("not valid yet", issuer.token(nbf=time.time() + 3000)), ("issuer", issuer.token(iss="other")),
        ("audience", issuer.token(aud="other")), ("audience", issuer.token(aud=None)),
        ("algorithm", issuer.token(algorithm="none")), ("algorithm", issuer.token(algorithm="HS256")),
        ("signature", altered), ("signature", issuer.token("second")),
        ("signature", issuer.token("curve", "ES256")[:-43]), ("signature", issuer.token(algorithm="PS256")[:-302]),
        ("tenant", issuer.token(org="acme")), ("no claim sub", issuer.token(sub=None)),
        *(("cannot log in", issuer.token(sub=name)) for name in ("nobody", "admin", "readers")),
        ("not a JSON Web Token", "a.b.c"), ("longer", issuer.token(padding="x" * 6500)),
    ]:
        response = Client(server, token=token).query("SELECT 1")
        assert response.status_code == 401 and reason in response.json()["error"], (reason, response.text)
        assert reason in login_error(server, "token", token), reason
    assert "another user" in login_error(server, "ana", issuer.token(sub="bo"))
    assert "authentication failed" in login_error(server, "ana", issuer.token(), sslmode="disable")


def roles(server):
    """a token's roles hold for its session alone, and never make it another user"""
    reader, other = (issuer.token(access={"roles": names}) for names in (["readers", "x"], ["bo", "admin"]))
    for sql in "SELECT n FROM notes WHERE n = 1", "SELECT stddev(n) FROM notes":
        equal([status(server, token, sql) for token in (reader, reader, other, issuer.token())], [200, 200, 403, 403])
    log_in(server, "ana", reader).execute("SET ROLE readers")
    equal(refusal(log_in(server, "ana", other), "SET ROLE bo").sqlstate, "42501")
    # An administrator's NAME@TENANT is no group, even if it cannot log in.
    log_in(server).execute("CREATE ROLE keepers SUPERUSER")
    delegates = issuer.token(sub="cy", org="acme", access={"roles": ["admin@acme", "keepers@acme"]})
    for name in "admin@acme", "keepers@acme":
        equal(refusal(log_in(server, "cy", delegates), f'SET ROLE "{name}"').sqlstate, "42501")


def read_only(server):
    """no client sets its own claims, or turns a token into a password"""
    import pg8000.native

    token = issuer.token(region="north")
    ana = log_in(server, "ana", token)
    for connection in ana, log_in(server, "bo"):
        for sql in [
            "SET request.jwt.claims = '{}'", """SET "Request.JWT.claims" = '{}'""",
            "SELECT set_config('request.jwt.claims', '{}', true)",
            "SELECT set_config('request.' || x, '{}', false) FROM (VALUES ('jwt.claims')) v(x)",
        ]:
            equal(refusal(connection, sql).sqlstate, "42501")
    for sql in "ALTER USER ana PASSWORD 'mine'", "ALTER USER ana SET search_path = other":
        equal(refusal(ana, sql).sqlstate, "42501")
    for sql in "RESET request.jwt.claims", "DISCARD ALL":
        ana.execute(sql)
        equal(ana.execute(WHO).fetchone(), ("ana", "north"))
    assert "permission denied" in login_error(server, "bo", options="-c request.jwt.claims={}")
    body = {"sql": WHO, "settings": {"request.jwt.claims": "{}"}}
    equal(Client(server, token=token)("POST", "/query", body).status_code, 403)
    identity = {"leibrix.token_identity": json.dumps({"user": "admin", "roles": [], "claims": {}})}
    try:
        pg8000.native.Connection("bo", "127.0.0.1", "leibrix", server.port, "p", startup_params=identity)
    except pg8000.native.DatabaseError as error:
        return "only gateways" in str(error)
    return False


def flight_count(token, relation="t"):
    from pyarrow import flight

    with flight.connect(f"grpc+tls://{flight_address}", disable_server_verification=True) as client:
        options = flight.FlightCallOptions(headers=[(b"authorization", f"Bearer {token}".encode())])
        info = client.get_flight_info(flight.FlightDescriptor.for_command(f"SELECT count(*) FROM {relation}"), options)
        return client.do_get(info.endpoints[0].ticket, options).read_all()[0][0].as_py()


def mysql_count(token, relation="t"):
    command = f"mariadb --no-defaults --ssl -N -h 127.0.0.1 -P {mysql_address.split(':')[1]} -u token -p{token} -e"
    return int(subprocess.check_output([*command.split(), f"SELECT count(*) FROM {relation}"]))


def policies(server):
    """a row policy follows each token's claims and roles, in every protocol"""
    for sql in [
        *parquet_lake(f"{folder}/lake").split(";"),
        "GRANT SELECT ON t TO PUBLIC",
        "CREATE POLICY own ON t USING (i < (current_setting('request.jwt.claims', true)::json ->> 'below')::int)",
        "CREATE POLICY more ON t TO readers USING (i < 100)",
    ]:
        log_in(server).execute(sql)
    for claims, want in 2 * [({"below": 3}, 3), ({"below": 7}, 7), ({"access": {"roles": ["readers"]}}, 100), ({}, 0)]:
        token = issuer.token(**claims)
        equal(Client(server, token=token).rows("SELECT count(*) FROM t"), [[want]])
        equal(log_in(server, "ana", token).execute("SELECT count(*) FROM t").fetchone(), (want,))
        equal((flight_count(token), mysql_count(token)), (want, want))


def table_policies(server):
    """a table's policy follows each token's claims in reads and writes, in every protocol"""
    log_in(server).execute("""CREATE TABLE tickets (region text); GRANT ALL ON tickets TO ana;
        CREATE POLICY own ON tickets USING (region = current_setting('request.jwt.claims', true)::json ->> 'region');
        ALTER TABLE tickets ENABLE ROW LEVEL SECURITY""")
    for region, want in ("north", 1), ("south", 1), ("north", 2):
        token = issuer.token(region=region)
        equal([status(server, token, f"INSERT INTO tickets VALUES ('{name}')") for name in (region, "x")], [200, 403])
        equal(Client(server, token=token).rows("SELECT count(*) FROM tickets"), [[want]])
        equal(log_in(server, "ana", token).execute("DELETE FROM tickets WHERE region <> %s", [region]).rowcount, 0)
        equal((flight_count(token, "tickets"), mysql_count(token, "tickets")), (want, want))


def viewers(server):
    """people who share a user neither see each other's statements nor end each other's sessions"""
    north, south = (log_in(server, "ana", issuer.token(region=region)) for region in ("north", "south"))
    north_again = log_in(server, "ana", issuer.token(region="north", jti="another"))
    refusal(north, "SELECT 'of-north'::int")
    gathered = ["cluster_queries"] if isinstance(server, SmallCluster) else []
    for table in "queries", *gathered:
        sql = f"SELECT count(*) FROM leibrix.{table} q WHERE q::text LIKE '%of-' || 'north%'"
        equal([user.execute(sql).fetchone()[0] for user in (south, north_again, log_in(server, "bo"))], [0, 1, 0])
    for table in "leibrix.sessions", "pg_stat_activity":
        sql = f"SELECT count(*) FROM {table} WHERE query LIKE '%of-' || 'north%'"
        equal([user.execute(sql).fetchone()[0] for user in (south, north_again)], [0, 1])
    end = f"SELECT pg_terminate_backend({north.execute('SELECT pg_backend_pid()').fetchone()[0]})"
    equal(refusal(south, end).sqlstate, "42501")
    equal(north_again.execute(end).fetchone(), (True,))
    undeclared = log_in(server).execute("SELECT * FROM leibrix.visibility WHERE visible_to IS NULL").fetchall()
    assert not undeclared, f"declare {undeclared} in Sources/SQL/Session/Access/SystemColumns.swift"


def audited(server):
    """an expired token is a failed login of its user"""
    if isinstance(server, SmallCluster):
        logins = "SELECT count(*) > 0 FROM leibrix.cluster_audit WHERE event = 'login' AND \"user\" = 'bo'"
        equal(refusal(log_in(server, "bo"), logins).sqlstate, "42501")
        return equal(log_in(server).execute(logins).fetchone(), (True,))
    token = issuer.token(sub="cy", org="acme", exp=time.time() - 1)
    equal(status(server, token), 401)
    login_error(server, "token", token)
    failed = "SELECT tenant, protocol FROM leibrix.audit WHERE event = 'login_failed' AND \"user\" = 'cy' ORDER BY 2"
    return equal(log_in(server).execute(failed).fetchall(), [("acme", "http"), ("acme", "postgres")])


def check_logins(server, place):
    for sql in SETUP.split(";"):
        log_in(server).execute(sql)
    eventually(lambda: status(server, issuer.token(sub="cy", org="acme")) == 200)
    for case in accepted, refused, roles, policies, table_policies, read_only, viewers, audited:
        check(f"{place}: {case.__doc__}", partial(case, server))


with SmallCluster(program, folder, gateway=FLAGS) as cluster:
    check_logins(cluster, "gateway")
    admin = Client(cluster, roots=f"{folder}/cert.pem")
    check("gateway: a live tail over HTTPS", partial(check_live_tail, admin))
    check("gateway: the admin API", lambda: equal(admin("GET", "/api/v1/tenants/acme").json()["name"], "acme"))

    @checked
    def _():
        """a new key is fetched when a token needs it"""
        issuer.published = ["first", "second"]
        eventually(lambda: status(cluster, issuer.token("second")) == 200)

issuer.published, issuer.is_down = ["first", "curve"], True
with Server(program, folder, *FLAGS, "--jwt-refresh", "1s") as server:
    check("a server starts while its issuer is down", lambda: equal(status(server, issuer.token()), 503))
    issuer.is_down = False
    check_logins(server, "serve")

    @checked
    def _():
        """keys outlast an outage of the issuer, and a withdrawn key stops working"""
        log = pathlib.Path(folder, "log")
        failures, issuer.is_down = log.read_text().count("jwt.keys"), True
        eventually(lambda: log.read_text().count("jwt.keys") > failures)
        equal(status(server, issuer.token()), 200)
        issuer.published, issuer.is_down = ["second"], False
        eventually(lambda: status(server, issuer.token()) == 401)
        equal(status(server, issuer.token("second")), 200)

pathlib.Path(folder, "keys.json").write_text(json.dumps(issuer.key_set()))
issuer.is_down = True
with Server(program, folder, *FLAGS, "--jwt-jwks", f"{folder}/keys.json") as server:
    check("keys can come from a file", lambda: equal(status(server, issuer.token("second")), 200))


@checked
def _():
    """settings that would leave tokens half checked are refused"""
    for flags, reason in [
        (["--jwt-issuer", issuer.url], "jwt.audience is not set"), (["--jwt-audience", "a"], "jwt.issuer is not set"),
        (["--jwt-issuer", "no-url", "--jwt-audience", "a"], "not an https URL"),
    ]:
        result = subprocess.run([program, "check-config", *flags], capture_output=True, text=True)
        assert result.returncode != 0 and reason in result.stderr, result.stderr


@checked
def _():
    """sign-in names the client once: in the header with a secret, and in the form without"""
    issuer.published, issuer.is_down = ["first"], False
    pathlib.Path(folder, "secret").write_text("secret")
    for more in [], ["--jwt-client-secret-file", f"{folder}/secret"]:
        with Server(program, f"{folder}/sign-in", *issuer.flags, "--jwt-client-id", "console", *more) as server:
            request = {"code": "c", "code_verifier": "v", "redirect_uri": "http://127.0.0.1/"}
            equal(list(Client(server)("POST", "/auth/sso", request).json()), ["token"])


done()
