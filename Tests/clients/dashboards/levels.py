"""Hits of visitors, and random statements that ask about each visitor first. Seed `dice` first.

Times tie and are NULL, keys are NULL, and some rows come a day late. Every statement has one right answer.
"""

import random

dice = random.Random()
DAYS, DAY_ROWS = 3, 20_000
START = "TIMESTAMPTZ '2025-10-25 00:00:00+00'"


def hit_rows(day, rows=DAY_ROWS):
    def draw(number, values, of="i"):
        return f"(hash(({of}) * 32 + {number} + {day << 24}) % {values})::INT"

    return f"""
        SELECT {day * 10**6} + i AS id,
            CASE WHEN {draw(0, 60)} > 0 THEN {START} + to_hours(24 * ({day} - ({draw(1, 50)} = 0)::INT))
                + to_seconds(i * 86400 // {rows} // 15 * 15) END AS t,
            CASE WHEN {draw(2, 90)} > 0 THEN md5(({draw(3, 30000, "i // 4")})::TEXT)::UUID END AS visitor,
            'visit ' || {day} || '.' || i // 2 AS visit, nullif({draw(4, 40)}, 3) AS host,
            '/p/' || {draw(5, 12)} AS path, nullif({draw(6, 9)}, 8) AS qty,
            ({draw(7, 900)} / 100)::DECIMAL(8, 2) AS amount,
            ['0', '-0', '1.5', 'nan', '-2', NULL][1 + {draw(8, 6)}]::DOUBLE AS ratio,
            [9223372036854775807, -9223372036854775807 - 1, 0, NULL][1 + {draw(9, 4)}] AS edge
        FROM range({rows}) r(i)"""


def pick(*choices):
    return dice.choice(choices)


def instant():
    return f"{START} + INTERVAL '{dice.randrange(-10, 70)} hours'"


def condition(alias="h"):
    return pick(
        "true",
        f"{alias}.qty > {dice.randrange(7)}",
        f"{alias}.path = '/p/{dice.randrange(13)}'",
        f"{alias}.t >= {instant()}",
        f"{alias}.host IN (SELECT id FROM hosts WHERE zone = 'zone {dice.randrange(3)}')",
        f"{alias}.path <> '/p/1' AND {alias}.t < {instant()}",
    )


def key():
    return pick("visitor", "visit", "visitor", "visit", "host", "id")


def direction():
    return pick("", " DESC", " NULLS FIRST", " DESC NULLS LAST")


def order():
    return pick("t", "t", "amount", "edge", "ratio", "t::date", "visit || path", "visitor", "qty / 3.0")


def summary(source, *columns):
    """Few rows that depend on every row of the source."""
    parts = [f"count({column}), count(DISTINCT {column}), min({column}::text)" for column in columns]
    paired = " || ".join(f"coalesce({column}::text, '-')" for column in columns)
    return f"SELECT count(*), {', '.join(parts)}, sum(('x' || left(md5({paired}), 7))::bit(28)::int) FROM ({source}) r"


def grouped(hits, by):
    having = pick("", "", " HAVING count(*) > 1", " HAVING min(qty) IS NULL")
    return f"""SELECT {by} AS k, count(*) AS n, min(t) AS first, max(t) AS last, sum(amount) AS total, max(path) AS page
        FROM {hits} h WHERE {condition()} GROUP BY 1{having}"""


def aggregate_again(hits):
    measures = dice.sample(
        [
            "sum(n)",
            "avg(total)",
            "count(DISTINCT k)",
            "count(DISTINCT n)",
            "sum(CASE WHEN n = 1 THEN 1 ELSE 0 END)",
            "max(last - first)",
            "sum(extract(epoch FROM last - first))",
            "median(n)",
            "min(page)",
            "count(*)",
            "stddev(n)",
        ],
        2,
    )
    by = pick("", "n", "first::date", "page, n > 2", "total > 5")
    where = pick("true", "true", "n > 1", "total IS NULL", "n > 9000", f"first < {instant()}")
    shown, grouping = (f"{by}, ", f" GROUP BY {by}") if by else ("", "")
    return f"SELECT {shown}{', '.join(measures)} FROM ({grouped(hits, key())}) g WHERE {where}{grouping}"


