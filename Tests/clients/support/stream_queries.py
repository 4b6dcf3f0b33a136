"""Composes stream queries from a seed, each with the batch query that means the same in SQLite.

Every relation has the columns k, v, s and ts, so any step can read any other. In the batch a time is a number of
seconds, and windows and ASOF joins are spelled out by their definitions.
"""
import random
import re
from dataclasses import dataclass

SOURCES = ("a", "b", "c")
FILTERS = ("{0}.v > 3", "{0}.v % 2 = 0", "{0}.s IS NOT NULL", "{0}.s <> 'x'", "({0}.v IS NULL OR {0}.k < 2)",
           "({0}.v = 0 OR 12 / {0}.v > 1)")
PAIR_FILTERS = ("{0}.v <> {1}.v", "{0}.v < {1}.v", "({0}.v > 4 OR {1}.s = 'x')", "{1}.v <> 0 AND {0}.v / {1}.v < 2")
AGGREGATES = ("count(*)", "count(v)", "sum(v)", "min(v)", "max(v)", "count(DISTINCT v)", "sum(v) FILTER (WHERE v > 2)")


@dataclass
class Relation:
    stream: str
    batch: str
    has_time: bool = True
    # No two rows have the same key and time, so "the newest row" has one meaning.
    is_unique: bool = False


