// SET ROLE. The role is a setting, so it is undone with its transaction or savepoint; the session's user follows it.
internal import Base
internal import Catalog
internal import ControlStore

extension SQLSession {
    func followRole() {
        guard !nesting.isLent, case let name = settings.role ?? login.name, name != user.name else { return }
        guard name != login.name else {
            user = login
            return
        }
        // One that was dropped meanwhile has no rights, and none makes an administrator of who is none.
        var role = server.principals.user(name).flatMap { $0.tenant == login.tenant ? $0 : nil } ?? UserRecord(name: name, tenant: login.tenant)
        role.isAdministrator = role.isAdministrator && login.isAdministrator
        user = role
    }
}

extension PrincipalDirectory {
    /// Members may take a role, and administrators any of their own tenant.
    func checkRole(_ name: String, for login: UserRecord) throws(LeibrixError) {
        guard user(name)?.tenant == login.tenant else {
            throw LeibrixError(.invalidOption, "role \"\(name)\" does not exist", hint: "SHOW USERS lists those of this tenant.")
        }
        guard login.isAdministrator || roles(of: login.name).contains(name) else {
            throw LeibrixError(.permissionDenied, "permission denied to set role \"\(name)\"", hint: "Ask an administrator: GRANT \(name) TO \(login.name).")
        }
    }
}
