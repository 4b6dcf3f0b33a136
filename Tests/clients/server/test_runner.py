"""The manifest and the runner of scripts: no test is lost, and no failure passes.

usage: test_runner.py LEIBRIX FOLDER
"""
import os
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal
from runner import launch, manifest

folder = Path(sys.argv[2])


def shell(text, seconds=120):
    return launch.supervise(["/bin/sh", "-c", text], dict(os.environ), seconds)


@checked
def thirds():
    """the three shares of the second tier have each of its rows once"""
    rows = [row for row in manifest.read() if row.tier == "2"]
    shares = [row.name for part in (1, 2, 3) for row in manifest.share(rows, part, 3)]
    equal(sorted(shares), sorted(row.name for row in rows))


@checked
def specific_rows():
    """a Swift test belongs to its most specific row, and not to one whose name only begins alike"""
    rows = [manifest.parse_row(f"{name} 1 a ? swift") for name in ("T", "T.S", "T.S/f")]
    tests = ["T.Other/f()", "T.S/f(x:)", "T.S/fine()", "T.Suite/f()", "Two.S/f()"]
    equal([getattr(manifest.row_of(test, rows), "name", None) for test in tests], ["T", "T.S/f", "T.S", "T", None])


@checked
def bad_rows():
    """a row with a mistake is refused with its line"""
    good, path = "a.py 1 a ? bash", folder / "bad.txt"
    for row in ["b.py 1 a ?", "b.py 3 a ? bash", "b.py 1 a slow bash", "b.py 1 a ? -", "b.py 1 a ? bash +route", good,
                "b.py 1 a ? bash {port}", "b.py 1 a ? bash {prot}", "b.py 1 a ? bash +needs=x", "T manual a ? swift"]:
        path.write_text(f"{good}\n{row}\n")
        try:
            manifest.read(path)
        except manifest.ManifestError as error:
            assert "bad.txt:2: " in str(error), error
        else:
            raise AssertionError(f"accepted: {row}")


@checked
def unlisted():
    """the lint finds a script without a row, even one that another imports"""
    files = {"listed.py": "import module\nimport both\n", "module.py": "", "both.py": "done()\n", "new.sh": ""}
    (folder / "a").mkdir()
    for name, text in files.items():
        (folder / "a" / name).write_text(text)
    rows = [manifest.parse_row("a/listed.py:short 1 a ? bash")]
    equal(manifest.unlisted_scripts(rows, folder), ["a/both.py", "a/new.sh"])


@checked
def policies():
    """the lint finds a script whose row policy is never checked with users' defaults in the first tier"""
    (clients := folder / "policies").mkdir()
    for name in "abc":
        (clients / f"{name}.py").write_text("CREATE POLICY")
    (clients / "d.py").write_text("SELECT 1")
    lines = [f"{name}.py 2 a ? bash +routes" for name in "abcd"]
    lines += ["b.py:hidden 1 a ? bash +hidden", "c.py:hidden 2 a ? bash +hidden"]
    equal(manifest.policies_without_defaults([manifest.parse_row(line) for line in lines], clients), ["a.py", "c.py"])


@checked
def measurements():
    """a measurement changes its own figure only"""
    path = folder / "times.txt"
    path.write_text("# a.py\na.py  1  a    ?  bash +routes\nb.py  2  a    7  bash\n")
    manifest.record_cpu({"a.py": 12.4}, path)
    equal(path.read_text(), "# a.py\na.py  1  a   12  bash +routes\nb.py  2  a    7  bash\n")


@checked
def verdicts():
    """a script passes only with status 0 and a summary of checks that held"""
    equal(shell("echo 2 passed, 0 failed").failure, None)
    for text in ["true", "echo 2 passed, 1 failed", "echo 0 passed, 0 failed", "echo 2 passed, 0 failed; exit 1",
                 "echo 2 passed, 0 failed; kill -9 $$"]:
        assert shell(text).failure, text
    assert "did not end" in shell("echo 2 passed, 0 failed; sleep 600", seconds=1).failure


@checked
def broken_invariants():
    """a script whose checks all hold fails if one of its processes has logged a broken invariant"""
    outcome = shell('echo "a.cpp:7: rows add up" >> "$LBX_INVARIANT_LOG"; echo 2 passed, 0 failed')
    equal((outcome.failure, outcome.has_broken_invariant), ("an internal check failed", True))
    assert "a.cpp:7: rows add up" in outcome.output, outcome.output


@checked
def false_results():
    """a check fails on a false result of any type, and a lambda also without one; a function may only assert"""
    program = "from check import check, done\ndef asserts(): assert 1\ncheck('a', {})\ndone()"
    verdicts = {f"lambda: {result}": 1 for result in ("False", "0", "[]", "str()", "None")}
    for function, status in (verdicts | {"lambda: [0]": 0, "asserts": 0}).items():
        command = [sys.executable, "-c", program.format(function)]
        ended = subprocess.run(command, cwd=Path(__file__).parent.parent / "support", capture_output=True, text=True)
        equal((function, ended.stdout.splitlines()[-1]), (function, f"{1 - status} passed, {status} failed"))


@checked
def leftovers():
    """what a script leaves running is ended, also in a session of its own"""
    left = int(shell("setsid sleep 600 & echo $!").output)
    assert not os.path.exists(f"/proc/{left}")


done()
