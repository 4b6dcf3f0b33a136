"""Datasets larger than their memory, and queries over a limit. The judge is another tenant that holds all rows.

bounded_stories.py LEIBRIX FOLDER
"""

import sys

import visits
from check import checked, done, equal
from own_server import Server, refusal
from visits import answer, explain, last_query, value, wait_until

program, folder = sys.argv[1:]
lake = f"{folder}/lake"
DAILY = "time_column = 'ts', granularity = 'day'"
TOTAL = "SELECT count(*), count(qty), sum(amount), min(page), count(DISTINCT visitor) FROM visits"


def tenant(name, options):
    session = server.tenant(name, f"{options}, folders = ['{lake}']")
    session.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
    session.execute(f"CREATE DATASET visits FROM lake.visits WITH ({DAILY})")
    session.execute("REFRESH DATASET visits")
    return session


def resident():
    days = f"SELECT (range_start AT TIME ZONE 'UTC')::date - DATE '{visits.FIRST_DAY}' FROM leibrix.epochs"
    return sorted(day for (day,) in small.execute(days + " WHERE dataset = 'visits' AND resident AND score >= 0"))


def day(number):
    return f"(TIMESTAMP '{visits.FIRST_DAY}' + INTERVAL '{number} days')"


def same(session, sql, route=None):
    told = explain(session, sql)
    equal(answer(session, sql), answer(admin, sql))
    if route:
        equal((sql, told["route"], *last_query(session, sql, "route")), (sql, route, route))


def heat_until(first, last, condition):
    sql = f"SELECT median(qty) FROM visits WHERE ts >= {day(first)} AND ts < {day(last + 1)}"
    wait_until(lambda: same(small, sql) or condition(), f"days {first} to {last} became hot")


with Server(program, f"{folder}/server", "--auto-rollups=false") as server:
    admin = server.connect()
    visits.create_lake(admin, lake)
    visits.create(admin, "visits")
    quota = value(admin, "SELECT bytes FROM leibrix.datasets") * 45 // 100
    small = tenant("small", f"dataset_memory = '{quota >> 10}KB'")

    @checked
    def newest_first():
        """before any heat the newest epochs are resident, and statistics answer for all"""
        wait_until(lambda: resident() == [8, 9, 10, 11], "the newest four days")
        assert value(small, "SELECT bytes FROM leibrix.datasets") <= quota
        same(small, f"{TOTAL} WHERE ts >= {day(9)}", "local")
        same(small, "SELECT count(*), min(ts), max(ts) FROM visits", "local")
        same(small, "SELECT id FROM visits WHERE ts IS NOT NULL ORDER BY ts DESC LIMIT 10", "local")

    @checked
    def split():
        """each row counts once: rows without a time, a total, and one dataset named twice"""
        same(small, TOTAL, "split")
        same(small, "SELECT d, count(qty) FROM visits GROUP BY 1", "split")
        same(small, f"{TOTAL} WHERE ts IS NULL")
        same(small, f"{TOTAL} WHERE ts < {day(9)} UNION ALL {TOTAL} WHERE ts >= {day(7)}", "split")
        same(small, f"{TOTAL} WHERE ts < {day(1)}", "source")
        same(small, "SELECT id, page FROM visits LIMIT 1000000")

    @checked
    def export():
        """an export has all rows and evicts nothing"""
        same(small, "SELECT id, ts, country FROM visits", "split")
        small.execute("REFRESH DATASET visits")
        equal(resident(), [8, 9, 10, 11])

    @checked
    def no_silent_loss():
        """a statement that the source cannot answer fails, and does not miss rows"""
        small.execute("CREATE TABLE copied (id bigint)")
        assert "not in memory" in str(refusal(small, "INSERT INTO copied SELECT id FROM visits UNION TABLE copied"))
        equal(value(small, "SELECT count(*) FROM copied"), 0)

    @checked
    def rollups_stay():
        """heat moves epochs, and the rollup of an evicted one still answers"""
        small.execute("CREATE ROLLUP sums ON visits AS SELECT ts::date, device, sum(qty) FROM visits GROUP BY 1, 2")
        heat_until(1, 4, lambda: resident() == [1, 2, 3, 4])
        same(small, f"SELECT device, sum(qty) FROM visits WHERE ts >= {day(8)} GROUP BY 1", "rollup")
        same(small, TOTAL, "split")

    @checked
    def source_moves():
        """after the source has lost the epochs' snapshot the whole answer is of the newer one, with a notice"""
        for changed in (2, 9):
            visits.write(f"{lake}/visits/{changed}.parquet", f"FROM ({visits.day_rows(changed)}) WHERE id % 50 > 0")
        admin.execute("REFRESH DATASET visits")
        notices = []
        small.add_notice_handler(lambda notice: notices.append(notice.message_primary))
        same(small, TOTAL)
        assert "no longer has the snapshot" in notices[0]
        small.execute("REFRESH DATASET visits")
        same(small, TOTAL, "split")
        same(small, f"SELECT device, sum(qty) FROM visits WHERE ts >= {day(8)} GROUP BY 1")

    @checked
    def room_for_others():
        """a partial dataset gives way to one that cannot be evicted"""
        visits.write_days(f"{lake}/few", [0, 1])
        visits.create(small, "few", "few")
        assert len(resident()) < 4
        same(small, TOTAL)

    @checked
    def scan_limit():
        """a query over max_scan_rows is not started; the hint's predicate helps; on_limit sends it to the source"""
        capped = tenant("capped", "max_scan_rows = 20000")
        error = refusal(capped, TOTAL).diag
        assert "was not started" in error.message_detail and "max_scan_rows" in explain(capped, TOTAL)["refused"]
        same(capped, f"{TOTAL} WHERE " + error.message_hint.split("such as ")[1].split(",")[0], "local")
        capped.execute("ALTER DATASET visits SET (on_limit = 'source')")
        same(capped, TOTAL, "source")
        same(capped, "SELECT median(qty) FROM visits WHERE page LIKE '%1%'")
        assert "'error' or 'source'" in str(refusal(capped, "ALTER DATASET visits SET (on_limit = 'lake')"))

    @checked
    def cpu_limit():
        """max_cpu_time stops a running query, or sends it to the source"""
        timed = tenant("timed", "isolation = 'none'")
        admin.execute("ALTER TENANT timed SET (max_cpu_time = '100ms')")
        endless = "SELECT count(*) FROM visits a, visits b, visits c WHERE a.weight + b.weight < c.weight"
        assert "max_cpu_time" in str(refusal(timed, endless))
        assert last_query(admin, endless, "cpu_ms")[0] > 100
        admin.execute("ALTER TENANT timed SET (on_limit = 'source')")
        costly = "SELECT max(md5(repeat(page || id, 400))) FROM visits"
        same(timed, costly)
        equal(last_query(timed, costly, "route"), ("source",))


with Server(program, f"{folder}/server") as server:
    admin, small = server.connect(), server.connect("small")

    @checked
    def restart():
        """evicted epochs survive a restart, and come back with more memory"""
        same(small, TOTAL)
        admin.execute("ALTER TENANT small SET (dataset_memory = NULL)")
        wait_until(lambda: value(small, "SELECT bool_and(resident) FROM leibrix.epochs"), "all epochs")
        same(small, TOTAL, "local")


done()
