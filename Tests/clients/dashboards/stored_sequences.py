"""Random reports between writes, refreshes, DDL, settings and cancellations, against the reference mode.

A REPEATABLE READ block is kept open for each recent state. An answer that says it is stale must be that of one of them,
and any other that of the present state. Customers ask under row policies: one through an administrator's views, and one
with TRUSTED_SQL. The run must reach stored subqueries with each of them, and with a generic plan. The row with +hidden
asks as the customers alone, with users' defaults, until each has read a stored subquery.

stored_sequences.py LEIBRIX FOLDER [STEPS] [SEED]
"""

import collections
import itertools
import os
import random
import sys
import time

import visits
from check import check_hidden, done, is_hidden_only, sized
from lakes import psycopg
from own_server import Server

program, folder = sys.argv[1:3]
steps = int(sys.argv[3]) if len(sys.argv) > 3 else sized(250, 5000)
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
dice = random.Random(seed)
STATES_MAX = 6
ITEMS = "SELECT g AS id, g % 12 AS product, g % 9 AS qty, g % 5 AS owner FROM generate_series(1, {}) g"
# Without the list an aggregate would be planned once, as a template, which looks for no stored subqueries.
FACTORS = f"(VALUES {', '.join(f'({product}, {product % 3})' for product in range(12))}) f(product, factor)"
SUBQUERIES = {
    "of tables": f"""SELECT i.owner, i.id % 50 AS k, scaled(i.qty) * r.rate * factor AS v, reverse(i.id::text) AS w,
        r.since::date AS h FROM items i JOIN raised r USING (product) JOIN {FACTORS} ON f.product = i.product""",
    "of both": f"""SELECT s.qty AS owner, s.id % 50 AS k, scaled(s.qty) * r.rate * factor AS v,
        md5(s.page || s.id) AS w, r.since::date AS h
        FROM visits s LEFT JOIN raised r USING (product) JOIN {FACTORS} ON f.product = s.product""",
}
RATES = "INSERT INTO rates SELECT g, g + {}, '2026-01-01 22:00Z'::timestamptz FROM generate_series(0, 11) g"
SCALED = "CREATE OR REPLACE FUNCTION scaled(x int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT x + {}'"
CUSTOMERS = ["customer", "application"]
counts, new_limits = collections.Counter(), itertools.count(100)


class History:
    """Sessions in the reference mode, each at one state, the present one last."""

    def __init__(self):
        self.states, self.spare = [], []

    def add(self, forgets):
        while self.states and (forgets or len(self.states) > STATES_MAX):
            self.spare.append(self.states.pop())
            self.spare[-1].execute("ROLLBACK")
        session = self.spare.pop() if self.spare else server.connect()
        session.execute("SET reference_mode = on")
        session.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        session.execute("SELECT (SELECT count(*) FROM rates), (SELECT count(*) FROM visits)")
        self.states.append(session)

    def has(self, sql, found, zone):
        for session in reversed(self.states):
            session.execute(f"SET LOCAL TimeZone = '{zone}'")
            if visits.answer(session, sql) == found:
                return True
        return False


def report(subject, name=None):
    totals = dice.choice(["sum(v), max(w), max(h)", "count(*), sum(v), min(w), max(h)"])
    # Only a view can be stored for a customer who writes their own SQL.
    is_view = dice.random() < (0.8 if name == "customer" else 0.2)
    source = subject.replace(" ", "_") if is_view else f"({SUBQUERIES[subject]})"
    # Half of the texts are new, so neither a cached result nor a whole plan serves them.
    limit = dice.choice([99, next(new_limits)])
    return f"SELECT owner, {totals} FROM {source} r WHERE k BETWEEN {dice.randrange(12)} AND {limit} GROUP BY 1"


