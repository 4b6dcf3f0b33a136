"""Runs the commands of docs/start/tutorial.md, and compares what they print with the page.

tutorial.py LEIBRIX FOLDER
"""

import json
import os
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

from check import check, done, equal
from own_cluster import until

program, folder = os.path.abspath(sys.argv[1]), Path(sys.argv[2])
page = (Path(__file__).parents[3] / "docs/start/tutorial.md").read_text()
folder.mkdir(parents=True, exist_ok=True)
ready = folder / "ready"
environment = {**os.environ, "XDG_DATA_HOME": str(folder / "data")}
server, prelude = None, ""


def run(commands, shown):
    printed = subprocess.check_output(["sh", "-ec", prelude + commands], cwd=folder, env=environment, text=True)
    equal([line.rstrip() for line in printed.splitlines() if line], [line for line in shown.splitlines() if line])


try:
    for serves, commands, shown in re.findall(r"```sh( server)?\n(.*?)```\n(?:```text\n(.*?)```)?", page, re.S):
        if not serves:
            check(commands.splitlines()[0], partial(run, commands, shown))
            continue
        # The one difference from the page: free ports.
        ports = ["--pg", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-file", ready]
        server = subprocess.Popen([program, *commands.split()[1:], *ports], cwd=folder, env=environment)
        until(ready.exists)
        prelude = f'leibrix() {{ "{program}" "$@" {json.loads(ready.read_text())["pg"]}; }}\n'
finally:
    if server:
        server.terminate()
        server.wait()
done()
