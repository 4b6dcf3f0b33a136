internal import Base
internal import Catalog
internal import Definitions
internal import SQLSyntax

extension AttachmentReader {
    mutating func read(_ statement: GrantStatement, isGrant: Bool, into objects: inout Objects) throws(LeibrixError)
        -> [DefinitionKey]
    {
        guard let (words, keys, isForAll) = targets(of: statement, among: objects) else {
            return try readOnRoles(statement, isGrant: isGrant, into: &objects)
        }
        for key in keys {
            var object: Definition = object(key, among: objects)
            let known: [String] = Self.privileges(of: object)
            var privileges: [String] =
                words == "ALL"
                ? known.filter { !isGrant || $0 != "REFRESH" } : words.split(separator: ", ").map(String.init)
            if isForAll { privileges = privileges.filter(known.contains) }
            if let unknown = privileges.first(where: { !known.contains($0) }) {
                throw Self.refusal(
                    "\(object.title) has no privilege \(unknown)", "It has \(known.joined(separator: ", ")).")
            }
            for user in statement.users where !privileges.isEmpty {
                try note(key, user.name, isGrant: isGrant)
                for privilege in privileges {
                    try change(&object, Grant(privilege, to: user.name), statement, isGrant: isGrant)
                }
            }
            if !privileges.isEmpty { objects[key] = object }
        }
        return keys
    }

    private func change(_ object: inout Definition, _ whole: Grant, _ statement: GrantStatement, isGrant: Bool)
        throws(LeibrixError)
    {
        let columns: [Grant] = statement.columns.map {
            Grant(whole.privilege, on: ColumnDefinition.folded($0.name), to: whole.grantee)
        }
        let option = Grant(whole.privilege, to: whole.grantee, isOption: true)
        let (everybody, isReading) = (Grant("SELECT", to: PrivilegeGrant.everybody), whole.privilege == "SELECT")
        if isGrant {
            object.grants.formUnion(columns.isEmpty ? [whole] + (statement.isOption ? [option] : []) : columns)
            object.dropColumnGrants(coveredBy: whole.grantee)
            if whole == everybody, columns.isEmpty { object.exceptions = [] }
        } else if !columns.isEmpty {
            throw Self.refusal("a configuration cannot revoke single columns", "Grant those that the role may read.")
        } else if statement.isOption {
            object.grants.remove(option)
        } else {
            object.grants = object.grants.filter { $0.grantee != whole.grantee || $0.privilege != whole.privilege }
            if isReading, openDatasets.contains(object.key) { object.exceptions.insert(whole.grantee) }
            if !object.grants.contains(everybody) { object.exceptions = [] }
        }
    }

    /// Memberships, and the privileges that are stored with a role.
    private mutating func readOnRoles(_ statement: GrantStatement, isGrant: Bool, into objects: inout Objects)
        throws(LeibrixError) -> [DefinitionKey]
    {
        guard isGrant else {
            throw Self.refusal("this REVOKE has no place in a configuration", "Remove its GRANT instead.")
        }
        let keys: [DefinitionKey] = statement.users.map { DefinitionKey(.role, name: $0.name) }
        for key in keys {
            var role: Definition = object(key, among: objects)
            switch statement.privilege {
            case .role(let other) where other.name == UserRecord.adminName:
                var attributes = UserAttributes()
                attributes.isAdmin = true
                try merge(attributes, into: &role)
            case .role(let other): role.grants.insert(.membership(of: key.name, in: other.name))
            case .database("CREATE", let names) where names.map(\.name) == ["leibrix"]:
                role.grants.insert(Grant(Grant.databaseCreation, to: key.name))
            case .parameter(let name) where Grant.claims.hasSuffix(" " + name.name):
                role.grants.insert(Grant(Grant.claims, to: key.name))
            default:
                throw Self.refusal(
                    "this GRANT has no place in a configuration",
                    "It may have \(Grant.databaseCreation) and \(Grant.claims).")
            }
            objects[key] = role
        }
        return keys
    }

    /// nil unless it is on objects that have grants of their own. ALL … IN SCHEMA means the files' objects, and the
    /// server's tables and sequences.
    private func targets(of statement: GrantStatement, among objects: Objects)
        -> (words: String, keys: [DefinitionKey], isForAll: Bool)?
    {
        func all(in schemas: [Identifier], where isMeant: (Definition.Kind) -> Bool) -> [DefinitionKey] {
            let names = Set(schemas.isEmpty ? [TableCatalog.publicSchema] : schemas.map(\.name))
            let unmanaged: [Definition] = context.existing.values.filter { $0.kind == .table || $0.kind == .sequence }
            let created: [Definition] = objects.values.filter { !$0.statements.isEmpty }
            return (created + unmanaged).filter { names.contains($0.key.schema) && isMeant($0.kind) }.map(\.key)
        }
        switch statement.privilege {
        case .relation(let words, let names), .sequence(let words, let names):
            return (words, names.map { DefinitionKey(.table, $0) }, false)
        case .schema(let words, let names): return (words, names.map { DefinitionKey(.schema, name: $0.name) }, false)
        case .allRelations(let words, let schemas, let areSequences):
            let keys = all(in: schemas) { $0.family == .table && $0 != .sink && ($0 == .sequence) == areSequences }
            return (words, keys, true)
        case .functions(let words, let word, let names, let schemas):
            guard names.isEmpty else { return (words, names.map { key(of: $0, among: objects) }, false) }
            let keys = all(in: schemas) {
                word == "ROUTINE" ? $0.family == .function : $0.rawValue == word.lowercased()
            }
            return (words, keys, true)
        case .defaults(let words, let kind, let creators, let schemas):
            let detail: String = kind == "routines" ? "FUNCTIONS" : kind.uppercased()
            let keys = (creators.isEmpty ? [context.user] : creators.map(\.name)).flatMap { creator in
                (schemas.isEmpty ? [""] : schemas.map(\.name)).map {
                    DefinitionKey(.defaults, schema: $0, name: creator, detail: detail)
                }
            }
            return (words, keys, false)
        default: return nil
        }
    }

    /// A name without arguments means the only function that has it.
    private func key(of function: FunctionName, among objects: Objects) -> DefinitionKey {
        let written = DefinitionKey(function: function.name, function.types ?? [])
        guard function.types == nil else { return written }
        let named = objects.keys.filter { ($0.family, $0.schema, $0.name) == (.function, written.schema, written.name) }
        return named.count == 1 ? named[0] : written
    }

    private static func privileges(of object: Definition) -> [String] {
        let known: [TablePrivilege] =
            switch (object.kind, object.key.detail) {
            case (.schema, _): TablePrivilege.ofSchemas
            case (.sequence, _), (.defaults, "SEQUENCES"): TablePrivilege.ofSequences
            case (.function, _), (.procedure, _), (.defaults, "FUNCTIONS"): [.execute]
            default: TablePrivilege.ofTables
            }
        return object.kind == .dataset ? ["SELECT", "REFRESH"] : known.map { $0.rawValue.uppercased() }
    }

    /// Throws where the result would depend on the order of two files.
    private mutating func note(_ object: DefinitionKey, _ grantee: String, isGrant: Bool) throws(LeibrixError) {
        let holder = GrantHolder(object: object, grantee: grantee)
        grantPaths[holder, default: [:]][isGrant, default: []].insert(path)
        guard let other = grantPaths[holder]?[!isGrant]?.first(where: { $0 != path }) else { return }
        throw Self.refusal(
            "one file grants on \(object) to \(grantee), and another revokes: this one and \(other)",
            "Put both statements in one file, where their order counts.")
    }
}
