"""Trucks' readings and diagnostics, and queries of the kinds that the Time Series Benchmark Suite asks of them."""

from functools import partial

from ..workload import Draw, Table, Templates, Workload
from .series import SOURCES, Series, wave

SERIES = Series(hours=36)
DATE_BIN = """
    CREATE MACRO date_bin(width, t, origin) AS
    time_bucket(width::interval, t::timestamp, origin::timestamp)::timestamptz"""
templates = Templates()


def workload(scale: float) -> Workload:
    tags = f"""
        SELECT i::int AS id, CASE WHEN i % 50 > 0 THEN 'truck_' || i END AS name, 'fleet_' || i % 4 AS fleet,
            'driver_' || i % 7 AS driver, 'model_' || i % 3 AS model, (1500 + 500 * (i % 5))::double AS load_capacity,
            (12 + i % 8)::double AS nominal_fuel
        FROM range(1, {SOURCES + 1}) t(i)"""
    readings = f"""
        SELECT time, tags_id, 90 * {wave(1, 9000)} AS latitude, 180 * {wave(2, 7000)} AS longitude,
            greatest(0, floor(130 * {wave(3, 170)}) - 30) AS velocity, round(50 * {wave(4, 90)}, 1) AS fuel_consumption
        FROM {SERIES.reports(scale)}"""
    diagnostics = f"""
        SELECT time, tags_id, round({wave(5, 400)}, 2) AS fuel_state, floor(3500 * {wave(6, 2000)}) AS current_load,
            greatest(0, floor(9 * {wave(7, 130)}) - 4) AS status
        FROM {SERIES.reports(scale)}"""
    tables = [Table("tags", tags), Table("readings", readings), Table("diagnostics", diagnostics)]
    return Workload("iot", tables, templates, duckdb_macros=[DATE_BIN])


def binned(width: str, time: str = "time") -> str:
    return f"date_bin('{width}', {time}, TIMESTAMPTZ '2000-01-01 00:00:00+00')"


SLOT = binned("10 minutes")


def fleet(draw: Draw) -> str:
    return f"k.name IS NOT NULL AND k.fleet = 'fleet_{draw.randrange(4)}'"


def latest(draw: Draw, table: str, columns: str, where: str) -> str:
    return f"""
        SELECT k.name, k.driver, p.* FROM tags k JOIN LATERAL (SELECT {columns} FROM {table} s
            WHERE s.tags_id = k.id {SERIES.until(draw, "AND")} ORDER BY time DESC LIMIT 1) p ON true
        WHERE {where}"""


@templates.add
def last_place_5(draw: Draw) -> str:
    names = ", ".join(f"'truck_{number}'" for number in draw.sample(range(1, 50), 5))
    return latest(draw, "readings", "longitude, latitude", f"k.name IN ({names})")


@templates.add
def last_place_fleet(draw: Draw) -> str:
    return latest(draw, "readings", "longitude, latitude", fleet(draw))


@templates.add
def low_fuel(draw: Draw) -> str:
    return latest(draw, "diagnostics", "fuel_state", f"p.fuel_state < 0.1 AND {fleet(draw)}")


@templates.add
def high_load(draw: Draw) -> str:
    return latest(draw, "diagnostics", "current_load", f"p.current_load / k.load_capacity > 0.9 AND {fleet(draw)}")


@templates.add
def standing(draw: Draw) -> str:
    return f"""
        SELECT k.name, k.driver FROM tags k JOIN readings s ON s.tags_id = k.id
        WHERE {SERIES.window(draw, 1 / 6)} AND {fleet(draw)} GROUP BY 1, 2 HAVING avg(s.velocity) < 1"""


def moving(draw: Draw, hours: int, slots: int) -> str:
    return f"""
        SELECT k.name, k.driver FROM tags k JOIN LATERAL (
            SELECT {SLOT} AS slot, tags_id FROM readings WHERE {SERIES.window(draw, hours)}
            GROUP BY slot, tags_id HAVING avg(velocity) > 1 ORDER BY slot, tags_id) m ON m.tags_id = k.id
        WHERE {fleet(draw)} GROUP BY k.name, k.driver HAVING count(m.slot) > {slots}"""


