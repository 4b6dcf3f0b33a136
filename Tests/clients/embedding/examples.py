"""The programs of Examples/, compiled as a package that depends on this one, and run. usage: examples.py LEIBRIX FOLDER

SwiftPM plans their build in an empty folder, so they get the flags that any other package would, and none of ours. Only
their own commands of that plan run, against the modules and objects that are beside LEIBRIX. The module cache is new: a
module that our own build had cached would hide a missing include path.
"""
import json
import os
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

from check import check, done

ROOT = Path(__file__).resolve().parents[3]
built, scratch = Path(sys.argv[1]).resolve().parent, Path(sys.argv[2]).resolve() / "build"
# What each program must print.
PROGRAMS = {
    "Trades": "all so far:",
    "FraudDetection": "ALERT",
    "IoT": "windows closed",
    "CustomConnector": "the journal keeps its guarantees",
}
environment = {name: value for name, value in os.environ.items() if name != "LEIBRIX_ONLY"}


def run(*command):
    result = subprocess.run(command, cwd=scratch.parent, env=environment, capture_output=True, text=True)
    assert result.returncode == 0, f"{command[0]}: {result.returncode}: {(result.stdout + result.stderr)[-3000:]}"
    return result.stdout


# SwiftPM has no command that only plans, so it builds a small C target.
run("swift", "build", "--package-path", ROOT / "Examples", "--scratch-path", scratch, "--target", "CPacking")
products = (scratch / "debug").resolve()
commands = {}
for block in re.split(r'^  ".*":\n', (scratch / "debug.yaml").read_text(), flags=re.MULTILINE):
    lists = re.findall(r"^    (inputs|outputs|args): (\[.*\])$", block, re.MULTILINE)
    command = {name: json.loads(value) for name, value in lists}
    commands.update(dict.fromkeys(command.get("outputs", []), command))


def make(output, program):
    """Runs the program's own commands, and links to what was built of the library."""
    path = Path(output)
    if path.exists() or not path.is_relative_to(products):
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    relative, command = path.relative_to(products), commands[output]
    # Paths are Modules/TARGET.swiftmodule, TARGET.build/…, PRODUCT.product/… and PRODUCT.
    is_own = re.match(rf"(Modules/)?{program}(\.|$)", str(relative))
    # A module is wrapped as an object only once something links it.
    if not is_own and ((built / relative).exists() or "-modulewrap" not in command.get("args", [])):
        assert (built / relative).exists(), f"{built / relative} is not built: run make check T=embedding/examples.py"
        path.symlink_to(built / relative)
    elif "args" not in command:
        # A list of sources or objects. The first input names its kind.
        path.write_text("".join(f"{name}\n" for name in command["inputs"][1:]))
    else:
        for needed in command["inputs"]:
            make(needed, program)
        run(*command["args"])


def works(program):
    make(str(products / program), program)
    printed = run(products / program)
    assert PROGRAMS[program] in printed, printed


# The compiler also reads the modules that the imported ones import.
(products / "Modules").mkdir(exist_ok=True)
for module in built.glob("Modules/*.swiftmodule"):
    if module.stem not in PROGRAMS:
        (products / "Modules" / module.name).symlink_to(module)
for name in sorted(path.name for path in (ROOT / "Examples/Sources").iterdir()):
    check(f"{name} compiles, links and runs", partial(works, name))
done()
