"""What a tenant's own process costs: to start, to keep, and for each statement, beside the tenant in the server's process.

  tenant_figures.py LEIBRIX FOLDER
"""
import os
import re
import statistics
import subprocess
import sys
import time

from own_server import Server

import psycopg
from check import check, done

program, folder = sys.argv[1:]
os.makedirs(folder)
subprocess.run(f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -keyout {folder}/key -out {folder}/cert".split(), check=True, capture_output=True)


def address(user, mode):
    return f"host=127.0.0.1 port={server.port} dbname=leibrix user={user} password=p sslmode={mode}"


def micros(user, mode):
    said = subprocess.check_output(["pgbench", "-n", "-M", "prepared", "-t", "10000", "-f", "-", address(user, mode)], input="SELECT 1", text=True)
    return 1e6 / float(re.search(r"tps = ([0-9.]+)", said)[1])


def added(mode):
    return statistics.median(micros("b", mode) - micros("admin", mode) for _ in range(9))


with Server(program, folder, "--tls-cert", f"{folder}/cert", "--tls-key", f"{folder}/key") as server:
    server.execute("CREATE TENANT b")
    server.execute("CREATE USER b PASSWORD 'p' TENANT b")
    check("a tenant has no process until it is asked", lambda: not server.loaders())
    begun = time.monotonic()
    kept = psycopg.connect(address("b", "disable"), autocommit=True)
    kept.execute("SELECT 1")
    check(f"its first answer takes {(first := (time.monotonic() - begun) * 1000):.0f} ms", lambda: first <= 300)
    own = int(re.search(r"RssAnon:\s*(\d+)", open(f"/proc/{server.loaders()[0]}/status").read())[1]) / 1024
    check(f"its process has {own:.0f} MB of its own", lambda: own <= 15)
    check(f"a connection that is handed over adds {(handed := added('disable')):.1f} us a statement", lambda: handed <= 2)
    check(f"one that is relayed under TLS adds {(relayed := added('require')):.1f} us", lambda: relayed <= 15)
done()
