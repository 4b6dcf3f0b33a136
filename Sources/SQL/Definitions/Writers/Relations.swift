// Schemas, datasets, tables and views as statements, each with its indexes, rollups and policies.
internal import Base
package import Catalog
internal import Mirrors
internal import SQLSyntax

extension Definition {
    package static func all(of schema: SchemaDefinition) -> [Definition] {
        var own = Definition(.schema, name: schema.name)
        if schema.name != TableCatalog.publicSchema { own.statements = ["CREATE SCHEMA \(own.key.sql)"] }
        own.attach(owner: schema.owner, schema.shownPrivileges, comment: schema.comment)
        let places: [(String, [DefaultPrivileges])] = [(schema.name, schema.defaults), ("", schema.databaseDefaults)]
        let words: [DefaultPrivileges.Kind: String] = [
            .relation: "TABLES", .sequence: "SEQUENCES", .function: "FUNCTIONS",
        ]
        return [own]
            + places.flatMap { place, all in
                all.map { defaults in
                    var made = Definition(
                        .defaults, schema: place, name: defaults.creator, detail: words[defaults.kind] ?? "")
                    made.attach(owner: nil, defaults.grants)
                    return made
                }
            }
    }

    /// `condition` gives a policy's text with today's names.
    package static func all(of spec: DatasetSpec, condition: (TablePolicy.Condition) -> String) -> [Definition] {
        var own = Definition(.dataset, schema: spec.qualifiedName.schema, name: spec.qualifiedName.name)
        own.comments = spec.comments
        own.attach(owner: nil, spec.access.explicitGrants)
        own.grants.formUnion(spec.access.refreshers.map { Grant("REFRESH", to: $0) })
        let open = Grant("SELECT", to: PrivilegeGrant.everybody)
        if let first = spec.access.defaultGrant, own.grants.insert(open).inserted { own.exceptions = first.exceptions }
        if own.exceptions.isEmpty { own.dropColumnGrants(coveredBy: open.grantee) }
        let statement: String = spec.comparable.createStatement
        own.statements = [own.exceptions.isEmpty ? statement : statement.dropLast() + ", private = false)"]
        var parts: [Definition] = own.attach(spec.access.rowSecurity, condition: condition)
        // In files, a dataset's policy turns row security on.
        if !parts.isEmpty { own.isRowSecurityEnabled = spec.access.filtersRows }
        for (name, column) in spec.indexes {
            let sql = "CREATE INDEX \(sqlIdentifierIfNeeded(name)) ON \(own.key.sql) (\(sqlIdentifierIfNeeded(column)))"
            parts.append(own.part(.index, DefinitionKey(.index, schema: own.key.schema, name: name), sql))
        }
        for (name, rollup) in spec.rollups {
            let sql = "CREATE ROLLUP \(sqlIdentifierIfNeeded(name)) ON \(own.key.sql) AS \(rollup.sql)"
            parts.append(own.part(.rollup, DefinitionKey(.rollup, name: name), sql))
        }
        return [own] + parts
    }

    /// A mirror whole, and of any other table the grants and policies. These have today's names.
    package static func all(of table: TableDefinition) -> [Definition] {
        let mirror: MirrorDefinition? = MirrorDefinition(table)
        var own = Definition(mirror == nil ? .table : .mirror, schema: table.schema, name: table.name)
        own.attach(owner: mirror == nil ? nil : table.owner, table.privileges)
        var parts: [Definition] = own.attach(table.rowSecurity)
        guard let mirror else { return [own] + parts }
        own.statements = [mirror.createStatement(name: own.key.sql)]
        own.comments[""] = table.comment
        for column in table.columns { own.comments[column.name] = column.comment }
        for index in table.indexes where !mirror.ownIndexes.contains(index.name) {
            let key = DefinitionKey(.index, schema: table.schema, name: index.name)
            parts.append(own.part(.index, key, index.createStatement(on: table)))
        }
        return [own] + parts
    }

    /// `query` and its policies have today's names.
    package static func all(of view: ViewDefinition, query: String) -> [Definition] {
        let kind: Kind = view.partition != nil ? .table : view.isMaterialized ? .materializedView : .view
        var own = Definition(kind, schema: view.schema, name: view.name)
        if kind == .table {
            own.attach(owner: nil, view.privileges)
            return [own]
        }
        own.statements = [view.createStatement(query: query)]
        own.comments = view.columnComments
        own.attach(owner: view.owner, view.privileges, comment: view.comment)
        let policies: [Definition] = own.attach(view.rowSecurity)
        return [own] + policies
    }

    package init(_ sequence: SequenceDefinition) {
        self.init(.sequence, schema: sequence.schema, name: sequence.name)
        attach(owner: nil, sequence.privileges)
    }

