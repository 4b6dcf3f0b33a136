internal import Base
internal import Catalog
internal import Definitions
internal import SQLSyntax

extension Target {
    /// Throws for an object or role that the files give something to, and that will not be there.
    func requireReferences(of files: TenantConfiguration, among server: TenantConfiguration, tenant: String)
        throws(LeibrixError)
    {
        let (dependencies, schemas) = (Dependencies(objects), Set(objects.keys.map(\.schema)))
        let builtIn: [String] = [PrivilegeGrant.everybody, UserRecord.adminName]
        func exists(_ key: DefinitionKey) -> Bool {
            if created.contains(key) || server.objects[key] != nil && objects[key] != nil { return true }
            switch key.family {
            // No definition lists the delegates of the server's administrators.
            case .role: return builtIn.contains(key.name) || key.name.hasSuffix("@" + tenant)
            case .schema: return key.name == TableCatalog.publicSchema || schemas.contains(key.name)
            default: return key.family == .defaults || dependencies.hasMaker(key)
            }
        }
        for object in files.objects.values.sorted(by: { $0.key < $1.key }) {
            let roles: [DefinitionKey] = object.namedRoles.sorted().map { DefinitionKey(.role, name: $0) }
            guard let missing = ([object.parent, object.key].compactMap(\.self) + roles).first(where: { !exists($0) }),
                let path = files.paths[object.key]
            else { continue }
            let title: String = "\(missing.family == .table ? "relation" : missing.family.rawValue) \(missing)"
            let subject: String = missing == object.key ? "a statement" : object.title
            let state: String = server.objects[missing] == nil ? "does not exist" : "would be dropped"
            throw LeibrixError(
                .configuration, "\(subject) names \(title), which \(state), and no file creates it",
                detail: "\(tenant)/\(path)",
                hint: "Check the name, or add its CREATE statement. Run a table's migration first.")
        }
    }
}

extension Definition {
    fileprivate var namedRoles: Set<String> {
        var names: Set<String> = exceptions.union(grants.map(\.grantee)).union(grants.compactMap(\.role))
        if let owner { names.insert(owner) }
        if kind == .defaults { names.insert(key.name) }
        return kind == .policy ? names.union(policyRoles) : names
    }
}
