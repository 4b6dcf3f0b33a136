"""Primary and foreign keys of datasets: declared and imported, in pg_catalog, in GROUP BY, and validated by each load.

  dataset_keys.py LEIBRIX FOLDER
"""
import datetime as dt
import sys

from check import checked, done, equal
from imports import catalog, count, iceberg, ids, refused, rows, write
from own_server import Server, refusal
from source_servers import mariadb, postgres

import pyarrow as pa
from pyiceberg.schema import Schema
from pyiceberg.types import LongType, NestedField

program, folder = sys.argv[1:]
lake = f"{folder}/lake"
SHOPS = "id,Name,city\n1,a,Oslo\n2,b,Oslo\n"
write(lake, {"shops.csv": SHOPS, "sales.csv": "shop,line,n,boss\n1,1,5,\n1,2,6,1\n9,1,7,1\n"})
CATALOG_QUERIES = [
    """SELECT conrelid::regclass::text, conname, contype, conkey, confkey, conindid::regclass::text,
         pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 'public'::regnamespace ORDER BY 1, 2""",
    """SELECT constraint_name, k.table_name, column_name, ordinal_position, constraint_type
       FROM information_schema.key_column_usage k JOIN information_schema.table_constraints USING (constraint_name)
       WHERE k.table_schema = 'public' ORDER BY 1, 4""",
    """SELECT constraint_name, unique_constraint_name FROM information_schema.referential_constraints ORDER BY 1""",
    """SELECT table_name, column_name FROM information_schema.columns
       WHERE table_schema = 'public' AND is_nullable = 'NO' ORDER BY 1, 2""",
]


def keys(relation, connection=None):
    sql = f"SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = '{relation}'::regclass ORDER BY 1"
    return [row[0] for row in rows(connection or server, sql)]


def notices(sql):
    connection, found = server.connect(), []
    connection.add_notice_handler(lambda notice: found.append(notice.message_primary))
    connection.execute(sql)
    return " ".join(found)


def day(number, start, size=1):
    table = ids(size, start)
    noise = pa.array([hash((i, number)) for i in range(size)])
    return table.append_column("day", pa.array([dt.date(2024, 1, number)] * size)).append_column("noise", noise)


