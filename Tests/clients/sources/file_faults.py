"""Files that are easy to misread: each gives the right rows, or an error whose hint names an option that does.

  file_faults.py LEIBRIX FOLDER
"""
import datetime as dt
import gzip
import json
import os
import sqlite3
import subprocess
import sys
from functools import partial
from decimal import Decimal as D

from check import check, checked, done, equal
from cloud import until
from imports import Up, catalog, count, ids, load, refused, rows, write
from own_server import Server
from workbooks import sheet, workbook

import pyarrow as pa
import zstandard

program, folder = sys.argv[1:]
lake = f"{folder}/lake"
TEA = [(1, "tea", 5), (2, "pot", 6), (3, "cup", 7)]
TABLE = "id,item,qty\n1,tea,5\n2,pot,6\n3,cup,7\n"
LONG = "note\n" + "".join(f"{i}\n" for i in range(50_000))
SALES = sheet([["Sales"], [], ["id", "day", "at", "paid", "price"], [1, (45322, 1), (45322.5, 2), True, (1.1, 3)], [],
               [2, "n/a", None, False, 0.1 + 0.2], ["Total", None, None, None, 1.4]], first_column=1)
# A file, and its rows.
READ = {
    "title_crlf.csv": ('"Sales\nMay",,\r\n' + TABLE.replace("\n", "\r\n"), TEA),
    "title_lf.csv": ('"Sales\nMay",,\n' + TABLE, TEA),
    "title_comma.csv": ("Sales by store, 2024\nstore,total\nA,5\nB,6\n", [("A", 5), ("B", 6)]),
    "comment.csv": ("# units: kg, m\nmass,len\n1,2\n3,4\n", [(1, 2), (3, 4)]),
    "ranges.csv": ("region,0-17,18-64\nnorth,1,2\n", [("north", 1, 2)]),
    "year.csv": ("district,2022\n1,5\n2,6\n", [(1, 5), (2, 6)]),
    "log.csv": ("2024-01-01 10:00:00,login\n", [(dt.datetime(2024, 1, 1, 10), "login")]),
    "versions.csv": ("v,python,version,price\n10.11.12,3.10,1.10,1.10\n12.10.11,3.9,2.0,\u22122.5\n",
                     [("10.11.12", "3.10", "1.10", D("1.1")), ("12.10.11", "3.9", "2.0", -2.5)]),
    "digits.csv": ("a,b,c\n9007199254740993.0,1700000000.123456789,1.10\n",
                   [(D(9007199254740993), D("1700000000.123456789"), D("1.1"))]),
    "spaced.csv": ("n;t\n1\u00a0200;2024-01-01T10:00:00UTC\n",
                   [(1200, dt.datetime(2024, 1, 1, 10, tzinfo=dt.timezone.utc))]),
    "digits.jsonl": ('{"a":123456789012345678901,"b":9007199254740993}\n{"a":1,"b":0.5}\n',
                     [(1, D("0.5")), (123456789012345678901, 9007199254740993)]),
    "inches.tsv": ('id\ttitle\n1\t"Heroes\n2\tplain\n3\t12 inch"\n', [(1, '"Heroes'), (2, "plain"), (3, '12 inch"')]),
    "keys.json": (json.dumps([{f"k{i}": i for i in range(210)}] * 2), [tuple(range(210))] * 2),
    "mixed_ends.csv": (TABLE.replace("5\n", "5\r\n"), TEA), "spaces.csv": (TABLE.replace("5\n", "5\n  \n"), TEA),
    "backslash.csv": ('id,said\n1,"a \\"b\\", c"\n', [(1, 'a "b", c')]),
    "upper.CSV.GZ": (gzip.compress(TABLE[:20].encode()) + gzip.compress(TABLE[20:].encode()), TEA),
    "western.csv": ("id,name\n1,Müller & Söhne €\n".encode("cp1252"), [(1, "Müller & Söhne €")]),
    "items.json": ('{"total":2,"items":[{"id":1,"s":"\\ud83d\\ude00\\n"},{"id":2,"s":""}]}', [(1, "😀\n"), (2, "")]),
    "cases.jsonl": ('{"o":{"X":1,"x":2}}\n', [({"X": 1, "x": 2},)]),
    "total.csv": (TABLE + "Total,,18\n", TEA), "joined.csv": (TABLE.replace("3,", "id,item,qty\n3,"), TEA),
    "book.xlsx": (workbook({"Sales": SALES, "Unused": sheet([])}), [
        (1, dt.date(2024, 1, 31), dt.datetime(2024, 1, 31, 12), True, D("1.1")), (2, None, None, False, D("0.3"))]),
    "mac.xlsx": (workbook({"A": sheet([["day"], [(43860, 1)]])}, date1904=1), [(dt.date(2024, 1, 31),)]),
    "escapes.xlsx": (workbook({"A": sheet([["a"], ["1_x000D_\n2"], ["_x005F_x0041_ _xyz_"]])}),
                     [("1\r\n2",), ("_x0041_ _xyz_",)]),
    "cdata.xlsx": (workbook({"A": sheet([["n", "<![CDATA[s]]>"], [1, "<![CDATA[it's <v>]]>"],
                                         [None, "<![CDATA[z]]>"]])}), [(1, "it's <v>"), (None, "z")]),
    "gaps.xlsx": (workbook({"A": sheet([["n"], [1]] + [[]] * 2_045 + [[2], [3]] + [[]] * 200_000 + [[4]])}),
                  [(1,), (2,), (3,), (4,)]),
    "phonetic.xlsx": (workbook({"A": sheet([["a"], ['東京</t><rPh sb="0" eb="2"><t>トウキョウ</t></rPh><t>']])}),
                      [("東京",)]),
    "padded.csv": ('a, b\n"x", "y"\n"z", "u, v"\n', [("x", "y"), ("z", "u, v")]),
}
# A file, the place that its error names, the option in the hint, and the rows with that option.
SETTLED = {
    "list.csv": ('kg,tags\n1.250,"3,7"\n', "line 2", ("types", "tags text"), [(D("1.25"), "3,7")]),
    "percentiles.csv": ("service,50,90\napi,1,2\n", "line 1", ("header", True), [("api", 1, 2)]),
    "unnamed.csv": ("name,,\nana,x,y\nbob,u,v\n", "line 2", ("skip", 0), [("ana", "x", "y"), ("bob", "u", "v")]),
    "genres.csv": ("genres\nDrama\nA|B\nC|D\n", "line 3", ("delimiter", "none"), [("A|B",), ("C|D",), ("Drama",)]),
    "born.csv": ("born\n12/31/55\n", "'12/31/55'", ("first_year", 1930), [(dt.date(1955, 12, 31),)]),
    "year_first.csv": ("day\n24/01/15\n", "line 2", ("date_order", "ymd"), [(dt.date(2024, 1, 15),)]),
    "inch.csv": ('id,title,n\n1,"A,5\n2,B",6\n', "line 2", ("quote", "none"), [(1, '"A', 5), (2, 'B"', 6)]),
    "footer.csv": (TABLE + "3 rows\n", "line 5", ("skip_footer", 1), TEA),
    "short.csv": (TABLE + "4,jar\n", "line 5", ("short_rows", True), TEA + [(4, "jar", None)]),
    "units.csv": (TABLE.replace("qty\n", "qty\nno.,name,pcs\n"), "line 2", ("header_rows", 2), TEA),
    "czech.csv": ("name\nDvořák Čeněk\n".encode("cp1250"), "line 2", ("encoding", "windows-1250"), [("Dvořák Čeněk",)]),
    "notes.csv": ("Prices,,as of May\nin euros,,net\n" + TABLE, "line 3", ("skip", 2), TEA),
    "orders.json": ('{"n":1,"orders":[{"id":7}]}', "line 1", ("records", "orders"), [(7,)]),
}
# A file, and words of its error.
REFUSED = {
    "cut.csv.gz": (gzip.compress(LONG.encode())[:50_000], "cut"),
    "cut.csv.zst": (zstandard.compress(LONG.encode())[:-9], "cut"),
    "cut.json": ('[{"a":1},\n{"a":2},\n', "cut"), "cut.xlsx": (workbook({"A": SALES})[:-30], "cut"),
    "page.csv": ("<!DOCTYPE html>\n<p>Not found</p>\n", "HTML"),
    "pandas.json": ('{"a":{"0":1,"1":2},"b":{"0":3,"1":4}}', "orient"),
    "deep.json": ('{"a":' + "[" * 200_000 + "]" * 200_000 + "}", "1024 levels"),
    "line.csv.gz": (gzip.compress(b"a\n" + b"x" * 20_000_000, 1), "line 2", "2 MB"),
    "wide.csv": (",".join(f"c{i}" for i in range(1_601)) + "\n", "1600 columns"),
}


