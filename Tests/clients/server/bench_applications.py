"""The benchmark `applications`, small, and its comparison of answers. usage: bench_applications.py LEIBRIX FOLDER"""
import datetime
import json
import os
import subprocess
import sys
from decimal import Decimal
from pathlib import Path

from check import checked, done, equal

ROOT = Path(__file__).resolve().parents[3]
PROGRAM, FOLDER = sys.argv[1:3]
# A fact table needs 50,000 rows to be accelerated.
SCALE = "0.025"


def bench(*words):
    flags = ["--binary", PROGRAM, "--scale", SCALE, "--cache", f"{FOLDER}/cache", "--results", f"{FOLDER}/results"]
    command = [ROOT / "scripts/bench-applications", *flags, *words]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def passes(*words):
    result = bench(*words)
    wrong = [line for line in result.stdout.splitlines() if "FAILS" in line or "WRONG" in line]
    assert result.returncode == 0, wrong or result.stdout[-1000:]


sys.path.append(str(ROOT / "benchmarks"))
from applications import instructions  # noqa: E402
from applications.answers import Answer, difference, differs_only_in_ties  # noqa: E402
from applications.report import Figure  # noqa: E402


def answer(*rows):
    return Answer.of(["name", "n"], rows)


@checked
def equal_values():
    """answers are equal whatever their order, their types and the last digits of floats"""
    noon = datetime.datetime(2025, 1, 1, 12, tzinfo=datetime.timezone(datetime.timedelta(hours=12)))
    ours = answer((noon, Decimal("1.50")), ({"b": 1, "a": 2}, 0.1 + 0.2), (None, 2))
    equal(difference(ours, answer((None, 2.0), ('{"a":2,"b":1}', 0.3), (datetime.date(2025, 1, 1), 1.5))), None)


@checked
def other_values():
    """another value, NULL for a value, and a row that is missing or doubled are differences"""
    reference = answer(("a", 10**12), ("b", 0.5))
    for rows in (
        [("a", 10**12 + 1), ("b", 0.5)],
        [("a", 10**12), ("b", 0.50001)],
        [("a", 10**12), ("b", None)],
        [("a", 10**12), ("c", 0.5)],
        [("a", 10**12), ("a", 10**12)],
        [("a", 10**12)],
    ):
        assert difference(answer(*rows), reference), rows


@checked
def ties():
    """under a LIMIT only a row that ties may take another's place"""
    everything = answer(("a", 3), ("b", 2), ("c", 2), ("d", 1))

    def accepts(order, *rows):
        sql = f"SELECT name, n FROM (SELECT * FROM t ORDER BY name) t ORDER BY {order} LIMIT 2"
        return differs_only_in_ties(sql, answer(*rows), answer(("a", 3), ("b", 2)), everything)

    assert accepts("n DESC", ("a", 3), ("c", 2)) and accepts("sum(x, y) DESC", ("a", 3), ("c", 2))
    assert not accepts("2 DESC, name", ("a", 3), ("c", 2))
    assert not accepts("n DESC", ("a", 3), ("d", 1)) and not accepts("n DESC", ("a", 3), ("e", 2))


@checked
def answers():
    """every query of the workloads has DuckDB's answer"""
    if os.environ.get("LEIBRIX_SOAK"):
        return passes("--check")
    passes("--check", "--storage", "datasets", "web", "ssb", "mart", "explore", "grafana", "devops", "iot", "slopes")
    passes("--check", "--storage", "datasets", "erp", "usage", "billing", "desk", "freight", "arcade", "lettings")
    passes("--check", "--storage", "tables", "ssb")
    passes("--check", "--only", "looker", "mart-numeric")


@checked
def measures():
    """a measured run writes a result file with its commit, its machine and ratios to both peers"""
    passes("ssb", "--quick", "--only", "q1", "--storage", "datasets", "--plans")
    result = json.loads(Path(FOLDER, "results/applications-ssb.json").read_text())
    assert result["commit"] and result["machine"]
    means = [figure for figure in result["figures"] if figure["name"].endswith("CPU time, geometric mean")]
    assert len(means) == 2 and all(figure["ratio"] > 0 for figure in means), means
    assert [figure["ratio"] > 0 for figure in result["figures"] if figure["name"].endswith("stored rows")] == [True]


