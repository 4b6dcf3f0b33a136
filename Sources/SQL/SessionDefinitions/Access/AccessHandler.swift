// GRANT, REVOKE and policies on datasets. They are part of the dataset's record in the control store, so they need no
// home in a cluster. They are checked at once, and stored with the transaction's commit.
package import Base
internal import Catalog
internal import Platform
internal import SQLSyntax
package import SessionCore
internal import StreamHost

package struct AccessHandler: StatementWork {
    package let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// nil for a statement that concerns no dataset's access.
    package func perform(_ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution? {
        switch parsed.statement {
        case .administration(.policy(let policy)):
            try await context.withStandIns(for: parsed.sql) { () async throws(LeibrixError) in
                try await perform(policy, parsed)
            }
        case .administration(.grant(let grant)): try await perform(grant, revokes: false, parsed)
        case .administration(.revoke(let grant)): try await perform(grant, revokes: true, parsed)
        default: nil
        }
    }

    /// At once, outside the transaction.
    package func store(_ changes: [AccessChange]) async throws(LeibrixError) {
        for change in changes { try await context.server.datasets?.changeAccess(change.dataset, change.apply) }
    }

    func dataset(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> DatasetRecord? {
        let (schema, last) = try context.names.split(name)
        return if case .dataset(let record)? = RelationResolver(context).resolve(schema, last.name) { record } else {
            nil
        }
    }

    func requireAdministrator(_ tag: String, on dataset: DatasetRecord) throws(LeibrixError) {
        guard context.users.user(context.user.name)?.isAdministrator != true else { return }
        throw LeibrixError(
            .permissionDenied, "permission denied for \(tag) on dataset \(dataset.spec.name)",
            hint: "Ask an administrator: SHOW USERS lists them.")
    }

    /// Returns what the access will be.
    @discardableResult
    func change(
        _ dataset: DatasetRecord, _ apply: @escaping @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> DatasetAccess {
        var changed: DatasetAccess = dataset.spec.access
        try apply(&changed)
        try await context.datasetsForChange()?.changeAccess(dataset.spec.name, apply)
        return changed
    }

    func roles(_ names: [Identifier], revokes: Bool = false) throws(LeibrixError) -> [String] {
        try names.map { (name) throws(LeibrixError) in try GrantHandler(context).grantee(name, revokes: revokes) }
    }

    func perform(_ grant: GrantStatement, revokes: Bool, _ parsed: ParsedQuery) async throws(LeibrixError)
        -> SQLExecution?
    {
        if let done = try await performWithRefresh(grant, revokes: revokes, parsed) { return done }
        let (datasets, others) = try split(grant, revokes: revokes)
        guard grant.columns.isEmpty || others == nil else {
            throw LeibrixError(
                .notSupported, "GRANT of columns is supported only on datasets",
                hint: "Grant the whole relation, or a view of the columns.", position: grant.position)
        }
        guard let first = datasets.first else { return nil }
        let tag = revokes ? "REVOKE" : "GRANT"
        try requireAdministrator(tag, on: first)
        let roles = try roles(grant.users, revokes: revokes)
        var existing: [Set<String>] = []
        for dataset in datasets { existing.append(try await columns(of: dataset, including: grant.columns)) }
        if let others {
            var rest = grant
            rest.privilege = others
            try await context.server.configuration.cluster?.willDefine()
            _ = try await GrantHandler(context).changePrivileges(rest, revokes: revokes, parsed)
        }
        let columns: ColumnSet =
            grant.columns.isEmpty ? .all : .only(Set(grant.columns.map { ColumnDefinition.folded($0.name) }))
        let isOfAll: Bool = grant.privilege.relationPrivileges == ["ALL"] && grant.columns.isEmpty
        let members = roles.map { ($0, context.users.roles(of: $0).union([$0])) }
        return try await context.administering(parsed, tag: tag) { () async throws(LeibrixError) in
            var notices: [LeibrixError] = []
            for (dataset, existing) in zip(datasets, existing) {
                let access = try await change(dataset) { access in
                    for (role, all) in members {
                        if revokes {
                            access.revoke(columns, from: role, memberships: all, existing: existing)
                            if isOfAll { access.refreshers.remove(role) }
                        } else {
                            access.grant(columns, to: role)
                        }
                    }
                }
                for (role, all) in members {
                    let member = Requester(
                        roles: all, isAdministrator: context.users.user(role)?.isAdministrator == true)
                    let held: ColumnSet = access.rights.decide(.select, for: member).columns
                    let surprises =
                        revokes ? (columns.names ?? [""]).contains(where: held.allows) : held == .all && columns != .all
                    if surprises { notices.append(Self.stillReads(role, dataset.spec.name)) }
                }
            }
            return notices
        }
    }

    private static func stillReads(_ role: String, _ dataset: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "\(role) can still read more of dataset \(dataset)",
            hint: "Users also have the grants of their roles and of PUBLIC: see leibrix.grants.",
            sqlState: "01000")
    }

    /// The datasets that a statement is about, and what is left for `GrantHandler`.
    func split(_ grant: GrantStatement, revokes: Bool) throws(LeibrixError) -> (
        [DatasetRecord], GrantStatement.Privilege?
    ) {
        switch grant.privilege {
        case .relation(let words, let names):
            let found = try names.map { (name) throws(LeibrixError) in try dataset(name) }
            let others = zip(names, found).filter { $1 == nil }.map(\.0)
            guard others.count == names.count || ["SELECT", "ALL"].contains(words) && !grant.isOption else {
                throw LeibrixError(
                    .notSupported, "datasets have the privileges SELECT and REFRESH alone, without a grant option",
                    hint: "They are read-only, and administrators grant them.", position: grant.position)
            }
            return (found.compactMap { $0 }, others.isEmpty ? nil : .relation(words, others))
        case .allRelations(let words, let names, areSequences: false) where grant.columns.isEmpty:
            let isOfReading = (words == "ALL" || words.contains("SELECT")) && !(revokes && grant.isOption)
            guard isOfReading, context.user.isAdministrator else { break }
            let (schemas, catalog) = (Set(names.isEmpty ? ["public"] : names.map(\.name)), context.tableCatalog)
            let datasets = context.datasetDirectory.all.filter { schemas.contains($0.spec.relationPath.schema) }
            let hasOthers =
                !schemas.isDisjoint(with: catalog.tables.map(\.schema) + catalog.views.map(\.schema))
                || context.server.streams?.objects.isEmpty == false
                || schemas != Set(datasets.map(\.spec.relationPath.schema))
            return (datasets, hasOthers ? grant.privilege : nil)
        default: break
        }
        return ([], grant.privilege)
    }

    /// The folded names of a dataset's columns, if some are `named`. Throws where one of those is not among them.
    private func columns(of dataset: DatasetRecord, including named: [Identifier]) async throws(LeibrixError) -> Set<
        String
    > {
        guard !named.isEmpty else { return [] }
        let query = try context.server.parsed.parse("SELECT * FROM \(dataset.spec.sqlName)")
        let all = Set(
            try await context.planner.enginePlan(query, [], tag: "SELECT").columns.map {
                ColumnDefinition.folded($0.name)
            })
        guard let missing = named.first(where: { !all.contains(ColumnDefinition.folded($0.name)) }) else { return all }
        throw LeibrixError(
            .undefinedColumn, "column \"\(missing.name)\" of dataset \"\(dataset.spec.name)\" does not exist",
            hint: "DESCRIBE \(dataset.spec.name) lists its columns.", position: missing.position)
    }
}

extension DatasetSpec {
    var sqlName: String { sqlIdentifier(relationPath.schema) + "." + sqlIdentifier(relationPath.name) }
}