def read(table, **options):
    return rows(server, f"""SELECT * FROM {load(server, f'{files}."{table}"', **options)} ORDER BY 1""")


def settled(name, place, option, value, expected):
    spelled = f"'{value}'" if isinstance(value, str) else str(value).lower()
    refused(server, f'CREATE DATASET x FROM {files}."{name}"', name, place, f"{option} = {spelled}")
    equal(read(name, **{option: str(value).lower()}), expected)


def notes(name, kind):
    found = rows(server, "SELECT file, line, message FROM leibrix.file_notes "
                         f"WHERE dataset = '{name}' AND kind = '{kind}' ORDER BY file, line")
    return [(os.path.basename(file or ""), line, message) for file, line, message in found]


def refreshed(name, changes, sql="SELECT * FROM {} ORDER BY 1"):
    write(lake, changes)
    server.execute(f"REFRESH DATASET {name}")
    return rows(server, sql.format(name))


def types(name):
    return [row[1] for row in rows(server, f"DESCRIBE {name}")]


write(lake, {name: case[0] for name, case in (READ | SETTLED | REFUSED).items()})
with Server(program, folder, "--memory", "1GB") as server:
    files = catalog(server, type="files", uri=lake)
    for name, (_, expected) in READ.items():
        check(name, lambda name=name, expected=expected: equal(read(name), expected))
    for name, (_, place, option, expected) in SETTLED.items():
        check(name, partial(settled, name, place, *option, expected))
    for name, (_, *words) in REFUSED.items():
        sql = f'CREATE DATASET x FROM {files}."{name}"'
        check(name, partial(refused, server, sql, name, *words))

    @checked
    def _():
        """what is skipped or guessed is reported with its line, and REFRESH gives a notice"""
        equal([note[1] for note in notes(load(server, f"{files}.book"), "skipped")], [1, 7])
        equal(read("title_lf", skip=2), TEA)
        connection, notices = server.connect(), []
        connection.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        name = load(connection, f"{files}.western")
        assert any("windows-1252" in notice for notice in notices), notices
        equal(rows(server, f"SELECT option FROM leibrix.file_notes WHERE dataset = '{name}' ORDER BY 1"),
              [("delimiter = ','",), ("encoding = 'windows-1252'",), ("header = true",)])

    @checked
    def _():
        """merged cells, blank lines in one column and renamed keys are reported"""
        merged = sheet([["region", "n"], ["N", 1], [None, 2]]).replace(
            "</worksheet>", '<mergeCells><mergeCell ref="A2:A3"/></mergeCells></worksheet>')
        write(lake, {"merged.xlsx": workbook({"A": merged}), "single.csv": "n\n1\n\n3\n\n",
                     "twins.jsonl": '{"upn":1}\n{"UPN":2}\n'})
        for table, kind, line, word in [("merged", "warning", 2, "merged"), ("single", "skipped", 3, "blank"),
                                        ("twins", "warning", None, "'UPN'")]:
            equal([(at, word in text) for _, at, text in notes(load(server, f"{files}.{table}"), kind)], [(line, True)])

    @checked
    def _():
        """a first row of dashes is reported, since it may be one of units"""
        write(lake, {"dashes.csv": "id,name,qty\n,-,-\n1,tea,5\n2,pot,6\n"})
        found = notes(load(server, f"{files}.dashes"), "warning")
        equal([line for _, line, text in found if "dashes" in text], [2])

    @checked
    def _():
        """a name that is repeated is the same column in files with another order"""
        write(lake, {"survey/1.csv": "id,other,other\n1,a,b\n", "survey/2.csv": "other,other,id\nc,d,2\n"})
        equal(read("survey"), [(1, "a", "b"), (2, "c", "d")])

    @checked
    def _():
        """amounts are text, and numbers of one currency where the type is declared"""
        write(lake, {"money/1.csv": 'id,net\n1,"$1,234.50"\n2,($2.00)\n3,-$3.25\n4,4.00-\n5,-5\n6,(0)\n'})
        name = load(server, f"{files}.money")
        equal(rows(server, f"SELECT option FROM leibrix.file_notes WHERE dataset = '{name}' AND kind = 'warning'"),
              [("types = 'net numeric(18,2)'",)])
        equal([row[1] for row in read("money", types="net numeric(18,2)", null_values="(0)")],
              [1234.5, -2, -3.25, -4, -5, None])
        write(lake, {"money/2.csv": "id;net\n7;1.000,50\u00a0€\n"})
        refused(server, f"CREATE DATASET x FROM {files}.money WITH (types = 'net double')", "2.csv: line 2", "currency")
        equal(read('money"."2', types="net double"), [(7, 1000.5)])

    @checked
    def _():
        """a file that does not belong is left out and named, and its removal changes nothing"""
        write(lake, {"pay/2024-01.csv": "id,amt\n1,5\n", "facts/part-0.parquet": ids(1)})
        name = load(server, f"{files}.pay")
        strays = {"pay/staff.csv": "name,role\nAna,boss\n", "pay/2024-02.csv": "<html>\n<p>a, b</p>\n",
                  "pay/2024-03.csv": "7,8\n", "pay/2024-01.csv.gz": gzip.compress(b"id,amt\n1,5\n"),
                  "pay/2024-04.txt": "id,amt\n", "pay/plan.xlsx": READ["mac.xlsx"][0], "pay/meta.json": "{}"}
        equal(refreshed(name, strays | {"pay/2024-05.csv": "id,a"}), [(1, 5)])
        equal({note[0] for note in notes(name, "left_out")}, {"2024-05.csv", *map(os.path.basename, strays)})
        reason = f"SELECT reason FROM leibrix.datasets WHERE dataset = '{name}'"
        assert rows(server, reason)[0][0].startswith("left out: ")
        for path in strays:
            os.remove(f"{lake}/{path}")
        equal(refreshed(name, {"pay/2024-05.csv": "id,amt\n2,6\n"}), [(1, 5), (2, 6)])
        equal(rows(server, reason), [(None,)])
        write(lake, {"pay/2024-06.csv": "id,amt\n3,10"})
        refused(server, f"REFRESH DATASET {name}", "2024-06.csv", "still being written")
        equal(refreshed(name, {"pay/2024-06.csv": "id,amt\n3,1000\n"})[2], (3, 1000))
        facts = load(server, f"{files}.facts")
        equal(refreshed(facts, {"facts/staff.parquet": pa.table({"name": ["Ana"]})}), [(0,)])
        write(lake, {"facts/part-1.parquet": ids(1, 2**53 + 1), "facts/part-2.parquet": pa.table({"id": [0.5]})})
        refused(server, f"CREATE DATASET x FROM {files}.facts", "part-1.parquet", "9007199254740993")

    @checked
    def _():
        """files are one table by their names and columns"""
        write(lake, {"shop/customers.csv": "id,name,email,since\n1,Ana,a@x,2024-01-01\n",
                     "shop/categories.csv": "id,name\n1,Tea\n",
                     "months/sales_jan.csv": "id,day,amt\n1,a,5\n", "months/sales_feb.csv": "id,day,amount\n2,b,6\n",
                     "days/01.json": '{"id":1,"results":[{"id":71}]}\n{"id":2,"results":[]}\n',
                     "days/02.json": '{"id":3,"results":[{"id":73},{"id":74}]}\n',
                     "two.xlsx": workbook({"A &amp; B": sheet([["a"], [1]]), "C": sheet([["c"], [2]])})})
        report = rows(server, f"IMPORT DATASETS FROM {files} LIMIT TO (shop, months, days, two.c, page)")
        equal(sorted(row[1] for row in report if row[2] == "CREATED"),
              ["days", "months", "shop.categories", "shop.customers", "two.c"])
        equal(rows(server, "SELECT id FROM days ORDER BY 1"), [(1,), (2,), (3,)])
        server.execute("REFRESH DATASET months")
        equal(types("months"), ["BIGINT", "VARCHAR", "BIGINT", "BIGINT"])
        equal(len(read("shop", union_files="true")), 2)
        write(lake, {"alike/colors.csv": "id\n1\n", "alike/sizes.csv": "id\n2\n"})
        equal(read("alike"), [(1,), (2,)])
        refused(server, f"CREATE DATASET x FROM {files}.alike WITH (union_files = false)", "not one table")
        equal(read('two"."A & B'), [(1,)])
        refused(server, f"CREATE DATASET x FROM {files}.two", "several sheets")
        equal(rows(server, "SELECT source, dataset FROM leibrix.imports WHERE state = 'FAILED'"),
              [(f"{files}.page", "page")])

    @checked
    def _():
        """later values widen a column, and a declared type names the value that does not fit"""
        write(lake, {"grow/1.csv": "n,zip\n1,10115\n"})
        name = load(server, f"{files}.grow")
        declared = load(server, f"{files}.grow", types='"N" numeric(6,2), zip integer')
        equal(refreshed(name, {"grow/2.csv": "n,zip\n1.10,01067\n2.20,n.a.\n"}, "SELECT sum(n), min(zip) FROM {}"),
              [(D("4.3"), "01067")])
        equal(types(name), ["DECIMAL(18,2)", "VARCHAR"])
        equal([note[:2] for note in notes(name, "warning")], [("2.csv", 2)] * 2)
        equal(refreshed(declared, {}), [(1, 10115), (D("1.1"), 1067), (D("2.2"), None)])
        write(lake, {"grow/3.csv": "n,zip\n3,1\n4,none yet\n"})
        refused(server, f"REFRESH DATASET {declared}", "3.csv: line 3", "null_values = 'none yet'")
        equal(read("grow", null_values="none yet", types="zip bigint")[-1], (4, None))
        refused(server, f"CREATE DATASET x FROM {files}.grow WITH (types = 'zipp text')", "zipp")
        refused(server, f"CREATE DATASET x FROM {files}.grow WITH (types = 'zip money')", "numeric(p,s)")
        write(lake, {"nanos.csv": "t\n2024-01-01 00:00:00.000000001\n2024-01-01 00:00:00.000000002\n"})
        equal(count(server, f"(SELECT DISTINCT t FROM {load(server, f'{files}.nanos')}) d"), 2)

    @checked
    def _():
        """large files, which DuckDB reads itself, and 1,600 columns and 1,000 files in 1 GB"""
        body = "".join(f'{i},{i % 100}.25,2024-01-31,"a,""b""",true\n' for i in range(40_000))
        write(lake, {"large/k=1/a.csv": "id,p,d,s,b\n" + body, "large/k=2/a.csv": "Title\n\nid,p,d,s,b\n" + body,
                     "envelope.json": json.dumps({"data": [{"s": "x" * 1_000}] * 20_000}),
                     "broad.csv": "".join(",".join(f"{c}{i}" for i in range(1_600)) + "\n" for c in ("c", "1", "2")),
                     "texts.csv": ",".join(f"c{i}" for i in range(1_600)) + "\n"
                     + (",".join(["x" * 5_000] * 2 + ["y"] * 1_598) + "\n") * 700}
              | {f"many/{i}.csv": f"id\n{i}\n" for i in range(1_000)})
        sums = "SELECT k, count(*), sum(p), min(d), min(s), bool_and(b) FROM {} GROUP BY 1 ORDER BY 1"
        equal(rows(server, sums.format(load(server, f"{files}.large"))),
              [(k, 40_000, 1_990_000, dt.date(2024, 1, 31), 'a,"b"', True) for k in (1, 2)])
        equal(count(server, load(server, f"{files}.envelope")), 20_000)
        equal(rows(server, f"SELECT sum(c1599) FROM {load(server, f'{files}.broad')}"), [(11599 + 21599,)])
        # Large enough for two threads, whose vectors would not fit.
        equal(rows(server, f"SELECT count(c1599) FROM {load(server, f'{files}.texts')}"), [(700,)])
        equal(rows(server, f"SELECT sum(id) FROM {load(server, f'{files}.many')}"), [(499_500,)])

    @checked
    def _():
        """a tenant reads workbooks in its folder, and no file that a link leads out of it"""
        write(own := f"{folder}/own", {"mac.xlsx": READ["mac.xlsx"][0]})
        os.symlink(f"{lake}/total.csv", f"{own}/link.csv")
        tenant = server.tenant("acme", f"folders = ['{own}']")
        mine = catalog(tenant, type="files", uri=own)
        equal(rows(tenant, f"FROM {load(tenant, f'{mine}.mac')}"), READ["mac.xlsx"][1])
        refused(tenant, f"CREATE DATASET x FROM {mine}.link", "42501")

    @checked
    def _():
        """a dataset keeps a column name that has a workbook's escape"""
        write(lake, {"wrapped.xlsx": workbook({"A": sheet([["Net_x005F_x000D_\nprice"], [1]])})})
        name = load(server, f"{files}.wrapped")
        equal(refreshed(name, {"wrapped.xlsx": workbook({"A": sheet([["Net_x000D_\nprice"], [2]])})},
                        'SELECT "Net_x000D_ price" FROM {}'), [(2,)])

    write(lake, {"old/1.csv": "n,x\n1,1.5\n"})
    server.execute(f"CREATE DATASET old FROM {files}.old WITH (types = 'x double'); REFRESH DATASET old")


