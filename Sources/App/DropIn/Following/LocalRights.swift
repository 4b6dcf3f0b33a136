internal import Base
package import Catalog

/// The permissions that roles hold on this server at one moment, and the statements that revoke them.
package struct LocalRights {
    var held: Set<Permission> = []
    /// The conditions of the policies by which access.sql records what it has installed.
    var installed: [DatasetName: String] = [:]
    /// Imported relations that now get the rows of a source's relation with another name.
    var renamed: Set<DatasetName> = []
    /// The argument types of each overload.
    private var signatures: [DatasetName: [String]] = [:]

    init() {}

    package init(datasets: [DatasetRecord], catalog: TableCatalog, users: [UserRecord], renamed: Set<DatasetName>) {
        self.renamed = renamed
        for record in datasets { add(record) }
        for table in catalog.tables where table.mirror != nil {
            add(.relation, [table.schema, table.name], .select, in: table.privileges)
            installed[DatasetName(schema: table.schema, name: table.name)] =
                table.rowSecurity.policies[AccessScript.markerPolicy]?.using?.text
        }
        for view in catalog.views where view.mirror != nil {
            add(.relation, [view.schema, view.name], .select, in: view.privileges)
        }
        for function in catalog.functions where !function.isProcedure {
            add(.function, [function.schema, function.name], .execute, in: function.grants)
            signatures[DatasetName(schema: function.schema, name: function.name), default: []]
                .append(function.arguments.map(\.type).joined(separator: ", "))
        }
        for schema in catalog.schemas {
            add(.usage, [schema.name], .usage, in: schema.shownPrivileges)
            add(.creation, [schema.name], .create, in: schema.shownPrivileges)
        }
        // The schema public has no definition until its privileges are changed.
        if catalog.schema(TableCatalog.publicSchema) == nil {
            held.insert(Permission(.usage, [TableCatalog.publicSchema], PrivilegeGrant.everybody))
            held.insert(Permission(.creation, [TableCatalog.publicSchema], PrivilegeGrant.everybody))
        }
        for user in users {
            held.formUnion(user.memberOf.map { Permission(.membership, [$0], user.name) })
            if user.mayLogIn { held.insert(Permission(.login, [], user.name)) }
        }
        let administrators: Set<String> = Set(users.filter(\.isAdministrator).map(\.name))
        held = held.filter { !administrators.contains($0.role) }
    }

    private mutating func add(_ record: DatasetRecord) {
        let (name, access): (DatasetName, DatasetAccess) = (record.spec.qualifiedName, record.spec.access)
        installed[name] = access.conditions[AccessScript.markerPolicy]?.text
        for (role, columns) in access.explicitGrants.map({ ($0.grantee, $0.columns) }) {
            if columns == .all { held.insert(Permission(.relation, on: name, role)) }
            // A column that the dataset has lost cannot be named by REVOKE.
            for column in record.columns where columns.names?.contains(column.foldedName) == true {
                held.insert(Permission(.column, [name.schema, name.name, column.foldedName], role))
            }
        }
    }

    private mutating func add(
        _ kind: Permission.Kind, _ object: [String], _ privilege: TablePrivilege, in grants: [PrivilegeGrant]
    ) {
        for grant in grants where grant.privileges.contains(privilege) {
            held.insert(Permission(kind, object, grant.grantee))
        }
    }

    func statements(revoking permission: Permission) -> [String] {
        let role: String = permission.role == PrivilegeGrant.everybody ? "PUBLIC" : sqlIdentifier(permission.role)
        let (name, last): (String, String) = (permission.name?.sql ?? "", sqlIdentifier(permission.object.last ?? ""))
        switch permission.kind {
        case .relation: return ["REVOKE SELECT ON \(name) FROM \(role) CASCADE"]
        case .column: return ["REVOKE SELECT (\(last)) ON \(name) FROM \(role)"]
        case .function:
            let overloads: [String] = permission.name.flatMap { signatures[$0] } ?? []
            return overloads.map { "REVOKE EXECUTE ON FUNCTION \(name)(\($0)) FROM \(role) CASCADE" }
        case .usage: return ["REVOKE USAGE ON SCHEMA \(last) FROM \(role) CASCADE"]
        case .creation: return AccessScript.creationRights.reversed().map { "REVOKE \($0) FROM \(role) CASCADE" }
        case .membership: return ["REVOKE \(last) FROM \(role)"]
        case .login: return ["ALTER ROLE \(role) NOLOGIN"]
        case .exemption: return []
        }
    }
}
