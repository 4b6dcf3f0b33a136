"""The ways to send one statement: three protocols, two users, literals or parameters, and a session's settings."""

import contextlib
import json
import re
from dataclasses import dataclass
from decimal import Decimal

from lakes import psycopg, root
from own_cluster import get

# lakes finds the package.
from adbc_driver_manager import dbapi

PROTOCOLS = ["postgres", "flight", "http"]
FLIGHT_STATUSES = {"PermissionDenied": "42501", "Unimplemented": "0A000"}
# A compared literal with its type, or any other text, inside which nothing is replaced.
LITERAL = re.compile(r"(?<=[ <>][<>=] )(?:(TIMESTAMPTZ|TIMESTAMP|DATE) )?('[^']*'(?!')|\d+(?![\w.]))|'[^']*'")


@dataclass(frozen=True)
class Way:
    protocol: str = "postgres"
    user: str = "admin"
    has_parameters: bool = False
    schema: str = "public"
    zone: str = "UTC"
    b: int = 0
    reference_mode: str = "off"

    @property
    def settings(self):
        own = {"search_path": self.schema, "TimeZone": self.zone, "app.b": str(self.b)}
        return own | {"reference_mode": self.reference_mode}


class Refusal(Exception):
    def __init__(self, sqlstate, message):
        super().__init__(f"{sqlstate} {message}")
        self.sqlstate = sqlstate


def with_parameters(sql):
    """Equal literals become one parameter, so that an expression still matches its GROUP BY."""
    numbers, values = {}, []

    def parameter(match):
        kind, text = match.groups()
        if text is None:
            return match[0]
        if match[0] not in numbers:
            values.append(text[1:-1] if text.startswith("'") else int(text))
            numbers[match[0]] = len(values)
        return f"${numbers[match[0]]}" + (f"::{kind}" if kind else "")

    return LITERAL.sub(parameter, sql), values


class Sessions(contextlib.ExitStack):
    """One for each protocol and user, which stays open as in a pool."""

    def __init__(self, ports):
        super().__init__()
        self.ports, self.connections = ports, {}

    def connect(self, way):
        if way.protocol == "postgres":
            address = f"host=127.0.0.1 port={self.ports['pg']} dbname=leibrix user={way.user} password=p"
            return psycopg.connect(address, autocommit=True, cursor_factory=psycopg.RawCursor, prepare_threshold=1)
        options = {"uri": f"grpc://127.0.0.1:{self.ports['flight']}"}
        options |= {} if way.user == "admin" else {"username": way.user, "password": "p"}
        driver = f"{root}/.deps/duckdb/extensions/libadbc_driver_flightsql.so"
        return dbapi.connect(driver=driver, db_kwargs=options, autocommit=True)

    def session(self, way):
        if (way.protocol, way.user) not in self.connections:
            self.connections[way.protocol, way.user] = self.enter_context(self.connect(way)), {}
        connection, settings = self.connections[way.protocol, way.user]
        # Answers are compared to the last digit, which Arrow's decimal would round.
        wanted = way.settings | ({"flight_numeric": "text"} if way.protocol == "flight" else {})
        for name, value in sorted(wanted.items() - settings.items()):
            with connection.cursor() as cursor:
                cursor.execute(f"SET {name} = '{value}'")
            settings[name] = value
        return connection

    def rows(self, way, sql, parameters=()):
        if way.protocol == "http":
            body = {"sql": sql, "params": parameters, "settings": way.settings}
            status, text = get(self.ports["http"], "/query", None if way.user == "admin" else f"{way.user}:p", body)
            answer = json.loads(text, parse_float=Decimal)
            if status != 200:
                raise Refusal(answer["sqlstate"], answer["error"])
            return answer["rows"]
        try:
            with self.session(way).cursor() as cursor:
                cursor.execute(sql, tuple(parameters) or None)
                return cursor.fetchall()
        except psycopg.Error as error:
            raise Refusal(error.sqlstate, error) from error
        except (dbapi.Error, OSError) as error:
            states = [state for status, state in FLIGHT_STATUSES.items() if f"({status};" in str(error)]
            raise Refusal(states[0] if states else None, error) from error