@checked
def _():
    """a dataset that an earlier release stored keeps its types until it is replaced"""
    with sqlite3.connect(f"{folder}/data/control.db") as store:
        key, value = store.execute("SELECT path, value FROM records WHERE value LIKE '%x double%'").fetchone()
        record = json.loads(value)
        del record["file_notes"], record["spec"]["files"], record["spec"]["widens_columns"]
        store.execute("UPDATE records SET value = ? WHERE path = ?", (json.dumps(record), key))
    store.close()
    with server:
        equal(refreshed("old", {"old/2.csv": "n,x,y\n2,2.25,0.5\n"}), [(1, 1.5, None), (2, 2.25, 0.5)])
        equal(types("old"), ["BIGINT", "DOUBLE", "DOUBLE"])
        write(lake, {"old/3.csv": "n,x\n10.5,1\n"})
        refused(server, "REFRESH DATASET old", "3.csv: line 2", "'10.5'", "CREATE OR REPLACE")
        server.execute(f"CREATE OR REPLACE DATASET old FROM {files}.old")
        equal(types("old"), ["DECIMAL(18,1)", "DECIMAL(18,2)", "DECIMAL(18,1)"])


@checked
def _():
    """leibrix up names what it skips, counts failures, spells hints as flags, and picks up new tables"""
    write(source := f"{folder}/exports", {"a.csv": TABLE, "days.csv": "d\n01/02/2024\n", "old.xls": "?",
                                          "book.xlsx": READ["mac.xlsx"][0]})
    with Up(program, f"{folder}/up", source, "--refresh", "1s") as up:
        until(lambda: "datasets are READY" in up.output())
        for text in ("--with days.date_order=dmy", "old.xls", "2 of 3 datasets are READY",
                     "1 failed; 1 file is not read"):
            assert text in up.output(), up.output()
        up.execute("DROP DATASET book")
        write(source, {"days.csv": "d\n31/01/2024\n", "New Table.csv": TABLE})
        until(lambda: "3 of 3 datasets" in up.output())
        equal(rows(up, "SELECT dataset FROM leibrix.datasets ORDER BY 1"), [("a",), ("days",), ("new_table",)])
    write(source, {"a.csv": TABLE + "4\n"})
    command = Up(program, f"{folder}/up", source, "--once").command
    result = subprocess.run(command, capture_output=True, text=True, timeout=300)
    assert result.returncode == 1 and "1 cannot be refreshed" in result.stdout.splitlines()[-1], result.stdout


done()
