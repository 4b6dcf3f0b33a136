"""A PostgreSQL source's char(n) and enums in imported datasets, against the source's own answers.

  source_types.py LEIBRIX FOLDER
"""
import sys

from check import check, checked, done, equal
from own_server import Server, refusal
from source_servers import postgres

program, folder = sys.argv[1:]


def agrees(sql, parameters=None):
    return equal(server.execute(sql, parameters).fetchall(), source.execute(sql, parameters).fetchall())


with postgres() as (source, options), Server(program, folder) as server:
    source.execute("""
        CREATE TYPE state AS ENUM ('new', 'it''s sent', 'done'); CREATE TYPE "Size" AS ENUM ('s', 'l');
        CREATE TYPE mood AS ENUM ('ok'); CREATE TYPE unused AS ENUM ('x'); CREATE TYPE taken AS ENUM ('theirs');
        CREATE TABLE parcels (id int, mode char(6), typed varchar(6), state state, sizes "Size"[]);
        INSERT INTO parcels VALUES (1, 'air', 'air ', 'new', '{s}'), (2, 'air', 'sea', 'done', '{s,l}'),
          (3, 'rail', 'rail', 'it''s sent', NULL);
        CREATE TABLE returns (state state, taken taken); CREATE TABLE older (mood mood)""")
    server.execute(f"CREATE CATALOG pg WITH ({options})")
    server.execute("CREATE TYPE taken AS ENUM ('ours'); CREATE DATASET older FROM pg.older")
    report = server.execute("IMPORT DATASETS FROM pg").fetchall()
    server.execute("REFRESH DATASET parcels")

    @checked
    def _():
        """the enums of new datasets become types, unless their names are taken"""
        equal([row[2] for row in report], ["EXISTS", "CREATED", "CREATED"])
        types = server.execute("SELECT typname FROM pg_type WHERE typtype = 'e' ORDER BY 1").fetchall()
        equal(types, [("Size",), ("state",), ("taken",)])
        equal(server.execute("SELECT 'ours'::taken::text").fetchall(), [("ours",)])
        equal(refusal(server.connect(), "SELECT id FROM parcels WHERE state = 'lost'::state").sqlstate, "22P02")
        equal({row[2] for row in server.execute("IMPORT DATASETS FROM pg")}, {"EXISTS"})

    for condition, parameters in [
        ("state = 'done'::state", None), ("state < CAST('done' AS public.state)", None),
        ("state = ANY ('{new,done}'::state[])", None), ("state = %s::state", ["it's sent"]),
        ("'l'::\"Size\" = ANY (sizes)", None),
        ("mode = 'air   '", None), ("mode IN ('air   ', 'rail  ')", None), ("mode <> 'air '", None),
        ("mode = 'air '::text", None), ("mode = typed", None), ("mode = %s", ["air   "]),
        ("mode = %s::varchar", ["air   "]), ("mode = ANY (%s)", [["rail  "]]), ("mode BETWEEN 'air ' AND 'b'", None),
    ]:
        sql = f"SELECT id, mode, state FROM parcels WHERE {condition} ORDER BY id"
        check(condition, lambda sql=sql, parameters=parameters: agrees(sql, parameters))

    @checked
    def _():
        """filters of one shape keep their own constants"""
        for value in ["air", "air   ", "rail  ", "rail", "air "]:
            agrees(f"SELECT count(*) FROM parcels WHERE mode = '{value}'")

    @checked
    def _():
        """another type makes a new version, also a narrower one; without following, a changed value stops"""
        changes = [("char(5)", "varchar(20)", True), ("char(5)", "char(7)", True), ("float8", "real", True)]
        for number, (old, new, stops) in enumerate([*changes, ("bigint", "int", False), ("varchar(5)", "text", False)]):
            name = f"retyped{number}"
            source.execute(f"CREATE TABLE {name} AS SELECT 0.1::{old} AS v")
            for dataset, action in (name, "follow"), (f"{name}_stops", "stop"):
                options = f"dialect = 'postgres', on_schema_change = '{action}'"
                server.execute(f"CREATE DATASET {dataset} FROM pg.{name} WITH ({options})")
                server.execute(f"REFRESH DATASET {dataset}")
            source.execute(f"ALTER TABLE {name} ALTER v TYPE {new}")
            server.execute(f"REFRESH DATASET {name}")
            agrees(f"SELECT v, v::text FROM {name}")
            declared = (
                f"SELECT atttypid, atttypmod FROM pg_attribute WHERE attrelid = '{name}'::regclass AND attnum = 1"
            )
            agrees(declared)
            if stops:
                assert '"v" changed' in str(refusal(server.connect(), f"REFRESH DATASET {name}_stops"))

done()
