"""What the tests of sharded sources share: a broker's topics, and statements that outlast a move of the home."""
import json

import own_cluster
import psycopg
from check import equal
from peers import Broker, eventually

# isort: split
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic


class Topics(Broker):
    def __init__(self):
        super().__init__()
        self.settings = {"bootstrap.servers": self.address, "log_level": 0}
        self.producer = Producer({**self.settings, "partitioner": "murmur2_random"})

    def create(self, name, partitions=1):
        """Returns the options that name the topic."""
        admin = AdminClient(self.settings)
        admin.create_topics([NewTopic(name, partitions, 1)])[name].result()
        return f"brokers = '{self.address}', topic = '{name}'"

    def produce(self, name, rows, key=lambda row: str(row["who"]), **more):
        for row in rows:
            self.producer.produce(name, json.dumps(row), key(row), **more)
        equal(self.producer.flush(60), 0)

    def committed(self, name):
        """The sorted rows that a read_committed consumer gets."""
        options = {"group.id": "judge", "enable.partition.eof": True, "fetch.wait.max.ms": 10}
        consumer = Consumer({**self.settings, **options, "isolation.level": "read_committed"})
        left = set(consumer.list_topics(name).topics[name].partitions)
        consumer.assign([TopicPartition(name, partition, 0) for partition in left])
        rows = []
        while left:
            message = consumer.poll(30)
            if message.error():
                left.discard(message.partition())
            else:
                rows.append(tuple(json.loads(message.value()).values()))
        consumer.close()
        return sorted(rows)


class Client:
    def __init__(self, cluster, user="admin"):
        self.cluster, self.user, self.connection = cluster, user, None

    def execute(self, sql):
        if not self.connection or self.connection.closed:
            self.connection = self.cluster.connect(self.user)
        return self.connection.execute(sql)

    def rows(self, sql):
        """Sorted; the error's text while the home is away."""
        try:
            return sorted(self.execute(sql).fetchall(), key=repr)
        except psycopg.Error as error:
            return str(error)

    def expect(self, sql, rows, seconds=90):
        eventually(lambda: self.rows(sql), sorted(rows, key=repr), seconds, pause=0.25)

    def refuses(self, sql, *words):
        error = own_cluster.failure(self.execute, sql)
        assert error and all(word in str(error) for word in words), f"{sql}: {error}"

    def is_balanced(self, source, tasks, workers):
        """Waits until the tasks run on these workers alone, evenly, each with a standby among them."""
        names = ", ".join(f"'{worker.name}'" for worker in workers)
        self.expect(
            f"""SELECT count(*), sum(n), max(n) - min(n) <= 1 FROM (
                SELECT count(*) AS n FROM leibrix.stream_tasks WHERE source = '{source}' AND placement = 'serving'
                AND state <> 'DEGRADED' AND worker IN ({names}) AND standby IN ({names}) GROUP BY worker)""",
            [(len(workers), tasks, True)], seconds=180)