def judge(name, subject):
    """Returns whether a stored subquery or a cached result has answered."""
    session, sql = sessions[name], report(subject, name)
    found = visits.answer(session, sql)
    last = "SELECT route, fast_paths, staleness_ms FROM leibrix.queries WHERE session = pg_backend_pid() AND query = %s"
    route, paths, staleness = session.execute(last + " ORDER BY query_id DESC LIMIT 1", [sql]).fetchone()
    source = "cached" if route == "cache" else "stored" if "stored subquery" in (paths or "") else "computed"
    counts[source if staleness is None else f"{source} and stale"] += 1
    is_kept = "generic plan" in (paths or "")
    counts[f"{source} and kept"] += is_kept
    if source == "stored" and name in CUSTOMERS:
        counts[f"stored for {name}"] += 1
        counts["stored and kept under a policy"] += is_kept
    if staleness is None:
        session.execute("SET reference_mode = on")
        visits.assert_agree(found, visits.answer(session, sql), f"{name}, {source}: {sql}")
        session.execute("SET reference_mode = off")
    else:
        is_allowed = name == "patient" and session.info.transaction_status == psycopg.pq.TransactionStatus.IDLE
        assert is_allowed and history.has(sql, found, zone), f"{name}, {source} {staleness} ms ago: {sql}"
    return source != "computed"


def some_write():
    number = dice.randrange(12)
    return dice.choice(
        [
            f"UPDATE rates SET rate = rate + 1 WHERE product = {number}",
            f"UPDATE items SET qty = qty + 1, owner = (owner + 1) % 5 WHERE id = {dice.randrange(1000)}",
            f"INSERT INTO items VALUES ({dice.randrange(10**9)}, {number}, 5, {number % 5}) ON CONFLICT DO NOTHING",
            f"DELETE FROM items WHERE id = {dice.randrange(1000, 200_000)}",
        ]
    )


def refresh(session):
    """The newest day is replaced, or the window of days moves on."""
    if dice.random() < 0.5:
        os.remove(f"{folder}/lake/visits/{days.popleft()}.parquet")
        days.append(days[-1] + 1)
    visits.write_days(f"{folder}/lake/visits", [days[-1]], salt=dice.randrange(99))
    session.execute("REFRESH DATASET visits")


def redefine():
    """Returns whether it concerns more than the customers."""
    number = counts["define"]
    choice = dice.randrange(6)
    if choice == 0:
        admin.execute(f"CREATE OR REPLACE VIEW raised AS SELECT product, rate + {number} AS rate, since FROM rates")
    elif choice == 1:
        admin.execute(SCALED.format(number))
    elif choice == 2:
        admin.execute("TRUNCATE rates")
        admin.execute(RATES.format(number))
    elif choice == 3:
        admin.execute("ALTER TABLE rates ADD COLUMN extra int; ALTER TABLE rates DROP COLUMN extra")
    elif choice == 4:
        admin.execute(f"ALTER POLICY own ON visits USING (device <> '{['phone', 'desk', 'tablet'][number % 3]}')")
    else:
        admin.execute(f"ALTER POLICY own ON items USING (owner <> {number % 5})")
    return choice < 4