templates["long_drive"] = partial(moving, hours=4, slots=18)
templates["long_day"] = partial(moving, hours=24, slots=60)


@templates.add
def fuel_by_fleet(draw: Draw) -> str:
    return f"""
        SELECT k.fleet, avg(s.fuel_consumption) AS used, avg(k.nominal_fuel) AS planned
        FROM tags k JOIN LATERAL (SELECT tags_id, fuel_consumption FROM readings s
            WHERE s.tags_id = k.id AND velocity > 1 {SERIES.until(draw, "AND")}) s ON true
        WHERE k.fleet IS NOT NULL AND k.nominal_fuel IS NOT NULL AND k.name IS NOT NULL GROUP BY k.fleet"""


@templates.add
def hours_a_day(draw: Draw) -> str:
    return f"""
        WITH slots AS (SELECT {SLOT} AS slot, tags_id FROM readings {SERIES.until(draw)}
                GROUP BY tags_id, slot HAVING avg(velocity) > 1),
            days AS (SELECT {binned("24 hours", "slot")} AS d, tags_id, count(*) / 6 AS hours FROM slots
                GROUP BY d, tags_id)
        SELECT k.fleet, k.name, k.driver, avg(days.hours) FROM days JOIN tags k ON k.id = days.tags_id
        GROUP BY 1, 2, 3"""


@templates.add
def drive_length(draw: Draw) -> str:
    return f"""
        WITH slots AS (SELECT tags_id, {SLOT} AS slot, avg(velocity) > 5 AS drives FROM readings {SERIES.until(draw)}
                GROUP BY tags_id, slot ORDER BY tags_id, slot),
            turns AS (SELECT tags_id, slot, lead(slot) OVER (PARTITION BY tags_id ORDER BY slot) AS next_slot, drives
                FROM (SELECT *, lag(drives) OVER (PARTITION BY tags_id ORDER BY slot) AS drove FROM slots) x
                WHERE drives <> drove)
        SELECT k.name, {binned("24 hours", "slot")} AS d, avg(age(next_slot, slot))
        FROM tags k JOIN turns ON turns.tags_id = k.id WHERE k.name IS NOT NULL AND drives
        GROUP BY 1, 2 ORDER BY 1, 2"""


@templates.add
def load_by_model(draw: Draw) -> str:
    return f"""
        SELECT k.fleet, k.model, k.load_capacity, avg(m.mean / k.load_capacity) FROM tags k
        JOIN (SELECT tags_id, avg(current_load) AS mean FROM diagnostics {SERIES.until(draw)} GROUP BY tags_id) m
            ON m.tags_id = k.id
        WHERE k.name IS NOT NULL GROUP BY 1, 2, 3"""


@templates.add
def activity(draw: Draw) -> str:
    return f"""
        SELECT k.fleet, k.model, a.d, sum(a.n) / 144.0 FROM tags k JOIN (
            SELECT {binned("24 hours")} AS d, {SLOT} AS slot, tags_id, count(*) AS n
            FROM diagnostics {SERIES.until(draw)} GROUP BY d, slot, tags_id HAVING avg(status) < 1) a
            ON a.tags_id = k.id
        WHERE k.name IS NOT NULL GROUP BY 1, 2, 3 ORDER BY 3"""


@templates.add
def breakdowns(draw: Draw) -> str:
    return f"""
        WITH slots AS (SELECT {SLOT} AS slot, tags_id, count(*) FILTER (WHERE status = 0) * 2 >= count(*) AS down
                FROM diagnostics {SERIES.until(draw)} GROUP BY slot, tags_id),
            pairs AS (SELECT tags_id, down, lead(down) OVER (PARTITION BY tags_id ORDER BY slot) AS down_next
                FROM slots)
        SELECT k.model, count(*) FROM tags k JOIN pairs ON pairs.tags_id = k.id
        WHERE k.name IS NOT NULL AND NOT down AND down_next GROUP BY 1"""
