"""Values at and beyond the edges of their types, as parameters in text and binary and as rows of COPY. Whatever the answer is, it is one: the server
goes on, no error is an internal one, and what was stored is read again. Every way to store a value stores the same one.

usage: tables_values.py PORT [EVERY]    only one changed value in EVERY is tried; 1 tries all
"""
import re
import sys
from functools import partial

from check import check, done, equal
from psycopg import pq

SAMPLES = {
    "int2": ["12"], "int8": ["12"], "real": ["1.5e2"], "numeric": ["12.50e1"], "numeric(5,2)": ["1.005e0"], "numeric(38,2)": ["1.5"], "hugeint": ["12"],
    "numeric(5,2)[]": ["{2,1.005}", "{1.5,100.25}", "{1000}"], "numeric[]": ["{1.5,2}"], "int[]": ["{{1,2},{3,4}}", "[1:2]={1,2}"], "bool": ["t"],
    "date": ["2024-02-29", "0001-01-01 BC"], "time": ["10:20:30.5"], "time(0)": ["23:59:59.6"], "timetz": ["10:20:30.5+01:30"],
    "timestamp": ["2024-02-29 10:20:30.5"], "timestamp(0)": ["2024-02-29 10:20:30.5"], "timestamptz": ["2024-02-29 10:20:30.5-08:00:15"],
    "timestamptz[]": ['{"2024-02-29 10:20:30+01"}'], "interval": ["1 year 2 mons 3 days 04:05:06.5", "P1Y2M3DT4H5M6.5S"], "interval minute": ["3 days 04:05:06"],
    "uuid": ["00000000-0000-0000-0000-000000000001"], "bytea": ["\\x0102", "\\101"], "bit(3)": ["101", "10"], "varbit": ["101"], "varchar(3)": ["123"],
    "json": ['{"a": 1e2}', "{a}"], "jsonb": ['{"a": [1.5e2, "\\u0041"]}'], "jsonb[]": ['{"{\\"b\\": 1, \\"a\\": 2}"}'], "inet": ["1.2.3.4/8", "1:2::3/64"],
    "macaddr": ["01:02:03:04:05:06"], "int4range": ["[1,3]"], "daterange": ["[2024-01-01,2024-02-01]"], "tstzrange": ['["2024-01-01 10:00+01",)'],
    "numrange": ["[1.5,2]"], "int8multirange": ["{[1,3],[7,9)}"], "hstore": ["1=>2"], "pair": ['(1.005,"{""b"":1,""a"":2}",2024-01-01)'], "pair[]": ['{"(1.5,,)","(100.25,,)"}'],
}
NUMBERS = ["0", "60", "-1", "294277", "5874898", "2147483648", "-2147483648", str(2**63 - 1), str(-(2**63)), str(2**127 + 1), "9" * 38, "0." + "0" * 37 + "1", ""]
WRITES = ["INSERT INTO t VALUES (1, $1)", "UPDATE t SET v = $1 WHERE id = 0", "UPDATE t SET v = $1 WHERE id + 0 = 0"]

connection = pq.PGconn.connect(f"host=127.0.0.1 port={sys.argv[1]} user=admin dbname=leibrix".encode())
connection.notice_handler = lambda _: None
every = int(sys.argv[2]) if len(sys.argv) > 2 else 23


def answer(result, what):
    """Its first value; an error's SQLSTATE."""
    if result.status != pq.ExecStatus.FATAL_ERROR:
        return result.get_value(0, 0) if result.ntuples else None
    state = (result.error_field(pq.DiagnosticField.SQLSTATE) or b"XX").decode()
    assert not state.startswith("XX"), f"{what}: {result.error_message}"
    return state


def run(sql, value=None, binary=False, results=0):
    given = {} if value is None else {"param_formats": [int(binary)]}
    return answer(connection.exec_params(sql.encode(), [] if value is None else [value], result_format=results, **given), (sql, value))


def copy(value, binary):
    started = connection.exec_(b"COPY t FROM STDIN" + b" (FORMAT binary)" * binary)
    equal(started.status, pq.ExecStatus.COPY_IN)
    row = b"PGCOPY\n\xff\r\n\0" + bytes(8) + b"\0\2\0\0\0\4\0\0\0\1" + len(value).to_bytes(4, "big") + value + b"\xff\xff"
    connection.put_copy_data(row if binary else b"1\t" + value.replace(b"\\", b"\\\\") + b"\n")
    connection.put_copy_end()
    result = connection.get_result()
    connection.get_result()
    return answer(result, ("COPY", value))


def stored(value, binary):
    """What each way makes of it; None where it is refused."""
    found = []
    for write in WRITES + [None]:
        run("BEGIN")
        failure = run(write, value, binary) if write else copy(value, binary)
        read = f"SELECT v FROM t WHERE id = {0 if write and write.startswith('UPDATE') else 1}"
        found.append(None if failure else [run(read), run(read, results=1), run(read.replace("v", "v::text", 1))][0])
        run("ROLLBACK")
    run("SELECT count(*) FROM t WHERE v = $1", value, binary)
    return found


def changed_texts(text):
    for digits in re.finditer(r"\d+", text):
        yield from ((text[:digits.start()] + number + text[digits.end():]).encode() for number in NUMBERS)
    yield from (text[:end].encode() for end in range(len(text)))


def changed_bytes(whole):
    for width in (2, 4, 8):
        for at in range(0, len(whole) - width + 1, min(width, 4)):
            for first, rest in ((0x7F, 0xFF), (0x80, 0), (0xFF, 0xFF), (0, 0)):
                for last in {rest, rest ^ 1}:
                    yield whole[:at] + bytes([first] + [rest] * (width - 2) + [last]) + whole[at + width:]
    yield from (whole[:end] for end in range(len(whole)))


def values_of(name):
    run("DROP TABLE IF EXISTS t")
    equal(run(f"CREATE TABLE t (id int PRIMARY KEY, v {name})"), None)
    run("INSERT INTO t VALUES (0, NULL)")
    for text in SAMPLES[name]:
        run("BEGIN")
        is_refused = run(f"INSERT INTO t VALUES (1, '{text}')")
        written, whole = (None, None) if is_refused else (run("SELECT v FROM t WHERE id = 1", results=form) for form in (0, 1))
        run("ROLLBACK")
        if written:
            yield text.encode(), False, written
            yield whole, True, written
        changed = [(value, False) for value in changed_texts(text)] + [(value, True) for value in changed_bytes(whole or b"")]
        yield from ((value, binary, None) for value, binary in [(text.encode(), False)] + changed[::every])


def try_type(name):
    for value, binary, wanted in values_of(name):
        found = set(stored(value, binary))
        assert found == {wanted} if wanted else len(found - {None}) <= 1, f"{value} is stored as {found}"


run("DROP SCHEMA IF EXISTS edges CASCADE")
run("CREATE SCHEMA edges")
run("SET search_path = edges")
run("SET TimeZone = 'Asia/Tokyo'")
run("CREATE TYPE pair AS (n numeric(5,2), j jsonb, d date)")
if __name__ == "__main__":
    for name in SAMPLES:
        check(name, partial(try_type, name))
    done()
