"""MariaDB with the one statement more that a front end of StarRocks has: its settings are read from the table shop.config.

  frontend.py PORT      of MariaDB; prints its own when it listens, and ends with its input
"""
import socket
import sys
import threading


def relay(source, target):
    packets = source.makefile("rb")
    while head := packets.read(4):
        body = packets.read(int.from_bytes(head[:3], "little")).replace(b"ADMIN SHOW FRONTEND CONFIG", b"SELECT * FROM shop.config WHERE name")
        target.sendall(len(body).to_bytes(3, "little") + head[3:] + body)


def accept():
    while True:
        ends = listener.accept()[0], socket.create_connection(("127.0.0.1", int(sys.argv[1])))
        # Without the offer of compression, which would hide the statements.
        head = ends[1].recv(4, socket.MSG_WAITALL)
        greeting = bytearray(ends[1].recv(head[0], socket.MSG_WAITALL))
        greeting[greeting.index(0) + 14] &= ~0x20
        ends[0].sendall(head + greeting)
        for way in (ends, ends[::-1]):
            way[1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=relay, args=way, daemon=True).start()


listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
threading.Thread(target=accept, daemon=True).start()
sys.stdin.read()
