"""Pushes sensor readings, prints the alerts that follow, and queries a view that is always current.

  pip install dist/leibrix-*.whl && python sensors.py
"""

import leibrix
import pyarrow as pa

with leibrix.open() as db:
    db.execute("""
        CREATE SOURCE readings (sensor VARCHAR, celsius DOUBLE);
        CREATE STREAM alerts AS SELECT sensor, celsius FROM readings WHERE celsius > 80;
        CREATE MATERIALIZED VIEW means AS SELECT sensor, avg(celsius) AS mean FROM readings GROUP BY sensor
    """)
    with db.subscribe("alerts") as alerts:
        # A pandas or polars DataFrame works here too.
        db.push("readings", pa.table({"sensor": ["boiler", "hall", "boiler"], "celsius": [70.0, 21.5, 95.0]}))
        for alert in next(alerts).to_dicts():
            print(f"alert: {alert['sensor']} at {alert['celsius']}")
    print(db.query("SELECT sensor, mean FROM means WHERE mean > $1 ORDER BY sensor", 20).to_tuples())
