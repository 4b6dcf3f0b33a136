"""The reports of a desk at which residents ask their council for repairs: some by an ORM, some written by analysts.

Times are UTC in timestamp without a zone. Several councils share the tables, and the one that asks has most rows.
"""

import datetime
from functools import partial

from ..workload import Draw, Table, Templates, Workload, fraction, pick, scaled
from .common import by_share, history_seconds, ids, in_utc, pick_id, recent_period

ZONE = "Australia/Sydney"
REQUESTS, RESIDENTS_MIN, CREWS = 230_000, 1_000, 14
LOCAL_DAY = f"CAST(date_trunc('day', entries.written_at::timestamptz AT TIME ZONE '{ZONE}') AS date)"
THEME_JOINS = """JOIN theme_links ON theme_links.subject_id = requests.id AND theme_links.subject = 'request'
    JOIN themes ON themes.id = theme_links.theme_id"""
templates = Templates()


def workload(scale: float) -> Workload:
    residents, requests = scaled(70_000, scale, RESIDENTS_MIN), scaled(REQUESTS, scale)
    tables = [
        *resident_tables(residents),
        *request_tables(requests, residents),
        *activity_tables(scale, requests, residents),
        *portal_tables(scale, requests, residents),
    ]
    return Workload("desk", tables, templates | {"crew_inbound_by_ids": partial(crew_inbound_by_ids, requests)})


def council_of(request: str) -> str:
    return f"(CASE WHEN {request} * 7451 % 1009 < 620 THEN 1 ELSE 2 + {request} % 11 END)::int"


def crew_of(request: str) -> str:
    return f"(1 + {request} * 6151 % 997 % {CREWS})::int"


def belongs_to_crew(request: int, crew: int) -> bool:
    """Whether `council_of` gives 1 and `crew_of` gives `crew`."""
    return request * 7451 % 1009 < 620 and 1 + request * 6151 % 997 % CREWS == crew


def reporter_of(request: str, residents: int) -> str:
    return pick_id(residents, request, 50, 2.5)


def time_of_row(rows: int) -> str:
    return f"make_timestamp(({history_seconds('i', rows)} * 1e6)::bigint)"


def recent_parent(parents: int, rows: int, reach: float, skew: float) -> str:
    """The id of a parent from shortly before row i. It lies back by at most the share `reach` of all parents."""
    return f"greatest(1, floor({parents} * i / {rows} - {parents * reach} * {fraction('i', 1, skew)}))::bigint"


def resident_tables(count: int) -> list[Table]:
    residents = f"""
        SELECT i::int AS id, 'resident' || i AS handle,
            CASE WHEN {fraction("i", 1)} < .7 THEN 'Person ' || i END AS full_name, {time_of_row(count)} AS joined_at
        FROM {ids(count)}"""
    phones = f"""
        SELECT i::int AS id, (1 + (i - 1) % {count})::int AS resident_id, 'line-' || i AS line,
            i <= {count} AS preferred
        FROM {ids(count * 11 // 10)}"""
    return [Table("residents", residents), Table("phones", phones)]


def request_tables(count: int, residents: int) -> list[Table]:
    districts = f"""
        SELECT i::int AS id, 'District ' || i AS name,
            {by_share("i", 1, "rural", inner=0.3, suburb=0.4, coast=0.15)} AS setting
        FROM {ids(54)}"""
    requests = f"""
        SELECT i::int AS id, {council_of("i")} AS council_id, {crew_of("i")} AS crew_id,
            CASE WHEN {fraction("i", 1)} < .9 THEN {pick_id(54, "i", 2, 2.2)} END AS district_id,
            {reporter_of("i", residents)} AS reporter_id, 'Something is broken at number ' || i AS summary,
            {by_share("i", 3, "letter", app=0.45, phone=0.3, web=0.2)} AS channel, {fraction("i", 4)} < .78 AS listed,
            {pick_id(100, "i", 5)} AS urgency,
            CASE WHEN i > {count} * .99 THEN 'open'
                ELSE {by_share("i", 6, "open", fixed=0.8, refused=0.1, passed_on=0.07)} END AS status,
            {time_of_row(count)} AS opened_at,
            CASE WHEN {fraction("i", 7)} < .04 THEN opened_at + INTERVAL 2 DAY END AS withdrawn_at
        FROM {ids(count)}"""
    theme_links = f"""
        SELECT DISTINCT {by_share("i", 1, "resident", request=0.92)} AS subject, {pick_id(count, "i", 2)} AS subject_id,
            {pick_id(90, "i", 3, 3)} AS theme_id
        FROM {ids(count * 11 // 10)} ORDER BY subject_id, theme_id, subject"""
    return [
        Table("districts", districts),
        Table("themes", f"SELECT i::int AS id, 'theme-' || i AS name FROM {ids(90)}"),
        Table("requests", requests),
        Table("theme_links", theme_links),
    ]


