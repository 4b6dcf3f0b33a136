"""CSV and JSON as people save them, in a catalog of files: the clean file's rows, or a message with line and cause.

  text_files.py LEIBRIX FOLDER
"""
import datetime as dt
import gzip
import json
import sys
from decimal import Decimal
from functools import partial

from check import check, checked, done, equal
from imports import catalog, count, load, numbers, refused, rows, write
from own_server import Server

import zstandard

program, folder = sys.argv[1:]
CLEAN = "id,name,price,day\n1,Zoë €,1234.5,2024-01-31\n2,Bo,-0.25,2024-02-01\n"
NAMES = ["id", "name", "price", "day"]
ROWS = [(1, "Zoë €", Decimal("1234.50"), dt.date(2024, 1, 31)), (2, "Bo", Decimal("-0.25"), dt.date(2024, 2, 1))]
GERMAN = CLEAN.replace(",", ";").replace(".", ",")
RECORDS = [dict(zip(NAMES, row[:2] + (float(row[2]), str(row[3])), strict=True)) for row in ROWS]
LINES = "".join(json.dumps(record, ensure_ascii=False) + "\n" for record in RECORDS)


def dated(first, second, text=CLEAN):
    return text.replace("2024-01-31", first).replace("2024-02-01", second)


FORMS = {
    "clean.csv": CLEAN, "bom.csv": CLEAN.encode("utf-8-sig"), "utf16.tsv": CLEAN.replace(",", "\t").encode("utf-16"),
    "cr.csv": CLEAN.replace("\n", "\r"), "crlf.CSV": CLEAN.replace("\n", "\r\n").strip(),
    "padded.csv": CLEAN.replace(",", ", "), "pipes.csv": CLEAN.replace(",", "|"),
    "gaps.csv": CLEAN.replace("\n", "\n\n"), "title.csv": "Sales, by day\nExported today\n\n" + CLEAN,
    "sheet.csv": "Sales;;;\n;;;\n" + GERMAN + ";;;\n", "sep.csv": "sep=;\n" + GERMAN,
    "comma_title.csv": "Sales, by day\n" + GERMAN,
    "german.csv": dated("31.01.2024", "01.02.2024", GERMAN.replace("1234", "1.234")),
    "french.csv": dated("31/01/2024", "01/02/2024", GERMAN.replace("1234", "1\u202f234")),
    "american.csv": dated("1/31/24", "2/1/24").replace("1234.5", '"1,234.50"'),
    "months.csv": dated("31-Jan-2024", '"February 1, 2024"'), "slashes.csv": dated("2024/01/31", "2024-02-01"),
    "gzip.csv.gz": gzip.compress(GERMAN.encode()), "zstd.jsonl.zst": zstandard.compress(LINES.encode()),
    "lines.ndjson": LINES.encode("utf-8-sig"), "array.json": json.dumps(RECORDS, indent=2).encode("utf-16"),
    "envelope.json": json.dumps({"count": 2, "data": RECORDS}),
}
FAULTS = {
    "codepage.csv": (CLEAN.replace("Zoë", "Зоя Ли").replace("Bo", "Борис").encode("cp1251"), "line 2", "UTF-8"),
    "ragged.csv": (CLEAN + "3,x\n", "line 4", "Columns"),
    "quote.csv": (CLEAN.replace("Bo", '"Bo'), "line 3", "quote"),
    "either.csv": (dated("01/01/2024", "01/02/2024"), "line 3", "date_order"),
    "both.csv": (dated("31/01/2024", "01/31/2024"), "line 2", "order of day and month"),
    "thousand.csv": ("a;b\nx;1.234\n", "line 2", "decimal_separator"),
    "years.csv": ("land,2023,2024\nx,1,2\n", "line 1", "header"),
    "cut.jsonl": (LINES + '{"id":\n' + LINES, "line 3", "JSON"), "blank.csv": ("\n", "empty"),
    "short_header.csv": ("a,b\nu,v,w,x\nu,v,w,x\nq,r,s,t\n", "line 2"),
}
# The cells of a column, and their values; None where they stay text.
COLUMNS = [
    (["007", "12"], None), (["+49301", "+1555"], None), (["NA", "DE"], None), (["NA", "3"], [None, 3]),
    (["192.168.100.200", "10.100.100.100"], None), (["2024-02-30", "2024-02-01"], None), (["1.2.24", "1.3.10"], None),
    (["0.12345678901234567891", "1"], None), (["TRUE", "false"], [True, False]), (["1e-05", "2"], [1e-5, 2.0]),
    (["12345678901234567890", "1"], [12345678901234567890, 1]), (["10:00:01", ""], [dt.time(10, 0, 1), None]),
    (["1/31/2024 1:02 PM", "2024-02-01"], [dt.datetime(2024, 1, 31, 13, 2), dt.datetime(2024, 2, 1)]),
    (["2024-01-01T02:00:00+02:00", ""], [dt.datetime(2024, 1, 1, tzinfo=dt.timezone.utc), None]),
]


