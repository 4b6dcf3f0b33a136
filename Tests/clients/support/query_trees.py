"""Seeded statements over small tables of integers and text, for which SQL allows one multiset of rows.

Whatever chooses among rows (LIMIT, DISTINCT ON, row_number) sorts by all that it shows, and no expression can fail.
"""

import random
from typing import NamedTuple

COLUMNS = {"id": "int", "a": "int", "b": "int", "s": "text"}
# Rows, and whether a, b and s may be NULL.
TABLES = {"t0": (0, True), "t1": (7, True), "t2": (6, False), "t3": (12, True)}
TEXTS = ["", "x", "y", "xy", "a text that is too long to be inlined"]
COMPARISONS = ["=", "=", "=", "<>", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM", "IS NOT DISTINCT FROM"]
JOINS = ["JOIN", "JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN"]
# PostgreSQL runs a correlated subquery once for each row, so nothing more is joined to an input that may be larger.
JOINED_ROWS_MAX = 150


class Value(NamedTuple):
    sql: str
    type: str


class Source(NamedTuple):
    """What follows FROM."""

    sql: str
    columns: list[Value]
    rows_max: int


class Query(NamedTuple):
    """Its columns are named c0, c1 and so on."""

    sql: str
    types: list[str]
    rows_max: int


def table_rows(draw: random.Random, table: str) -> list[tuple]:
    count, has_nulls = TABLES[table]

    def value(choices: list) -> object:
        return None if has_nulls and draw.random() < 0.2 else draw.choice(choices)

    return [(row + 1, value([0, 1, 2, 3]), value([0, 1, 2, 3, 4, 5]), value(TEXTS)) for row in range(count)]


def listed(values: list[Value]) -> str:
    return ", ".join(value.sql for value in values)


def select(values: list[Value], rest: str, rows_max: int, head: str = "SELECT") -> Query:
    items = ", ".join(f"{value.sql} AS c{place}" for place, value in enumerate(values))
    return Query(f"{head} {items} FROM {rest}", [value.type for value in values], rows_max)


class Trees:
    """`outer` are the columns of enclosing queries. `depth` is how many levels of queries may follow."""

    def __init__(self, draw: random.Random) -> None:
        self.draw = draw
        self.names = 0
        self.with_items: list[tuple[str, Query]] = []

    def statement(self) -> tuple[str, str | None]:
        """A statement, and the table that it changes."""
        self.names = 0
        depth = self.draw.choice([1, 1, 2, 2, 3])
        return self.change(min(depth, 2)) if self.chance(0.12) else (self.query(depth, []).sql, None)

    def chance(self, share: float) -> bool:
        return self.draw.random() < share

    def name(self) -> str:
        self.names += 1
        return f"r{self.names}"

    def some(self, columns: list[Value], most: int) -> list[Value]:
        return self.draw.sample(columns, self.draw.randint(1, min(most, len(columns))))

    def order(self, keys: list[str]) -> str:
        directions = ["NULLS LAST", "NULLS LAST", "DESC NULLS LAST", "NULLS FIRST", "DESC NULLS FIRST"]
        return "ORDER BY " + ", ".join(f"{key} {self.draw.choice(directions)}" for key in keys)

    def constant(self, kind: str) -> str:
        if self.chance(0.04):
            return f"NULL::{kind}"
        return str(self.draw.randint(0, 5)) if kind == "int" else f"'{self.draw.choice(TEXTS)}'::text"

    def column(self, columns: list[Value], kind: str) -> str:
        fitting = [column.sql for column in columns if column.type == kind]
        return self.draw.choice(fitting) if fitting else self.constant(kind)

    def computed(self, columns: list[Value], kind: str) -> str:
        one, other, constant = self.column(columns, kind), self.column(columns, kind), self.constant(kind)
        forms = [f"coalesce({one}, {constant})", f"nullif({one}, {constant})", f"coalesce({one}, {other})"]
        forms += [f"CASE WHEN {self.comparison(columns, columns)} THEN {one} ELSE {constant} END"]
        forms += (
            [f"({one} + {constant})", f"({one} - {other})", f"({one} % 2)"] if kind == "int" else [f"({one} || 'y')"]
        )
        return self.draw.choice(forms)

    def value(self, columns: list[Value], share: float = 0.2) -> Value:
        column = self.draw.choice(columns)
        return Value(self.computed(columns, column.type), column.type) if self.chance(share) else column

    def comparison(self, left: list[Value], right: list[Value], operator: str | None = None) -> str:
        one = self.draw.choice(left)
        others = [column for column in right if column != one or self.chance(0.1)]
        return f"{one.sql} {operator or self.draw.choice(COMPARISONS)} {self.column(others, one.type)}"

    def link(self, left: list[Value], right: list[Value]) -> str:
        """One to three comparisons between two sides."""
        if self.chance(0.25):
            # Each of these columns is compared once, which lets an optimizer replace it.
            operators = self.draw.sample(["=", "<>", self.draw.choice(["<", ">=", "<>"])], 3)
            pairs = zip(self.draw.sample(right, min(len(right), self.draw.randint(2, 3))), operators, strict=False)
            return "(" + " AND ".join(self.comparison([column], left, operator) for column, operator in pairs) + ")"
        parts = []
        for place in range(self.draw.choice([1, 1, 2, 2, 3])):
            operator = "=" if place == 0 and self.chance(0.6) else None
            parts.append(self.comparison([self.value(left, 0.1)], right, operator))
        return "(" + (" OR " if self.chance(0.08) else " AND ").join(parts) + ")"

    def condition(self, depth: int, columns: list[Value]) -> str:
        if depth > 0 and self.chance(0.55):
            return self.subquery_condition(depth - 1, columns)
        if self.chance(0.2):
            parts = self.condition(depth, columns), self.condition(0, columns)
            return self.draw.choice(["({} OR {})", "({} AND {})", "NOT ({} AND {})", "({} OR {}) IS NOT TRUE"]).format(
                *parts
            )
        value = self.value(columns)
        constants = [self.constant(value.type) for _ in range(self.draw.choice([2, 3, 7]))]
        return self.draw.choice(
            [
                f"{value.sql} {self.draw.choice(COMPARISONS)} {constants[0]}",
                f"{value.sql} {self.draw.choice(COMPARISONS)} {constants[0]}",
                self.comparison([value], columns),
                f"{value.sql} IS {self.draw.choice(['', 'NOT '])}NULL",
                f"{value.sql} {self.draw.choice(['', 'NOT '])}IN ({', '.join(constants)})",
                f"{value.sql} BETWEEN {constants[0]} AND {self.column(columns, value.type)}",
            ]
        )

    def subquery_condition(self, depth: int, columns: list[Value]) -> str:
        value = self.value(columns)
        if self.chance(0.15):
            return f"{value.sql} {self.draw.choice(COMPARISONS)} {self.scalar(depth, columns, value.type)}"
        source = self.filtered(depth, columns if self.chance(0.8) else [])
        if self.chance(0.6):
            return f"{self.draw.choice(['', 'NOT '])}EXISTS (SELECT 1 FROM {source.sql})"
        test = self.draw.choice(["IN", "IN", "NOT IN", "NOT IN", "< ANY", ">= ALL", "<> ANY"])
        return f"{value.sql} {test} (SELECT {self.column(source.columns, value.type)} FROM {source.sql})"

    def scalar(self, depth: int, outer: list[Value], kind: str) -> str:
        source = self.filtered(depth, outer if self.chance(0.8) else [])
        if self.chance(0.7):
            return f"(SELECT {self.aggregate(source.columns, kind).sql} FROM {source.sql})"
        return f"(SELECT {self.column(source.columns, kind)} FROM {source.sql} {self.order(['1'])} LIMIT 1)"

    def aggregate(self, columns: list[Value], kind: str, over: str = "") -> Value:
        if not any(column.type == kind for column in columns):
            return Value(f"(count(*){over})::{kind}", kind)
        argument = self.column(columns, kind)
        calls = [f"min({argument})", f"max({argument})"]
        if kind == "int":
            calls += ["count(*)", f"count({argument})", f"sum({argument})", f"sum({argument} + 1)"]
            calls += [] if over else [f"count(DISTINCT {argument})"]
        call = self.draw.choice(calls)
        only = f" FILTER (WHERE {self.comparison(columns, columns)})" if self.chance(0.1) else ""
        return Value(f"({call}{only}{over})::int" if call.startswith("sum") else call + only + over, kind)

    def table(self, table: str | None = None) -> Source:
        table, name = table or self.draw.choices(list(TABLES), [1, 6, 6, 5])[0], self.name()
        columns = [Value(f"{name}.{column}", kind) for column, kind in COLUMNS.items()]
        return Source(f"{table} {name}", columns, max(TABLES[table][0], 1))

    def named(self, query: Query, text: str | None = None) -> Source:
        name = self.name()
        columns = [Value(f"{name}.c{place}", kind) for place, kind in enumerate(query.types)]
        return Source(f"{text or f'({query.sql})'} {name}", columns, query.rows_max)

    def relation(self, depth: int, outer: list[Value]) -> Source:
        if self.with_items and self.chance(0.5):
            name, query = self.draw.choice(self.with_items)
            return self.named(query, name)
        if depth > 0 and self.chance(0.6):
            return self.named(self.query(depth - 1, outer if self.chance(0.3) else []))
        return self.table()

    def join(self, depth: int, left: Source) -> Source:
        kind = self.draw.choice(JOINS)
        if self.chance(0.08):
            name, items = self.name(), ", ".join(self.column(left.columns, "int") for _ in range(2))
            right = Source(f"LATERAL unnest(ARRAY[{items}]) {name}(c0)", [Value(f"{name}.c0", "int")], 2)
            kind, condition = self.draw.choice(["JOIN", "LEFT JOIN", "CROSS JOIN"]), "true"
        elif depth > 0 and self.chance(0.15):
            right = self.named(self.query(depth - 1, left.columns))
            right = right._replace(sql="LATERAL " + right.sql)
            kind, condition = self.draw.choice(["JOIN", "LEFT JOIN", "CROSS JOIN"]), "true"
        else:
            right = self.relation(depth, [])
            condition = self.link(left.columns, right.columns)
            if kind == "FULL JOIN":
                # PostgreSQL needs an equality.
                condition = self.comparison(left.columns, right.columns, "=")
            if self.chance(0.2):
                condition += " AND " + self.condition(0, left.columns + right.columns)
        text = f"{left.sql} {kind} {right.sql}" + ("" if kind == "CROSS JOIN" else f" ON {condition}")
        return Source(text, left.columns + right.columns, left.rows_max * right.rows_max)

    def filtered(self, depth: int, outer: list[Value]) -> Source:
        """Joins, and a WHERE that reads the outer row if there is one."""
        source = self.relation(depth, outer)
        for _ in range(self.draw.choice([0, 0, 0, 1] if outer else [0, 0, 1, 1, 2])):
            if source.rows_max <= JOINED_ROWS_MAX:
                source = self.join(depth, source)
        conditions = [self.link(source.columns, outer)] if outer else []
        if self.chance(0.3 if outer else 0.6):
            depth = depth if source.rows_max <= 10 * JOINED_ROWS_MAX else 0
            conditions.append(self.condition(depth, source.columns + (outer if self.chance(0.3) else [])))
        return source._replace(sql=source.sql + (" WHERE " + " AND ".join(conditions) if conditions else ""))

    def query(self, depth: int, outer: list[Value]) -> Query:
        forms = {
            self.projection: 8,
            self.grouping: 3,
            self.distinct: 1,
            self.distinct_on: 2,
            self.limit: 3,
            self.window: 2,
            self.top_rows: 4,
            self.set_operation: 2,
            self.shared_branches: 1,
            self.unnesting: 1,
            self.with_query: 1,
            self.joined_choice: 2,
            self.existence: 2,
        }
        return self.draw.choices(list(forms), list(forms.values()))[0](depth, outer)

    def projection(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        values = [self.value(source.columns) for _ in range(self.draw.randint(1, 4))]
        if depth > 0 and source.rows_max <= JOINED_ROWS_MAX and self.chance(0.35):
            test = f"({self.subquery_condition(depth - 1, source.columns)})::int"
            values.append(Value(test if self.chance(0.5) else self.scalar(depth - 1, source.columns, "int"), "int"))
        return select(values, source.sql, source.rows_max)

    def existence(self, depth: int, outer: list[Value]) -> Query:
        """Without any other condition, since some rules apply only then."""
        source, other = self.relation(depth, outer), self.table()
        link = self.link(other.columns, source.columns)
        test = f"{self.draw.choice(['', 'NOT '])}EXISTS (SELECT 1 FROM {other.sql} WHERE {link})"
        if self.chance(0.3):
            return select([*self.some(source.columns, 3), Value(f"({test})::int", "int")], source.sql, source.rows_max)
        return select(self.some(source.columns, 3), f"{source.sql} WHERE {test}", source.rows_max)

    def joined_choice(self, depth: int, outer: list[Value]) -> Query:
        """Some rows are chosen, and then joined to a few."""
        chosen = self.named(self.draw.choice([self.limit, self.distinct_on])(max(depth - 1, 0), outer))
        few = self.table()
        key = self.comparison(chosen.columns, few.columns, "=")
        condition = f"{key} WHERE {few.columns[0].sql} = {self.draw.randint(1, 6)}"
        return select(
            self.some(chosen.columns + few.columns, 4), f"{chosen.sql} JOIN {few.sql} ON {condition}", chosen.rows_max
        )

    def grouping(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        keys = self.some(source.columns, 2) if self.chance(0.8) else []
        totals = [self.aggregate(source.columns, self.draw.choice(["int", "int", "text"])) for _ in range(2)]
        form = self.draw.choice(["{}", "{}", "{}", "{}", "ROLLUP ({})", "CUBE ({})"])
        rest = source.sql + (" GROUP BY " + form.format(listed(keys)) if keys else "")
        if self.chance(0.25):
            rest += " HAVING " + self.condition(0, keys + totals)
        return select(keys + totals[: self.draw.randint(0 if keys else 1, 2)], rest, min(source.rows_max, 30))

    def distinct(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        return select(self.some(source.columns, 3), source.sql, min(source.rows_max, 30), "SELECT DISTINCT")

    def distinct_on(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        values = self.some(source.columns, 4)
        rest = f"{source.sql} {self.order([value.sql for value in values])}"
        return select(values, rest, min(source.rows_max, 12), f"SELECT DISTINCT ON ({values[0].sql})")

    def limit(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        values, count = self.some(source.columns, 4), self.draw.choice([0, 1, 1, 2, 3, 3, 5, 5])
        cut = self.draw.choice([f"LIMIT {count}"] * 4 + [f"LIMIT {count} OFFSET 2", "OFFSET 1"])
        rest = f"{source.sql} {self.order([value.sql for value in values])} {cut}"
        return select(values, rest, source.rows_max if cut == "OFFSET 1" else 5)

    def window(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        values = self.some(source.columns, 3)
        for _ in range(self.draw.randint(1, 2)):
            keys = self.draw.choices(source.columns, k=self.draw.choice([0, 1, 1, 2]))
            partition = f"PARTITION BY {listed(keys)} " if keys else ""
            order = self.order([self.draw.choice(source.columns).sql])
            if self.chance(0.3):
                values.append(Value(f"{self.draw.choice(['rank', 'dense_rank'])}() OVER ({partition}{order})", "int"))
            else:
                values.append(
                    self.aggregate(source.columns, "int", f" OVER ({partition}{self.draw.choice(['', order])})")
                )
        return select(values, source.sql, source.rows_max)

    def top_rows(self, depth: int, outer: list[Value]) -> Query:
        """Rows that tie in the order look the same: it is by all that is shown, or by the id of the table shown."""
        if self.chance(0.55):
            first = self.table()
            source = self.join(depth, first) if self.chance(0.5) else first
            keys, shown = first.columns[:1], self.some(first.columns, 4)
            if self.chance(0.6) and " FULL " not in source.sql and " RIGHT " not in source.sql:
                # One id becomes NULL. An outer join's NULL would tie with it.
                keys = [Value(f"nullif({keys[0].sql}, {self.draw.randint(1, 6)})", "int")]
        else:
            source = self.filtered(depth, outer) if self.chance(0.5) else self.table()
            keys = shown = [self.value(source.columns, 0.5) for _ in range(self.draw.choice([1, 1, 1, 2]))]
        partition = self.some(source.columns, 2) if self.chance(0.7) else []
        order = f"ORDER BY {listed(keys)}" if self.chance(0.6) else self.order([key.sql for key in keys])
        over = (f"PARTITION BY {listed(partition)} " if partition else "") + order
        values = [*partition, *shown, Value(f"row_number() OVER ({over})", "int")]
        ranked = self.named(select(values, source.sql, source.rows_max))
        rest = f"{ranked.sql} WHERE {ranked.columns[-1].sql} {self.draw.choice(['= 1', '<= 1', '<= 2', '< 4', '= 2'])}"
        return select(self.some(ranked.columns, 5), rest, min(source.rows_max, 30))

    def combined(self, left: Query, right: Source, operators: list[str]) -> Query:
        other = select([Value(self.column(right.columns, kind), kind) for kind in left.types], right.sql, 0)
        return Query(
            f"({left.sql}) {self.draw.choice(operators)} ({other.sql})", left.types, left.rows_max + right.rows_max
        )

    def set_operation(self, depth: int, outer: list[Value]) -> Query:
        operators = ["UNION", "UNION ALL", "INTERSECT", "INTERSECT ALL", "EXCEPT", "EXCEPT ALL"]
        return self.combined(self.query(max(depth - 1, 0), outer), self.filtered(depth, outer), operators)

    def shared_branches(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        return self.combined(select(self.some(source.columns, 3), source.sql, source.rows_max), source, ["UNION ALL"])

    def unnesting(self, depth: int, outer: list[Value]) -> Query:
        source = self.filtered(depth, outer)
        items = ", ".join(self.column(source.columns, "int") for _ in range(2))
        return select(
            [*self.some(source.columns, 2), Value(f"unnest(ARRAY[{items}])", "int")], source.sql, 2 * source.rows_max
        )

    def with_query(self, depth: int, outer: list[Value]) -> Query:
        name, item = self.name(), self.query(max(depth - 1, 0), [])
        self.with_items.append((name, item))
        body = self.named(self.projection(depth, outer))
        self.with_items.pop()
        kind = self.draw.choice(["", "", "MATERIALIZED ", "NOT MATERIALIZED "])
        return select(body.columns, body.sql, body.rows_max, f"WITH {name} AS {kind}({item.sql}) SELECT")

    def change(self, depth: int) -> tuple[str, str]:
        table = self.draw.choice(["t1", "t3"])
        target = self.table(table)
        condition, joined = self.subquery_condition(depth - 1, target.columns), ""
        if self.chance(0.3):
            other = self.relation(depth, [])
            condition, joined = self.link(target.columns, other.columns), other.sql
        if self.chance(0.5):
            return f"DELETE FROM {target.sql} {joined and 'USING ' + joined} WHERE {condition}", table
        value = (
            self.scalar(depth - 1, target.columns, "int") if self.chance(0.5) else self.computed(target.columns, "int")
        )
        return f"UPDATE {target.sql} SET b = {value} {joined and 'FROM ' + joined} WHERE {condition}", table
