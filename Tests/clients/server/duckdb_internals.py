"""Lint refuses a use of DuckDB's internals that their page does not list. usage: duckdb_internals.py LEIBRIX FOLDER"""

import subprocess
import sys
from pathlib import Path

from check import check, checked, done, equal

ROOT, folder = Path(__file__).resolve().parents[3], Path(sys.argv[2])
MEMBER = "template struct Reveal<Depth,\n    &Binder::depth>;"
USES = {
    "Binder::depth": MEMBER,
    "Catalog::Alter": "void duckdb::Catalog::Alter(int how) {\n}",
    "Glob": "namespace duckdb {\nbool Glob(int text,\n          int pattern) {\n}\n} // namespace duckdb",
    "Hidden": "namespace duckdb {\nstruct Hidden {\n\tint first;\n};\n} // namespace duckdb",
    "SortPrefix": "struct SortPrefix : GlobalSinkState {};\nauto &sort = reinterpret_cast<SortPrefix &>(state);",
    "access control": "#define private public",
}


def lint(root):
    result = subprocess.run([ROOT / "scripts/duckdb-internals", root], capture_output=True, text=True)
    equal(result.returncode, int(bool(result.stderr)))
    return result.stderr


def lint_of(source, page=""):
    files = {"Sources/own.cpp": source, "docs/contributing/internals/duckdb.md": page, "Tests/own.py": ""}
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
    return lint(folder)


check("the page lists what the sources use", lambda: equal(lint(ROOT), ""))
for name, source in USES.items():
    check(f"{name} is refused", lambda: f"own.cpp: {name} is" in lint_of(source))


@checked
def rows():
    """a row needs its use and its test"""
    page = "## Private members\n| `Binder::depth` | `own.cpp` | why | `own.py` |"
    equal(lint_of(MEMBER, page), "")
    assert "no longer has" in lint_of("", page)
    assert "does not exist" in lint_of(MEMBER, page.replace("own.py", "gone.py"))


done()
