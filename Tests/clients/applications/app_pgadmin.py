"""What pgAdmin asks when its tree is opened and its objects are looked at: the queries of its own wheel, over a database with one of everything.

usage: app_pgadmin.py PORT WHEEL
"""
import re
import sys
import zipfile

import jinja2
import psycopg

from browsed import SCHEMA
from check import check, done, new_database

VERSION = 15
# Those that read. The others write definitions from a dialog's fields.
READING = r"/(nodes?|properties|count|acl|defacl|stats|coll_\w*stats|depend\w*|variables|is_catalog|backend_support|get_\w+|locks|activity|prepared|config)\.sql$"
# Kinds of objects that PostgreSQL's relatives and extensions have, and a query that PostgreSQL refuses too.
OTHERS = r"ppas|edb|pgagent|pgd_|dbms_|synonym|packages|resource_group|directories|compound|debugger|get_inherits|/tests/"
# The templates' variables that name an object.
OBJECTS = {
    "did": "SELECT oid FROM pg_database WHERE datname = current_database()", "scid": "SELECT oid FROM pg_namespace WHERE nspname = 'shop'",
    "tid": "SELECT 'shop.orders'::regclass::oid", "vid": "SELECT 'shop.totals'::regclass::oid", "seid": "SELECT 'shop.numbers'::regclass::oid",
    "idx": "SELECT 'shop.orders_customer'::regclass::oid", "doid": "SELECT 'shop.positive'::regtype::oid", "fnid": "SELECT oid FROM pg_proc WHERE proname = 'twice'",
    "trid": "SELECT oid FROM pg_trigger WHERE tgname = 'kept'", "rid": "SELECT oid FROM pg_roles WHERE rolname = current_user",
    "cid": "SELECT oid FROM pg_constraint WHERE conname = 'orders_pkey'", "object_id": "SELECT 'shop.orders'::regclass::oid", "clid": "SELECT 1",
}


def templates(wheel):
    """By the names under which they include each other."""
    return {path.split("/templates/")[1]: wheel.read(path).decode() for path in wheel.namelist() if "/templates/" in path and not re.search(OTHERS, path)
            and path.endswith((".sql", ".macro", ".macros"))}


def current(names):
    """Of the versions of a query, the newest that is not newer than the server."""
    chosen = {}
    for name in names:
        version = re.search(r"/(default|([\d.]+)_plus)/", name)
        if version and re.search(READING, name) and float(version[2] or 0) <= VERSION:
            chosen.setdefault(name.replace(version[0], "/"), []).append((float(version[2] or 0), name))
    return sorted(max(versions)[1] for versions in chosen.values())


def queries(wheel, connection):
    """Those that need no more than the objects' numbers."""
    environment = jinja2.Environment(loader=jinja2.DictLoader(templates(wheel)))
    for name in ("qtLiteral", "qtIdent", "qtTypeIdent"):
        environment.filters[name] = lambda value, *_, quote="'" if name == "qtLiteral" else '"': f"{quote}{value}{quote}"
    values = {name: connection.execute(query).fetchone()[0] for name, query in OBJECTS.items()}
    values.update(schema_name="shop", schema="shop", table_name="orders", datlastsysoid=16383, constraint_type="p", conn=None, _=str)
    for name in current(environment.list_templates()):
        marked = environment.overlay(undefined=jinja2.DebugUndefined)
        try:
            query = marked.get_template(name).render(values)
        except jinja2.UndefinedError:
            continue
        if "{{" not in query and re.match(r"\s*(SELECT|WITH|\(|--|/\*)", query, re.I):
            yield name, query


def main():
    port, wheel = sys.argv[1:3]
    address = f"host=127.0.0.1 port={port} user=admin dbname={new_database(port, 'browsed')}"
    with psycopg.connect(address, autocommit=True) as connection, zipfile.ZipFile(wheel) as archive:
        connection.execute(SCHEMA)
        for name, query in queries(archive, connection):
            check(f"pgAdmin's {name}", lambda: connection.execute(query) is not None)
    done()


main()
