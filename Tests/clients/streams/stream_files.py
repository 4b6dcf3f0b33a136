"""Files and POST into sources, and Parquet out of sinks. usage: stream_files.py LEIBRIX FOLDER"""
import json
import sys
import urllib.request
from decimal import Decimal
from pathlib import Path

from check import checked, done, equal
from own_server import Server
from streaming import rows, run, until

PROGRAM, FOLDER = sys.argv[1:3]


def post(source, kind, body):
    url = f"http://127.0.0.1:{server.http_port}/sources/{source}"
    with urllib.request.urlopen(urllib.request.Request(url, body.encode(), {"Content-Type": kind})) as answer:
        return json.load(answer)


with Server(PROGRAM, FOLDER) as server:

    @checked
    def csv_file():
        """a CSV file's last line comes, its missing column is named, and a row without its key is set aside"""
        Path(FOLDER, "in.csv").write_text("id,x\n1,1.2e-13\n,5\n3,five\n2,20")
        run(server, f"""CREATE SOURCE lines (id int NOT NULL, x numeric, note text)
                FROM FILES (path = '{FOLDER}/in.csv', quiet_time = '100ms', wait_for_readers = 1) FORMAT CSV;
            CREATE MATERIALIZED VIEW of_lines AS SELECT id, x FROM lines""")
        until(server, "SELECT * FROM of_lines ORDER BY 1", [(1, Decimal("1.2e-13")), (2, 20)])
        equal(rows(server, """SELECT bad_records, error LIKE '%lacks%"note"%' FROM leibrix.sources"""), [(2, True)])

    @checked
    def posted():
        """POST names the columns that a CSV lacks, and takes a JSON array"""
        server.execute("CREATE SOURCE posted (id int, x numeric)")
        equal(post("posted", "text/csv", "id\n1\n"), {"rows": 1, "missing": ["x"]})
        equal(post("posted", "application/json", '[\n{"id": 2,\n "x": 1.5},\n{"id": 3}]'), {"rows": 2})

    @checked
    def parquet():
        """a Parquet sink writes a file for each checkpoint, not for each INSERT, and its rest when it is dropped"""
        server.execute(f"CREATE SINK archive FROM posted INTO FILES (path = '{FOLDER}/out/') FORMAT PARQUET")
        for number in range(40):
            server.execute(f"INSERT INTO posted VALUES ({number}, 0.5)")
            if number == 20:
                server.execute("CHECKPOINT")
        server.execute("DROP SINK archive")
        [(checkpoints,)] = rows(server, "SELECT max(checkpoint) FROM leibrix.checkpoints")
        assert 2 <= len(list(Path(FOLDER, "out").glob("part-*"))) <= checkpoints + 2
        run(server, f"""CREATE SOURCE archived (id int, x numeric)
                FROM FILES (path = '{FOLDER}/out/', wait_for_readers = 1) FORMAT PARQUET;
            CREATE MATERIALIZED VIEW of_archive AS SELECT count(DISTINCT id) AS n, sum(x) AS x FROM archived""")
        until(server, "SELECT * FROM of_archive", [(40, 20)])

done()