def in_block(subject):
    """Its own writes, or a snapshot that others' commits have left behind."""
    name = dice.choice(["exact", "patient"])
    level = dice.choice(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
    sessions[name].execute(f"BEGIN ISOLATION LEVEL {level}")
    judge(name, subject)
    (admin if dice.random() < 0.3 else sessions[name]).execute(some_write())
    judge(name, subject)
    sessions[name].execute("ROLLBACK")


def cancel(subject):
    session = sessions[dice.choice(["exact", "patient"])]
    session.execute(f"SET statement_timeout = {dice.randrange(1, 12)}")
    for sql in report(subject), "RESET statement_timeout":
        while sql:
            try:
                session.execute(sql)
                break
            except psycopg.errors.QueryCanceled:
                counts["cancelled"] += 1
                sql = sql.startswith("RESET") and sql


def change(subject):
    global zone
    choice = dice.choices(["write", "own", "refresh", "define", "block", "zone"], [8, 2, 5, 2, 3, 1])[0]
    counts[choice] += 1
    is_own = choice == "own" or len(history.states) >= STATES_MAX
    if choice == "write":
        admin.execute(some_write())
    elif choice == "refresh":
        is_own = is_own or dice.random() < 0.2
        refresh(sessions["patient"] if is_own else admin)
        return history.add(forgets=is_own)
    elif choice == "block":
        in_block(subject)
    elif choice == "zone":
        zone = dice.choice(["UTC", "UTC", "Asia/Kolkata"])
        for session in sessions.values():
            session.execute(f"SET TimeZone = '{zone}'")
    if is_own:
        sessions["patient"].execute("UPDATE rates SET rate = rate + 1 WHERE product = 3")
    history.add(forgets=choice == "define" and redefine() or is_own)


def pause_for_builds():
    """A build begins once statements have paused. Whether one does is the server's choice."""
    time.sleep(0.9)
    building = "SELECT count(*) FROM leibrix.stored_subqueries WHERE state = 'BUILDING'"
    visits.wait_until(lambda: not visits.value(admin, building), "the end of a build")


def run():
    subject, misses = "of both", 0
    for step in range(steps):
        if step % 125 == 124:
            subject = dice.choice(["of both", "of both", "of tables"]) if step > 125 else "of tables"
        draw = dice.random()
        if step % 50 == 49:
            print(step + 1, dict(sorted(counts.items())), flush=True)
        if draw < 0.1:
            change(subject)
        elif draw < 0.13:
            cancel(subject)
        else:
            misses += not judge(dice.choice(["exact", "exact", "patient", "patient", *CUSTOMERS]), subject)
        if misses >= 8:
            misses = 0
            pause_for_builds()
    assert counts["stored"] and counts["stored and stale"] + counts["cached and stale"], counts
    reached = ["stored and kept", "stored and kept under a policy", *(f"stored for {name}" for name in CUSTOMERS)]
    assert all(counts[kind] for kind in reached), counts
    assert not visits.metric(admin, "answer_mismatches_total")


def run_as_customers():
    misses = 0
    for step in range(2 * steps):
        if step >= steps // 4 and all(counts[f"stored for {name}"] >= 3 for name in CUSTOMERS):
            break
        if dice.random() < 0.1:
            change("of both")
        elif not judge(dice.choice(CUSTOMERS), "of both") and (misses := misses + 1) % 8 == 0:
            pause_for_builds()
    assert all(counts[f"stored for {name}"] for name in CUSTOMERS), counts
    assert not visits.metric(admin, "answer_mismatches_total")


with Server(program, f"{folder}/server", *([] if is_hidden_only else ["--plan-by-cost=false"])) as server:
    admin, zone, days = server.connect(), "UTC", collections.deque(range(10))
    visits.create_lake(admin, f"{folder}/lake", len(days))
    visits.create(admin, "visits")
    for sql in (
        "CREATE TABLE items (id int PRIMARY KEY, product int, qty int, owner int)",
        "INSERT INTO items " + ITEMS.format(205_000),
        "CREATE TABLE rates (product int PRIMARY KEY, rate int, since timestamptz)",
        RATES.format(0),
        "CREATE VIEW raised AS SELECT product, rate + 0 AS rate, since FROM rates",
        SCALED.format(0),
        *(f"CREATE VIEW {name.replace(' ', '_')} AS {query}" for name, query in SUBQUERIES.items()),
        *(f"CREATE USER {name} PASSWORD 'p'" for name in CUSTOMERS),
        "ALTER ROLE customer SET max_staleness = '1h'",
        "ALTER ROLE application TRUSTED_SQL",
        "CREATE POLICY own ON visits TO customer, application USING (device = 'phone')",
        "GRANT SELECT ON visits, items, raised, of_tables, of_both TO customer, application",
        "ALTER TABLE items ENABLE ROW LEVEL SECURITY",
        "CREATE POLICY own ON items TO customer, application USING (owner < 3)",
    ):
        admin.execute(sql)
    sessions = {"exact": server.connect(), "patient": server.connect()}
    sessions |= {name: server.connect(name) for name in CUSTOMERS}
    sessions["patient"].execute("SET max_staleness = '1h'")
    history = History()
    history.add(forgets=True)
    check_hidden(f"the steps of seed {seed} agree with the reference mode", run_as_customers if is_hidden_only else run)

done()
