public import Base
internal import ExploreSQL
public import Visitors

/// A lock reaches related rows through the keys of joins. Once two customers' orders have one number, each would see
/// the other's lines, so a locked page is closed while a key repeats.
public struct KeyCheck: Sendable {
    /// Whose rows of the joined relation must have unique keys.
    public enum Scope: Sendable {
        /// All readers see the same rows.
        case shared
        /// Row policies choose them, and the rows of two readers may have the same key.
        case reader
        /// Row policies would hide the second row, but not the rows of the parent that refer to it.
        case administrator
    }

    /// It returns a row if a key repeats.
    public let sql: String
    public let scope: Scope
    /// The answer holds for all readers as long as this stays the same. nil if that cannot be known.
    public let version: String?
    public let problem: String

    public var refusal: LeibrixError {
        LeibrixError(
            .permissionDenied, "the page is closed, because the key of one of its joins is not unique", detail: problem,
            hint: "It opens again when an administrator has removed the duplicates.")
    }
}

extension Publication {
    /// The checks of those joins of a locked page whose keys no constraint keeps unique.
    public func keyChecks(_ inspector: any RelationInspector) -> [KeyCheck] { keyChecks(facts(inspector), inspector) }

    /// `filters` are those of the token that is about to read, if there is one.
    func keyChecks(_ current: [RelationFacts?], _ inspector: any RelationInspector, filters: LockedFilters? = nil)
        -> [KeyCheck]
    {
        guard !locks.isEmpty else { return [] }
        func facts(of alias: String?) -> RelationFacts? {
            relations.firstIndex { $0.name == page.relation(of: alias) }.flatMap { current[$0] }
        }
        let sources = PublishedSources(self, current)
        return page.relations.joins.compactMap { join in
            let key: [String] = join.referenced + columnsLockedOnBothSides(of: join, filters)
            guard let joined = facts(of: join.alias), !joined.uniqueKeys.contains(where: { $0.isSubset(of: key) })
            else { return nil }
            var scope: KeyCheck.Scope = joined.protections.isEmpty ? .shared : .reader
            // The parent's own policies are no safeguard, since they may have nothing to do with customers.
            if joined.hasReaderPolicies, hasLock(atOrBelow: join.alias) { scope = .administrator }
            let names: [String] = key.map(sqlIdentifier)
            let sql: String = """
                SELECT 1 AS "repeated key" FROM \(sources.sql(of: join.relation)) \
                WHERE \(names.map { $0 + " IS NOT NULL" }.joined(separator: " AND ")) \
                GROUP BY \(names.joined(separator: ", ")) HAVING count(*) > 1 LIMIT 1
                """
            let version: String? = inspector.contentVersion(schema: join.relation.schema, name: join.relation.name)
            return KeyCheck(
                sql: sql, scope: scope, version: scope == .reader ? nil : version.map { "\(joined.identity) \($0)" },
                problem: "\(join.relation.sql) has several rows with the same \(key.joined(separator: ", "))")
        }
    }

    /// Such a column separates customers as if it were a part of the join's key. With several values in a token,
    /// rows of one value also match those of another, which is a way around any further lock.
    private func columnsLockedOnBothSides(of join: PageRelations.Join, _ filters: LockedFilters?) -> [String] {
        let paired: [String] = locks.filter { $0.join == join.alias }.map(\.column.name).filter { name in
            locks.contains { $0.join == join.parent && $0.column.name == name }
        }
        guard let filters, locks.contains(where: { !paired.contains($0.column.name) }) else { return paired }
        return paired.filter { filters.hasOneValue(for: $0, in: [join.parent, join.alias]) }
    }

    private func hasLock(atOrBelow alias: String) -> Bool {
        locks.contains { $0.join == alias }
            || page.relations.joins.contains { $0.parent == alias && hasLock(atOrBelow: $0.alias) }
    }
}
