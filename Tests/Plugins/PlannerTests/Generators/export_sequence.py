"""Writes random statements, with changes of the rows and settings between them, for SequenceTests.swift.

usage: export_sequence.py kernels|joins|levels SEED COUNT FILE

The statements are those of Tests/clients/dashboards, over a tenth of the rows. Here every relation is a dataset.
"""

import json
import sys
from pathlib import Path

CLIENTS = Path(__file__).resolve().parents[3] / "clients"
sys.path += [str(CLIENTS / "dashboards"), str(CLIENTS / "support")]
import levels  # noqa: E402
import related  # noqa: E402
import tiles  # noqa: E402

THINNING = 10


class Steps(list):
    def dataset(self, name, epochs, time=None, is_postgres=True):
        self.append({"dataset": {"name": name, "time": time, "epochs": epochs, "isPostgres": is_postgres}})

    def zone(self, name):
        self.append({"zone": {"name": name}})

    def query(self, sql, policies):
        self.append({"query": {"sql": sql, "policies": policies}})

    def execute(self, set_time_zone):
        """For `tiles.pages`, which takes this for a session."""
        self.zone(set_time_zone.split("'")[1])


def kernels(steps, dice, count):
    late_days = set()

    def epochs():
        """A late file may begin a new day."""
        for day in sorted({*range(tiles.DAYS), *late_days}):
            files = [tiles.day_rows(day, thinning=THINNING)] * (day < tiles.DAYS)
            files += [f"FROM ({tiles.day_rows(day, 1)}) LIMIT {3000 // THINNING}"] * (day in late_days)
            yield " UNION ALL ".join(f"({rows})" for rows in files)
        yield tiles.TIMELESS_ROWS

    steps.dataset("events", list(epochs()), "tz")
    steps.dataset("plain", [" UNION ALL ".join(f"({rows})" for rows in epochs())], is_postgres=False)
    for name, rows in tiles.DIMENSIONS.items():
        steps.dataset(name, [rows])
    halves = "(SELECT * FROM events WHERE tz < '2025-10-29' UNION ALL SELECT * FROM events WHERE tz >= '2025-10-28') u"
    relations = [(name, [], []) for name in ["events"] * 6 + ["plain"] * 3 + [halves]] + tiles.joined("events")
    for sql in tiles.pages(steps, relations, count):
        if dice.random() < 0.02:
            late_days ^= {dice.randrange(tiles.DAYS + 2)}
            steps.dataset("events", list(epochs()), "tz")
        steps.query(sql, {})


def changed_dimension(dice):
    """Keys come to repeat, go missing and come back."""
    number = dice.randrange(40)
    name, rows = dice.choice(
        [
            ("makers", f"FROM own WHERE id <> {number}"),
            ("makers", "FROM own UNION ALL SELECT 3, 'land 9'"),
            ("products", f"SELECT * REPLACE (if(id % 9 = {number % 9}, {number % 7}, kind) AS kind) FROM own"),
            ("products", f"FROM own WHERE id IS DISTINCT FROM {number}"),
            ("products", "FROM own UNION ALL FROM own WHERE id = 50"),
            ("customers", f"SELECT * REPLACE (if(store = {number % 12}, 'new', segment) AS segment) FROM own"),
            ("stores", f"SELECT * REPLACE (if(id = 2, {number % 12}, id)::SMALLINT AS id) FROM own"),
            ("tiers", f"SELECT * REPLACE (until + INTERVAL ({number % 4 - 2}) HOUR AS until) FROM own"),
        ]
    )
    return name, [f"WITH own AS ({related.DIMENSIONS[name]}) {rows}"]


def joins(steps, dice, count):
    steps.dataset("sales", [related.sale_rows(day, related.DAY_ROWS // THINNING) for day in range(related.DAYS)], "t")
    for name, rows in related.DIMENSIONS.items():
        steps.dataset(name, [rows])
    viewers = [
        {"products": "kind <> 2", "tags": "tag <> 'tag 0'"},
        {"products": "maker IN (SELECT id FROM makers WHERE land <> 'land 1')", "customers": "store < 8"},
    ]
    known = []
    for number in range(count):
        if number % 30 == 0:
            steps.zone(dice.choice(["UTC", "Europe/Berlin"]))
        if dice.random() < 0.25:
            steps.dataset(*changed_dimension(dice))
        # A statement that comes again meets what was cached for it, with other rows in its dimensions.
        known = known[-5:] + [dice.choice(known) if known and dice.random() < 0.3 else related.statement(suffixes=[""])]
        steps.query(known[-1], dice.choice(viewers) if dice.random() < 0.25 else {})


def second_levels(steps, dice, count):
    def publish_hits(*late_files):
        """An epoch has the rows of its day, from whichever file."""
        files = [*(levels.hit_rows(day, levels.DAY_ROWS // THINNING) for day in range(levels.DAYS)), *late_files]
        rows = " UNION ALL ".join(f"({own})" for own in files)
        day = f"floor((epoch(t) - epoch({levels.START})) / 86400)"
        periods = [*(f"{day} = {number}" for number in range(-1, levels.DAYS)), "t IS NULL"]
        steps.dataset("hits", [f"FROM ({rows}) WHERE {period}" for period in periods], "t")

    def publish_hosts(shift):
        columns = f"i::INT AS id, 'zone ' || (i + {shift}) % 3 AS zone, ((i + {shift}) % 40)::INT AS weight"
        steps.dataset("hosts", [f"SELECT {columns} FROM range(36) r(i)"])

    publish_hits()
    publish_hosts(0)
    viewers = [{"hits": "host <> 7"}, {"hits": "host IN (SELECT id FROM hosts WHERE weight < 30)"}]
    known = []
    for number in range(count):
        if dice.random() < 0.04:
            publish_hits(levels.hit_rows(number + 5, 500).replace(f"({number + 5} -", "(1 -"))
        if dice.random() < 0.1:
            publish_hosts(dice.randrange(40))
        kind = levels.KINDS[number % len(levels.KINDS)]
        known = known[-5:] + [dice.choice(known) if known and dice.random() < 0.15 else kind("hits")]
        steps.query(known[-1], dice.choice(viewers) if dice.random() < 0.2 else {})


SEQUENCES = {"kernels": (kernels, tiles.dice), "joins": (joins, related.dice), "levels": (second_levels, levels.dice)}

if __name__ == "__main__":
    (write, source), all_steps = SEQUENCES[sys.argv[1]], Steps()
    source.seed(int(sys.argv[2]))
    write(all_steps, source, int(sys.argv[3]))
    Path(sys.argv[4]).write_text(json.dumps(all_steps))
