// A LATERAL query that locks rows hands their ids up through the queries around it, as further columns:
//
//   SELECT r.* FROM queues q, LATERAL (SELECT * FROM runs WHERE queue = q.id LIMIT 5 FOR UPDATE SKIP LOCKED) r
//
//   SELECT r.* EXCLUDE (lbx_rowid0), lbx_rowid0 FROM queues q, LATERAL (
//     SELECT *, runs.rowid AS lbx_rowid0 FROM runs WHERE queue = q.id AND runs.rowid NOT IN (…) LIMIT 5) r
//
// A query that aggregates hands up a list of them.
package import SQLSyntax

/// A relation whose rows a query locks.
package struct LockedRelation: Sendable {
    /// What FROM calls it.
    package var name: String
    /// Which of the queries with a locking clause has it. They are counted in the order in which they end.
    package var query: Int
    /// The rows that SKIP LOCKED passes over.
    package var skipped: Set<UInt64> = []

    package init(_ name: String, query: Int) { (self.name, self.query) = (name, query) }
}

extension SQLText {
    /// The query without its locking clauses, and with a column of row ids for each relation after its own columns.
    /// `isTotal`: it aggregates without GROUP BY. nil where the ids cannot be handed up, as through DISTINCT or UNION.
    package func forEngine(lockingLaterals relations: [LockedRelation], isTotal: Bool, database: String)
        -> RewrittenSQL?
    {
        let writer: EngineWriter = EngineWriter(self, database)
        var locks: LateralLocks = LateralLocks(relations: relations)
        guard var query = writer.parsed("", 0..<bytes.count),
            locks.rewrite(&query, isTotal: isTotal) == Array(relations.indices)
        else { return nil }
        return writer.pieces(0..<bytes.count) { writer.query(query) }.map { RewrittenSQL(bytes: bytes, pieces: $0) }
    }
}

extension SourceSyntax {
    var hasLateralLocks: Bool {
        switch kind {
        case .join(let join): return join.left.hasLateralLocks || join.right.hasLateralLocks
        case .query(let query, isLateral: true):
            guard case .select(let select) = query.body else { return false }
            return query.locks || select.from.contains(where: \.hasLateralLocks)
        default: return false
        }
    }
}

private struct LateralLocks {
    /// A column of row ids, and the item of FROM that has it.
    typealias Carried = (relation: Int, alias: String?)

    let relations: [LockedRelation]
    var queriesSeen: Int = 0

    private static func name(_ relation: Int) -> String { "lbx_rowid\(relation)" }

    /// Returns the relations whose ids the query now gives.
    mutating func rewrite(_ query: inout QuerySyntax, isTotal: Bool = false) -> [Int] {
        guard case .select(var select) = query.body, select.distinct?.isEmpty != true else { return [] }
        let carried: [Carried] = select.from.indices.flatMap { rewrite(&select.from[$0]) }
        for (place, target) in select.targets.enumerated() {
            guard case .star(let names, var changes) = target.value.kind else { continue }
            changes.excluded = Set(
                carried.filter { names.isEmpty || names.last == $0.alias }.map { Self.name($0.relation) })
            select.targets[place].value.kind = .star(names, changes)
        }
        let aggregates: Bool = isTotal || !select.groups.isEmpty || select.having != nil
        for (relation, _) in carried {
            let ids: ExpressionSyntax = ExpressionSyntax(kind: .column([Self.name(relation)]))
            let value: ExpressionSyntax = aggregates ? ExpressionSyntax(kind: .call(["list"], [ids])) : ids
            select.targets.append(TargetSyntax(name: Self.name(relation), value: value))
        }
        let own: [Int] = relations.indices.filter { query.locks && relations[$0].query == queriesSeen }
        for relation in own { add(relation, to: &select) }
        if query.locks { queriesSeen += 1 }
        (query.body, query.locks) = (.select(select), false)
        return carried.map(\.relation) + own
    }

    private mutating func rewrite(_ source: inout SourceSyntax) -> [Carried] {
        guard source.hasLateralLocks else { return [] }
        var carried: [Carried] = []
        if case .join(var join) = source.kind {
            carried = rewrite(&join.left) + rewrite(&join.right)
            source.kind = .join(join)
        } else if case .query(var query, _) = source.kind {
            carried = rewrite(&query).map { ($0, nil) }
            source.kind = .query(query, isLateral: true)
        }
        return carried.map { ($0.relation, source.alias?.name ?? $0.alias) }
    }

    private func add(_ relation: Int, to select: inout SelectSyntax) {
        let id: ExpressionSyntax = ExpressionSyntax(kind: .column([relations[relation].name, "rowid"]))
        select.targets.append(TargetSyntax(name: Self.name(relation), value: id))
        guard !relations[relation].skipped.isEmpty else { return }
        // One constant, however many rows others hold. The id is NULL where an outer join has found no row.
        let list: String = "{" + relations[relation].skipped.map { String($0) }.joined(separator: ",") + "}"
        let isHeld: ExpressionSyntax = ExpressionSyntax(
            kind: .quantified("=", id, ExpressionSyntax(kind: .string(list)), isAll: false))
        let isFree: ExpressionSyntax = ExpressionSyntax(kind: .truthTest(isHeld, true, isNegated: true))
        select.filter = select.filter.map { ExpressionSyntax(kind: .and([$0, isFree])) } ?? isFree
    }
}
