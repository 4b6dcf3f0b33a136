"""Each report is a chain of WITH items. Most choose their months and their currency only in the last step."""

import datetime
import hashlib
import uuid

from ...workload import Draw, Templates
from ..common import listed
from .tables import BRANCHES, CHANNELS

DEBIT_AMOUNT = "coalesce((body::json->'money'->>'value')::float8, (body::json->>'cents')::float8 / 100)"
templates = Templates()


class Report:
    """The literals of a report for one of the two large brokers, over about a year."""

    def __init__(self, draw: Draw) -> None:
        self.broker_number, last = draw.randrange(2), draw.randrange(30, 36)
        self.broker = f"'{uuid.UUID(hashlib.md5(f'broker{self.broker_number}'.encode()).hexdigest())}'"
        self.first, self.last = month_start(last - draw.randrange(9, 15)), month_start(last)
        self.months = f"BETWEEN {self.first} AND {self.last}"
        self.currency = f"'{draw.choice(['EUR', 'EUR', 'CHF', 'SEK'])}'"
        self.calendar = f"""calendar AS (SELECT g.month FROM generate_series(
            (SELECT date_trunc('month', appointed_at) FROM brokers WHERE id = {self.broker}),
            TIMESTAMP '2032-12-01', INTERVAL '1 month') AS g(month))"""


def month_start(months_since_2023: int) -> str:
    return f"DATE '{2023 + months_since_2023 // 12}-{1 + months_since_2023 % 12:02}-01'"


def monthly_takings(report: Report, currency: str, holder_filter: str = "") -> str:
    return f"""
        WITH {report.calendar},
        billed AS (
            SELECT b.billed_on AS booked_on, b.currency, b.total::float8 AS gross,
                coalesce(sum(f.amount::float8), 0) AS given_back, count(DISTINCT f.reason) AS complaints
            FROM bills b LEFT JOIN refunds f ON f.bill_id = b.id LEFT JOIN holders h ON h.id = b.holder_id
            WHERE b.broker_id = {report.broker} AND b.state <> 'void' AND b.for_staff IS NOT TRUE {holder_filter}
            GROUP BY b.id, b.billed_on, b.currency, b.total ORDER BY b.billed_on),
        at_the_counter AS (
            SELECT l.posted_at::date AS booked_on, l.currency, (l.net - l.rebate)::float8 AS gross
            FROM bill_lines l LEFT JOIN policies p ON p.id = l.policy_id LEFT JOIN holders h ON h.id = p.holder_id
            WHERE l.bill_id IS NULL AND h.broker_id = {report.broker} {holder_filter}),
        documents AS (
            SELECT 'bill' AS origin, booked_on, currency, gross, given_back, complaints FROM billed
            UNION ALL SELECT 'counter', booked_on, currency, gross, 0, 0 FROM at_the_counter),
        monthly AS (
            SELECT date_trunc('month', booked_on) AS month, currency, origin, count(*) AS documents,
                sum(gross - given_back) AS kept, sum(complaints) AS complaints
            FROM documents GROUP BY 1, 2, 3)
        SELECT c.month, sum(m.documents) AS documents, sum(m.kept) AS kept,
            sum(CASE WHEN m.origin = 'counter' THEN m.kept ELSE 0 END) AS kept_at_the_counter,
            sum(m.complaints) AS complaints
        FROM calendar c LEFT JOIN monthly m ON m.month = c.month
        WHERE c.month {report.months} AND m.currency = {currency} GROUP BY c.month ORDER BY c.month"""


@templates.add
def takings(draw: Draw) -> str:
    report = Report(draw)
    return monthly_takings(report, report.currency)


