"""Three years of policies, bills and direct debits, and half a year of visits to a portal. Most keys are uuids."""

from ...workload import Table, fraction, pick, scaled
from ..common import by_share, pick_word

BRANCHES = ["motor", "home", "travel", "pet", "dental", "cycle"]
CHANNELS = ["search", "broker", "referral", "comparison", "mail"]
BILLS_MIN = 2_000


class Sizes:
    def __init__(self, scale: float) -> None:
        self.bills = scaled(500_000, scale, BILLS_MIN)
        self.policies, self.holders, self.mandates = self.bills // 8, self.bills // 10, self.bills // 40
        self.prospects, self.portal_events = self.bills // 5, self.bills * 2


def key(kind: str, number: str) -> str:
    return f"md5('{kind}' || ({number}))::uuid"


def intermediates(sizes: Sizes) -> list[str]:
    """Each has its row number i, which the next one joins on."""
    # Two brokers have a quarter of the holders each.
    broker = "CASE WHEN i % 4 < 2 THEN i % 4 ELSE 2 + i // 4 % 13 END"
    holders = f"""
        CREATE TABLE all_holders AS
        SELECT i, {key("holder", "i")} AS id, 'H-' || (100000 + i) AS reference, {key("broker", broker)} AS broker_id,
            ['EUR', 'EUR', 'EUR', 'CHF', 'SEK'][1 + i // 4 % 5] AS currency,
            CASE WHEN {fraction("i", 1)} < .015 THEN TIMESTAMP '2025-05-20' END AS erased_at
        FROM range({sizes.holders}) t(i)"""
    policies = f"""
        CREATE TABLE all_policies AS
        SELECT p.i, product, {key("policy", "p.i")} AS id, h.id AS holder_id, broker_id, currency,
            {key("product", "product")} AS product_id, started_on,
            CASE WHEN started_on + days < DATE '2026-01-01' THEN started_on + days END AS ended_on,
            (90 + 6 * {pick(200, "p.i", 2)})::decimal(12, 2) AS yearly_premium
        FROM (SELECT i, {pick(60, "i", 3)} AS product,
                DATE '2023-01-01' + (i * 1096 // {sizes.policies})::int AS started_on,
                (60 + 700 * {fraction("i", 4, 1.6)})::int AS days,
                CASE WHEN i % 5 = 4 THEN {pick(sizes.holders, "i", 5)} ELSE i - i // 5 END AS holder
            FROM range({sizes.policies}) t(i)) p
        JOIN all_holders h ON h.i = holder"""
    bills = f"""
        CREATE TABLE all_bills AS
        SELECT b.i, product, {key("bill", "b.i")} AS id, p.id AS policy_id, holder_id, broker_id, currency, billed_on,
            {by_share("b.i", 6, "settled", void=0.02, late=0.06, open=0.03)} AS state,
            (12 + 900 * {fraction("b.i", 7, 4)})::decimal(12, 2) AS total
        FROM (SELECT i, DATE '2023-01-01' + (i * 1096 // {sizes.bills})::int AS billed_on,
                floor({sizes.policies} * abs(i / {sizes.bills} - .4 * {fraction("i", 8, 2)}))::int AS policy
            FROM range({sizes.bills}) t(i)) b
        JOIN all_policies p ON p.i = policy ORDER BY b.i"""
    return [holders, policies, bills]


def tables(sizes: Sizes) -> list[Table]:
    return [*policy_tables(), *bill_tables(), debit_table(sizes.mandates), *portal_tables(sizes)]


def policy_tables() -> list[Table]:
    brokers = f"""
        SELECT {key("broker", "i")} AS id, 'Broker ' || i AS name,
            TIMESTAMP '2022-10-17 09:30' + to_days(i::int * 9) AS appointed_at
        FROM range(15) t(i)"""
    products = f"""
        SELECT {key("product", "i")} AS id, {BRANCHES}[1 + i // 10] AS branch,
            CASE i % 10 WHEN 0 THEN 'year' WHEN 1 THEN 'quarter' WHEN 2 THEN 'single' ELSE 'month' END AS cadence
        FROM range(60) t(i)"""
    covers = f"""
        SELECT i::int AS id, {key("product", "i // 4")} AS product_id,
            ['legal aid', 'no excess', 'abroad', 'new for old'][1 + i % 4] AS title
        FROM range(240) t(i)"""
    policies = "SELECT id, holder_id, product_id, started_on, ended_on, yearly_premium FROM all_policies ORDER BY i"
    return [
        Table("brokers", brokers),
        Table("products", products),
        Table("covers", covers),
        Table("holders", "SELECT * EXCLUDE (i) FROM all_holders"),
        Table("policies", policies),
    ]


