"""The file to which the product appends each internal check that fails. Naming one also turns the costly checks on."""
import contextlib
import os
import tempfile
from collections import Counter
from collections.abc import Iterator
from typing import BinaryIO

VARIABLE = "LBX_INVARIANT_LOG"


class InvariantLog:
    def __init__(self, file: BinaryIO) -> None:
        self.file = file
        self.environment = {VARIABLE: file.name}

    def take_failures(self) -> list[str]:
        """The checks that have failed since the last call, each once."""
        counts = Counter(self.file.read().decode(errors="replace").splitlines())
        return [line if count == 1 else f"{line} ({count} times)" for line, count in counts.items()]


@contextlib.contextmanager
def invariant_log() -> Iterator[InvariantLog]:
    # Tenants may run as other users, whom Linux does not let append to a file directly in /tmp.
    with tempfile.TemporaryDirectory(prefix="leibrix-invariants-") as folder, open(f"{folder}/log", "w+b", 0) as file:
        os.chmod(folder, 0o755)
        os.chmod(file.name, 0o666)
        yield InvariantLog(file)


def describe(failures: list[str]) -> str:
    return "".join(f"\nFAIL broken invariant at {failure}\n" for failure in failures)
