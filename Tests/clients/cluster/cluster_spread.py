"""Datasets spread by date answer as one server does, through refreshes, a new worker and the loss of one.

usage: cluster_spread.py LEIBRIX FOLDER [ROUNDS]

With ROUNDS, workers are also frozen, restarted and drained so many times, Iceberg and Delta tables are spread too, and
all nodes speak TLS.
"""
import datetime
import itertools
import os
import signal
import sys
import threading
import time
from functools import partial

import lakes
from answers import answer, route, rows, same, value
from certificates import Authority, SecretVolume, shown
from check import check, checked, checked_hidden, done, equal, is_hidden_only, sized
from own_cluster import Cluster, add_file, failure, free_ports, get, read, until
from own_server import Server, refusal

program, folder, rounds = sys.argv[1], sys.argv[2], int(sys.argv[3]) if sys.argv[3:] else 0
DAYS, DAY_ROWS = 24, 4000
FIRST = datetime.date.today() - datetime.timedelta(days=DAYS)
files = itertools.count()


def day(number):
    return str(FIRST + datetime.timedelta(days=number))


def add_events(at, count=DAY_ROWS):
    """`at`: the time of row n."""
    first = next(files) * DAY_ROWS
    add_file(f"{cluster.lake}/events", f"""
        SELECT i AS id, ({at})::timestamptz AS at, 'c' || i % 7 AS country, (i % 50)::int AS item,
            nullif((hash(i) % 9000)::int - 4000, 7) AS visitor, (hash(i // 3) >> 1)::bigint AS visit,
            md5((pow(hash(i) % 1000 / 1000, 3) * 1000)::int::text)::uuid AS customer, 'page ' || hash(i) % 2000 AS page,
            nullif((hash(i) % 300)::int, 5) AS millis, hash(i) % 100000 / 7 - 500 AS ratio,
            (i % 1000 / 10)::decimal(10, 2) AS price
        FROM (SELECT n, n + {first} AS i FROM range({count}) r(n))""")


def add_day(number, count=DAY_ROWS):
    add_events(f"timestamptz '{day(number)} 00:00:00+00' + to_seconds(n * 86400 // {count})", count)


def on_both(*statements):
    for sql in statements:
        one.execute(sql)
        spread.execute(sql)


def create(name, source, options, placement):
    source = source if "." in source else f"lake.{source}"
    start = f"CREATE DATASET {name} FROM {source} WITH (fallback = false, dialect = 'postgres'{options}"
    one.execute(f"{start})")
    spread.execute(f"{start}, {placement})")
    on_both(f"REFRESH DATASET {name}")


def placement(name):
    """Once nothing moves: the pairs of a period and a worker."""
    sql = "SELECT period, worker, serving FROM leibrix.assignments WHERE dataset = %s"
    replicas = value(spread, "SELECT replicas FROM leibrix.datasets WHERE dataset = %s", name)

    def settled():
        found = rows(spread, sql, name)
        pairs = {(period, worker) for period, worker, _ in found if period}
        is_whole = len(pairs) == replicas * len({period for period, _ in pairs})
        return is_whole and all(serving for _, _, serving in found) and pairs

    return until(settled, 60)


def agree(*statements):
    for sql in statements:
        try:
            same(answer(spread, sql), answer(one, sql))
        except AssertionError as error:
            raise AssertionError(f"{sql}: {error}") from None


def asked(sql):
    """The periods and the workers of a statement's first stage."""
    stage = next(line for line in route(spread, sql).splitlines() if line.startswith("stage 1"))
    periods, workers = stage.split(" over ")[1].split(";")[0].split(" periods at ")
    return int(periods.split()[0]), set(workers.split(", "))


