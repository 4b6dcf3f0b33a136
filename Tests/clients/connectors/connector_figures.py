"""Connectors beside their peers. TEST_SCALE=0.01 is a dry run.

usage: connector_figures.py LEIBRIX FOLDER [kafka|mirror]
"""
import os
import subprocess
import time

from check import done
from peers import Broker, Leibrix, Postgres, checked, eventually, running

# isort: split
import psycopg

SCALE = float(os.environ.get("TEST_SCALE", "1"))


def seconds_until(read, wanted):
    start = time.monotonic()
    eventually(read, wanted, seconds=900, pause=0.01)
    return time.monotonic() - start


def peak_megabytes():
    with open(f"/proc/{server.process.pid}/status") as status:
        return next(int(line.split()[1]) >> 10 for line in status if line.startswith("VmHWM"))


def read_backlog(broker, count):
    kcat = ["kcat", "-q", "-b", broker.address, "-t", f"t{count}"]
    records = "".join(f'{{"k":{n % 100},"price":{n % 997}.5,"ts":{n}}}\n' for n in range(count))
    subprocess.run([*kcat, "-P"], input=records.encode(), check=True)
    start = time.monotonic()
    unthrottled = ["-X", "queued.min.messages=10000000", "-X", "queued.max.messages.kbytes=1000000"]
    subprocess.run([*kcat, *unthrottled, "-C", "-c", str(count)], stdout=subprocess.DEVNULL, check=True)
    raw, before = time.monotonic() - start, server.processor_seconds()
    server.run(f"""CREATE SOURCE s (k int, price double, ts bigint, WATERMARK FOR ts)
          FROM KAFKA (brokers = '{broker.address}', topic = 't{count}', wait_for_readers = 1);
        CREATE MATERIALIZED VIEW v AS SELECT k, sum(price) FROM s GROUP BY k, tumble(ts, INTERVAL '1 minute')""")
    own = seconds_until(lambda: server.rows("SELECT rows FROM leibrix.sources"), [(count,)])
    print(f"     {count} records: {count / own:.0f} a second, {raw / own:.2f} of kcat's rate, "
          f"{(server.processor_seconds() - before) / count * 1e6:.2f} us of CPU each, peak {peak_megabytes()} MB")
    server.execute("DROP SOURCE s CASCADE")


with running:
    server = Leibrix()

    @checked
    def kafka():
        """Kafka JSON into a windowed view, at one and at ten times the backlog"""
        broker = Broker()
        for count in 500_000, 5_000_000:
            read_backlog(broker, int(count * SCALE))

    @checked
    def mirror():
        """mirrors of pgbench: catching up beside PostgreSQL's subscriber, and lag at 1,000 transactions a second"""
        source, subscriber = Postgres(), Postgres()
        pgbench, count = f"{Postgres.BIN}/pgbench", int(50_000 * SCALE)
        history = "SELECT count(*) FROM pgbench_history"
        for peer in source, subscriber:
            subprocess.run([pgbench, "-i", peer.uri], check=True, capture_output=True)
        source.execute("ALTER TABLE pgbench_history REPLICA IDENTITY FULL; CREATE PUBLICATION p FOR ALL TABLES")
        subscriber.execute(f"""CREATE SUBSCRIPTION s CONNECTION '{source.uri}' PUBLICATION p
            WITH (copy_data = false, enabled = false)""")
        server.execute(f"CREATE CATALOG c WITH (type = 'postgres', {source.options})")
        for table in "accounts", "branches", "tellers", "history":
            server.execute(f"CREATE MIRROR pgbench_{table} FROM c.pgbench_{table}")
        server.execute("CHECKPOINT")
        server.__exit__()
        subprocess.run([pgbench, "-n", "-t", str(count), source.uri], check=True, capture_output=True)
        subscriber.execute("ALTER SUBSCRIPTION s ENABLE")
        rates = {}
        for name, peer in ("PostgreSQL", subscriber), ("Leibrix", server):
            if peer is server:
                subscriber.execute("DROP SUBSCRIPTION s")
                server.restart()
            eventually(lambda: peer.rows(history) > [(0,)], pause=0.01)
            left = count - peer.rows(history)[0][0]
            rates[name] = round(left / seconds_until(lambda: peer.rows(history), [(count,)]))
        print("     transactions a second while catching up:", rates)
        lags = []
        load = [pgbench, "-n", "-R", "1000", "-T", str(max(1, int(20 * SCALE))), source.uri]
        with subprocess.Popen(load, stdout=subprocess.DEVNULL) as process, psycopg.connect(source.uri) as marker:
            while process.poll() is None:
                marker.execute(f"INSERT INTO pgbench_tellers (tid) VALUES (-{len(lags)})")
                marker.commit()
                query = f"SELECT 1 FROM pgbench_tellers WHERE tid = -{len(lags)}"
                lags.append(seconds_until(lambda: server.rows(query), [(1,)]))
        print(f"     p99 lag {sorted(lags)[len(lags) * 99 // 100] * 1000:.0f} ms ({len(lags)} samples, 10 ms steps)")

done()
