// The ways into `EngineWriter`. What PostgreSQL's grammar does not read, or the writer declines, is left to DuckDB's grammar (SQLSyntax/Rewriter).
package import Base
package import SQLSyntax

extension SQLText {
    /// A query or an expression that was sent to `database`, for the engine.
    package func forEngine(_ range: Range<Int>? = nil, database: String = firstDatabase) throws(LeibrixError) -> RewrittenSQL {
        try forEngine([.source(range ?? 0..<bytes.count)], database: database)
    }

    /// Each of the client's parts is a query, a WITH, a list of expressions or arguments, or the items of a FROM.
    package func forEngine(_ parts: [TextPart], database: String = firstDatabase) throws(LeibrixError) -> RewrittenSQL {
        let writer = EngineWriter(self, database)
        if notes.showsSystemColumns, let change = StatementSyntax(string(0..<bytes.count))?.change {
            writer.scopes = [[change.relation] + change.others.flatMap(\.relations)]
        }
        return try composed(parts, database: database) { range, isFrom in writer.pieces(range) { isFrom ? writer.relations(range) : writer.part(range) } }
    }

    /// A query with FOR UPDATE, without that: with the row ids of these relations behind its columns, and for `more` rows than its LIMIT says.
    package func forEngine(locking relations: [String], more: Int, database: String) -> RewrittenSQL? {
        let writer = EngineWriter(self, database)
        guard var query = writer.parsed("", 0..<bytes.count), case .select(var select) = query.body else { return nil }
        select.targets += relations.enumerated().map { TargetSyntax(name: "lbx_rowid\($0)", value: ExpressionSyntax(kind: .column([$1, "rowid"]))) }
        (query.body, query.locks) = (.select(select), false)
        if more > 0 { query.limit = query.limit.map { ExpressionSyntax(kind: .operation("+", $0, ExpressionSyntax(kind: .integer(Int64(more))))) } }
        return writer.pieces(0..<bytes.count) { writer.query(query) }.map { RewrittenSQL(bytes: bytes, pieces: $0) }
    }
}

extension EngineWriter {
    /// The grammar reads whole statements, so a part gets words around it.
    func parsed(_ before: String, _ range: Range<Int>, _ behind: String = "") -> QuerySyntax? {
        if case .query(let query)? = StatementSyntax(before + text.string(range) + behind, origin: range.lowerBound - before.utf8.count) { query } else { nil }
    }

    fileprivate func relations(_ range: Range<Int>) -> Phrase? { parsed("SELECT FROM ", range)?.bareSelect.map { "\($0.from.map(source))" } }

    fileprivate func part(_ range: Range<Int>) -> Phrase? {
        let tokens = text.tokens(in: range)
        guard let first = tokens.first else { return nil }
        // Thousands of these may stand in one INSERT.
        if tokens.count == 1, let number = text.parameterNumber(first) { return expression(ExpressionSyntax(kind: .parameter(number), position: first.start)) }
        if !["select", "with", "values", "table"].contains(where: { text.isWord(first, $0) }), let select = parsed("SELECT ", range)?.bareSelect, select.from.isEmpty {
            return "\(select.targets.map(returned))"
        }
        if let whole = parsed("", range) { return whole.hasColumns ? query(whole) : nil }
        if let common = parsed("", range, "\nSELECT")?.with, !common.items.isEmpty { return with(common) }
        guard case .call(_, let values, let clauses?)? = parsed("SELECT f(", range, "\n)")?.bareSelect?.targets.first?.value.kind,
            clauses.isVariadic || !clauses.names.isEmpty, clauses.order.isEmpty
        else { return nil }
        return "\(labelled(values.map(expression), clauses))"
    }
}

extension QuerySyntax {
    /// A SELECT with no clause but FROM.
    fileprivate var bareSelect: SelectSyntax? {
        guard case .select(let select) = body, !hasOptions, order.isEmpty, limit == nil, offset == nil else { return nil }
        return select.filter == nil && select.having == nil && select.distinct == nil && select.groups.isEmpty && select.windows.isEmpty ? select : nil
    }

    fileprivate var hasColumns: Bool {
        switch body {
        case .select(let select): !select.targets.isEmpty
        case .combination(let branches, _): branches.allSatisfy(\.hasColumns)
        case .values, .other: true
        }
    }
}
