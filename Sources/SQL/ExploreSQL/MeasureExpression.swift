public import Base
internal import SQLSyntax

/// A model's measure, such as `sum(price * quantity)`. It runs with each viewer's rights, so it may only compute.
public struct MeasureExpression: Sendable {
    public static let bytesMax = 2_000

    /// SQL text alternating with column paths: `["sum(", ["product", "cost"], ")"]`. The console puts a quoted
    /// column in the place of each path, and so needs no parser of its own.
    public let parts: [JSON]
    /// Whether it is one sum or count, whose values for groups add up to that for all rows.
    public let isAdditive: Bool

    public init(_ sql: String) throws(LeibrixError) {
        guard sql.utf8.count <= Self.bytesMax else {
            throw LeibrixError(
                .limitExceeded, "an expression is limited to \(Self.bytesMax) bytes",
                hint: "Compute a part of it in a view.")
        }
        var parser = try RestrictedParser(sql, .measure)
        try parser.expression()
        try parser.expect(.end)
        let text = parser.text
        guard let first = parser.aggregates.first else {
            throw parser.refusal("the expression has no aggregate", at: text.tokens[0])
        }
        parts = Self.parts(of: parser)
        let isWhole = first.count == text.tokens.count - 1
        let isSum = ["sum", "count"].contains(text.lowered(text.tokens[0]))
        isAdditive = isWhole && isSum && !text.isWord(text.token(at: 2), "distinct")
    }

    /// `a / b` becomes `a * 1.0 / nullif(b, 0)`. Otherwise a ratio of counts is 0 in PostgreSQL's dialect, and one
    /// group with a zero fails a whole tile there, and is infinite in DuckDB's.
    private static func parts(of parser: RestrictedParser) -> [JSON] {
        var edits: [(range: Range<Int>, part: JSON)] = []
        for column in parser.columns { edits.append((column.range, .array(column.path.map { .string($0) }))) }
        for division in parser.divisions {
            edits.append((division.slash, .string(" * 1.0 / nullif(")))
            edits.append((division.divisorEnd..<division.divisorEnd, .string(", 0)")))
        }
        edits.sort { ($0.range.lowerBound, $0.range.upperBound) < ($1.range.lowerBound, $1.range.upperBound) }
        var parts: [JSON] = []
        var sql = ""
        var end = 0
        for edit in edits {
            sql += parser.text.string(end..<edit.range.lowerBound)
            end = edit.range.upperBound
            if let replacement = edit.part.string {
                sql += replacement
            } else {
                parts.append(.string(sql))
                parts.append(edit.part)
                sql = ""
            }
        }
        parts.append(.string(sql + parser.text.string(end..<parser.text.bytes.count)))
        return parts
    }
}