def activity_tables(scale: float, requests: int, residents: int) -> list[Table]:
    entry_count, thanks_count, timer_count = scaled(2_000_000, scale), scaled(460_000, scale), scaled(1_000_000, scale)
    entries = f"""
        SELECT i::int AS id, request::int AS request_id, {council_of("request")} AS council_id, direction,
            CASE WHEN direction = 'out' THEN {pick_id(120, "i", 3, 2)}
                WHEN direction = 'in' AND {fraction("i", 4)} < .6 THEN {reporter_of("request", residents)}
                WHEN direction = 'in' THEN {pick_id(residents, "i", 5, 4)} END AS author_id,
            'Remark ' || {pick_id(40_000, "i", 6)} AS body, {time_of_row(entry_count)} AS written_at,
            CASE WHEN {fraction("i", 7)} < .03 THEN written_at + INTERVAL 5 HOUR END AS hidden_at
        FROM (SELECT i, {recent_parent(requests, entry_count, reach=0.02, skew=9)} AS request,
                {by_share("i", 2, "in", out=0.36, system=0.2)} AS direction
            FROM {ids(entry_count)})"""
    thanks = f"""
        SELECT i::int AS id, {recent_parent(entry_count, thanks_count, reach=0.2, skew=14)}::int AS entry_id,
            {pick_id(residents, "i", 2, 4)} AS resident_id, {by_share("i", 3, "me_too", helpful=0.9)} AS kind,
            {time_of_row(thanks_count)} AS given_at
        FROM {ids(thanks_count)}"""
    timers = f"""
        SELECT i AS id, request::int AS request_id, {council_of("request")} AS council_id,
            {crew_of("request")} AS crew_id, {by_share("i", 2, "travel", wait=0.5, triage=0.2, fix=0.2)} AS metric,
            round(30 + 250000 * {fraction("i", 3, 6)}) AS seconds, {time_of_row(timer_count)} AS stopped_at
        FROM (SELECT i, {recent_parent(requests, timer_count, reach=0.02, skew=9)} AS request
            FROM {ids(timer_count)})"""
    return [Table("entries", entries), Table("thanks", thanks), Table("timers", timers)]


def portal_tables(scale: float, requests: int, residents: int) -> list[Table]:
    visit_count, search_count = scaled(1_250_000, scale), scaled(550_000, scale)
    portal_days = f"""
        SELECT resident_id, seen_on, {pick(60, "i", 3, 4)} AS pages, {fraction("i", 4)} < .55 AS on_phone
        FROM (SELECT {pick_id(residents, "i", 2, 3)} AS resident_id, {time_of_row(visit_count + 1)}::date AS seen_on,
                min(i) AS i
            FROM {ids(visit_count)} GROUP BY ALL)
        ORDER BY i"""
    searches = f"""
        SELECT i::int AS id,
            CASE WHEN {fraction("i", 1)} < .25 THEN 'Street ' ELSE 'street ' END || {pick_id(180_000, "i", 2, 5)}
                AS phrase,
            CASE WHEN {fraction("i", 3)} < .35 THEN {pick_id(requests, "i", 4)} END AS opened_request_id,
            {time_of_row(search_count)} AS searched_at
        FROM {ids(search_count)}"""
    return [Table("portal_days", portal_days), Table("searches", searches)]


