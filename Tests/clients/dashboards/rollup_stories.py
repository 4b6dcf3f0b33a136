"""What rollups must survive.

rollup_stories.py LEIBRIX FOLDER
"""

import glob
import os
import runpy
import shutil
import sys

import visits
from check import checked, done, equal
from lakes import root
from own_server import Server, refusal
from visits import explain, judge, value, wait_for_rollups, wait_until

program, folder = sys.argv[1:]
lake = f"{folder}/lake"
LEARNED = "SELECT device, sum(amount) FROM learned WHERE country = '{}' AND ts >= '2025-10-24' GROUP BY 1"


def declare(name, dataset, items, keys):
    admin.execute(f"CREATE ROLLUP {name} ON {dataset} AS SELECT {keys}, {items} FROM {dataset} GROUP BY {keys}")


def judge_both(sql, route="rollup"):
    for dialect in "postgres", "duckdb":
        admin.execute(f"SET sql_dialect = {dialect}")
        told = judge(admin, sql)
        assert (told["route"] == "rollup") == (route == "rollup"), (sql, told)
    admin.execute("RESET sql_dialect")
    return told


def segments(name):
    for path in glob.glob(f"{folder}/server/data/rollups/*/*/*/rollup.json"):
        with open(path) as manifest:
            if f'"{name}"' in manifest.read():
                return glob.glob(os.path.dirname(path) + "/*.segment")
    return []


def state(name):
    return value(admin, f"SELECT max(state) FROM leibrix.rollups WHERE name = '{name}'")


