"""How often, and in which order, calls with side effects are made. Runs on PostgreSQL, too."""
import concurrent.futures
import time
from functools import partial

from check import check, checked, done
from statements import Client

db = Client()
db.run("""
CREATE TABLE jobs (id int PRIMARY KEY); INSERT INTO jobs VALUES (1), (2), (3); CREATE TABLE outbox (n int);
CREATE FUNCTION send(k int) RETURNS int LANGUAGE plpgsql AS 'BEGIN INSERT INTO outbox VALUES (k); RETURN k; END';
CREATE FUNCTION send_row(k int, OUT a int, OUT b int) LANGUAGE sql AS 'INSERT INTO outbox VALUES (k) RETURNING n, 0';
CREATE FUNCTION fails(k int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN k / 0; END';
CREATE TABLE bills (no int, name text);
CREATE FUNCTION next_no() RETURNS int LANGUAGE plpgsql
  AS 'BEGIN RETURN (SELECT coalesce(max(no), 0) + 1 FROM bills); END';
CREATE FUNCTION next_sql() RETURNS int LANGUAGE sql AS 'SELECT coalesce(max(no), 0) + 1 FROM bills';
CREATE FUNCTION next_stable() RETURNS int STABLE LANGUAGE sql AS 'SELECT coalesce(max(no), 0) + 1 FROM bills';
""")


def sends(sql, *sent):
    db.run("DELETE FROM outbox")
    db.run(sql)
    db.gives("SELECT n FROM outbox ORDER BY n", *sent)


ALL = "WITH s AS (SELECT id, send(id) FROM jobs) "
for case in [
    ("SELECT 1 FROM send(1)", 1),
    ("SELECT count(*) FROM send_row(1)", 1),
    ("DO 'BEGIN PERFORM 1 FROM send(1); END'", 1),
    (ALL + "SELECT count(*) FROM s", 1, 2, 3),
    (ALL + "SELECT id FROM s WHERE id = 2", 1, 2, 3),
    (ALL + "SELECT 1 FROM s a, s b", 1, 2, 3),
    (ALL + "SELECT id FROM s LIMIT 1", 1),
    (ALL + "SELECT 1",),
    (ALL + "UPDATE jobs SET id = s.id FROM s WHERE s.id = jobs.id AND s.id = 3", 1, 2, 3),
    ("SELECT id FROM jobs, LATERAL send(id)", 1, 2, 3),
    ("SELECT id FROM jobs, LATERAL send(id / 2)", 0, 1, 1),
    ("SELECT id FROM jobs, LATERAL send(id) WHERE id = 2", 2),
    ("SELECT id FROM jobs LEFT JOIN LATERAL send(id) ON true", 1, 2, 3),
    ("SELECT id FROM (SELECT id, send(id) FROM jobs) s GROUP BY id", 1, 2, 3),
    ("SELECT id FROM (SELECT id, send(id) FROM jobs) s LIMIT 2", 1, 2),
    ("SELECT 1 FROM (SELECT sum(send(id)) FROM jobs) s", 1, 2, 3),
    ("SELECT 1 FROM (SELECT send(1) UNION ALL SELECT send(2)) s", 1, 2),
    ("SELECT 1 FROM (VALUES (send(1)), (send(2))) s", 1, 2),
    ("SELECT send(id) FROM jobs ORDER BY id DESC LIMIT 1", 3),
    ("SELECT id FROM jobs WHERE send(id) > 1 LIMIT 1", 1, 2),
    ("SELECT id FROM (SELECT id, fails(id) FROM jobs) s",),
]:
    check(case[0], partial(sends, *case))


@checked
def unread_lock():
    """a lock is taken although its result is not read"""
    with Client() as holder:
        holder.run("BEGIN; WITH l AS (SELECT pg_advisory_xact_lock(77)) SELECT 1 FROM l")
        db.gives("SELECT pg_try_advisory_xact_lock(77)", False)


@checked
def restarted_locks():
    """a query that starts again, because its table was altered, holds its locks once"""
    db.run("""CREATE TABLE altered (id int); INSERT INTO altered VALUES (1);
        CREATE FUNCTION at_gate() RETURNS int LANGUAGE plpgsql AS
        $$BEGIN PERFORM pg_advisory_lock(81); PERFORM pg_advisory_unlock(81); RETURN 1; END$$""")
    with Client() as worker, concurrent.futures.ThreadPoolExecutor() as pool:
        db.run("SELECT pg_advisory_lock(81)")
        worker.run("SELECT pg_advisory_lock(82), pg_advisory_lock(82)")
        query = pool.submit(worker.run, "SELECT pg_advisory_lock(80), pg_advisory_unlock(82), at_gate() FROM altered")
        while not query.done() and not db.column("SELECT 1 FROM pg_locks WHERE objid = 81 AND NOT granted"):
            time.sleep(0.01)
        db.run("ALTER TABLE altered ADD COLUMN note text")
        db.run("SELECT pg_advisory_unlock(81)")
        query.result()
        for key in 80, 82:
            worker.gives(f"SELECT pg_advisory_unlock({key})", True)
            worker.gives(f"SELECT pg_advisory_unlock({key})", False)