class Period:
    """Whole local days, and their bounds in UTC."""

    def __init__(self, draw: Draw, days: int) -> None:
        self.first_day, self.last_day = recent_period(draw, days)
        self.low, self.high = in_utc(self.first_day, ZONE), in_utc(self.last_day + datetime.timedelta(days=1), ZONE)

    def holds(self, column: str) -> str:
        return f"{column} >= {self.low} AND {column} < {self.high}"


def in_span(column: str, low: str = "opens", high: str = "closes") -> str:
    """For reports that keep their period in a WITH item of one row."""
    return f"{column} >= span.{low} AND {column} < span.{high}"


@templates.add
def resident_activity(draw: Draw) -> str:
    high = Period(draw, 28).high
    return f"""
        WITH span AS (SELECT TIMESTAMP {high} - 28 * INTERVAL '1 day' AS opens, TIMESTAMP {high} AS closes),
        seen AS (SELECT resident_id, count(*) AS days_seen, sum(pages) AS pages FROM portal_days, span
            WHERE pages > 0 AND {in_span("seen_on")} GROUP BY resident_id),
        raised AS (SELECT reporter_id, status FROM requests, span WHERE {in_span("opened_at")}),
        asked AS (SELECT reporter_id AS resident_id, count(*) AS n FROM raised GROUP BY reporter_id),
        mended AS (SELECT reporter_id AS resident_id, count(*) AS n FROM raised
            WHERE status = 'fixed' GROUP BY reporter_id),
        wrote AS (SELECT author_id AS resident_id, count(*) AS n, count(DISTINCT request_id) AS requests
            FROM entries, span WHERE direction = 'in' AND {in_span("written_at")} GROUP BY author_id),
        thanked AS (SELECT t.resident_id AS giver, e.author_id AS taker
            FROM thanks t LEFT JOIN entries e ON e.id = t.entry_id, span
            WHERE t.kind = 'helpful' AND {in_span("given_at")}),
        gave AS (SELECT giver AS resident_id, count(*) AS n FROM thanked GROUP BY giver),
        got AS (SELECT taker AS resident_id, count(*) AS n FROM thanked GROUP BY taker)
        SELECT r.handle, r.full_name, p.line, seen.days_seen, seen.pages, coalesce(asked.n, 0) AS asked,
            coalesce(mended.n, 0) AS mended, coalesce(wrote.n, 0) AS wrote, coalesce(wrote.requests, 0) AS followed,
            coalesce(gave.n, 0) AS gave, coalesce(got.n, 0) AS got
        FROM seen LEFT JOIN asked USING (resident_id) LEFT JOIN mended USING (resident_id)
        LEFT JOIN wrote USING (resident_id) LEFT JOIN gave USING (resident_id) LEFT JOIN got USING (resident_id)
        LEFT JOIN residents r ON r.id = seen.resident_id LEFT JOIN phones p ON p.resident_id = r.id AND p.preferred
        ORDER BY seen.days_seen DESC, seen.pages DESC, r.id LIMIT 500"""


@templates.add
def scorecard(draw: Draw) -> str:
    period = Period(draw, 30)
    return f"""
        WITH span AS (SELECT TIMESTAMP {period.low} - INTERVAL '30 days' AS earlier, TIMESTAMP {period.low} AS opens,
            TIMESTAMP {period.high} AS closes)
        SELECT (SELECT count(*) FROM requests, span WHERE {in_span("opened_at")}) AS raised,
            (SELECT count(*) FROM requests, span WHERE {in_span("opened_at", "earlier", "opens")}) AS raised_before,
            (SELECT count(*) FROM entries, span WHERE direction = 'out' AND {in_span("written_at")}) AS replies,
            (SELECT avg(seconds) FROM timers, span WHERE metric = 'fix' AND {in_span("stopped_at")}) AS seconds_to_fix,
            (SELECT count(DISTINCT resident_id) FROM portal_days, span WHERE {in_span("seen_on")}) AS visitors"""


