"""The catalog as DBeaver reads it: whole rows, found by numbers that are bound as bigint. Names of columns and values are those of a real PostgreSQL.
The program itself is in no registry that scripts/setup uses, so these are questions of our own for the same things.

usage: pg_virtualenv app_dbeaver.py PORT
"""
import re
import sys
from functools import partial

import psycopg
from psycopg.types.numeric import Int8

from browsed import SCHEMA
from check import check, done, equal, new_database

OBJECTS = {
    "schema": "'shop'::regnamespace", "table": "'shop.orders'::regclass", "index": "'shop.orders_customer'::regclass", "parent": "'shop.visits'::regclass",
    "view": "'shop.totals'::regclass", "function": "(SELECT oid FROM pg_proc WHERE proname = 'twice')", "domain": "'shop.positive'::regtype",
}
COMPARED = {
    "schemas": "SELECT s.oid, s.*, obj_description(s.oid, 'pg_namespace') FROM pg_catalog.pg_namespace s WHERE s.oid = %(schema)s",
    "relations": """SELECT r.oid, r.*, note.description, pg_get_partkeydef(r.oid), pg_get_expr(r.relpartbound, r.oid) FROM pg_catalog.pg_class r
        LEFT JOIN pg_description note ON (note.objoid, note.objsubid, note.classoid) = (r.oid, 0, 'pg_class'::regclass) WHERE relnamespace = %(schema)s ORDER BY relname""",
    "columns": """SELECT relname, f.*, pg_get_expr(adbin, adrelid, true) FROM pg_class r JOIN pg_attribute f ON attrelid = r.oid
        LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum WHERE relnamespace = %(schema)s AND attnum > 0 AND relkind NOT IN ('i', 'v') ORDER BY relname, attnum""",
    "constraints": "SELECT k.oid, k.*, pg_get_constraintdef(k.oid, true) FROM pg_constraint k WHERE connamespace = %(schema)s ORDER BY conname",
    "indexes": """SELECT x.*, relname, pg_get_expr(indpred, indrelid) FROM pg_index x JOIN pg_class r ON r.oid = indexrelid
        WHERE relnamespace = %(schema)s ORDER BY relname""",
    "an index's definition": "SELECT pg_get_indexdef(%(index)s), pg_get_indexdef(%(index)s, 1, true)",
    "types": """SELECT y.oid, y.*, relkind, format_type(nullif(typbasetype, 0), typtypmod) FROM pg_type y LEFT JOIN pg_class r ON r.oid = typrelid
        WHERE typnamespace = %(schema)s ORDER BY typname""",
    "labels": "SELECT * FROM pg_enum ORDER BY enumsortorder",
    "functions": "SELECT f.oid, f.*, pg_get_expr(proargdefaults, 0) FROM pg_proc f WHERE pronamespace = %(schema)s ORDER BY proname",
    "a function's definition": "SELECT pg_get_functiondef(%(function)s), pg_get_function_identity_arguments(%(function)s)",
    "triggers": "SELECT g.*, pg_get_triggerdef(g.oid) FROM pg_trigger g WHERE tgrelid = %(table)s AND NOT tgisinternal",
    "partitions": "SELECT h.*, p.* FROM pg_inherits h JOIN pg_partitioned_table p ON partrelid = inhparent WHERE inhparent = %(parent)s",
    "sequences": "SELECT * FROM pg_sequences WHERE schemaname = 'shop' ORDER BY sequencename",
    "grants": "SELECT privilege_type, is_grantable FROM information_schema.table_privileges WHERE table_name = 'orders' AND grantee = 'PUBLIC'",
    "access lists": "SELECT (aclexplode(relacl)).* FROM pg_class WHERE oid = %(table)s ORDER BY 3",
    "dependents": """SELECT DISTINCT deptype, coalesce(relname, conname, tgname, rulename, typname) FROM pg_depend LEFT JOIN pg_class r ON r.oid = objid
        LEFT JOIN pg_constraint k ON k.oid = objid LEFT JOIN pg_trigger g ON g.oid = objid LEFT JOIN pg_rewrite w ON w.oid = objid LEFT JOIN pg_type y ON y.oid = objid
        WHERE refobjid = %(table)s AND relkind IS DISTINCT FROM 't' ORDER BY 2, 1""",
}
# Their values are each server's own.
ANSWERED = [
    "SELECT pg_total_relation_size(%(table)s), pg_relation_size(%(index)s), pg_stat_get_numscans(%(index)s), pg_get_viewdef(%(view)s, true)",
    "SELECT d.oid, d.*, pg_database_size(d.oid), shobj_description(d.oid, 'pg_database') FROM pg_database d WHERE datallowconn",
    "SELECT s.*, pg_tablespace_location(s.oid) FROM pg_tablespace s", "SELECT w.*, pg_get_ruledef(w.oid) FROM pg_rewrite w WHERE ev_class = %(view)s",
    "SELECT DISTINCT contoencoding, pg_encoding_to_char(contoencoding) FROM pg_conversion",
] + [f"SELECT * FROM pg_catalog.pg_{name}" for name in """roles auth_members settings db_role_setting default_acl am opclass opfamily collation language aggregate extension
    available_extensions event_trigger policies foreign_data_wrapper foreign_server foreign_table user_mapping stat_activity stat_database stat_user_tables locks
    shdescription matviews get_keywords()""".split()]
# Numbers of objects and transactions, PostgreSQL's own trees, and who owns what.
OWN_TYPES = {26, 28, 30, 194, 1028, 1034}
OWN_COLUMNS = {"relpages", "reltuples", "sequenceowner"}


def asker(address):
    connection = psycopg.connect(address, autocommit=True)
    connection.execute(SCHEMA)
    numbers = {name: Int8(connection.execute(f"SELECT {value}::oid").fetchone()[0]) for name, value in OBJECTS.items()}
    return lambda query: connection.execute(query, numbers)


def as_written(text):
    """Conditions are shown without the casts that PostgreSQL adds to their constants."""
    return text and re.sub(rb"\(?(\d+)\)?::numeric", rb"\1", text)


def same(query, with_values):
    expected, got = postgres(query), ours(query)
    equal([column.name for column in got.description], [column.name for column in expected.description])
    if with_values:
        equal(got.rowcount, expected.rowcount)
        cells = [(column.name, got.pgresult.get_value(row, place), expected.pgresult.get_value(row, place)) for row in range(got.rowcount)
                 for place, column in enumerate(expected.description) if column.type_code not in OWN_TYPES and column.name not in OWN_COLUMNS]
        equal({cell for cell in cells if cell[1] != as_written(cell[2])}, set())


# The variables of libpq say where PostgreSQL is.
postgres, ours = asker(""), asker(f"host=127.0.0.1 port={sys.argv[1]} user=admin dbname={new_database(sys.argv[1], 'browsed')}")
for name, query in COMPARED.items():
    check(f"as DBeaver: {name}", partial(same, query, True))
for query in ANSWERED:
    check(f"as DBeaver: {query}", partial(same, query, False))
done()