def takings_of_a_holder(holders: int, draw: Draw) -> str:
    """Every twentieth holder is this broker's and pays in euros. Those at two thirds have bills in these months."""
    report = Report(draw)
    holder = 20 * draw.randrange(holders * 6 // 200, holders * 7 // 200) + report.broker_number
    return monthly_takings(report, "'EUR'", f"AND h.reference = 'H-{100_000 + holder}'")


@templates.add
def punctuality(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH {report.calendar},
        graded AS (
            SELECT date_trunc('month', due_on) AS month, currency,
                CASE WHEN settled_on IS NULL THEN 'unsettled' WHEN settled_on <= due_on THEN 'on time'
                    WHEN settled_on <= due_on + 14 THEN 'in grace' ELSE 'after a reminder' END AS grade,
                count(*) AS bill_count, sum(total::float8) AS amount
            FROM bills WHERE broker_id = {report.broker} AND state <> 'void' GROUP BY 1, 2, 3),
        whole AS (SELECT month, currency, sum(amount) AS amount FROM graded GROUP BY 1, 2)
        SELECT c.month, g.grade, g.bill_count, g.amount, 100 * g.amount / w.amount AS share
        FROM calendar c LEFT JOIN graded g ON g.month = c.month
        LEFT JOIN whole w ON w.month = g.month AND w.currency = g.currency
        WHERE c.month {report.months} AND g.currency = {report.currency} ORDER BY 1, 2"""


@templates.add
def best_riders(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH {report.calendar},
        sold AS (
            SELECT l.posted_at, l.currency, l.cover_id, l.net - l.rebate AS amount
            FROM bill_lines l LEFT JOIN bills b ON b.id = l.bill_id LEFT JOIN policies p ON p.id = l.policy_id
            LEFT JOIN holders h ON h.id = p.holder_id
            WHERE l.kind = 'rider' AND b.state IS DISTINCT FROM 'void' AND h.erased_at IS NULL
                AND h.broker_id = {report.broker}),
        by_cover AS (
            SELECT date_trunc('month', s.posted_at) AS month, s.currency, d.branch, v.title, count(*) AS sales,
                sum(s.amount) AS amount
            FROM sold s LEFT JOIN covers v ON v.id = s.cover_id LEFT JOIN products d ON d.id = v.product_id
            GROUP BY 1, 2, 3, 4 ORDER BY 1, 6 DESC),
        ranked AS (SELECT *, rank() OVER (PARTITION BY month, currency ORDER BY amount DESC) AS place FROM by_cover)
        SELECT c.month, k.place, k.branch, k.title, k.sales, k.amount
        FROM calendar c LEFT JOIN ranked k ON k.month = c.month
        WHERE c.month {report.months} AND k.currency = {report.currency} AND k.place <= 5 ORDER BY 1, 2"""


@templates.add
def earned_premium(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH {report.calendar},
        written AS (
            SELECT l.currency, d.branch, d.cadence, l.net - l.rebate AS premium,
                (l.terms->'cover'->>'first')::date AS first_day, (l.terms->'cover'->>'last')::date AS last_day
            FROM bill_lines l JOIN bills b ON b.id = l.bill_id LEFT JOIN holders h ON h.id = b.holder_id
            LEFT JOIN policies p ON p.id = l.policy_id LEFT JOIN products d ON d.id = p.product_id
            WHERE l.kind = 'premium' AND b.state <> 'void' AND h.broker_id = {report.broker} ORDER BY b.billed_on),
        touched AS (
            SELECT w.*, (date_trunc('month', w.first_day::timestamp) + INTERVAL '1 month' * n.step)::date AS month
            FROM written w,
                LATERAL generate_series(0, ((extract(year FROM w.last_day) - extract(year FROM w.first_day)) * 12
                    + extract(month FROM w.last_day) - extract(month FROM w.first_day))::int) AS n(step)
            WHERE w.cadence IN ('year', 'quarter')),
        earned AS (
            SELECT month, currency, branch,
                premium * (least(last_day + 1, (month + INTERVAL '1 month')::date) - greatest(first_day, month))
                    / (last_day + 1 - first_day) AS amount
            FROM touched
            UNION ALL SELECT date_trunc('month', first_day::timestamp)::date, currency, branch, premium
            FROM written WHERE cadence = 'month'
            UNION ALL SELECT date_trunc('month', last_day::timestamp)::date, currency, branch, premium
            FROM written WHERE cadence = 'single')
        SELECT c.month, e.branch, sum(e.amount) AS earned FROM calendar c LEFT JOIN earned e ON e.month = c.month
        WHERE c.month {report.months} AND e.currency = {report.currency} GROUP BY 1, 2 ORDER BY 1, 2"""


@templates.add
def arrears(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH {report.calendar},
        owing AS (
            SELECT date_trunc('month', b.due_on) AS month, b.currency, h.reference, sum(b.total - b.settled) AS owed,
                array_agg(DISTINCT b.policy_id) AS policy_ids
            FROM bills b LEFT JOIN holders h ON h.id = b.holder_id
            WHERE b.broker_id = {report.broker} AND b.state = 'late' AND h.erased_at IS NULL
                AND b.total - b.settled > {draw.randrange(5, 25)}
            GROUP BY 1, 2, 3 ORDER BY 1, 4 DESC)
        SELECT c.month, count(o.reference) AS debtors, sum(o.owed) AS owed, max(o.owed) AS most_owed,
            sum(array_length(o.policy_ids, 1)) AS policies_at_risk
        FROM calendar c LEFT JOIN owing o ON o.month = c.month
        WHERE c.month {report.months} AND o.currency = {report.currency} GROUP BY 1 ORDER BY 1"""


@templates.add
def debit_movements(draw: Draw) -> str:
    return f"""
        WITH paid AS (
            SELECT mandate, date_trunc('month', received_at) AS month, {DEBIT_AMOUNT} AS amount
            FROM debits WHERE (body::json->>'event') = 'debit.paid'),
        gains AS (
            SELECT a.month, count(*) AS payers, sum(a.amount) AS collected,
                sum(a.amount) FILTER (WHERE z.mandate IS NULL) AS begun,
                sum(CASE WHEN a.amount > z.amount THEN a.amount - z.amount ELSE 0 END) AS raised,
                sum(CASE WHEN a.amount < z.amount THEN z.amount - a.amount ELSE 0 END) AS lowered
            FROM paid a LEFT JOIN paid z ON z.mandate = a.mandate AND z.month = a.month - INTERVAL '1 month'
            GROUP BY a.month),
        losses AS (
            SELECT z.month + INTERVAL '1 month' AS month, count(*) AS payers, sum(z.amount) AS stopped
            FROM paid z LEFT JOIN paid a ON a.mandate = z.mandate AND a.month = z.month + INTERVAL '1 month'
            WHERE a.mandate IS NULL GROUP BY 1),
        bridge AS (
            SELECT g.month, lag(g.collected) OVER (ORDER BY g.month) AS opening, g.begun, g.raised, g.lowered,
                l.stopped, g.collected AS closing, g.payers, l.payers AS payers_lost
            FROM gains g LEFT JOIN losses l ON l.month = g.month)
        SELECT month, opening, begun, raised, lowered, stopped, closing, 100 * stopped / opening AS stopped_share,
            payers, payers_lost
        FROM bridge WHERE month {Report(draw).months} ORDER BY month"""


@templates.add
def debit_recovery(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH notices AS (
            SELECT mandate, date_trunc('month', received_at) AS month, body::json->>'event' AS event,
                body::json->>'reason' AS reason, {DEBIT_AMOUNT} AS amount
            FROM debits WHERE received_at >= {report.first} ORDER BY mandate, received_at),
        followed AS (
            SELECT n.month, n.reason, n.amount, x.event AS next_event, x.amount AS next_amount
            FROM notices n LEFT JOIN notices x ON x.mandate = n.mandate AND x.month = n.month + INTERVAL '1 month'
            WHERE n.event = 'debit.returned' AND n.amount > {draw.randrange(5, 25)})
        SELECT reason, count(*) AS returned, sum(amount) AS at_stake,
            sum(CASE WHEN next_event = 'debit.paid' THEN least(amount, next_amount) ELSE 0 END) AS recovered,
            count(*) FILTER (WHERE next_event = 'debit.returned') AS returned_again,
            count(*) FILTER (WHERE next_event IS NULL) AS gone
        FROM followed WHERE month < {report.last} GROUP BY reason ORDER BY at_stake DESC"""


@templates.add
def portal_cohorts(draw: Draw) -> str:
    since = datetime.date(2025, 9, 1) + datetime.timedelta(days=draw.randrange(28))
    channels = listed(["search", *draw.sample(CHANNELS[1:], 2)])
    return f"""
        WITH intake AS (
            SELECT id, date_trunc('week', registered_at)::date AS week FROM prospects
            WHERE registered_at >= DATE '{since}' AND channel IN ({channels})),
        sizes AS (SELECT week, count(*) AS people FROM intake GROUP BY week),
        came_back AS (
            SELECT i.week, (e.happened_at::date - i.week) / 7 AS weeks_later, count(DISTINCT e.prospect_id) AS people
            FROM intake i JOIN portal_events e ON e.prospect_id = i.id WHERE e.action <> 'logout' GROUP BY 1, 2)
        SELECT c.week, c.weeks_later, c.people, 100.0 * c.people / s.people AS share
        FROM came_back c JOIN sizes s ON s.week = c.week ORDER BY 1, 2"""


@templates.add
def lapse_cohorts(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH RECURSIVE in_force AS (
            SELECT p.holder_id, date_trunc('quarter', p.started_on::timestamp)::date AS intake, 0 AS months_held,
                p.started_on AS reached, coalesce(p.ended_on, DATE '2025-12-31') AS last_day, p.yearly_premium
            FROM policies p JOIN products d ON d.id = p.product_id
            WHERE d.branch IN ({listed(draw.sample(BRANCHES, 3))})
                AND p.started_on >= {report.first} - INTERVAL '1 year'
            UNION ALL
            SELECT holder_id, intake, months_held + 1, (reached + INTERVAL '1 month')::date, last_day, yearly_premium
            FROM in_force WHERE reached + INTERVAL '1 month' <= last_day),
        counted AS (
            SELECT intake, months_held, count(DISTINCT holder_id) AS holder_count, sum(yearly_premium) AS premium
            FROM in_force GROUP BY 1, 2)
        SELECT intake, months_held, holder_count, premium,
            100.0 * holder_count / first_value(holder_count) OVER (PARTITION BY intake ORDER BY months_held)
                AS still_held
        FROM counted ORDER BY 1, 2"""


@templates.add
def book_movements(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH firsts AS (
            SELECT g.t::date AS month
            FROM generate_series(TIMESTAMP '2023-01-01', TIMESTAMP '2025-12-01', INTERVAL '1 month') AS g(t)),
        book AS (
            SELECT p.holder_id, p.started_on, coalesce(p.ended_on, DATE '2026-01-01') AS ended_on, p.yearly_premium
            FROM policies p JOIN holders h ON h.id = p.holder_id WHERE h.broker_id = {report.broker}),
        known AS (
            SELECT holder_id, min(started_on) AS first_day, max(ended_on) + 31 AS last_day
            FROM book GROUP BY holder_id),
        standing AS (
            SELECT k.holder_id, f.month, coalesce(sum(b.yearly_premium), 0) AS premium
            FROM known k JOIN firsts f ON f.month BETWEEN k.first_day AND k.last_day
            LEFT JOIN book b ON b.holder_id = k.holder_id AND b.started_on <= f.month AND b.ended_on > f.month
            GROUP BY 1, 2),
        compared AS (
            SELECT month, premium, lag(premium) OVER (PARTITION BY holder_id ORDER BY month) AS earlier FROM standing),
        moves AS (
            SELECT month, premium, premium - coalesce(earlier, 0) AS difference,
                CASE WHEN earlier IS NULL THEN 'first policy' WHEN premium = earlier THEN 'as before'
                    WHEN premium = 0 THEN 'left' WHEN earlier = 0 THEN 'came back'
                    WHEN premium > earlier THEN 'more cover' ELSE 'less cover' END AS movement
            FROM compared)
        SELECT month, movement, count(*) AS holder_count, sum(difference) AS difference, sum(premium) AS premium
        FROM moves WHERE month {report.months} GROUP BY 1, 2 ORDER BY 1, 2"""


@templates.add
def best_holders(draw: Draw) -> str:
    report = Report(draw)
    return f"""
        WITH billing AS (
            SELECT holder_id, count(*) AS bill_count, count(*) FILTER (WHERE state = 'late') AS late_bills,
                max(billed_on) AS last_billed
            FROM bills GROUP BY holder_id),
        income AS (
            SELECT p.holder_id, sum(l.net - l.rebate) AS amount
            FROM bill_lines l LEFT JOIN policies p ON p.id = l.policy_id WHERE l.kind <> 'levy' GROUP BY p.holder_id),
        given_back AS (
            SELECT b.holder_id, sum(f.amount) AS amount FROM bills b JOIN refunds f ON f.bill_id = b.id
            GROUP BY b.holder_id),
        accounts AS (
            SELECT h.reference, h.broker_id, h.currency, b.bill_count, b.late_bills, b.last_billed,
                coalesce(i.amount, 0) - coalesce(g.amount, 0) AS worth
            FROM holders h LEFT JOIN billing b ON b.holder_id = h.id LEFT JOIN income i ON i.holder_id = h.id
            LEFT JOIN given_back g ON g.holder_id = h.id ORDER BY h.reference)
        SELECT reference, worth, bill_count, late_bills, last_billed FROM accounts
        WHERE broker_id = {report.broker} AND currency = {report.currency} AND last_billed >= {report.first}
        ORDER BY worth DESC, reference LIMIT 40"""
