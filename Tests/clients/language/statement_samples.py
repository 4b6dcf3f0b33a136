"""A sample of each kind of statement that the parser has a case for.

A # in a name becomes a number of the run's own. `t#` is a table with two rows, made where a sample names it. `{type}`
is an argument, as in call_samples.py. PARCELS stands for a table, a dataset and a view over a source, in turn.
"""

from dataclasses import dataclass


@dataclass(frozen=True)
class Sample:
    # The parser's case, without `Statement` in the name of their enum.
    kind: str
    sql: str
    before: str = ""
    # A query that shows the statement's effect.
    probe: str = ""
    after: str = ""
    # PostgreSQL does not have it, or answers with something of its own.
    is_own: bool = False
    # Only of an own statement: its repeats must differ, and the SQLSTATE with which it must fail.
    varies: bool = False
    state: str = ""


def own(*arguments, **options):
    return Sample(*arguments, **options, is_own=True)


def columns(table):
    condition = f"attrelid = to_regclass('{table}') AND attnum > 0"
    return f"SELECT attname::text, atttypid::int FROM pg_attribute WHERE {condition}"


def exists(catalog, column, name):
    return f"SELECT count(*) FROM {catalog} WHERE {column} = '{name}'"


PREPARED = "PREPARE p# (int) AS SELECT name FROM t# WHERE id = $1"
CURSOR = "DECLARE c# CURSOR WITH HOLD FOR SELECT id FROM t# ORDER BY id"
FUNCTION = "CREATE FUNCTION f#(a int) RETURNS int LANGUAGE sql AS 'SELECT a + 1'"
TRIGGER_FUNCTION = "CREATE FUNCTION g#() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'"
TRIGGER = "CREATE TRIGGER r# BEFORE INSERT ON t# FOR EACH ROW EXECUTE FUNCTION g#()"
TRIGGERED = f"{TRIGGER_FUNCTION}; {TRIGGER}"
DATASET = "CREATE DATASET d# FROM judge.public.parcels; REFRESH DATASET d#"
SOURCE = "CREATE SOURCE s# (id int, name text)"
STREAM = f"{SOURCE}; CREATE STREAM w# AS SELECT id, name FROM s#"
SINK = f"{STREAM}; CREATE SINK k# FROM w# INTO FILES (path = 'LAKE/k#.jsonl') FORMAT JSON"
MIRROR = "CREATE MIRROR m# FROM judge.public.parcels"
CATALOG = "CATALOG a# WITH (type = 'parquet', uri = 'file://LAKE')"
NO_DATASET, NO_SOURCE, NO_MIRROR = (
    "DROP DATASET IF EXISTS d#",
    "DROP SOURCE IF EXISTS s# CASCADE",
    "DROP MIRROR IF EXISTS m#",
)

QUERIES = [
    Sample(".empty", "/* nothing */"),
    Sample(".query", "SELECT id, weight FROM PARCELS WHERE weight > {int4:47} OR weight IS NULL"),
    Sample(".query", "SELECT weight % {int4:3} AS rest, count(*) FROM PARCELS GROUP BY 1"),
    Sample(".query", "SELECT id FROM PARCELS ORDER BY weight DESC, id LIMIT {int8:3} OFFSET {int8:1}"),
    Sample(".query", "SELECT id FROM PARCELS WHERE at >= {timestamptz:2026-07-20 00:00+00} - interval '7 days'"),
    Sample(".query", "SELECT id FROM PARCELS TABLESAMPLE BERNOULLI (20)"),
    Sample(".query", "SELECT id FROM PARCELS WHERE random() < 0.2"),
    Sample(".query", "SELECT id FROM PARCELS ORDER BY random() LIMIT 5"),
    own(".query", "SELECT id FROM PARCELS TABLESAMPLE BERNOULLI (20) REPEATABLE (7)"),
    own(".query", "SELECT id FROM PARCELS USING SAMPLE 5 ROWS", varies=True),
    Sample(".query", "VALUES ({int4}, {text}), (NULL, NULL)"),
    Sample(".query", "TABLE t#"),
    Sample(
        ".query", "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < {int4}) SELECT n FROM r"
    ),
    Sample(".locking", "SELECT name FROM t# WHERE id = {int4:2} FOR UPDATE"),
    own(".explain", "EXPLAIN (COSTS OFF) SELECT count(*) FROM PARCELS WHERE weight > {int4}"),
    own(".explainRoute", "EXPLAIN ROUTE SELECT count(*) FROM parcels_dataset"),
    Sample(".copy", "COPY t# TO STDOUT"),
    Sample(".copyFrom", "COPY t# FROM STDIN"),
    own(".refused", "PREPARE TRANSACTION 'x'", state="0A000"),
]

