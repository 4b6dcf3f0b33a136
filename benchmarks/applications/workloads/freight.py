"""A parcel carrier's customer pages, as ORMs build them. Each page load is another customer's.

The customer and the date are on the consignment. Its parcels, fees and scans have only its key.
"""

import datetime
import re

from ..workload import Draw, Table, Templates, Workload, fraction, scaled
from .common import by_share, ids, pick_id

END, DAYS = datetime.datetime(2025, 10, 1, tzinfo=datetime.UTC), 730
CONTRACTS, DEPOTS, STAFF = 2_000, 900, 40
LINES = "FROM parcels p JOIN consignments c ON c.id = p.consignment_id"
MINUTES = "round(CAST((extract(epoch FROM c.closed_at) - extract(epoch FROM c.booked_at)) / 60 AS numeric), 1)"
MEDIAN_SECONDS = "extract(epoch FROM percentile_cont(0.5) WITHIN GROUP (ORDER BY c.closed_at - c.booked_at))"
RECEIVED = """coalesce((SELECT sum(r.amount) FROM remittances r
    WHERE r.consignment_id = c.id AND r.outcome = 'cleared' GROUP BY r.consignment_id), 0)"""

templates = Templates()


def shipper_of(contract: str) -> str:
    return f"(1 + ({contract} - 1) % 4 + 4 * ({contract} > 24)::int * ({contract} * 7451 % 1009 % 50))::int"


def instant(seconds: str) -> str:
    return f"make_timestamptz((({seconds}) * 1e6)::bigint)"


def children(parents: str, count: str, condition: str = "true") -> str:
    """A relation with `count` rows for each parent. They are numbered by i, and within their parent by nth."""
    return f"""(SELECT row_number() OVER () AS i, * FROM (SELECT * RENAME (i AS parent),
        unnest(range(floor({count})::int)) AS nth FROM {parents} WHERE {condition}))"""


def workload(scale: float) -> Workload:
    count = scaled(700_000, scale)
    intermediates = [
        f"""CREATE TEMP TABLE c AS
        SELECT i, i AS own, floor(4 * pow({CONTRACTS + 3} / 4, {fraction("i", 1)}) - 3)::int AS contract,
            {END.timestamp()} - {DAYS * 86400} * (1 - pow(i / {count}, .75)) AS booked,
            {by_share("i", 2, "delivered", booked=0.03, lost=0.01, void=0.05)} AS state,
            (20 + 300 * {fraction("i", 7, 3)})::decimal(12, 2) AS price
        FROM {ids(count)}""",
        f"""CREATE TEMP TABLE p AS SELECT i, own, contract, booked, nth AS place
        FROM {children("c", "1 + 6.5 * " + fraction("i", 3, 2))}""",
    ]
    selects = {
        "depots": f"""
            SELECT i::int AS id, 'Depot ' || i AS name, [(9001 + i * i % 23 % 8)::int, i::int] AS lineage,
                {fraction("i", 1)} < .3 AS is_open_to_all FROM {ids(DEPOTS)}""",
        "clearances": f"""
            SELECT s::int AS staff_id, i::int AS depot_id, (1 + (i + s) % 4)::int AS grade
            FROM {ids(DEPOTS)}, range(1, {scaled(STAFF * 40, scale, STAFF) + 1}) o(s)
            WHERE (i * 7 + s) % 10 < CASE WHEN s <= {STAFF} THEN 8 ELSE 2 END ORDER BY 1, 2""",
        "contracts": f"""
            SELECT i::int AS id, {shipper_of("i")} AS shipper_id, 'Contract ' || i AS title FROM {ids(CONTRACTS)}""",
        "consignments": f"""
            SELECT i::int AS id, {shipper_of("contract")} AS shipper_id, contract AS contract_id,
                {pick_id(DEPOTS, "i", 4, 2)} AS depot_id, {pick_id(STAFF * 20, "i", 5)} AS clerk_id, state,
                {fraction("i", 6)} < .07 AS is_sealed, price, {instant("booked")} AS booked_at,
                {instant("booked + 3000 + 600000 * " + fraction("i", 8, 4))} AS closed_at FROM c""",
        "parcels": f"""
            SELECT i::int AS id, own::int AS consignment_id, place = 0 AS is_lead,
                {by_share("i", 1, "standard", express=0.25, bulky=0.1, chilled=0.05)} AS service,
                ({fraction("i", 2)} < .04)::int AS damages, (.1 + 30 * {fraction("i", 3, 3)})::decimal(8, 2) AS kilos,
                {instant("booked + place * 20")} AS labelled_at FROM p""",
        "fees": f"""
            SELECT i::int AS id, parent::int AS parcel_id, ['fuel', 'toll', 'island'][nth + 1] AS kind,
                round(9 * {fraction("i", 1, 2)}, 2) AS amount
            FROM {children("p", "1 + 3 * " + fraction("i", 4, 3), fraction("i", 5) + " < .35")}""",
        "remittances": f"""
            SELECT i::int AS id, own::int AS consignment_id,
                CASE WHEN nth > 0 THEN 'bounced' WHEN state = 'booked' THEN 'promised' ELSE 'cleared' END AS outcome,
                price AS amount, {instant("booked + 2e6 * " + fraction("i", 1, 5))} AS cleared_at
            FROM {children("c", "1.15 + " + fraction("i", 9))}""",
        "scans": f"""
            SELECT i::int AS id, parent::int AS parcel_id, contract AS contract_id,
                CASE WHEN nth = 1 THEN 'out' ELSE 'in' END AS direction,
                {instant("booked + 9000 + 30000 * nth")} AS scanned_at
            FROM {children("p", "1 + 3 * " + fraction("i", 6, 5), fraction("i", 7) + " < .42")}""",
    }
    tables = [Table(name, select) for name, select in selects.items()]
    return Workload("freight", tables, templates, intermediates=intermediates, to_duckdb=to_duckdb)