LOCAL_DAY = "(at AT TIME ZONE 'America/New_York')::date"
P95 = "percentile_cont(0.95) WITHIN GROUP (ORDER BY {})"
SERIES, TOP = "GROUP BY 1 ORDER BY 1", "GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5"
# Holders compute these with their kernels, rollups and partials.
TILES = [
    ("count(*), count(at), sum(price), avg(millis), min(at), max(visitor)", ""),
    (f"{LOCAL_DAY}, count(*), sum(price)", SERIES),
    ("date_trunc('week', at), country, avg(price)", "GROUP BY 1, 2 ORDER BY 1, 2"),
    ("country, sum(price)", TOP),
    ("customer, count(*)", TOP),
    ("page, count(*)", TOP),
    ("count(DISTINCT visitor)", ""),
    ("item, count(DISTINCT visitor), count(*)", SERIES),
    ("count(DISTINCT visit), count(DISTINCT customer), count(DISTINCT page), count(DISTINCT visitor)", ""),
    (f"{LOCAL_DAY}, count(DISTINCT customer), count(DISTINCT visit) FILTER (WHERE item < 5)", SERIES),
    (f"{P95.format('millis')}, {P95.format('ratio DESC')}, percentile_disc(0.5) WITHIN GROUP (ORDER BY price)", ""),
    (f"{LOCAL_DAY}, {P95.format('millis')}, count(*)", SERIES),
]
# These need stages of DuckDB's operators.
OTHERS = [
    ("id, page", "ORDER BY at DESC, id LIMIT 7"),
    ("country, stddev(millis), count(*) FILTER (WHERE page LIKE '%1')", SERIES),
    ("md5(string_agg(id::text, ',' ORDER BY id))", "AND item = 3"),
]
RANGES = [
    "true",
    f"at >= '{day(3)} 05:30:00+00' AND at < '{day(17)} 11:00:00+00' AND country IN ('c1', 'c4')",
    f"at::date = '{day(5)}' AND item = 3",
    "at IS NULL",
    "at < '2001-01-01'",
]


def tiles(kinds, ranges):
    return [f"SELECT {items} FROM events WHERE {where} {rest}" for where in ranges for items, rest in kinds]


class Load(threading.Thread):
    """Keeps asking, past the result cache, and keeps each answer that differs from the one before."""

    # Without a pause it takes a whole processor for as long as leases and placements are awaited.
    PAUSE_S = 0 if rounds else sized(0.1, 0)
    WHOLE = "SELECT count(*), sum(id), count(DISTINCT visit) FROM events WHERE id > {}"
    STAGED = "SELECT count(*), sum(id), count(DISTINCT visit) FROM events WHERE id > {} AND random() < 2"

    def __init__(self):
        super().__init__(daemon=True)
        self.seen, self.errors, self.count, self.is_over = [], [], 0, False
        self.states = [rows(one, self.WHOLE.format(-1))]
        self.start()

    def run(self):
        connection = cluster.connect("shop")
        while not self.is_over:
            sql = (self.WHOLE if self.count % 4 else self.STAGED).format(-1 - self.count)
            try:
                if [got := rows(connection, sql)] != self.seen[-1:]:
                    self.seen.append(got)
            except Exception as error:
                self.errors.append(error)
            self.count += 1
            time.sleep(self.PAUSE_S)

    def goes_on(self):
        wanted = self.count + 8
        until(lambda: self.count >= wanted)
        equal(self.errors[:1], [])

    def refresh(self):
        on_both("REFRESH DATASET events")
        self.states.append(rows(one, self.WHOLE.format(-1)))
        equal(rows(spread, self.WHOLE.format(-1)), self.states[-1])
        self.goes_on()

    def finish(self):
        """Each answer was one server's at one of the states, in their order."""
        self.is_over = True
        self.join()
        equal(self.errors[:1], [])
        equal(self.seen, self.states)


def iceberg_table():
    """Its name, and functions that append rows and delete by a condition."""
    from pyiceberg.catalog.sql import SqlCatalog

    place = f"{cluster.lake}/iceberg"
    os.makedirs(place)
    catalog = SqlCatalog("lake", uri=f"sqlite:///{place}/catalog.db", warehouse=f"file://{place}")
    catalog.create_namespace("ns")
    table = catalog.create_table("ns.t", lakes.rows().schema)
    return "iceberg.ns.t", table.append, table.delete


def delta_table():
    from deltalake import DeltaTable, write_deltalake

    path = f"{cluster.lake}/delta/t"
    append = partial(write_deltalake, path, mode="append", partition_by=["n"])
    return "delta.t", append, lambda condition: DeltaTable(path).delete(condition)


