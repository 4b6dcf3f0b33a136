"""Draws statements over narrow_schema: a filter on one relation, and a tree of joins to up to four more.

Each edge of the tree has a spelling, and the subtree below it is nested in that spelling. A statement's values are
written as :firm, :author, :low and :nothing. Results hold only integers and times, and every LIMIT has a total order.
"""

import random
from dataclasses import dataclass, field

from narrow_schema import Relation

RELATIONS_MAX = 5
JOINS = ["join", "join", "left join", "left join", "is null", "union"]
CORRELATED = ["exists", "not exists", "scalar", "lateral", "optional"]
# PostgreSQL computes these for all rows, so a statement has few of them.
WHOLE = ["in", "grouped", "window", "distinct on"]
# No key may pass these, or not to all readers.
BARRIERS = ["limit", "other partition", "grouping sets", "shared item", "not in", "full join"]
ROOTS = ["firm", "firm", "firm", "page", "with, twice", "author", "in", "either", "thread"]


@dataclass
class Block:
    """One SELECT: its first relation, what is joined to that, its conditions, and the terms of its value."""

    alias: str
    source: str
    # A query for the rows of that relation which the filter reaches.
    reach: str
    joins: list[str] = field(default_factory=list)
    conditions: list[str] = field(default_factory=list)
    terms: list[str] = field(default_factory=list)

    @property
    def value(self) -> str:
        terms = [f"{weight} * coalesce({term}, -1)" for weight, term in enumerate(self.terms, 2)]
        return " + ".join([f"{self.alias}.v", *terms])

    def select(self, columns: str, *conditions: str) -> str:
        where = " AND ".join([*conditions, *self.conditions]) or "true"
        return f"SELECT {columns} FROM {' '.join([self.source, self.alias, *self.joins])} WHERE {where}"


@dataclass(frozen=True)
class Edge:
    parent: Block
    child: Block
    key: str
    link: str
    operator: str

    def matches(self, link: str | None = None) -> str:
        return f"{link or self.link} {self.operator} {self.key}"

    def rows(self) -> str:
        return self.child.select(f"{self.child.alias}.id, {self.link} AS link, {self.child.value} AS v")