def crew_inbound_by_ids(requests: int, draw: Draw) -> str:
    """The application has fetched a crew's requests before. From scale 1 up it lists the latest 10,000 or so."""
    period, crew = Period(draw, 30), draw.randint(1, CREWS)
    latest = range(1, requests + 1)[-REQUESTS:]
    request_ids = ", ".join(str(request) for request in latest if belongs_to_crew(request, crew))
    return f"""
        SELECT {LOCAL_DAY} AS local_day, count(*) AS n FROM entries
        WHERE entries.council_id = 1 AND entries.direction = 'in' AND entries.request_id IN ({request_ids})
            AND {period.holds("entries.written_at")}
        GROUP BY {LOCAL_DAY}"""


@templates.add
def visitors_trailing(draw: Draw) -> str:
    period = Period(draw, 30)
    return f"""
        SELECT d.seen_on, d.visitors,
            (SELECT count(DISTINCT p.resident_id) FROM portal_days p
                WHERE p.seen_on > d.seen_on - 28 AND p.seen_on <= d.seen_on) AS in_four_weeks
        FROM (SELECT seen_on, count(DISTINCT resident_id) AS visitors FROM portal_days
            WHERE seen_on BETWEEN '{period.first_day}' AND '{period.last_day}' GROUP BY seen_on) d
        ORDER BY d.seen_on"""


@templates.add
def district_review(draw: Draw) -> str:
    period = Period(draw, 91)
    return f"""
        SELECT d.name,
            (SELECT count(*) FROM requests q WHERE q.district_id = d.id AND {period.holds("q.opened_at")}) AS raised,
            (SELECT count(DISTINCT e.author_id) FROM entries e JOIN requests q ON q.id = e.request_id
                WHERE q.district_id = d.id AND e.direction = 'in' AND {period.holds("e.written_at")}) AS voices,
            (SELECT avg(t.seconds) / 3600 FROM timers t JOIN requests q ON q.id = t.request_id
                WHERE q.district_id = d.id AND t.metric = 'fix' AND {period.holds("t.stopped_at")}) AS hours_to_fix
        FROM districts d ORDER BY d.name"""


@templates.add
def thanks_in_district(draw: Draw) -> str:
    period = Period(draw, 365)
    return f"""
        SELECT CAST(thanks.given_at AS date) AS given_on, count(*) AS n FROM thanks
        JOIN entries ON entries.id = thanks.entry_id AND entries.hidden_at IS NULL
        JOIN requests ON requests.id = entries.request_id AND requests.withdrawn_at IS NULL
        WHERE thanks.kind = 'helpful' AND requests.district_id = {draw.randint(2, 7)}
            AND {period.holds("thanks.given_at")}
        GROUP BY 1 ORDER BY 1"""


@templates.add
def replies_by_theme(draw: Draw) -> str:
    return f"""
        SELECT themes.name, count(*) AS n FROM entries JOIN requests ON requests.id = entries.request_id {THEME_JOINS}
        WHERE entries.council_id = 1 AND entries.direction = 'out' AND {Period(draw, 30).holds("entries.written_at")}
        GROUP BY themes.name"""


@templates.add
def wait_by_theme(draw: Draw) -> str:
    return f"""
        SELECT themes.name, avg(timers.seconds) AS mean, max(timers.seconds) AS longest
        FROM timers JOIN requests ON requests.id = timers.request_id {THEME_JOINS}
        WHERE requests.council_id = 1 AND timers.metric = 'wait' AND {Period(draw, 91).holds("requests.opened_at")}
        GROUP BY themes.name ORDER BY themes.name"""


