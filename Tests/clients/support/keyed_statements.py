"""Seeded statements that nest joins, groups, windows and lists by two keys, as SQL that PostgreSQL takes too.

Every level has the same columns, so any can read any other:

    id  unique    a  a person    b  a visit    t  a time, with ties    v  a number    g  a label

All but `id` may be NULL. No level depends on which of several equal rows or values it is given.
"""

import random
import re

# A key's type in the events and in the other relations, each with an expression that makes its value of the number `#`.
# With `is_exact` equal values are identical, so they can be shown, and the kernels number them.
KEY_TYPES: dict[str, tuple[tuple[str, str], tuple[str, str], bool]] = {
    "uuid": (("uuid", "md5(#::text)::uuid"), ("uuid", "md5(#::text)::uuid"), True),
    "texts": (("text", "'a shared beginning ' || #"), ("varchar(40)", "'a shared beginning ' || #"), True),
    "dense": (("int", "#"), ("bigint", "#"), True),
    "sparse": (("bigint", "# * 1000003::bigint - 9000000000"), ("bigint", "# * 1000003::bigint - 9000000000"), True),
    "bytes": (("bytea", "decode(left(md5(#::text), 10), 'hex')"),) * 2 + (True,),
    "decimals": (("numeric(12, 1)", "# * 0.5"), ("numeric(14, 3)", "# * 0.5"), False),
    "short": (("text", "CASE # WHEN 7 THEN '' ELSE #::text END"),) * 2 + (True,),
    "floats": (("float8", "CASE # WHEN 1 THEN 'NaN'::float8 ELSE # END"), ("float8", "-(0 - #::float8)"), False),
    "citext": (("citext", "CASE id % 2 WHEN 0 THEN 'Key' ELSE 'kEY' END || #"), ("citext", "'KEY' || #"), False),
    "char": (("char(8)", "'c' || #"), ("char(14)", "'c' || #"), False),
    "collated": (('text COLLATE "en-x-icu"', "CASE # % 2 WHEN 0 THEN 'a' ELSE 'B' END || #"),) * 2 + (True,),
    "numerics": (("numeric", "CASE id % 2 WHEN 0 THEN # ELSE #::numeric(12, 2) END"), ("numeric", "#"), False),
    "intervals": (("interval", "# * interval '1 day'"), ("interval", "# * interval '24 hours'"), False),
    "dates": (("date", "date '1900-01-01' + #"), ("date", "date '1900-01-01' + #"), False),
}
EVENT_ROWS, VISIT_ROWS, DAYS = 204_000, 60_000, 40
HIDDEN = "id % 7 = 3"
COLUMNS = "id", "a", "b", "t", "v", "g"
# Two of these fit a bigint.
ID_LIMIT = 2_000_000_011


def definitions(events: str, visits: str, aliases: str, keys: list[str]) -> dict[str, tuple[str, str]]:
    """For each relation its columns, and a query for the rows whose ids are between `{first}` and `{last}`."""

    def relation(side: int, scale: float, person: str) -> tuple[str, str]:
        (a_type, a), (b_type, b) = (KEY_TYPES[key][side] for key in keys)
        number = f"(id * {scale})::int"
        a, b = a.replace("#", f"({person.replace('#', number)})"), b.replace("#", f"({number} / 5 + id % 2)")
        seconds = DAYS * 86_400 // EVENT_ROWS
        return (
            f"(id bigint PRIMARY KEY, a {a_type}, b {b_type}, t timestamp, v int, g text)",
            f"""SELECT id, CASE WHEN id % 53 > 0 THEN ({a})::{a_type} END,
                CASE WHEN id % 59 > 0 THEN ({b})::{b_type} END,
                CASE WHEN id % 61 > 0 THEN timestamp '2026-01-01'
                    + {number} % {EVENT_ROWS} / 3 * interval '{3 * seconds} seconds' END,
                CASE WHEN id % 11 > 0 THEN id::bigint * 7919 % 23 END,
                (ARRAY['view', 'cart', 'buy', 'view'])[1 + id * 13 % 5]
                FROM generate_series({{first}}, {{last}}) s(id)""",
        )

    person = "# % 204000 / 8 + id * 37 % 101"
    return {
        events: relation(0, 1, person),
        visits: relation(1, EVENT_ROWS / VISIT_ROWS, person),
        aliases: relation(1, 70, "# / 8 + 90000 * (id % 3 / 2)"),
    }