def bill_tables() -> list[Table]:
    """A bill has four lines. Some last lines were sold at the counter, and belong to no bill."""
    bills = f"""
        SELECT id, policy_id, holder_id, broker_id, currency, billed_on, billed_on + 21 AS due_on, state, total,
            (CASE WHEN state = 'settled' THEN total WHEN state = 'late' AND {fraction("i", 9)} < .3 THEN total / 2
                ELSE 0 END)::decimal(12, 2) AS settled,
            CASE WHEN state = 'settled' THEN billed_on + {pick(60, "i", 10, 3)} END AS settled_on,
            {fraction("i", 11)} < .01 AS for_staff
        FROM all_bills"""
    refunds = f"""
        SELECT id AS bill_id, {pick_word(["cancelled", "overpaid", "goodwill"], "i", 12)} AS reason,
            (total * (k + 1) / 8)::decimal(12, 2) AS amount
        FROM all_bills, range(2) t(k) WHERE {fraction("i", 13)} < .03 - k * .024 ORDER BY i, k"""
    days = f"CASE product % 10 WHEN 0 THEN 365 WHEN 1 THEN 91 WHEN 2 THEN 2 + {pick(20, 'i', 21)} ELSE 30 END"
    terms = f"""
        '{{"quote":"Q' || (1000000 + i) || '","tariff":' || {pick(9, "i", 20)}
            || ',"cover":{{"first":"' || (billed_on + 3) || '","last":"' || (billed_on + 2 + {days}) || '"}}}}'"""
    bill_lines = f"""
        SELECT i * 4 + k AS id, CASE WHEN k < 3 OR {fraction("i", 14)} < .7 THEN b.id END AS bill_id, policy_id,
            ['premium', 'levy', 'rider', 'rider'][k + 1] AS kind,
            CASE WHEN k > 1 THEN product * 4 + {pick(4, "i * 4 + k", 15)} END AS cover_id, currency,
            (CASE WHEN k = 0 THEN total * .7 ELSE 1 + 80 * {fraction("i * 4 + k", 16, 3)} END)::decimal(12, 2) AS net,
            (CASE WHEN {fraction("i * 4 + k", 17)} < .06 THEN {fraction("i * 4 + k", 18)} ELSE 0 END)::decimal(12, 4)
                AS rebate,
            (CASE WHEN k = 0 THEN {terms} ELSE '{{"automatic":true}}' END)::json AS terms,
            billed_on + to_seconds({pick(86400, "i", 19)}) AS posted_at
        FROM (SELECT *, unnest([0, 1, 2, 3]) AS k FROM all_bills) b"""
    return [Table("bills", bills), Table("refunds", refunds), Table("bill_lines", bill_lines, jsonb=["terms"])]


def debit_table(mandates: int) -> Table:
    """The bank's monthly notices, as JSON in a text column. After ten months it changed the format of amounts."""
    notice, first_month = "i * 40 + month", pick(36, "i", 27)
    reason = pick_word(["no funds", "disputed", "closed", "blocked"], notice, 24, 2)
    debits = f"""
        SELECT i::int AS mandate,
            TIMESTAMP '2023-01-01' + to_months(month::int) + to_minutes({pick(38_000, "i", 22)}) AS received_at,
            '{{"event":"'
                || CASE WHEN {fraction(notice, 23)} < .06 THEN 'debit.returned","reason":"' || {reason}
                    ELSE 'debit.paid' END
                || '","reference":"' || hex(hash({notice})) || '",'
                || CASE WHEN month < 10 THEN '"cents":' || cents
                    ELSE '"money":{{"value":"' || (cents / 100)::decimal(9, 2) || '","currency":"EUR"}}' END
                || '}}' AS body
        FROM (SELECT *, 990 + 450 * ({pick(12, "i", 25)} + {pick(3, "i * 40 + (month + i) // 7", 26)}) AS cents
            FROM (SELECT i, unnest(range({first_month}, least(36, {first_month} + 2 + {pick(28, "i", 28, 1.3)})))
                    AS month
                FROM range({mandates}) t(i)))
        ORDER BY received_at, mandate"""
    return Table("debits", debits)


def portal_tables(sizes: Sizes) -> list[Table]:
    def time_of_row(rows: int) -> str:
        return f"TIMESTAMP '2025-06-30' + to_seconds(i * {182 * 86400} // {rows})"

    prospects = f"""
        SELECT i::int AS id, {pick_word(CHANNELS, "i", 30, 1.5)} AS channel,
            {time_of_row(sizes.prospects)} AS registered_at
        FROM range({sizes.prospects}) t(i)"""
    portal_events = f"""
        SELECT floor(i * {sizes.prospects} / {sizes.portal_events} * (1 - {fraction("i", 31, 4)}))::int AS prospect_id,
            {pick_word(["view", "quote", "compare", "upload", "logout"], "i", 32, 1.4)} AS action,
            {time_of_row(sizes.portal_events)} AS happened_at
        FROM range({sizes.portal_events}) t(i)"""
    return [Table("prospects", prospects), Table("portal_events", portal_events)]
