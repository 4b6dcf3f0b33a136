"""The CDC example against a real PostgreSQL. usage: cdc_example.py PYTHON_WITH_LEIBRIX FOLDER"""
import contextlib
import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

from check import done, equal
from peers import FOLDER, PROGRAM, Postgres, checked, eventually, running

EXAMPLE = Path(__file__).resolve().parents[3] / "Examples/cdc/revenue.py"
output = Path(FOLDER, "output")
# A shell's background job ignores Ctrl-C, and the example would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)


@contextlib.contextmanager
def example() -> Iterator[None]:
    server = {"PGHOST": "127.0.0.1", "PGPORT": str(postgres.port), "PGUSER": "postgres", "PGDATABASE": "postgres"}
    with output.open("w") as file:
        process = subprocess.Popen([PROGRAM, "-B", EXAMPLE, "data"], cwd=FOLDER, env=os.environ | server, stdout=file)
    try:
        yield
        process.send_signal(signal.SIGINT)
        equal(process.wait(60), 0)
    finally:
        process.kill()


def prints(line: str) -> None:
    eventually(lambda: output.read_text().splitlines()[-1:], [line])


with running:
    postgres = Postgres()
    postgres.execute("""CREATE TABLE orders (id bigint PRIMARY KEY, status text, amount numeric(12, 2));
        INSERT INTO orders VALUES (1, 'new', 10), (2, 'new', 5)""")

    @checked
    def follows() -> None:
        """the CDC example follows PostgreSQL, and catches up after a restart"""
        with example():
            prints("new 15.00")
            postgres.execute("UPDATE orders SET status = 'paid' WHERE id = 1")
            prints("new 5.00, paid 10.00")
        postgres.execute("DELETE FROM orders WHERE id = 2")
        with example():
            prints("paid 10.00")

done()
