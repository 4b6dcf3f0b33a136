"""Expressions over seeded rows give PostgreSQL 15's texts. usage: seeded_expressions.py LEIBRIX FOLDER [SEED]

There are enough rows for paths that a constant does not take: packed numerics, dictionaries and cached zone offsets.
"""

import datetime
import json
import os
import random
import sys

import source_servers
from check import checked, done
from own_server import Server

program, folder = sys.argv[1:3]
SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 1
IS_SOAK = bool(os.environ.get("LEIBRIX_SOAK"))
EXPRESSIONS = 3000 if IS_SOAK else 30
draw = random.Random(SEED)
print(f"seed {SEED}")

# Where a representation ends: doubles, words, inline values, 38 digits and 128 bits.
EDGES = [
    2**31,
    2**53,
    2**63,
    2**64,
    2**87,
    2**126,
    2**127,
    2**128,
    10**18,
    10**19,
    10**37,
    10**38,
    13043817825332782212,
]
ZONES = ["UTC", "Europe/Berlin", "America/Sao_Paulo", "Australia/Lord_Howe", "Pacific/Apia", "Asia/Kathmandu"]
PIECES = ["a", "B", "ab", "Time", "OUT", "@[`{", "z", "Z", "%", "_", "\\", " ", "/", "aa", "12345678"]
ACCENTED = ["é", "É", "Ж", "ж", "日本", "😀"]
KEYS = ["a", "b", "key", "é", 'q"', "back\\", "", "longer than sixteen bytes"]


def number():
    kind = draw.random()
    if kind < 0.04:
        return draw.choice([None, "NaN", "Infinity", "-Infinity", "0", "0.000", "0.5", "-0.5"])
    digits = (
        draw.choice(EDGES) + draw.randint(-2, 2)
        if kind < 0.3
        else draw.randrange(10 ** draw.choice([1, 3, 4, 5, 8, 12, 20, 41]))
    )
    return f"{draw.choice(['', '-'])}{digits}e-{draw.choice([0, 0, 0, 1, 2, 2, 4, 7, 18, 36, 37, 38])}"


def numbers():
    whole = draw.choice([draw.randint(-1000, 1000), draw.randint(-(2**63), 2**63 - 1), -(2**63), 0, None])
    real = draw.choice(
        [draw.uniform(-1, 1) * 10 ** draw.randint(-45, 45), draw.randint(-999, 999) / 8, 0.0, float("inf")]
    )
    return (
        number(),
        number(),
        whole,
        f"{draw.randint(-(10**9), 10**9)}e-4",
        f"{draw.randrange(10 ** draw.randint(1, 38))}e-6",
        real,
    )


def text(pieces):
    return "".join(draw.choices(pieces, k=draw.randrange(9)))


def document(depth=0):
    kind = draw.random()
    if kind < 0.35 and depth < 3:
        return {draw.choice(KEYS): document(depth + 1) for _ in range(draw.randrange(5))}
    if kind < 0.55 and depth < 3:
        return [document(depth + 1) for _ in range(draw.randrange(4))]
    return draw.choice([None, True, False, 0, -0.0, 1, 1.0, 10, -2.5, 1e21, 1.5e-7, "line\n", "}],", *KEYS])


def written(value):
    return json.dumps(value, ensure_ascii=draw.random() < 0.5, indent=draw.choice([None, None, 1]))


def moment():
    if draw.random() < 0.02:
        return draw.choice([None, "infinity", "-infinity", "0044-03-15 12:00:00 BC", "12000-01-01 00:00:00"])
    # Clocks changed on the days after these.
    near = draw.choice(
        ["2011-12-29", "2018-02-17", "2018-11-03", "2024-03-30", "2024-04-05", "2024-10-05", "2024-10-26"]
    )
    seconds = draw.choice([draw.randrange(288) * 900, draw.uniform(0, 259200), draw.uniform(-8e8, 4e8)])
    return str(datetime.datetime.fromisoformat(near) + datetime.timedelta(seconds=seconds))


