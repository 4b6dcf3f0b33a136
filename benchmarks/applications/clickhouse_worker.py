"""The other end of `peers.ClickHouse`: statements as JSON on standard input, outcomes on standard output."""

import json
import sys
import tempfile

from chdb.session import Session

from .timing import timed_in_process


def outcome(session: Session, sql: str) -> tuple[float, float, int] | str:
    try:
        timing, result = timed_in_process(lambda: session.query(sql, "TabSeparated"))
    except RuntimeError as error:
        return str(error).splitlines()[0][:200]
    return timing.elapsed_ms, timing.cpu_ms, result.bytes().count(b"\n")


def main() -> None:
    work = json.load(sys.stdin)
    with tempfile.TemporaryDirectory(prefix="leibrix-bench-") as folder:
        session = Session(folder)
        for sql in "CREATE DATABASE bench", "USE bench", *work["setup"]:
            session.query(sql)
        print(json.dumps([outcome(session, sql) for sql in work["queries"]]))
        session.close()


if __name__ == "__main__":
    main()