class Query:
    """`streams` are created first. `stream` and `batch` are the two texts, and `steps` names what they consist of."""

    def __init__(self, seed):
        self.seed, self.random = seed, random.Random(seed)
        self.streams, self.steps, self.items = [], [], []
        result = self.relation(self.pick(1, 2, 2, 3, 3))
        self.stream = f"SELECT k, v, s, ts FROM {result.stream} AS result"
        self.batch = f"WITH {', '.join(self.items)} SELECT k, v, s, ts FROM {result.batch}"

    def pick(self, *choices):
        return self.random.choice(choices)

    def relation(self, depth, needs_time=False):
        if depth == 0:
            name = self.pick(*SOURCES)
            return Relation(name, name, is_unique=True)
        steps = [self.filter, self.interval_join, self.interval_join, self.chain, self.exists, self.asof_join,
                 self.asof_join, self.temporal_join, self.lookup, self.union, self.window, self.window, self.session,
                 self.over]
        # Now and then a step gets an input without event time, and must be right all the same, or refuse it.
        if not needs_time or self.random.random() < 0.15:
            steps += [self.group, self.group, self.table_join, self.table_join, self.distinct, self.top]
        step = self.pick(*steps)
        self.steps.append(step.__name__)
        return step(depth - 1)

    def compose(self, text, inputs, batch=None, has_time=True, is_unique=False):
        """In the texts, @0 is the first input, and [5] is five seconds."""
        stream = re.sub(r"\[(-?\d+)\]", r"INTERVAL '\1 seconds'", text)
        stream = re.sub(r"@(\d)", lambda found: inputs[int(found[1])].stream, stream)
        batch = re.sub(r"\[(-?\d+)\]", r"(\1)", batch or text)
        batch = re.sub(r"@(\d)", lambda found: inputs[int(found[1])].batch, batch)
        name = f"q{self.seed}_{len(self.items)}"
        self.items.append(f"{name} AS MATERIALIZED ({batch})")
        has_time = has_time and all(one.has_time for one in inputs)
        if has_time and self.random.random() < 0.1:
            self.streams.append(f"CREATE STREAM {name} AS {stream}")
            return Relation(name, name, has_time, is_unique)
        return Relation(f"({stream})", name, has_time, is_unique)

    def sides(self, depth, needs_time=True):
        depths = [depth, self.random.randint(0, depth)]
        self.random.shuffle(depths)
        return [self.relation(one, needs_time) for one in depths]

    def unique(self, depth):
        """A source, or a window of something."""
        if depth == 0 or self.pick(True, False):
            return self.relation(0)
        return self.window(depth - 1)

    def condition(self, left, right):
        extras = [self.pick(*FILTERS).format(left), self.pick(*FILTERS).format(right),
                  self.pick(*PAIR_FILTERS).format(left, right)]
        return " AND ".join([f"{left}.k = {right}.k", *self.random.sample(extras, self.pick(0, 1, 1, 2))])

    def bounded(self, left, right):
        low = self.pick(-9, -4, 0, 0, 2)
        high = low + self.pick(0, 3, 6, 12)
        bounds = self.pick(f"{right}.ts BETWEEN {left}.ts + [{low}] AND {left}.ts + [{high}]",
                           f"{left}.ts < {right}.ts - [{low - 1}] AND {right}.ts < {left}.ts + [{high + 1}]")
        return f"{self.condition(left, right)} AND {bounds}"

    def columns(self, *times):
        key = self.pick("l.k", "l.k", "r.k", "coalesce(l.k, r.k)")
        value = self.pick("r.v", "l.v + r.v", "coalesce(l.v, 1) + 2 * coalesce(r.v, 5)")
        return f"{key} AS k, {value} AS v, {self.pick('l', 'r')}.s AS s, {self.pick(*times)}.ts AS ts"

    def join_kind(self):
        return self.pick("JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN")

    def where(self):
        return self.pick("", "", "", " WHERE " + self.pick(*FILTERS).format(self.pick("l", "r")))

    def aggregates(self):
        return f"CAST({self.pick(*AGGREGATES)} AS bigint) AS v, {self.pick('min', 'max')}(s) AS s"

    def filter(self, depth):
        condition = self.pick(*FILTERS).format("l")
        return self.compose(f"SELECT * FROM @0 AS l WHERE {condition}", [self.relation(depth, True)])

    def interval_join(self, depth):
        join = f"@0 AS l {self.join_kind()} @1 AS r ON {self.bounded('l', 'r')}"
        return self.compose(f"SELECT {self.columns('l', 'r')} FROM {join}{self.where()}", self.sides(depth))

    def chain(self, depth):
        link = self.pick("l", "m", "m")
        join = (f"@0 AS l {self.join_kind()} @1 AS m ON {self.bounded('l', 'm')} "
                f"{self.join_kind()} @2 AS r ON {self.bounded(link, 'r')}")
        inputs = [*self.sides(max(depth - 1, 0)), self.relation(0)]
        return self.compose(f"SELECT {self.columns(link, 'r')} FROM {join}{self.where()}", inputs)

    def exists(self, depth):
        test = self.pick("EXISTS", "NOT EXISTS", "EXISTS", "NOT EXISTS", "l.v IN", "l.v NOT IN")
        text = f"SELECT * FROM @0 AS l WHERE {test} (SELECT r.v FROM @1 AS r WHERE {self.bounded('l', 'r')})"
        return self.compose(text, self.sides(depth))

    def asof_join(self, depth):
        bounds, order = self.pick(
            ("l.ts >= r.ts", "-r.ts"), ("l.ts > r.ts", "-r.ts"), ("r.ts <= l.ts - [5]", "-r.ts"),
            ("r.ts BETWEEN l.ts - [25] AND l.ts", "-r.ts"), ("r.ts BETWEEN l.ts - [25] AND l.ts - [3]", "-r.ts"),
            ("r.ts BETWEEN l.ts AND l.ts + [12]", "r.ts"),
            ("r.ts BETWEEN l.ts - [20] AND l.ts + [6]", "abs(r.ts - l.ts)"))
        head, kind = f"SELECT {self.columns('l')} FROM @0 AS l", self.pick("JOIN", "LEFT JOIN")
        condition, where = f"{self.condition('l', 'r')} AND {bounds}", self.where()
        best = f"SELECT ts FROM (SELECT r.ts, {order} AS place FROM @1 AS r WHERE {condition}) ORDER BY place, ts"
        return self.compose(
            f"{head} ASOF {kind} @1 AS r ON {condition}{where}", [self.relation(depth, True), self.unique(depth)],
            f"{head} {kind} @1 AS r ON l.k = r.k AND r.ts = ({best} LIMIT 1){where}")

    def temporal_join(self, depth):
        head = f"SELECT {self.columns('l')} FROM @0 AS l {self.pick('JOIN', 'LEFT JOIN')} @1"
        tail = f"AS r ON {self.condition('l', 'r')}"
        return self.compose(
            f"{head} FOR SYSTEM_TIME AS OF l.ts {tail}", [self.relation(depth, True), self.relation(0)],
            f"{head} {tail} AND r.ts = (SELECT max(ts) FROM @1 AS x WHERE x.k = l.k AND x.ts <= l.ts)")

    def lookup(self, depth):
        head = f"SELECT {self.columns('l')} FROM @0 AS l {self.pick('JOIN', 'LEFT JOIN')} fixed"
        tail = f"AS r ON {self.condition('l', 'r')}{self.where()}"
        text = f"{head} FOR SYSTEM_TIME AS OF PROCTIME() {tail}"
        return self.compose(text, [self.relation(depth, True)], f"{head} {tail}")

    def table_join(self, depth):
        join = f"@0 AS l {self.join_kind()} changing AS r ON {self.condition('l', 'r')}{self.where()}"
        return self.compose(f"SELECT {self.columns('l')} FROM {join}", [self.relation(depth)], has_time=False)

    def union(self, depth):
        return self.compose("SELECT * FROM @0 AS l UNION ALL SELECT * FROM @1 AS r", self.sides(depth))

    def window(self, depth):
        step, count = self.pick(4, 5, 10), self.pick(2, 3)
        size = step * count
        call, start, end, count = self.pick(
            (f"tumble(ts, [{step}])", f"ts / {step} * {step}", f"(ts / {step} + 1) * {step}", 1),
            (f"hop(ts, [{step}], [{size}])", f"(ts / {step} - n) * {step}", f"(ts / {step} - n) * {step} + {size}",
             count),
            (f"cumulate(ts, [{step}], [{size}])", f"ts / {size} * {size}", f"ts / {size} * {size} + (n + 1) * {step}",
             count))
        bound = "window_end" if "cumulate" in call else self.pick("window_start", "window_end")
        head, having = f"SELECT k, {self.aggregates()}, {bound} AS ts FROM", self.pick("", "", " HAVING count(*) > 1")
        spread = f"SELECT *, {start} AS window_start, {end} AS window_end FROM @0, numbers WHERE n < {count}"
        return self.compose(
            f"{head} @0 AS l WHERE l.ts IS NOT NULL GROUP BY k, {call}{having}", [self.relation(depth, True)],
            f"{head} ({spread}) AS l WHERE l.ts < window_end GROUP BY k, window_start, window_end{having}",
            is_unique=True)

    def session(self, depth):
        gap, aggregates = self.pick(3, 7), self.aggregates()
        order = "OVER (PARTITION BY k ORDER BY ts)"
        starts = f"SELECT *, coalesce(ts - lag(ts) {order} >= {gap}, 1) AS is_first FROM @0 WHERE ts IS NOT NULL"
        return self.compose(
            f"SELECT k, {aggregates}, window_end AS ts FROM @0 AS l WHERE l.ts IS NOT NULL "
            f"GROUP BY k, session(ts, [{gap}])", [self.relation(depth, True)],
            f"SELECT k, {aggregates}, max(ts) + {gap} AS ts "
            f"FROM (SELECT *, sum(is_first) {order} AS number FROM ({starts})) GROUP BY k, number", is_unique=True)

    def over(self, depth):
        below = self.relation(depth, True)
        calls = [("sum(v)", ""), ("rank()", ""), ("max(v)", "RANGE BETWEEN [8] PRECEDING AND CURRENT ROW"),
                 ("count(v)", "RANGE BETWEEN [3] PRECEDING AND [4] FOLLOWING")]
        if below.is_unique:
            calls += [("lag(v)", ""), ("sum(v)", "ROWS BETWEEN 2 PRECEDING AND CURRENT ROW")]
        function, frame = self.pick(*calls)
        value = f"CAST({function} OVER (PARTITION BY k ORDER BY ts {frame}) AS bigint)"
        text = f"SELECT k, {value} AS v, s, ts FROM @0 AS l WHERE ts IS NOT NULL"
        return self.compose(text, [below], is_unique=below.is_unique)

    def group(self, depth):
        time, keys = self.pick(("max(ts)", "k"), ("min(ts)", "k"), ("ts", "k, ts"))
        text = f"SELECT k, {self.aggregates()}, {time} AS ts FROM @0 AS l GROUP BY {keys}"
        return self.compose(text, [self.relation(depth)], has_time=False, is_unique=True)

    def distinct(self, depth):
        text = f"SELECT * FROM @0 AS l {self.pick('UNION', 'EXCEPT')} SELECT * FROM @1 AS r"
        return self.compose(text, self.sides(depth, needs_time=False), has_time=False)

    def top(self, depth):
        order = f"PARTITION BY {self.pick('k', 'ts')} ORDER BY v DESC NULLS LAST"
        text = f"SELECT k, v, s, ts FROM (SELECT *, rank() OVER ({order}) AS place FROM @0 AS l) AS r WHERE place <= 2"
        return self.compose(text, [self.relation(depth)], has_time=False)
