/// What generated statements leave out because the answers differ from PostgreSQL's today, each with its reason. The list is there to get
/// shorter: `LEIBRIX_SURVEY=1 swift test --filter AgreementTests` says which entries are no longer needed.
struct Restriction {
    let reason: String
    /// Productions by their text; `column TYPE` for a type of columns, `TYPE VALUE` for a value, `TYPE parameter`, and NULL with a type.
    let leavesOut: [String]

    init(_ reason: String, _ leavesOut: [String]) {
        self.reason = reason
        self.leavesOut = leavesOut
    }

    static let all: [Restriction] = types + numbers + moments + others

    static let names = Set(all.flatMap(\.leavesOut))

    private static let types = [
        Restriction("a NULL with a type loses it beside an operator", ["NULL"]),
        Restriction("parameters of jsonb are described as text", ["jsonb parameter"]),
        Restriction("of ten parameters and more the last may be described as text", ["ten parameters"]),
        Restriction(
            "small whole numbers beside a smallint are smallints",
            [
                "coalesce({int4}, {int2}, 0)", "{int2} + {int4}", "{int4} - {int2}", "pg_typeof({int4} + {int2})::text", "CASE WHEN {bool} THEN {int4} ELSE {int2} END",
                "greatest({int4}, {int4}, {int2})",
            ]),
        Restriction("the sum of constants that are cast to smallint is an integer", ["{int2} + {int2}"]),
        Restriction("the result has another type", ["{text}::varchar(2)"]),
        Restriction("varchar is described as text without a length, behind RETURNING and as a parameter", ["column varchar", "column varchar(12)"]),
        Restriction("the column has another name", ["every({bool})"]),
    ]

    private static let numbers = [
        Restriction(
            "all rows have the scale of the expression, not each its own",
            ["CASE WHEN {bool} THEN {numeric} ELSE {int4} END", "greatest({numeric}, {int4})", "coalesce({numeric}, 0)"]),
        Restriction("a constant has the scale of the first statement of its shape", ["{numeric}::text"]),
    ]

    private static let moments = [
        Restriction(
            "infinite dates and timestamps, and those before Christ, have no parts and no formats",
            [
                "date infinity", "date -infinity", "date 0044-03-15 BC", "timestamp infinity", "timestamp -infinity", "timestamptz infinity", "timestamptz -infinity",
            ]),
        Restriction("not every interval's own text is read", ["{interval}::text::interval"]),
        Restriction("of equal intervals another is the greatest", ["max({interval})"]),
    ]

    private static let others = [
        Restriction("scalars in jsonb have elements", ["{jsonb} -> 0"]),
        Restriction("small numerics in jsonb are refused", ["jsonb_build_array({text}, {bool}, {numeric})"]),
    ]
}
