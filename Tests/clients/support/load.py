"""Keeps a server busy, and watches it without taking one of its threads."""

import contextlib
import itertools
import re
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from waiting import wait_until


def value(session, sql):
    return session.execute(sql).fetchone()[0]


def metric(server, name, label=""):
    """The sum of its series, or of those whose labels contain `label`."""
    text = urllib.request.urlopen(f"http://127.0.0.1:{server.http_port}/metrics").read().decode()
    series = re.findall(rf"^leibrix_{name}(\{{.*\}})? (\S+)$", text, re.MULTILINE)
    assert series, f"no metric {name}"
    return sum(float(number) for labels, number in series if label in labels)


def seconds(session, sql):
    began = time.perf_counter()
    session.execute(sql)
    return time.perf_counter() - began


@contextlib.contextmanager
def readers(server, count, template):
    """Clients that run the template without a pause, each time with another number. Yields the list of their times."""
    stop, numbers, times = threading.Event(), itertools.count(), []

    def read():
        with server.connect() as session:
            while not stop.is_set():
                times.append(seconds(session, template.format(next(numbers))))

    with ThreadPoolExecutor(count) as pool:
        clients = [pool.submit(read) for _ in range(count)]
        try:
            wait_until(lambda: len(times) >= count, "the readers run")
            yield times
        finally:
            stop.set()
    for client in clients:
        client.result()