def follows_table(kind, make):
    source, append, delete = make()
    append(lakes.rows(40))
    on_both(f"CREATE CATALOG {kind} WITH (type = '{kind}', uri = 'file://{cluster.lake}/{kind}')")
    by_day = ", time_column = 'ts', granularity = 'day'"
    datasets = {kind: by_day, f"{kind}_by_n": by_day + """, dimensions = '{"n": [0, 1, 3]}'"""}
    for name, options in datasets.items():
        create(name, source, options, "spread = 'round-robin', replicas = 1")
        equal(len({worker for _, worker in placement(name)}), 2)
    # New days, late rows, a few rows, whole days, one value of the dimension, everything, and a new beginning.
    for change, argument in [
        (append, lakes.rows(20, 40)), (append, lakes.rows(5, 8)), (delete, "id = 12 or id = 30"),
        (delete, "id >= 14 and id < 28"), (delete, "n = 1"), (delete, "id >= 0"), (append, lakes.rows(10, 3)),
    ]:
        change(argument)
        for name in datasets:
            on_both(f"REFRESH DATASET {name}")
            agree(
                f"SELECT * FROM {name} ORDER BY id",
                f"SELECT n, count(*), sum(id), count(DISTINCT s) FROM {name} {SERIES}",
                f"SELECT count(*), sum(id) FROM {name} WHERE n = 3 AND ts >= '2024-01-03' AND ts < '2024-01-09'",
                f"SELECT count(*) FROM {name} WHERE ts IS NULL",
                f"SELECT rows FROM leibrix.datasets WHERE dataset = '{name}'",
            )
    on_both(*(f"DROP DATASET {name}" for name in datasets))


def run_long_checks():
    for kind, make in ("iceberg", iceberg_table), ("delta", delta_table):
        check(f"appends and deletes in {kind}, also with dimensions", partial(follows_table, kind, make))

    @checked
    def encrypted():
        """the links between workers have the cluster's certificate"""
        for port in link_ports[:2]:
            equal(shown(port, identity=secret), (secret.path / "tls.crt").read_text())


