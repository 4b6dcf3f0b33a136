"""The wheel's `leibrix` command. It is apart from the package, whose import loads the whole library."""

import os
import signal
import sys
from pathlib import Path


def main() -> None:
    # Python ignores these, and the program would inherit that.
    for number in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(number, signal.SIG_DFL)
    program = str(Path(__file__).parent / "leibrix/_runtime/bin/leibrix")
    os.execv(program, [program, *sys.argv[1:]])
