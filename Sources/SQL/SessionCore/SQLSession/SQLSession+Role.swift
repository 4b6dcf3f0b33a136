// SET ROLE. The role is a setting, so it is undone with its transaction or savepoint; the session's user follows it.
internal import Base
internal import Catalog
internal import ControlStore

extension SQLSession {
    func followRole() {
        guard !nesting.isLent, case let name = settings.role ?? login.name, name != user.name else { return }
        usage.role = name
        guard name != login.name else {
            user = login
            return
        }
        // One that was dropped meanwhile has no rights, and none makes an administrator of who is none.
        var role = context.users.user(name).flatMap { $0.tenant == login.tenant ? $0 : nil } ?? UserRecord(name: name, tenant: login.tenant)
        role.isAdministrator = role.isAdministrator && login.isAdministrator
        user = role
    }
}