def join_back(hits):
    by = key()
    equality = pick("g.k = h.{}", "g.k = h.{}", "g.k IS NOT DISTINCT FROM h.{}").format(by)
    rest = pick("", "", " AND g.n > 1", " AND h.t = g.first", " AND h.qty < g.n")
    shown = pick("g.n", "g.page", "g.first::date, h.t::date - g.first::date", "h.path")
    measure = pick("count(*)", "count(DISTINCT h.visitor)", "sum(h.amount), max(g.total)", "sum(g.n)")
    return f"""SELECT {shown}, {measure} FROM {hits} h {pick("", "LEFT ")}JOIN ({grouped(hits, by)}) g
        ON {equality}{rest} WHERE {condition()} GROUP BY {shown}"""


def fan_out(hits):
    return f"""SELECT d.path, sum(o.weight), count(*) FROM (SELECT DISTINCT path, visit, host FROM {hits} h
        WHERE {condition()}) d {pick("", "LEFT ")}JOIN hosts o ON o.id = d.host GROUP BY 1"""


def funnel(hits):
    by = pick("visitor", "visit")
    span = pick(
        "h.t BETWEEN a.t AND a.t + INTERVAL '90 minutes'",
        "h.t > a.t",
        "h.t <= a.t",
        "h.t > a.t - INTERVAL '1 hour' AND h.t < a.t",
        "h.t > a.t AND h.qty > a.qty",
    )
    first = f"SELECT DISTINCT {by} AS k, t, qty FROM {hits} h WHERE {condition()}"
    later = pick(
        f"SELECT DISTINCT h.{by} AS k, h.t FROM a JOIN {hits} h ON h.{by} = a.k WHERE {span} AND {condition()}",
        f"SELECT DISTINCT a.k, a.t FROM a JOIN {hits} h ON h.{by} = a.k WHERE {span} AND {condition()}",
        f"SELECT a.k, max(h.t) AS t FROM a JOIN {hits} h ON h.{by} = a.k AND {span} GROUP BY 1",
        f"""SELECT h.{by} AS k, min(h.t) AS t FROM {hits} h
            WHERE {pick("", "NOT ")}EXISTS (SELECT FROM a WHERE h.{by} = a.k AND {span}) GROUP BY 1""",
        f"""SELECT h.{by} AS k, min(h.t) AS t FROM {hits} h WHERE h.{by} IN
            (SELECT k FROM a GROUP BY 1 ORDER BY count(*) DESC, 1 LIMIT {pick(3, 500)}) GROUP BY 1""",
    )
    return f"""WITH a AS ({first}), b AS ({later}) SELECT 1, count(DISTINCT k), count(*), max(t) FROM a
        UNION ALL SELECT 2, count(DISTINCT k), count(*), max(t) FROM b"""


def first_rows(hits):
    by, first = key(), order()
    is_total = dice.random() < 0.6
    ordering = first + direction() + (f", {pick('id', 'id DESC', 'visit, id')}" if is_total else "")
    if first == "ratio" and not is_total:
        # With one sort key, DuckDB's own plan for the first n rows misplaces NaN, and is no oracle.
        ordering += ", ratio + 0"
    # Among ties only the sort key is certain, and of the two zeros not even that.
    value = "id" if is_total else f"({first} + 0)" if first == "ratio" else first
    count = pick(1, 1, 2, 5, 200)
    source = f"{hits} h WHERE {condition()}"
    ranked = f"{pick('row_number', 'rank', 'dense_rank')}() OVER (PARTITION BY {by} ORDER BY {ordering})"
    bound = pick(f"n <= {count}", f"n = {count}", f"{count + 1} > n", f"n BETWEEN 2 AND {count}")
    rows = pick(
        f"SELECT DISTINCT ON ({by}) {by} AS k, {value} AS v FROM {source} ORDER BY {by}, {ordering}",
        f"SELECT k, v FROM (SELECT {by} AS k, {value} AS v, {ranked} AS n FROM {source}) w WHERE {bound}",
        f"""SELECT o.id AS k, v FROM hosts o {pick("", "LEFT ")}JOIN LATERAL (SELECT {value} AS v FROM {source}
            AND h.host = o.id ORDER BY {ordering} LIMIT {count}) l ON true""",
    )
    return summary(rows, "k", "v")


