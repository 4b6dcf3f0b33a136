"""The benchmark of narrow reads, small. usage: bench_narrow.py LEIBRIX FOLDER"""

import json
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal

ROOT = Path(__file__).resolve().parents[3]
PROGRAM, FOLDER = sys.argv[1:3]


def bench(*words):
    flags = ["--binary", PROGRAM, "--scale", "0.01", "--loads", "4", "--results", FOLDER]
    command = [ROOT / "scripts/bench-applications", *flags, *words]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def figures(title, *words):
    result = bench(*words)
    assert result.returncode == 0, result.stdout[-1000:]
    return {figure["name"]: figure for figure in json.loads(Path(FOLDER, f"{title}.json").read_text())["figures"]}


@checked
def mirrors():
    """24 statements on changing mirrors have PostgreSQL's answers, and a figure for both kinds of firm"""
    found = figures("narrow-mirrors-uuid", "--narrow", "mirrors", "--key", "uuid")
    equal(len(found), 2 * 24 + 8)
    assert found["CPU time, whole cost"]["ratio"] > 0


@checked
def datasets():
    """so have some with parameters, on datasets where other firms have ten times the rows"""
    words = "--narrow", "datasets", "--key", "text", "--parameters", "--crowded", "--only", "^(join|each day|optional)$"
    equal(len(figures("narrow-datasets-text-parameters-crowded", *words)), 2 * 3 + 8)


@checked
def refusals():
    """options that would have no effect are refused"""
    for words in ["--crowded"], ["--narrow", "mirrors", "--live"], ["--narrow", "mirrors", "--only", "nothing"]:
        equal(bench(*words).returncode, 2)


done()
