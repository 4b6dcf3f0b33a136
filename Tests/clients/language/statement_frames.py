"""The parser's list of statements, and the frames that their samples go through."""

import re
from pathlib import Path

from entries import Case, parsed
from expression_frames import REPEATS, literal
from lakes import root
from sides import difference
from statement_samples import SAMPLES

ENUM = re.compile(r"^public (?:indirect )?enum (\w*Statement|PreparedStatementCommand)\b.*?^\}", re.M | re.S)
TABLE = "CREATE TABLE t# (id int PRIMARY KEY, name text); INSERT INTO t# VALUES (1, 'one'), (2, NULL)"
PARCELS = {"table": "parcels", "dataset": "parcels_dataset", "view": "parcels_view"}
PARCEL_ROWS = """SELECT i, nullif(i % 50, 0), timestamptz '2026-01-01 00:00+00' + i * interval '24 hours'
    FROM generate_series(1, 200) i"""


def statement_entries():
    """An entry for each case of the enums of statements, except those that only hold another such enum."""
    source = "".join(path.read_text() for path in sorted(Path(root, "Sources/SQL/SQLSyntax/Statement").glob("*.swift")))
    bodies = {found[1]: found[0] for found in ENUM.finditer(source)}
    entries = {}
    for name, body in bodies.items():
        for line in re.findall(r"^    case (\w.*)", body, re.M):
            cases, _, payload = line.partition("(")
            for case in cases.split(", ") if payload.rstrip(")") not in bodies else ():
                entries[f"statement {name.replace('Statement', '')}.{case}"] = []
    for sample in SAMPLES:
        entries[f"statement {sample.kind}"].append(sample)
    return entries


class StatementWalk:
    def __init__(self, stage):
        self.stage, self.product, self.judge, self.findings = stage, stage.product, stage.judge, stage.findings
        self.sampled, self.runs = set(), 0

    def run(self, samples):
        for side in self.product, self.judge:
            side.must("CREATE TABLE parcels (id int PRIMARY KEY, weight int, at timestamptz)")
            side.must(f"INSERT INTO parcels {PARCEL_ROWS}")
        for sql in (
            "CREATE DATASET parcels_dataset FROM judge.public.parcels",
            "REFRESH DATASET parcels_dataset",
            "CREATE SOURCE parcels_source (id int, weight int, at timestamptz)",
            "CREATE MATERIALIZED VIEW parcels_view AS SELECT * FROM parcels_source",
            f"INSERT INTO parcels_source {PARCEL_ROWS}",
        ):
            self.product.must(sql)
        for sample in samples:
            for relation in PARCELS if "PARCELS" in sample.sql else [None]:
                self.frames(sample, relation)

    def frames(self, sample, relation):
        case = Case(*parsed(sample.sql))
        sql, values = (
            case.text([literal(argument) for argument in case.arguments]),
            [value for _, value in case.arguments],
        )
        expected = self.compare(sample, relation, "repeated", [(sql,)] * REPEATS)
        if expected[0].state == sample.state:
            self.sampled.add(sample)
        # The line break ends a comment.
        self.compare(sample, relation, "failing message", [(f"INSERT INTO journal VALUES (1); {sql}\n; SELECT 1 / 0",)])
        if values:
            open_sql = case.text([f"${place + 1}" for place in range(len(values))])
            types = [self.judge.ask(f"SELECT NULL::{kind}").types[0] for kind, _ in case.arguments]
            self.compare(sample, relation, "declared", [(open_sql, values, types)])
            self.compare(sample, relation, "undeclared", [(open_sql, values)])

    def observe(self, side, sample, relation, messages):
        """The answers to the messages, and then to the queries that show what they have left."""

        def own(sql):
            sql = sql.replace("PARCELS", PARCELS[relation] if side is self.product and relation else "parcels")
            return (
                sql.replace("#", str(self.runs)).replace("LAKE", self.stage.lake).replace("JUDGE", self.stage.judge_uri)
            )

        has_table = "t#" in sample.sql + sample.before
        # A semicolon and a blank separate the statements, except in a function's body.
        for sql in re.split(
            r"; (?=(?:[^']*'[^']*')*[^']*$)", "; ".join(filter(None, [TABLE * has_table, sample.before]))
        ):
            side.must(own(sql))
        answers = [side.ask(own(sql), *parameters) for sql, *parameters in messages]
        if side.is_in_block():
            side.must("COMMIT")
        probes = filter(None, ["TABLE t#" * has_table, sample.probe, "DELETE FROM journal"])
        left = [side.ask(own(sql)) for sql in probes]
        side.reset()
        for sql in filter(None, sample.after.split("; ")):
            side.must(own(sql))
        return answers, left

    def compare(self, sample, relation, frame, messages):
        """Returns the judge's answers."""
        self.runs += 1
        got, got_left = self.observe(self.product, sample, relation, messages)
        if sample.is_own:
            expected, kind = got, self.own_difference(sample, frame, got, got_left)
            expected_left = ["no row in the journal"]
        else:
            expected, expected_left = self.observe(self.judge, sample, relation, messages)
            kind = shared_difference(expected, got) or shared_difference(expected_left, got_left, is_strict=True)
        shown = [[*map(str, dict.fromkeys(answers))] for answers in (expected + expected_left, got + got_left)]
        self.findings.note(kind, f"{frame} on a {relation}" if relation else frame, sample.sql, messages[0], *shown)
        return expected

    @staticmethod
    def own_difference(sample, frame, answers, left):
        if any(answer.state.startswith("XX") for answer in answers):
            return "internal"
        if frame == "failing message":
            return None if answers[0].state and left[-1].tag == "DELETE 0" else "wrong"
        if answers[0].state != sample.state:
            return "refused" if answers[0].state else "wrong"
        is_query = frame == "repeated" and sample.kind == ".query"
        return "wrong" if is_query and (len(set(answers)) > 1) != sample.varies else None


def shared_difference(expected, got, is_strict=False):
    """A statement that PostgreSQL rejects must fail. Of a query whose repeats differ only that is compared."""
    is_chance = (
        len(expected) == REPEATS
        and len({answer.rows for answer in expected}) > REPEATS // 2
        and "SELECT" in expected[0].tag
    )
    if is_chance and not any(answer.state for answer in got):
        return None if len({answer.rows for answer in got}) > REPEATS // 2 else "wrong"
    for one, other in zip(expected, got):
        must_fail = one.state and (is_strict or len(expected) == REPEATS)
        if kind := "wrong" if must_fail and not other.state else difference(one, other):
            return kind
    return None