def to_duckdb(sql: str) -> str:
    """DuckDB lacks some of these, and its calendar is slow for the others."""
    booked, closed = "make_timestamp(epoch_us(c.booked_at))", "make_timestamp(epoch_us(c.closed_at))"
    micros = "epoch_us(c.closed_at) - epoch_us(c.booked_at)"
    for ours, theirs in (
        (MEDIAN_SECONDS, f"median({micros}) / 1e6"),
        (MINUTES, f"(({micros} + 3000000) // 6000000 / 10.0::double)"),
        # Its mean of intervals is not exact, and may round to the next second.
        ("extract(epoch FROM avg(c.closed_at - c.booked_at))", f"avg({micros}) / 1e6"),
        ("date(c.closed_at)", f"{closed}::date"),
        ("to_char(c.booked_at, 'YYYY-MM')", f"strftime({booked}, '%Y-%m')"),
    ):
        sql = sql.replace(ours, theirs)
    local_day = r"(date_trunc('day', make_timestamp(epoch_us(\1) - (\2) * 3600000000)) + INTERVAL (\2) HOUR)"
    sql = re.sub(r"date_trunc\('day', ([\w.]+), '([-+]\d+):00'\)", local_day, sql)
    return re.sub(r"d.lineage @> '\{(\d+)\}'", r"list_contains(d.lineage, \1)", sql)


class Page:
    """The literals that the tiles of one load share, and the fragments that have them."""

    def __init__(self, draw: Draw, days: int = 180) -> None:
        turn = draw.round_number
        # One of the largest.
        self.contract = 1 + (turn * 5 + 1) % 8 + turn // 8 % 3 * 8
        self.shipper, self.staff = 1 + (self.contract - 1) % 4, 1 + turn % STAFF
        self.offset = "+5:00" if turn % 3 == 2 else "-2:00"
        self.high = END - datetime.timedelta(hours=2 * turn)
        self.low = self.high - datetime.timedelta(days=days)
        self.of_shipper = f"c.shipper_id = {self.shipper} AND c.booked_at >= '{self.low}'"
        self.of_contract = f"c.shipper_id = {self.shipper} AND c.contract_id = {self.contract}"
        self.in_region = f"""c.depot_id IN (SELECT d.lineage[array_length(d.lineage, 1)] FROM depots d
            WHERE d.lineage @> '{{{9002 + turn % 4}}}')"""
        self.cleared_at = f"""(SELECT max(r.cleared_at) FROM remittances r
            JOIN consignments rc ON rc.id = r.consignment_id JOIN contracts k ON k.id = rc.contract_id
            WHERE k.shipper_id = {self.shipper} AND r.consignment_id = p.consignment_id AND r.outcome = 'cleared'
            GROUP BY r.consignment_id)"""
        fees = f"""(SELECT p.id, f.kind, count(*) AS n, sum(f.amount) AS amount FROM fees f
            JOIN parcels p ON p.id = f.parcel_id JOIN consignments c ON c.id = p.consignment_id
            WHERE c.shipper_id = {self.shipper} AND p.labelled_at >= '{self.low}' GROUP BY p.id, f.kind)"""
        self.shares = f"""(SELECT a.id, a.kind, a.amount, b.total FROM {fees} a
            JOIN (SELECT id, sum(amount) AS total FROM {fees} x GROUP BY id) b ON b.id = a.id)"""

    def day(self, column: str) -> str:
        return f"date_trunc('day', {column}, '{self.offset}')"

    def is_cleared(self, depot: str, grade: int) -> str:
        return f"""EXISTS (SELECT 1 FROM clearances l
            WHERE l.staff_id = {self.staff} AND l.depot_id = {depot} AND l.grade >= {grade})"""


