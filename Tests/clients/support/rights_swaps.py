"""Transactions that replace a reader's rights by others, while she reads without pause."""
import collections
import threading
from concurrent.futures import ThreadPoolExecutor

import psycopg

SALES = "SELECT * FROM (VALUES (1, 'retail'), (2, 'trade'), (3, 'secret')) v(id, unit)"
SETUP = """CREATE ROLE clerks; CREATE ROLE traders; CREATE USER rita PASSWORD 'p' IN ROLE clerks;
    CREATE DATASET sales FROM lake.sales WITH (dialect = 'postgres');
    CREATE DATASET costs FROM lake.sales WITH (dialect = 'postgres');
    REVOKE ALL ON sales, costs FROM PUBLIC; GRANT SELECT ON sales, costs TO clerks, traders;
    CREATE POLICY open ON sales USING (true); CREATE POLICY open ON costs USING (true);
    CREATE POLICY own ON sales AS RESTRICTIVE TO clerks USING (id = 1);
    CREATE POLICY own ON costs AS RESTRICTIVE TO clerks USING (id = 1);
    REFRESH DATASET sales; REFRESH DATASET costs"""
READ = "SELECT (SELECT sum(id) FROM sales)::int, (SELECT sum(id) FROM costs)::int"


def policies(row: int) -> list[str]:
    """Between the statements a dataset is open, and the two datasets differ."""
    create = "CREATE POLICY own ON {} AS RESTRICTIVE TO clerks USING (id = {})"
    return [sql for name in ("sales", "costs") for sql in (f"DROP POLICY own ON {name}", create.format(name, row))]


def roles(row: int) -> list[str]:
    """Between the statements she has no grant, and then no restriction."""
    old, new = ("clerks", "traders") if row == 2 else ("traders", "clerks")
    moved = [f"ALTER POLICY own ON {name} TO {new} USING (id = {row})" for name in ("sales", "costs")]
    return [f"REVOKE {old} FROM rita", f"GRANT {new} TO rita", *moved]


VIEW = "CREATE VIEW seen AS SELECT id FROM sales; GRANT SELECT ON seen TO rita"
READ_VIEW = "SELECT sum(id)::int, sum(id)::int FROM seen"


def views(row: int) -> list[str]:
    """The condition moves between a view and a policy, which are in two stores. Half of it shows all rows or none."""
    in_view, in_policy = ("id = 2", "true") if row == 2 else ("true", "id = 1")
    replaced = f"CREATE OR REPLACE VIEW seen AS SELECT id FROM sales WHERE {in_view}"
    return [replaced, f"ALTER POLICY own ON sales USING ({in_policy})"]


def block(link: psycopg.Connection, statements: list[str]) -> None:
    with link.transaction():
        for sql in statements:
            link.execute(sql)


def message(link: psycopg.Connection, statements: list[str]) -> None:
    link.execute("; ".join(statements))


def pipeline(link: psycopg.Connection, statements: list[str]) -> None:
    with link.pipeline():
        for sql in statements:
            link.execute(sql)


def answers(readers: list[psycopg.Connection], change, sql: str = READ) -> set:
    """All answers and error codes that the readers get while `change` runs, and once before and after."""
    seen, stop, begun = collections.Counter(), threading.Event(), threading.Barrier(len(readers) + 1)

    def read(reader: psycopg.Connection) -> None:
        try:
            seen[reader.execute(sql).fetchone()] += 1
        except psycopg.Error as error:
            seen[error.sqlstate] += 1

    def watch(reader: psycopg.Connection) -> None:
        read(reader)
        begun.wait()
        while not stop.is_set():
            read(reader)
        read(reader)

    with ThreadPoolExecutor(len(readers)) as pool:
        watches = [pool.submit(watch, reader) for reader in readers]
        try:
            begun.wait()
            change()
        finally:
            stop.set()
        for one in watches:
            one.result()
    return set(seen)


def swaps(link: psycopg.Connection, send, statements, rounds: int):
    """A change that ends where it began."""
    return lambda: [send(link, statements(row)) for _ in range(rounds) for row in (2, 1)]


def only_whole_states(seen: set) -> bool:
    assert seen <= {(1, 1), (2, 2)}, seen
    return True
