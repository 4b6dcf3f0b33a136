"""A tenant's administrator ends only that tenant's sessions. usage: tenant_signals.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from own_server import Server


def ends(caller, session):
    number = session.execute("SELECT pg_backend_pid()").fetchone()[0]
    return caller.execute(f"SELECT pg_cancel_backend({number}), pg_terminate_backend({number})").fetchone()


with Server(*sys.argv[1:3]) as server:
    inside, apart = server.tenant("inside", "isolation = 'none'"), server.tenant("apart", "connections = 9")

    @checked
    def signals():
        """also where the tenant runs in the server's process"""
        equal([ends(inside, other) for other in (server.connect(), apart)], [(False, False)] * 2)
        equal(ends(inside, server.connect(inside.info.user)), (True, True))
        equal(ends(server.connect(), inside), (True, True))


done()
