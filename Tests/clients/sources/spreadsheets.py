"""What spreadsheets save: cells and parts of workbooks, moving sheets, subtotals and remarks; and the options that
`leibrix up` advises for one table.

  spreadsheets.py LEIBRIX FOLDER
"""
import datetime as dt
import json
import re
import shlex
import sqlite3
import subprocess
import sys
import zipfile
from decimal import Decimal as D
from functools import partial
from xml.sax.saxutils import quoteattr

from check import check, checked, done, equal
from cloud import until
from imports import Up, catalog, load, refused, rows, write
from own_server import Server
from workbooks import parts_of, sheet, workbook, zipped

program, folder = sys.argv[1:]
lake = f"{folder}/lake"
OFFICE = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"


def styles(*formats):
    """Style n + 1 has the nth format: a code, or the number of a built-in one."""
    codes = "".join(f'<numFmt numFmtId="{200 + n}" formatCode={quoteattr(code)}/>'
                    for n, code in enumerate(formats) if isinstance(code, str))
    numbers = [0] + [200 + n if isinstance(code, str) else code for n, code in enumerate(formats)]
    cells = "".join(f'<xf numFmtId="{number}"/>' for number in numbers)
    return f"<styleSheet><numFmts>{codes}</numFmts><cellXfs>{cells}</cellXfs></styleSheet>"


def formatted(code, *numbers):
    table = sheet([["v"]] + [[(number, 1)] for number in numbers])
    return zipped(parts_of({"A": table}) | {"xl/styles.xml": styles(code)})


def column(*cells):
    """The XML of a sheet with these cells below a header."""
    body = "".join(f"<row>{cell}</row>" for cell in ('<c t="str"><v>v</v></c>', *cells))
    return f"<worksheet><sheetData>{body}</sheetData></worksheet>"


def links(*targets):
    return "<Relationships>" + "".join(
        f'<Relationship Id="{kind}" Type="{OFFICE}/{kind}" Target="{target}"/>' for kind, target in targets
    ) + "</Relationships>"


def amounts(**sheets):
    return workbook({name: sheet([["item", "amount"], ["pen", n]] if n else []) for name, n in sheets.items()})


