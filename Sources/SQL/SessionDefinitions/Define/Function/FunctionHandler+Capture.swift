internal import Base
internal import Catalog
internal import ControlStore
internal import SessionCore

extension FunctionHandler {
    func requireChangeable(_ function: FunctionDefinition) throws(LeibrixError) {
        try context.privileges.requireOwner(function.owner, "function", function.name)
        guard function.mirror != nil, !context.user.isAdministrator else { return }
        throw LeibrixError(
            .permissionDenied, "only an administrator may change the imported function \"\(function.name)\"",
            hint: "Change it at its source.")
    }

    /// The engine chooses among functions each time it binds a call. So a new one could take over calls in what an
    /// administrator has defined, and would run there on rows that its owner cannot see.
    func refuseCapture(by new: FunctionDefinition) throws(LeibrixError) {
        guard !context.user.isAdministrator else { return }
        let (catalog, name) = (context.tableCatalog, new.name.lowercased())
        // It calls some of these by itself if they exist, as for a cast.
        guard !name.hasPrefix("lbx_") else {
            throw LeibrixError(
                .notSupported, "names that begin with lbx_ are the server's", hint: "Choose another name.")
        }
        func isAdministrator(_ role: String) -> Bool { context.users.user(role)?.isAdministrator == true }
        let others: [FunctionDefinition] = catalog.functions.filter {
            let sharesName: Bool = $0.schema == new.schema || !$0.isNamesake && !new.isNamesake
            return sharesName && $0.name.lowercased() == name && isAdministrator($0.owner)
        }
        guard !others.isEmpty else { return }
        guard others.allSatisfy({ $0.mirror == nil }) else {
            throw LeibrixError(
                .permissionDenied, "only an administrator may overload the imported function \"\(new.name)\"",
                hint: "Choose another name.")
        }
        let views: [(title: String, sql: String)] = catalog.views.filter { isAdministrator($0.owner) }.map {
            ("view \($0.name)", $0.definition)
        }
        let bodies: [(title: String, sql: String)] = catalog.functions.filter { isAdministrator($0.owner) }.map {
            ("function \($0.name)", $0.body)
        }
        for (title, sql) in views + bodies where sql.lowercased().contains(name) {
            guard others.contains(where: { StoredExpression(sql)?.calls(of: $0).isEmpty == false }) else { continue }
            throw LeibrixError(
                .permissionDenied, "only an administrator may overload function \"\(new.name)\"",
                detail: "An administrator's \(title) calls it.", hint: "Choose another name.")
        }
    }
}
