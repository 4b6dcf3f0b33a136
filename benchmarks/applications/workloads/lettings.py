"""What a landlord's buildings consume: a line for each meter and day, with maps for its tariff and its labels.

A vendor's views follow the clock and group the lines by all that any tile could want. Tiles sum them again.
"""

import datetime

from ..workload import Draw, Table, Templates, Workload, fraction, pick, scaled
from .common import LAST_DAY, listed, pick_word

DAYS = 120
TODAY = f"(current_date - {(datetime.datetime.now(datetime.UTC).date() - LAST_DAY).days})"
VIEWS = [
    f"""
    CREATE VIEW digest AS
    SELECT billed_for,
        CASE WHEN read_at >= date_trunc('month', {TODAY}) - INTERVAL '1 month' THEN date_trunc('day', read_at)
            ELSE date_trunc('month', read_at) END AS period,
        estate, district, supply, supplier, wording, basis, bond,
        CASE WHEN bond <> '' THEN 'bonded' WHEN basis = 'prepaid' THEN 'prepaid' ELSE 'on account' END AS funding,
        tariff['title'] AS plan, tariff['grid'] AS grid, tariff['band'] AS band, tariff['source'] AS source,
        tariff['unit'] AS unit, tariff['phase'] AS phase, tariff['notice'] AS notice,
        count(DISTINCT meter) AS meters, sum(units) AS units,
        sum(CASE WHEN basis = 'prepaid' THEN prepaid_charge WHEN basis = 'refund' THEN -charge ELSE charge END)
            AS spread_charge
    FROM lines WHERE billed_for >= date_trunc('month', {TODAY}) - INTERVAL '6 months'
    GROUP BY 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17""",
    f"""
    CREATE VIEW recent_meters AS
    SELECT DISTINCT date_trunc('day', read_at) AS read_on, estate, meter, supply, supplier, wording, basis,
        tariff['title'] AS plan, tariff['grid'] AS grid, tariff['unit'] AS unit,
        sum(units) AS units, sum(charge) AS charge
    FROM lines WHERE read_at >= {TODAY} - 30 AND meter <> '' GROUP BY 1, 2, 3, 4, 5, 6, 7, 8, 9, 10""",
]

templates = Templates()


def map_of(**values: str) -> str:
    """SQL for a map of those that are not NULL."""
    entries = ", ".join(f"{{'k': '{key}', 'v': {value}}}" for key, value in values.items())
    return f"map_from_entries(list_filter([{entries}], lambda entry: entry.v IS NOT NULL))"


def sometimes(share: float, stream: int, value: str) -> str:
    return f"CASE WHEN {fraction('m', stream)} < {share} THEN {value} END"


def workload(scale: float) -> Workload:
    tariff = map_of(
        title="'Plan ' || t % 60",
        grid="'grid-' || t % 8",
        band="'band-' || t % 5",
        source="['wind', 'coal', 'sun'][1 + t % 3]",
        unit="['kWh', 'm3'][1 + t % 2]",
        phase=sometimes(0.5, 5, "(1 + t % 3)::varchar"),
        notice="t % 4 || ' months'",
        terms="'Schedule ' || t % 30 || ', as amended'",
    )
    labels = map_of(
        warden=sometimes(0.8, 7, "'warden-' || " + pick(25, "m", 6, 2)),
        use=sometimes(0.9, 9, pick_word(["homes", "shops", "offices", ""], "m", 8, 2)),
        block=sometimes(0.7, 11, "'block-' || " + pick(300, "m", 10, 2)),
        door=sometimes(0.5, 12, "'door ' || m"),
    )
    meters = f"""
        CREATE TEMP TABLE meters AS
        SELECT m, {pick(50, "m", 1, 2.2)} AS e, {pick(400, "m", 2, 2)} AS t, 'estate-' || e AS estate,
            'meter-' || md5(m::varchar)[:16] AS meter, 'district-' || e % 9 AS district,
            ['power', 'water', 'heat', 'gas', 'cooling', 'waste'][1 + t % 6] AS supply,
            'Supplier ' || t % 14 AS supplier, 'Tariff ' || t || ' of the standing agreement' AS wording,
            {pick_word(["metered"] * 3 + ["prepaid", "estimated", "refund"], "m", 3)} AS basis,
            coalesce({sometimes(0.2, 4, "'bond-' || m % 5")}, '') AS bond, {tariff} AS tariff, {labels} AS labels,
            1 + 200 * {fraction("m", 13, 5)} AS usual
        FROM range({scaled(8_400, scale)}) numbers(m)"""
    lines = f"""
        SELECT (DATE '{LAST_DAY}' - ({DAYS - 1} - d)::int)::timestamp AS read_at,
            date_trunc('month', read_at) AS billed_for, estate, meter, supply, supplier, wording, basis, bond, district,
            tariff, labels, round(usual * (.7 + .6 * {fraction("m * 1000 + d", 14)}), 3) AS units,
            round(units * (5 + t % 30) / 100, 4) AS charge,
            CASE WHEN basis = 'prepaid' THEN charge * .75 ELSE 0 END AS prepaid_charge
        FROM range({DAYS}) days(d), meters ORDER BY d, m"""
    return Workload("lettings", [Table("lines", lines)], templates, intermediates=[meters], views=VIEWS, is_nested=True)


