"""What the scripts about streams share."""
import time

from check import equal


def rows(connection, sql):
    return connection.execute(sql).fetchall()


def run(connection, script):
    """Statements that end in a semicolon and a newline, each on its own."""
    for statement in filter(str.strip, script.split(";\n")):
        connection.execute(statement)


def until(connection, sql, wanted):
    deadline = time.monotonic() + 120
    while rows(connection, sql) != wanted and time.monotonic() < deadline:
        time.sleep(0.1)
    equal(rows(connection, sql), wanted)


def notices(server, sql):
    found = []
    with server.connect() as connection:
        connection.add_notice_handler(lambda notice: found.append(f"{notice.severity}: {notice.message_primary}"))
        connection.execute(sql)
    return found
