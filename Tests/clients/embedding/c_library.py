"""libleibrix.so from C: its exports, its functions and the example.

  c_library.py LIBRARY INCLUDE_FOLDER FOLDER
"""
import re
import subprocess
import sys
from pathlib import Path

from check import checked, done, equal

library, include, folder = (Path(argument).resolve() for argument in sys.argv[1:])
here = Path(__file__).resolve().parent
folder.mkdir(parents=True, exist_ok=True)
if library.name != "libleibrix.so":
    # A build folder does not have it under its soname.
    (folder / "libleibrix.so").symlink_to(library)
    library = folder / "libleibrix.so"


def output(*command: object) -> str:
    result = subprocess.run(list(map(str, command)), cwd=folder, capture_output=True, text=True, timeout=300)
    assert result.returncode == 0, f"status {result.returncode}: {result.stderr}"
    return result.stdout


def run(source: Path) -> str:
    output("cc", "-std=c99", "-Wall", "-Wextra", "-pedantic", "-Werror", f"-I{include}", source, "-o", source.stem,
           f"-L{library.parent}", f"-Wl,-rpath,{library.parent}", "-lleibrix")
    return output(folder / source.stem)


@checked
def _() -> None:
    """libleibrix.so exports the functions of leibrix.h, and nothing else"""
    declared = set(re.findall(r"(leibrix_\w+)\(", (include / "leibrix.h").read_text()))
    equal(set(output("nm", "-Dg", "--defined-only", "-j", library).split()) ^ declared, set())


@checked
def _() -> None:
    """the C API: handles, errors, Arrow, writers and callbacks"""
    equal(run(here / "c_api.c"), "")


@checked
def _() -> None:
    """a database that is open at exit is stopped before earlier exit handlers run"""
    equal(run(here / "exit_while_open.c"), "stopped\n")


@checked
def _() -> None:
    """the C example"""
    equal(sorted(run(here.parents[2] / "Examples/c/trades.c").splitlines()), ["ACME 30.75", "BOLT 7.00"])


done()
