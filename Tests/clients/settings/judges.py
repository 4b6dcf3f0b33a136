"""The right answers: PostgreSQL's, or plain DuckDB's for its dialect. Both are told the time as a constant."""

import datetime
import json
import re
from decimal import Decimal

from lakes import duckdb, psycopg
from own_cluster import failure, until
from report_trees import FIRST_CLOCK
from sample_data import FUNCTION, IS_AUDITOR

# sample_data finds the package.
from applications import answers


def with_clock(sql, clock):
    return re.sub(r"\bcurrent_date\b", f"({clock})::date", sql.replace("now()", clock))


def access_statements(data, kind):
    """`kind` is TABLE, DATASET or MIRROR."""
    for schema in data.schemas:
        yield f"GRANT USAGE ON SCHEMA {schema} TO viewer"
        yield f"GRANT SELECT ON ALL TABLES IN SCHEMA {schema} TO viewer"
    for relation in data.relations.values():
        if relation.policy:
            name = relation.dataset if kind == "DATASET" else relation
            policy = relation.dataset_policy if kind == "DATASET" else relation.policy
            yield f"CREATE POLICY own ON {name} TO viewer USING ({policy})"
            yield f"ALTER {kind} {name} ENABLE ROW LEVEL SECURITY"


class Postgres:
    """A new database, which mirrors follow too. A dataset's policies apply through views, and a table's do not."""

    def __init__(self, server, data, has_invoker_views, locale=""):
        self.server, self.clock = server, FIRST_CLOCK
        server.execute(f"CREATE DATABASE judge {locale}")
        self.uri = f"postgresql://admin@127.0.0.1:{server.info.port}/judge"
        self.connection = psycopg.connect(self.uri, autocommit=True, prepare_threshold=None)
        self.execute("SET max_parallel_workers_per_gather = 0; SET work_mem = '64MB'")
        self.execute(f"CREATE SCHEMA IF NOT EXISTS {data.schema}; {FUNCTION}")
        self.execute("CREATE ROLE auditors; CREATE ROLE viewer IN ROLE auditors")
        for relation in data.relations.values():
            data.copy_to(self.connection, relation)
            if relation.key != "id":
                self.execute(f"ALTER TABLE {relation} REPLICA IDENTITY FULL")
            # For correlated subqueries.
            for column in relation.types:
                if re.search("(^|_)id$|_key$", column):
                    self.execute(f"CREATE INDEX ON {relation} ({column})")
            self.execute(f"ANALYZE {relation}")
        for schema, view in data.views("postgres"):
            view = re.sub(r"VIEW \w+", rf"\g<0> WITH (security_invoker = {has_invoker_views})", view, count=1)
            self.execute(f"SET search_path = {schema}; {view}")
        for statement in access_statements(data, "TABLE"):
            self.execute(statement)

    def close(self):
        self.connection.close()
        # The sender of a mirror's changes may not have ended yet.
        until(lambda: not failure(self.server.execute, "DROP DATABASE judge WITH (FORCE)"))
        self.server.execute("DROP ROLE viewer, auditors")

    def enter(self, way):
        settings = way.settings | {"test.now": self.clock, "role": way.user}
        settings.pop("reference_mode")
        self.connection.execute("; ".join(f"SET {name} = '{value}'" for name, value in settings.items()))

    def spelled(self, sql):
        return with_clock(sql, "(SELECT current_setting('test.now')::timestamptz)")

    def execute(self, sql):
        self.connection.execute(f"RESET role; RESET search_path; {self.spelled(sql)}")

    def revoke_role(self):
        self.execute("REVOKE auditors FROM viewer")

    def answer(self, sql, way):
        """The names of the columns and the rows, or None if it has no answer."""
        self.enter(way)
        try:
            cursor = self.connection.execute(self.spelled(sql))
        except (psycopg.ProgrammingError, psycopg.NotSupportedError, psycopg.DataError):
            return None
        return [column.name for column in cursor.description], cursor.fetchall()

    def accepts(self, parameterized_sql):
        return not self.connection.pgconn.prepare(b"", parameterized_sql.encode()).error_message


