// What expressions are made of: operators, functions, casts and forms of the grammar, by the type they give. {type} is an
// expression of that type, [type] a constant. What the server and PostgreSQL do not agree on is taken out by name, in Restriction.all.
enum Productions {
    static let expressions: [SQLKind: [String]] = [
        .int2: ["{int2} + {int2}", "{int2} % {int2}", "{int2} % [int2]", "-{int2}", "({int4} % 100)::int2", "{int2} & {int2}"],
        .int4: [
            "{int4} + {int4}", "{int4} - {int2}", "{int4} * {int4}", "{int4} / {int4}", "{int4} / [int4]", "{int4} % {int4}", "{int4} % [int4]",
            "-{int4}", "abs({int4})", "{int2} + {int4}",
            "{int4} & {int4}", "{int4} | {int4}", "{int4} # {int4}", "~{int4}", "{int4} << 2", "{int4} >> 1", "length({text})", "octet_length({text})",
            "strpos({text}, {text})", "{text}::int4", "{float8}::int4", "{numeric}::int4", "{int8}::int4", "{bool}::int4", "{date} - {date}", "ascii({text})",
            "greatest({int4}, {int4}, {int2})", "least({int4}, {int4})", "nullif({int4}, {int4})", "coalesce({int4}, {int2}, 0)",
            "CASE WHEN {bool} THEN {int4} ELSE {int2} END", "CASE {int4} WHEN 1 THEN 10 WHEN 2 THEN {int4} END", "position('a' in {text})",
            "char_length({text})", "bit_length({text})", "mod({int4}, 7)", "sign({int4})::int4", "length({bytea})", "jsonb_array_length('[1,2]'::jsonb)",
            "div({int4}, 7)::int4", "width_bucket({int4}, 0, 10, 5)",
        ],
        .int8: [
            "{int8} + {int4}", "{int8} - {int8}", "{int8} * {int2}", "{int8} / [int8]", "{int8} % [int8]", "-{int8}", "abs({int8})", "{int4}::int8",
            "{numeric}::int8", "{float8}::int8", "{text}::int8", "CASE WHEN {bool} THEN {int4} ELSE {int8} END", "coalesce({int8}, {int4})",
            "greatest({int8}, {int4})", "nullif({int8}, {int4})", "{int8} & {int8}",
        ],
        .float8: [
            "{float8} + {float8}", "{float8} - {int4}", "{float8} * {float8}", "{float8} / {float8}", "-{float8}", "abs({float8})", "{int4}::float8",
            "{numeric}::float8", "{text}::float8", "round({float8})", "floor({float8})", "ceil({float8})", "trunc({float8})", "sign({float8})",
            "sqrt({float8})", "{float8} * {numeric}", "power({float8}, 2)", "extract(epoch from {interval})::float8", "coalesce({float8}, {int4})",
            "CASE WHEN {bool} THEN {float8} ELSE 1 END", "greatest({float8}, {float8})", "least({float8}, {int4})", "date_part('year', {timestamp})",
            "{int4}::float4::float8", "exp(1.0::float8)", "ln({float8})",
        ],
        .numeric: [
            "{numeric} + {numeric}", "{numeric} - {int4}", "{numeric} * {numeric}", "{numeric} / {numeric}", "{numeric} / {int4}", "{numeric} % {numeric}",
            "-{numeric}", "abs({numeric})", "round({numeric})", "round({numeric}, 1)", "round({numeric}, -1)", "trunc({numeric})", "trunc({numeric}, 1)",
            "floor({numeric})", "ceil({numeric})", "{int4}::numeric", "{float8}::numeric", "{text}::numeric", "{numeric}::numeric(10,1)",
            "{int8}::numeric(20,2)", "sign({numeric})", "coalesce({numeric}, 0)", "coalesce({numeric}, {int8}::numeric)",
            "CASE WHEN {bool} THEN {numeric} ELSE {int4} END",
            "greatest({numeric}, {int4})", "extract(year from {date})", "extract(month from {timestamp})", "extract(dow from {date})",
            "extract(epoch from {timestamp})", "extract(second from {timestamp})", "extract(day from {timestamptz})", "extract(hour from {interval})",
            "mod({numeric}, 3)", "{int4} * 1.5", "{int4} / 2.0", "nullif({numeric}, 0)", "extract(week from {date})", "extract(isodow from {date})",
            "extract(quarter from {date})", "extract(doy from {date})",
        ],
        .bool: [
            "{int4} = {int4}", "{int4} <> {int2}", "{int8} < {int4}", "{int2} >= [int2]", "{numeric} = {int4}", "{numeric} > {numeric}",
            "{float8} < {float8}", "{float8} = {numeric}", "{float8} >= {int4}", "{text} = {text}", "{text} < {text}", "{text} <> [text]", "{date} = {date}",
            "{date} < [date]", "{timestamp} < {timestamp}", "{date} <= {timestamp}", "{timestamptz} = {timestamptz}", "{timestamptz} > [timestamptz]",
            "{interval} < {interval}", "{interval} = {interval}", "{uuid} = {uuid}", "{uuid} < {uuid}", "{bytea} = {bytea}", "{bytea} < {bytea}",
            "{jsonb} = {jsonb}", "{jsonb} @> {jsonb}", "{jsonb} ? 'a'", "{bool} AND {bool}", "{bool} OR {bool}", "NOT {bool}", "{bool} = {bool}",
            "{bool} < {bool}", "{int4} IS NULL", "{text} IS NOT NULL", "{bool} IS TRUE", "{bool} IS NOT FALSE", "{bool} IS UNKNOWN",
            "{int4} IS DISTINCT FROM {int4}", "{text} IS NOT DISTINCT FROM {text}", "{int4} BETWEEN [int4] AND {int4}", "{int4} NOT BETWEEN {int4} AND 10",
            "{date} BETWEEN [date] AND [date]", "{int4} BETWEEN SYMMETRIC 5 AND {int4}", "{int4} IN ([int4], [int4], {int4})", "{text} IN ([text], [text])",
            "{int4} NOT IN (1, 2, NULL)", "{text} NOT IN ([text], [text])", "{numeric} IN (1, 2.5)", "{text} LIKE 'a%'", "{text} LIKE '_b%'",
            "{text} NOT LIKE '%c'", "{text} ILIKE 'A%'", "{text} LIKE 'a\\%'", "{text} LIKE {text}", "{text} ~ '^a'", "{text} ~* 'B'", "{text} !~ '[0-9]+'",
            "({int4}, {text}) = ({int4}, {text})", "({int4}, {int4}) < ({int4}, {int4})", "{int4} = ANY (ARRAY[1, 2, 3])", "{int4} = ANY ('{1,2,NULL}')",
            "{int4} <> ALL (ARRAY[1, {int4}])", "{int4}::bool", "{text}::bool", "starts_with({text}, 'a')", "coalesce({bool}, false)",
            "CASE WHEN {bool} THEN {bool} ELSE {int4} > 0 END", "{int4} = '3'", "'2024-01-31' >= {date}", "{text} > 'B'", "{text} SIMILAR TO 'a(b|c)+'",
            "isfinite({date})", "({int4}, {int4}) IS NULL", "({date}, {date}) OVERLAPS ({date}, {date})",
        ],
        .text: [
            "{text} || {text}", "{text} || {int4}", "{int4} || {text}", "upper({text})", "lower({text})", "substr({text}, 2)", "substr({text}, 2, 1)",
            "substring({text} from 1 for 2)", "substring({text}, -1, 3)", "left({text}, 2)", "left({text}, -1)", "right({text}, 2)", "right({text}, -1)",
            "trim({text})", "trim(both 'a' from {text})", "ltrim({text}, 'a')", "rtrim({text})", "replace({text}, 'a', 'bb')", "lpad({text}, 5)",
            "lpad({text}, 4, 'xy')", "rpad({text}, 4, '*')", "repeat({text}, 2)", "reverse({text})", "initcap({text})", "split_part({text}, ' ', 1)",
            "split_part({text}, ' ', -1)", "concat({text}, {int4}, {bool})", "concat_ws('-', {text}, {numeric}, {date})", "{int4}::text", "{int8}::text",
            "{float8}::text", "{numeric}::text", "{bool}::text", "{date}::text", "{timestamp}::text", "{timestamptz}::text", "{interval}::text",
            "{uuid}::text", "{bytea}::text", "{jsonb}::text", "{text}::varchar(2)", "translate({text}, 'ab', 'x')", "md5({text})", "coalesce({text}, 'none')",
            "nullif({text}, '')", "CASE WHEN {bool} THEN {text} ELSE 'else' END", "greatest({text}, {text})", "chr(65 + abs({int4} % 26))",
            "to_char({date}, 'YYYY-MM-DD')", "to_char({timestamp}, 'HH24:MI:SS Day')", "to_char({int4}, '999,999')", "to_char({numeric}, 'FM9990.00')",
            "format('%s-%s', {text}, {int4})", "quote_literal({text})", "quote_ident({text})", "to_hex({int4})", "regexp_replace({text}, 'a+', 'X')",
            "regexp_replace({text}, '[a-c]', '<\\&>', 'g')", "encode({bytea}, 'hex')", "{jsonb} ->> 'a'", "string_to_array({text}, ' ')::text",
            "overlay({text} placing 'ZZ' from 2)", "left({text}, {int4} % 3)", "btrim({text}, ' a')", "pg_typeof({int4} + {int2})::text",
            "pg_typeof({int4} / 2.0)::text", "pg_typeof({date} + 1)::text", "encode({bytea}, 'base64')",
        ],
        .date: [
            "{date} + {int2}", "{date} - 7", "{timestamp}::date", "{date}::text::date", "{timestamptz}::date", "make_date(2024, 2, 29)",
            "coalesce({date}, '2000-01-01')", "greatest({date}, {date})", "CASE WHEN {bool} THEN {date} END", "nullif({date}, [date])",
            "least({date}, '2024-01-15')", "to_date('2024-02-03', 'YYYY-MM-DD')",
        ],
        .timestamp: [
            "{timestamp} + {interval}", "{timestamp} - {interval}", "{date} + {interval}", "date_trunc('month', {timestamp})",
            "date_trunc('hour', {timestamp})", "date_trunc('week', {timestamp})", "{date}::timestamp", "{timestamp}::text::timestamp",
            "{timestamptz} AT TIME ZONE 'Europe/Berlin'", "{timestamptz}::timestamp", "coalesce({timestamp}, {date})",
            "CASE WHEN {bool} THEN {timestamp} ELSE {date} END", "greatest({timestamp}, {date})", "date_trunc('decade', {timestamp})",
            "{date} + time '10:30'",
        ],
        .timestamptz: [
            "{timestamptz} + {interval}", "{timestamptz} - {interval}", "{timestamp} AT TIME ZONE 'UTC'", "{timestamp} AT TIME ZONE 'America/New_York'",
            "date_trunc('day', {timestamptz})", "{timestamp}::timestamptz", "{date}::timestamptz", "coalesce({timestamptz}, {timestamp})",
            "to_timestamp({int4})", "date_trunc('day', {timestamptz}, 'Asia/Tokyo')", "{timestamptz}::text::timestamptz",
        ],
        .interval: [
            "{interval} + {interval}", "{interval} - {interval}", "{interval} * 2", "{interval} / 3", "-{interval}", "{timestamp} - {timestamp}",
            "{timestamptz} - {timestamptz}", "age({timestamp}, {timestamp})", "justify_days({interval})", "justify_hours({interval})",
            "{int4} * interval '1 day'", "make_interval(days => {int4})", "{interval}::text::interval", "{interval} * 1.5", "{timestamp} - {date}",
        ],
        .uuid: ["{uuid}::text::uuid", "coalesce({uuid}, [uuid])", "nullif({uuid}, [uuid])"],
        .bytea: ["{bytea} || {bytea}", "decode('6162', 'hex')", "substr({bytea}, 1, 1)", "coalesce({bytea}, '\\x00')", "convert_to({text}, 'UTF8')"],
        .jsonb: [
            "{jsonb} -> 'a'", "{jsonb} -> 0", "{jsonb} || {jsonb}", "to_jsonb({int4})", "to_jsonb({text})", "jsonb_build_object('k', {int4}, 'd', {date})",
            "jsonb_build_array({text}, {bool}, {numeric})", "{jsonb} #> '{a}'", "{jsonb} - 'a'", "coalesce({jsonb}, '{}')", "to_jsonb({numeric})",
            "jsonb_strip_nulls({jsonb})", "jsonb_set({jsonb}, '{a}', '5')", "{jsonb}::text::jsonb",
        ],
    ]

