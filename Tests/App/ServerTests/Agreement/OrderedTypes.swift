// Types whose values do not sort as their bytes do, and the places in a query where values are compared.
enum OrderedTypes {
    static let preparation = ["CREATE EXTENSION IF NOT EXISTS citext", "CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy')", "CREATE TYPE pair AS (a int, b text)"]

    static let values: KeyValuePairs = [
        "int[]": ["{1,2}", "{1,NULL}", "{}", "{1}", "{10}"],
        "text[]": ["{a}", "{a,b}", "{NULL}", "{}", "{B}"],
        "numeric": ["1.5", "10", "9.99", "NaN", "-3"],
        "numeric[]": ["{1.5}", "{10}", "{9}", "{9,1}", "{}"],
        "jsonb": ["{\"a\":1}", "[1]", "10", "9", "\"x\""],
        "inet": ["10.0.0.1", "9.0.0.1", "10.0.0.0/8", "::1", "9.0.0.10"],
        "int4range": ["[1,3)", "[10,12)", "[9,)", "empty", "(,4)"],
        "mood": ["sad", "ok", "happy", "ok", "sad"],
        "pair": ["(1,a)", "(1,)", "(10,b)", "(9,c)", "(,)"],
        "citext": ["a", "B", "c", "D", "e"],
        "uuid": ["00000000000000000000000000000001", "ff000000000000000000000000000001", "80000000000000000000000000000001", "7f000000000000000000000000000001"],
        "timetz": ["10:00+02", "09:00+00", "23:00-05", "01:00+05", "12:00+00"],
        "interval": ["1 day", "25 hours", "-1 mon 40 days", "1 mon -29 days 2 hours", "-1 s"],
        "bytea": ["\\x00", "\\xff", "\\x", "\\x0001", "\\x7f"],
        "char(3)": ["a", "b ", "ab", "c", ""],
        "date": ["2024-01-01", "infinity", "-infinity", "0001-01-01 BC", "2025-01-01"],
    ]

    /// Where a type still differs, by a part of the query.
    static let exceptions = ["numeric[]": "min(v)", "interval": "> all"]

    /// Over t (id, v), with two of the values.
    static func queries(_ one: String, _ other: String) -> [String] {
        [
            "select id from t where v between \(one) and \(other) or v between \(other) and \(one)",
            "select id from t where v >= \(one) and v <= \(other)",
            "select a.id, b.id from t a join t b on a.v = b.v",
            "select a.id, b.id from t a left join t b on a.v < b.v",
            "select a.id, b.id from t a join t b on a.v <= b.v and a.id > b.id",
            "select a.id, b.id from t a join t b on a.v <> b.v and a.id % 2 = b.id % 2",
            "select a.id, b.id from t a full join t b using (v)",
            "select id, v in (select v from t where id < 3), v not in (select v from t where id in (1, 6)) from t",
            "select id, v > all (select v from t where id < 3), v < any (select v from t b where b.id < a.id) from t a",
            "select id, v in (\(one), \(other)), nullif(v, \(one)), greatest(v, \(one)), least(v, \(other)), case v when \(other) then 1 end, v is distinct from \(other) from t",
            "select id, rank() over (order by v desc), count(*) over (partition by v), lag(v) over (order by v, id) from t",
            "select id from t order by v desc, id limit 3",
            "select id, (select v from t b where b.id >= a.id order by v limit 1), (select count(*) from t b where b.v < a.v) from t a",
            "select v from (select v, row_number() over (partition by id % 2 order by v desc) r from t) x where r <= 2",
            "select distinct on (id % 2) v from t order by id % 2, v",
            "select v from t except select v from t where id < 3",
            "select v, count(*) from t group by rollup(v)",
            "select min(v), max(v) from t",
            "select array_agg(id order by v, id), count(distinct v), percentile_disc(0.5) within group (order by v), mode() within group (order by v) from t",
            "select id from t where (v, id)>(\(one), 1)",
        ]
    }
}