CHANGES = [
    Sample("Change.insert", "INSERT INTO t# VALUES ({int4}, {text}) RETURNING *"),
    Sample(
        "Change.insert",
        "INSERT INTO t# VALUES ({int4:1}, {text}) ON CONFLICT (id) DO UPDATE SET name = t#.name || excluded.name",
    ),
    Sample("Change.update", "UPDATE t# SET name = name || {text} WHERE id < {int4} - 5 RETURNING name"),
    Sample("Change.delete", "DELETE FROM t# WHERE id = {int4:2}"),
    Sample(
        "Change.merge",
        "MERGE INTO t# USING (VALUES (2), (3)) s(k) ON id = k WHEN MATCHED THEN UPDATE SET name = {text} "
        "WHEN NOT MATCHED THEN INSERT VALUES (k, {text})",
    ),
    Sample(
        ".combined", "WITH gone AS (DELETE FROM t# WHERE id = {int4:1} RETURNING name) SELECT name || {text} FROM gone"
    ),
    Sample(".procedure", "DO 'BEGIN UPDATE t# SET name = name || id; END'"),
    Sample(".procedure", "DO 'BEGIN DELETE FROM t# WHERE id = 1; COMMIT; END'"),
    Sample(
        ".call",
        "CALL q#({int4:1})",
        "CREATE PROCEDURE q#(k int) LANGUAGE plpgsql AS 'BEGIN DELETE FROM t# WHERE id = k; END'",
    ),
    Sample(
        ".call",
        "CALL q#()",
        "CREATE PROCEDURE q#() LANGUAGE plpgsql AS 'BEGIN DELETE FROM t# WHERE id = 1; COMMIT; END'",
    ),
    Sample("Table.truncate", "TRUNCATE t#"),
    Sample("Table.lock", "LOCK t#", "BEGIN"),
    *(Sample("Table.maintenance", sql) for sql in ("ANALYZE t#", "VACUUM t#", "REINDEX TABLE t#", "CHECKPOINT")),
]

SESSIONS = [
    Sample("Transaction.begin", "BEGIN"),
    Sample("Transaction.commit", "COMMIT"),
    Sample("Transaction.rollback", "ROLLBACK"),
    Sample("Transaction.savepoint", "SAVEPOINT a", "BEGIN"),
    Sample("Transaction.release", "RELEASE a", "BEGIN; SAVEPOINT a"),
    Sample("Transaction.rollbackTo", "ROLLBACK TO a", "BEGIN; SAVEPOINT a; DELETE FROM t#"),
    Sample("Transaction.setTransaction", "SET TRANSACTION READ ONLY", "BEGIN"),
    Sample(
        "Transaction.setSessionCharacteristics",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE",
        probe="SHOW default_transaction_isolation",
    ),
    Sample("Transaction.setConstraints", "SET CONSTRAINTS ALL DEFERRED"),
    Sample("Setting.set", "SET lock_timeout = '7s'", probe="SHOW lock_timeout"),
    Sample("Setting.reset", "RESET lock_timeout", "SET lock_timeout = '7s'", "SHOW lock_timeout"),
    Sample("Setting.resetAll", "RESET ALL", "SET lock_timeout = '7s'", "SHOW lock_timeout"),
    *(
        Sample(
            "Setting.discard", f"DISCARD {what}", "CREATE TEMP TABLE scratch (id int)", "SELECT count(*) FROM scratch"
        )
        for what in ("ALL", "TEMP", "PLANS", "SEQUENCES")
    ),
    Sample("Show.setting", "SHOW lock_timeout"),
    Sample("PreparedCommand.prepare", PREPARED, probe="EXECUTE p# (2)"),
    Sample("PreparedCommand.execute", "EXECUTE p# (2)", PREPARED),
    Sample(
        "PreparedCommand.prepare",
        "PREPARE p# (timestamp) AS SELECT count(*) FROM parcels WHERE at >= $1 - interval '7 days'",
        probe="EXECUTE p# ('2026-07-20')",
    ),
    Sample("PreparedCommand.deallocate", "DEALLOCATE p#", PREPARED, "EXECUTE p# (2)"),
    Sample("PreparedCommand.deallocateAll", "DEALLOCATE ALL", PREPARED, "EXECUTE p# (2)"),
    Sample("Cursor.declare", CURSOR + " LIMIT {int8:1}", probe="FETCH ALL c#"),
    Sample("Cursor.fetch", "FETCH 1 c#", CURSOR),
    Sample("Cursor.move", "MOVE 1 c#", CURSOR, "FETCH ALL c#"),
    Sample("Cursor.close", "CLOSE c#", CURSOR, "FETCH ALL c#"),
    Sample("Cursor.closeAll", "CLOSE ALL", CURSOR, "FETCH ALL c#"),
    Sample(
        "Cursor.changeCurrent",
        "UPDATE t# SET name = name || '!' WHERE CURRENT OF c#",
        "BEGIN; DECLARE c# CURSOR FOR SELECT id FROM t# WHERE id = 2 FOR UPDATE; FETCH 1 c#",
    ),
    Sample("Notification.listen", "LISTEN n#"),
    Sample("Notification.unlisten", "UNLISTEN n#", "LISTEN n#"),
    Sample("Notification.notify", "NOTIFY n#, 'x'"),
]

