"""A page of a tenant with its own process, through a gateway. usage: tenant_pages.py LEIBRIX FOLDER"""

import sys
import time
from pathlib import Path
from types import SimpleNamespace

import jwt
from check import checked, done, equal
from own_cluster import Cluster, add_file, until
from web import Client

SECRET = "s" * 64
cluster = Cluster(*sys.argv[1:3], workers=1)
secret_file = Path(sys.argv[2], "secret")
secret_file.write_text(SECRET)
cluster.gateways[0].command += ["--embed-secret-file", str(secret_file), "--embed-tenant", "acme"]

with cluster:
    cluster.connect().execute("ALTER USER admin PASSWORD 'p'")
    add_file(f"{cluster.lake}/bills", "FROM (VALUES (7, 10), (7, 20), (8, 400)) t(customer, cents)")
    acme = cluster.tenant("acme")
    acme.execute("CREATE DATASET bills FROM lake.bills")
    acme.execute("REFRESH DATASET bills")
    gateway = SimpleNamespace(http_port=cluster.gateways[0].ports["http"])
    author = Client(gateway, ("acme", "p"))
    author("POST", "/api/v1/saved-pages", {"name": "Bills", "content": "from=bills"}).raise_for_status()
    author("POST", "/api/v1/published-pages/Bills", {"locked": ["customer"]}).raise_for_status()

    @checked
    def visitor() -> None:
        """a visitor gets the rows of their token's customer"""
        claims = {"leibrix_page": "Bills", "leibrix_filters": {"customer": 7}, "exp": int(time.time()) + 600}
        client = Client(gateway, token=jwt.encode(claims, SECRET))
        equal(until(lambda: client.query('SELECT max("cents") FROM "public"."bills"')).json()["rows"], [[20]])


done()
