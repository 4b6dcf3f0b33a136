"""Small changes to a PostgreSQL table of every type: after each refresh the dataset has the table's rows.

small_changes.py LEIBRIX FOLDER [ROUNDS]      LEIBRIX_SEED chooses the changes.

A round makes one change in each of 50 epochs. No change alters a count, so the comparison of rows has to find it.
A refresh must write exactly the epochs that PostgreSQL says have changed.
"""

import os
import random
import sys

from check import checked, done, equal
from imports import load, rows
from own_server import Server
from source_servers import postgres

program, folder, rounds = (sys.argv[1:] + [20])[:3]
seed, EPOCHS = int(os.environ.get("LEIBRIX_SEED", 1)), 50
TEXTS = ["", " ", "NULL", "1:a", ":", "Room 102, desk 0", "Room 105, desk 5", "Room 102, desk 1", "\u00fc", "u\u0308"]
NUMBERS, FRACTIONS = ["0", "1", "-1", "11"], ["0.00", "-0.01", "0.01"]
TIMES = ["2024-01-01 00:00:00", "2024-01-01 00:00:00.000001", "infinity", "-infinity"]
VALUES = {
    **dict.fromkeys(["text", "varchar(20)"], TEXTS),
    **dict.fromkeys(["smallint", "int", "oid"], ["0", "1", "11"]),
    "bigint": [*NUMBERS, "4294967296"],
    **dict.fromkeys(
        ["numeric(4,2)", "numeric(18,2)", "numeric(20,2)", "numeric(38,10)", "numeric", "money"], FRACTIONS
    ),
    **dict.fromkeys(["real", "float8"], [*NUMBERS, "-0", "1.0000001", "NaN", "Infinity"]),
    **dict.fromkeys(["timestamp", "timestamptz"], TIMES),
    **dict.fromkeys(["json", "jsonb"], ['{"min":1,"max":2}', '{"min":8,"max":7}', "null", '""']),
    "char(3)": ["", "a", "A"],
    "boolean": ["true", "false"],
    "bytea": ["", "\\x00", "\\x0000", "\\x5c783030"],
    "date": ["2024-01-02", "2024-02-01", "infinity"],
    "time": ["00:00", "00:00:00.000001", "24:00"],
    "timetz": ["01:00+01", "00:00+00", "01:00-01"],
    "interval": ["1 day", "24 hours", "30 days", "1 mon", "-1 day"],
    "uuid": ["0" * 32, "0" * 31 + "1", "0" * 15 + "1" + "0" * 16, "f" * 32],
    "inet": ["10.0.0.1", "10.0.0.1/8", "::1"],
    "macaddr": ["00:00:00:00:00:01", "00:00:00:00:01:00"],
    "varbit": ["", "0", "00"],
    "xml": ["<a/>", "<b/>"],
    "int4range": ["empty", "[1,2)", "[1,3)"],
    "point": ["(1,2)", "(2,1)"],
    "mood": ["ok", "OK", "NULL"],
    "pair": ["(a,)", "(,a)", '(a,"")', "(,)"],
    "int[]": ["{}", "{NULL}", "{1,11}", "{11,1}", "{111}"],
    "text[]": ["{}", '{""}', "{NULL}", '{"NULL"}', "{a,b}", '{"a, b"}'],
    "int[][]": ["{{1,2}}", "{{1},{2}}"],
}
COLUMNS = {f"c{place}": [None, *values] for place, values in enumerate(VALUES.values())}
choose = random.Random(seed)


def change(epoch):
    first, second = choose.sample(epoch, 2)
    column = choose.choice(list(COLUMNS))
    match choose.randrange(8):
        case 0:
            first.update(second)
        case 1:
            first[column], second[column] = second[column], first[column]
        case 2:
            first["c0"], first["c1"] = first["c1"], first["c0"]
        case _:
            first[column] = choose.choice([value for value in COLUMNS[column] if value != first[column]])


def store():
    """Writes the rows, and returns PostgreSQL's text of each epoch."""
    database.execute("DELETE FROM t")
    with database.cursor().copy("COPY t FROM STDIN") as copy:
        for place, epoch in enumerate(table):
            for row in epoch:
                copy.write_row([f"{2002 + place}-01-01", *row.values()])
    return rows(database, "SELECT array_agg(t::text ORDER BY t::text) FROM t GROUP BY day ORDER BY day")


def versions(name):
    return rows(
        server, f"SELECT version FROM leibrix.epochs WHERE dataset = '{name}' AND state = 'READY' ORDER BY epoch_id"
    )


def differences(before, after):
    return [place for place in range(EPOCHS) if before[place] != after[place]]


def texts(name):
    result = server.execute(f"TABLE {name}").pgresult
    return sorted(
        repr([result.get_value(row, cell) for cell in range(result.nfields)]) for row in range(result.ntuples)
    )


with postgres() as (database, options), Server(program, folder) as server:
    database.execute("CREATE TYPE mood AS ENUM ('ok', 'OK', 'NULL'); CREATE TYPE pair AS (a text, b text)")
    database.execute(f"CREATE TABLE t (day date, {', '.join(f'c{place} {kind}' for place, kind in enumerate(VALUES))})")
    table = [
        [{name: choose.choice(values) for name, values in COLUMNS.items()} for _ in range(4)] for _ in range(EPOCHS)
    ]
    server.execute(f"CREATE CATALOG pg WITH ({options})")

    @checked
    def _():
        """every change reaches the dataset, and no other epoch is written"""
        print(f"     seed {seed}")
        source = store()
        name, fresh = load(server, "pg.t", time_column="day", granularity="day"), load(server, "pg.t")
        for _ in range(int(rounds)):
            for epoch in table:
                change(epoch)
            earlier, source, before = source, store(), versions(name)
            server.execute(f"REFRESH DATASET {name}; REFRESH DATASET {fresh} FULL")
            equal(differences(before, versions(name)), differences(earlier, source))
            equal(texts(name), texts(fresh))

    @checked
    def _():
        """in PostgreSQL's dialect too; FULL writes every epoch, and a window does not outlast a TRUNCATE"""
        database.execute(
            "ALTER TABLE t "
            + ", ".join(f"DROP c{list(VALUES).index(kind)}" for kind in ["oid", "pair", "point", "int[][]"])
        )
        name = load(server, "pg.t", time_column="day", granularity="day", refresh_window="1 day", dialect="postgres")
        before = versions(name)
        database.execute("""CREATE TABLE old AS TABLE t; UPDATE old SET c1 = '!' WHERE day = '2003-01-01';
            TRUNCATE t; INSERT INTO t TABLE old""")
        server.execute(f"REFRESH DATASET {name}")
        equal(differences(before, versions(name)), [1])
        server.execute(f"REFRESH DATASET {name} FULL")
        equal(len(differences(before, versions(name))), EPOCHS)


done()
