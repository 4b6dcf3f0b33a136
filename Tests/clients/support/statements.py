"""A connection for checks that compare rows and SQLSTATEs. The server's port is the script's first argument."""
import sys

import psycopg
from check import equal


class Client:
    def __init__(self, user="admin"):
        self.connection = psycopg.connect(
            host="127.0.0.1", port=sys.argv[1], user=user, password="p", dbname="leibrix", autocommit=True,
            prepare_threshold=None,
        )
        self.run = self.connection.execute

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.connection.close()

    def column(self, sql, parameters=None):
        return [row[0] for row in self.run(sql, parameters)]

    def gives(self, sql, *rows, parameters=None):
        """A row of one column is given as its value."""
        got = [row if len(row) > 1 else row[0] for row in self.run(sql, parameters)]
        equal((sql[:200], got), (sql[:200], list(rows)))

    def refuses(self, sql, *states, parameters=None):
        try:
            self.run(sql, parameters)
        except psycopg.Error as error:
            assert error.sqlstate in states, f"{sql[:200]}: {error.sqlstate} {str(error)[:200]}"
        else:
            raise AssertionError(f"accepted: {sql[:200]}")