DEFINITIONS = [
    Sample("Table.createTable", "CREATE TABLE u# (id int, at date)", probe=columns("u#")),
    Sample("Table.createTableAs", "CREATE TABLE u# AS SELECT name FROM t#", probe="TABLE u#"),
    Sample(
        "Table.createPartition",
        "CREATE TABLE u# PARTITION OF v# FOR VALUES IN (1)",
        "CREATE TABLE v# (id int) PARTITION BY LIST (id)",
        "INSERT INTO v# VALUES (1)",
    ),
    Sample("Table.alter", "ALTER TABLE t# ADD COLUMN weight int DEFAULT 7"),
    Sample("Table.drop", "DROP TABLE t#"),
    Sample("Table.createIndex", "CREATE UNIQUE INDEX i# ON t# (name)", probe="INSERT INTO t# VALUES (9, 'one')"),
    Sample("Table.createIndex", "CREATE INDEX CONCURRENTLY i# ON t# (name)", probe=exists("pg_class", "relname", "i#")),
    Sample("Table.createSequence", "CREATE SEQUENCE e# START 5", probe="SELECT nextval('e#')"),
    Sample("Table.alterSequence", "ALTER SEQUENCE e# RESTART 9", "CREATE SEQUENCE e#", "SELECT nextval('e#')"),
    Sample("Table.createView", "CREATE VIEW u# AS SELECT name FROM t#", probe="TABLE u#"),
    Sample("Table.createView", "CREATE MATERIALIZED VIEW u# AS SELECT name FROM t#", probe="TABLE u#"),
    Sample(
        "Stream.refreshView",
        "REFRESH MATERIALIZED VIEW u#",
        "CREATE MATERIALIZED VIEW u# AS SELECT name FROM t#",
        "TABLE u#",
    ),
    Sample("Table.createSchema", "CREATE SCHEMA h#", probe=exists("pg_namespace", "nspname", "h#")),
    Sample("Table.createFunction", FUNCTION, probe="SELECT f#(1)"),
    Sample("Table.dropFunctions", "DROP FUNCTION f#", FUNCTION, "SELECT f#(1)"),
    Sample("Table.alterFunction", "ALTER FUNCTION f# RENAME TO g#", FUNCTION, "SELECT g#(1)"),
    Sample("Table.createTrigger", TRIGGER, TRIGGER_FUNCTION, exists("pg_trigger", "tgname", "r#")),
    Sample(
        "Table.renameTrigger", "ALTER TRIGGER r# ON t# RENAME TO x#", TRIGGERED, exists("pg_trigger", "tgname", "x#")
    ),
    Sample("Table.commentTrigger", "COMMENT ON TRIGGER r# ON t# IS 'x'", TRIGGERED),
    Sample("Table.dropTrigger", "DROP TRIGGER r# ON t#", TRIGGERED, exists("pg_trigger", "tgname", "r#")),
    Sample("Table.createEnum", "CREATE TYPE y# AS ENUM ('b', 'a')", probe="SELECT 'b'::y# < 'a'::y#"),
    Sample("Table.createComposite", "CREATE TYPE y# AS (a int, b text)", probe="SELECT ('(1,x)'::y#).b"),
    Sample("Table.createDomain", "CREATE DOMAIN y# AS int CHECK (VALUE > 0)", probe="SELECT 1::y#"),
    Sample("Table.alterType", "ALTER TYPE y# ADD VALUE 'c'", "CREATE TYPE y# AS ENUM ('a')", "SELECT 'c'::y#::text"),
    Sample("Table.alterDomain", "ALTER DOMAIN y# RENAME TO z#", "CREATE DOMAIN y# AS int", "SELECT 1::z#"),
    Sample("Table.constrainDomain", "ALTER DOMAIN y# ADD CHECK (VALUE > 0)", "CREATE DOMAIN y# AS int", "SELECT 0::y#"),
    Sample("Table.comment", "COMMENT ON TABLE t# IS 'x'", probe="SELECT obj_description('t#'::regclass, 'pg_class')"),
    Sample(".extensions", "CREATE EXTENSION IF NOT EXISTS citext"),
]