@templates.add
def contract_parcels(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT p.service, count(p.id) AS n, sum(p.kilos) AS kilos {LINES}
        WHERE {page.of_contract} AND c.state IN ('delivered', 'booked') GROUP BY 1"""


@templates.add
def kilos_by_booking_day(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT {page.day("c.booked_at")} AS day, sum(p.kilos) AS kilos {LINES} WHERE {page.of_shipper}
        GROUP BY 1 ORDER BY 1"""


@templates.add
def parcels_by_label_day(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT {page.day("p.labelled_at")} AS day, count(p.id) AS n, sum(CASE WHEN p.service = 'express' THEN 1 ELSE
            0 END) AS express
        {LINES} WHERE c.shipper_id = {page.shipper} AND p.labelled_at >= '{page.low}' GROUP BY 1 ORDER BY 1"""


@templates.add
def fees_by_booking_day(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT {page.day("c.booked_at")} AS day, f.kind, sum(f.amount) AS amount FROM consignments c
        JOIN parcels p ON p.consignment_id = c.id JOIN fees f ON f.parcel_id = p.id WHERE {page.of_shipper}
        GROUP BY 1, 2 ORDER BY 1, 2"""


@templates.add
def damaged_by_day(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT {page.day("c.booked_at")} AS day, count(c.id) AS n, count(hurt.consignment_id) AS damaged
        FROM consignments c LEFT JOIN (SELECT consignment_id FROM parcels WHERE is_lead
        GROUP BY consignment_id HAVING max(damages) > 0) hurt ON hurt.consignment_id = c.id
        WHERE {page.of_shipper} GROUP BY 1 ORDER BY 1"""


@templates.add
def transit_percentiles(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT {page.day("c.booked_at")} AS day, percentile_cont(0.5) WITHIN GROUP (ORDER BY {MINUTES}),
            percentile_cont(0.8) WITHIN GROUP (ORDER BY {MINUTES}), percentile_cont(0.95) WITHIN GROUP (ORDER BY
            {MINUTES}), percentile_cont(0.99) WITHIN GROUP (ORDER BY {MINUTES}), max({MINUTES})
        FROM consignments c WHERE {page.of_shipper} GROUP BY 1 ORDER BY 1"""


@templates.add
def region_median_transit(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT {MEDIAN_SECONDS} FROM consignments c WHERE c.closed_at >= '{page.low}' AND {page.in_region}"""


@templates.add
def region_mean_transit(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT date(c.closed_at) AS day, round(extract(epoch FROM avg(c.closed_at - c.booked_at)))
        FROM consignments c WHERE c.closed_at >= '{page.low}' AND {page.in_region} GROUP BY 1"""


@templates.add
def cleared_in_period(draw: Draw) -> str:
    page = Page(draw, 90)
    return f"""
        SELECT p.service, count(p.id) AS n, sum(p.kilos) AS kilos {LINES}
        WHERE {page.of_contract} AND {page.cleared_at} >= '{page.low}' AND {page.cleared_at} < '{page.high}'
        GROUP BY 1"""


@templates.add
def any_overpaid(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT 1 FROM consignments c
        WHERE {page.of_contract} AND (c.state <> 'void' AND c.price - {RECEIVED} < 0 OR c.state = 'void' AND
            {RECEIVED} > c.price) LIMIT 1"""


@templates.add
def ever_scanned(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT count(*) {LINES} WHERE {page.of_contract} AND EXISTS (SELECT 1 FROM scans s
        WHERE s.contract_id = {page.contract} AND s.parcel_id = p.id AND s.direction = 'in' LIMIT 1)"""


@templates.add
def on_the_shelves(draw: Draw) -> str:
    page = Page(draw)
    return f"""
        SELECT count(*) {LINES} WHERE {page.of_contract} AND p.id IN (SELECT parcel_id
        FROM (SELECT parcel_id, direction, count(*) FILTER (WHERE direction = 'out') OVER (PARTITION BY parcel_id,
            contract_id ORDER BY scanned_at ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING) AS departures
        FROM scans WHERE contract_id = {page.contract}) s WHERE direction = 'in' AND departures = 0
        GROUP BY parcel_id)"""


@templates.add
def fee_shares(draw: Draw) -> str:
    page = Page(draw, 90)
    return f"""
        SELECT m.kind, m.parcels, m.share, t.usual
        FROM (SELECT kind, count(DISTINCT id) AS parcels, avg(amount / nullif(total, 0)) AS share
        FROM {page.shares} s GROUP BY kind) m JOIN (SELECT kind, avg(total) AS usual
        FROM (SELECT DISTINCT id, kind, total FROM {page.shares} s) d
        GROUP BY kind) t ON t.kind = m.kind ORDER BY m.kind"""


@templates.add
def visible_by_month(draw: Draw) -> str:
    page = Page(draw, 365)
    return f"""
        SELECT to_char(c.booked_at, 'YYYY-MM') AS month, count(*) AS n FROM consignments c
        JOIN depots e ON e.id = c.depot_id
        WHERE c.booked_at >= '{page.low}' AND {page.in_region} AND (NOT c.is_sealed OR c.clerk_id = {page.staff} OR
            {page.is_cleared("c.depot_id", 3)}) AND (e.is_open_to_all OR {page.is_cleared("e.id", 1)})
        GROUP BY 1"""
