"""Runs docs/guides/business-units.md, and compares the outputs that it shows. usage: units_guide.py LEIBRIX FOLDER"""
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

from check import check, done, equal
from own_server import Server
from waiting import until, until_equal

program, folder = sys.argv[1], Path(sys.argv[2]).absolute()
page = (Path(__file__).parents[3] / "docs/guides/business-units.md").read_text().replace("/data/lake", f"{folder}/lake")
sample, *blocks = re.findall(r"```(sql|sh|sh sample)\n(.*?)```\n(?:```text\n(.*?)```)?", page, re.S)


def run_shell(commands, shown):
    commands = commands.replace("curl -s", "curl -sf --noproxy '*'").replace("localhost:8080", address)
    printed = subprocess.run(["sh", "-ec", commands], check=True, capture_output=True, text=True).stdout
    assert all(line in printed for line in shown.splitlines()), printed


def run_sql(statements, shown):
    """A row that ends in … has further columns, which vary. The logs are written in the background."""
    if not shown:
        for statement in statements.split(";\n")[:-1]:
            server.execute(statement)
        return
    wanted = [[cell.strip() for cell in line.split("|") if "…" not in cell] for line in shown.splitlines()]
    until_equal(lambda: [[*map(str, row[:len(wanted[0])])] for row in server.execute(statements)], wanted)


subprocess.run(["sh", "-ec", sample[1]], check=True)
server = Server(program, folder)
server.command[1:2] = re.search(r"Start `leibrix (.*?)`", page)[1].split()
with server:
    address = f"127.0.0.1:{server.http_port}"
    check("up prints the address of MCP",
          lambda: until(lambda: f"http://{address}/mcp\n" in (folder / "log").read_text()))
    check("the page has its commands", lambda: equal(len(blocks), 7))
    for kind, text, shown in blocks:
        check(text.splitlines()[0][:80], partial(run_sql if kind == "sql" else run_shell, text, shown))
done()
