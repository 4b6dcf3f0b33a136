"""Reads a result in pieces through a named portal, as JDBC does with a fetch size. libpq cannot do that."""

import os
import socket
import struct


def message(kind, body=b""):
    return kind + struct.pack("!i", len(body) + 4) + body


class Portal:
    """A query in the transaction block of a psycopg connection, which may run other statements between two reads."""

    def __init__(self, session, sql, name=b"page"):
        self.name, self.socket = name + b"\0", socket.socket(fileno=os.dup(session.fileno()))
        self.unsent = message(b"P", b"\0" + sql.encode() + b"\0\0\0") + message(b"B", self.name + b"\0" * 7)

    def request(self, rows):
        self.socket.settimeout(120)
        self.socket.sendall(self.unsent + message(b"E", self.name + struct.pack("!i", rows)) + message(b"S"))
        self.unsent = b""

    def answer(self):
        """The number of rows, or the SQLSTATE of the error."""
        rows, state, kind = 0, None, None
        with self.socket.makefile("rb") as stream:
            while kind != b"Z":
                kind, length = struct.unpack("!ci", stream.read(5))
                body = stream.read(length - 4)
                rows += kind == b"D"
                if kind == b"E":
                    state = next(field[1:].decode() for field in body.split(b"\0") if field.startswith(b"C"))
        return state or rows

    def read(self, rows):
        self.request(rows)
        return self.answer()
