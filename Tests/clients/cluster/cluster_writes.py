"""Inserts into table ledger through a cluster's gateways until a file appears, and ten rows more; then looks for every row that was acknowledged.

usage: cluster_writes.py FILE PORT..

Ends with 0 when none is lost and none is there twice.
"""
import collections
import os
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import psycopg

enough, ports = sys.argv[1], sys.argv[2:]
end = time.monotonic() + 240
acknowledged, failed = [], []


def connect(port):
    return psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname=leibrix", autocommit=True)


def write(port):
    connection, left = None, 10
    while left and time.monotonic() < end:
        row = uuid.uuid4().hex
        try:
            connection = connection or connect(port)
            connection.execute("INSERT INTO ledger VALUES (%s)", [row])
            acknowledged.append(row)
            left -= os.path.exists(enough)
        except psycopg.Error as error:
            connection = None
            failed.append(str(error).splitlines()[0])
        time.sleep(0.02)
    return left == 0


went_on = all(list(ThreadPoolExecutor(len(ports) * 2).map(write, ports * 2)))
found = collections.Counter(row for row, in connect(ports[0]).execute("TABLE ledger"))
lost, twice = sum(row not in found for row in acknowledged), sum(count > 1 for count in found.values())
print(f"{len(acknowledged)} acknowledged, {lost} lost, {twice} twice, {len(failed)} failed {failed[:1] or ''}")
sys.exit(0 if went_on and not lost and not twice else 1)