@checked
def workers():
    """a filter takes no more locks than LIMIT keeps rows"""
    for rest, values, taken in [
        ("LIMIT 1", None, (1, 2)), ("AND id > 1 LIMIT %s", [1], (2, 3)), ("ORDER BY id DESC LIMIT 1", None, (3, 2)),
    ]:
        with Client() as a, Client() as b:
            for worker, job in zip([a, b], taken):
                worker.gives(f"SELECT id FROM jobs WHERE pg_try_advisory_lock(id) {rest}", job, parameters=values)
            for worker in a, b:
                worker.run("SELECT pg_advisory_unlock_all()")


@checked
def sequences():
    """currval is that of its own row"""
    db.run("CREATE TABLE tickets (id serial, code varchar(9) DEFAULT 'T' || currval('tickets_id_seq'), seat int)")
    db.run("INSERT INTO tickets (seat) VALUES (7), (8)")
    db.run("INSERT INTO tickets (id, seat) VALUES (DEFAULT, 7), (DEFAULT, 8)")
    db.run("INSERT INTO tickets (id) SELECT nextval('tickets_id_seq') FROM jobs")
    db.gives("INSERT INTO tickets (seat) VALUES (7), (8) RETURNING lastval()", 8, 9)
    db.run("INSERT INTO tickets (seat) SELECT generate_series(1, 3000)")
    db.gives("SELECT count(*), max(id) FROM tickets WHERE code = 'T' || id", (3009, 3009))
    db.run("CREATE SEQUENCE pairs")
    db.gives("SELECT nextval('pairs'), id, nextval('pairs') FROM jobs", (1, 1, 2), (3, 2, 4), (5, 3, 6))


def numbers(function):
    db.run(f"DELETE FROM bills; ALTER TABLE bills ALTER no SET DEFAULT {function}()")
    db.gives(f"INSERT INTO bills VALUES ({function}(), %s), ({function}(), %s) RETURNING *", (1, "a"), (2, "b"),
             parameters=["a", "b"])
    count = "((SELECT count(*) FROM bills))"
    db.gives(f"INSERT INTO bills (name) VALUES {count}, {count} RETURNING *", (3, "2"), (4, "2"))
    db.gives(f"""WITH j AS (SELECT * FROM jobs) INSERT INTO bills SELECT {function}(), 'j' || id FROM j WHERE id > %s
                 ORDER BY id DESC RETURNING *""", (5, "j3"), (6, "j2"), parameters=[1])
    db.gives(f"UPDATE bills SET no = {function}() WHERE no < 3 RETURNING *", (7, "a"), (8, "b"))
    db.run("MERGE INTO bills USING jobs ON no = id WHEN NOT MATCHED THEN INSERT (name) VALUES ('m')")
    with db.connection.cursor().copy("COPY bills (name) FROM STDIN") as copy:
        copy.write("x\ny\n")
    db.refuses("INSERT INTO bills (name) SELECT 1 / (3 - id) FROM jobs", "22012")
    db.gives("SELECT no FROM bills ORDER BY no", *range(3, 13))


for function in "next_no", "next_sql":
    check(f"{function} sees the rows that its statement has written", partial(numbers, function))


@checked
def stable():
    """a STABLE function does not"""
    db.run("DELETE FROM bills")
    db.gives("INSERT INTO bills VALUES (next_stable()), (next_stable()) RETURNING no", 1, 1)


@checked
def slugs():
    """each row gets a free slug, and keeps its other values"""
    db.run("""
        CREATE TYPE tone AS ENUM ('low', 'high');
        CREATE TABLE posts (
          slug varchar(20) UNIQUE CHECK (slug <> ''), n numeric, doc jsonb, tags text[], t tone, i interval, b bytea);
        CREATE FUNCTION free_slug(s text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
          WHILE EXISTS (SELECT 1 FROM posts WHERE slug = s) LOOP s := s || '+'; END LOOP; RETURN s; END $$;
        INSERT INTO posts VALUES ('a', 1.50, '{"a": 1}', '{x,NULL}', 'high', '36 hours', '\\x00ff')""")
    db.run("INSERT INTO posts SELECT free_slug(slug), n, doc, tags, t, i, b FROM posts, jobs ON CONFLICT DO NOTHING")
    db.gives("SELECT slug FROM posts ORDER BY length(slug)", "a", "a+", "a++", "a+++")
    db.gives("SELECT count(DISTINCT concat(n, doc, tags, t, i, b)) FROM posts", 1)


done()