@templates.add
def minutes_to_reply(draw: Draw) -> str:
    return f"""
        SELECT opened_on, count(*) AS answered, avg(minutes) AS minutes
        FROM (SELECT q.id, q.opened_at::date AS opened_on,
                extract(epoch FROM min(e.written_at) - q.opened_at)::double precision / 60 AS minutes
            FROM requests q JOIN entries e ON e.request_id = q.id
            WHERE q.listed AND q.withdrawn_at IS NULL AND e.direction = 'out' AND e.hidden_at IS NULL
                AND e.author_id <> q.reporter_id AND e.written_at > q.opened_at
                AND {Period(draw, 91).holds("q.opened_at")}
            GROUP BY q.id, q.opened_at) s
        GROUP BY opened_on ORDER BY opened_on"""


@templates.add
def silent_at_the_close(draw: Draw) -> str:
    period = Period(draw, 30)
    return f"""
        SELECT opened_on, count(*) AS raised, count(*) FILTER (WHERE replies = 0) AS silent,
            count(*) FILTER (WHERE replies >= 5) AS drawn_out
        FROM (SELECT q.id, q.opened_at::date AS opened_on, count(e.id) AS replies FROM requests q
            LEFT JOIN entries e ON e.request_id = q.id AND e.direction = 'out' AND e.hidden_at IS NULL
                AND e.written_at < {period.high}
            WHERE q.withdrawn_at IS NULL AND {period.holds("q.opened_at")} GROUP BY q.id, q.opened_at) s
        GROUP BY opened_on ORDER BY opened_on"""


@templates.add
def years_by_district(draw: Draw) -> str:
    return f"""
        WITH said AS (SELECT id, request_id, extract(year FROM written_at) AS in_year FROM entries
            WHERE direction = 'in' AND hidden_at IS NULL)
        SELECT said.in_year, q.district_id, d.name, count(said.id) AS n
        FROM said JOIN requests q ON q.id = said.request_id LEFT JOIN districts d ON d.id = q.district_id
        WHERE q.withdrawn_at IS NULL AND q.urgency >= {draw.randint(1, 15)}
        GROUP BY said.in_year, q.district_id, d.name ORDER BY said.in_year, n DESC"""


@templates.add
def inbound_local_days(draw: Draw) -> str:
    return f"""
        SELECT {LOCAL_DAY} AS local_day, count(*) AS n FROM entries
        WHERE entries.council_id = 1 AND entries.direction = 'in' AND {Period(draw, 91).holds("entries.written_at")}
        GROUP BY {LOCAL_DAY}"""


@templates.add
def crew_wait_local_weeks(draw: Draw) -> str:
    """The weeks begin on Sunday."""
    period, local_time = Period(draw, 365), f"(timers.stopped_at AT TIME ZONE 'UTC' AT TIME ZONE '{ZONE}')"
    week = f"CAST(date_trunc('week', {local_time} + INTERVAL '1 day') - INTERVAL '1 day' AS date)"
    return f"""
        SELECT {week} AS local_week, avg(timers.seconds) AS mean FROM timers
        WHERE timers.council_id = 1 AND timers.metric = 'wait' AND timers.crew_id = {draw.randint(1, CREWS)}
            AND {period.holds("timers.stopped_at")}
        GROUP BY {week}"""


@templates.add
def replies_total(draw: Draw) -> str:
    return f"""
        SELECT count(*) FROM entries WHERE entries.council_id = 1 AND entries.direction = 'out'
            AND {Period(draw, 365).holds("entries.written_at")}"""


@templates.add
def status_by_setting(draw: Draw) -> str:
    return f"""
        SELECT districts.setting, requests.status, count(*) AS n
        FROM requests JOIN districts ON districts.id = requests.district_id
        WHERE requests.council_id = 1 AND {Period(draw, 182).holds("requests.opened_at")}
        GROUP BY districts.setting, requests.status"""


@templates.add
def top_searches(draw: Draw) -> str:
    return f"""
        SELECT lower(phrase) AS words, count(*) AS n, count(opened_request_id) AS found FROM searches
        WHERE {Period(draw, 61).holds("searched_at")} GROUP BY lower(phrase) ORDER BY n DESC, words LIMIT 25"""