ADMINISTRATION = [
    Sample(
        "Administration.createDatabase",
        "CREATE DATABASE b#",
        probe=exists("pg_database", "datname", "b#"),
        after="DROP DATABASE IF EXISTS b#",
    ),
    Sample("Administration.dropDatabase", "DROP DATABASE IF EXISTS b#"),
    Sample("Administration.createUser", "CREATE ROLE o#", probe=exists("pg_roles", "rolname", "o#")),
    Sample(
        "Administration.alterUser",
        "ALTER ROLE o# LOGIN",
        "CREATE ROLE o#",
        "SELECT rolcanlogin FROM pg_roles WHERE rolname = 'o#'",
    ),
    Sample("Administration.alterUserSetting", "ALTER ROLE o# SET lock_timeout = '7s'", "CREATE ROLE o#"),
    Sample("Administration.dropUser", "DROP ROLE o#", "CREATE ROLE o#", exists("pg_roles", "rolname", "o#")),
    Sample(
        "Administration.policy",
        "CREATE POLICY l# ON t# USING (id = 1)",
        probe=exists("pg_policies", "policyname", "l#"),
    ),
    Sample(
        "Administration.grant",
        "GRANT SELECT ON t# TO o#",
        "CREATE ROLE o#",
        "SELECT has_table_privilege('o#', 't#', 'SELECT')",
    ),
    Sample(
        "Administration.revoke",
        "REVOKE SELECT ON t# FROM o#",
        "CREATE ROLE o#; GRANT SELECT ON t# TO o#",
        "SELECT has_table_privilege('o#', 't#', 'SELECT')",
    ),
    own("Administration.createTenant", "CREATE TENANT j#", after="DROP TENANT IF EXISTS j#"),
    own(
        "Administration.alterTenant",
        "ALTER TENANT j# SET (concurrency = 4)",
        "CREATE TENANT j#",
        after="DROP TENANT j#",
    ),
    own("Administration.saved", "CREATE OR REPLACE PAGE p# AS 'from=parcels'", after="DROP PAGE p#"),
    own("Administration.dropTenant", "DROP TENANT j#", "CREATE TENANT j#", after="DROP TENANT IF EXISTS j#"),
    *(
        own(f"Show.{what.split()[0]}", f"SHOW {what.split(maxsplit=1)[-1]}")
        for what in (
            *"all datasets catalogs tenants users tables schemas loads sources streams sinks queries".split(),
            "materializedViews MATERIALIZED VIEWS",
            "lookupTables LOOKUP TABLES",
            "checkpointStatus CHECKPOINT STATUS",
            "epochs EPOCHS FROM parcels_dataset",
            "create CREATE SOURCE parcels_source",
            "createRelation CREATE TABLE parcels",
            "createObject CREATE CATALOG judge",
            "definitions",
            "changes CHANGES FOR 'CREATE SCHEMA unknown'",
        )
    ),
]

