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
        var parts: [JSON] = []
        var end = 0
        for column in parser.columns {
            parts.append(.string(text.string(end..<column.range.lowerBound)))
            parts.append(.array(column.path.map { .string($0) }))
            end = column.range.upperBound
        }
        parts.append(.string(text.string(end..<text.bytes.count)))
        self.parts = parts
        let isWhole = first.count == text.tokens.count - 1
        let isSum = ["sum", "count"].contains(text.lowered(text.tokens[0]))
        isAdditive = isWhole && isSum && !text.isWord(text.token(at: 2), "distinct")
    }
}
