// The functions that one template of the engine's SQL expresses.
//
// A key is the name and the number of arguments. In a template, `#` and a letter and a digit stand for that argument
// as: t text, i integer, f double, b condition, m date or datetime, d date, s timestamp, v it is.

enum FunctionTable {
    static let synonyms = [
        "UCASE": "UPPER", "LCASE": "LOWER", "SUBSTR": "SUBSTRING", "MID": "SUBSTRING", "OCTET_LENGTH": "LENGTH",
        "CHARACTER_LENGTH": "CHAR_LENGTH", "REGEXP_LIKE": "REGEXP", "POWER": "POW", "CEILING": "CEIL",
        "DAYOFMONTH": "DAY", "CURRENT_DATE": "CURDATE", "CURRENT_TIME": "CURTIME", "CURRENT_TIMESTAMP": "NOW",
        "LOCALTIME": "NOW", "LOCALTIMESTAMP": "NOW", "SYSDATE": "NOW", "ISNULL": "IS NULL",
    ]

    private static let conditions = [
        "NOT/1": "(NOT #b1)",
        "XOR/2": "(#b1 <> #b2)",
        "IS NULL/1": "(#v1 IS NULL)",
        "IS NOT NULL/1": "(#v1 IS NOT NULL)",
        "IS TRUE/1": "(#b1 IS TRUE)",
        "IS NOT TRUE/1": "(#b1 IS NOT TRUE)",
        "IS FALSE/1": "(#b1 IS FALSE)",
        "IS NOT FALSE/1": "(#b1 IS NOT FALSE)",
        "LIKE/3": "(#t1 LIKE #t2 ESCAPE #t3)",
        "REGEXP/2": "regexp_matches(#t1, #t2)",
    ]

    private static let texts = [
        "UPPER/1": "upper(#t1)",
        "LOWER/1": "lower(#t1)",
        "REVERSE/1": "reverse(#t1)",
        "MD5/1": "md5(#t1)",
        "HEX/1": "hex(#v1)",
        "TRIM/1": "trim(#t1, ' ')",
        "LTRIM/1": "ltrim(#t1, ' ')",
        "RTRIM/1": "rtrim(#t1, ' ')",
        "TRIM LEADING/2": "regexp_replace(#t1, '^(' || regexp_escape(#t2) || ')+', '')",
        "TRIM TRAILING/2": "regexp_replace(#t1, '(' || regexp_escape(#t2) || ')+$', '')",
        "TRIM BOTH/2": "regexp_replace(#t1, replace('^(_)+|(_)+$', '_', regexp_escape(#t2)), '', 'g')",
        "REPLACE/3": "replace(#t1, #t2, #t3)",
        "REPEAT/2": "repeat(#t1, #i2)",
        "SPACE/1": "repeat(' ', #i1)",
        "LPAD/3": "CASE WHEN #i2 >= 0 THEN lpad(#t1, CAST(#i2 AS INTEGER), #t3) END",
        "RPAD/3": "CASE WHEN #i2 >= 0 THEN rpad(#t1, CAST(#i2 AS INTEGER), #t3) END",
        "LEFT/2": "left(#t1, CASE WHEN #i2 < 0 THEN 0 ELSE #i2 END)",
        "RIGHT/2": "right(#t1, CASE WHEN #i2 < 0 THEN 0 ELSE #i2 END)",
        "SUBSTRING/2": "substring(#t1, #i2, CASE WHEN #i2 = 0 OR -#i2 > length(#t1) THEN 0 ELSE 2147483647 END)",
        "SUBSTRING/3": "substring(#t1, #i2, CASE WHEN #i2 = 0 OR #i3 < 0 OR -#i2 > length(#t1) THEN 0 ELSE #i3 END)",
        "SUBSTRING_INDEX/3": """
        CASE WHEN left(#t1 || #t2, #i3) IS NULL THEN NULL WHEN #i3 = 0 OR #t2 = '' THEN ''
        ELSE array_to_string(list_slice(string_split(#t1, #t2),
        CASE WHEN #i3 > 0 THEN 1 ELSE #i3 END, CASE WHEN #i3 > 0 THEN #i3 ELSE -1 END), #t2) END
        """,
        "REGEXP_REPLACE/3": #"regexp_replace(#t1, #t2, regexp_replace(#t3, '\$([0-9])', '\\\1', 'g'), 'g')"#,
        "REGEXP_SUBSTR/2": "CASE WHEN regexp_matches(#t1, #t2) THEN regexp_extract(#t1, #t2) END",
        "MONTHNAME/1": "monthname(#m1)",
        "DAYNAME/1": "dayname(#m1)",
    ]

