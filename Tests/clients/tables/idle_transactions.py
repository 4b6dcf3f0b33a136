"""Which idle transactions keep old row versions in memory, and the error that names them."""
import sys
import time

from check import checked, done, equal
from own_server import Server, psycopg
from waiting import until_done

UPDATE = "UPDATE meters SET reading = reading + 1"


def is_held():
    """Whether a snapshot stays behind a new commit. Background tasks hold theirs only for a moment."""
    server.execute("UPDATE notes SET n = n + 1 WHERE id = 1")
    for _ in range(30):
        if server.execute("SELECT max(oldest_snapshot_lag) FROM leibrix.tables").fetchone() == (0,):
            return False
        time.sleep(0.05)
    return True


def update_patiently():
    """Memory is freed in the background."""
    return until_done(lambda: server.execute(UPDATE), psycopg.errors.OutOfMemory)


with Server(*sys.argv[1:3], "--table-memory", "16MB") as server:
    server.execute("""CREATE TABLE notes (id int PRIMARY KEY, n int); INSERT INTO notes VALUES (1, 0), (2, 0), (3, 0);
        CREATE TABLE meters (id int PRIMARY KEY, reading int, label text);
        INSERT INTO meters SELECT i, 0, repeat(md5(i::text), 30) FROM generate_series(1, 1000) i""")

    @checked
    def read_committed():
        """idle readers and writers hold no snapshot, and go on afterwards"""
        reader, writer, undoer, locker = (server.connect() for _ in range(4))
        reader.execute("BEGIN; SELECT count(*) FROM notes; SAVEPOINT s")
        writer.execute("BEGIN; UPDATE notes SET n = 7 WHERE id = 2")
        undoer.execute("BEGIN; INSERT INTO notes VALUES (4, 0); CREATE TABLE drafts (a int)")
        locker.execute("BEGIN; SELECT * FROM notes WHERE id = 3 FOR UPDATE")
        assert not is_held()
        for _ in range(40):
            update_patiently()
        equal(server.execute("SELECT id FROM notes FOR UPDATE SKIP LOCKED").fetchall(), [(1,)])
        for link in reader, locker:
            equal(link.execute("SELECT count(*), min(reading) FROM meters").fetchone(), (1000, 40))
        reader.execute("INSERT INTO notes VALUES (5, 0); ROLLBACK TO s")
        for link in reader, writer, locker:
            link.commit()
        undoer.close()
        server.execute("INSERT INTO notes VALUES (4, 1)")
        equal(server.execute("SELECT * FROM notes WHERE id > 1 ORDER BY 1").fetchall(), [(2, 7), (3, 0), (4, 1)])

    @checked
    def cursor():
        """an unfinished cursor keeps its snapshot until it is closed"""
        with server.connect() as link:
            link.execute("""BEGIN; DECLARE c CURSOR FOR SELECT -1 FROM generate_series(1, 2000000)
                            UNION ALL SELECT n FROM notes WHERE n < 100 AND id + 0 = 2""")
            server.execute("UPDATE notes SET n = 8 WHERE id = 2")
            assert is_held()
            link.execute("MOVE 2000000 IN c")
            equal(link.execute("FETCH ALL FROM c").fetchall(), [(7,)])
            link.execute("CLOSE c")
            assert not is_held()

    @checked
    def oldest_holder():
        """the error for lack of memory names the session with the oldest snapshot"""
        links = [server.connect() for _ in range(3)]
        for link, level in zip(links, ["READ COMMITTED", "REPEATABLE READ", "REPEATABLE READ"], strict=True):
            link.execute(f"BEGIN ISOLATION LEVEL {level}; SELECT count(*) FROM notes")
            update_patiently()
        try:
            for _ in range(100):
                server.execute(UPDATE)
            raise AssertionError("the memory sufficed")
        except psycopg.errors.OutOfMemory as error:
            assert f"held by session {links[1].info.backend_pid}." in error.diag.message_detail, error
            assert f"pg_terminate_backend({links[1].info.backend_pid})" in error.diag.message_hint, error
        for link in links:
            link.close()
        update_patiently()

done()
