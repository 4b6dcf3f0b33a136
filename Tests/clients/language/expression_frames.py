"""Puts expressions through the frames. Where answers agree, one statement serves for several expressions."""

import itertools
from dataclasses import replace

from lakes import duckdb
from sides import difference
from value_samples import CATALOG_VALUES, ENGINE_VALUES

REPEATS = 8
BATCH = 10
# The numbers of a source's objects mean nothing in a dataset.
UNLOADED = {"oid", "regclass", "regconfig", "regtype", *CATALOG_VALUES}


def quoted(value):
    return "'" + value.replace("'", "''") + "'"


def literal(argument):
    kind, value = argument
    return f"CAST({quoted(value)} AS {cast_name(kind)})"


def cast_name(kind):
    return {"bpchar": "char(5)", "char": '"char"'}.get(kind, kind)


def any_types(expected, got):
    """What a literal without a type has answered, as the judge of a parameter without one.

    Only values are compared. Where nothing tells the type, the engine reads the two in different ways.
    """
    return got if expected.state else replace(expected, types=got.types or expected.types)


def without_rows(case, items):
    return f"SELECT {items}" + " FROM (VALUES (1), (2)) s(id)" * (case.shape == "window")


def batches(cases):
    """Set-returning calls would multiply each other's rows."""
    for (shape, _), alike in itertools.groupby(sorted(cases, key=kind_of), kind_of):
        alike, size = list(alike), 1 if shape == "set" else BATCH
        yield from (alike[start : start + size] for start in range(0, len(alike), size))


def kind_of(case):
    return case.shape, case.is_own


class ExpressionWalk:
    def __init__(self, stage):
        self.stage, self.product, self.judge, self.findings = stage, stage.product, stage.judge, stage.findings
        # The cases that their judge has answered.
        self.sampled = set()
        self.type_facts, self.holders, self.groups = {}, {}, 0
        query = "SELECT oid, format_type(oid, -1) FROM pg_type WHERE typcategory IN ('B', 'D', 'N', 'T')"
        self.ordered_types = {int(oid): name for oid, name in self.judge.must(query)}

    def run(self, cases):
        """Only a case that agrees as a literal goes on, so that one fault is reported once."""
        steady = [case for case in dict.fromkeys(cases) if self.as_constants(case)]
        for batch in batches(steady):
            self.repeated(batch)
        self.in_failing_message(steady)
        stored = [
            case
            for case in steady
            if case.arguments and all(self.holds("TEMP TABLE", kind) for kind, _ in case.arguments)
        ]
        for is_engine, alike in itertools.groupby(sorted(stored, key=has_engine_type), has_engine_type):
            self.groups += 1
            Relations(self, list(alike), f"samples_{self.groups}", is_engine).run()

    def judge_of(self, case):
        return self.product if case.is_own else self.judge

    def holds(self, relation, kind):
        """Whether a table or a source can have a column of the type."""
        if (relation, kind) not in self.holders:
            side = self.stage.first if relation == "SOURCE" else self.product
            is_made = not side.ask(f"CREATE {relation} probe (c {cast_name(kind)})").state
            self.holders[relation, kind] = is_made
            if is_made:
                side.must(f"DROP {relation.split()[-1]} probe")
        return self.holders[relation, kind]

    def oid(self, side, kind):
        """An extension's type has another number on each side."""
        if (side, kind) not in self.type_facts:
            answer = side.ask(f"SELECT CAST(NULL AS {cast_name(kind)})")
            self.type_facts[side, kind] = answer.types[0] if answer.types else 0
        return self.type_facts[side, kind]

    def ask(self, side, sql, values=(), kinds=None):
        answer = side.ask(sql, values, kinds and [self.oid(side, kind) for kind in kinds])
        return self.stage.translated(answer) if side is self.judge else answer

    def as_constants(self, case):
        """As literals and as parameters. Returns whether the case agrees, and has one answer."""
        judge, literals = self.judge_of(case), [literal(argument) for argument in case.arguments]
        sql = without_rows(case, case.text(literals))
        expected = self.ask(judge, sql)
        got = expected if case.is_own else self.product.ask(sql)
        if not expected.state:
            self.sampled.add(case)
        if case.is_optional and got.state and not got.state.startswith("XX"):
            return False
        varies = case.varies if case.is_own else not expected.state and self.ask(judge, sql) != expected
        if not self.findings.note(difference(expected, got, not varies), "literal", case.label, sql, expected, got):
            return False
        if varies:
            self.repeated([case], must_differ=True)
        if expected.state or varies:
            return False
        self.as_parameters(case, literals, expected)
        return True

    def as_parameters(self, case, literals, answer):
        """Each argument in turn, and then all. The result is compared too, since its type must suit an operator."""
        count = len(literals)
        name = self.ordered_types.get(answer.types[0]) if case.shape == "scalar" and answer.rows[0][0] else None
        for places in [[place] for place in range(count)] + [list(range(count))] * (count > 1):
            operands = [f"${places.index(place) + 1}" if place in places else literals[place] for place in range(count)]
            kinds, values = zip(*(case.arguments[place] for place in places))
            for frame, declared in ("declared", kinds), ("undeclared", None):
                # No number stands for these types.
                if declared and has_engine_type(case):
                    continue

                def query(operands, declared=declared):
                    text = case.text(operands)
                    compared = f", ({text}) >= {literal((name, answer.rows[0][0]))}" if name and declared else ""
                    return without_rows(case, text + compared)

                sql = query(operands)
                got = self.ask(self.product, sql, values, declared)
                if not case.is_own:
                    expected = self.ask(self.judge, sql, values, declared)
                elif declared:
                    expected = self.product.ask(query(literals))
                else:
                    untyped = [
                        quoted(case.arguments[place][1]) if place in places else literals[place]
                        for place in range(count)
                    ]
                    expected = any_types(self.product.ask(query(untyped)), got)
                self.findings.note(difference(expected, got), frame, case.label, f"{sql} with {values}", expected, got)

    def repeated(self, batch, must_differ=False):
        items = (case.text([literal(argument) for argument in case.arguments]) for case in batch)
        sql = without_rows(batch[0], ", ".join(items))
        answers = {self.product.ask(sql) for _ in range(REPEATS)}
        is_right = (len(answers) > 1) == must_differ and not any(answer.state for answer in answers)
        if not is_right and len(batch) > 1:
            for case in batch:
                self.repeated([case])
            return
        for case in batch:
            expected = "several answers" if must_differ else "one answer"
            self.findings.note(
                None if is_right else "wrong", "repeated", case.label, sql, expected, [*map(str, answers)]
            )

    def in_failing_message(self, cases):
        for batch in batches(cases):
            items = (case.text([literal(argument) for argument in case.arguments]) for case in batch)
            sql = f"INSERT INTO journal VALUES (1); {without_rows(batch[0], ', '.join(items))}; SELECT 1 / 0"
            got = self.product.ask(sql).state, self.product.ask("DELETE FROM journal").tag
            kind = None if got == ("22012", "DELETE 0") else "wrong"
            for case in batch:
                self.findings.note(kind, "failing message", case.label, sql, "22012, and no row kept", got)


