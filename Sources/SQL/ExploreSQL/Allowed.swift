/// The closed lists of the restricted grammar. Every function and type is built in, so no user can define its name,
/// and every function is immutable and returns a value of about the size of its arguments.
enum Allowed {
    static let bytesMax = 256 << 10
    static let depthMax = 32
    static let joinsMax = 16

    static let aggregates = words(
        """
        avg bool_and bool_or corr count covar_pop covar_samp max min percentile_cont percentile_disc regr_intercept
        regr_r2 regr_slope stddev stddev_pop stddev_samp sum var_pop var_samp variance
        """)
    static let functions = words(
        """
        abs btrim ceil ceiling coalesce date_part date_trunc exp floor greatest least left length ln log lower ltrim
        make_date mod nullif power right round rtrim sign split_part sqrt starts_with strpos substr to_timestamp
        translate trunc upper
        """)
    static let types = words(
        """
        bigint boolean date decimal float4 float8 int int2 int4 int8 integer interval numeric real smallint text
        timestamp timestamptz varchar
        """)
    static let operators = words("+ - * / % ^ = <> != < <= > >= || ~ -> ->>")

    /// Not column names unless quoted: they begin a subquery or a clause, or stand for a value of the session.
    static let reserved = words(
        """
        all and any array as asc between case cast current_catalog current_date current_role current_schema
        current_time current_timestamp current_user desc describe distinct else end exists from group having ilike in
        is join like limit localtime localtimestamp not on or order pivot select session_user show some summarize
        table then union unpivot user values when where with
        """)

    private static func words(_ text: String) -> Set<String> {
        Set(text.split(whereSeparator: \.isWhitespace).map { String($0) })
    }
}
