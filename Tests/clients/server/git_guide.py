"""Runs docs/guides/git.md, and compares the outputs that it shows.

usage: git_guide.py LEIBRIX FOLDER [DBT]

Without the path of a dbt program it stops before the section on dbt. `scripts/acceptance meaning programs` gives one.
"""

import os
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

from check import check, done
from own_server import Server

program, folder, *dbt = (Path(argument).absolute() for argument in sys.argv[1:])
environment = {
    **os.environ,
    "PATH": ":".join([*(str(path.parent) for path in (program, *dbt)), os.environ["PATH"]]),
    "DBT_SEND_ANONYMOUS_USAGE_STATS": "false",
    **{f"GIT_{who}_{what}": "test" for who in ("AUTHOR", "COMMITTER") for what in ("NAME", "EMAIL")},
}
exports = []


def run(commands, shown):
    """A page may leave lines out."""
    result = subprocess.run(
        ["sh", "-ec", "\n".join([*exports, commands])], cwd=folder, env=environment, capture_output=True, text=True
    )
    exports.extend(re.findall(r"^export .*", commands, re.M))
    missing = [line for line in shown.splitlines() if line not in result.stdout.splitlines()]
    assert result.returncode == 0 and not missing, f"{missing}\n{result.stdout}{result.stderr}"


with Server(program, folder / "server") as server:
    page = (Path(__file__).parents[3] / "docs/guides/git.md").read_text().replace("5433", str(server.port))
    blocks = r"```\w+ ?(\S*)\n(.*?)```\n(?:```text\n(.*?)```)?"
    for path, text, shown in re.findall(blocks, page if dbt else page.partition("\n## dbt")[0], re.S):
        if path:
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_text(text)
        else:
            check(text.splitlines()[-1][:100], partial(run, text, shown))
done()
