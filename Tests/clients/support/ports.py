"""Ports of loopback for servers that cannot choose their own."""
import contextlib
import random
import socket

# Below the ports that the kernel gives out by itself: one of those can go to another process before the server binds.
PORTS = range(10000, 20000)
claims: list[socket.socket] = []


def free_port() -> int:
    """A port that nothing is bound to, and that no other script is given until this one ends."""
    while True:
        port = random.SystemRandom().choice(PORTS)
        with contextlib.suppress(OSError), contextlib.ExitStack() as attempt:
            claim = attempt.enter_context(socket.socket(socket.AF_UNIX))
            claim.bind(f"\0leibrix-test-port-{port}")
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
            attempt.pop_all()
            claims.append(claim)
            return port
