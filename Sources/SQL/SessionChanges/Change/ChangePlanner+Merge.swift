internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore

/// The source of a MERGE that may have other rows each time. It is read once, and the queries of the clauses get its rows as a parameter.
struct DrawnSource: Sendable {
    let plan: EnginePlan
    let parameter: Int
    let name: String

    var relation: [TextPart] { ChangeText.rows(parameter, .list(.structure(plan.description.columns))) + [.text(" AS \(sqlIdentifier(name))")] }

    func appended(_ rows: [Batch], to parameters: [Value]) -> [Value] {
        parameters.prefix(parameter - 1) + repeatElement(.null, count: max(parameter - 1 - parameters.count, 0)) + [.list(rows.structures(plan.description.columns))]
    }
}

extension ChangePlanner {
    private static let drawing: Set = ["random", "gen_random_uuid", "uuid_generate_v4", "nextval", "clock_timestamp", "tablesample", "limit", "fetch"]

    func drawnSource(_ merge: MergeStatement) async throws(LeibrixError) -> DrawnSource? {
        guard merge.clauses.count(where: { $0.action != .nothing }) > 1, let names = parsed.text.fromNames(merge.source), names.count == 1 else { return nil }
        let drawing = Self.drawing.union(context.tableCatalog.functions.map(\.name))
        let words = [merge.with ?? 0..<0, merge.source].flatMap { parsed.text.tokens(in: $0).compactMap(parsed.text.name) }
        guard !drawing.isDisjoint(with: words) else { return nil }
        let plan = try await described(writer.withClause(merge.with) + [.text("SELECT * FROM "), .relations(merge.source)], tag: "MERGE")
        return DrawnSource(plan: plan, parameter: highestParameter + 1, name: names[0])
    }

    /// One query a clause: the pairs that it is the first to take.
    func merge(_ merge: MergeStatement, drawn: DrawnSource?) async throws(LeibrixError) -> [ChangeStep] {
        if let returning = merge.returning {
            throw LeibrixError(
                .notSupported, "RETURNING of MERGE is not supported", hint: "Use INSERT … ON CONFLICT … RETURNING.",
                position: parsed.text.characters(before: returning.range.lowerBound) + 1)
        }
        var steps: [ChangeStep] = []
        for (index, clause) in merge.clauses.enumerated() {
            let earlier = merge.clauses[..<index].filter { $0.match == clause.match }
            let (from, condition) = rows(of: clause, earlier.map(\.condition), merge, drawn?.relation ?? [.relations(merge.source)])
            switch clause.action {
            case .nothing: break
            case .delete:
                let plan = try await described(writer.delete(with: merge.with, from: from, condition: condition, returning: nil), tag: "MERGE")
                steps.append(ChangeStep(kind: .delete, plan: plan, columns: [], checks: [], returning: 0, isOnce: true))
            case .update(let assignments):
                let writer = checking(.update)
                let (parts, columns) = try writer.update(assignments, with: merge.with, from: from, condition: condition, returning: nil)
                let checks = writer.needsWholeRow(nil) ? writer.table.checks : []
                steps.append(
                    ChangeStep(
                        kind: .update, plan: try await described(parts, tag: "MERGE"), columns: columns, checks: checks, returning: 0, isOnce: true))
            case .insert(let columns, let overriding, let values):
                let insert = InsertStatement(
                    target: merge.target, columns: columns, overriding: overriding, source: values.map { .values([$0], 0..<0) } ?? .defaults)
                let parts = writer.withClause(merge.with) + (try writer.mergeInsert(insert, from: from, condition: condition))
                steps.append(
                    ChangeStep(
                        kind: .insert, plan: try await described(parts, tag: "MERGE"), columns: Array(table.storedTypes.indices), checks: table.checks,
                        returning: 0))
            }
        }
        return steps
    }

    /// FROM and WHERE of the pairs of a clause: its condition holds, and none of an earlier one of its kind.
    private func rows(
        of clause: MergeStatement.Clause, _ earlier: [Range<Int>?], _ merge: MergeStatement, _ source: [TextPart]
    ) -> (from: [TextPart], condition: [TextPart]) {
        var from: [TextPart] = source + [.text(" JOIN \(writer.relation) ON ("), .source(merge.condition), .text(")")]
        var condition: [TextPart]
        switch clause.match {
        case .matched: condition = [.text(" WHERE true")]
        case .notMatchedByTarget:
            // The clause sees the source alone: its columns need no name in front.
            from = source
            condition = [.text(" WHERE NOT EXISTS (SELECT 1 FROM \(writer.relation) WHERE "), .source(merge.condition), .text(")")]
        case .notMatchedBySource:
            from = [.text(writer.relation)]
            condition = [.text(" WHERE NOT EXISTS (SELECT 1 FROM ")] + source + [.text(" WHERE "), .source(merge.condition), .text(")")]
        }
        if let own = clause.condition { condition += [.text(" AND ("), .source(own), .text(")")] }
        for other in earlier {
            condition += other.map { [.text(" AND ("), .source($0), .text(") IS NOT TRUE")] } ?? [.text(" AND false")]
        }
        return (from, condition)
    }
}
