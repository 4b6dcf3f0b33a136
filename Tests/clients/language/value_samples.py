"""Values of each type. The first two are ordinary and differ; calls get those. The others are edge cases."""

DAYS = "2026-03-29", "2024-02-29"
TIMES = "2026-03-29 01:30:15.25", "2024-02-29 23:00:00"

VALUES = {
    "bool": ["t", "f"],
    "int2": ["7", "2", "-32768", "0"],
    "int4": ["7", "2", "-2147483648", "0"],
    "int8": ["7", "2", "9223372036854775807", "-1"],
    "float4": ["0.75", "2.5", "NaN", "-Infinity", "1e-30"],
    "float8": ["0.75", "2.5", "NaN", "Infinity", "-1.5e300"],
    "numeric": ["7.250", "2.5", "NaN", "-0.000001", "123456789012345678901234567890123456789012.5"],
    "numeric(12,3)": ["7.250", "2.500", "-999999999.999"],
    "text": ["Ab cd ab", "b", "", " it's ü\\ "],
    "varchar": ["Ab cd ab", "b", ""],
    "bpchar": ["Ab cd", "b"],
    "name": ["admin", "b"],
    "citext": ["Ab cd ab", "B"],
    "bytea": ["\\x41620063", "\\x62", "\\x"],
    "bit": ["1", "0"],
    "varbit": ["10110", "01100"],
    "date": [*DAYS, "infinity", "0044-03-15 BC"],
    "time": ["01:30:15.25", "23:00:00", "24:00:00"],
    "timetz": ["01:30:15.25+02", "23:00:00-05:30"],
    "timestamp": [*TIMES, "infinity", "-infinity", "1969-12-31 23:59:59.999999"],
    "timestamptz": [TIMES[0] + "+02", TIMES[1] + "-05", "infinity", "1969-12-31 23:59:59.999999+00"],
    "interval": ["1 year 2 mons 3 days 04:05:06.5", "7 days", "-1 mons +30 days", "00:00:00"],
    "uuid": ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "018f0000-0000-7000-8000-000000000001"],
    "json": ['{"b": [1, 2.50], "a": {"c": null}}', '{"a": 1}', "null", '"x"'],
    "jsonb": ['{"b": [1, 2.50], "a": {"c": null}}', '{"a": 1}', "null", "7"],
    "jsonpath": ["$.b[*]", "$.a"],
    "hstore": ["a=>1, b=>NULL", "a=>1"],
    "inet": ["192.168.1.5/24", "192.168.1.9", "::1"],
    "cidr": ["192.168.0.0/16", "192.168.1.0/24"],
    "macaddr": ["08:00:2b:01:02:03", "08:00:2b:ff:00:01"],
    "tsvector": ["ab:1A cd:2 rat:3", "cd:1"],
    "tsquery": ["ab & cd", "rat"],
    "oid": ["1259", "23"],
    "regclass": ["pg_class", "pg_type"],
    "regtype": ["integer", "text"],
    "regconfig": ["english", "simple"],
    "int4range": ["[2,9)", "[7,12)", "empty", "(,3]"],
    "int8range": ["[2,9)", "[7,12)"],
    "numrange": ["[2.5,9)", "(7,12.25]"],
    "daterange": ["[2024-01-01,2026-04-01)", "[2026-01-01,)"],
    "tsrange": ["[2024-01-01,2026-04-01)", "[2026-01-01,)"],
    "tstzrange": ["[2024-01-01 00:00+00,2026-04-01 00:00+02)", "[2026-01-01 00:00+00,)"],
    "int4multirange": ["{[2,5),[7,9)}", "{[4,8)}", "{}"],
    "int8multirange": ["{[2,5),[7,9)}", "{[4,8)}"],
    "nummultirange": ["{[2.5,5),[7,9)}", "{[4,8)}"],
    "datemultirange": ["{[2024-01-01,2025-01-01)}", "{[2024-06-01,)}"],
    "tsmultirange": ["{[2024-01-01,2025-01-01)}", "{[2024-06-01,)}"],
    "tstzmultirange": ["{[2024-01-01 00:00+00,2025-01-01 00:00+00)}", "{[2024-06-01 00:00+00,)}"],
    "int4[]": ["{7,2,3}", "{2,5}", "{}", "{1,NULL}"],
    "text[]": ["{a,c}", "{b,a}", '{"","a b",NULL}'],
    "float4[]": ["{0.1,0.2,0.4,1}", "{0.5,0.25,1,1}"],
    "float8[]": ["{0.25,0.5,0.75}", "{0.5,1,0.125}"],
    "numeric[]": ["{7.250,2}", "{2.5}"],
    "timestamptz[]": ['{"2026-03-29 01:30:15.25+02"}', '{"2024-02-29 23:00:00-05",infinity}'],
}

