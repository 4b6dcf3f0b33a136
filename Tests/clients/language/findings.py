"""The differences that a walk has found, and those that known_differences.txt allows."""

import re
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from lakes import root

DIFFERENCES = Path(root, "docs/reference/differences.md")
KNOWN = Path(__file__).with_name("known_differences.txt")


def pattern(alternatives):
    """Alternatives are separated by ` ; `, and … stands for any text."""
    return re.compile("|".join(re.escape(one).replace("…", ".*") for one in alternatives.split(" ; ")))


@dataclass
class Known:
    line: str
    kind: str
    frames: re.Pattern
    cases: re.Pattern
    documentation: str


class Findings:
    def __init__(self):
        self.known, self.unknown, self.met, self.compared = [], [], Counter(), Counter()
        documentation = None
        for line in KNOWN.read_text().splitlines():
            if line.startswith("> "):
                documentation = line[2:]
            elif line and not line.startswith("#"):
                kind, frames, cases = line.split(" | ", 2)
                assert kind in ("refused", "internal", "wrong", "type") and documentation, line
                self.known.append(Known(line, kind, pattern(frames), pattern(cases), documentation))

    def note(self, kind, frame, label, sql, expected, got):
        """Counts one comparison, whose `kind` of difference may be None. Returns whether the answers agree."""
        self.compared[frame] += 1
        if not kind:
            return True
        for known in self.known:
            if known.kind == kind and known.frames.fullmatch(frame) and known.cases.fullmatch(label):
                self.met[known.line] += 1
                return False
        self.unknown.append(f"{kind} | {frame} | {label}\n    {sql}\n    expected: {expected}\n    got:      {got}")
        print(self.unknown[-1], flush=True)
        return False

    def undocumented(self):
        page = DIFFERENCES.read_text()
        return sorted({known.documentation for known in self.known if known.documentation not in page})

    def outdated(self):
        """For a walk in the first database, which has no collation."""
        return [one.line for one in self.known if not self.met[one.line] and "collations" not in one.documentation]