class DuckDB:
    """Views stand in for the policies."""

    def __init__(self, data):
        self.connection, self.clock, self.is_auditor = data.duckdb.cursor(), FIRST_CLOCK, True
        run = self.connection.execute
        run("CREATE MACRO current_b() AS getvariable('b')::int")
        for relation in sorted(data.relations.values(), key=lambda relation: bool(relation.policy)):
            visible = f"getvariable('user') = 'admin' OR ({self.spelled(relation.policy or 'true')})"
            run(f"CREATE SCHEMA IF NOT EXISTS {relation.schema}")
            run(f"CREATE VIEW {relation} AS FROM stored.{relation} WHERE {visible}")
        for schema, view in data.views("duckdb"):
            run(f"USE memory.{schema}; {self.spelled(view)}")

    def close(self):
        self.connection.close()

    def spelled(self, sql):
        sql = sql.replace(IS_AUDITOR, "getvariable('auditor')").replace("current_setting('app.b')", "getvariable('b')")
        # DuckDB takes a subquery's dates for midnight in UTC, unlike those of a comparison.
        sql = sql.replace("IN (SELECT seen::date FROM", "IN (SELECT seen::date::timestamptz FROM")
        return with_clock(sql, "getvariable('now')::timestamptz")

    def revoke_role(self):
        self.is_auditor = False

    def answer(self, sql, way):
        run = self.connection.execute
        for name, value in {"user": way.user, "b": way.b, "now": str(self.clock), "auditor": self.is_auditor}.items():
            run(f'SET VARIABLE "{name}" = {value!r}')
        # The trees find faults of its optimizer, which Leibrix guards against. The benchmarks' joins need it.
        optimizer = "disable" if re.search(r"\bt\d\b", sql) else "enable"
        run(f"USE memory.{way.schema}; SET TimeZone = '{way.zone}'; PRAGMA {optimizer}_optimizer")
        try:
            table = run(self.spelled(sql)).to_arrow_table()
        except (duckdb.ProgrammingError, duckdb.NotSupportedError, duckdb.DataError, duckdb.InternalError):
            return None
        return table.column_names, list(zip(*(column.to_pylist() for column in table.columns)))

    def accepts(self, parameterized_sql):
        try:
            self.connection.execute(f"PREPARE tried AS {self.spelled(parameterized_sql)}")
        except duckdb.Error:
            return False
        return True


def converted(cell, like):
    """JSON and Arrow lack some types, whose values come as text. `like` is a value of the right type."""
    if isinstance(cell, str):
        if isinstance(like, int | float | Decimal):
            return Decimal(cell)
        if isinstance(like, datetime.date):
            return datetime.datetime.fromisoformat(cell)
        if isinstance(like, datetime.timedelta) or hasattr(like, "nanoseconds"):
            return duckdb.execute("SELECT ?::interval", [cell]).fetchone()[0]
        if isinstance(like, list | dict):
            cell = json.loads(cell)
    if isinstance(cell, list | dict):
        # Numbers inside them are compared to nine digits.
        def rounded(text):
            return f"{float(text):.9g}"

        text = json.dumps(cell, default=lambda item: float(item) if isinstance(item, Decimal) else str(item))
        return json.loads(text, parse_float=rounded, parse_int=rounded)
    return cell


def difference(judge, sql, way, rows, wanted):
    """How `rows` differ from the judge's answer, in whatever order; None if they do not."""
    columns, wanted_rows = wanted
    if rows and len(rows[0]) != len(columns):
        return f"{len(rows[0])} columns, not {len(columns)}"
    likes = [next((row[n] for row in wanted_rows if row[n] is not None), None) for n in range(len(columns))]

    def answer(rows):
        return answers.Answer.of(columns, [list(map(converted, row, likes)) for row in rows])

    ours, theirs = answer(rows), answer(wanted_rows)
    found = answers.difference(ours, theirs)
    # The generator sorts by all that it shows, and the benchmarks do not.
    if found and " AS c0" not in sql and answers.FINAL_LIMIT.search(sql):
        unlimited = answer(judge.answer(answers.FINAL_LIMIT.sub("", sql), way)[1])
        if answers.differs_only_in_ties(sql, ours, theirs, unlimited):
            return None
    return found and f"{found}; missing: {answers.first_missing(theirs.rows, ours.rows)!r:.300}"
