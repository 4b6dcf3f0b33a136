"""The recipe of docs/guides/history.md, taken from that page. usage: history.py LEIBRIX FOLDER [CHECK...]"""
import contextlib
import json
import random
import re
from pathlib import Path

from check import done, equal
from peers import FOLDER, KILLS, Broker, Leibrix, checked, eventually, repeating, running

# isort: split
import psycopg
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

PAGE = (Path(__file__).parents[3] / "docs/guides/history.md").read_text()
PARTITIONS = 3
# Seconds. Loads have a low priority, so a refresh takes long on a busy machine.
PATIENCE = 300
TAIL = "SELECT count(*) FROM clicks_tail"
REASON = "SELECT coalesce(reason, '') FROM leibrix.datasets"
sent = [0] * PARTITIONS


def send(batch):
    """Ten events for each partition, numbered from 1 in it. Every seventh is days late."""
    for partition in range(PARTITIONS):
        for _ in range(10):
            sent[partition] += 1
            day = 20 if sent[partition] % 7 else 1 + batch % 4
            event = {"id": sent[partition], "page": str(partition), "ts": f"2026-03-{day:02} 12:00:00"}
            producer.produce("clicks", json.dumps(event), partition=partition)
    equal(producer.flush(30), 0)


def shown(connection=None):
    """The events of each partition in the view. They must be its first ones, each once."""
    query = "SELECT page, count(*), count(DISTINCT id), max(id) FROM clicks GROUP BY 1 ORDER BY 1"
    counts = [0] * PARTITIONS
    for page, count, distinct, last in (connection or server).execute(query).fetchall():
        equal((count, distinct), (last, last))
        counts[int(page)] = count
    return counts


def history():
    return server.rows("SELECT count(*) FROM clicks_history")[0][0]


def settle():
    eventually(lambda: (shown(), history(), server.rows(TAIL)), (sent, sum(sent), [(0,)]), PATIENCE)


with running:
    broker, server = Broker(), Leibrix()
    settings = {"bootstrap.servers": broker.address, "log_level": 0}
    admin, producer = AdminClient(settings), Producer(settings)
    admin.create_topics([NewTopic("clicks", PARTITIONS, 1)])["clicks"].result()
    recipe = re.search(r"```sql\n(.*?)```", PAGE, re.S)[1].strip()
    for old, new in ("kafka:9092", broker.address), ("/data/lake", f"{FOLDER}/lake"), ("'10s'", "'1s'"):
        recipe = recipe.replace(old, new)
    server.run(recipe)

    @checked
    def kills():
        """every answer has each event once, late ones too, through kill -9"""
        equal(shown(), sent)
        known = shown()

        def watch(condition):
            """Answers never go back."""
            nonlocal known
            now = shown()
            assert all(new >= old for new, old in zip(now, known)), f"{now} after {known}"
            known = now
            return condition()

        # The broker sends a whole partition in one response, so the topic stays small.
        with repeating(lambda number: number % 5 or send(number)):
            for kill in range(KILLS + 1):
                before, queries = history(), iter(range(random.randrange(15), -1, -1))
                eventually(lambda before=before: watch(lambda: history() > before), seconds=PATIENCE)
                eventually(lambda queries=queries: watch(lambda: next(queries) == 0), pause=0.05)
                if kill % 2 and KILLS > 1:
                    # The sink may reach the fault before the server is ready.
                    with contextlib.suppress(AssertionError, psycopg.OperationalError):
                        server.restart(["sink-prepared", "sink-decided"][kill % 4 // 2])
                    equal(server.process.wait(PATIENCE), 137)
                server.restart()
        settle()
        equal(server.rows(REASON), [("",)])

    @checked
    def behind():
        """the tail keeps what the dataset does not serve, and a block keeps its answer while the tail is trimmed"""
        server.execute("ALTER SINK clicks_to_lake PAUSE")
        send(0)
        eventually(lambda: (shown(), server.rows(TAIL)), (sent, [(10 * PARTITIONS,)]))
        block = server.connect()
        block.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM clicks_history")
        server.execute("ALTER SINK clicks_to_lake RESUME")
        settle()
        equal(shown(block), sent)
        block.execute("COMMIT")

    @checked
    def boundary():
        """the boundary is a constant in the plan, and follows the dataset in a prepared statement"""
        plan = str(server.rows("EXPLAIN SELECT id FROM clicks"))
        equal(plan.count("clicks_history"), 1)
        server.execute("ALTER DATASET clicks_history SET (tail = NULL)")
        server.execute("PREPARE total AS SELECT count(*) FROM clicks")
        equal(server.rows("EXECUTE total"), [(sum(sent),)])
        send(1)
        eventually(lambda: (history(), server.rows(TAIL)), (sum(sent), [(10 * PARTITIONS,)]), PATIENCE)
        equal(server.rows("EXECUTE total"), [(sum(sent),)])

    @checked
    def refusals():
        """a wrong tail is refused, and a row that the dataset lacks is kept and reported"""
        server.execute("CREATE TABLE plain (n int)")
        for options, words in [("tail = 'none'", "does not exist"), ("tail = 'plain'", "_topic_offset"),
                               ("tail = 'clicks_tail', fallback = true", "fallback = false")]:
            server.refuses(f"ALTER DATASET clicks_history SET ({options})", words)
        server.run("INSERT INTO clicks_tail VALUES (0, '0', NULL, -5);\n"
                   "ALTER DATASET clicks_history SET (tail = 'public.clicks_tail')")
        eventually(lambda: "1 rows of clicks_tail" in server.rows(REASON)[0][0])
        equal(server.rows("SELECT _topic_offset FROM clicks_tail"), [(-5,)])
        assert "tail = 'public.clicks_tail'" in server.rows("SHOW CREATE DATASET clicks_history")[0][1]

done()
