"""What `import Leibrix` offers equals the list in public_api.txt, so that no released declaration goes unnoticed.

LEIBRIX_UPDATE=1 writes the list anew. A new release may add lines, and removes none.
"""
import os
import re
from pathlib import Path

from check import checked, done, equal

LIST = Path(__file__).with_suffix(".txt")
APP = Path(__file__).resolve().parents[3] / "Sources" / "App"
EXPORT = re.compile(r"^@_exported public import (.+)", re.MULTILINE)
TYPE = re.compile(r"(?:\w+ )*?(struct|class|enum|protocol|actor|extension) ([\w.]+)")


def signature(lines, first):
    """The declaration up to its body or initial value, on one line."""
    text, depth = "", 0
    for line in lines[first:]:
        for index, character in enumerate(line):
            depth += (character in "([") - (character in ")]")
            if depth == 0 and line.startswith((" {", " = ", "  //"), index):
                return tidy(text)
            text += character
        if depth == 0 and not re.match(r" *(->|throws|async|where|:)", "".join(lines[first + 1 : first + 2])):
            break
        first, text = first + 1, text + " "
    return tidy(text)


def tidy(text):
    return " ".join(text.split()).replace("( ", "(").replace(" )", ")")


def declarations(path):
    lines, enclosing = path.read_text().splitlines(), []
    for number, line in enumerate(lines):
        code = re.sub(r"^(@\w+ )+", "", line.strip())
        if not code or code.startswith(("//", "{")):
            continue
        indent = len(line) - len(line.lstrip())
        enclosing = [scope for scope in enclosing if scope[0] < indent]
        owner = ".".join(name for _, name, _ in enclosing)
        # Cases of a public enum and requirements of a public protocol have no modifier.
        is_implied = enclosing and enclosing[-1][0] + 4 == indent and code.startswith(enclosing[-1][2])
        if is_implied or code.startswith("public ") and not code.startswith("public import"):
            yield f"{owner}: {signature(lines, number)}".lstrip(": ")
        if match := TYPE.match(code):
            implied = {"enum": ("case ",), "protocol": ("func ", "var ")}.get(match[1], ())
            enclosing.append((indent, match[2], implied if code.startswith("public ") else ()))


def offered(app):
    paths = sorted((app / "Leibrix").rglob("*.swift"))
    exports = {name for path in paths for name in EXPORT.findall(path.read_text())}
    own = {name for name in exports if (app / name).is_dir()}
    paths += [path for name in own for path in (app / name).rglob("*.swift")]
    imports = {f"import {name}" for name in exports - own}
    return sorted(imports | {line for path in paths for line in declarations(path)})


found = offered(APP)
if os.environ.get("LEIBRIX_UPDATE"):
    LIST.write_text("\n".join(found) + "\n")


@checked
def nothing_is_missing():
    """every listed declaration is offered"""
    equal(sorted(set(LIST.read_text().splitlines()) - set(found)), [])


@checked
def nothing_is_unlisted():
    """every public declaration is listed"""
    equal(sorted(set(found) - set(LIST.read_text().splitlines())), [])


done()
