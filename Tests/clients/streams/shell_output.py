"""What `leibrix sql` prints of awkward values. usage: shell_output.py LEIBRIX FOLDER"""
import subprocess
import sys

from check import checked, done, equal
from own_server import Server

PROGRAM, FOLDER = sys.argv[1:3]


def shell(form, sql):
    command = [PROGRAM, "sql", f"127.0.0.1:{server.port}", "--format", form, "-c", sql]
    return subprocess.run(command, check=True, capture_output=True).stdout.decode().split("\n")


with Server(PROGRAM, FOLDER) as server:

    @checked
    def table():
        """a table spells control characters out and aligns wide ones"""
        lines = shell("table", r"SELECT *, 1 AS n FROM (VALUES (E'\x1b[m'), ('漢字'), (E'a\r\nb')) t(s)")
        equal(lines[2:6], [r" \x1B[m | 1", " 漢字   | 1", r" a\r   +| 1", " b      |"])

    @checked
    def csv():
        """CSV quotes the end marker of COPY, and the spreadsheet format keeps formulas text"""
        sql = r"""SELECT '\.' AS a, '=1+1' AS "@b", -1 AS c"""
        equal(shell("csv", sql)[:2], ["a,@b,c", r'"\.",=1+1,-1'])
        equal(shell("spreadsheet", sql)[:2], ['"a","\'@b","c"', r'''"\.","'=1+1",-1'''])

done()
