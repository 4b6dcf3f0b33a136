"""What the scripts about streams share."""
from answers import rows
from waiting import until_equal


def run(connection, script):
    """Statements that end in a semicolon and a newline, each on its own."""
    for statement in filter(str.strip, script.split(";\n")):
        connection.execute(statement)


def until(connection, sql, wanted):
    until_equal(lambda: rows(connection, sql), wanted, 120)


def notices(server, sql):
    found = []
    with server.connect() as connection:
        connection.add_notice_handler(lambda notice: found.append(f"{notice.severity}: {notice.message_primary}"))
        connection.execute(sql)
    return found
