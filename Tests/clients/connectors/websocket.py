"""WebSocket sources and sinks against the websockets package. usage: websocket.py LEIBRIX FOLDER [CHECK...]"""
import json
import queue
import socket
import threading

from check import done, equal
from peers import Leibrix, checked, free_port, running

# isort: split
from websockets.exceptions import WebSocketException
from websockets.sync.client import connect
from websockets.sync.server import serve


def failure(action):
    try:
        action()
    except WebSocketException as error:
        return str(error)
    raise AssertionError("no error")


def dial(port, query="token=t", **options):
    return connect(f"ws://127.0.0.1:{port}/?{query}", proxy=None, **options)


def changes(connection):
    message = json.loads(connection.recv(30))
    return message["epoch"], [(change["op"], *change["row"].values()) for change in message["changes"]]


with running:
    server = Leibrix()

    @checked
    def clients():
        """as a client: subscribes, reconnects after a close, and sends rows on"""
        received, numbers = queue.Queue(), iter(range(100))

        def handle(connection):
            equal(connection.request.headers["Authorization"], "Bearer t")
            if connection.request.path == "/out":
                assert connection.ping().wait(30)
                for message in connection:
                    for change in json.loads(message)["changes"]:
                        received.put(change["row"]["id"])
            else:
                equal(connection.recv(), "hello")
                number = next(numbers)
                connection.send(['{"id":', f"{number}}}"])
                if number == 2:
                    equal(list(connection), [])

        peer = running.enter_context(serve(handle, "127.0.0.1", 0))
        threading.Thread(target=peer.serve_forever, daemon=True).start()
        options = f"token = 't', url = 'ws://127.0.0.1:{peer.socket.getsockname()[1]}"
        server.run(f"""CREATE SOURCE feed (id int)
              FROM WEBSOCKET ({options}', subscribe = 'hello', wait_for_readers = 1);
            CREATE SINK relay AS SELECT id FROM feed INTO WEBSOCKET ({options}/out')""")
        try:
            equal([received.get(timeout=30) for _ in range(3)], [0, 1, 2])
        finally:
            server.execute("DROP SOURCE feed CASCADE")

    @checked
    def servers():
        """as a server: checks the token and the messages, and resumes a reader by epoch, also after a restart"""
        inlet, outlet = free_port(), free_port()
        server.refuses(f"CREATE SOURCE s (id int) FROM WEBSOCKET (listen = {inlet})", '"token"')
        server.run(f"""CREATE SOURCE inlet (id int) FROM WEBSOCKET (listen = {inlet}, token = 't');
            CREATE SINK outlet AS SELECT id, count(*) AS n FROM inlet GROUP BY id EMIT CHANGES
              INTO WEBSOCKET (listen = {outlet}, token = 't')""")
        server.reports("source", "inlet", "IDLE")
        assert "401" in failure(lambda: dial(inlet, "token=x").__enter__())
        with dial(inlet) as writer, dial(outlet) as reader:
            equal(changes(reader)[1], [])
            writer.send("no JSON")
            writer.send('{"id": 7}')
            epoch, rows = changes(reader)
            equal(rows, [(1, 7, 1)])
            writer.send(b"\xff", text=True)
            assert "1007" in failure(lambda: writer.recv(30))
        server.expect("SELECT bad_records FROM leibrix.sources", [(1,)])
        for count in 1, 2:
            server.run("INSERT INTO inlet VALUES (7);\nCHECKPOINT")
            with dial(outlet, f"token=t&after={epoch}") as reader:
                epoch, rows = changes(reader)
            equal(rows, [(-1, 7, count), (1, 7, count + 1)])
            server.restart()
        server.reports("sink", "outlet", "RUNNING")
        with dial(outlet, "token=t&after=0") as reader:
            assert "are gone" in failure(lambda: reader.recv(30))

    @checked
    def slow_reader():
        """a reader that does not keep up is disconnected, and holds nothing back"""
        port = free_port()
        server.run(f"""CREATE SOURCE bulk (s text);
            CREATE SINK bulky AS SELECT s FROM bulk INTO WEBSOCKET (listen = {port}, token = 't', buffer = '1MB')""")
        # Left to itself the kernel may buffer all that is sent.
        narrow = socket.create_connection(("127.0.0.1", port))
        narrow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
        with dial(port, max_queue=1, sock=narrow) as reader:
            for _ in range(24):
                server.execute("INSERT INTO bulk VALUES (repeat(chr(1), 100000))")
                # The latest commit is kept whole, so one commit of all rows would overflow nothing.
                server.expect("SELECT backlog_rows FROM leibrix.sinks WHERE sink = 'bulky'", [(0,)])
            server.execute("CHECKPOINT")
            failure(lambda: [reader.recv(30) for _ in range(25)])

done()