MOVED = zipped({
    "_rels/.rels": links(("officeDocument", "/book/main.xml")),
    "book/main.xml": f'<x:workbook xmlns:x="x" xmlns:r="{OFFICE}"><x:sheet name="A" r:id="worksheet"/></x:workbook>',
    "book/_rels/main.xml.rels": links(("worksheet", "../data/my%20sheet.xml"), ("styles", "styles2.xml"),
                                      ("sharedStrings", "./Texts.xml")),
    "book/styles2.xml": styles(14),
    "book\\texts.xml": "<sst><si><t>day</t></si><si><t>city</t></si>"
                       "<si><r><t>東</t></r><r><t>京</t></r><rPh><t>トウ</t></rPh></si></sst>",
    "data/my sheet.xml": '<worksheet><sheetData><row><c t="s"><v>0</v></c><c t="s"><v>1</v></c></row><row>'
                         '<c s="1"><v>45322</v></c><c t="s"><v>2</v></c></row>'
                         '</sheetData></worksheet>'.encode("utf-16"),
})
SHOP = "item,amount\npen,100\nink,20\n"
ITEMS = [("ink", 20), ("pen", 100)]
READ = {
    "quoted.xlsx": (formatted('0.0 "[s]"', 1.5), [(D("1.5"),)]),
    "forever.xlsx": (formatted(14, 45322, 2958465), [(dt.date(2024, 1, 31),), (dt.date(9999, 12, 31),)]),
    "thai.xlsx": (formatted(81, 45322), [(dt.date(2024, 1, 31),)]),
    "hours.xlsx": (formatted("[h]:mm", -0.0625, 0.25, 1.5), [(dt.timedelta(hours=h),) for h in (-1.5, 6, 36)]),
    "both.xlsx": (workbook({"A": column('<c t="inlineStr"><v>a</v><is><t>a</t></is></c>',
                                        '<c t="str"><v>b</v><is><t>x</t></is></c>')}), [("a",), ("b",)]),
    "moved.xlsx": (MOVED, [(dt.date(2024, 1, 31), "東京")]),
    "errors.xlsx": (workbook({"A": column("<c><v>2</v></c>", '<c t="e"><f>1/0</f><v>#DIV/0!</v></c>')}),
                    [(2,), (None,)]),
    "source.csv": (SHOP + ",\nSource: our shop,\nunaudited,\n", ITEMS),
    "bare_source.csv": (SHOP + "Total,120\n\nSource: our shop\n", ITEMS),
    "source_sheet.xlsx": (workbook({"A": sheet([["item", "amount"], *ITEMS, [], ["Source: our shop"]])}), ITEMS),
    "no_remark.csv": (SHOP + "\nZ: none,\nrubber,3\n\nstapler,\n",
                      [("Z: none", None), *ITEMS, ("rubber", 3), ("stapler", None)]),
    "spaces.csv": ("at\n6/21/2001  11:00:00 AM\n6/22/2001 1:00:00\u202fPM\n",
                   [(dt.datetime(2001, 6, 21, 11),), (dt.datetime(2001, 6, 22, 13),)]),
}
PLAIN = parts_of({"A": sheet([["n"], [12345]])})
REFUSED = {
    "checksum.xlsx": (zipped(PLAIN, zipfile.ZIP_STORED).replace(b"12345", b"12346"), "damaged"),
    "unclosed.xlsx": (workbook({"A": sheet([["n"], [1], [2]])[:-40]}), "damaged"),
    "doctype.xlsx": (workbook({"A": '<!DOCTYPE w [<!ENTITY a "b">]>' + sheet([["n"], ["&a;"]])}), "damaged"),
    "no_string.xlsx": (workbook({"A": column('<c t="s"><v>7</v></c>')}), "damaged"),
    "deep.xlsx": (workbook({"A": "<a>" * 300 + "</a>" * 300}), "256 levels"),
    "tag.xlsx": (workbook({"A": f'<worksheet a="{"x" * 3_000_000}"/>'}), "1 MB in a tag"),
}
# A file whose rows of data add up to 18, and the lines of its totals.
TOTALS = {
    "command.csv": ("region,rep,n\nEast,Ann,5\nEast,Bob,6\nEast Total,,11\nWest,Cy,7\nWest Total,,7\nGrand Total,,18\n",
                    [4, 6, 7]),
    "above.csv": ("region,rep,n\nGrand Total,,18\nEast Total,,11\nEast,Ann,5\nEast,Bob,6\nWest Total,,7\nWest,Cy,7\n",
                  [2, 3, 6]),
    "pivot.csv": ("region,rep,item,n\nEast,Ann,pen,2\n,,ink,3\n,Ann Total,,5\n,Bob,pen,6\n,Bob Total,,6\n"
                  "East Total,,,11\nWest,Cy,pen,7\n", [4, 6, 7]),
    "compact.csv": ("Row Labels,n\nEast,\nAnn,5\nBob,6\nEast Total,11\nWest,\nCy,3\nDi,4\nWest Total,7\n", [5, 9]),
    "narrow.csv": ("region,n\nWest,7\nWest Total,7\nEast,5\nEast,6\nEast Total,11\n", [3, 6]),
    "average.csv": ("region,rep,n\nEast,Ann,5\nEast,Bob,7\nEast Average,,6\nWest,Cy,6\n", [4]),
    "german.csv": ("Ort;Name;n\nOst;A;5,5\nOst;B;5,5\nOst Ergebnis;;11\nWest;C;7\nGesamtergebnis;;18\n", [4, 6]),
    "ids.csv": ("id,name,n\n1,tea,5\n2,pot,6\n3,Colgate Total,7\n", []),
    "products.csv": ("name,kind,n\nColgate,paste,5\nColgate Total,paste,6\nCell Count,test,7\n", []),
}


def read(table, **options):
    return rows(server, f"""SELECT * FROM {load(server, f'{files}."{table}"', **options)} ORDER BY 1""")


def notes(name, kind):
    return rows(server, f"SELECT line, option FROM leibrix.file_notes WHERE dataset = '{name}' AND kind = '{kind}' "
                        "ORDER BY line")


def totals(name, lines):
    reported = [(line, "skip_totals = true") for line in lines]
    equal(notes(load(server, f'{files}."{name}"'), "warning"), reported)
    equal(notes(load(server, f'{files}."{name}"', skip_totals="false"), "warning"), [])
    without = load(server, f'{files}."{name}"', skip_totals="true")
    equal((rows(server, f"SELECT sum(n) FROM {without}"), notes(without, "skipped")), ([(18,)], reported))