def has_engine_type(case):
    return any(kind in ENGINE_VALUES for kind, _ in case.arguments)


class Relations:
    """A table, a dataset and a source with a column for each argument of some cases. Their second row is NULL."""

    def __init__(self, walk, cases, name, is_engine):
        self.walk, self.product, self.cases, self.name, self.is_engine = walk, walk.product, cases, name, is_engine
        arguments = dict.fromkeys(argument for case in cases for argument in case.arguments)
        self.columns = {argument: f"c{place}" for place, argument in enumerate(arguments)}
        self.views = 0
        # The product's first database, which has the datasets and streams.
        self.first, self.is_collated = walk.stage.first, walk.stage.is_collated

    def definition(self, arguments):
        return (
            "(id int4" + "".join(f", {self.columns[argument]} {cast_name(argument[0])}" for argument in arguments) + ")"
        )

    def rows(self, arguments):
        values = "".join(f", {literal(argument)}" for argument in arguments)
        nulls = "".join(f", CAST(NULL AS {cast_name(kind)})" for kind, _ in arguments)
        return f"VALUES (1{values}), (2{nulls}), (3{values})"

    def run(self):
        for side in [self.product] if self.is_engine else [self.product, self.walk.judge]:
            side.must(f"CREATE TABLE {self.name} {self.definition(self.columns)}")
            side.must(f"INSERT INTO {self.name} {self.rows(self.columns)}")
        agreeing = self.on_columns("table", self.product, self.name, self.cases)
        self.beside_parameters("table", self.product, self.name, agreeing)
        # The engine's types come from a lake, which has no collation.
        if not (self.is_collated and self.is_engine):
            self.on_dataset_and_views(agreeing)
        self.product.must(f"DROP TABLE {self.name}")

    def on_dataset_and_views(self, agreeing):
        loaded = self.load()
        held = [case for case in agreeing if loaded.issuperset(case.arguments)]
        cases = self.on_columns("dataset", self.first, f"{self.name}_dataset", held)
        self.beside_parameters("dataset", self.first, f"{self.name}_dataset", cases)
        self.in_views([case for case in (held if self.is_collated else agreeing) if case.shape != "window"])
        self.first.must(f"DROP DATASET {self.name}_dataset")

    def load(self):
        """Makes the dataset. Returns the arguments whose columns have their table's type there."""
        columns = {argument: name for argument, name in self.columns.items() if argument[0] not in UNLOADED}
        origin = f"judge.public.{self.name}_origin"
        if self.is_engine:
            names = ", ".join(["id", *self.columns.values()])
            path = f"{self.walk.stage.lake}/{self.name}.parquet"
            duckdb.sql(f"COPY (FROM ({self.rows(self.columns)}) s({names})) TO '{path}'")
            origin = f"lake.{self.name}"
        else:
            names = ", ".join(["id", *columns.values()])
            self.walk.judge.must(f"CREATE TABLE {self.name}_origin AS SELECT {names} FROM {self.name}")
            self.walk.judge.must(f"ALTER TABLE {self.name}_origin ADD PRIMARY KEY (id)")
        self.first.must(f"CREATE DATASET {self.name}_dataset FROM {origin}")
        self.first.must(f"REFRESH DATASET {self.name}_dataset")
        types = "SELECT " + ", ".join(f"typeof({column})" for column in [*columns.values(), "id"]) + " FROM {} LIMIT 1"
        (stored,) = self.product.must(types.format(self.name))
        (loaded,) = self.first.must(types.format(f"{self.name}_dataset"))
        return {argument for argument, one, other in zip(columns, stored, loaded) if one == other}

    def query(self, batch, relation, operands):
        items = ", ".join(f"{case.text(operands(case))} AS e{place}" for place, case in enumerate(batch))
        return f"SELECT {'id, ' * (batch[0].shape != 'aggregate')}{items} FROM {relation}"

    def all_columns(self, case):
        return [self.columns[argument] for argument in case.arguments]

    def untyped(self, case):
        return self.all_columns(case)[:1] + [quoted(value) for _, value in case.arguments[1:]]

    def expected(self, batch, operands):
        """An own case is judged by the same rows as literals."""
        if not batch[0].is_own:
            return self.walk.ask(self.walk.judge, self.query(batch, self.name, operands))
        arguments = dict.fromkeys(argument for case in batch for argument in case.arguments)
        names = ", ".join(["id", *(self.columns[argument] for argument in arguments)])
        return self.product.ask(self.query(batch, f"({self.rows(arguments)}) s({names})", operands))

    def compare(self, frame, batch, sql, expected, got):
        """Returns None where the batch has to be taken apart, else the cases that agree and have an answer."""
        kind = difference(expected, got)
        if len(batch) > 1 and (kind or expected.state):
            return None
        return [
            case
            for case in batch
            if self.walk.findings.note(kind, frame, case.label, sql, expected, got) and not expected.state
        ]

    def on_columns(self, frame, side, relation, cases):
        agreeing, pending = [], list(batches(cases))
        for batch in pending:
            sql = self.query(batch, relation, self.all_columns)
            found = self.compare(frame, batch, sql, self.expected(batch, self.all_columns), side.ask(sql))
            agreeing += found or []
            pending += [[case] for case in batch] if found is None else []
        return agreeing

    def beside_parameters(self, frame, side, relation, cases):
        """The first argument is a column, and the others are undeclared parameters."""

        def parameters(case):
            return self.all_columns(case)[:1] + [f"${place}" for place in range(1, len(case.arguments))]

        for case in cases:
            if values := [value for _, value in case.arguments[1:]]:
                sql = self.query([case], relation, parameters)
                got = side.ask(sql, values)
                if case.is_own:
                    expected = any_types(side.ask(self.query([case], relation, self.untyped)), got)
                else:
                    expected = self.walk.ask(self.walk.judge, self.query([case], self.name, parameters), values)
                self.compare(f"undeclared on a {frame}", [case], f"{sql} with {values}", expected, got)

    def in_views(self, cases):
        """With all arguments as columns, and with all but the first as literals without a type."""

        cases = [case for case in cases if all(self.walk.holds("SOURCE", kind) for kind, _ in case.arguments)]
        mixed = [
            case
            for case in cases
            if len(case.arguments) > 1 and not case.is_own and not self.expected([case], self.untyped).state
        ]
        pending = [("view", batch, self.all_columns) for batch in batches(cases)]
        pending += [("view with literals", batch, self.untyped) for batch in batches(mixed)]
        while pending:
            pending = [
                (frame, [case], operands) for frame, batch, operands in self.views_to_split(pending) for case in batch
            ]

    def views_to_split(self, views):
        """A view sees only the rows that arrive after its creation, so each round has a new source.

        A source has no collation, so a collated walk has a mirror in its place.
        """
        source = f"{self.name}_source"
        arguments = dict.fromkeys(argument for _, batch, _ in views for case in batch for argument in case.arguments)
        if self.is_collated:
            names = ", ".join(["id", *(self.columns[argument] for argument in arguments)])
            origin = f"judge.public.{self.name}_origin"
            self.first.must(f"CREATE MIRROR {source} ({names}) FROM {origin} WITH (keep_definitions = true)")
        else:
            self.first.must(f"CREATE SOURCE {source} {self.definition(arguments)}")
        queries = [self.query(batch, source, operands) for _, batch, operands in views]
        made = [
            self.first.ask(f"CREATE MATERIALIZED VIEW {source}_{place} AS {sql}") for place, sql in enumerate(queries)
        ]
        if not self.is_collated:
            self.first.must(f"INSERT INTO {source} {self.rows(arguments)}")
        undecided = []
        for place, (frame, batch, operands) in enumerate(views):
            got = made[place] if made[place].state else self.first.ask(f"SELECT * FROM {source}_{place}")
            expected = self.expected(batch, operands)
            # A view skips the row for which a SELECT fails.
            got = replace(got, state=expected.state) if expected.state and not got.state else got
            if self.compare(frame, batch, queries[place], expected, got) is None:
                undecided.append(views[place])
        self.first.must(f"DROP {'MIRROR' if self.is_collated else 'SOURCE'} {source} CASCADE")
        return undecided
