"""An Arrow Flight SQL server over DuckDB: the part of the protocol that runs a query, behind a name and a password.

  flight_sql.py DATABASE PORT      prints the port it has when it listens; reads SQL to run from its input, and answers each line with "ok"
"""
import base64
import sys
import threading

import duckdb
import pyarrow.flight as flight

database = duckdb.connect(sys.argv[1])
USER, PASSWORD = "reader", "secret"


def fields(data):
    """The fields of a protobuf message that have bytes or text, by number."""
    found, at = {}, 0

    def number():
        nonlocal at
        value = shift = 0
        while True:
            byte = data[at]
            at += 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    while at < len(data):
        key = number()
        if key & 7 == 2:
            size = number()
            found[key >> 3] = data[at:at + size]
            at += size
        else:
            number()
    return found


def message(number, data):
    size, head = len(data), bytes([number << 3 | 2])
    while size > 127:
        head, size = head + bytes([size & 127 | 128]), size >> 7
    return head + bytes([size]) + data


class Login(flight.ServerMiddlewareFactory):
    def start_call(self, info, headers):
        kind, _, text = (headers.get("authorization") or [""])[0].partition(" ")
        if kind == "Bearer" and text == "token":
            return None
        if kind != "Basic" or base64.b64decode(text + "==").decode() != f"{USER}:{PASSWORD}":
            raise flight.FlightUnauthenticatedError("the name or the password is wrong")
        return Token()


class Token(flight.ServerMiddleware):
    def sending_headers(self):
        return {"authorization": "Bearer token"}


class Nobody(flight.ServerAuthHandler):
    """Names and passwords come in headers."""

    def authenticate(self, outgoing, incoming):
        pass

    def is_valid(self, token):
        return ""


class Server(flight.FlightServerBase):
    def __init__(self, port):
        super().__init__(f"grpc://127.0.0.1:{port}", auth_handler=Nobody(), middleware={"login": Login()})

    def get_flight_info(self, context, descriptor):
        command = fields(descriptor.command)
        if not command[1].endswith(b".CommandStatementQuery"):
            raise flight.FlightServerError(f"{command[1]} is not known here")
        query = fields(command[2])[1].replace(b"`", b'"')  # StarRocks quotes names as MySQL does.
        try:
            schema = database.cursor().execute(query.decode()).to_arrow_reader(1).schema
        except duckdb.Error as error:
            raise flight.FlightServerError(str(error)) from None
        ticket = message(1, b"type.googleapis.com/arrow.flight.protocol.sql.TicketStatementQuery") + message(2, message(1, query))
        return flight.FlightInfo(schema, descriptor, [flight.FlightEndpoint(ticket, [])], -1, -1)

    def do_get(self, context, ticket):
        query = fields(fields(ticket.ticket)[2])[1].decode()
        return flight.RecordBatchStream(database.cursor().execute(query).to_arrow_reader(1000))


server = Server(int(sys.argv[2]))
print(server.port, flush=True)
threading.Thread(target=server.serve, daemon=True).start()
for line in sys.stdin:
    database.execute(line)
    print("ok", flush=True)
