internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import SQLSyntax
internal import SessionCore

/// The source of a MERGE that may have other rows each time. It is read once, and the queries of the clauses get its rows as a parameter.
struct DrawnSource: Sendable {
    let plan: EnginePlan
    let parameter: Int
    let name: String
    let collations: [String?]

    var relation: [TextPart] {
        let columns: [DataType.Field] = plan.description.columns
        let head: String = CollationName.selection(zip(columns, collations).map { ($0.name, $1) }, from: "")
        return [.text("(" + head)] + ChangeText.rows(parameter, .list(.structure(columns)))
            + [.text(") AS \(sqlIdentifier(name))")]
    }

    func appended(_ rows: [Batch], to parameters: [Value]) -> [Value] {
        parameters.prefix(parameter - 1) + repeatElement(.null, count: max(parameter - 1 - parameters.count, 0)) + [.list(rows.structures(plan.description.columns))]
    }
}

extension ChangePlanner {
    private static let volatile: Set = ["random", "gen_random_uuid", "uuid_generate_v4", "nextval", "clock_timestamp"]
    private static let drawing: Set = volatile.union(["tablesample", "limit", "fetch"])

    func drawnSource(_ merge: MergeStatement) async throws(LeibrixError) -> DrawnSource? {
        guard merge.clauses.count(where: { $0.action != .nothing }) > 1, let names = parsed.text.fromNames(merge.source), names.count == 1 else { return nil }
        let drawing = Self.drawing.union(context.tableCatalog.functions.map(\.name))
        let words = [merge.with ?? 0..<0, merge.source].flatMap { parsed.text.tokens(in: $0).compactMap(parsed.text.name) }
        guard !drawing.isDisjoint(with: words) else { return nil }
        let plan = try await described(writer.withClause(merge.with) + [.text("SELECT * FROM "), .relations(merge.source)], tag: "MERGE")
        let collations: [String?] = try await context.planner.collations(of: plan, types)
        return DrawnSource(plan: plan, parameter: highestParameter + 1, name: names[0], collations: collations)
    }

    /// Each clause has a query of its own, so a row could be taken by two of them, or by none.
    private func refuseVolatileConditions(_ merge: MergeStatement) throws(LeibrixError) {
        guard merge.clauses.count(where: { $0.action != .nothing }) > 1 else { return }
        let repeated: [Range<Int>] = merge.clauses.indices.compactMap { place in
            let own: MergeStatement.Clause = merge.clauses[place]
            let later = merge.clauses[(place + 1)...]
            return later.contains { $0.match == own.match && $0.action != .nothing } ? own.condition : nil
        }
        let (text, catalog): (SQLText, TableCatalog) = (parsed.text, context.tableCatalog)
        let effects: Set<String> = Self.volatile.union(["insert", "update", "delete", "merge", "execute", "setval"])
        func isVolatile(_ name: String) -> Bool {
            Self.volatile.contains(name)
                || catalog.functions.contains {
                    $0.name == name && $0.volatility == "VOLATILE" && catalog.reaches(effects, from: $0.body)
                }
        }
        for token in ([merge.condition] + repeated).flatMap({ text.tokens(in: $0) }) {
            guard let name = text.name(token), isVolatile(name),
                text.token(at: text.firstToken(from: token.start) + 1).kind == .leftParen
            else { continue }
            throw LeibrixError(
                .notSupported, "\(name)() cannot decide between the clauses of a MERGE",
                hint: "Call it in the query of USING, and test that column.",
                position: text.characters(before: token.start) + 1)
        }
    }

    /// One query a clause: the pairs that it is the first to take.
    func merge(_ merge: MergeStatement, drawn: DrawnSource?) async throws(LeibrixError) -> [ChangeStep] {
        if let returning = merge.returning {
            throw LeibrixError(
                .notSupported, "RETURNING of MERGE is not supported", hint: "Use INSERT … ON CONFLICT … RETURNING.",
                position: parsed.text.characters(before: returning.range.lowerBound) + 1)
        }
        try refuseVolatileConditions(merge)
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