def estates(draw: Draw) -> str:
    """The largest and nine others."""
    return listed(f"estate-{number}" for number in [0, *draw.sample(range(3, 50), 9)])


def wardens(draw: Draw) -> str:
    return listed(f"warden-{number}" for number in draw.sample(range(1, 25), 3))


def since(draw: Draw) -> datetime.date:
    return LAST_DAY - datetime.timedelta(days=draw.randrange(40, 60))


@templates.add
def by_warden(draw: Draw) -> str:
    return f"""
        SELECT labels['warden'] AS warden, sum(charge) AS charge FROM lines WHERE estate IN ({estates(draw)})
        GROUP BY 1"""


@templates.add
def use_by_month(draw: Draw) -> str:
    return f"""
        WITH labelled AS (SELECT billed_for, labels['use'] AS use, charge FROM lines
        WHERE estate IN ({estates(draw)}) AND list_contains(map_keys(labels), 'use') AND labels['use'] <> '')
        SELECT billed_for, use, sum(charge) AS charge FROM labelled GROUP BY 1, 2 ORDER BY 1, 2"""


@templates.add
def a_wardens_supplies(draw: Draw) -> str:
    return f"""
        SELECT supply, date_trunc('week', read_at) AS week, sum(charge) AS charge FROM lines
        WHERE labels['warden'] IN ({wardens(draw)}) GROUP BY 1, 2"""


@templates.add
def a_block_by_day(draw: Draw) -> str:
    return f"""
        SELECT read_at, sum(units) AS units FROM lines
        WHERE labels['block'] = 'block-{draw.randrange(1, 40)}' AND tariff['unit'] = 'kWh' GROUP BY 1 ORDER BY 1"""


@templates.add
def unlabelled_share(draw: Draw) -> str:
    return f"""
        SELECT billed_for, sum(charge) FILTER (WHERE coalesce(labels['warden'], '') = '') / sum(charge) AS share
        FROM lines WHERE estate IN ({estates(draw)}) GROUP BY 1"""


@templates.add
def top_blocks(draw: Draw) -> str:
    return f"""
        WITH pairs AS (SELECT unnest(map_keys(labels)) AS label, unnest(map_values(labels)) AS text, charge
        FROM lines WHERE estate IN ({estates(draw)})) SELECT text, sum(charge) AS charge FROM pairs
        WHERE label = 'block' GROUP BY 1 ORDER BY 2 DESC LIMIT 10"""


@templates.add
def labels_in_use(draw: Draw) -> str:
    return f"""
        SELECT DISTINCT label FROM lines, unnest(map_keys(labels)) AS l(label)
        WHERE estate IN ({estates(draw)}) AND read_at >= '{since(draw)}' ORDER BY 1"""


@templates.add
def spread_of_plans(draw: Draw) -> str:
    return f"""
        SELECT coalesce(nullif(tariff['phase'], ''), tariff['band']) AS kind, count(*) AS n, percentile_cont(0.95)
            WITHIN GROUP (ORDER BY units) AS high
        FROM lines WHERE estate IN ({estates(draw)}) AND read_at >= '{since(draw)}' GROUP BY 1"""


@templates.add
def tariffs_with_supplier(draw: Draw) -> str:
    return f"""
        SELECT wording, any_value(supplier) AS supplier, sum(charge) AS charge FROM lines
        WHERE estate IN ({estates(draw)}) GROUP BY 1 ORDER BY 3 DESC LIMIT 20"""


@templates.add
def usual_source(draw: Draw) -> str:
    return f"""
        SELECT estate, mode() WITHIN GROUP (ORDER BY tariff['source']) IS NOT NULL AS is_known, count(*) AS n
        FROM lines WHERE estate IN ({estates(draw)}) AND read_at >= '{since(draw)}' GROUP BY 1"""


@templates.add
def digest_by_supply(draw: Draw) -> str:
    return f"""
        SELECT billed_for, supply, sum(spread_charge) AS charge FROM digest WHERE estate IN ({estates(draw)})
        GROUP BY 1, 2 ORDER BY 1, 2"""


@templates.add
def digest_power_sources(draw: Draw) -> str:
    return f"""
        SELECT period, source, funding, sum(units) AS units FROM digest
        WHERE supply = 'power' AND billed_for >= '2025-08-01' AND estate IN ({estates(draw)}) GROUP BY 1, 2, 3"""


@templates.add
def costliest_meters(draw: Draw) -> str:
    return f"""
        SELECT meter, plan, sum(charge) AS charge FROM recent_meters WHERE estate IN ({estates(draw)})
        GROUP BY 1, 2 ORDER BY 3 DESC, 1 LIMIT 20"""
