"""schemathesis against /openapi.json. usage: openapi.py LEIBRIX FOLDER [EXAMPLES]"""
import os
import pathlib
import subprocess
import sys
from functools import partial

from check import check, done
from own_server import Server

program, folder = sys.argv[1:3]
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance"


def explore(user, *selection):
    command = [
        os.path.join(os.path.dirname(sys.executable), "schemathesis"), "run",
        f"http://127.0.0.1:{server.http_port}/openapi.json", "--auth", f"{user}:p", "--checks", CHECKS,
        "--max-examples", (sys.argv[3:] or ["50"])[0], "--phases", "examples,coverage,fuzzing", *selection,
    ]
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout[-5000:] + result.stderr
    print("    ", *(line for line in result.stdout.splitlines() if "generated, " in line))


with Server(program, folder) as server:
    # 501 is the documented status of SQL that is understood and not supported.
    pathlib.Path(folder, "schemathesis.toml").write_text(
        '[checks.not_a_server_error]\nexpected-statuses = ["2xx", "4xx", "501"]\n')
    # This tenant may name no host and no folder, so a generated catalog reaches nothing. Neither does a request
    # that is sent without credentials.
    server.tenant("confined")
    server.execute("ALTER USER admin PASSWORD 'p'")
    check("schemathesis finds no 500 as a tenant", partial(explore, "confined", "--exclude-tag", "tenants"))
    check("schemathesis finds no 500 managing tenants", partial(explore, "admin", "--include-tag", "tenants"))

done()