def windows(hits):
    by = pick(key(), key(), "host, path", "o.zone").replace("id", "h.id")
    over = f"{pick(*[f'PARTITION BY {by} '] * 4, '')}ORDER BY {order()}{direction()}"
    total = f"{over}, h.id"
    calls = pick(
        [f"row_number() OVER ({total})", f"lag(path) OVER ({total})"],
        [f"lead(t, 2) OVER ({total})", f"lag(qty, 1, -1) OVER ({total})"],
        [f"rank() OVER ({over})", f"dense_rank() OVER ({over})"],
        [f"sum(qty) OVER ({over})", f"count(*) OVER (PARTITION BY {by})"],
        [f"sum(amount) OVER ({total} ROWS UNBOUNDED PRECEDING)", f"first_value(visit || path) OVER ({total})"],
        [f"max(t) OVER ({over})", f"count(qty) OVER ({over})"],
        [f"min(qty) OVER (PARTITION BY {by})", f"max(amount) OVER (PARTITION BY {by})"],
        [
            f"last_value(path) OVER ({total} ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)",
            f"last_value(qty) OVER ({total})",
        ],
        [f"avg(qty) OVER ({total} ROWS 2 PRECEDING)", f"row_number() OVER ({total})"],
        [f"rank() OVER (PARTITION BY {key().replace('id', 'h.id')} ORDER BY {order()})", f"lag(qty) OVER ({total})"],
    )
    rows = f"""SELECT h.id, h.host, {calls[0]} AS a, {calls[1]} AS b FROM {hits} h
        LEFT JOIN hosts o ON o.id = h.host WHERE {condition()}"""
    return summary(f"SELECT * FROM ({rows}) w WHERE {pick('true', 'true', 'host = 5', 'a IS NULL')}", "id", "a", "b")


def sessions(hits):
    over = f"OVER (PARTITION BY {pick('visitor', 'host')} ORDER BY t, id)"
    return f"""WITH gaps AS (SELECT *, CASE WHEN t - lag(t) {over} < INTERVAL '{pick(1, 30)} minutes' THEN 0 ELSE 1 END
                AS is_new FROM {hits} h WHERE {condition()}),
            numbered AS (SELECT visitor, t, sum(is_new) {over} AS session FROM gaps),
            lengths AS (SELECT count(*) AS n FROM numbered GROUP BY visitor, session)
        SELECT least(n, 9), count(*) FROM lengths GROUP BY 1"""


def calendar(hits):
    time, step = pick(("h.t", "INTERVAL '{} minutes'"), ("h.id", "{}"))
    width = pick(45, 200, 700)
    first, last = (instant(), instant()) if time == "h.t" else (999_000, 1_000_000 + dice.randrange(-2000, 9000))
    series = f"generate_series({first}, {last}, {step.format(width)}) g(slot)"
    end = f"g.slot + {step.format(pick(width, 3 * width, 20))}"
    span = pick(
        f"{time} >= g.slot AND {time} < {end}",
        f"g.slot < {time} AND {time} <= {end}",
        f"{time} BETWEEN g.slot AND {end}",
        f"{time} < g.slot",
        f"{time} > g.slot",
    )
    measure = pick(
        "count(*), count(h.qty)",
        "sum(h.amount), max(h.t)",
        "count(DISTINCT h.host)",
        "count(DISTINCT visit)",
        "count(DISTINCT visitor)",
    )
    source = pick(
        f"{series} LEFT JOIN {hits} h ON {span} AND {condition()}",
        f"{series} JOIN {hits} h ON {span} WHERE {condition()}",
        f"{hits} h, {series} WHERE {span}",
        f"{hits} h LEFT JOIN {series} ON {span}",
    )
    return f"SELECT g.slot, {measure} FROM {source} GROUP BY 1"


KINDS = [aggregate_again, join_back, fan_out, funnel, first_rows, windows, sessions, calendar]
