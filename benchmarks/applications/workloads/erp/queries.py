"""Each statement holds one of two wide report subqueries, and filters and groups above it.

CARGO groups the items of bookings into nearly as many rows. CHARGES joins a dozen relations to the lines of vouchers.
Both have the date on the header, and exchange rates as VALUES.
"""

import datetime

from ...workload import Draw, Templates
from ..common import in_utc, listed, recent_period

ZONE = "Europe/Copenhagen"
templates = Templates()


def rates(*factors: str) -> str:
    currencies = enumerate(zip(["EUR", "GBP", "NOK"], factors), 1)
    rows = [f"({entity}, '{currency}', {factor}, CAST(NULL AS date))" for entity, (currency, factor) in currencies]
    return f"(VALUES {', '.join(rows)}) AS fx (entity_id, currency, factor, valid_until)"


def in_pallets(packs: str) -> str:
    return f"CASE WHEN it.tariff_id IS NULL THEN 0 ELSE sum({packs} / packed.per_pallet * usual.per_pallet) END"


def in_money(value: str) -> str:
    return f"""CASE WHEN it.tariff_id IS NULL AND NOT it.deposit THEN 0
        ELSE sum({value} / CASE WHEN coalesce(b.exchange, 0) = 0 THEN 1.0 ELSE b.exchange END
            * coalesce(nullif(fx.factor, 0), 1.0)) END"""


HOME_RATE = rates("1.0")
CARGO = f"""
    SELECT min(it.id) AS id, concat('booking#', b.id) AS booking_key, b.reference, b.booked_at, b.stage,
        b.customs_stage, b.incoterm, b.entity_id, b.branch_id, b.clerk_id, b.contract_id, b.lane_id, la.mode,
        la.origin_id, la.destination_id, b.shipper_id, sh.parent_id AS shipper_group_id, sh.country_id, sh.sector_id,
        sh.postcode, it.tariff_id, tf.commodity_id, cm.class_id, cm.unit_id, cm.hazardous, it.handling,
        it.rebate_percent, count(*) AS items,
        {in_pallets("it.packs")} AS pallets,
        {in_pallets("it.packs_loaded")} AS pallets_loaded,
        {in_pallets("(it.packs - it.packs_loaded)")} AS pallets_left_behind,
        {in_pallets("tf.kilos * it.packs")} AS kilos,
        {in_pallets("tf.cubic_metres * it.packs")} AS cubic_metres,
        {in_pallets("greatest(tf.kilos, tf.cubic_metres * 333) * it.packs")} AS chargeable_kilos,
        {in_money("it.freight")} AS freight,
        {in_money("it.fuel_surcharge")} AS fuel_surcharge,
        {in_money("(it.freight + it.fuel_surcharge)")} AS all_in,
        {in_money("it.declared_value")} AS declared_value,
        {in_money("it.unbilled")} AS unbilled,
        {in_money("it.packs * it.price * it.rebate_percent / 100.0")} AS rebate
    FROM booking_item AS it
    LEFT OUTER JOIN booking AS b ON b.id = it.booking_id
    JOIN party AS sh ON sh.id = b.shipper_id
    LEFT OUTER JOIN lane AS la ON la.id = b.lane_id
    JOIN {HOME_RATE} ON fx.entity_id = b.entity_id
    LEFT OUTER JOIN tariff AS tf ON tf.id = it.tariff_id
    LEFT OUTER JOIN commodity AS cm ON cm.id = tf.commodity_id
    LEFT OUTER JOIN pack_unit AS packed ON packed.id = it.unit_id
    LEFT OUTER JOIN pack_unit AS usual ON usual.id = cm.unit_id
    WHERE it.remark IS NULL
    GROUP BY b.id, b.reference, b.booked_at, b.stage, b.customs_stage, b.incoterm, b.entity_id, b.branch_id, b.clerk_id,
        b.contract_id, b.lane_id, la.mode, la.origin_id, la.destination_id, b.shipper_id, sh.parent_id, sh.country_id,
        sh.sector_id, sh.postcode, it.tariff_id, tf.commodity_id, cm.class_id, cm.unit_id, cm.hazardous, it.handling,
        it.deposit, it.price, it.rebate_percent, fx.factor"""

