"""Brokers with faults that the tests' Kafka cannot stage."""
import contextlib
import ctypes
import glob
import socketserver
import struct
import threading

from peers import PACKAGES

# isort: split
from confluent_kafka import Producer

UNKNOWN_TOPIC, TOPIC_AUTHORIZATION_FAILED = 3, 29
SASL_HANDSHAKE, API_VERSIONS, TXN_OFFSET_COMMIT, SASL_AUTHENTICATE = 17, 18, 28, 36


class FaultyCluster:
    """librdkafka's mock cluster, with one broker and one topic."""

    def __init__(self, topic, partitions):
        self.library = ctypes.CDLL(glob.glob(f"{PACKAGES}/confluent_kafka.libs/librdkafka*")[0])
        self.topic = topic.encode()
        configuration = self.handle("conf_new")
        self.library.rd_kafka_conf_set(configuration, b"log_level", b"0", None, 0)
        self.client = self.handle("new", 0, configuration, None, 0)
        self.cluster = self.handle("mock_cluster_new", self.client, 1)
        self.address = ctypes.string_at(self.handle("mock_cluster_bootstraps", self.cluster)).decode()
        self.library.rd_kafka_mock_topic_create(self.cluster, self.topic, partitions, 1)

    def handle(self, name, *arguments):
        function = getattr(self.library, f"rd_kafka_{name}")
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.library.rd_kafka_mock_cluster_destroy(self.cluster)
        self.library.rd_kafka_destroy(self.client)

    def produce(self, partition, value):
        producer = Producer({"bootstrap.servers": self.address, "log_level": 0})
        producer.produce(self.topic.decode(), value, partition=partition)
        assert producer.flush(30) == 0

    def set_unknown(self, is_unknown):
        self.library.rd_kafka_mock_topic_set_error(self.cluster, self.topic, UNKNOWN_TOPIC if is_unknown else 0)

    def set_leader(self, partition, broker):
        self.library.rd_kafka_mock_partition_set_leader(self.cluster, self.topic, partition, broker)

    def deny_next_offset_commit(self):
        errors = (ctypes.c_int * 1)(TOPIC_AUTHORIZATION_FAILED)
        self.library.rd_kafka_mock_push_request_errors_array(
            self.cluster, TXN_OFFSET_COMMIT, ctypes.c_size_t(1), errors)


@contextlib.contextmanager
def scram_messages(nonce):
    """A broker that goes as far as the client's last message of SCRAM. Yields its address, and the messages."""
    messages = []

    def answer(key, version, body):
        if key == API_VERSIONS:
            ranges = [(SASL_HANDSHAKE, 0, 1), (API_VERSIONS, 0, 0), (SASL_AUTHENTICATE, 0, 0)]
            unsupported = 35 if version else 0
            return struct.pack(">hi", unsupported, len(ranges)) + b"".join(struct.pack(">hhh", *r) for r in ranges)
        if key == SASL_HANDSHAKE:
            return struct.pack(">hih", 0, 1, 13) + b"SCRAM-SHA-256"
        messages.append(body[4:].decode())
        if not messages[-1].startswith("n,,"):
            return None
        challenge = f"r={messages[-1].partition(',r=')[2]}{nonce},s=c2FsdA==,i=4096".encode()
        return struct.pack(">hhi", 0, -1, len(challenge)) + challenge

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            while size := self.rfile.read(4):
                request = self.rfile.read(int.from_bytes(size, "big"))
                key, version, number, name_size = struct.unpack(">hhih", request[:10])
                if not (body := answer(key, version, request[10 + name_size:])):
                    return
                self.wfile.write(struct.pack(">ii", len(body) + 4, number) + body)

    with socketserver.TCPServer(("127.0.0.1", 0), Handler) as broker:
        threading.Thread(target=broker.serve_forever, daemon=True).start()
        try:
            yield f"127.0.0.1:{broker.server_address[1]}", messages
        finally:
            broker.shutdown()