def load(postgres):
    few = [text(PIECES + ACCENTED) for _ in range(150 if IS_SOAK else 30)] + [None]
    tables = {
        "numbers": ("a numeric, b numeric, i bigint, d numeric(18, 4), w numeric(38, 6), f float8", 500, numbers),
        "texts": (
            "ascii text, mixed text, few text, n int, digits text",
            5000,
            lambda: (
                text(PIECES),
                text(PIECES + ACCENTED),
                draw.choice(few),
                draw.randint(-4, 12),
                draw.choice(["1", "22", "x", None]),
            ),
        ),
        "documents": (
            "j text, k text",
            1500,
            lambda: (draw.choice([written(document())] * 20 + [None]), written(document(2))),
        ),
        "moments": ("t timestamptz, u timestamptz, l timestamp, d date", 2500, lambda: [moment() for _ in range(4)]),
    }
    for name, (columns, count, row) in tables.items():
        postgres.execute(f"CREATE TABLE {name} (id int, {columns})")
        with postgres.cursor().copy(f"COPY {name} FROM STDIN") as copy:
            for place in range(count if IS_SOAK else count // 10):
                copy.write_row((place, *row()))
    return tables


def answer(connection, sql):
    """Rows of texts, or the SQLSTATE."""
    result = connection.pgconn.exec_(sql.encode())
    if result.error_message:
        return result.error_field(ord("C")), result.error_message
    return None, [[result.get_value(row, column) for column in range(result.nfields)] for row in range(result.ntuples)]


def agree(queries, may_fail=False):
    wrong = []
    for sql in queries:
        (our_error, ours), (their_error, theirs) = answer(server, sql), answer(postgres, sql)
        assert may_fail or not their_error, f"{sql}: {theirs}"
        if our_error != their_error:
            wrong.append(f"{sql}: {our_error} {str(ours)[:200]}, not {their_error}")
        elif not our_error and ours != theirs:
            wrong.append(f"{sql}: {next((pair for pair in zip(ours, theirs) if pair[0] != pair[1]), 'other rows')}")
    assert not wrong, f"{len(wrong)} differ:\n" + "\n".join(wrong[:12])


def each(table, expressions, where="true"):
    return [f"SELECT id, {expression} FROM {table} WHERE {where} ORDER BY id" for expression in expressions]


def literal(value):
    return "'" + value.replace("'", "''") + "'"


def numeric(depth):
    """An expression whose type is numeric without a precision."""
    if depth == 0:
        return draw.choice(["a", "b", "a", "b", "f::numeric", "(i / 100.0)", "(d / 7)"])
    x = numeric(depth - 1)
    y = draw.choice([numeric(draw.randrange(depth))] * 6 + ["i", "d", "w", "1", "0.25", "-3", "18446744073709551616"])
    places = draw.choice([-3, 0, 1, 2, 2, 10, 37, 38])
    return draw.choice(
        [f"({x} {operator} {y})" for operator in "+-*+-*"]
        + [f"({y} - {x})", f"({x} / nullif({y}, 0))", f"({x} / 3)", f"({x} % nullif({y}, 0))", f"(- {x})"]
        + [f"{name}({x})" for name in ("abs", "round", "trunc", "floor", "ceil", "sign", "trim_scale")]
        + [f"round({x}, {places})", f"trunc({x}, {places})", f"coalesce({x}, {y})", f"greatest({x}, b)"]
        + [f"CASE WHEN id % 3 = 0 THEN {x} WHEN {x} > 1 THEN {y} ELSE b * 2 END"]
    )


with source_servers.postgres() as (postgres, options), Server(program, folder, "--result-cache", "0") as running:
    server = running.connect()
    server.execute(f"SET TimeZone = 'UTC'; CREATE CATALOG source WITH ({options}, dialect = 'postgres')")
    for table in load(postgres):
        server.execute(f"CREATE DATASET {table} FROM source.public.{table} WITH (fallback = false)")
        server.execute(f"REFRESH DATASET {table}")

    @checked
    def arithmetic():
        """numeric expressions, digit for digit"""
        agree(each("numbers", [f"a {operator} nullif(b, 0)" for operator in "+-*/%"]))
        agree(each("numbers", [numeric(draw.randint(1, 4)) for _ in range(EXPRESSIONS)]))
        least = "(a * 0 - 85070591730234615865843651857942052864) * 2"
        agree(
            each("numbers", [least, f"-({least})", f"abs({least})", f"{least} % -1", f"{least} / -1", f"1 - {least}"])
        )

    @checked
    def numeric_casts():
        """casts of computed numerics, and their overflows"""
        limits = {
            "int": "2e9",
            "bigint": "9e18",
            "numeric(16, 2)": "9e13",
            "numeric(38, 9)": "9e28",
            "numeric(65, 3)": "9e61",
            "float8": "1e300",
        }
        for target, limit in limits.items():
            values = [numeric(draw.randint(0, 2)) for _ in range(EXPRESSIONS // 30)]
            agree(each("numbers", [f"CASE WHEN abs({x}) < {limit} THEN ({x})::{target} END" for x in values]))
        edges = {
            "int": "2147483647.5",
            "bigint": "9223372036854775807.5",
            "numeric(4, 2)": "99.995",
            "numeric(38, 0)": "9" * 38 + ".5",
        }
        casts = [
            f"((id / 1.0 * 0 + {edge} - {less}) * {sign})::{target}"
            for target, edge in edges.items()
            for less in (0, 0.001)
            for sign in (1, -1)
        ]
        agree(each("numbers", casts, "id < 3"), may_fail=True)
        agree(
            each(
                "numbers",
                ["ARRAY[a + 1, b * 2]", "(a * 2)::text", "to_jsonb(a - b)", "ARRAY[i / 4.0, d + a * 0]::float8[]"],
            )
        )

    @checked
    def numeric_aggregates():
        """sums, means, extremes and orders of numerics"""
        values = ["a", "a * b", "i / 3.0", "round(b, 2)"] + [numeric(2) for _ in range(EXPRESSIONS // 30)]
        calls = "sum({0}), avg({0}), trim_scale(min({0})), trim_scale(max({0})), var_pop({0}), count(DISTINCT {0})"
        agree(
            f"SELECT id % {n}, {calls.format(x)} FROM numbers GROUP BY 1 ORDER BY 1" for x in values for n in (25, 200)
        )
        agree(f"SELECT id FROM numbers ORDER BY {x}, id" for x in values)
        agree(f"SELECT id / 3, avg({x}) FROM numbers GROUP BY 1 ORDER BY 1" for x in "idw")

    @checked
    def symmetric_sum():
        """a sum of distinct hashes, as BI tools write it against fan-out"""
        half = "('x' || {})::bit(64)::bigint::decimal(65, 0)"
        spread = f"{half.format('md5(few)')} * 18446744073709551616"
        spread += f" + {half.format('substr(upper(md5(few)), 17)')}"
        agree(
            [
                f"SELECT n, sum(DISTINCT length(few) * 1.5 + {spread}) - sum(DISTINCT {spread}) "
                "FROM texts GROUP BY 1 ORDER BY 1"
            ]
        )
        agree(each("texts", [f"('x' || left(md5(ascii), 6))::bit({n})" for n in (8, 12, 24, 32)], "id < 50"))

    @checked
    def signed_zeros():
        """expressions that differ only in the sign of a zero"""
        angles = [f"atan2(id * '{zero}'::float8, -1)" for zero in ("0", "-0")]
        agree(each("numbers", [", ".join(angles), "id * '-0'::real, id * '0'::real"], "id < 3"))
        agree([f"SELECT min({angles[0]}), min({angles[1]}) FROM numbers"])

    @checked
    def patterns():
        """LIKE and ILIKE"""
        pieces = ["a", "b", "AB", "time", "out", "é", "Ж", "{", "aa"] + ["%"] * 7 + ["_", "\\%", "\\_", "\\\\"]
        for column in "ascii", "mixed", "few":
            given = ["", "%"] + [
                "%"[: draw.randrange(3)] + "".join(draw.choices(pieces, k=draw.randint(1, 4))) for _ in range(14)
            ]
            tests = [
                f"{column} {draw.choice(['LIKE', 'NOT LIKE', 'ILIKE', 'ILIKE', 'NOT ILIKE'])} {literal(pattern)}"
                for pattern in given
            ]
            agree(each("texts", [", ".join(tests)]))

    @checked
    def text_functions():
        """functions of texts, and of the entries of a dictionary"""
        calls = (
            "lower({0}), upper({0}), substr({0}, 10, 9), substr({0}, n), split_part({0}, 'a', 2), "
            "split_part({0}, 'aa', -2), split_part({0}, '', -1), "
            "split_part({0}, '/', nullif(n, 0)), strpos({0}, 'B'), substring({0} FROM 'T(i+)'), "
            "length(regexp_replace({0}, '[ab]+', '-', 'g'))"
        )
        agree(each("texts", [calls.format(column) for column in ("ascii", "mixed", "few")]))
        agree(each("texts", [calls.format("few")], "id % 97 = 0"))
        patterns = [
            "^(.)(.*)$",
            "(a)(b)?",
            "x*",
            "$",
            "[[:upper:]]+(é)?",
            r"\s(\d+)",
            "(a|ab)",
            "a(?=b)",
            "",
            "(?i)(time)",
        ]
        replacements = ["", r"<\1>", r"\2\1", r"\&", r"\\1", r"\0\x", "é\\"]
        agree(
            each(
                "texts",
                [", ".join(f"regexp_replace(mixed, '{p}', '{r}')" for r in replacements) for p in patterns],
                "id < 300",
            )
        )
        agree(
            each(
                "texts",
                [f"concat(n, mixed, digits, id::bigint, n / 4.0{more})" for more in ("", ", NULL, n > 1")],
                "id < 300",
            )
        )
        agree(["SELECT split_part(few, ' ', 1), count(*) FROM texts GROUP BY 1 ORDER BY 1"])

    @checked
    def unread_entries():
        """an entry of a dictionary fails a function only if a row has it"""
        agree(each("texts", ["to_number(digits, '99')"], "digits <> 'x'"))
        agree(
            each("texts", ["CASE WHEN digits <> 'x' THEN to_number(digits, '99') END", "to_number(digits, '99')"]),
            may_fail=True,
        )

    @checked
    def documents():
        """jsonb's text, parts and containment"""
        agree(
            each(
                "documents",
                ["j::jsonb", "j::jsonb @> k::jsonb, j::jsonb <@ k::jsonb, j::jsonb @> j::jsonb, k::jsonb <@ j::jsonb"],
            )
        )
        agree(each("documents", [", ".join(f"j::jsonb @> {literal(written(document(2)))}" for _ in range(40))]))
        # The subscript keeps each text from being cast as a constant.
        texts = ['{"a": 1, "a": 2}', '{"a": 2.0}', '{"a": 2e0}', '{"\\u0061": 2}', '{"a": -0}', ' {"b":{"a":2} } ']
        texts += ['{"a": 2,}', '{"a": 02}', '{"a": 2} x', '{"a" 2}', '{"a": 2.}', '{"a": "2\t"}', '{"a": tru}', ""]
        chosen = [f"(ARRAY[{literal(text)}])[id * 0 + 1]::jsonb" for text in texts]
        tests = [f"{x} @> '{{\"a\": 2}}', {x} @> '{{\"a\": 1}}', '{{\"a\": 0}}' <@ {x}" for x in chosen]
        agree(each("documents", tests, "id < 2"), may_fail=True)
        for kind in "json", "jsonb":
            steps = [literal(key) for key in KEYS] + ["0", "2", "-1", "-3"]
            agree(
                each("documents", [", ".join(f"j::{kind} {arrow} {step}" for step in steps) for arrow in ("->", "->>")])
            )
            agree(
                each(
                    "documents",
                    [f"j::{kind} #> '{{a,0}}', j::{kind} #>> '{{-1,b}}', j::{kind} #>> ARRAY[(id % 3)::text]"],
                )
            )
        agree(
            each(
                "documents",
                [", ".join(f"j::jsonb ? {literal(key)}" for key in KEYS), "j::jsonb ?| '{a,b}', j::jsonb ?& '{a,b}'"],
            )
        )

    @checked
    def zones():
        """conversions, ages, sums and texts of times around changes of the clocks"""
        template = "'YYYY-MM-DD HH24:MI:SS.US HH12 FMHH FMDDth MS FF3 FF6'"
        # PostgreSQL knows local mean times and rules of the far future from other tables than ICU's.
        usual = " AND ".join(
            f"({column} IS NULL OR {column} BETWEEN '1980-01-01' AND '2037-01-01')" for column in "tuld"
        )
        for zone in ZONES if IS_SOAK else [ZONES[0], *draw.sample(ZONES[1:], 2)]:
            for connection in server, postgres:
                connection.execute(f"SET TimeZone = '{zone}'")
            where = "true" if zone == "UTC" else usual
            casts = "t::timestamp, t::date, l::timestamptz, d::timestamptz"
            casts += f", t AT TIME ZONE '{zone}', l AT TIME ZONE '{zone}'"
            # ICU resolves a sum that lands on the day that Samoa skipped in another way than PostgreSQL.
            span = "1.5 seconds" if zone == "Pacific/Apia" else "1 month 1 day 1.5 seconds"
            sums = f"t + INTERVAL '90 minutes', t - INTERVAL '{span}', INTERVAL '-25 hours' + t"
            texts = f"to_char(t, {template}), to_char(l, {template})"
            texts += ", to_char(t, 'YYYY-MM-DD HH24:MI:SS.MS'), to_char(l, 'HH12 US'), to_char(d, 'YYYY-MM-DD HH24')"
            texts += ", extract(epoch FROM t) * 2, floor(extract(second FROM l) / 7)"
            agree(each("moments", [casts, sums, texts], where))
            agree(each("moments", [sums, "age(t, u), age(TIMESTAMPTZ '2024-10-27 01:10:00+00', d)"], usual))


done()
