"""The SELECTs of bi_queries.sql give MySQL 8's names and values, as text rows and as binary rows.

bi_answers.py EXECUTABLE                    compares with the answers recorded in bi_answers.jsonl
bi_answers.py EXECUTABLE MYSQLD [--record]  compares with a running MySQL, and records its answers anew
"""

import datetime as dt
import getpass
import json
import math
import subprocess
import sys
from decimal import Decimal
from pathlib import Path

import mysql.connector
from check import check, done, equal
from deployment import Deployment, eventually
from lakes import duckdb

HERE = Path(__file__).parent
QUERIES = (HERE / "bi_queries.sql").read_text().splitlines()
SALES = """CREATE TABLE sales (id int PRIMARY KEY, customer_id int, region varchar(20), amount decimal(12, 2),
    quantity int, score double precision, paid boolean, sold date, sold_at timestamp)"""
CUSTOMERS = [
    "CREATE TABLE customers (id int PRIMARY KEY, name varchar(40), email varchar(60))",
    """INSERT INTO customers VALUES (1, 'Ana', 'ana@example.com'), (2, 'barbara', 'b.b@mail.example.org'),
    (3, ' Zoë', NULL), (4, 'O''Hara_Co', 'co@example.org'), (5, '100% Cacao', 'x'), (6, 'Carl', 'c@example.net')""",
]


def sale(n):
    at = dt.datetime(2023, 12, 22) + dt.timedelta(days=3 * n, seconds=7919 * n)
    region = ["'north'", "'south'", "'North'", "'east'", "NULL", "'north'", "'south'"][n * n % 11 % 7]
    amount = "NULL" if n % 13 == 0 else Decimal(n * 7925 % 31001) / 100
    return f"({n}, {n % 5 + 1}, {region}, {amount}, {n % 7}, {n % 23 / 4}, {n % 3 > 0}, '{at.date()}', '{at}')"


INSERT = "INSERT INTO sales VALUES " + ", ".join(sale(n) for n in range(1, 126))


def answer(connection, sql, prepared=False):
    """Exact numbers are compared as text, so that their decimals count too."""
    with connection.cursor(prepared=prepared) as cursor:
        cursor.execute(sql)
        rows = [[v if v is None or isinstance(v, float) else str(v) for v in row] for row in cursor.fetchall()]
        is_ordered = "ORDER BY" in sql.rpartition(" FROM ")[2]
        return [list(cursor.column_names), *(rows if is_ordered else sorted(rows, key=str))]


def compare(got, wanted):
    equal(len(got), len(wanted))
    for own, other in zip(got, wanted, strict=True):
        for a, b in zip(own, other, strict=True):
            if not (math.isclose(a, b, rel_tol=1e-12) if isinstance(a, float) and isinstance(b, float) else a == b):
                equal(own, other)
    return True


def mysql_answers(server, mysqld):
    command = [mysqld, "--no-defaults", f"--user={getpass.getuser()}", f"--datadir={server.folder}/mysql"]
    subprocess.run([*command, "--initialize-insecure"], check=True, capture_output=True)
    path = f"{server.folder}/mysql.sock"
    server.spawn(*command, f"--socket={path}", "--skip-networking", "--mysqlx=OFF", "--performance-schema=OFF")
    eventually(lambda: "ready for connections" in server.log())
    connection = mysql.connector.connect(unix_socket=path, user="root", collation="utf8mb4_bin", time_zone="+00:00")
    for sql in "CREATE DATABASE public COLLATE utf8mb4_bin", "USE public", SALES, INSERT, *CUSTOMERS:
        connection.cmd_query(sql)
    return [answer(connection, sql) for sql in QUERIES]


def compare_all(server, answers, kind, prepared):
    connection = mysql.connector.connect(**server.mysql_options())
    # The one difference in form: MySQL's IF leaves an integer as it is in a column with decimals.
    answers[52] = [["-1.00" if value == "-1" else value for value in row] for row in answers[52]]
    for number, (sql, wanted) in enumerate(zip(QUERIES, answers, strict=True), 1):
        check(f"{kind} {number}", lambda sql=sql, wanted=wanted: compare(answer(connection, sql, prepared), wanted))


def main(program, mysqld=None, record=None):
    recorded = HERE / "bi_answers.jsonl"
    with Deployment(program, "serve") as server:
        answers = mysql_answers(server, mysqld) if mysqld else [*map(json.loads, recorded.read_text().splitlines())]
        if record == "--record":
            recorded.write_text("".join(json.dumps(rows, separators=(",", ":")) + "\n" for rows in answers))
        for sql in SALES, INSERT, *CUSTOMERS:
            server.execute(sql)
        compare_all(server, answers, "table, binary rows", prepared=True)
        Path(server.folder, "lake").mkdir()
        duckdb.sql(f"{SALES}; {INSERT}; COPY sales TO '{server.folder}/lake/sales.parquet'")
        server.execute("DROP TABLE sales")
        server.add_dataset("sales")
        compare_all(server, answers, "dataset, text rows", prepared=False)
    done()


if __name__ == "__main__":
    main(*sys.argv[1:])