SIGN = "CASE WHEN v.kind IN ('debit_note', 'carrier_credit') THEN 1 ELSE -1 END"
PALLETS = "l.packs / nullif(coalesce(packed.per_pallet, 1) / coalesce(usual.per_pallet, 1), 0)"
CARRIER_PRICE = "coalesce(CAST(tf.carrier_prices ->> la.mode AS double precision), 0)"
CHARGES = f"""
    SELECT l.id, l.voucher_id, l.entity_id, v.kind, v.stage, v.collection, v.issued_on, v.due_on,
        v.due_on - v.issued_on AS days_of_credit, v.clerk_id, v.party_id, v.payer_id,
        coalesce(payer.country_id, debtor.country_id) AS country_id, debtor.sector_id, l.ledger_id, lg.nature,
        l.tariff_id, cm.class_id, usual.id AS unit_id, la.mode,
        CASE WHEN origin.country_id = destination.country_id THEN 'domestic' WHEN origin.country_id = 1 THEN 'export'
            WHEN destination.country_id = 1 THEN 'import' ELSE 'cross trade' END AS trade,
        {SIGN} * {PALLETS} AS pallets, {SIGN} * l.net AS net_as_issued, {SIGN} * l.gross AS gross_as_issued,
        -l.booked * fx.factor AS amount,
        coalesce(-l.booked / nullif({SIGN} * {PALLETS}, 0), 0) * fx.factor AS yield_per_pallet,
        {SIGN} * {PALLETS} * {CARRIER_PRICE} * fx.factor AS haulage,
        CASE v.kind WHEN 'debit_note' THEN (-l.booked - {PALLETS} * {CARRIER_PRICE}) * fx.factor
            WHEN 'credit_note' THEN ({PALLETS} * {CARRIER_PRICE} - l.booked) * fx.factor ELSE 0 END AS profit
    FROM voucher_line AS l
    LEFT OUTER JOIN ledger AS lg ON lg.id = l.ledger_id
    LEFT OUTER JOIN tariff AS tf ON tf.id = l.tariff_id
    LEFT OUTER JOIN commodity AS cm ON cm.id = tf.commodity_id
    LEFT OUTER JOIN pack_unit AS packed ON packed.id = l.unit_id
    LEFT OUTER JOIN pack_unit AS usual ON usual.id = cm.unit_id
    LEFT OUTER JOIN party AS debtor ON debtor.id = l.party_id
    JOIN voucher AS v ON v.id = l.voucher_id
    LEFT OUTER JOIN party AS payer ON payer.id = v.payer_id
    LEFT OUTER JOIN lane AS la ON la.id = v.lane_id
    LEFT OUTER JOIN port AS origin ON origin.id = la.origin_id
    LEFT OUTER JOIN port AS destination ON destination.id = la.destination_id
    JOIN {HOME_RATE} ON fx.entity_id = l.entity_id
    WHERE l.purpose = 'service' AND l.ledger_id IS NOT NULL
        AND v.kind IN ('debit_note', 'credit_note', 'carrier_bill', 'carrier_credit')"""

# Groups of a foreign key come in the order of the rows that it refers to. So the ORM adds these joins, and groups by
# these sort terms too.
REFERENCES = {
    "branch_id": (
        ["branch AS branch_1 ON branch_1.id = report.branch_id"],
        ["branch_1.sort_key", "branch_1.opened_on DESC", "branch_1.id"],
    ),
    "shipper_id": (["party AS party_1 ON party_1.id = report.shipper_id"], ["party_1.legal_name", "party_1.id DESC"]),
    "party_id": (["party AS party_1 ON party_1.id = report.party_id"], ["party_1.legal_name", "party_1.id DESC"]),
    "clerk_id": (
        ["clerk AS clerk_1 ON clerk_1.id = report.clerk_id", "party AS party_2 ON party_2.id = clerk_1.party_id"],
        ["party_2.legal_name", "clerk_1.badge"],
    ),
    "country_id": (
        ["country AS country_1 ON country_1.id = report.country_id"],
        ["(country_1.title ->> 'en')", "country_1.id"],
    ),
    "destination_id": (
        ["port AS port_1 ON port_1.id = report.destination_id"],
        ["(port_1.title ->> 'en')", "port_1.code"],
    ),
    "class_id": (["goods_class AS goods_class_1 ON goods_class_1.id = report.class_id"], ["goods_class_1.full_title"]),
    "tariff_id": (
        [
            "tariff AS tariff_1 ON tariff_1.id = report.tariff_id",
            "commodity AS commodity_1 ON commodity_1.id = tariff_1.commodity_id",
        ],
        ["coalesce(commodity_1.hazardous, false) DESC", "(commodity_1.title ->> 'en')", "tariff_1.code", "tariff_1.id"],
    ),
}


def pivot(report: str, filters: list[str], groups: list[str], measures: list[str], entities: str = "1") -> str:
    """A group is a column of the report or an expression. A measure is a column to sum, or an aggregate."""
    keys = [f"report.{group}" if group.isidentifier() else group for group in groups]
    joins: list[str] = []
    order: list[str] = []
    for group, key in zip(groups, keys):
        own_joins, sort_terms = REFERENCES.get(group, ([], [key]))
        joins += [f"LEFT OUTER JOIN {join}" for join in own_joins]
        order += sort_terms
    totals = [f"sum(report.{measure})" if measure.isidentifier() else measure for measure in measures]
    columns = ", ".join(f"{column} AS col_{place}" for place, column in enumerate([*keys, "count(*)", *totals], 1))
    where = " AND ".join(f"({condition})" for condition in [*filters, f"report.entity_id IN ({entities})"])
    sql = f"SELECT {columns} FROM ({report}) AS report {' '.join(joins)} WHERE {where}"
    if not keys:
        return sql
    grouped = dict.fromkeys(keys + [term.removesuffix(" DESC") for term in order])
    return f"{sql} GROUP BY {', '.join(grouped)} ORDER BY {', '.join(order)}"


