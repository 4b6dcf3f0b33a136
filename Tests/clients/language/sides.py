"""A connection to Leibrix or to PostgreSQL, what either answers, and how two answers differ."""

import math
import re
from dataclasses import dataclass

from lakes import psycopg

pq = psycopg.pq
FLOATS = {700: 1e-6, 701: 1e-12, 1021: 1e-6, 1022: 1e-12}
NUMBER = re.compile(r"-?\d+\.?\d*(?:e[-+]?\d+)?")


@dataclass(frozen=True)
class Answer:
    """Values are in PostgreSQL's text format, and rows are sorted. `state` is the SQLSTATE of an error."""

    rows: tuple = ()
    types: tuple = ()
    tag: str = ""
    state: str = ""
    message: str = ""
    parameter_types: tuple = ()

    def __str__(self):
        if self.state:
            return f"{self.state} {self.message}"
        return f"{self.tag} {list(self.rows)!s:.300} of {list(self.types)}, parameters {list(self.parameter_types)}"


class Side:
    """Uses libpq directly, so that texts and types travel exactly as they are given."""

    def __init__(self, port, session, database="leibrix"):
        self.link = pq.PGconn.connect(f"host=127.0.0.1 port={port} user=admin dbname={database}".encode())
        self.link.notice_handler = lambda notice: None
        self.session = f"SET statement_timeout = '120s'; {session}"
        self.statements = 0
        self.must(self.session)

    def ask(self, sql, values=(), types=None):
        """With `values` it is prepared, and a type of 0, or none, is left to the server."""
        self.statements += 1
        if not values:
            return self._answer(self.link.exec_(sql.encode()), sql)
        prepared = self.link.prepare(b"", sql.encode(), types)
        if prepared.status == pq.ExecStatus.FATAL_ERROR:
            return self._answer(prepared, sql)
        found = ()
        if not types:
            described = self.link.describe_prepared(b"")
            found = tuple(described.param_type(place) for place in range(described.nparams))
        return self._answer(self.link.exec_prepared(b"", [value.encode() for value in values]), sql, found)

    def must(self, sql):
        answer = self.ask(sql)
        assert not answer.state, f"{sql[:300]}: {answer}"
        return answer.rows

    def is_in_block(self):
        return self.link.transaction_status != pq.TransactionStatus.IDLE

    def reset(self):
        """Forgets the session's state."""
        if self.is_in_block():
            self.must("ROLLBACK")
        self.must("DISCARD ALL")
        self.must(self.session)

    def _answer(self, result, sql, parameter_types=()):
        copied = []
        while result.status in (pq.ExecStatus.COPY_IN, pq.ExecStatus.COPY_OUT):
            if result.status == pq.ExecStatus.COPY_IN:
                self.link.put_copy_data(b"50\tcopied\n")
                self.link.put_copy_end()
            else:
                while (line := self.link.get_copy_data(0))[0] > 0:
                    copied.append((bytes(line[1]).decode(),))
            while following := self.link.get_result():
                result = following
                if result.status in (pq.ExecStatus.COPY_IN, pq.ExecStatus.COPY_OUT):
                    break
        assert self.link.status == pq.ConnStatus.OK, f"the connection was lost at {sql[:300]}"
        if result.status == pq.ExecStatus.FATAL_ERROR:
            fields = pq.DiagnosticField.SQLSTATE, pq.DiagnosticField.MESSAGE_PRIMARY
            state, message = (result.error_field(field).decode() for field in fields)
            return Answer(state=state, message=message[:160].replace("\n", " "))
        places = range(result.nfields)
        cells = ([result.get_value(row, place) for place in places] for row in range(result.ntuples))
        rows = [tuple(None if cell is None else cell.decode(errors="replace") for cell in row) for row in cells]
        return Answer(
            rows=tuple(sorted(rows + copied, key=repr)),
            types=tuple(result.ftype(place) for place in places),
            tag=(result.command_status or b"").decode(),
            parameter_types=parameter_types,
        )


def is_same_value(expected, got, type_oid):
    """The last digits of a floating-point result depend on the order of its operations."""
    if expected == got or type_oid not in FLOATS or expected is None or got is None:
        return expected == got
    pairs = zip(NUMBER.findall(expected), NUMBER.findall(got))
    is_close = all(math.isclose(float(one), float(other), rel_tol=FLOATS[type_oid]) for one, other in pairs)
    return is_close and NUMBER.sub("", expected) == NUMBER.sub("", got)


def difference(expected, got, compares_values=True):
    """None, or how `got` differs: internal, refused, wrong or type.

    Leibrix may answer what PostgreSQL has no syntax or function for, but not what it rejects as bad data.
    """
    if got.state.startswith("XX"):
        return "internal"
    if expected.state:
        return "wrong" if expected.state.startswith(("22", "23")) and not got.state else None
    if got.state:
        return "refused"
    if (len(expected.rows), len(expected.types)) != (len(got.rows), len(got.types)) or expected.tag != got.tag:
        return "wrong"
    for one, other in zip(expected.rows, got.rows) if compares_values else ():
        if not all(map(is_same_value, one, other, expected.types or (0,))):
            return "wrong"
    has_other_parameters = expected.parameter_types and expected.parameter_types != got.parameter_types
    return "type" if expected.types != got.types or has_other_parameters else None
