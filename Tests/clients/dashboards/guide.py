"""Runs docs/guides/dashboards.md and the README's example, and compares the outputs that they show.

usage: guide.py LEIBRIX FOLDER
"""
import re
import subprocess
import sys
import time
from functools import partial
from pathlib import Path

from check import check, done
from own_server import Server
from streaming import until

PROGRAM, FOLDER, ROOT = sys.argv[1], Path(sys.argv[2]).absolute(), Path(__file__).parents[3]
# These lines depend on the clock and on the files' times.
VARYING = ("snapshot", "source snapshot", "snapshot age")


def comparable(lines):
    return [line[:1] if line[0] in VARYING else line for line in lines]


def wait_before(server, statement):
    """Waits where the page tells its reader to."""
    if "visitor = 'v42'" in statement:
        until(server, "SELECT epochs FROM leibrix.dataset_indexes WHERE name = 'by_visitor'", [(30,)])
    elif "leibrix.stored_subqueries" in statement:
        until(server, "SELECT bool_or(state = 'READY') FROM leibrix.stored_subqueries WHERE query ~ 'string_agg'",
              [(True,)])
    elif statement.startswith("SELECT device, count(*) FROM live_views"):
        # No system table shows when a table's partials begin to be kept.
        time.sleep(5)


def run(server, statements, shown):
    """The last statement must print the lines that are shown. A page may leave lines out."""
    for statement in statements:
        wait_before(server, statement)
        result = server.execute(statement)
    if shown:
        printed = comparable([[column.name for column in result.description], *([*map(str, row)] for row in result)])
        wanted = comparable([cell.strip() for cell in line.split("|")] for line in shown.splitlines() if "|" in line)
        missing = [line for line in wanted if line not in printed]
        assert not missing, f"{missing} is not in {printed}"


for path in "docs/guides/dashboards.md", "README.md":
    page = (ROOT / path).read_text().replace("/data/lake", f"{FOLDER}/lake")
    for commands in re.findall(r"```sh sample\n(.*?)```", page, re.S):
        subprocess.run(["sh", "-ec", commands], check=True)
    with Server(PROGRAM, FOLDER / Path(path).stem, "--plan-by-cost=false") as server:
        for block, shown in re.findall(r"```sql(?: guide)?\n(.*?);\n```\n(?:```text\n(.*?)```)?", page, re.S):
            statements = block.split(";\n")
            check(f"{path}: {statements[-1].splitlines()[0][:80]}", partial(run, server, statements, shown))
done()
