internal import Base
internal import Catalog
package import SQLSyntax

/// One object of a tenant: the statements that create it, and what other statements attach to it.
package struct Definition: Sendable, Hashable {
    /// In the order in which objects are listed.
    package enum Kind: String, Sendable, CaseIterable {
        case tenant, role, schema, catalog, dataset, mirror, table, sequence, function, procedure, view
        case materializedView = "materialized view"
        case source
        case lookupTable = "lookup table"
        case stream, sink, index, rollup, policy, model, page
        case defaults = "default privileges"

        /// The kind that stands for all which share its names.
        package var family: Kind {
            switch self {
            case .dataset, .mirror, .sequence, .view, .materializedView, .source, .lookupTable, .stream, .sink: .table
            case .procedure: .function
            default: self
            }
        }

        /// Whether the host of streams may keep it, whose statements no transaction block takes.
        package var isStreaming: Bool { [.materializedView, .source, .lookupTable, .stream, .sink].contains(self) }
    }

    package let key: DefinitionKey
    package var kind: Kind
    /// CREATE, then the ALTER statements of a source or sink. None for what others create, such as a table, and for
    /// what is always there, such as the schema public.
    package var statements: [String] = []
    /// The relation of an index, rollup or policy.
    package var parent: DefinitionKey?
    /// A role's, but for its memberships.
    package var attributes: UserAttributes = UserAttributes()
    /// nil is any administrator.
    package var owner: String?
    /// By column; the object's own is under the empty name.
    package var comments: [String: String] = [:]
    /// A role's, with their values as SQL.
    package var settings: [String: String] = [:]
    /// nil where nothing says so.
    package var isRowSecurityEnabled: Bool?
    package var isRowSecurityForced: Bool?
    package var grants: Set<Grant> = []
    /// The roles that an open dataset's grant to PUBLIC does not reach.
    package var exceptions: Set<String> = []

    /// With the grants that such an object begins with.
    package init(_ kind: Kind, schema: String = "", name: String, detail: String = "") {
        self.init(kind, DefinitionKey(kind, schema: schema, name: name, detail: detail))
    }

    package init(_ kind: Kind, _ key: DefinitionKey) {
        (self.kind, self.key) = (kind, key)
        let everybody: String = PrivilegeGrant.everybody
        if key.family == .function || kind == .defaults && key.schema.isEmpty && key.detail == "FUNCTIONS" {
            grants = [Grant("EXECUTE", to: everybody)]
        } else if kind == .schema, key.name == TableCatalog.publicSchema {
            grants = [Grant("USAGE", to: everybody), Grant("CREATE", to: everybody)]
        }
    }

    /// The object as its `statements` leave it.
    package var bare: Definition {
        var bare = Definition(kind, key)
        (bare.statements, bare.parent, bare.attributes) = (statements, parent, attributes)
        // Its statement has private = false.
        if !exceptions.isEmpty { bare.grants = [Grant("SELECT", to: PrivilegeGrant.everybody)] }
        return bare
    }

    /// One of Explore's models or pages.
    package init(saved key: DefinitionKey, content: String) {
        self.init(key.family, key)
        statements = ["CREATE OR REPLACE \(kind.rawValue.uppercased()) \(key.sql) AS \(sqlString(content))"]
    }

    /// All that makes it again with its `parts`. Policies stand before the grants that they restrict.
    package func text(with parts: [Definition] = []) -> String {
        let policies: [String] = parts.filter { $0.kind == .policy }.flatMap(\.statements)
        let others: [String] = parts.filter { $0.kind != .policy }.flatMap(\.statements)
        return (statements + policies + attachments(after: bare) + others).map { $0 + ";\n" }.joined()
    }

    /// Such as "dataset sales.orders".
    package var title: String { "\(kind.rawValue) \(key)" }
}

/// What tells an object from all others of its tenant.
package struct DefinitionKey: Sendable, Hashable, Comparable, CustomStringConvertible {
    private static let ranks: [Definition.Kind: Int] = Dictionary(
        uniqueKeysWithValues: zip(Definition.Kind.allCases, 0...))

    package let family: Definition.Kind
    /// Empty for an object outside schemas.
    package let schema: String
    /// Of a policy, its relation's. Of default privileges, their creator's.
    package let name: String
    /// A function's argument types; a policy's name; TABLES, SEQUENCES or FUNCTIONS for default privileges.
    package let detail: String

    package init(_ kind: Definition.Kind, schema: String = "", name: String, detail: String = "") {
        (family, self.name, self.detail) = (kind.family, name, detail)
        self.schema = schema == "main" ? TableCatalog.publicSchema : schema
    }

    /// A name without a schema is in public.
    package init(_ kind: Definition.Kind, _ name: SQLSyntax.ObjectName, detail: String = "") {
        let schema: String = name.parts.dropLast().last?.name ?? TableCatalog.publicSchema
        self.init(kind, schema: schema, name: name.last.name, detail: detail)
    }

    /// Its name in a statement.
    package var sql: String {
        let path = (schema.isEmpty ? [name] : [schema, name]).map { sqlIdentifierIfNeeded($0) }.joined(separator: ".")
        return family == .function ? "\(path)(\(detail))" : path
    }

    package var description: String {
        switch family {
        case .policy: "\(sqlIdentifierIfNeeded(detail)) on \(sql)"
        case .defaults: "of \(name) on \(detail)" + (schema.isEmpty ? "" : " in \(schema)")
        default: sql
        }
    }

    package static func < (a: DefinitionKey, b: DefinitionKey) -> Bool {
        (ranks[a.family] ?? 0, a.schema, a.name, a.detail) < (ranks[b.family] ?? 0, b.schema, b.name, b.detail)
    }
}

/// One privilege of one role.
package struct Grant: Sendable, Hashable {
    package static let databaseCreation: String = "CREATE ON DATABASE leibrix"
    package static let claims: String = "SET ON PARAMETER request.jwt.claims"

    /// In capitals. Among a role's own grants it is one of the two above, or `membership`.
    package var privilege: String
    package var grantee: String
    /// A dataset's column, if it is not for all; the role of a membership.
    package var subject: String?
    /// The right to grant it on, which is a grant beside the privilege itself.
    package var isOption: Bool

    package init(_ privilege: String, on subject: String? = nil, to grantee: String, isOption: Bool = false) {
        (self.privilege, self.subject, self.grantee, self.isOption) = (privilege, subject, grantee, isOption)
    }

    package static func membership(of member: String, in role: String) -> Grant { Grant("", on: role, to: member) }

    /// The role, if this is a membership.
    package var role: String? { privilege.isEmpty ? subject : nil }
}
