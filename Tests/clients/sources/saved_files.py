"""One table as people save it, through COPY, POST /sources/NAME and FROM FILES: the rows of the clean file, or a message that names the cause.

  saved_files.py LEIBRIX FOLDER
"""
import datetime as dt
import http.client
import itertools
import os
import sys

from own_server import Server

import psycopg
import waiting
from answers import rows
from check import check, done, equal

program, folder = sys.argv[1:]
COLUMNS = "(id int, name text, price double precision, day date)"
CLEAN = "id,name,price,day\n1,Zoë,1234.5,2024-01-31\n2,Bo,-0.25,2024-02-01\n"
ROWS = [(1, "Zoë", 1234.5, dt.date(2024, 1, 31)), (2, "Bo", -0.25, dt.date(2024, 2, 1))]
GERMAN = CLEAN.replace(",", ";").replace(".", ",")
FORMS = {
    "a byte-order mark": CLEAN.encode("utf-8-sig"), "UTF-16": CLEAN.encode("utf-16"), "CR": CLEAN.replace("\n", "\r"), "CRLF": CLEAN.replace("\n", "\r\n"),
    "blanks behind commas": CLEAN.replace(",", ", "), "semicolons and decimal commas": GERMAN, "a title": "Sales\nExported today\n\n" + CLEAN,
    "a title and empty cells": "Sales;;;\n;;;\n" + GERMAN + ";;;\n", "empty rows": CLEAN.replace("\n", "\n\n"),
    "text behind a closing quote": CLEAN.replace("Bo", '"B"o'),
    "other dates": CLEAN.replace("2024-01-31", "31 Jan 2024").replace("2024-02-01", "2024/02/01"),
}
FAULTS = {
    "an unnamed code page": (CLEAN.encode("cp1252"), "UTF"), "a date of two meanings": (CLEAN.replace("2024-02-01", "01/02/2024"), "01/02/2024"),
    "an unknown column": ("id,price,nme,day\n1,2,a,\n", "nme"), "a misspelt name in its place": (CLEAN.replace("name", "nme"), "nme"),
}
numbers = itertools.count()


def until(sql):
    return waiting.until(lambda: rows(server, sql), pause=0.02, failure=lambda: f"no row came of {sql}")


def copied(data, encoding):
    connection, warnings = server.connect(), []
    connection.add_notice_handler(lambda notice: warnings.append(notice.message_primary))
    try:
        with connection, connection.cursor().copy(f"COPY t FROM STDIN (FORMAT csv, HEADER{f', ENCODING {encoding!r}' if encoding else ''})") as copy:
            copy.write(data)
    except psycopg.Error as error:
        return str(error)
    rows = server.execute("DELETE FROM t RETURNING *").fetchall()
    return " ".join(warnings) or sorted(rows)


def posted(data, encoding, kind="text/csv"):
    connection = http.client.HTTPConnection("127.0.0.1", server.http_port)
    connection.request("POST", "/sources/t", data, {"Content-Type": kind + (f"; charset={encoding}" if encoding else "")})
    answer = connection.getresponse()
    return sorted(server.execute("DELETE FROM t RETURNING *")) if answer.status == 202 else answer.read().decode()


def source(name, options):
    server.execute(f"CREATE SOURCE {name} {COLUMNS} FROM FILES (path = '{folder}/{name}', poll_interval = '10 ms', {options}) FORMAT CSV")
    server.execute(f"CREATE MATERIALIZED VIEW of_{name} AS SELECT * FROM {name}")


def followed(data, encoding):
    name = f"s{next(numbers)}"
    open(f"{folder}/{name}", "wb").write(data)
    source(name, "follow = false, wait_for_readers = 1" + (f", encoding = '{encoding}'" if encoding else ""))
    [(error,)] = until(f"SELECT error FROM leibrix.sources WHERE source = '{name}' AND state IN ('ENDED', 'FAILED')")
    return error or until(f"SELECT * FROM of_{name} ORDER BY id")


def each_way(data, encoding=None):
    return [way(data if isinstance(data, bytes) else data.encode(), encoding) for way in (copied, posted, followed)]


def a_folder_that_comes_later():
    source("later", "follow = true")
    os.mkdir(f"{folder}/new")
    for name, text in (("a.csv", GERMAN), ("b.csv", "id,nme\n1,a\n"), ("c.csv", CLEAN)):
        open(f"{folder}/new/{name}", "w").write(text)
    os.rename(f"{folder}/new", f"{folder}/later")
    until("SELECT count(*) FROM of_later HAVING count(*) = 4")
    until("SELECT 1 FROM leibrix.sources WHERE source = 'later' AND error LIKE '%b.csv%'")


def a_view_that_comes_later():
    connection, notices = server.connect(), []
    connection.add_notice_handler(lambda notice: notices.append(notice.message_primary))
    connection.execute("CREATE MATERIALIZED VIEW second AS SELECT * FROM later")
    return equal(["has read 4 rows" in notice for notice in notices], [True])


with Server(program, folder) as server:
    server.execute(f"CREATE TABLE t {COLUMNS}")
    for label, form in FORMS.items():
        check(label, lambda: equal(each_way(form), [ROWS] * 3))
    check("a named code page", lambda: equal(each_way(CLEAN.encode("cp1252"), "windows-1252"), [ROWS] * 3))
    for label, (form, word) in FAULTS.items():
        check(f"{label} is named with its line", lambda: equal([said for said in each_way(form) if word not in said or "line " not in said], []))
    check("a row of empty cells is named by COPY", lambda: "line 4 " in copied((CLEAN + ",,,\n").encode(), None))
    check("a misspelt key is named", lambda: "nme" in posted(b'{"id": 1, "nme": "a"}', None, "application/x-ndjson"))
    check("other dates in JSON", lambda: equal(posted(b'{"id": 2, "name": "Bo", "price": -0.25, "day": "1 Feb 2024"}', None, "application/x-ndjson"), ROWS[1:]))
    check("a folder made later is read, past a file that does not fit", a_folder_that_comes_later)
    check("a view made later is told what it lacks", a_view_that_comes_later)
done()