with Server(program, f"{folder}/server", "--auto-rollups=false") as server:
    admin = server.connect()
    visits.create_lake(admin, lake)
    visits.create(admin, "visits", options="time_column = 'ts', granularity = 'week', dialect = 'postgres'")
    declare(
        "weekly", "visits", "sum(amount), sum(qty), min(amount)", "date_trunc('week', ts), country, device, product"
    )

    @checked
    def nulls():
        """no row, a group of NULLs, a NULL key and count(column), with the base's types and scales"""
        items = "count(*), count(amount), sum(amount), avg(amount), min(amount), sum(qty), avg(qty)"
        judge_both(f"SELECT {items} FROM visits WHERE country = 'b'")
        judge_both(f"SELECT {items} FROM visits WHERE device = 'tablet'")
        judge_both(f"SELECT country, ts::date, {items} FROM visits GROUP BY 1, 2")

    @checked
    def coarser():
        """averages, ratios, distinct counts and joins are weighted, or the rollup is passed over"""
        judge_both("SELECT avg(amount), sum(amount) / sum(qty), count(DISTINCT country) FROM visits")
        judge_both(
            "SELECT kind, avg(price), sum(amount), count(*) FROM visits LEFT JOIN products USING (product) GROUP BY 1"
        )
        for item in "sum(product)", "count(DISTINCT visitor)", "approx_count_distinct(visitor)", "median(amount)":
            judge_both(f"SELECT device, {item} FROM visits GROUP BY 1", "other")

    @checked
    def ragged():
        """months from a weekly rollup, and a range that begins inside a bucket"""
        monthly = "SELECT date_trunc('month', ts), sum(amount) FROM visits WHERE {} GROUP BY 1"
        assert judge_both(monthly.format("ts >= '2025-10-24' AND ts < '2025-11-02'"))["providers"].endswith(
            " 0 scanned"
        )
        ragged = monthly.format("ts > '2025-10-23 10:30' AND ts <= '2025-11-02'")
        assert explain(admin, ragged)["providers"].endswith(" 2 scanned")
        judge_both(ragged)
        judge_both(monthly.format("ts BETWEEN '2025-10-23 10:30' AND '2025-10-24 09:00'"), "other")

    @checked
    def zones():
        """days in Kolkata and a day of 25 hours, beside a rollup by hours of UTC and from one of their own"""
        declare("hourly", "visits", "sum(qty)", "date_trunc('hour', tz)")
        daily = "SELECT date_trunc('day', tz), sum(qty) FROM visits WHERE tz >= '2025-10-2{}' GROUP BY 1"
        judge(admin, daily.format(3), "rollup")
        for zone in "Asia/Kolkata", "Europe/Berlin":
            admin.execute(f"SET TimeZone = '{zone}'")
            judge(admin, "SELECT sum(qty) FROM visits WHERE tz >= '2025-10-26' AND tz < '2025-10-27'", "rollup")
            judge(admin, daily.format(3), "local")
            declare(zone.split("/")[1], "visits", "sum(qty)", "date_trunc('day', tz)")
            judge(admin, daily.format(4), "rollup")
        admin.execute("RESET TimeZone")

    @checked
    def clauses():
        """aggregates in ORDER BY and HAVING alone, keys that are not selected, and a window from before the range"""
        judge_both("SELECT country FROM visits GROUP BY 1 HAVING avg(qty) > 3 ORDER BY sum(amount) DESC, 1 LIMIT 3")
        judge_both("SELECT sum(qty) FROM visits GROUP BY device, product")
        judge_both(
            "SELECT * FROM (SELECT ts::date AS day, sum(sum(qty)) OVER (ORDER BY ts::date ROWS 3 PRECEDING) "
            "FROM visits GROUP BY 1) q WHERE day >= '2025-10-29'"
        )

    @checked
    def deletes():
        """rows that a delete file removes are gone from rollups and caches in the same flip"""
        os.makedirs(f"{folder}/ice")
        iceberg = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{folder}/ice"})
        iceberg["table"]("sales", iceberg["rows"](0, 900, days=3))
        admin.execute(f"CREATE CATALOG ice WITH (type = 'iceberg', uri = 'file://{folder}/ice')")
        admin.execute("CREATE DATASET sales FROM ice.ns.sales WITH (time_column = 'd', granularity = 'day')")
        admin.execute("REFRESH DATASET sales")
        declare("counts", "sales", "count(*)", "s")
        covered, uncovered = "SELECT count(*) FROM sales WHERE s IS NULL", "SELECT sum(id) FROM sales"
        equal([value(admin, covered), value(admin, uncovered)], [82, 404550])
        iceberg["delete_positions"]("sales", [11, 22])
        admin.execute("REFRESH DATASET sales")
        equal([value(admin, covered), value(admin, uncovered)], [80, 404517])
        wait_for_rollups(admin)
        judge(admin, "SELECT s, count(*) FROM sales GROUP BY 1", "rollup")

    @checked
    def failures():
        """an epoch whose rollup fails is READY without it, the base answers, and the reason is shown"""
        visits.write_days(f"{lake}/risky", [0])
        visits.create(admin, "risky", "risky", "time_column = 'ts', granularity = 'day', dialect = 'postgres'")
        declare("ratios", "risky", "sum(1000000 / (id - 1000005))", "device")
        visits.write_days(f"{lake}/risky", [1])
        admin.execute("REFRESH DATASET risky")
        wait_until(lambda: state("ratios") == "FAILED", "the failure")
        assert "fails on a row" in value(admin, "SELECT reason FROM leibrix.rollups WHERE name = 'ratios'")
        assert "FAILED" in judge(admin, "SELECT device, count(*) FROM risky GROUP BY 1", "local")["not rollup"]

    @checked
    def refusals():
        """what cannot be a rollup is refused with a hint, and leaves nothing"""
        for query in (
            "SELECT * FROM visits",
            "SELECT median(qty) FROM visits",
            "SELECT count(*) FROM risky",
            "SELECT count(*) FROM visits WHERE paid",
            "SELECT count(DISTINCT visitor) FROM visits",
            "SELECT count(*) FROM visits, products",
            "SELECT sum(1 / qty) FROM visits",
            "SELECT sum(random()) FROM visits",
            "SELECT device FROM visits GROUP BY 1 LIMIT 1",
        ):
            assert refusal(admin, f"CREATE ROLLUP refused ON visits AS {query}").diag.message_hint, query
        equal(state("refused"), None)
        equal(refusal(admin, "CREATE ROLLUP weekly ON visits AS SELECT count(*) FROM visits").sqlstate, "42710")
        equal(refusal(admin, "DROP ROLLUP refused").sqlstate, "42704")
        admin.execute("DROP ROLLUP IF EXISTS refused")
        admin.execute("DROP ROLLUP hourly")
        equal((state("hourly"), segments("hourly")), (None, []))

    @checked
    def merged_parts():
        """the files of many refreshes are merged"""
        declare("growing", "risky", "avg(amount)", "country")
        for day in range(2, 12):
            visits.write(f"{lake}/risky/{day}.parquet", visits.day_rows(day) + " LIMIT 100")
            admin.execute("REFRESH DATASET risky")
            wait_for_rollups(admin)
        assert len(segments("growing")) < 8
        judge(admin, "SELECT country, avg(amount) FROM risky GROUP BY 1", "rollup")

    @checked
    def stored_calls():
        """a rollup can hold a sum of x::numeric, and weeks that begin on Sunday in a zone"""
        with server.connect() as session:
            session.execute("SET sql_dialect = postgres; SET TimeZone = 'Europe/Berlin'")
            sql = "SELECT date_trunc('week', tz + interval '1 day'), sum(qty::numeric) FROM visits GROUP BY 1"
            session.execute("CREATE ROLLUP sundays ON visits AS " + sql)
            judge(session, sql, "rollup")
            session.execute("DROP ROLLUP sundays")

    declare("least", "visits", "min(visitor)", "paid")
    declare("greatest", "visits", "max(visitor)", "paid")

