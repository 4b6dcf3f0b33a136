"""Two facts, the items of bookings and the lines of vouchers, with their headers and what those refer to."""

from ...workload import Table, fraction, pick, scaled
from ..common import by_share, history_seconds, ids, pick_id

TARIFFS, PARTIES_MIN = 5_400, 1_000


def tables(scale: float) -> list[Table]:
    parties = scaled(36_000, scale, PARTIES_MIN)
    return [
        *place_tables(),
        *company_tables(parties),
        *goods_tables(),
        *booking_tables(scaled(210_000, scale), scaled(850_000, scale), parties),
        *voucher_tables(scaled(320_000, scale), scaled(2_000_000, scale), parties),
    ]


def title(word: str) -> str:
    """A name in two languages."""
    return f"""('{{"en":"{word} ' || i || '","da":"{word} nr. ' || i || '"}}')::json AS title"""


def place_tables() -> list[Table]:
    port = f"""
        SELECT i::int AS id, 'P' || lpad(i::text, 4, '0') AS code, {pick_id(45, "i", 1, 2.5)} AS country_id,
            {title("Harbour")}
        FROM {ids(90)}"""
    lane = f"""
        SELECT i::int AS id, {pick_id(90, "i", 1, 2)} AS origin_id, {pick_id(90, "i", 2)} AS destination_id,
            {by_share("i", 3, "rail", sea=0.45, road=0.3, air=0.18)} AS mode
        FROM {ids(700)}"""
    return [
        Table("country", f"SELECT i::int AS id, {title('Land')} FROM {ids(140)}", jsonb=["title"]),
        Table("port", port, jsonb=["title"]),
        Table("lane", lane),
    ]


def company_tables(parties: int) -> list[Table]:
    party = f"""
        SELECT i::int AS id, 'Trader ' || hash(i) % 900000 AS legal_name,
            (i - (i - 1) % 3 * ({fraction("i", 1)} < .3)::int)::int AS parent_id,
            CASE WHEN {fraction("i", 2)} < .93 THEN {pick_id(45, "i", 3, 3.5)} END AS country_id,
            CASE WHEN {fraction("i", 4)} < .55 THEN {pick_id(18, "i", 5)} END AS sector_id,
            'Z-' || {pick_id(7000, "i", 6)} AS postcode
        FROM {ids(parties)}"""
    clerk = f"SELECT i::int AS id, (i + 10)::int AS party_id, 'badge-' || i AS badge FROM {ids(70)}"
    branch = f"""
        SELECT i::int AS id, (i % 4)::int AS sort_key, DATE '2015-03-01' + (i * 97)::int AS opened_on FROM {ids(9)}"""
    ledger = f"""
        SELECT i::int AS id, {by_share("i", 1, "clearing", revenue=0.4, cost=0.3, duty=0.1)} AS nature
        FROM {ids(260)}"""
    return [Table("party", party), Table("clerk", clerk), Table("branch", branch), Table("ledger", ledger)]


def goods_tables() -> list[Table]:
    def carrier_price(mode: str, factor: float) -> str:
        return f"""'"{mode}":' || round({factor} * (4 + 280 * {fraction("i", 9, 3)}), 2)"""

    goods_class = f"""
        SELECT i::int AS id, 'Goods > Class ' || i AS full_title,
            CASE WHEN i <= 7 THEN '.' || i || '.' ELSE '.' || (1 + i % 7) || '.' || i || '.' END AS lineage
        FROM {ids(56)}"""
    pack_unit = f"""
        SELECT i::int AS id, [1, 48, 0.04166666666666667, 6, 1, 1200][i]::decimal(22, 17) AS per_pallet FROM {ids(6)}"""
    commodity = f"""
        SELECT i::int AS id, {title("Commodity")}, {pick_id(56, "i", 1, 1.4)} AS class_id,
            {pick_id(2, "i", 2, 9)} AS unit_id, {fraction("i", 3)} < .04 AS hazardous
        FROM {ids(TARIFFS // 3 + 1)}"""
    tariff = f"""
        SELECT i::int AS id, (1 + i // 3)::int AS commodity_id, 'T' || lpad(i::text, 5, '0') AS code,
            (40 + 900 * {fraction("i", 1, 2)})::decimal(10, 2) AS kilos,
            (.3 + 2 * {fraction("i", 2)})::decimal(10, 3) AS cubic_metres,
            ('{{' || {carrier_price("sea", 0.8)} || ',' || {carrier_price("road", 1)}
                || ',' || {carrier_price("air", 1.4)} || '}}')::json AS carrier_prices
        FROM {ids(TARIFFS)}"""
    return [
        Table("goods_class", goods_class),
        Table("pack_unit", pack_unit),
        Table("commodity", commodity, jsonb=["title"]),
        Table("tariff", tariff, jsonb=["carrier_prices"]),
    ]


def entity(header: str) -> str:
    share = fraction(header, 50)
    return f"(CASE WHEN {share} < .84 THEN 1 WHEN {share} < .95 THEN 2 ELSE 3 END)::int"


def entered_at(header: str, headers: int) -> str:
    return f"make_timestamp({history_seconds(header, headers)}::bigint * 1000000)"