def except_stages(*stages: str) -> str:
    return f"report.stage NOT IN ({listed(stages)}) OR report.stage IS NULL"


FIRM, NOT_WITHDRAWN = except_stages("enquiry", "quoted", "withdrawn"), except_stages("withdrawn")
SOLD = [except_stages("pending", "void"), "report.kind = 'debit_note' OR report.kind = 'credit_note'"]
BOUGHT = [except_stages("pending", "void"), "report.kind = 'carrier_bill' OR report.kind = 'carrier_credit'"]


def booked(draw: Draw, days: int) -> list[str]:
    first, last = recent_period(draw, days)
    return [
        f"report.booked_at >= {in_utc(first, ZONE)}",
        f"report.booked_at <= {in_utc(last, ZONE, datetime.time.max)}",
    ]


def booked_in_past_year(draw: Draw) -> str:
    """It has no upper bound."""
    return booked(draw, 345)[0]


def issued(draw: Draw, days: int) -> list[str]:
    first, last = recent_period(draw, days)
    return [f"report.issued_on >= '{first}'", f"report.issued_on <= '{last}'"]


def local(grain: str) -> str:
    return f"date_trunc('{grain}', timezone('{ZONE}', timezone('UTC', report.booked_at)))"


@templates.add
def cargo_daily_year(draw: Draw) -> str:
    return pivot(CARGO, [NOT_WITHDRAWN, FIRM, booked_in_past_year(draw)], [local("day")], ["freight"])


@templates.add
def cargo_total_month(draw: Draw) -> str:
    return pivot(CARGO, [FIRM, *booked(draw, 31)], [], ["freight", "pallets"])


@templates.add
def cargo_month_branch_year(draw: Draw) -> str:
    return pivot(CARGO, [FIRM, booked_in_past_year(draw)], [local("month"), "branch_id"], ["freight"])


@templates.add
def cargo_tariff_year(draw: Draw) -> str:
    return pivot(CARGO, [FIRM, booked_in_past_year(draw)], ["tariff_id"], ["all_in"])


@templates.add
def cargo_shipper_month(draw: Draw) -> str:
    return pivot(CARGO, booked(draw, 31), ["shipper_id"], ["freight"])


@templates.add
def cargo_port_bookings_quarter(draw: Draw) -> str:
    measures = ["kilos", "count(DISTINCT report.booking_key)"]
    return pivot(CARGO, [NOT_WITHDRAWN, *booked(draw, 92)], ["destination_id"], measures)


@templates.add
def cargo_class_weekly_quarter(draw: Draw) -> str:
    filters = [FIRM, *booked(draw, 92)]
    subclasses = f"SELECT goods_class.id FROM goods_class WHERE goods_class.lineage LIKE '.{draw.randint(1, 7)}.%'"
    filters += [f"report.class_id IN ({subclasses})", f"report.mode = '{draw.choice(['sea', 'road', 'air'])}'"]
    return pivot(CARGO, filters, [local("week")], ["pallets", "freight"])


@templates.add
def cargo_one_tariff_year(draw: Draw) -> str:
    filters = ["report.stage IN ('delivered')", f"report.tariff_id IN ({draw.randint(8, 32)})"]
    return pivot(CARGO, [*filters, booked_in_past_year(draw)], ["handling"], ["pallets"])


@templates.add
def charges_month_class_year(draw: Draw) -> str:
    month = "CAST(date_trunc('month', CAST(report.issued_on AS timestamp)) AS date)"
    return pivot(CHARGES, SOLD + issued(draw, 365), [month, "class_id"], ["amount"])


@templates.add
def charges_clerk_quarter(draw: Draw) -> str:
    return pivot(CHARGES, SOLD + issued(draw, 92), ["clerk_id"], ["amount", "count(DISTINCT report.voucher_id)"])


@templates.add
def charges_profit_quarter(draw: Draw) -> str:
    return pivot(CHARGES, SOLD + issued(draw, 92), ["tariff_id"], ["pallets", "amount", "profit"])


@templates.add
def charges_country_month(draw: Draw) -> str:
    return pivot(CHARGES, SOLD + issued(draw, 31), ["country_id"], ["amount"])


@templates.add
def charges_carrier_quarter(draw: Draw) -> str:
    return pivot(CHARGES, BOUGHT + issued(draw, 92), ["party_id"], ["amount"])


@templates.add
def charges_all_entities_year(draw: Draw) -> str:
    """It has the day's exchange rates, so the subquery's own text changes."""
    todays_rates = rates("1.0", f"{draw.uniform(1.12, 1.21):.6f}", f"{draw.uniform(0.082, 0.091):.6f}")
    report = CHARGES.replace(HOME_RATE, todays_rates)
    return pivot(report, SOLD + issued(draw, 365), ["trade"], ["amount"], entities="1, 2, 3")