# A sound file with wrong numbers, a damaged file, and no source to ask.
shutil.copy(segments("greatest")[0], segments("least")[0])
os.truncate(segments("greatest")[0], 100)
kept = segments("weekly")
os.rename(lake, lake + ".away")

with Server(program, f"{folder}/server", audits=False) as server:
    admin = server.connect()

    @checked
    def restart():
        """rollups outlive kill -9, a damaged one is built again, and no route needs the source"""
        wait_until(lambda: state("weekly") == state("greatest") == state("least") == "READY", "the rollups")
        equal(segments("weekly"), kept)
        judge(admin, "SELECT device, sum(qty) FROM visits GROUP BY 1", "rollup")
        judge(admin, "SELECT paid, max(visitor) FROM visits GROUP BY 1", "rollup")

    @checked
    def quarantine():
        """a rollup that differs from the base is quarantined, with the results that it gave"""
        sql = "SELECT paid, min(visitor) FROM visits GROUP BY 1"
        admin.execute(sql)
        wait_until(lambda: state("least") == "QUARANTINED", "the check")
        judge(admin, sql, "local")


os.rename(lake + ".away", lake)

with Server(program, f"{folder}/server") as server:
    admin = server.connect()

    @checked
    def learning():
        """a rollup is chosen from the queries, serves other filters, and follows new epochs"""
        visits.create(admin, "learned")
        for country in "DE", "a", "ab":
            admin.execute(LEARNED.format(country))
        wait_until(lambda: explain(admin, LEARNED.format("c"))["route"] == "rollup", "an automatic rollup")
        visits.write_days(f"{lake}/visits", [12])
        admin.execute("REFRESH DATASET learned")
        wait_for_rollups(admin)
        assert judge(admin, LEARNED.format("c"), "rollup")["providers"].endswith(" 0 scanned")
        shown = (
            "SELECT bool_and(hits = 1 AND bytes > 0 AND saved_ms > 0) FROM leibrix.rollups WHERE dataset = 'learned'"
        )
        wait_until(lambda: value(admin, shown), "the saving is shown")


with Server(program, f"{folder}/server") as server:
    admin = server.connect()

    @checked
    def learned_restart():
        """an automatic rollup and a quarantine outlive a restart, and files go with their dataset"""
        wait_until(lambda: explain(admin, LEARNED.format("bc"))["route"] == "rollup", "the automatic rollup")
        wait_until(lambda: state("least") == "QUARANTINED", "the quarantine")
        folders = f"{folder}/server/data/rollups/*/*"
        before = len(glob.glob(folders))
        admin.execute("DROP DATASET learned")
        wait_until(lambda: len(glob.glob(folders)) == before - 1, "the files are deleted")


done()