    private static let integers = [
        "&/2": "(#i1 & #i2)",
        "|/2": "(#i1 | #i2)",
        "SIGN/1": "sign(#f1)",
        "LENGTH/1": "strlen(#t1)",
        "CHAR_LENGTH/1": "length(#t1)",
        "ASCII/1": "CAST('0x0' || left(hex(left(#t1, 1)), 2) AS INTEGER)",
        "INSTR/2": "strpos(#t1, #t2)",
        "LOCATE/2": "strpos(#t2, #t1)",
        "LOCATE/3": """
        CASE WHEN #i3 < 1 OR strpos(substring(#t2, #i3), #t1) = 0 THEN 0
        ELSE strpos(substring(#t2, #i3), #t1) + #i3 - 1 END
        """,
        "STRCMP/2": "(CAST(#t1 > #t2 AS INTEGER) - CAST(#t1 < #t2 AS INTEGER))",
        "FIND_IN_SET/2": "coalesce(list_position(string_split(nullif(#t2, ''), ','), #t1), 0 * length(#t1 || #t2))",
        "YEAR/1": "year(#m1)",
        "QUARTER/1": "quarter(#m1)",
        "MONTH/1": "month(#m1)",
        "YEAR_MONTH/1": "(year(#m1) * 100 + month(#m1))",
        "WEEKOFYEAR/1": "weekofyear(#m1)",
        "DAY/1": "day(#m1)",
        "DAYOFYEAR/1": "dayofyear(#m1)",
        "DAYOFWEEK/1": "(dayofweek(#m1) + 1)",
        "WEEKDAY/1": "(isodow(#m1) - 1)",
        "DATEDIFF/2": "(#d1 - #d2)",
        "TO_DAYS/1": "(#d1 - DATE '1970-01-01' + 719528)",
        "UNIX_TIMESTAMP/0": "CAST(floor(epoch(now())) AS BIGINT)",
        "UNIX_TIMESTAMP/1": "CAST(floor(epoch(CAST(#m1 AS TIMESTAMPTZ))) AS BIGINT)",
    ]

    private static let doubles = [
        "POW/2": "pow(#f1, #f2)",
        "EXP/1": "exp(#f1)",
        "SQRT/1": "sqrt(CASE WHEN #f1 >= 0 THEN #f1 END)",
        "LN/1": "ln(CASE WHEN #f1 > 0 THEN #f1 END)",
        "LOG/1": "ln(CASE WHEN #f1 > 0 THEN #f1 END)",
        "LOG/2": "(ln(CASE WHEN #f2 > 0 THEN #f2 END) / ln(CASE WHEN #f1 > 0 AND #f1 <> 1 THEN #f1 END))",
        "LOG2/1": "log2(CASE WHEN #f1 > 0 THEN #f1 END)",
        "LOG10/1": "log10(CASE WHEN #f1 > 0 THEN #f1 END)",
        "PI/0": "pi()",
        "RAND/0": "random()",
    ]

    private static let dates = [
        "DATE/1": "#d1",
        "CURDATE/0": "current_date",
        "UTC_DATE/0": "CAST(timezone('UTC', now()) AS DATE)",
        "LAST_DAY/1": "last_day(#d1)",
        "MAKEDATE/2": "CASE WHEN #i2 > 0 THEN make_date(#i1, 1, 1) + CAST(#i2 - 1 AS INTEGER) END",
        "FROM_DAYS/1": "(DATE '1970-01-01' + CAST(#i1 - 719528 AS INTEGER))",
    ]

    private static let datetimes = [
        "TIMESTAMP/1": "#s1",
        "NOW/0": "date_trunc('second', CAST(now() AS TIMESTAMP))",
        "NOW/1": "make_timestamp(trunc(epoch_us(CAST(now() AS TIMESTAMP)), #i1 - 6))",
        "UTC_TIMESTAMP/0": "date_trunc('second', timezone('UTC', now()))",
        "FROM_UNIXTIME/1": "CAST(to_timestamp(CASE WHEN #f1 BETWEEN 0 AND 32536771199 THEN #f1 END) AS TIMESTAMP)",
    ]

    private static let times = [
        "CURTIME/0": "CAST(date_trunc('second', CAST(now() AS TIMESTAMP)) AS TIME)"
    ]

    private static let all: [(result: ValueType, templates: [String: String])] = [
        (.boolean, conditions), (.text, texts), (.integer, integers), (.double, doubles), (.date, dates),
        (.datetime, datetimes), (.time, times),
    ]

    static func call(_ name: String, _ arguments: [Term]) -> Term? {
        let key = "\(name)/\(arguments.count)"
        for (result, templates) in all {
            guard let pieces = templates[key]?.split(separator: "#", omittingEmptySubsequences: false) else { continue }
            let sql = pieces.dropFirst().reduce(into: String(pieces[0])) { sql, piece in
                sql += converted(arguments[(piece.dropFirst().first?.wholeNumberValue ?? 1) - 1], to: piece.first)
                sql += piece.dropFirst(2)
            }
            return Term(sql, result)
        }
        return nil
    }

    private static func converted(_ value: Term, to letter: Character?) -> String {
        switch letter {
        case "t": value.asText
        case "i": value.asInteger
        case "f": value.asDouble
        case "b": value.asCondition
        case "m": value.asMoment.sql
        case "d": value.asDate
        case "s": value.asTimestamp
        default: value.sql
        }
    }
}