def refreshed(name, changes, sql="SELECT sum(amount) FROM {}"):
    write(lake, changes)
    server.execute(f"REFRESH DATASET {name}")
    return rows(server, sql.format(name))


write(lake, {name: case[0] for name, case in (READ | REFUSED | TOTALS).items()})
with Server(program, folder, "--memory", "1GB") as server:
    files = catalog(server, type="files", uri=lake)
    for name, (_, expected) in READ.items():
        check(name, lambda name=name, expected=expected: equal(read(name), expected))
    for name, (_, word) in REFUSED.items():
        check(name, partial(refused, server, f'CREATE DATASET x FROM {files}."{name}"', name, word))
    for name, (_, lines) in TOTALS.items():
        check(name, partial(totals, name, lines))

    @checked
    def _():
        """errors of formulas and remarks are reported with their lines, and an option reads a remark as a row"""
        equal(notes(load(server, f"{files}.errors"), "warning"), [(3, None)])
        equal(notes(load(server, f"{files}.source"), "skipped"), [(5, "skip_footer = 0"), (6, "skip_footer = 0")])
        equal(len(read("source", skip_footer=0)), 4)

    @checked
    def _():
        """the advised type reads percentages as fractions"""
        write(lake, {"rates.csv": "id;rate\n1;12%\n2;-0,5 %\n3;1250%\n4;0,25\n", "whole.csv": "n\n300%\n50%\n"})
        equal(notes(load(server, f"{files}.rates"), "warning"), [(2, "types = 'rate numeric(18,6)'")])
        for declared in "numeric(18,6)", "numeric(5,3)", "double":
            equal([float(row[1]) for row in read("rates", types=f"rate {declared}")], [0.12, -0.005, 12.5, 0.25])
        refused(server, f"CREATE DATASET x FROM {files}.whole WITH (types = 'n integer')", "line 3", "is no INTEGER")

    @checked
    def _():
        """null_values is advised for a placeholder, and never for what may be a right value"""
        for cells, option in [("WA1 1DP", "types = 'zip text'"), ("unknown\nunknown", "null_values = 'unknown'"),
                              ("Leeds\nYork", "types = 'zip text'")]:
            write(lake, {"zips.csv": f"zip\n10115\n75001\n{cells}\n"})
            equal(notes(load(server, f"{files}.zips"), "warning"), [(4, option)])

    @checked
    def _():
        """a column that is served as a time or as text stays so while its values fit"""
        write(lake, {"shift.xlsx": formatted("h:mm", 0.25), "kept.csv": "v\n1\nx\n"})
        shift, kept = load(server, f"{files}.shift"), load(server, f"{files}.kept")
        equal(refreshed(shift, {"shift.xlsx": formatted("[h]:mm", 0.5)}, "FROM {}"), [(dt.time(12),)])
        equal(refreshed(shift, {"shift.xlsx": formatted("[h]:mm", 1.5)}, "FROM {}"), [(dt.timedelta(hours=36),)])
        equal(refreshed(kept, {"kept.csv": "v\n1\n#DIV/0!\n"}, "FROM {} ORDER BY 1"), [("#DIV/0!",), ("1",)])

    @checked
    def _():
        """a dataset stays with its sheet, and follows the name of a workbook's only one"""
        write(lake, {"sales.xlsx": amounts(January=1)})
        name = load(server, f"{files}.sales")
        equal(refreshed(name, {"sales.xlsx": amounts(Actual=2)}), [(2,)])
        equal(refreshed(name, {"sales.xlsx": amounts(Budget=999, Actual=3)}), [(3,)])
        for sheets in {"Budget": 999}, {"Plan": 999, "Actual": 0}, {"Plan": 999, "Other": 998}:
            write(lake, {"sales.xlsx": amounts(**sheets)})
            refused(server, f"REFRESH DATASET {name}", '"Actual" is gone or empty')
        equal(rows(server, f"SELECT amount FROM {name}"), [(3,)])
        write(lake, {"months/1.xlsx": amounts(Jan=1), "months/2.xlsx": amounts(Feb=2)})
        name = load(server, f"{files}.months")
        equal(refreshed(name, {"months/1.xlsx": amounts(Feb=999, Jan=1)}), [(3,)])
        write(lake, {"months/3.xlsx": amounts(Notes=999, Mar=4)})
        refused(server, f"REFRESH DATASET {name}", "3.xlsx", "several sheets")

    write(lake, {"bound.xlsx": amounts(Actual=1), "stored.xlsx": amounts(Actual=1)})
    server.execute(f"CREATE DATASET bound FROM {files}.bound; REFRESH DATASET bound; "
                   f"CREATE DATASET stored FROM {files}.stored; REFRESH DATASET stored")


