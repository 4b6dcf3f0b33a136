"""A game's telemetry as its SDK exports it: a row for each signal, with structs, typed facts and a list of goods.

Analysts query it without flattening it.
"""

import datetime

from ..workload import Draw, Table, Templates, Workload, pick, scaled
from .common import LAST_DAY, pick_word

DAYS, SIGNALS_PER_SITTING = 56, 9
KINDS = "level_begun heartbeat level_won heartbeat level_lost level_begun shop_seen heartbeat wished bought".split()

templates = Templates()


def fact(label: str, word: str = "NULL", whole: str = "NULL", real: str = "NULL") -> str:
    held = f"{{'word': ({word})::varchar, 'whole': ({whole})::bigint, 'real': ({real})::double}}"
    return f"{{'label': '{label}', 'held': {held}}}"


def workload(scale: float) -> Workload:
    count = scaled(1_000_000, scale)
    drawn = f"""
        SELECT i, i // {SIGNALS_PER_SITTING} AS sitting, i % {SIGNALS_PER_SITTING} AS step,
            DATE '{LAST_DAY}' - ({DAYS - 1} - (i - step) * {DAYS} // {count})::int AS played_on,
            CASE WHEN step = 0 THEN 'launched' ELSE {pick_word(KINDS, "i", 2, 1.7)} END AS kind,
            {pick(count // 12, "sitting", 1, 2)} AS p, {pick(120, "p", 3, 2)} AS model, {pick(900, "p", 4, 3)} AS town,
            {pick(12, "p", 5, 2)} AS lure, {pick(2000, "i", 6, 3)} AS level, {pick(500, "i", 7, 2.5)} AS good,
            CASE kind WHEN 'shop_seen' THEN 4 WHEN 'wished' THEN 1 WHEN 'bought' THEN 1 + i % 3 ELSE 0 END AS good_count
        FROM range({count}) t(i)"""
    signals = f"""
        SELECT played_on,
            epoch_us(played_on::timestamp) + (hash(sitting) % 86000 + step * 40)::bigint * 1000000 AS sent_us,
            kind, 'player-' || hash(p) % 10000000000 AS player,
            {{'family': ['handheld', 'desk', 'living room'][1 + model % 3], 'maker': 'Maker ' || model % 9,
                'model': 'Model ' || model, 'system': 'System ' || model % 5, 'tongue': 'tongue-' || town % 20,
                'inches': 5 + model % 40,
                'client': {{'engine': 'Engine ' || model % 4, 'build': '4.' || model % 25}}}} AS console,
            {{'town': 'Town ' || town, 'shire': 'Shire ' || town % 200, 'land': 'Land ' || town % 50,
                'zone': 'Zone ' || town % 5}} AS place,
            {{'channel': 'channel-' || lure % 4, 'partner': 'partner-' || lure, 'is_paid': lure % 3 = 1}} AS came_by,
            {{'receipt': CASE WHEN kind = 'bought' THEN 'r' || i END,
                'paid': CASE WHEN kind = 'bought' THEN 1.0::double + good % 40 END,
                'levy': CASE WHEN kind = 'bought' THEN 0.25::double END}} AS till,
            [{fact("sitting", whole="sitting")},
                {fact("level", word="'world-' || level % 30 || '/level-' || level || '?seed=' || level % 7")},
                {fact("mode", word="['solo', 'duo', 'arena'][1 + sitting % 3]")},
                {fact("frames", real="30 + " + pick(90, "i", 8))},
                CASE WHEN step = 0 THEN {fact("cold", whole="sitting % 2")}
                    ELSE {fact("active_ms", whole=pick(90000, "i", 9, 3))} END] AS facts,
            [{{'name': 'Good ' || (good + n * 17) % 500, 'shelf': 'Shelf ' || (good + n * 17) % 500 % 12,
                'pieces': 1 + n % 2, 'price': 1.0::double + (good + n * 17) % 500 % 40}}
                FOR n IN range(good_count)] AS goods
        FROM ({drawn})"""
    return Workload("arcade", [Table("signals", signals)], templates, is_nested=True)


def during(draw: Draw, days: int = 28) -> str:
    last = LAST_DAY - datetime.timedelta(days=draw.randrange(25))
    return f"played_on BETWEEN '{last - datetime.timedelta(days=days - 1)}' AND '{last}'"


