"""The suite for dialects that SQLAlchemy's wheel has, with psycopg: what passes on a real PostgreSQL must pass here.

usage: pg_virtualenv app_sqlalchemy.py PORT FOLDER
"""
import pathlib
import re
import subprocess
import sys

import psycopg

from check import check, done, equal, new_database

FILES = {
    "setup.cfg": "[tool:pytest]\npython_files = test_*.py\n[sqla_testing]\nrequirement_cls = sqlalchemy.testing.requirements:SuiteRequirements\nprofile_file = profiles.txt\n",
    # Its set-up asks for the extensions citext and hstore, which no test of this suite uses.
    "conftest.py": "from sqlalchemy.testing.plugin.pytestplugin import *\nfrom sqlalchemy.dialects.postgresql import provision\nprovision._extensions.clear()\n",
    "test_suite.py": "from sqlalchemy.testing.suite import *\n",
}


def passing(url):
    """Names without the server's version."""
    with psycopg.connect(f"postgresql://{url}") as connection:
        connection.execute("CREATE SCHEMA IF NOT EXISTS test_schema; CREATE SCHEMA IF NOT EXISTS test_schema_2")
    command = [sys.executable, "-m", "pytest", "-q", "--tb=line", "-rp", f"--dburi=postgresql+psycopg://{url}"]
    printed = subprocess.run(command, cwd=folder, capture_output=True, text=True).stdout
    return {re.sub(r"_postgresql[^:]*", "", name) for name in re.findall(r"^PASSED test_suite.py::(.+)", printed, re.M)}


port, folder = sys.argv[1], pathlib.Path(sys.argv[2])
folder.mkdir(parents=True, exist_ok=True)
for file, text in FILES.items():
    (folder / file).write_text(text)
# The variables of libpq say where PostgreSQL is.
expected, ours = passing("/postgres"), passing(f"admin@127.0.0.1:{port}/{new_database(port, 'suite')}")
check(f"SQLAlchemy's suite: {len(expected & ours)} of PostgreSQL's {len(expected)}", lambda: equal(sorted(expected - ours), []) and len(expected) > 0)
done()
