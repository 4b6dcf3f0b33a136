"""The benchmark `applications` through a gateway, small. usage: bench_cluster.py LEIBRIX FOLDER"""

import json
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal
from containers import ROOT

program, folder = sys.argv[1:3]


@checked
def layouts() -> None:
    """a page has DuckDB's answers in every layout, and figures beside one server's"""
    command = [ROOT / "scripts/bench-applications", "freight", "--cluster", "--loads", "1", "--scale", "0.005"]
    subprocess.run([*command, "--binary", program, "--cache", f"{folder}/cache", "--results", folder], check=True)
    figures = json.loads(Path(folder, "cluster-freight.json").read_text())["figures"]
    equal([figure["peer_name"] for figure in figures], [""] + ["one server"] * 6)


done()