def run_checks():
    @checked
    def refused():
        """what cannot be spread is refused"""
        start = "CREATE DATASET bad FROM lake.events WITH "
        timed = "(time_column = 'at', granularity = 'day', spread = "
        equal(refusal(one, f"{start}{timed}'hash')").sqlstate, "0A000")
        for options, words in [
            ("(spread = 'hash')", "time_column"),
            (f"{timed}'evenly')", "round-robin"),
            (f"{timed}'hash', shard_by = 'id', shards = 2)", "exclude each other"),
        ]:
            assert words in str(refusal(spread, start + options)), options

    create("events", "events", ", time_column = 'at', granularity = 'day'", "spread = 'round-robin', replicas = 1")
    create("items", "items", "", "replicas = 3")

    @checked
    def alternate():
        """days alternate between the workers, and the catalog says so"""
        holders = dict(placement("events"))
        equal(set(holders), {day(number) for number in range(DAYS)} | {"no date"})
        assert all(holders[day(number)] != holders[day(number + 1)] for number in range(DAYS - 1)), holders
        sql = "SELECT state, epochs, rows, bytes > 0, shards FROM leibrix.datasets WHERE dataset = 'events'"
        agree(sql, "SELECT epoch_id, rows, bytes > 0 FROM leibrix.epochs WHERE dataset = 'events' ORDER BY 1")
        equal(value(spread, "SELECT spread FROM leibrix.datasets WHERE dataset = 'events'"), "round-robin")
        status = cluster.command("status")
        assert f"{day(DAYS - 1)}, {day(DAYS - 3)}" in status and "#0" not in status, status

    check("tiles agree", partial(agree, *tiles(TILES + OTHERS, RANGES)))

    @checked
    def per_epoch():
        """holders get the terms of a tile, and no plan"""
        equal([sql for sql in tiles(TILES, RANGES[1:2]) if "per-epoch aggregate" not in route(spread, sql)], [])

    @checked
    def joins():
        """joins, another zone and no acceleration agree"""
        on_both("SET TimeZone = 'Asia/Kolkata'")
        agree(
            "SELECT kind, sum(price), count(DISTINCT country) FROM events JOIN items USING (item) " + SERIES,
            "SELECT kind, count(id) FROM items LEFT JOIN events ON events.item = items.item AND id < 40 " + SERIES,
            "SELECT count(*) FROM events a JOIN events b ON a.id = b.id + 4001 WHERE a.item = 1 AND b.item = 0",
            "SELECT count(*) FROM events WHERE at > (SELECT max(at) FROM events) - interval '3 days'",
            *tiles(TILES[:3] + OTHERS[:1], RANGES[1:3]),
        )
        on_both("SET TimeZone = 'UTC'", "SET acceleration = off")
        agree(*tiles(TILES[:2] + TILES[9:11], RANGES[1:]))
        on_both("RESET acceleration")

    @checked
    def pruned():
        """a statement goes to the holders of its range alone"""
        holders = dict(placement("events"))
        for items in "sum(price)", "id":
            start = f"SELECT {items} FROM events WHERE "
            equal(asked(f"{start} at >= '{day(4)}' AND at < '{day(5)}'"), (1, {holders[day(4)]}))
            equal(asked(f"{start} at IN ('{day(2)} 12:00', '{day(6)} 12:00')"), (2, {holders[day(2)]}))
            equal(asked(f"{start} at IS NULL"), (1, {holders["no date"]}))
            equal(asked(f"{start} at < '2001-01-01'"), (0, {"no worker"}))
            assert asked(f"{start} at > now() - interval '3 days'")[0] in (2, 3, 4)
        sql = "SELECT count(*), sum(price) FROM events WHERE at >= %s AND at < %s::timestamptz + interval '2 days'"
        for number in range(8):
            start = datetime.datetime.fromisoformat(f"{day(number)}T06:00+00:00")
            equal(rows(spread, sql, start, start), rows(one, sql, start, start))

    @checked
    def rollups():
        """holders build and use rollups"""
        spread.execute("CREATE ROLLUP daily ON events AS SELECT country, sum(price) FROM events GROUP BY 1")
        numbers = itertools.count()

        def is_used():
            agree(f"SELECT country, sum(price) FROM events WHERE country <> 'x{next(numbers)}' {SERIES}")
            return value(spread, "SELECT sum(hits) FROM leibrix.rollups WHERE name = 'daily'")

        until(is_used, 30)

    @checked_hidden
    def policies():
        """row policies and privileges hold"""
        clerk = cluster.user("clerk", "TENANT shop")
        spread.execute("GRANT SELECT ON events TO clerk")
        spread.execute("CREATE POLICY few ON events TO clerk USING (country = 'c2' AND item < 9)")
        spread.execute("REVOKE SELECT (price) ON events FROM clerk")
        until(lambda: failure(clerk.execute, "SELECT sum(price) FROM events"))
        for items, rest in [TILES[4], TILES[8], TILES[11], OTHERS[0]]:
            sql = f"SELECT {items} FROM events WHERE at > '{day(2)}' {{}} {rest}"
            same(answer(clerk, sql.format("")), answer(one, sql.format("AND country = 'c2' AND item < 9")))
        spread.execute("DROP POLICY few ON events")

    if is_hidden_only:
        return

    @checked
    def cancelled():
        """a statement that times out leaves no stage, and an error at a holder is the statement's"""
        spread.execute("SET statement_timeout = 300")
        endless = "SELECT max(id + a + b) FROM events, generate_series(1, 5000) a, generate_series(1, 5000) b"
        error = refusal(spread, f"{endless} WHERE a > id % 3 AND b > id % 5")
        spread.execute("RESET statement_timeout")
        equal(error.sqlstate, "57014")
        for worker in cluster.workers[:2]:
            until(lambda worker=worker: "leibrix_stages_running 0" in get(worker.ports["http"], "/metrics")[1])
        equal(refusal(spread, "SELECT sum(id / (item - 3)) FROM events").sqlstate, "22012")
        agree("SELECT sum(id / (item - 3)) FROM events WHERE item <> 3")

    def other_column(name, options):
        create(name, "sales", f", time_column = '{name}', granularity = 'week'", options)
        equal(len({worker for _, worker in placement(name)}), 2)
        for where in "true", f"{name} >= '{day(20)}'", f"{name} < '{day(1)}'", f"{name} IS NULL":
            agree(f"SELECT count(*), sum(id), min({name}), max({name}) FROM {name} WHERE {where}")
        equal(asked(f"SELECT id FROM {name} WHERE {name} = '{day(9)}'")[0], 2)
        on_both(f"DROP DATASET {name}")

    check("dates, NULL and infinity, by hash", partial(other_column, "sold_on", "spread = 'hash', replicas = 1"))
    check("timestamps, by capacity", partial(other_column, "sold_at", "spread = 'capacity', replicas = 1"))

    @checked
    def retained():
        """a schedule brings new days, and retain drops old ones everywhere"""

        def add(first, end):
            query = f"SELECT date '2020-01-01' + i::int AS d FROM range({first}, {end}) r(i)"
            add_file(f"{cluster.lake}/ticks", query)

        add(0, 0)
        options = ", time_column = 'd', granularity = 'day', retain = '4 days', refresh = '1s'"
        create("ticks", "ticks", options, "spread = 'round-robin', replicas = 1")
        agree("SELECT count(*), max(d) FROM ticks")
        for first, end in (0, 6), (6, 9):
            add(first, end)
            wanted = [(datetime.date(2020, 1, number),) for number in range(end - 3, end + 1)]
            until(lambda wanted=wanted: rows(spread, "SELECT d FROM ticks ORDER BY 1") == wanted)
        until(lambda: len(placement("ticks")) == 4)
        on_both("DROP DATASET ticks")
        until(lambda: not value(spread, "SELECT count(*) FROM leibrix.assignments WHERE dataset = 'ticks'"))

    @checked
    def replaced():
        """a new definition cures a changed schema, and one that cannot be loaded leaves the old one"""
        days = "FROM (SELECT i, date '2020-01-01' + i::int AS d FROM range(6) r(i))"
        add_file(f"{cluster.lake}/changing", f"SELECT d, i AS v {days}")
        options = "time_column = 'd', granularity = 'day', spread = 'round-robin', replicas = 1, fallback = false"
        define = "CREATE OR REPLACE DATASET changing FROM lake.changing {} WITH ({})".format
        spread.execute(define("", options))
        spread.execute("REFRESH DATASET changing; COMMENT ON DATASET changing IS 'stays'")
        os.remove(f"{cluster.lake}/changing/0.parquet")
        add_file(f"{cluster.lake}/changing", f"SELECT d, 'v' || i AS v {days}")
        equal(refusal(spread, "REFRESH DATASET changing").diag.source_function, "LBX-5003")
        spread.execute(define("WHERE v <> 'v0'", options))
        equal(rows(spread, "SELECT count(*), min(v) FROM changing"), [(5, "v1")])
        equal(value(spread, "SELECT obj_description('changing'::regclass)"), "stays")
        refusal(spread, define("WHERE v::int > 0", options))
        add_file(f"{cluster.lake}/changing", f"SELECT d + 3 AS d, 'w' AS v {days}")
        spread.execute("REFRESH DATASET changing")
        equal(rows(spread, "SELECT count(*), min(v) FROM changing"), [(11, "v1")])
        equal(len({worker for _, worker in placement("changing")}), 2)

    @checked
    def stopped():
        """SIGTERM moves a worker's periods before it leaves"""
        cluster.workers[1].stop()
        assert "worker.last-copy" not in read(f"{cluster.workers[1].folder}/log")
        equal(value(spread, "SELECT count(*) FROM changing WHERE random() < 2"), 11)
        cluster.workers[1].start()
        spread.execute("DROP DATASET changing")
        until(lambda: len({worker for _, worker in placement("events")}) == 2)

    spread.execute("ALTER DATASET events SET (replicas = 2)")
    placement("events")
    load = Load()

    @checked
    def refreshed():
        """a new day and late rows arrive at once"""
        add_day(DAYS)
        load.refresh()
        add_events(f"CASE WHEN n > 0 THEN timestamptz '{day(0)} 01:00:00+00' + n * interval '3 days' END", 8)
        load.refresh()

    @checked
    def joined():
        """a new worker takes its share, and nothing else moves"""
        before = placement("events")
        late.start()
        until(lambda: late.name in {worker for _, worker in placement("events")})
        gained = placement("events") - before
        equal({worker for _, worker in gained}, {late.name})
        assert abs(len(gained) - len(before) / 3) <= 1, gained
        load.goes_on()

    @checked
    def lost():
        """a worker is killed, the dataset is refreshed without it, and its copies are made again"""
        cluster.workers[0].kill()
        load.goes_on()
        add_day(DAYS + 1)
        load.refresh()
        until(lambda: cluster.workers[0].name not in {worker for _, worker in placement("events")})
        agree(*tiles(TILES + OTHERS, RANGES[:1]))

    def disturbed(number):
        for worker in cluster.workers:
            worker.start()
        until(lambda: len({worker for _, worker in placement("events")}) == 3)
        frozen, restarted, drained = (cluster.workers[(number + step) % 3] for step in range(3))
        frozen.process.send_signal(signal.SIGSTOP)
        add_day(DAYS + 2 + number, 100)
        load.refresh()
        frozen.process.send_signal(signal.SIGCONT)
        until(lambda: len({worker for _, worker in placement("events")}) == 3)
        restarted.stop()
        restarted.start()
        until(lambda: len({worker for _, worker in placement("events")}) == 3)
        cluster.command("drain", drained.name)
        add_day(number, 100)
        load.refresh()
        until(lambda: drained.name not in {worker for _, worker in placement("events")})
        cluster.command("restore-worker", drained.name)
        load.goes_on()

    for number in range(rounds):
        check(f"round {number + 1}: workers freeze, restart and drain", partial(disturbed, number))
    check("no statement failed meanwhile, and each answer was one server's", load.finish)

    @checked
    def larger():
        """a dataset may exceed one worker's memory"""
        size = int(value(spread, "SELECT bytes FROM leibrix.datasets WHERE dataset = 'events'"))
        small = cluster.tenant("small", f"dataset_memory = '{size * 3 // 4 // 1024}kB'")
        start = "FROM lake.events WITH (time_column = 'at', granularity = 'day', fallback = false, replicas = 1"
        small.execute(f"CREATE DATASET whole {start})")
        equal(refusal(small, "REFRESH DATASET whole").sqlstate, "53200")
        small.execute("DROP DATASET whole")
        small.execute(f"CREATE DATASET events {start}, spread = 'capacity')")
        small.execute("REFRESH DATASET events")
        equal(rows(small, Load.WHOLE.format(-1)), load.states[-1])
        small.execute("DROP DATASET events")

    def last_copy():
        spread.execute("ALTER DATASET events SET (replicas = 1)")
        cluster.nodes[dict(placement("events"))[day(1)]].kill()
        sql = Load.WHOLE.format(-(10**9))

        def is_answered():
            error = failure(agree, sql)
            assert not error or error.sqlstate == "55000", error
            return not error

        until(is_answered)

    if rounds:
        check("without a period's last copy there is an error and no gap, until it is loaded again", last_copy)


