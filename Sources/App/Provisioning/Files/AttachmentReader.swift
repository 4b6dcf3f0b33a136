internal import Base
internal import Catalog
internal import Definitions
internal import SQLSyntax

/// Applies the statements that create nothing to the objects that they name.
struct AttachmentReader {
    typealias Objects = [DefinitionKey: Definition]

    let context: TenantConfiguration.Context
    /// The file that is being read.
    var path: String = ""
    /// The datasets that are created with private = false.
    var openDatasets: Set<DefinitionKey> = []
    /// For each object and grantee, the files that grant and those that revoke.
    var grantPaths: [GrantHolder: [Bool: Set<String>]] = [:]

    struct GrantHolder: Hashable {
        let object: DefinitionKey
        let grantee: String
    }

    /// Takes what a CREATE says besides the object itself.
    mutating func complete(_ object: inout Definition, createdBy statement: Statement) throws(LeibrixError) {
        switch statement {
        case .administration(.createUser(_, _, var attributes, let isRole)):
            guard object.key.name != UserRecord.adminName else {
                throw Self.refusal(
                    "the role admin is always there", "Leave it out. leibrix set-password sets its password.")
            }
            attributes.canLogIn = attributes.canLogIn ?? !isRole
            try merge(attributes, into: &object)
        case .administration(.createDataset(let create)), .administration(.dataset(.replace(let create))):
            guard create.isOpen else { return }
            openDatasets.insert(object.key)
            object.grants = [Grant("SELECT", to: PrivilegeGrant.everybody)]
        case .table(.createSchema(let name, _, _, _)) where name.name == TableCatalog.publicSchema:
            object.statements = []
        default: if object.kind == .tenant { try requireOwnTenant(object.key.name) }
        }
    }

    /// Returns the objects that it has changed.
    mutating func read(_ statement: Statement, _ sql: String, into objects: inout Objects) throws(LeibrixError)
        -> [DefinitionKey]
    {
        switch statement {
        case .administration(.grant(let grant)): return try read(grant, isGrant: true, into: &objects)
        case .administration(.revoke(let grant)): return try read(grant, isGrant: false, into: &objects)
        default: break
        }
        guard let key = Self.subject(of: statement) else {
            let words: String = sql.split(whereSeparator: \.isWhitespace).prefix(2).joined(separator: " ").uppercased()
            throw Self.refusal(
                "this statement (\(words) …) has no place in a configuration",
                "Files define objects, grants and policies, not steps. Tables belong to a migration tool.")
        }
        var object: Definition = object(key, among: objects)
        switch statement {
        case .administration(.alterUser(_, let attributes, _)): try merge(attributes, into: &object)
        case .administration(.alterUserSetting(_, let name?, .values(let values), _)):
            object.settings[name.name] = Definition.settingValue(name.name, values)
        case .administration(.policy(let policy)):
            guard case .setRowSecurity(let isEnabled, let isForced) = policy.action else { break }
            object.isRowSecurityEnabled = isEnabled ?? object.isRowSecurityEnabled
            object.isRowSecurityForced = isForced ?? object.isRowSecurityForced
        case .stream:
            try Self.requireCreated(object)
            object.statements.append(sql)
        default: try describe(&object, by: statement)
        }
        objects[key] = object
        return [key]
    }

    /// The object of a statement that a configuration may have.
    private static func subject(of statement: Statement) -> DefinitionKey? {
        switch statement {
        case .administration(.alterUser(let name, _, _)),
            .administration(.alterUserSetting(let name, .some, .values, _)):
            return DefinitionKey(.role, name: name.name)
        case .administration(.policy(let policy)):
            return if case .setRowSecurity = policy.action { DefinitionKey(.table, policy.relation) } else { nil }
        case .administration(.dataset(.comment(let name, _, _))), .stream(.alterSource(let name, _)),
            .stream(.alterSink(let name, _)):
            return DefinitionKey(.table, name)
        case .table(.alter(let alter)):
            guard alter.actions.count == 1, case .owner = alter.actions[0] else { return nil }
            return alter.kind == .schema
                ? DefinitionKey(.schema, name: alter.name.last.name) : DefinitionKey(.table, alter.name)
        case .table(.alterFunction(let function, _, .owner)), .table(.alterFunction(let function, _, .comment)):
            return DefinitionKey(function: function.name, function.types ?? [])
        case .table(.comment(let comment)):
            if comment.kind == .schema { return DefinitionKey(.schema, name: comment.name.last.name) }
            let parts = Array(comment.name.parts.dropLast(comment.kind == .column ? 1 : 0))
            let isOfRelation: Bool = [.table, .view, .column].contains(comment.kind) && !parts.isEmpty
            return isOfRelation ? DefinitionKey(.table, SQLSyntax.ObjectName(parts)) : nil
        default: return nil
        }
    }

    /// Owners and comments.
    private func describe(_ object: inout Definition, by statement: Statement) throws(LeibrixError) {
        if object.kind != .schema { try Self.requireCreated(object) }
        switch statement {
        case .administration(.dataset(.comment(_, let column, let text))): object.comments[column?.name ?? ""] = text
        case .table(.comment(let comment)):
            object.comments[comment.kind == .column ? comment.name.last.name : ""] = comment.text
        case .table(.alterFunction(_, _, .comment(let text))): object.comments[""] = text
        case .table(.alterFunction(_, _, .owner(let owner))): object.owner = owner.name
        case .table(.alter(let alter)): if case .owner(let owner) = alter.actions[0] { object.owner = owner.name }
        default: break
        }
    }

    /// One that no file creates has only what the files attach to it.
    func object(_ key: DefinitionKey, among objects: Objects) -> Definition {
        objects[key] ?? Definition(context.existing[key]?.kind ?? key.family, key)
    }

    func merge(_ attributes: UserAttributes, into role: inout Definition) throws(LeibrixError) {
        try Self.requireCreated(role)
        if let tenant = attributes.tenant { try requireOwnTenant(tenant.name) }
        var all: UserAttributes = role.attributes
        all.merge(attributes)
        for other in attributes.memberOf {
            if other.name == UserRecord.adminName {
                all.isAdmin = true
            } else {
                role.grants.insert(.membership(of: role.key.name, in: other.name))
            }
        }
        role.setAttributes(all)
    }

    func finish(_ objects: inout Objects) {
        for object in Array(objects.values) {
            if object.owner == UserRecord.adminName { objects[object.key]?.owner = nil }
            // An owner has every privilege, and the server stores no grant for one.
            if let owner = object.owner { objects[object.key]?.grants = object.grants.filter { $0.grantee != owner } }
            guard let parent = object.parent else { continue }
            var relation: Definition = self.object(parent, among: objects)
            if object.kind == .policy, relation.kind == .dataset {
                relation.isRowSecurityEnabled = relation.isRowSecurityEnabled ?? true
            }
            objects[parent] = relation
        }
    }

    private func requireOwnTenant(_ name: String) throws(LeibrixError) {
        guard name != context.tenant else { return }
        throw Self.refusal(
            "the folder of tenant \(context.tenant) names tenant \(name)", "Move it to the folder \(name).")
    }

    private static func requireCreated(_ object: Definition) throws(LeibrixError) {
        guard object.statements.isEmpty else { return }
        throw refusal("no file creates \(object.title)", "Add its CREATE statement, or leave this one out.")
    }

    static func refusal(_ message: String, _ hint: String) -> LeibrixError {
        LeibrixError(.configuration, message, hint: hint)
    }
}