    mutating func attach(owner: String?, _ privileges: [PrivilegeGrant], comment: String? = nil) {
        self.owner = owner
        if let comment { comments[""] = comment }
        grants = []
        for grant in privileges where grant.grantee != owner {
            for privilege in grant.privileges {
                let word: String = privilege.rawValue.uppercased()
                let columns: [String?] = grant.columns.names ?? [nil]
                grants.formUnion(columns.map { Grant(word, on: $0, to: grant.grantee) })
                if grant.grantable.contains(privilege) { grants.insert(Grant(word, to: grant.grantee, isOption: true)) }
            }
        }
    }

    /// A grant on all columns leaves none on single ones.
    package mutating func dropColumnGrants(coveredBy grantee: String) {
        guard grants.contains(Grant("SELECT", to: grantee)) else { return }
        grants = grants.filter { $0.grantee != grantee || $0.subject == nil }
    }

    /// Returns the policies.
    mutating func attach(_ security: RowSecurity, condition: (TablePolicy.Condition) -> String = { $0.text })
        -> [Definition]
    {
        if security.isEnabled { isRowSecurityEnabled = true }
        if security.isForced { isRowSecurityForced = true }
        return security.policies.map { name, policy in
            let roles: [String] = policy.roles.sorted().map {
                $0 == PrivilegeGrant.everybody ? "PUBLIC" : sqlIdentifierIfNeeded($0)
            }
            var clauses: [String] = ["CREATE POLICY \(sqlIdentifierIfNeeded(name)) ON \(key.sql)"]
            if policy.isRestrictive { clauses.append("AS RESTRICTIVE") }
            if policy.command != .all { clauses.append("FOR \(policy.command.rawValue)") }
            clauses.append("TO " + roles.joined(separator: ", "))
            if let using = policy.using { clauses.append("USING (\(condition(using)))") }
            if let check = policy.check { clauses.append("WITH CHECK (\(condition(check)))") }
            let own = DefinitionKey(.policy, schema: key.schema, name: key.name, detail: name)
            return part(.policy, own, clauses.joined(separator: " "))
        }
    }

    private func part(_ kind: Kind, _ own: DefinitionKey, _ statement: String) -> Definition {
        var part = Definition(kind, own)
        (part.parent, part.statements) = (key, [statement])
        return part
    }
}

extension DatasetSpec {
    /// Without its readers, which grants describe, and without options that only repeat a default.
    var comparable: DatasetSpec {
        var spec: DatasetSpec = self
        spec.access = DatasetAccess()
        if onSchemaChange == .stop { spec.onSchemaChange = nil }
        if acceptsFilteredRows == false { spec.acceptsFilteredRows = nil }
        spec.dialect = dialect ?? .duckDB
        spec.constraints.sort { ($0.isPrimary ? 0 : 1, $0.name) < ($1.isPrimary ? 0 : 1, $1.name) }
        spec.quality.checks.sort { $0.name < $1.name }
        return spec
    }
}

extension MirrorDefinition {
    func createStatement(name: String) -> String {
        var clauses: [String] = ["CREATE MIRROR \(name)"]
        if let columns { clauses.append("(\(columns.map { sqlIdentifierIfNeeded($0) }.joined(separator: ", ")))") }
        clauses.append("FROM " + source.map { sqlIdentifierIfNeeded($0) }.joined(separator: "."))
        if let filter { clauses.append("WHERE " + filter) }
        let options: [String: String] = fixedOptions.merging(alterableOptions) { $1 }
        if !options.isEmpty { clauses.append("WITH " + Self.list(options)) }
        return clauses.joined(separator: " ")
    }

    static func list(_ options: [String: String]) -> String {
        "(\(options.map { "\($0.key) = \($0.value)" }.sorted().joined(separator: ", ")))"
    }
}

extension ViewDefinition {
    /// `query` is its definition with today's names.
    package func createStatement(query: String) -> String {
        let key = DefinitionKey(.view, schema: schema, name: name)
        var clauses: [String] = ["CREATE \(isMaterialized ? "MATERIALIZED " : "")VIEW \(key.sql)"]
        if !hasColumnNames(of: query) {
            clauses.append("(\(columns.map { sqlIdentifier($0.name) }.joined(separator: ", ")))")
        }
        let options: [String] = (isBarrier ? ["security_barrier"] : []) + (isInvoker ? ["security_invoker"] : [])
        if !options.isEmpty { clauses.append("WITH (\(options.joined(separator: ", ")))") }
        clauses.append("AS " + query)
        if let checkOption { clauses.append("WITH \(checkOption.uppercased()) CHECK OPTION") }
        return clauses.joined(separator: " ")
    }

    /// False in doubt, since a list of columns that was not needed does no harm.
    private func hasColumnNames(of query: String) -> Bool {
        guard let text = try? SQLText(query), let items = text.selectItems, items.count == columns.count else {
            return false
        }
        return zip(items, columns).allSatisfy { item, column in
            guard let last = item.last, text.name(last) == column.name else { return false }
            return item.dropLast().last.map { $0.kind == .dot || text.isWord($0, "as") } ?? true
        }
    }
}