with postgres() as (source, postgres_options), Server(program, folder) as server:
    files = catalog(server, type="files", uri=lake, dialect="postgres")

    @checked
    def _():
        """declared keys show as those of PostgreSQL's tables do"""
        source.execute("""CREATE TABLE shops (id bigint PRIMARY KEY, "Name" text, city text);
            CREATE TABLE sales (shop bigint REFERENCES shops, line bigint, n bigint, boss bigint,
              CONSTRAINT lines PRIMARY KEY (shop, line), FOREIGN KEY (boss, shop) REFERENCES sales (line, shop))""")
        server.execute(f"CREATE DATASET shops FROM {files}.shops; ALTER DATASET shops ADD PRIMARY KEY (id)")
        server.execute(f"""CREATE DATASET sales (FOREIGN KEY (boss, shop) REFERENCES sales (line, shop),
            CONSTRAINT lines PRIMARY KEY (shop, line)) FROM {files}.sales; REFRESH DATASET sales""")
        server.execute("ALTER DATASET sales ADD FOREIGN KEY (shop) REFERENCES shops")
        for sql in CATALOG_QUERIES:
            equal(rows(server, sql), rows(source, sql))

    @checked
    def _():
        """GROUP BY a primary key gives the other columns, and no answer relies on a foreign key"""
        grouped = 'SELECT s."Name", sum(n) FROM {} s LEFT JOIN sales ON shop = s.id GROUP BY s.id ORDER BY 1'
        equal(rows(server, grouped.format("shops")), [("a", 11), ("b", None)])
        refused(server, "SELECT n FROM sales GROUP BY shop", "42803")
        equal(count(server, "sales JOIN shops ON shop = id"), 2)
        server.execute(f"CREATE DATASET duck (PRIMARY KEY (ID)) FROM {files}.shops WITH (dialect = 'duckdb')")
        server.execute("REFRESH DATASET duck")
        equal(rows(server, grouped.format("duck")), [("a", 11), ("b", None)])
        server.execute("ALTER DATASET duck DROP CONSTRAINT duck_pkey")
        refused(server, grouped.format("duck"), "42803")

    @checked
    def _():
        """what is no key is refused, and changes nothing"""
        for change, *words in [
            ("duck ADD PRIMARY KEY (city)", "23505"), ("duck ADD PRIMARY KEY (nope)", "42703"),
            ("duck ADD PRIMARY KEY (id, id)", "42701"), ("shops ADD PRIMARY KEY (city)", "42P16"),
            ("duck ADD CONSTRAINT lines PRIMARY KEY (id)", "42P07"), ("duck ADD UNIQUE (id)", "0A000"),
            ("duck ADD FOREIGN KEY (id) REFERENCES sales", "42830"), ("duck DROP PRIMARY KEY", "42704"),
            ("duck ADD FOREIGN KEY (city) REFERENCES shops (city)", "42830"),
            ("duck ADD FOREIGN KEY (nope) REFERENCES shops", "42703"),
            ("duck ADD FOREIGN KEY (id) REFERENCES nope", "42P01"),
            ("duck ADD FOREIGN KEY (id) REFERENCES shops ON DELETE CASCADE", "0A000"),
            ("sales ADD CONSTRAINT lines FOREIGN KEY (n) REFERENCES shops", "42710"),
        ]:
            refused(server, f"ALTER DATASET {change}", *words)
        equal(refusal(server, "ALTER DATASET duck ADD PRIMARY KEY (city)").diag.message_detail,
              "Key (city)=(Oslo) is duplicated.")
        server.execute(f"CREATE DATASET cities (PRIMARY KEY (city)) FROM {files}.shops WITH (fallback = false)")
        refused(server, "REFRESH DATASET cities", "23505")
        unready = refusal(server, "SELECT * FROM cities").diag
        assert "not READY" in unready.message_primary and "Oslo" not in (unready.message_detail or "")
        server.execute("DROP DATASET cities")
        refused(server, f"CREATE DATASET x (city, PRIMARY KEY (id)) FROM {files}.shops", "42703")
        assert "skipping" in notices("ALTER DATASET duck DROP CONSTRAINT IF EXISTS nope")
        server.execute("CREATE USER ana PASSWORD 'p'")
        refused(server.connect("ana"), "ALTER DATASET shops DROP PRIMARY KEY", "42501")
        equal(keys("duck"), [])

    @checked
    def _():
        """a load that violates a declared key fails, and the earlier rows serve"""
        for line, state in ("2,c,Rome\n", "23505"), (",c,Rome\n", "23502"):
            write(lake, {"shops.csv": SHOPS + line})
            refused(server, "REFRESH DATASET shops", state, "shops_pkey")
            refused(server, f"CREATE OR REPLACE DATASET shops FROM {files}.shops WHERE true", state)
            equal(count(server, "shops"), 2)
        server.execute(f"CREATE DATASET never (PRIMARY KEY (id)) FROM {files}.shops WITH (fallback = false)")
        refused(server, "REFRESH DATASET never", "23502")
        server.execute("ALTER DATASET never DROP PRIMARY KEY; REFRESH DATASET never")
        equal(count(server, "never"), 3)
        write(lake, {"shops.csv": SHOPS})

    @checked
    def _():
        """a new epoch is compared with those that are kept"""
        write(lake, {"events/part-1.parquet": day(1, 0, 3)})
        server.execute(f"""CREATE DATASET events (PRIMARY KEY (id)) FROM {files}.events
            WITH (time_column = 'day', granularity = 'day'); REFRESH DATASET events""")
        write(lake, {"events/part-2.parquet": day(2, 2)})
        refused(server, "REFRESH DATASET events", "23505")
        write(lake, {"events/part-2.parquet": day(2, 3)})
        server.execute("REFRESH DATASET events")
        equal(count(server, "events"), 4)

    @checked
    def _():
        """a foreign key follows a dataset's name, blocks no DROP, and returns with its target"""
        server.execute("CREATE TABLE cities (gone int, name text UNIQUE); ALTER TABLE cities DROP gone")
        server.execute("""ALTER DATASET duck ADD FOREIGN KEY (city) REFERENCES cities (name);
            ALTER DATASET duck ADD FOREIGN KEY (id) REFERENCES shops; ALTER DATASET shops RENAME TO stores""")
        both = ["FOREIGN KEY (city) REFERENCES cities(name)", "FOREIGN KEY (id) REFERENCES stores(id)"]
        equal(keys("duck"), both)
        (_, statement), = rows(server, "SHOW CREATE DATASET stores")
        server.execute("DROP TABLE cities; DROP DATASET stores")
        equal(keys("duck"), [])
        server.execute(f"{statement}; CREATE OR REPLACE DATASET duck FROM {files}.shops")
        equal(keys("duck"), both[1:])

    @checked
    def _():
        """an import brings PostgreSQL's keys; one that does not hold is dropped with a notice, and all rows load"""
        source.execute("INSERT INTO shops VALUES (1, 'a', 'Oslo'); CREATE TABLE kiosks () INHERITS (shops)")
        server.execute(f"CREATE CATALOG pg WITH ({postgres_options}); IMPORT DATASETS FROM pg INTO pg")
        equal(notices("REFRESH DATASET pg.shops"), "")
        equal(keys("pg.shops"), ["PRIMARY KEY (id)"])
        assert "FOREIGN KEY (shop) REFERENCES pg.shops(id)" in keys("pg.sales")
        source.execute("INSERT INTO kiosks VALUES (1, 'b', 'Rome')")
        assert "primary key was dropped" in notices("REFRESH DATASET pg.shops")
        equal((keys("pg.shops"), count(server, "pg.shops"), len(keys("pg.sales"))), ([], 2, 2))
        server.execute("CREATE OR REPLACE DATASET pg.shops FROM pg.shops")
        equal((keys("pg.shops"), count(server, "pg.shops")), ([], 2))
        server.execute("ALTER DATASET pg.shops ADD PRIMARY KEY (city)")
        equal(notices("REFRESH DATASET pg.shops"), "")
        server.execute("ALTER DATASET pg.sales DROP CONSTRAINT sales_boss_shop_fkey")
        server.execute("ALTER DATASET pg.sales DROP PRIMARY KEY")
        equal(keys("pg.sales"), ["FOREIGN KEY (shop) REFERENCES pg.shops(id)"])

    @checked
    def _():
        """so it does MySQL's keys, and Iceberg's identifier fields"""
        with mariadb("""CREATE TABLE a (x int, y int, z int UNIQUE, PRIMARY KEY (y, x));
                CREATE TABLE b (p int, q int, FOREIGN KEY (q, p) REFERENCES a (y, x))""") as options:
            server.execute(f"CREATE CATALOG my WITH ({options}); IMPORT DATASETS FROM my INTO my; REFRESH DATASET my.a")
        equal(keys("my.a") + keys("my.b"), ["PRIMARY KEY (y, x)", "FOREIGN KEY (q, p) REFERENCES my.a(y, x)"])
        schema = Schema(NestedField(1, "id", LongType(), required=True), identifier_field_ids=[1])
        table = iceberg(f"{folder}/iceberg").create_table("ns.t", schema)
        table.append(two := ids(2).cast(schema.as_arrow()))
        server.execute(f"IMPORT DATASETS FROM {catalog(server, type='iceberg', uri=f'{folder}/iceberg')}")
        server.execute("REFRESH DATASET ns.t")
        equal(keys("ns.t"), ["PRIMARY KEY (id)"])
        table.append(two)
        assert "primary key was dropped" in notices("REFRESH DATASET ns.t")
        equal((keys("ns.t"), count(server, "ns.t")), ([], 4))