tls = []
if rounds:
    secret = SecretVolume(f"{folder}/tls", Authority("cluster").issue())
    for option, name in ("ca", "ca.crt"), ("cert", "tls.crt"), ("key", "tls.key"):
        tls += [f"--cluster-{option}", f"{secret.path}/{name}"]
cluster = Cluster(program, folder, workers=3, options=tls)
link_ports = free_ports(3)
for worker, port in zip(cluster.workers, link_ports, strict=True):
    worker.command += ["--cluster-link", f"127.0.0.1:{port}"] if rounds else []
cluster.masters[0].command += ["--cluster-patience", "2s"]
late = cluster.workers.pop()
del cluster.nodes[late.name]
for number in range(DAYS):
    add_day(number)
add_events("NULL", 10)
add_file(f"{cluster.lake}/items", "SELECT i::int AS item, 'kind ' || i % 4 AS kind FROM range(45) r(i)")
add_file(f"{cluster.lake}/sales", f"""
    SELECT id, d AS sold_on, d::timestamp AS sold_at FROM (SELECT i AS id, CASE i WHEN 0 THEN NULL
        WHEN 1 THEN date 'infinity' WHEN 2 THEN date '-infinity' ELSE date '{day(-200)}' + i::int END AS d
    FROM range(300) r(i))""")

with cluster, Server(program, f"{folder}/one", "--threads", "2") as server:
    cluster.nodes[late.name] = late
    cluster.workers.append(late)
    one, spread = server.connect(), cluster.tenant("shop")
    one.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
    on_both("SET TimeZone = 'UTC'")
    if rounds:
        run_long_checks()
    run_checks()
done()