def read(table, **options):
    cursor = server.execute(f"""SELECT * FROM {load(server, f'{files}."{table}"', **options)} ORDER BY 1""")
    return [column.name for column in cursor.description], cursor.fetchall()


def saved(text, suffix="csv", **options):
    write(lake, {(name := f"t{next(numbers)}.{suffix}"): text})
    return read(name, **options)


write(lake := f"{folder}/lake", FORMS | {name: fault[0] for name, fault in FAULTS.items()})
with Server(program, folder) as server:
    files = catalog(server, type="files", uri=lake)
    for name in FORMS:
        check(name, lambda name=name: equal(repr(read(name.split(".")[0])), repr((NAMES, ROWS))))
    for name, (_, *words) in FAULTS.items():
        sql = f'CREATE DATASET "{name}" FROM {files}."{name}"'
        check(name, partial(refused, server, sql, *words))

    @checked
    def _():
        """the option that a message names makes the file readable"""
        equal(read("codepage", encoding="windows-1251")[1][1][1], "Борис")
        equal(saved(CLEAN.encode("cp1252"), encoding="windows-1252"), (NAMES, ROWS))
        equal(read("either", date_order="dmy")[1][1], ROWS[1])
        equal(read("thousand", decimal_separator=",")[1], [("x", 1234)])
        equal(read("years", header="true"), (["land", "2023", "2024"], [("x", 1, 2)]))
        equal(saved("a:b:c:d\n" + CLEAN.replace(",", ":"), delimiter=":", skip=1), (NAMES, ROWS))
        refused(server, f"CREATE DATASET x FROM {files}.clean WITH (encoding = 'ebcdic')", "windows-1252")

    @checked
    def _():
        """a column gets a type only if no value changes by it"""
        lines = [[f"c{i}" for i in range(len(COLUMNS))], *zip(*(cells for cells, _ in COLUMNS), strict=True)]
        found = saved("".join(",".join(line) + "\n" for line in lines))[1]
        equal([list(column) for column in zip(*found, strict=True)], [values or cells for cells, values in COLUMNS])
        equal(saved("n\n" + "1\n" * 30_000 + "late\n")[1][-1], ("late",))
        equal(saved('{"zip": "12", "o": {"d": "01-02-2024"}, "l": [1]}', "json")[1][0][::2], ("12", [1]))

    @checked
    def _():
        """headers that are missing, partly empty, repeated, quoted or alone"""
        equal(saved("1,x\n2,y\n"), (["column1", "column2"], [(1, "x"), (2, "y")]))
        equal(saved(',a,A,"b,""c"""\n0,1,2,"x\ny"\n'), (["column1", "a", "A_3", 'b,"c"'], [(0, 1, 2, "x\ny")]))
        equal(saved("a;b\n"), (["a", "b"], []))
        equal(saved("id,tags\n1,a;b;c\n2,d;e;f\n")[1], [(1, "a;b;c"), (2, "d;e;f")])

    @checked
    def _():
        """a folder of files, with partitions, follows new files and columns"""
        write(lake, {"log/day=2024-01-01/a.csv": "id,n\n1,1.5\n", "log/day=2024-01-02/a.csv": "n;id\n2,5;2\n"})
        name = load(server, f"{files}.log", time_column="day", granularity="day")
        write(lake, {"log/day=2024-01-03/a.csv": "id,n\n3,3\n"})
        server.execute(f"REFRESH DATASET {name}")
        equal(count(server, f"(SELECT DISTINCT version FROM leibrix.epochs WHERE dataset = '{name}') v"), 2)
        write(lake, {"log/day=2024-01-03/b.csv": "id,n,note\n4,,x\n".encode("utf-16")})
        server.execute(f"REFRESH DATASET {name}")
        equal(rows(server, f"SELECT id, n, day(day), note FROM {name} ORDER BY 1"),
              [(1, 1.5, 1, None), (2, 2.5, 2, None), (3, 3, 3, None), (4, None, 3, "x")])

    @checked
    def _():
        """a tenant reads its own folder alone"""
        tenant = server.tenant("acme", f"folders = ['{lake}']")
        own = catalog(tenant, type="files", uri=lake)
        equal(rows(tenant, f"FROM {load(tenant, f'{own}.utf16')} ORDER BY 1"), ROWS)
        refused(tenant, f'CREATE DATASET x FROM {own}."..".log', "not a path")

done()