# PostgreSQL has none of these, so a literal of the type judges its other frames.
ENGINE_VALUES = {
    "tinyint": ["7", "2", "-128"],
    "utinyint": ["7", "2", "255"],
    "usmallint": ["7", "2", "65535"],
    "uinteger": ["7", "2", "4294967295"],
    "ubigint": ["7", "2", "18446744073709551615"],
    "hugeint": ["7", "2", "-170141183460469231731687303715884105727"],
    "uhugeint": ["7", "2", "340282366920938463463374607431768211455"],
    "time_ns": ["01:30:15.000001750", "01:30:15.000002"],
    "timestamp_s": ["2026-03-29 01:30:15", TIMES[1]],
    "timestamp_ms": ["2026-03-29 01:30:15.25", TIMES[1]],
    "timestamp_ns": ["2026-03-29 01:30:15.000001750", "2026-03-29 01:30:15.000002", "1969-12-31 23:59:59.999999999"],
}

# The types of the catalog's own columns, which have a cast to text at most.
CATALOG_VALUES = {
    "aclitem": "admin=r/admin", "char": "r", "cid": "7", "int2vector": "1 2", "oidvector": "23 25",
    "pg_snapshot": "10:20:", "txid_snapshot": "10:20:", "refcursor": "c", "regcollation": '"C"',
    "regdictionary": "simple", "regnamespace": "pg_catalog", "regoper": "||/", "regoperator": "+(integer,integer)",
    "regproc": "version", "regprocedure": "version()", "regrole": "admin", "tid": "(0,1)", "xid": "7", "xid8": "7",
}  # fmt: skip
# PostgreSQL reads no value of these.
WITHOUT_INPUT = {"pg_dependencies", "pg_mcv_list", "pg_ndistinct", "pg_node_tree"}

# What every type goes through, with each of its values and the first one.
VALUE_FORMS = ["{0}", "CAST({0} AS text)", "{0} < {1}"]
# The forms of the grammar, with its two ordinary values.
TYPE_FORMS = [
    "{0} IS DISTINCT FROM {1}",
    "{0} IN ({1}, {0})",
    "{0} BETWEEN {1} AND {0}",
    "{0} = ANY (ARRAY[{1}, {0}])",
    "{0} >= ALL (SELECT {1})",
    "coalesce({0}, {1})",
    "nullif({0}, {1})",
    "greatest({0}, {1})",
    "CASE WHEN {0} IS NULL THEN {1} ELSE {0} END",
]

# The types that stand for a polymorphic one. Each row gives one case.
POLYMORPHIC = [
    {"element": "int4", "array": "int4[]", "range": "int4range", "multirange": "int4multirange"},
    {"element": "text", "array": "text[]"},
    {"element": "timestamptz", "array": "timestamptz[]", "range": "tstzrange", "multirange": "tstzmultirange"},
]

# DuckDB's names in its function catalog.
ENGINE_NAMES = {
    "BOOLEAN": "bool", "SMALLINT": "int2", "INTEGER": "int4", "BIGINT": "int8", "FLOAT": "float4", "DOUBLE": "float8",
    "DECIMAL": "numeric(12,3)", "VARCHAR": "text", "BLOB": "bytea", "BIT": "varbit", "DATE": "date", "TIME": "time",
    "TIME WITH TIME ZONE": "timetz", "TIMESTAMP": "timestamp", "TIMESTAMP WITH TIME ZONE": "timestamptz",
    "INTERVAL": "interval", "UUID": "uuid", "JSON": "json", "ANY": "int4", "T": "int4", "ANY[]": "int4[]",
    "T[]": "int4[]", "VARCHAR[]": "text[]", "DOUBLE[]": "float8[]", "INTEGER[]": "int4[]", "BIGINT[]": "int4[]",
}  # fmt: skip
