"""Runs a command, and ends whatever it leaves running. usage: supervisor.py COMMAND...

Orphans become this process's children, so its CPU time includes theirs: that of a killed server's loaders, say.
SIGTERM and SIGINT end the command and all its descendants, and SIGQUIT is passed on. The exit status is the command's.
"""
import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
# A process that waits for a frozen disk cannot be killed.
CLEANUP_SECONDS_MAX = 20


def children() -> list[int]:
    found = []
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):  # It ended meanwhile.
            if int(path.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found.append(int(path.parent.name))
    return found


def end_descendants() -> None:
    deadline = time.monotonic() + CLEANUP_SECONDS_MAX
    with contextlib.suppress(ChildProcessError):  # None is left.
        while time.monotonic() < deadline:
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                for child in children():
                    with contextlib.suppress(OSError):
                        os.kill(child, signal.SIGKILL)
                time.sleep(0.02)


def main() -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    for number in signal.SIGTERM, signal.SIGINT:
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    try:
        command = subprocess.Popen(sys.argv[1:], start_new_session=True)
        signal.signal(signal.SIGQUIT, lambda *_: os.kill(command.pid, signal.SIGQUIT))
        while (ended := os.wait())[0] != command.pid:
            pass
        status = os.waitstatus_to_exitcode(ended[1])
        return status if status >= 0 else 128 - status
    finally:
        for number in signal.SIGTERM, signal.SIGINT, signal.SIGQUIT:
            signal.signal(number, signal.SIG_IGN)
        end_descendants()


if __name__ == "__main__":
    sys.exit(main())
