"""Mirrors a PostgreSQL table by change data capture, and prints the revenue by status whenever it changes.

The server needs wal_level = logical, a user that may replicate, and this table:

  CREATE TABLE orders (id bigint PRIMARY KEY, status text, amount numeric(12, 2));

  PGHOST=… PGPORT=… PGDATABASE=… PGUSER=… PGPASSWORD=… python revenue.py DIRECTORY

A later run on the same directory resumes where this one stopped. Until DROP MIRROR orders CASCADE, the mirror's
replication slot makes PostgreSQL keep its log.
"""

import contextlib
import os
import sys

import leibrix


def setting(name: str, default: str) -> str:
    """An environment variable as an SQL literal."""
    return "'" + os.environ.get(name, default).replace("'", "''") + "'"


with leibrix.open(sys.argv[1]) as db, contextlib.suppress(KeyboardInterrupt):
    db.execute(f"""
        CREATE CATALOG IF NOT EXISTS shop WITH (
            type = 'postgres', host = {setting("PGHOST", "127.0.0.1")}, port = {int(os.environ.get("PGPORT", 5432))},
            database = {setting("PGDATABASE", "postgres")}, user = {setting("PGUSER", "postgres")},
            password = {setting("PGPASSWORD", "")});
        CREATE MIRROR IF NOT EXISTS orders FROM shop.public.orders;
        CREATE MATERIALIZED VIEW IF NOT EXISTS revenue AS
            SELECT status, sum(amount) AS total FROM orders GROUP BY status
    """)
    with db.subscribe("revenue") as changes:
        while changes.active:
            rows = db.query("SELECT status, total FROM revenue ORDER BY status").to_tuples()
            print(", ".join(f"{status} {total}" for status, total in rows), flush=True)
            next(changes, None)
