"""A lookup join loses no row, and finds the partners of a SELECT. usage: stream_lookups.py LEIBRIX FOLDER"""
import sys
from pathlib import Path

from check import checked, done, equal
from own_server import Server, refusal
from streaming import rows, run, until

PROGRAM, FOLDER = sys.argv[1], Path(sys.argv[2]).absolute()
STATE = "SELECT state, error LIKE '%{}%' FROM leibrix.streams WHERE stream = 'by_town'"
NOTE = "a note of more than twelve bytes"
for part in "lake", "in":
    (FOLDER / part).mkdir(parents=True)


def replace_shops(file, text):
    (FOLDER / f"lake/{file}.csv").write_text(text)
    run(server, f"DROP DATASET IF EXISTS shops;\nCREATE DATASET shops FROM lake.{file};\nREFRESH DATASET shops")


def sell(count=1):
    server.execute(f"INSERT INTO sales SELECT 1, '{NOTE}' FROM generate_series(1, {count})")


with Server(PROGRAM, FOLDER) as server:
    server.execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{FOLDER}/lake', dialect = 'postgres')")
    replace_shops("first", "id,town,floors\n1,Ayr,2\n")
    run(server, f"""CREATE SOURCE sales (shop bigint, note text);
        CREATE SOURCE filed (shop bigint) FROM FILES (path = '{FOLDER}/in') FORMAT JSON;
        CREATE MATERIALIZED VIEW by_town AS
            SELECT town, note, count(*) FROM sales LEFT JOIN shops ON id = shop GROUP BY 1, 2;
        CREATE MATERIALIZED VIEW of_files AS SELECT town FROM filed LEFT JOIN shops ON id = shop""")

    @checked
    def casts():
        """a cast of the lookup's column is kept, in any zone, and NaN in an unread column does no harm"""
        columns = "(sold_at timestamp, code int, size float8)"
        (FOLDER / "codes.csv").write_text("code,rate\n007,42\nx,1\n")
        run(server, f"""SET TimeZone = 'Asia/Tokyo';
            CREATE TABLE rates (set_at timestamp, zoned timestamptz, code text, size int, rate int, unread numeric);
            INSERT INTO rates VALUES ('2026-05-04 16:00', '2026-05-04 01:00', '007', 2, 42, 'NaN');
            CREATE SOURCE deals {columns};
            CREATE LOOKUP TABLE codes (code text, rate int, PRIMARY KEY (code))
                FROM CSV (path = '{FOLDER}/codes.csv') WITH (strategy = 'replicated');
            CREATE MATERIALIZED VIEW coded AS SELECT rate FROM deals s JOIN codes c ON c.code::int = s.code""")
        counts = {"r.set_at::date = s.sold_at::date": 2, "r.code::int = s.code": 1, "r.size = s.size": 1,
                  "r.zoned::date = s.sold_at::date": 2, "r.size::text = '0' || s.code": 0, "r.size = s.code::int8": 1}
        for number, condition in enumerate(counts):
            server.execute(f"""CREATE MATERIALIZED VIEW v{number} AS
                SELECT r.rate FROM deals s JOIN rates FOR SYSTEM_TIME AS OF PROCTIME() AS r ON {condition}""")
        server.execute("INSERT INTO deals VALUES ('2026-05-04 18:30', 7, 1.7), ('2026-05-04 00:10', 2, 2)")
        equal(rows(server, "SELECT error FROM leibrix.streams WHERE error IS NOT NULL"), [])
        equal({on: len(rows(server, f"TABLE v{number}")) for number, on in enumerate(counts)}, counts)
        equal(rows(server, "TABLE coded"), [(42,)])

    @checked
    def failed_list():
        """a list that fails in unnest() drops its own row only"""
        run(server, """CREATE SOURCE lists (items text);
            CREATE MATERIALIZED VIEW listed AS SELECT unnest(string_split(items, ',')::int[]) AS n FROM lists;
            INSERT INTO lists VALUES ('1,2'), ('x'), ('3')""")
        equal(sorted(rows(server, "TABLE listed")), [(1,), (2,), (3,)])
        server.execute("DROP SOURCE lists CASCADE")

    @checked
    def replaced():
        """a dataset may lose an unread column; without one that is read the view stops, and checkpoints go on"""
        replace_shops("second", "id,town\n1,Ayr\n")
        sell()
        equal(rows(server, "TABLE by_town"), [("Ayr", NOTE, 1)])
        replace_shops("third", "id,city\n1,Ayr\n")
        sell(2)
        until(server, STATE.format("Give it back the columns"), [("STOPPED", True)])
        run(server, "DROP DATASET shops;\nCHECKPOINT")
        sell(4)
        until(server, STATE.format("Create it again"), [("STOPPED", True)])

with Server(PROGRAM, FOLDER) as server:

    @checked
    def resumed():
        """rows that waited in a checkpoint or in the log are joined once the dataset is back"""
        replace_shops("fourth", "id,town\n1,Ayr\n")
        until(server, "TABLE by_town", [("Ayr", NOTE, 7)])

(FOLDER / "in/1.json").write_text('{"shop": 1}\n')
with Server(PROGRAM, FOLDER) as server:

    @checked
    def start():
        """rows that a connector finds at a start wait for the dataset"""
        until(server, "TABLE of_files", [("Ayr",)])
        equal(rows(server, "TABLE by_town"), [("Ayr", NOTE, 7)])
        equal(rows(server, "SELECT DISTINCT state, error, dropped_rows FROM leibrix.streams"), [("RUNNING", None, 0)])

    @checked
    def namesake():
        """a user's view does not read a table or a view that has taken the name of its dataset"""
        run(server, """CREATE USER kit PASSWORD 'p';\nCREATE SOURCE visits (shop bigint);
            GRANT SELECT ON visits, shops TO kit;\nCREATE TABLE closed AS SELECT 1::bigint AS id, 'secret' AS town""")
        kit = server.connect("kit")
        kit.execute("CREATE MATERIALIZED VIEW visited AS SELECT town FROM visits JOIN shops ON id = shop")
        server.execute("DROP DATASET shops")
        for kind in "TABLE", "VIEW", "MATERIALIZED VIEW":
            run(server, f"CREATE {kind} shops AS SELECT * FROM closed;\nINSERT INTO visits VALUES (1)")
            equal(refusal(kit, "TABLE visited").sqlstate, "42501")
            server.execute(f"DROP {kind} shops")
        replace_shops("fifth", "id,town\n1,Ayr\n")
        server.execute("GRANT SELECT ON shops TO kit")
        until(kit, "TABLE visited", [("Ayr",)] * 3)

    @checked
    def bound():
        """at the bound only the sources of the waiting stream refuse rows"""
        server.execute("DROP DATASET shops")
        sell(100_001)
        assert '"by_town" wait' in str(refusal(server, "INSERT INTO sales VALUES (1)"))
        run(server, "INSERT INTO deals (code) VALUES (7);\nDROP MATERIALIZED VIEW by_town")
        sell()

done()
