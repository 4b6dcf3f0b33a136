"""Asks a cluster's gateways one question for some seconds, from several clients at once, and holds every answer to the first.

usage: cluster_load.py SECONDS CLIENTS QUERY PORT..

Prints how many answers were right, wrong and failed; ends with 0 when all were right.
"""
import sys
import threading
import time

import psycopg

seconds, clients, query, ports = float(sys.argv[1]), int(sys.argv[2]), sys.argv[3], sys.argv[4:]
end = time.monotonic() + seconds
lock = threading.Lock()
right, wrong, failed, longest = 0, [], [], 0.0


def connect(port):
    return psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname=leibrix", autocommit=True)


wanted = connect(ports[0]).execute(query).fetchall()


def ask(number):
    global right, longest
    connection = None
    while time.monotonic() < end:
        begun = time.monotonic()
        try:
            connection = connection or connect(ports[number % len(ports)])
            rows = connection.execute(query).fetchall()
            with lock:
                right += rows == wanted
                wrong.extend([rows] if rows != wanted else [])
        except psycopg.Error as error:
            connection = None
            failed.append(str(error).splitlines()[0])
        longest = max(longest, time.monotonic() - begun)
        time.sleep(0.02)


threads = [threading.Thread(target=ask, args=(number,)) for number in range(clients)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print(f"{right} right, {len(wrong)} wrong, {len(failed)} failed, longest {longest:.1f} s {(wrong + failed)[:1] or ''}")
sys.exit(0 if right and not wrong and not failed else 1)
