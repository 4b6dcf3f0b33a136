"""Every function, aggregate, operator and cast that PostgreSQL's catalog has for the types below, over values at their edges, on both servers.

  signatures.py PORT POSTGRES_PORT [REGEX]

Prints a line for each that differs, and how: missing, wrong (another value), type, refused (a value that PostgreSQL takes) or lax (one that it refuses).
"""
import collections
import random
import re
import sys

import psycopg

ROWS, PLACES = 60, 6
VALUES = {
    "bool": ["t", "f"],
    "int2": ["0", "1", "-1", "7", "32767", "-32768"],
    "int4": ["0", "1", "2", "3", "-1", "-2", "12", "65", "2024"],
    "int8": ["0", "1", "-3", "10", "9223372036854775807", "-9223372036854775808"],
    "float4": ["0", "1.5", "-2.5", "0.1", "NaN", "Infinity", "3e38"],
    "float8": ["0", "1", "0.5", "-2.5", "90", "NaN", "Infinity", "-Infinity", "1e308", "1e-300"],
    "numeric": ["0", "1.50", "-2.5", "10", "0.000000000012", "NaN", "Infinity", "1234.5678"],
    "text": ["", "a", "ab c", " Ab,c ", "é😀", "e\u0301", "a\\b", "1", "%", "day", "epoch", "hex", "UTC", "YYYY-MM-DD"],
    "bytea": ["", "\\x00ff", "a", "abc"],
    "date": ["2024-02-29", "1999-12-31", "0044-03-15 BC", "infinity", "-infinity"],
    "time": ["00:00", "12:34:56.789", "24:00"],
    "timestamp": ["2024-02-29 12:34:56.789", "2024-03-31 02:30", "2024-10-27 02:30", "1969-12-31 23:59:59", "infinity", "-infinity"],
    "timestamptz": ["2024-02-29 12:34:56.789+00", "2024-03-30 12:00+00", "2024-10-27 00:30+00", "infinity", "-infinity"],
    "interval": ["0", "1 day", "25:00:00.5", "1 year 2 mons -3 days", "-1 mon", "-1 day +02:00"],
    "uuid": ["00000000-0000-0000-0000-000000000000", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
    "json": ["null", "1.50", '"a"', "[]", '[1, "a", null]', '{"a": {"b": null}, "1": [2]}'],
    "jsonb": ["null", "1.50", "true", '"a"', "[]", "{}", '[1, "a", null]', '{"a": {"b": null}, "1": [2]}'],
    "inet": ["10.1.2.3", "10.1.2.3/8", "::1", "255.255.255.255"],
    "_int4": ["{}", "{1}", "{1,2,3}", "{3,NULL,1}"],
    "_text": ["{}", "{a}", "{a,b}", "{1,0}", "{a,NULL}"],
}
STAND_INS = {"anyarray": "_int4", "anycompatiblearray": "_int4", "anyelement": "int4", "anycompatible": "int4", "anynonarray": "int4", "any": "text"}
SIGNATURES = """
    SELECT quote_ident(proname) || '(' || rtrim(repeat('{}, ', pronargs), ', ') || ')', prokind = 'a',
      (proargtypes::oid[])[:pronargs - 2] || coalesce(nullif(provariadic, 0), proargtypes[pronargs - 1]), prorettype
    FROM pg_proc p WHERE pronamespace = 11 AND provolatile <> 'v' AND pronargs > 0 AND prokind <> 'w'
      AND obj_description(oid, 'pg_proc') !~ '^(implementation|I/O|deprecated|aggregate |less-equal|hash|window RANGE|larger|smaller|adjust)'
      AND proname !~ '^(pg_|gin_|.*subdiff|.*populate|has_|row_sec|current_|ts_|xml|int[248]|float[48]|numeric_|text|date_(in|out)|d(exp|log|pow|round|trunc|sqrt|cbrt))'
      AND oid NOT IN (SELECT castfunc FROM pg_cast UNION SELECT aggfnoid FROM pg_aggregate WHERE aggkind <> 'n') AND proname NOT IN (SELECT typname FROM pg_type)
    UNION ALL SELECT CASE oprleft WHEN 0 THEN '' ELSE '{} ' END || oprname || ' {}', false, array_remove(ARRAY[oprleft, oprright], 0), oprresult
    FROM pg_operator WHERE oprname !~ '^~[<>]'
    UNION ALL SELECT '{}::' || typname, false, ARRAY[castsource], casttarget FROM pg_cast JOIN pg_type t ON t.oid = casttarget
    UNION ALL SELECT '{}::text' || back, false, ARRAY[oid], 25 FROM pg_type, unnest(ARRAY['', '::' || format_type(oid, NULL)]) back WHERE typtype = 'b'
    ORDER BY 1, 3
"""
server, postgres = (
    psycopg.connect(host="127.0.0.1", port=port, user="admin", dbname=name, autocommit=True, prepare_threshold=None)
    for port, name in zip(sys.argv[1:3], ("leibrix", "postgres")))
chance = random.Random(1)
rows = [{f"{kind}_{place}": chance.choice(values * 3 + [None]) for kind, values in VALUES.items() for place in range(PLACES)} for _ in range(ROWS)]


def fill(side):
    side.execute("SET TimeZone = 'Europe/Berlin'; SET statement_timeout = '20s'")
    for kind in VALUES:
        names = [f"{kind}_{place}" for place in range(PLACES)]
        side.execute(f"CREATE TEMPORARY TABLE of_{kind} (id int, {', '.join(name + ' ' + re.sub('^_(.*)', lambda m: m[1] + '[]', kind) for name in names)})")
        with side.cursor().copy(f"COPY of_{kind} FROM STDIN") as copy:
            for number, row in enumerate(rows):
                copy.write_row([number, *(row[name] for name in names)])


def answer(side, sql):
    """The type, and by the first column the texts of the second; or the SQLSTATE and the message."""
    try:
        result = side.execute(sql).pgresult
    except psycopg.Error as error:
        assert not side.broken, sql
        return error.sqlstate, str(error).splitlines()[0][:90]
    values = collections.defaultdict(list)
    for row in range(result.ntuples):
        values[int(result.get_value(row, 0))].append((cell := result.get_value(row, 1)) and cell.decode()[:200])
    return result.ftype(1), values


def differences(form, is_aggregate, kinds):
    names = [f"{kind}_{place}" for place, kind in enumerate(kinds)]
    first, *others = dict.fromkeys(kinds)
    size = 3 if is_aggregate else 1

    def ask(side, keys):
        tables = f"of_{first}" + "".join(f" JOIN of_{kind} USING (id)" for kind in others)
        chosen = f"SELECT id, id / {size} AS k, {', '.join(names)} FROM {tables} WHERE id / {size} IN ({', '.join(map(str, keys))}) ORDER BY id"
        return answer(side, f"SELECT k, {form.format(*names)} FROM ({chosen}) t" + " GROUP BY k" * is_aggregate)

    def given(key):
        return [row[name] for row in rows[key * size:][:size] for name in names]

    expected = {key: ask(postgres, [key]) for key in range(ROWS // size)}
    taken = [key for key, (kind, _) in expected.items() if isinstance(kind, int)]
    kind, values = ask(server, taken or [-1])
    if isinstance(kind, str):
        yield "missing" if kind[:2] in ("42", "0A") else "refused", values
        return
    if taken and kind != expected[taken[0]][0]:
        yield "type", f"{kind} for {expected[taken[0]][0]}"
    if wrong := {f"{given(key)}: {values[key]} for {expected[key][1][key]}" for key in taken if values[key] != expected[key][1][key]}:
        yield "wrong", "; ".join(sorted(wrong, key=len)[:2])
    for key in {state: key for key, (state, _) in expected.items() if key not in taken}.values():
        if isinstance((got := ask(server, [key]))[0], int):
            yield "lax", f"{given(key)}: {got[1][key]} for {expected[key][0]}"
            return


for each in (server, postgres):
    fill(each)
types = {oid: STAND_INS.get(name, name) for oid, name in postgres.execute("SELECT oid, typname FROM pg_type")}
counts = collections.Counter()
for form, is_aggregate, arguments, result in postgres.execute(SIGNATURES).fetchall():
    kinds = [types[oid] for oid in arguments]
    # Series between edges have no end.
    if {*kinds, types[result]} <= VALUES.keys() and len(kinds) <= PLACES and "series" not in form and re.search("".join(sys.argv[3:]), form.format(*kinds)):
        found = list(differences(form, is_aggregate, kinds))
        counts.update([how for how, _ in found] or ["same"])
        for how, detail in found:
            print(f"{how} {form.format(*kinds)} -- {detail}", flush=True)
print(", ".join(f"{count} {how}" for how, count in counts.most_common()))