@checked
def _():
    """the sheet is kept over a restart, and a dataset of an earlier release gets one at its next refresh"""
    with sqlite3.connect(f"{folder}/data/control.db") as store:
        key, value = store.execute("SELECT path, value FROM records WHERE value LIKE '%stored.xlsx%'").fetchone()
        record = json.loads(value) | {"source_mark": "earlier"}
        del record["sheets"]
        store.execute("UPDATE records SET value = ? WHERE path = ?", (json.dumps(record), key))
    store.close()
    with server:
        equal(refreshed("stored", {}), [(1,)])
        for name in "bound", "stored":
            equal(refreshed(name, {f"{name}.xlsx": amounts(Budget=999, Actual=2)}), [(2,)])


def once(*flags):
    """The exit code, the rows of each table, and the output."""
    command = Up(program, f"{folder}/up", exports, "--once", *flags).command
    result = subprocess.run(command, capture_output=True, text=True, timeout=300)
    counts = {name: int(n) for name, n in re.findall(r"^  (\S+) +(\d+) rows  READY$", result.stdout, re.MULTILINE)}
    return result.returncode, counts, result.stdout + result.stderr


@checked
def _():
    """a sheet of charts, whose cells have only blank text, is skipped"""
    sheets = {"Charts": sheet([[" "]]), "More": column('<c t="s"><v>0</v></c>').replace("<v>v</v>", "")}
    parts = parts_of(sheets | {"Data": sheet([["item", "amount"], ["pen", 1]])})
    parts["xl/sharedStrings.xml"] = "<sst><si><t/></si></sst>"
    write(charts := f"{folder}/charts", {"book.xlsx": zipped(parts)})
    command = Up(program, f"{folder}/charts-up", charts, "--once").command
    result = subprocess.run(command, capture_output=True, text=True, timeout=300)
    equal((result.returncode, re.findall(r"^  (\S+) +1 rows? +READY$", result.stdout, re.MULTILINE)), (0, ["book"]))


@checked
def _():
    """what leibrix up advises changes one table, is remembered, and can be taken back"""
    global exports
    write(exports := f"{folder}/exports", {
        "weather.csv": "sensor,temp\nname,C\na,1\nb,3\n", "orders.csv": SHOP + "pad,3\n",
        "crm/report.csv": TOTALS["command.csv"][0], "crm/rates.csv": "a,b\n1%,$2\n"})
    status, counts, output = once()
    equal((status, counts), (1, {"orders": 3, "crm.report": 6, "crm.rates": 1}))
    advice = ["--with weather.header_rows=2", "--with crm.report.skip_totals=true",
              "--with 'crm.rates.types=a numeric(18,6)'", "--with 'crm.rates.types=b numeric(18,2)'"]
    assert all(flag in output for flag in advice), output
    right = {"orders": 3, "crm.report": 3, "crm.rates": 1, "weather": 2}
    equal(once(*shlex.split(" ".join(advice)))[:2], (0, right))
    with Up(program, f"{folder}/up", exports) as up:
        until(lambda: "4 of 4 datasets" in up.output())
        equal(rows(up, "SELECT sum(amount), (SELECT sum(n) FROM crm.report) FROM orders"), [(123, 18)])
        equal(rows(up, "FROM crm.rates"), [(D("0.01"), 2)])
    equal(once("--with", "crm.report.skip_totals=")[:2], (0, right | {"crm.report": 6}))
    for flag, words in [("wether.skip=1", "no such table"), ("weather.skipp=1", "no option"),
                        ("weather.skip=x", "does not take"), ("weather.header_rows=", "keeps its options")]:
        status, _, output = once("--with", flag)
        assert status != 0 and words in output, output


@checked
def _():
    """an option for all tables can be taken back too"""
    equal(once("--with", "header_rows=2")[1]["orders"], 2)
    equal(once("--with", "header_rows=")[1]["orders"], 3)


done()