DATASETS = [
    own("Administration.createCatalog", f"CREATE {CATALOG}"),
    own("Administration.dropCatalog", "DROP CATALOG a#", f"CREATE {CATALOG}"),
    own("Dataset.alterCatalog", "ALTER CATALOG a# SET (dialect = 'postgres')", f"CREATE {CATALOG}"),
    own("Dataset.replaceCatalog", f"CREATE OR REPLACE {CATALOG}"),
    own("Dataset.showTables", "SHOW TABLES FROM lake"),
    own("Dataset.showCreate", "SHOW CREATE DATASET parcels_dataset"),
    own("Administration.createDataset", "CREATE DATASET d# FROM judge.public.parcels", after=NO_DATASET),
    own("Dataset.replace", "CREATE OR REPLACE DATASET d# FROM judge.public.parcels", after=NO_DATASET),
    own(
        "Dataset.importDatasets",
        "IMPORT DATASETS FROM judge.public LIMIT TO (parcels) INTO h#",
        "CREATE SCHEMA h#",
        after="DROP SCHEMA h# CASCADE",
    ),
    own(
        "Dataset.importMirrors",
        "IMPORT MIRRORS FROM judge.public LIMIT TO (parcels) INTO h#",
        "CREATE SCHEMA h#",
        after="DROP MIRROR IF EXISTS h#.parcels",
    ),
    own("Administration.refreshDataset", "REFRESH DATASET parcels_dataset"),
    own("Administration.alterDataset", "ALTER DATASET parcels_dataset SET (refresh = '1 hour')"),
    own("Administration.dropDataset", "DROP DATASET d#", DATASET, after=NO_DATASET),
    own(
        "Administration.rollup",
        "CREATE ROLLUP r# ON d# AS SELECT weight, count(*) FROM d# GROUP BY 1",
        DATASET,
        after=NO_DATASET,
    ),
    own("Dataset.rename", "ALTER DATASET d# RENAME TO x#", DATASET, after=f"{NO_DATASET}; DROP DATASET IF EXISTS x#"),
    own(
        "Dataset.move",
        "ALTER DATASET d# SET SCHEMA h#",
        f"{DATASET}; CREATE SCHEMA h#",
        after=f"{NO_DATASET}; DROP SCHEMA h# CASCADE",
    ),
    own(
        "Dataset.changeKey",
        "ALTER DATASET d# ADD FOREIGN KEY (weight) REFERENCES parcels_dataset (id)",
        DATASET,
        after=NO_DATASET,
    ),
    own("Dataset.comment", "COMMENT ON DATASET parcels_dataset IS 'x'"),
]

STREAMS = [
    own("Stream.createSource", SOURCE, after=NO_SOURCE),
    own("Stream.createStream", "CREATE STREAM w# AS SELECT id FROM s#", SOURCE, after=NO_SOURCE),
    own("Stream.createSink", SINK.split("; ")[-1], STREAM, after=NO_SOURCE),
    own(
        "Stream.createLookup",
        "CREATE LOOKUP TABLE l# (id int, weight int, PRIMARY KEY (id)) "
        "FROM POSTGRES (uri = 'JUDGE', table = 'parcels') WITH (strategy = 'on-demand')",
        after="DROP LOOKUP TABLE IF EXISTS l#",
    ),
    own("Stream.drop", "DROP SOURCE s#", SOURCE, after=NO_SOURCE),
    own("Stream.alterSource", "ALTER SOURCE s# ADD COLUMN weight int", SOURCE, after=NO_SOURCE),
    own("Stream.pauseSink", "ALTER SINK k# PAUSE", SINK, after=NO_SOURCE),
    own("Stream.continueSink", "ALTER SINK k# CONTINUE", SINK, after=NO_SOURCE, state="0A000"),
    own(
        "Stream.alterSink",
        "ALTER SINK k# SET (snapshots_max = 9)",
        f"{STREAM}; CREATE SINK k# FROM w# INTO ICEBERG (path = 'LAKE/k#')",
        after=NO_SOURCE,
    ),
    own("Stream.restore", "RESTORE FROM CHECKPOINT 999999", state="42704"),
    own("Stream.subscribe", "DECLARE c# CURSOR FOR SUBSCRIBE w#", f"{STREAM}; BEGIN", after=NO_SOURCE),
    own("Stream.explainState", "EXPLAIN STATE SELECT weight, count(*) FROM parcels_source GROUP BY weight"),
    own("Mirror.create", MIRROR, after=NO_MIRROR),
    own("Mirror.refresh", "REFRESH MIRROR m#", MIRROR, after=NO_MIRROR),
    own("Mirror.verify", "VERIFY MIRROR m#", f"{MIRROR}; REFRESH MIRROR m#", after=NO_MIRROR),
    own("Mirror.pause", "ALTER MIRROR m# PAUSE", MIRROR, after=NO_MIRROR),
    own("Mirror.set", "ALTER MIRROR m# SET (verify_interval = '1 day')", MIRROR, after=NO_MIRROR),
    own("Mirror.drop", "DROP MIRROR m#", MIRROR, after=NO_MIRROR),
]

SAMPLES = QUERIES + CHANGES + SESSIONS + DEFINITIONS + ADMINISTRATION + DATASETS + STREAMS
