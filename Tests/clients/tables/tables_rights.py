"""USAGE on the schemas of routines, and who may read whose statements."""
from functools import partial

from check import check, checked, done
from statements import Client

admin = Client()
admin.run("CREATE USER visitor PASSWORD 'p'")
admin.run("""
CREATE SCHEMA private; REVOKE ALL ON SCHEMA private FROM PUBLIC;
CREATE TABLE private.ledger (n int); INSERT INTO private.ledger VALUES (7);
CREATE PROCEDURE private.purge() LANGUAGE sql SECURITY DEFINER AS 'DELETE FROM private.ledger';
CREATE FUNCTION private.peek() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT n FROM private.ledger';
CREATE FUNCTION private.pick(d date) RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT n FROM private.ledger';
CREATE FUNCTION public.pick(a int, b int) RETURNS int LANGUAGE sql AS 'SELECT a';
CREATE FUNCTION private.plain() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION private.stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.m := 1; RETURN NEW; END';
CREATE FUNCTION as_caller() RETURNS int LANGUAGE sql AS 'SELECT private.peek()';
CREATE FUNCTION as_owner() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT private.peek()';
CREATE VIEW shown AS SELECT private.peek(); CREATE TABLE notes (n int DEFAULT private.peek(), m int);
CREATE TRIGGER stamp BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION private.stamp();
GRANT ALL ON shown, notes TO visitor; GRANT CREATE ON SCHEMA public TO visitor
""")
visitor = Client("visitor")
visitor.run("CREATE TABLE own (m int)")

for sql in [
    "CALL private.purge()", "CALL purge()", "SELECT private.peek()", "SELECT * FROM peek()", "SELECT private.plain()",
    "SELECT pick(current_date)", "SELECT as_caller()", "DO 'BEGIN PERFORM private.peek(); END'",
    "INSERT INTO own VALUES (private.peek())", "CREATE VIEW mine AS SELECT private.peek()",
    "ALTER TABLE own ALTER m SET DEFAULT private.peek()",
    "CREATE TRIGGER stamp BEFORE INSERT ON own FOR EACH ROW EXECUTE FUNCTION private.stamp()",
    "CREATE MATERIALIZED VIEW kept AS SELECT m, private.plain() FROM own",
]:
    check(f"needs USAGE: {sql}", partial(visitor.refuses, sql, "42501"))


@checked
def stored():
    """views, defaults, triggers and SECURITY DEFINER reach such routines"""
    visitor.gives("SELECT peek, as_owner(), pick(1, 2) FROM shown", (7, 7, 1))
    visitor.gives("INSERT INTO notes DEFAULT VALUES RETURNING *", (7, 1))


@checked
def granted():
    """GRANT and REVOKE take effect on a prepared statement"""
    admin.run("GRANT USAGE ON SCHEMA private TO visitor")
    visitor.run("PREPARE look AS SELECT private.peek()")
    visitor.gives("EXECUTE look", 7)
    admin.run("REVOKE USAGE ON SCHEMA private FROM visitor")
    visitor.refuses("EXECUTE look", "42501")


@checked
def activity():
    """statements and errors are shown to their user and to administrators only"""
    with Client() as other, Client("visitor") as same:
        other.refuses("SELECT 'tk-5521'::int", "22P02")
        other.run("SELECT 'tk-5521'")
        same.run("SELECT 'tk-own'")
        for relation in "pg_stat_activity", "leibrix.sessions", "leibrix.queries":
            sql = f"SELECT DISTINCT query FROM {relation} WHERE query LIKE 'SELECT ''tk-%''' ORDER BY 1"
            admin.gives(sql, "SELECT 'tk-5521'", "SELECT 'tk-own'")
            visitor.gives(sql, "SELECT 'tk-own'")
        errors = """SELECT DISTINCT error FROM leibrix.queries WHERE "user" = 'admin' AND error IS NOT NULL"""
        visitor.gives(errors, "<insufficient privilege>")


done()
