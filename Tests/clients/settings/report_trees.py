"""Extends the generator of query trees with a large table, times, the clock, and joins on the key of shards."""

import datetime

from query_trees import COLUMNS, TABLES, TEXTS, Source, Trees, Value, listed, select, table_rows

# Rows have times at multiples of six hours from midnight in UTC. So no answer changes in the hour after this one,
# in any of the zones. The clocks of Berlin go forward two days later.
FIRST_CLOCK = datetime.datetime(2031, 3, 28, 1, tzinfo=datetime.UTC)
ZONES = ["UTC", "Europe/Berlin", "America/Los_Angeles"]
HEADERS, FACT, SETTING_VIEW = "t4", "t5", "chosen"
HEADER_ROWS = 300
SEEN = "TIMESTAMPTZ '2031-03-26 00:00:00+00' + to_hours(6 * (hash(id, 9) % 24)::int) AS seen"
VIEW = f"CREATE VIEW {SETTING_VIEW} AS SELECT * FROM {FACT} WHERE b <> current_setting('app.b')::int"
CLOCK_CONDITIONS = [
    "{} < now()",
    "{} >= now() - INTERVAL '24 hours'",
    "{} >= current_date",
    "{} < date_trunc('day', now())",
]
TIME_CONDITIONS = [
    "{} >= TIMESTAMPTZ '2031-03-{day} 06:30:00'",
    "{} < '2031-03-{day} 00:00:00'",
    "{}::date <> DATE '2031-03-{day}'",
    "date_trunc('day', {}) IN (SELECT seen::date FROM t1)",
]


def literal(value):
    return "NULL" if value is None else str(value) if isinstance(value, int) else f"'{value}'"


def numbered_rows(draw, first, count):
    """DuckDB's query for rows with the ids from `first` on."""
    salt = draw.randrange(1000)
    return f"""SELECT id::int AS id, nullif(hash(id, {salt}) % 9, 8)::int AS a,
        nullif(hash(id * 3, {salt}) % 7, 6)::int AS b, {TEXTS}[1 + (hash(id * 7, {salt}) % 6)::int] AS s, {SEEN}
        FROM range({first}, {first + count}) r(id)"""


def generated_tables(draw, fact_rows):
    """DuckDB's query for each table. The first headers have no partner in the fact."""
    selects = {HEADERS: numbered_rows(draw, 1, HEADER_ROWS), FACT: numbered_rows(draw, 20, fact_rows)}
    columns = ", ".join(f"{name}::{kind} AS {name}" for name, kind in COLUMNS.items())
    for table in TABLES:
        rows = ", ".join(f"({', '.join(map(literal, row))})" for row in [(0, 0, 0, ""), *table_rows(draw, table)])
        selects[table] = f"SELECT {columns}, {SEEN} FROM (VALUES {rows}) v({', '.join(COLUMNS)}) WHERE id > 0"
    return selects


class Reports(Trees):
    """Each method gives a statement with a short answer. `schemas` have namesakes of the tables."""

    def __init__(self, draw, schemas=()):
        super().__init__(draw)
        self.prefixes = ["", "", *(f"{schema}." for schema in schemas)]

    def aliased(self, table, alias):
        columns = [Value(f"{alias}.{column}", kind) for column, kind in COLUMNS.items()]
        return Source(f"{table} {alias}", columns, 0)

    def star(self, fact):
        """The fact, without its id, and up to two tables that it refers to."""
        text, (_, *columns), _ = self.aliased(fact, "f")
        for key in self.draw.sample(["a", "b"], self.draw.choice([0, 1, 1, 2])):
            other = self.aliased(self.draw.choice(self.prefixes) + self.draw.choice(["t1", "t2", "t3"]), f"by_{key}")
            text += f" {self.draw.choice(['JOIN', 'LEFT JOIN'])} {other.sql} ON by_{key}.id = f.{key}"
            columns += other.columns[1:]
        return Source(text, columns, 0)

    def totals(self, source, conditions):
        """The first column is a key, which is never NULL."""
        times = [Value("f.seen::date::text", "text"), Value("extract(hour FROM f.seen)::int", "int")]
        key = f"coalesce(({self.draw.choice(source.columns + times).sql})::text, '-')"
        totals = [Value("count(*)", "int"), self.aggregate(source.columns, self.draw.choice(["int", "int", "text"]))]
        rest = f"{source.sql} WHERE {' AND '.join(conditions) or 'true'} GROUP BY 1"
        return select([Value(key, "text"), *totals], rest, 0).sql

    def filters(self, source):
        time = self.draw.choice(TIME_CONDITIONS).format("f.seen", day=self.draw.randint(27, 31))
        return [condition for condition in (self.condition(0, source.columns), time) if self.chance(0.5)]

    def tile(self):
        source = self.star(FACT)
        keys, total = self.some(source.columns, 2), self.aggregate(source.columns, "int")
        rest = f"{source.sql} WHERE {' AND '.join(self.filters(source)) or 'true'} GROUP BY {listed(keys)}"
        return select([*keys, total], rest, 0).sql

    def keyed_tile(self):
        """Any write is likely to move groups into and out of the result."""
        source = self.star(FACT)
        return self.totals(source, self.filters(source)) + self.draw.choice(["", " HAVING count(*) % 3 > 0"])

    def clock_tile(self):
        return self.totals(self.star(FACT), [self.draw.choice(CLOCK_CONDITIONS).format("f.seen")])

    def volatile_clock_tile(self):
        """The clock beside a setting or chance."""
        fact, conditions = self.draw.choice([(SETTING_VIEW, []), (FACT, ["random() < 2"])])
        return self.totals(self.star(fact), [self.draw.choice(CLOCK_CONDITIONS).format("f.seen"), *conditions])

    def key_join(self):
        """A small and a large table, which shards divide alike."""
        left = self.aliased(self.draw.choice(self.prefixes) + HEADERS, "h")
        right = self.aliased(self.draw.choice(self.prefixes) + FACT, "f")
        kind = self.draw.choice(["LEFT JOIN", "LEFT JOIN", "LEFT JOIN", "JOIN"])
        joined, key = f"{left.sql} {kind} {right.sql} ON f.id = h.id", self.draw.choice(left.columns).sql
        exists = f"EXISTS (SELECT 1 FROM {right.sql} WHERE f.id = h.id AND {self.condition(0, right.columns)})"
        return self.draw.choice(
            [
                select(self.some(left.columns, 2) + self.some(right.columns, 2), f"{joined} WHERE h.id < 40", 0).sql,
                f"SELECT {key} AS c0, {self.aggregate(right.columns, 'int').sql} AS c1 FROM {joined} GROUP BY 1",
                f"SELECT {key} AS c0, percentile_disc(0.5) WITHIN GROUP (ORDER BY f.b) AS c1 FROM {joined} GROUP BY 1",
                f"SELECT {key} AS c0, count(*) AS c1 FROM {left.sql} WHERE NOT {exists} GROUP BY 1",
            ]
        )

    def tree(self):
        self.names = 0
        return self.query(self.draw.choice([1, 1, 2]), []).sql
