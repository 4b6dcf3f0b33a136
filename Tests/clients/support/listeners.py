"""Loopback servers that stand where a tenant must not get to, or that never answer."""
import contextlib
import socket
import struct
import threading


class Peer:
    """Counts connections, and hands each to `answer` on a thread of its own."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=64)
        self.port, self.visits = self.listener.getsockname()[1], 0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            connection = self.listener.accept()[0]
            self.visits += 1
            threading.Thread(target=self.serve, args=(connection,), daemon=True).start()

    def serve(self, connection):
        with connection, contextlib.suppress(OSError):
            self.answer(connection)

    def answer(self, connection):
        connection.recv(8000)
        connection.sendall(b"HTTP/1.1 404 No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")


class Silent(Peer):
    def answer(self, connection):
        while connection.recv(8000):
            pass


class Stalling(Peer):
    """A proxy for HTTP that keeps back the requests which begin with `stalled`, for as long as that is set."""

    def __init__(self, target):
        super().__init__()
        self.target, self.stalled, self.stalls = target, None, 0
        self.changed = threading.Condition()

    def stall(self, start):
        with self.changed:
            self.stalled = start
            self.changed.notify_all()

    def answer(self, connection):
        with socket.create_connection(("127.0.0.1", self.target)) as server:
            threading.Thread(target=self.relay, args=(server, connection), daemon=True).start()
            self.relay(connection, server, self.wait)

    def wait(self, data):
        with self.changed:
            while self.stalled is not None and data.startswith(self.stalled):
                self.stalls += 1
                self.changed.wait()

    @staticmethod
    def relay(source, target, wait=lambda data: None):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                wait(data)
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)


class Redirect(Peer):
    def __init__(self, target):
        super().__init__()
        self.target = target

    def answer(self, connection):
        connection.recv(8000)
        head = f"HTTP/1.1 307 Moved\r\nLocation: http://127.0.0.1:{self.target.port}/x"
        connection.sendall(f"{head}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())


class PasswordCollector(Peer):
    """Asks a PostgreSQL client for its password in plain text."""

    def __init__(self):
        super().__init__()
        self.passwords = set()

    def answer(self, connection):
        while len(connection.recv(4000)) == 8:
            connection.sendall(b"N")
        connection.sendall(b"R" + struct.pack("!ii", 8, 3))
        self.passwords.add(connection.recv(4000)[5:-1].decode())
