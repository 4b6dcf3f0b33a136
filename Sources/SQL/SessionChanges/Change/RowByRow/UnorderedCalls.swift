// In PostgreSQL a VOLATILE function sees the rows that its statement has written so far. `RowByRowChange` gives that to
// the values of new rows. In a condition, a WITH query or DO UPDATE all calls are made before the first write, so such
// a statement may write only if no other row comes after its one.
internal import Analyzer
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

enum UnorderedCalls {
    /// Throws if the statement, which has written `rows`, has such a call of a function that reads its table.
    static func refuse(in plan: ChangePlan, rows: Int, _ catalog: TableCatalog) throws(LeibrixError) {
        guard rows > 0, !catalog.functions.isEmpty else { return }
        let (change, text, table): (ChangeStatement, SQLText, TableDefinition) = (
            plan.statement, plan.parsed.text, plan.table
        )
        let called = Set(
            ranges(change, text).flatMap { text.tokens(in: $0) }.filter {
                $0.isName && text.token(at: text.firstToken(from: $0.start) + 1).kind == .leftParen
            }.compactMap(text.name))
        guard !called.isEmpty, let reader = RowDependence.readers(of: table, among: called, catalog).first else {
            return
        }
        let keys: [[String]] = table.keys.map { table.columnNames($0.columns) }
        if rows == 1, StatementSyntax(plan.parsed.sql)?.hasOneCandidateRow(keys: keys) == true { return }
        throw LeibrixError(
            .notSupported,
            "the VOLATILE function \(reader.name)() reads \"\(table.name)\", and would not see this statement's rows",
            hint: "Declare it STABLE if it need not see them. Otherwise change one row, by its key.")
    }

    private static func ranges(_ change: ChangeStatement, _ text: SQLText) -> [Range<Int>] {
        func first(_ words: Set<String>, in range: Range<Int>) -> Int? {
            text.tokens(in: range).first { $0.kind == .word && words.contains(text.lowered($0)) }?.start
        }
        let end: Int = change.returning?.range.lowerBound ?? text.bytes.count
        // With a subquery, RETURNING is computed afterwards, and the rows are written in batches.
        if let returning = change.returning, first(["select"], in: returning.range) != nil { return [0..<end] }
        var ranges: [Range<Int>?]
        switch change {
        case .update(let update): ranges = [update.with, update.from, update.condition]
        case .delete(let delete): ranges = [delete.with, delete.using, delete.condition]
        case .merge(let merge): ranges = [merge.with, merge.source, merge.condition] + merge.clauses.map(\.condition)
        case .insert(let insert):
            ranges = [insert.with]
            guard insert.source != .defaults else { break }
            if case .values(_, let values) = insert.source { ranges.append(values.upperBound..<end) }
            if case .query(let query) = insert.source {
                ranges.append((first(["where", "join", "having"], in: query) ?? query.upperBound)..<end)
            }
        }
        return ranges.compactMap(\.self)
    }
}