def held(label: str, field: str) -> str:
    return f"(SELECT f.held.{field} FROM unnest(facts) AS l(f) WHERE f.label = '{label}')"


@templates.add
def signals_by_family(draw: Draw) -> str:
    return f"""
        SELECT played_on, console.family, count(*) AS n FROM signals WHERE {during(draw)}
        GROUP BY 1, 2 ORDER BY 1, 2"""


@templates.add
def players_by_engine(draw: Draw) -> str:
    return f"""
        SELECT console.client.engine, count(DISTINCT player) AS players FROM signals WHERE {during(draw)}
        GROUP BY 1 ORDER BY 1"""


@templates.add
def players_of_a_partner(draw: Draw) -> str:
    return f"""
        SELECT count(DISTINCT player) AS players FROM signals
        WHERE came_by.partner = 'partner-{draw.randrange(1, 6)}' AND place.zone <> 'Zone 4' AND {during(draw)}"""


@templates.add
def makers_in_a_land(draw: Draw) -> str:
    return f"""
        SELECT console.maker, kind, count(*) AS n FROM signals
        WHERE place.land = 'Land {draw.randrange(1, 9)}' AND {during(draw)} GROUP BY 1, 2"""


@templates.add
def takings(draw: Draw) -> str:
    return f"""
        SELECT played_on, count(DISTINCT till.receipt) AS receipts, sum(till.paid) AS paid FROM signals
        WHERE till.receipt IS NOT NULL AND {during(draw)} GROUP BY 1 ORDER BY 1"""


@templates.add
def winners_and_buyers(draw: Draw) -> str:
    return f"""
        WITH each_one AS (SELECT player, count_if(kind = 'level_won') AS won, count_if(kind = 'bought') AS bought
        FROM signals WHERE {during(draw)} GROUP BY player)
        SELECT bought > 0 AS is_buyer, count(*) AS players, sum(won) AS won FROM each_one GROUP BY 1"""


@templates.add
def time_by_mode(draw: Draw) -> str:
    return f"""
        SELECT {held("mode", "word")} AS mode, sum({held("active_ms", "whole")}) AS active_ms FROM signals
        WHERE {during(draw, 2)} GROUP BY 1"""


@templates.add
def hardest_levels(draw: Draw) -> str:
    return f"""
        WITH losses AS (SELECT split_part({held("level", "word")}, '?', 1) AS level, player FROM signals
        WHERE kind = 'level_lost' AND {during(draw, 7)})
        SELECT level, count(*) AS lost, count(DISTINCT player) AS players FROM losses
        GROUP BY level ORDER BY lost DESC, level LIMIT 15"""


@templates.add
def sittings_by_day(draw: Draw) -> str:
    return f"""
        SELECT played_on, count(DISTINCT player || '/' || {held("sitting", "whole")}) AS sittings FROM signals
        WHERE {during(draw, 2)} GROUP BY 1 ORDER BY 1"""


@templates.add
def frames_by_maker(draw: Draw) -> str:
    return f"""
        SELECT console.maker, avg(list_filter(facts, lambda f: f.label = 'frames')[1].held.real) AS frames
        FROM signals WHERE {during(draw, 14)} GROUP BY 1"""


@templates.add
def absorbed_players(draw: Draw) -> str:
    return f"""
        SELECT count(DISTINCT player) AS players FROM signals, unnest(facts) AS l(f)
        WHERE f.label = 'active_ms' AND f.held.whole > {draw.randrange(1000, 5000)} AND {during(draw, 2)}"""


@templates.add
def most_wished(draw: Draw) -> str:
    return f"""
        SELECT g.name, count(DISTINCT player) AS players FROM signals, unnest(goods) AS l(g)
        WHERE kind = 'wished' AND {during(draw)} GROUP BY 1 ORDER BY players DESC, 1 LIMIT 10"""


@templates.add
def shelves_by_channel(draw: Draw) -> str:
    return f"""
        SELECT came_by.channel, g.shelf, sum(g.pieces * g.price) AS sold FROM signals
        CROSS JOIN unnest(goods) AS l(g) WHERE kind = 'bought' AND {during(draw)} GROUP BY 1, 2"""