    static let aggregates: [SQLKind: [String]] = [
        .int8: [
            "count(*)", "count({int4})", "count(DISTINCT {text})", "sum({int4})", "sum({int2})", "sum({int4}) FILTER (WHERE {bool})",
            "count(*) FILTER (WHERE {bool})", "max({int8})",
        ],
        .numeric: [
            "sum({numeric})", "sum({int8})", "avg({int4})", "avg({numeric})", "min({numeric})", "max({numeric})", "avg({int8})",
            // Whether DISTINCT keeps 1.0 or 1.00 depends on the order of the rows.
            "trim_scale(sum(DISTINCT {numeric}))",
            "stddev({int4})", "var_pop({int4})",
        ],
        .int4: ["min({int4})", "max({int4})", "bit_and({int4})", "bit_or({int4})"],
        // Of 0 and -0 either is the least; the sum makes them one.
        .float8: ["min({float8}) + 0", "max({float8}) + 0", "percentile_cont(0.5) WITHIN GROUP (ORDER BY {int4})"],
        .text: [
            "min({text})", "max({text})", "string_agg({text}, ',' ORDER BY a.id)", "array_agg({int4} ORDER BY a.id)::text",
            "array_agg({text} ORDER BY a.id)::text",
        ],
        .bool: ["bool_and({bool})", "bool_or({bool})", "every({bool})"],
        .date: ["min({date})", "max({date})"],
        .timestamp: ["min({timestamp})", "max({timestamp})"],
        .interval: ["max({interval})", "sum({interval})"],
        .jsonb: ["jsonb_agg({int4} ORDER BY a.id)"],
    ]

    /// Every operator, function and form by its text.
    static let all = Set(expressions.values.joined()).union(aggregates.values.joined()).union(windows)

    /// Shapes of statements.
    static let queries = [
        "SELECT", "SELECT DISTINCT", "ORDER BY LIMIT", "GROUP BY", "HAVING", "JOIN", "LEFT JOIN", "FULL JOIN", "UNION", "UNION ALL", "EXCEPT", "INTERSECT",
        "IN (SELECT)", "EXISTS", "scalar subquery", "WITH", "window",
    ]
    static let windows = [
        "row_number()", "rank()", "lag({int4})", "lead({text}, 2)", "count(*)", "sum({int2})", "first_value({int4})", "last_value({date})", "ntile(3)",
    ]
    static let changes = [
        "INSERT VALUES", "INSERT SELECT", "ON CONFLICT DO NOTHING", "ON CONFLICT DO UPDATE", "UPDATE", "UPDATE by key", "UPDATE FROM", "DELETE",
        "DELETE by key",
    ]
}
