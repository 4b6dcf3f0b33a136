"""Answers as they are on the wire, to compare two servers in names, types and every digit."""
from check import equal

FLOATS = (700, 701)
# From here on, types have other numbers in each server.
EXTENSION = 10000


def answer(connection, sql):
    """The columns' names and types, then the rows as text. Floats have ten digits: sums differ by their order."""
    result = connection.execute(sql, prepare=False).pgresult
    columns = [(result.fname(place), min(result.ftype(place), EXTENSION)) for place in range(result.nfields)]

    def cell(row, place):
        text = result.get_value(row, place)
        return f"{float(text):.9e}" if text and columns[place][1] in FLOATS else text

    return [columns] + [[cell(row, place) for place in range(len(columns))] for row in range(result.ntuples)]


def same(got, want):
    for got_row, wanted_row in zip(got, want, strict=False):
        equal(got_row, wanted_row)
    equal(len(got), len(want))


def rows(connection, sql, *parameters):
    return (connection.execute(sql, parameters) if parameters else connection.execute(sql)).fetchall()


def value(connection, sql, *parameters):
    return rows(connection, sql, *parameters)[0][0]


def route(connection, sql):
    """EXPLAIN ROUTE as lines of `property: value`."""
    return "\n".join(f"{name}: {text}" for name, text in rows(connection, "EXPLAIN ROUTE " + sql))