class Statement:
    def __init__(self, draw: random.Random, relations: list[Relation]) -> None:
        self._draw, self._relations = draw, relations
        self._items: list[str] = []
        self._reaches: list[str] = []
        self._aliases = 0
        self._whole_left = 2
        self.spellings: set[str] = set()
        # The relations and columns whose indexes it needs.
        self.indexes: set[tuple[str, str]] = set()
        # Whether the filter can reach every large relation.
        self.is_narrow = True
        # Whether PostgreSQL answers it in a moment for the large firm too.
        self.suits_large_firm = True
        root = self._root()
        self._grow(root, draw.randint(1, RELATIONS_MAX - len(self._reaches)), is_root=True)
        body = self._result(root)
        recursive = "RECURSIVE " * ("thread" in self.spellings)
        self.sql = f"WITH {recursive}{', '.join(self._items)} {body}" if self._items else body
        self.reach_sql = "SELECT " + " + ".join(f"(SELECT count(*) FROM ({rows}) r)" for rows in self._reaches)

    def _alias(self) -> str:
        self._aliases += 1
        return f"t{self._aliases}"

    def _relation(self, is_large: bool) -> str:
        return self._draw.choice([each.name for each in self._relations if each.is_large == is_large])

    def _key_place(self) -> int:
        return self._draw.randrange(len(self._relations[0].key_types))

    def _reached(self, relation: str, condition: str) -> str:
        self._reaches.append(f"SELECT kn, grade FROM {relation} WHERE {condition}")
        return self._reaches[-1]

    def _root(self) -> Block:
        spelling, alias, place = self._draw.choice(ROOTS), self._alias(), self._key_place()
        self.spellings.add(f"from {spelling}" if spelling == "in" else spelling)
        small, large = self._relation(False), self._relation(True)
        if spelling in ("with, twice", "in", "either", "thread"):
            self.indexes.add((large, f"p{place}"))
        if spelling in ("author", "thread"):
            reach = self._reached(large, "author = :author")
            if spelling == "author":
                return Block(alias, large, reach, conditions=[f"{alias}.author = :author"])
            steps = [reach]
            for _ in range(2):
                steps.append(f"SELECT kn, grade FROM {large} WHERE pn IN (SELECT kn FROM ({steps[-1]}) r)")
            self._reaches.append(reach := " UNION ALL ".join(steps))
            self._items.append(
                f"thread AS (SELECT *, 0 AS depth FROM {large} WHERE author = :author UNION ALL "
                f"SELECT n.*, depth + 1 FROM {large} n JOIN thread ON n.p{place} = thread.k{place} WHERE depth < 2)"
            )
            return Block(alias, "thread", reach)
        own, reach = f"FROM {small} WHERE firm = :firm", self._reached(small, "firm = :firm")
        if spelling == "firm":
            return Block(alias, small, reach, conditions=[f"{alias}.firm = :firm"])
        if spelling == "page":
            return Block(alias, f"(SELECT * {own} ORDER BY v DESC, id LIMIT 3)", reach)
        if spelling == "with, twice":
            self._items.append(f"mine AS (SELECT * {own})")
            self._reached(large, f"pn IN (SELECT kn {own})")
            other = f"(SELECT count(*) FROM {large} n JOIN mine ON n.p{place} = mine.k{place})"
            return Block(alias, "mine", reach, terms=[other])
        condition = f"{alias}.p{place} IN (SELECT k{place} {own})"
        reach = self._reached(large, f"pn IN (SELECT kn {own})")
        if spelling == "either":
            condition = f"({alias}.author = :author OR {condition})"
            reach += " UNION ALL " + self._reached(large, "author = :author")
            self.suits_large_firm = False
        return Block(alias, large, reach, conditions=[condition])

    def _grow(self, parent: Block, count: int, is_root: bool = False, is_repeated: bool = False) -> None:
        """Adds so many relations below `parent`. PostgreSQL runs a repeated block once for each outer row."""
        while count > 0:
            size = self._draw.randint(1, count)
            count -= size
            choices = JOINS + CORRELATED
            if self._whole_left and (not is_repeated or self._draw.random() < 0.2):
                choices = choices + WHOLE + self._draw.sample(BARRIERS, 3)
            spelling = self._draw.choice(choices)
            self.spellings.add(spelling)
            edge = self._edge(parent, spelling, is_root)
            if spelling in WHOLE + BARRIERS:
                self._whole_left -= 1
                self.suits_large_firm = self.suits_large_firm and is_root and spelling != "not in"
                edge.child.conditions.append(f"{edge.child.alias}.v < {60 if size == 1 else 25}")
            elif self._draw.random() < 0.4:
                edge.child.conditions.append(f"{edge.child.alias}.v >= :low")
            self.is_narrow = self.is_narrow and spelling not in BARRIERS
            self._grow(edge.child, size - 1, is_repeated=is_repeated or spelling in CORRELATED)
            if spelling in ("join", "left join", "is null"):
                self._join(edge, spelling)
            elif spelling in [*CORRELATED, "in", "not in"]:
                self._subquery(edge, spelling)
            else:
                self._derived_table(edge, spelling)

    def _edge(self, parent: Block, spelling: str, is_root: bool) -> Edge:
        relation, alias, place = self._relation(True), self._alias(), self._key_place()
        key, link, operator = f"{parent.alias}.k{place}", f"{alias}.p{place}", "="
        reached = f"pn IN (SELECT kn FROM ({parent.reach}) r)"
        # These find many partners, or take PostgreSQL a scan for each outer row.
        is_few = is_root and not self.spellings & {"thread", "either", "from in"}
        variant = self._draw.random() if is_few else 1
        if variant < 0.15 and spelling not in ("in", "not in", "full join"):
            self.spellings.add("null-safe")
            operator, self.suits_large_firm = "IS NOT DISTINCT FROM", False
            reached = f"pn = ANY (ARRAY(SELECT kn FROM ({parent.reach}) r)) OR pn IS NULL"
        elif 0.15 <= variant < 0.25 and not self.spellings & {"enum", "two enums"}:
            key, link, self.suits_large_firm = f"{parent.alias}.grade", f"{alias}.grade", False
            reached = f"grade IN (SELECT grade FROM ({parent.reach}) r)"
            forms = {each.form for each in self._relations}
            # An enum's type is its own in each form.
            if len(forms) > 1 or (variant < 0.18 and "author" not in self.spellings):
                key = f"{parent.alias}.{'grade' if 'author' in self.spellings else 'tier'}::text"
                link, self.is_narrow = f"{link}::text", False
            self.spellings.add("two enums" if "::" in key else "enum")
        child = Block(alias, relation, self._reached(relation, reached))
        column = "grade" if ".grade" in link else f"p{place}"
        self.indexes.add((relation, column))
        if spelling == "union":
            other = relation if column == "grade" else self._relation(True)
            self.indexes.add((other, column))
            columns = ", ".join(["id, v", *(f"k{n}, p{n}" for n in range(len(self._relations[0].key_types)))])
            columns += ", grade" * (column == "grade")
            child.source = f"(SELECT {columns} FROM {relation} UNION ALL SELECT {columns} FROM {other} WHERE v < 50)"
            child.reach += " UNION ALL " + self._reached(other, reached)
        return Edge(parent, child, key, link, operator)

    def _join(self, edge: Edge, spelling: str) -> None:
        parent, child = edge.parent, edge.child
        on = edge.matches()
        if self._draw.random() < 0.2:
            self.spellings.add("two columns")
            place = self._key_place()
            on += f" AND {child.alias}.p{place} = {parent.alias}.k{place}"
        if spelling == "join":
            parent.joins += [f"JOIN {child.source} {child.alias} ON {on}", *child.joins]
            parent.conditions += child.conditions
            parent.terms.append(child.value)
            return
        alias = child.alias
        if child.joins or child.terms or any("SELECT" in each for each in child.conditions):
            alias = self._alias()
            parent.joins.append(f"LEFT JOIN ({edge.rows()}) {alias} ON {edge.matches(f'{alias}.link')}")
        else:
            parent.joins.append(f"LEFT JOIN {child.source} {alias} ON {' AND '.join([on, *child.conditions])}")
        if spelling == "is null":
            parent.conditions.append(f"({alias}.id IS NULL)")
        else:
            parent.terms.append(f"{alias}.v")

    def _subquery(self, edge: Edge, spelling: str) -> None:
        parent, child = edge.parent, edge.child
        exists = f"EXISTS ({child.select('1', edge.matches(), f'({child.value}) % 3 <> 0')})"
        if spelling == "scalar":
            total = self._draw.choice(["max({})", "sum({})::bigint", "count({})"]).format(child.value)
            parent.terms.append(f"({child.select(total, edge.matches())})")
        elif spelling == "lateral":
            alias = self._alias()
            rows = child.select(f"{child.alias}.id, {child.value} AS v", edge.matches())
            kind = self._draw.choice(["JOIN", "LEFT JOIN"])
            parent.joins.append(f"{kind} LATERAL ({rows} ORDER BY 1 DESC, 2 LIMIT 2) {alias} ON true")
            parent.terms.append(f"{alias}.v")
        elif spelling == "optional":
            parent.conditions.append(f"({self._draw.choice([':nothing', ':low'])} IS NULL OR {exists})")
        elif spelling in ("exists", "not exists"):
            parent.conditions.append("NOT " * (spelling == "not exists") + exists)
        else:
            # One NULL among the subquery's rows leaves NOT IN no row.
            known = [f"{edge.link} IS NOT NULL"] * self._draw.randint(0, 1)
            test = f"{edge.key} {spelling.upper()} ({child.select(edge.link, *known)})"
            if self._draw.random() < 0.3:
                # As a value, it tells false from NULL, which all rows decide.
                self.is_narrow = False
                parent.terms.append(f"({test})::int")
            else:
                parent.conditions.append(test)

    def _derived_table(self, edge: Edge, spelling: str) -> None:
        alias, rows, parent = self._alias(), f"({edge.rows()}) s", edge.parent
        kind, on = self._draw.choice(["JOIN", "LEFT JOIN"]), edge.matches(f"{alias}.link")
        total = self._draw.choice(["sum(v)::bigint", "count(DISTINCT v)", "min(v)"])
        if spelling == "shared item":
            self._items.append(f"item_{alias} AS ({edge.rows()})")
            parent.terms.append(f"(SELECT count(*) FROM item_{alias})")
        table = {
            "union": f"({edge.rows()})",
            "grouped": f"(SELECT link, {total} AS v FROM {rows} GROUP BY link)",
            "window": f"(SELECT link, v, row_number() OVER (PARTITION BY link ORDER BY id, v) AS n FROM {rows})",
            "distinct on": f"(SELECT DISTINCT ON (link) link, v FROM {rows} ORDER BY link, id DESC, v)",
            "limit": f"(SELECT link, v FROM {rows} ORDER BY id, v LIMIT 30000)",
            "other partition": f"(SELECT link, count(*) OVER (PARTITION BY id % 10) AS v FROM {rows})",
            "grouping sets": f"(SELECT link, {total} AS v FROM {rows} GROUP BY ROLLUP (link))",
            "shared item": f"item_{alias}",
            "full join": f"(SELECT link, coalesce(-g, v) AS v FROM {rows} FULL JOIN generate_series(1, 9) g ON g = v)",
        }[spelling]
        parent.joins.append(f"{kind} {table} {alias} ON {on}" + f" AND {alias}.n = 1" * (spelling == "window"))
        parent.terms.append(f"{alias}.v")

    def _result(self, root: Block) -> str:
        rows = root.select(f"{root.alias}.id, {root.alias}.made, {root.value} AS v")
        shape = self._draw.choice(["rows", "top", "total", "total", "groups", "groups", "each day"])
        self.spellings.add(shape)
        if shape == "each day":
            self.suits_large_firm = False
            day = f"SELECT sum(v)::bigint FROM ({rows}) s WHERE made >= d AND made < d + interval '1 day'"
            days = "generate_series(timestamp '2026-01-01', timestamp '2026-01-02', interval '1 day') days(d)"
            return f"SELECT d, ({day}) FROM {days}"
        if shape in ("rows", "top"):
            return rows + " ORDER BY 3 DESC, 1 LIMIT 5" * (shape == "top")
        totals = f"count(*), sum({root.value})::bigint"
        return root.select(totals) if shape == "total" else root.select(f"{root.alias}.v % 5, {totals}") + " GROUP BY 1"
