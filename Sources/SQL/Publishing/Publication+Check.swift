internal import Base
public import Catalog
internal import ExploreSQL
public import Visitors

extension Publication {
    /// What the names of the page's relations stand for now. Renamed columns have their published names.
    func facts(_ inspector: any RelationInspector) -> [RelationFacts?] {
        relations.map { relation in
            inspector.facts(schema: relation.name.schema, name: relation.name.name).map(relation.withPublishedNames)
        }
    }

    /// Why the page no longer opens; nil if it does.
    public func problem(_ inspector: any RelationInspector) -> String? {
        let current: [RelationFacts?] = facts(inspector)
        do throws(LeibrixError) {
            try requireOpenFilters()
            _ = try readableColumns(current)
            if options.admitsVisitors { try requireRole(for: current) }
        } catch { return error.detail ?? error.message }
        guard let role = options.role else { return nil }
        guard let record = inspector.role(named: role) else { return "its role \(role) does not exist" }
        return wasPublished(for: record) ? nil : "its role \(role) was dropped, and another has the name"
    }

    /// False for a later role of the same name, whose policies nobody has chosen for the page.
    public func wasPublished(for role: UserRecord) -> Bool { role.name == options.role && role.id == roleID }

    /// A visitor has no user whose row policies could apply.
    func requireRole(for current: [RelationFacts?]) throws(LeibrixError) {
        for (relation, facts) in zip(relations, current) where facts?.hasReaderPolicies == true && options.role == nil {
            throw Self.outdated("\(relation.name.sql) has row policies, and the page has no role")
        }
    }

    /// The open columns of each join that are still there. Throws unless each relation is the one that was published,
    /// as well protected as it was, and with the columns that joins and locked filters rely on.
    func readableColumns(_ current: [RelationFacts?]) throws(LeibrixError) -> [String?: [String]] {
        guard page.filteredFields.isEmpty || closed(among: page.filteredFields).isEmpty else {
            throw Self.outdated("the page filters by a column that is not published")
        }
        var readable: [String?: [String]] = [:]
        for (relation, facts) in zip(relations, current) {
            guard let facts, facts.identity == relation.identity else {
                throw Self.outdated("\(relation.name.sql) was dropped, renamed or replaced")
            }
            guard relation.protections.isSubset(of: facts.protections) else {
                throw Self.outdated("\(relation.name.sql) is no longer restricted by the row policies that it had")
            }
            func exists(_ column: RelationFacts.Column) -> Bool {
                facts.columns.isEmpty || facts.columns.contains { $0.name == column.name && $0.number == column.number }
            }
            let columns = relation.columns.filter(exists).map(\.name)
            let keys = page.keys.filter { page.relation(of: $0.join) == relation.name }
            let locked = locks.filter { page.relation(of: $0.join) == relation.name }
            guard keys.allSatisfy({ columns.contains($0.column) }), locked.allSatisfy({ exists($0.column) }) else {
                throw Self.outdated("\(relation.name.sql) has lost a column that the page joins or filters by")
            }
            // As numbers, the texts '7' and '07' would be one customer.
            guard facts.columns.isEmpty || locked.allSatisfy({ facts.columns.contains($0.column) }) else {
                throw Self.outdated("a locked column of \(relation.name.sql) has another type now")
            }
            for alias in page.aliases where page.relation(of: alias) == relation.name {
                readable[alias] = columns.filter { open.contains(ColumnPath(join: alias, column: $0)) }
            }
        }
        return readable
    }

    static func outdated(_ reason: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "the page's relations have changed since it was published", detail: reason,
            hint: "An administrator must check the page, and publish it again.")
    }
}

extension Publication {
    /// The columns of a relation that locks and joins rely on, or that visitors read.
    package func columns(schema: String, name: String) -> [String] {
        func isOwn(_ join: String?) -> Bool { page.relation(of: join) == RelationName(schema: schema, name: name) }
        return locks.filter { isOwn($0.join) }.map(\.column.name)
            + open.union(page.keys).filter { isOwn($0.join) }.map(\.column)
    }
}