@checked
def _():
    """keys, and the loss of one, outlast a restart"""
    with server:
        equal((keys("stores"), keys("ns.t"), len(keys("sales"))), (["PRIMARY KEY (id)"], [], 3))


@checked
def _():
    """a dataset that is only partly in memory is validated at its source"""
    write(lake, {f"large/part-{n}.parquet": day(n, n * 20_000, 20_000) for n in range(1, 9)})
    with Server(program, f"{folder}/small", "--dataset-memory=600KB") as small:
        small.execute(f"""CREATE DATASET t FROM {catalog(small, type="files", uri=lake)}.large
            WITH (time_column = 'day', granularity = 'day'); REFRESH DATASET t""")
        assert rows(small, "SELECT count(*) FROM leibrix.epochs WHERE rows > 0 AND bytes = 0")[0][0] > 0
        refused(small, "ALTER DATASET t ADD PRIMARY KEY (day)", "23505")
        small.execute("ALTER DATASET t ADD PRIMARY KEY (id)")
        write(lake, {"large/part-9.parquet": day(9, 20_000)})
        refused(small, "REFRESH DATASET t", "23505")
        refused(small, "ALTER DATASET t ADD CHECK (day > '2024-01-01')", "23514", "20000 rows")
        small.execute("ALTER DATASET t DROP PRIMARY KEY")
        write(lake, {"large/part-9.parquet": day(9, 0)})
        small.execute("REFRESH DATASET t; ALTER DATASET t ADD CHECK (id >= 0)")
        write(lake, {"large/part-1.parquet": day(1, -3, 20_000)})
        refused(small, "REFRESH DATASET t", "23514", "3 rows")


done()