@checked
def whole_cost():
    """page loads are reported with all of the server's CPU time"""
    result = bench("lettings", "--loads", "1", "--only", "warden")
    assert result.returncode == 0, result.stdout
    assert float(result.stdout.rpartition("whole cost ")[2].split()[0]) > 0, result.stdout
    figures = json.loads(Path(FOLDER, "results/whole-cost-lettings.json").read_text())["figures"]
    equal([figure["ratio"] > 0 for figure in figures if "CPU time" in figure["name"]], [True, True])


@checked
def changing_rows():
    """page loads over changing datasets and tables have DuckDB's answers, and the changes are counted apart"""
    passes("usage", "--live", "--parameters", "--loads", "1", "--only", "spend_by_cause", "--scale", "0.01")
    for storage in "datasets", "tables":
        figures = json.loads(Path(FOLDER, f"results/live-usage-{storage}-parameters.json").read_text())["figures"]
        equal([figure["ratio"] > 0 for figure in figures], [True] * 5)


@checked
def small_statements():
    """a seller's page on mirrors has PostgreSQL's answers"""
    passes("--small", "mirrors", "--loads", "2", "--scale", "0.002")
    figures = json.loads(Path(FOLDER, "results/small-mirrors.json").read_text())["figures"]
    equal([figure["ratio"] > 0 for figure in figures], [True] * 11)


@checked
def forms_of_statements():
    """a garage's reports on datasets have PostgreSQL's answers in each form"""
    passes("--small", "datasets", "--forms", "--loads", "1", "--scale", "0.005")
    figures = json.loads(Path(FOLDER, "results/forms-datasets.json").read_text())["figures"]
    equal([figure["ratio"] > 0 for figure in figures], [True] * (3 * 19 + 12))


@checked
def risen_instructions():
    """a count of instructions fails when it is 5% above the recorded one, or has none"""
    recorded = Path(FOLDER, "instructions.json")
    recorded.write_text(json.dumps({"figures": [{"name": "row", "ours": 100}, {"name": "tile", "ours": 1000}]}))
    for name, count, holds in ("row", 50, True), ("row", 104, True), ("row", 106, False), ("other", 1, False):
        counts = [Figure(name, "instructions", count), Figure("tile", "instructions", 1000)]
        equal(instructions.hold(counts, recorded), holds)


@checked
def map_filters():
    """filters on a map's keys are compared with those on flat columns"""
    result = bench("lettings", "--map-filters")
    assert result.returncode == 0 and result.stdout.count("by a column, ratio") == 4, result.stdout


@checked
def live_and_growing():
    """the web page runs on tables that get new hits, and is compared with a tenth of the rows"""
    passes("web", "--quick", "--growth", "--only", "totals|funnel", "--storage", "live-tables", "--scale", "0.01")
    passes("web", "--check", "--storage", "live-tables")
    figures = json.loads(Path(FOLDER, "results/applications-web.json").read_text())["figures"]
    found = {(figure["name"].partition(": ")[2], figure["peer_name"]): figure for figure in figures}
    assert found["new rows a second", ""]["ours"] > 0
    assert found["elapsed time, total", "a tenth of the rows"]["ratio"] > 0


@checked
def spellings():
    """tiles have the same answers with the clock, with parameters and with literals"""
    passes("--spellings", "--loads", "2", "--scale", "0.06")


@checked
def refusals():
    """an unknown workload, shop without a checkout, and a scale out of range are refused"""
    for words, message in (["sbb"], "there is no workload"), (["shop"], "--rtabench"), (["--scale", "0"], "is from"):
        result = bench(*words)
        assert result.returncode == 2 and message in result.stdout.splitlines()[-1], result.stdout


done()
