"""No source writes `nil` for a JSON or a Value. nil_literals.py LEIBRIX FOLDER

Both types take `nil` as their NULL, which the library's users rely on. So `x ? nil : y` is `.some(.null)` where an
optional was meant. Only the compiler knows an expression's type, so this reads its objects: each such literal calls
the type's initializer. Write `.null`, or `JSON?.none`.
"""

import pathlib
import re
import sys

from check import checked, done, equal

SOURCES = pathlib.Path(__file__).resolve().parents[3] / "Sources"
BUILD = pathlib.Path(sys.argv[1]).resolve().parent
INITIALIZER = re.compile(rb"\$s(4Base4JSON|8Columnar5Value)O10nilLiteral")
DEFINING = {"Base": "JSON", "Columnar": "Value"}


@checked
def _():
    """only the files that define the initializers have them"""
    found = set()
    for target in SOURCES.glob("*/*"):
        for source in target.rglob("*.swift"):
            built = BUILD / f"{target.name}.build" / f"{source.name}.o"
            if built.exists() and INITIALIZER.search(built.read_bytes()):
                found.add((target.name, source.stem))
    equal(found, set(DEFINING.items()))


@checked
def _():
    """their own targets, where the call would be inlined, have no conditional with nil beside those types"""
    conditional = re.compile(r"\? nil :|\?.* : nil\b|\{ nil \}")
    for target in DEFINING:
        for source in SOURCES.glob(f"*/{target}/**/*.swift"):
            text = source.read_text()
            lines = [line.strip() for line in text.splitlines() if conditional.search(line)]
            if re.search(r"\b(JSON|Value)\b", text):
                equal([line for line in lines if "indent: indent ? 0 : nil" not in line], [])


done()
