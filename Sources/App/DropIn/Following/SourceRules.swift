internal import Base
package import Catalog

/// What the source allows at one moment, in the terms of this server: all that access.sql and `up` itself may grant.
package struct SourceRules: Sendable {
    /// The row security of one relation.
    struct RowRules: Sendable {
        var policyNames: Set<String> = []
        /// Everything that decides which rows a role sees, but for the exemptions.
        var definition: [String] = []
        /// The roles that see all rows, as do all their members.
        var unrestricted: Set<String> = []
    }

    var allowed: Set<Permission> = []
    /// What earlier releases granted, although a collation or a namesake makes it show other rows.
    var unsafe: Set<Permission> = []
    /// With PUBLIC.
    var roles: Set<String> = [PrivilegeGrant.everybody]
    var relations: Set<DatasetName> = []
    var functions: Set<DatasetName> = []
    /// Of each imported relation; nil inside where it has no row security.
    var rowRules: [DatasetName: RowRules?] = [:]

    init() {}

    /// `readWhole` are the relations that the URI's user reads unfiltered.
    package init(_ script: AccessScript, readWhole: Set<DatasetName>) {
        let source: SourceRights = script.source
        roles.formUnion(source.roles.map { script.local($0.name) })
        (relations, functions) = (Set(source.relations.map(\.name)), Set(source.functions.map(\.name)))
        for role in source.roles {
            if role.mayLogIn { allow(.login, [], to: [role.name], script) }
            for group in role.inherited { allow(.membership, [script.local(group)], to: [role.name], script) }
        }
        for (schema, users) in source.schemas { allow(.usage, [schema], to: users + script.readersOfAll, script) }
        allow(.creation, [TableCatalog.publicSchema], to: source.creators, script)
        for name in functions { allow(.function, [name.schema, name.name], to: source.callers(of: name), script) }
        for relation in script.relations { add(relation, script, isReadWhole: readWhole.contains(relation.name)) }
        // The URI's user holds by its own name what it has at the source through any role.
        let user: [String] = [script.session.user]
        for name in readWhole { allow(.relation, [name.schema, name.name], to: user, script) }
        for name in functions where source.mayCall(name) {
            allow(.function, [name.schema, name.name], to: user, script)
        }
        for schema in source.usableSchemas { allow(.usage, [schema], to: user, script) }
        if source.mayCreate { allow(.creation, [TableCatalog.publicSchema], to: user, script) }
    }

    private mutating func allow(_ kind: Permission.Kind, _ object: [String], to roles: [String], _ script: AccessScript)
    {
        allowed.formUnion(roles.map { Permission(kind, object, script.local($0)) })
    }

    private mutating func add(_ relation: SourceRights.Relation, _ script: AccessScript, isReadWhole: Bool) {
        let name: DatasetName = relation.name
        var granted: [Permission] = (relation.readers + script.readersOfAll).map {
            Permission(.relation, on: name, script.local($0))
        }
        granted += relation.columnReaders.map {
            Permission(.column, [name.schema, name.name, ColumnDefinition.folded($0[1])], script.local($0[0]))
        }
        if script.obstacle(to: relation) == nil {
            allowed.formUnion(granted)
        } else if script.source.hazard(of: relation, script.imported) != nil {
            unsafe.formUnion(granted)
        }
        guard relation.hasRowSecurity else {
            rowRules.updateValue(nil, forKey: name)
            return
        }
        allow(.exemption, [name.schema, name.name], to: relation.exempt, script)
        var rules = RowRules(policyNames: Set(relation.policies.map(\.name)))
        for policy in relation.policies {
            // A new member of a restrictive policy's role sees fewer rows than before.
            let isOfGroups: Bool = !policy.isPermissive && !policy.roles.contains(PrivilegeGrant.everybody)
            let roles: [String] = isOfGroups ? Array(script.source.members(of: policy.roles)) : policy.roles
            rules.definition += [policy.name, policy.condition, String(policy.isPermissive)] + roles.sorted() + [""]
        }
        // Imported functions follow the source by themselves.
        rules.definition += script.missingFunctions(of: [relation]).map(\.definition)
        let unrestricted: [String] = relation.exempt.filter {
            script.source.members(of: [$0]).isSubset(of: relation.exempt)
        }
        rules.unrestricted = Set((unrestricted + (isReadWhole ? [script.session.user] : [])).map(script.local))
        rowRules[name] = rules
    }
}