def for_postgres(sql: str) -> str:
    sql = re.sub(r"any_value\((\w+)\)", r"(array_agg(\1))[1]", sql)
    picked = r"(array_agg(\2 ORDER BY id \1) FILTER (WHERE \2 IS NOT NULL))[1]"
    return re.sub(r"arg_(min|max)\((\w+), id\)", picked, sql).replace("id min)", "id)").replace("id max)", "id DESC)")


class Generator:
    def __init__(self, draw: random.Random, events: str, visits: str, aliases: str, exact_keys: list[str]) -> None:
        self.draw, self.events, self.visits, self.aliases, self.exact_keys = draw, events, visits, aliases, exact_keys
        self.items: list[str] = []
        self.period = ""

    def pick(self, *choices: str) -> str:
        return self.draw.choice(choices)

    def statement(self, depth: int) -> str:
        """Statements that follow each other often have one period, as the tiles of a page do."""
        if not self.period or self.draw.random() < 0.2:
            first = f"timestamp '2026-01-01' + interval '{self.draw.randrange(DAYS * 24 - 30)} hours'"
            hours = self.draw.choice([0, 3, 3, 8, 8, 8, 26])
            self.period = f"t >= {first} AND t < {first} + interval '{hours} hours'"
        self.items = []
        body = self.summary(self.level(depth))
        return ("WITH " + ", ".join(self.items) + " " if self.items else "") + body

    def summary(self, rows: str) -> str:
        label = self.pick("g", "v", "date_trunc('day', t)", "v % 3, g", "a IS NULL, t IS NULL", "", *self.exact_keys)
        measures = ["count(*)", "sum(id % 1009)", "sum(v)", "count(DISTINCT a)"] + self.draw.sample(
            [
                "count(b)",
                "count(DISTINCT b) FILTER (WHERE v > 9)",
                "min(t)",
                "max(t) FILTER (WHERE g = 'buy')",
                "count(DISTINCT CASE WHEN g = 'cart' THEN a END)",
                "percentile_cont(0.5) WITHIN GROUP (ORDER BY v)",
                "percentile_disc(0.25) WITHIN GROUP (ORDER BY t)",
                "round(avg(v), 6)",
                "sum(DISTINCT v)",
                "max(g)",
                "bool_or(v = 3)",
                "string_agg(DISTINCT g, ',' ORDER BY g)",
                "md5(string_agg(v::text, '' ORDER BY id))",
                "arg_max(g, id)",
            ],
            3,
        )
        if self.draw.random() < 0.15:
            measures = ["count(DISTINCT a)", "count(DISTINCT b)", "max(v)"]
        return f"SELECT {label + ', ' if label else ''}{', '.join(measures)} FROM {rows} x" + (
            label and f" GROUP BY {label}"
        )

    def select(self, rest: str, source: str = "", **changed: str) -> str:
        columns = (f"{changed.get(name, source + name)} AS {name}" for name in COLUMNS)
        return f"(SELECT {', '.join(columns)} {rest})"

    def scan(self) -> str:
        more = self.pick("", "", "", " AND g = 'view'", " AND v < 12", " AND a IS NOT NULL", " AND g <> 'buy'")
        period = f"({self.period} OR t IS NULL AND id < 9000)" if self.draw.random() < 0.1 else self.period
        return self.select(f"FROM {self.pick(self.events, self.events, self.visits)} WHERE {period}{more}")

    def level(self, depth: int) -> str:
        if depth == 0:
            return self.scan()
        operators = [self.grouped, self.windowed, self.joined, self.searched] * 2
        operators += [self.merged, self.listed, self.distinct, self.united, self.crossed, self.self_joined]
        rows = self.draw.choice(operators)(self.level(depth - 1), depth)
        if self.draw.random() < 0.15:
            condition = self.pick(
                "v > 2", "g <> 'cart'", "b IS NOT NULL", "v IS NULL OR g = 'view'", "100 / (v + 1) > 5"
            )
            rows = self.select(f"FROM {rows} x WHERE {condition}")
        return rows

    def other(self, depth: int) -> str:
        return self.level(self.draw.randrange(min(depth, 2)))

    def grouped(self, rows: str, _: int, keys: str = "") -> str:
        keys = keys or self.pick("a", "b", "a, b", "a, g", "a, date_trunc('hour', t)", "a, t")
        columns = {
            name: self.pick(name, f"any_value({name})")
            if name in keys.split(", ")
            else f"arg_{self.pick('min', 'max')}({name}, id)"
            for name in ("a", "b", "g")
        }
        time = self.pick("min(t)", "max(t)", "min(t) FILTER (WHERE g = 'cart')", "min(CASE WHEN v > 5 THEN t END)")
        value = self.pick("count(*)", "sum(v) % 50", "max(v)", "count(DISTINCT b)", "count(v)", "arg_min(v, id)")
        having = self.pick("", "", "", " HAVING count(*) > 1")
        return self.select(
            f"FROM {rows} x GROUP BY {keys}{having}", id="min(id)", t=time, v=f"({value})::int", **columns
        )

    def windowed(self, rows: str, _: int) -> str:
        key, time = self.pick("a", "a", "b", "a, g"), self.pick("t", "t DESC", "t NULLS FIRST", "g DESC, t", "v")
        peers, total = f"PARTITION BY {key} ORDER BY {time}", f"PARTITION BY {key} ORDER BY {time}, id"
        frames = ["UNBOUNDED PRECEDING AND CURRENT ROW", "CURRENT ROW AND UNBOUNDED FOLLOWING"]
        shifted = [
            "UNBOUNDED PRECEDING AND 1 PRECEDING",
            "2 FOLLOWING AND UNBOUNDED FOLLOWING",
            "1 PRECEDING AND 1 FOLLOWING",
        ]

        def frame() -> str:
            by_rows = f"{total} ROWS BETWEEN {self.pick(*frames, *shifted)}"
            by_range = f"{peers} RANGE BETWEEN {frames[1]}"
            return f"OVER ({self.pick(peers, f'PARTITION BY {key}', by_range, by_rows, by_rows)})"

        value = self.pick(
            f"row_number() OVER ({total})",
            f"{self.pick('rank', 'dense_rank')}() OVER ({peers})",
            self.pick("sum(v)", "count(*)", "count(b)", "max(v)")
            + f"{self.pick('', ' FILTER (WHERE v > 4)')} {frame()} % 50",
            f"lag(v, 2, 7) OVER ({total})",
        )
        shift = self.pick("lag", "lead", "first_value", "last_value")
        changed = self.draw.choice(
            [{}, {"b": f"{shift}(b) OVER ({total})"}, {"t": f"min(CASE g WHEN 'buy' THEN t END) {frame()}"}]
        )
        return self.select(f"FROM {rows} x", v=f"({value})::int", **changed)

    def condition(self, key: str) -> str:
        later = "r.t > l.t AND r.t <= l.t + interval '20 minutes'"
        more = self.pick(
            "", "", later, "r.t <= l.t", "r.t >= l.t AND r.v < l.v", "r.g <> l.g", "l.g = r.g", "r.v > 4", "l.v > 4"
        )
        return f"l.{key} = r.{key}" + (more and f" AND {more}")

    def pairs(self, left: str, right: str, condition: str) -> str:
        tables = self.pick(
            f"{left} l JOIN {right} r ON",
            f"{left} l LEFT JOIN {right} r ON",
            f"{right} r RIGHT JOIN {left} l ON",
            f"{left} l, {right} r WHERE",
        )
        columns = {name: self.pick(f"l.{name}", f"r.{name}", f"coalesce(r.{name}, l.{name})") for name in COLUMNS[1:]}
        return self.select(
            f"FROM {tables} {condition}",
            id=f"l.id % {ID_LIMIT} * 1234567891 + coalesce(r.id, 0) % {ID_LIMIT} * 3 + 1",
            **columns,
        )

    def joined(self, rows: str, depth: int) -> str:
        key = self.pick("a", "b")
        if self.draw.random() < 0.25:
            return self.pairs(rows, self.scan(), self.condition("b") + " AND l.id % 2 = r.id % 2")
        return self.pairs(rows, self.grouped(self.other(depth), 0, key), self.condition(key))

    def self_joined(self, rows: str, _: int) -> str:
        name = f"item{len(self.items)}"
        self.items.append(f"{name} AS {rows}")
        return self.pairs(name, self.grouped(name, 0, "a, g"), self.condition("a"))

    def searched(self, rows: str, depth: int) -> str:
        key, other, negation = self.pick("a", "b"), self.other(depth), self.pick("", "NOT ")
        test = self.pick(
            f"{negation}EXISTS (SELECT 1 FROM {other} r WHERE {self.condition(key)})",
            f"{negation}EXISTS (SELECT 1 FROM {other} r WHERE {self.condition(key)})",
            f"l.{key} {negation}IN (SELECT {key} FROM {other} r{self.pick('', f' WHERE {key} IS NOT NULL')})",
        )
        return (
            self.select(f"FROM {rows} l WHERE {test}")
            if self.draw.random() < 0.6
            else self.select(f"FROM {rows} l", v=f"({test})::int")
        )

    def merged(self, rows: str, _: int) -> str:
        chain = f"(SELECT id, a, lead(a) OVER (ORDER BY id) AS heir FROM {self.aliases} WHERE id < 900)"
        heirs = f"(SELECT a, arg_max(heir, id) AS heir FROM {chain} y GROUP BY a)"
        heirs = self.pick(heirs, f"(SELECT b, arg_max(a, id) AS heir FROM {self.aliases} GROUP BY b)")
        key = "a" if "lead" in heirs else "b"
        who = self.pick("coalesce(h.heir, l.a)", "CASE WHEN l.v > 9 THEN h.heir ELSE l.a END")
        return self.select(f"FROM {rows} l LEFT JOIN {heirs} h ON h.{key} = l.{key}", "l.", a=who)

    def listed(self, rows: str, _: int) -> str:
        times = "array_agg(DISTINCT date_trunc('hour', t))" + self.pick("", " FILTER (WHERE v > 3)")
        others = "min(id) AS id, arg_min(b, id) AS b, max(v) AS v, min(g) AS g"
        lists = f"(SELECT a, {others}, {times} AS times FROM {rows} x GROUP BY a)"
        number = f"l.id % {ID_LIMIT} * 10007 + coalesce(date_part('doy', u.t) * 24 + date_part('hour', u.t), 0)::int"
        return self.select(f"FROM {lists} l, unnest(times) u(t)", "l.", id=number, t="u.t")

    def distinct(self, rows: str, _: int) -> str:
        key = self.pick("a", "b", "a, g")
        if self.draw.random() < 0.5:
            return f"(SELECT DISTINCT ON ({key}) * FROM {rows} x ORDER BY {key}, t {self.pick('', 'DESC')}, id)"
        return self.select(f"FROM {rows} l JOIN (SELECT DISTINCT a FROM {self.scan()} y) r ON r.a = l.a", "l.")

    def united(self, rows: str, depth: int) -> str:
        parts = (
            self.select(f"FROM {own} x", id=f"id % {ID_LIMIT} * 2 + {side}")
            for side, own in enumerate([rows, self.other(depth)])
        )
        return f"({self.pick(' UNION ALL ', ' UNION ALL ', ' UNION ').join(parts)})"

    def crossed(self, rows: str, _: int) -> str:
        days = f"(SELECT n, timestamp '2026-01-01' + n * interval '1 day' AS day FROM generate_series(1, {DAYS}) s(n))"
        within = "l.t <= d.day AND l.t > d.day - interval '2 days'"
        return self.select(f"FROM {rows} l, {days} d WHERE {within}", "l.", id=f"l.id % {ID_LIMIT} * 64 + n", t="d.day")
