"""Benchmarks of two executables in turns: is any figure of this one worse than 0.97 of the earlier one's? Each has the best of its runs.

usage: bench_turns.py EXECUTABLE EARLIER FOLDER TURNS NAME...
"""
import json
import pathlib
import subprocess
import sys

from check import allow_earlier_releases, check, done

LEAST = 0.97


def figures(executable, folder, name):
    """Those of one run, as speeds: more is better."""
    results = folder / "results"
    # A missed bound ends it with a status, and its figures are there all the same.
    subprocess.run([executable, "bench", name, "--rounds", "1", "--cache", folder / "cache", "--results", results], stdout=subprocess.DEVNULL)
    found = {}
    for path in results.glob("*.json"):
        for figure in json.loads(path.read_text())["figures"]:
            is_rate = any(mark in figure["unit"] for mark in ("/s", "tp", "/min"))
            if figure["ours"] > 0 and (is_rate or figure["unit"] in ("s", "ms", "us", "ns")):
                found[figure["name"]] = (figure["ours"] if is_rate else 1 / figure["ours"], f"{figure['ours']:.4g} {figure['unit']}")
        path.unlink()
    return found


def main():
    now, earlier, folder, turns, *names = sys.argv[1:]
    allow_earlier_releases()
    for name in names:
        best = {now: {}, earlier: {}}
        for executable in [earlier, now] * int(turns):
            for figure, speed in figures(executable, pathlib.Path(folder), name).items():
                best[executable][figure] = max(best[executable].get(figure, speed), speed)
        check(f"{name} has figures of both", lambda: bool(best[now].keys() & best[earlier].keys()))
        for figure, (speed, shown) in best[now].items():
            if figure in best[earlier]:
                ratio = speed / best[earlier][figure][0]
                check(f"{name}, {figure}: {shown}, earlier {best[earlier][figure][1]}: {ratio:.2f}", lambda: ratio >= LEAST)
    done()


main()