def priced_lines(lines: int, headers: int) -> str:
    """A relation of lines i, each with its header and its price. They are nearly in the order of their headers."""
    return f"""(
        SELECT i, least({headers}, 1 + floor({headers} * i / {lines} + 2.5 * {fraction("i", 1, 2)}))::int AS header,
            {pick_id(TARIFFS, "i", 2, 3)} AS tariff, {pick_id(30, "i", 3, 4)}::decimal(10, 2) AS packs,
            (CASE WHEN {fraction("i", 4)} < .75 THEN 0 ELSE 2.5 * {pick_id(6, "i", 5)} END)::decimal(5, 2)
                AS rebate_percent,
            (8 + 480 * {fraction("tariff", 9, 3)})::decimal(12, 2) AS price,
            (packs::double * price * (1 - rebate_percent / 100))::decimal(14, 2) AS net,
            (CASE WHEN {fraction("i", 6)} < .93 THEN 1 WHEN {fraction("i", 6)} < .99 THEN 4 ELSE 2 END)::int AS unit
        FROM {ids(lines)})"""


def booking_tables(bookings: int, items: int, parties: int) -> list[Table]:
    booking = f"""
        SELECT i::int AS id, 'BK/' || lpad(i::text, {max(7, len(str(bookings)))}, '0') AS reference,
            {entered_at("i", bookings)} - to_seconds({pick(7 * 86400, "i", 1, 8)}) AS booked_at,
            {by_share("i", 2, "enquiry", delivered=0.7, moving=0.1, quoted=0.08, withdrawn=0.06)} AS stage,
            {by_share("i", 3, "held", cleared=0.75, exempt=0.2)} AS customs_stage, {entity("i")} AS entity_id,
            {pick_id(9, "i", 4, 1.5)} AS branch_id,
            CASE WHEN {fraction("i", 5)} < .92 THEN {pick_id(70, "i", 6, 2)} END AS clerk_id,
            {pick_id(parties, "i", 7, 3)} AS shipper_id,
            CASE WHEN {fraction("i", 8)} < .3 THEN {pick_id(40, "i", 9)} END AS contract_id,
            {pick_id(700, "i", 10, 2.5)} AS lane_id, {by_share("i", 11, "EXW", FOB=0.4, DAP=0.3, CIF=0.2)} AS incoterm,
            (CASE WHEN {fraction("i", 12)} < .8 THEN 1 ELSE 1.04 + i * 900 // {bookings} / 8191 END)::decimal(12, 6)
                AS exchange
        FROM {ids(bookings)}"""
    booking_item = f"""
        SELECT i::int AS id, header AS booking_id, CASE WHEN kind >= .03 THEN tariff END AS tariff_id,
            CASE WHEN kind < .025 THEN 'See the packing list' END AS remark,
            CASE WHEN kind >= .03 THEN unit END AS unit_id,
            {by_share("i", 8, "chilled", dry=0.8, fragile=0.12)} AS handling, kind BETWEEN .025 AND .03 AS deposit,
            packs, (packs - (kind > .96)::int)::decimal(10, 2) AS packs_loaded, price, rebate_percent, net AS freight,
            (net * .085)::decimal(14, 2) AS fuel_surcharge, (net * 14)::decimal(14, 2) AS declared_value,
            (CASE WHEN kind > .9 THEN net ELSE 0 END)::decimal(14, 2) AS unbilled
        FROM (SELECT *, {fraction("i", 7)} AS kind FROM {priced_lines(items, bookings)})"""
    return [Table("booking", booking), Table("booking_item", booking_item)]


def voucher_tables(vouchers: int, lines: int, parties: int) -> list[Table]:
    """A line repeats columns of its voucher, by drawing them from the same key and stream."""

    def posted_on(header: str) -> str:
        return f"{entered_at(header, vouchers)}::date - {pick(18, header, 52, 6)}"

    def party(header: str) -> str:
        return pick_id(parties, header, 53, 3)

    def kind(header: str) -> str:
        return by_share(header, 51, "accrual", debit_note=0.6, credit_note=0.05, carrier_bill=0.16, carrier_credit=0.01)

    voucher = f"""
        SELECT i::int AS id, {kind("i")} AS kind, {by_share("i", 1, "void", final=0.94, pending=0.04)} AS stage,
            {posted_on("i")} AS posted_on, CASE WHEN kind <> 'accrual' THEN posted_on END AS issued_on,
            issued_on + 15 * {pick_id(4, "i", 2)} AS due_on, {entity("i")} AS entity_id, {party("i")} AS party_id,
            CASE WHEN {fraction("i", 3)} < .85 THEN party_id ELSE {pick_id(parties, "i", 4, 3)} END AS payer_id,
            {pick_id(70, "i", 5, 2)} AS clerk_id,
            CASE WHEN {fraction("i", 6)} < .96 THEN {pick_id(700, "i", 7, 2.5)} END AS lane_id,
            {by_share("i", 8, "disputed", settled=0.85, open=0.12)} AS collection
        FROM {ids(vouchers)}"""
    voucher_line = f"""
        SELECT i::int AS id, header AS voucher_id, {posted_on("header")} AS posted_on, {entity("header")} AS entity_id,
            {party("header")} AS party_id, purpose, {pick_id(260, "i", 8, 5)} AS ledger_id,
            CASE WHEN purpose = 'service' THEN tariff END AS tariff_id,
            CASE WHEN purpose = 'service' THEN unit END AS unit_id, packs, net, (net * 1.25)::decimal(14, 2) AS gross,
            CASE WHEN {kind("header")} = 'debit_note' AND purpose <> 'balance' THEN -net ELSE net END AS booked
        FROM (SELECT *, {by_share("i", 7, "balance", service=0.68, levy=0.16)} AS purpose
            FROM {priced_lines(lines, vouchers)})"""
    return [Table("voucher", voucher), Table("voucher_line", voucher_line)]
