internal import Catalog
internal import ControlStore

extension SQLServer {
    /// A session keeps an administrator's rights from its login on, so it ends when they do. That includes those
    /// opened as NAME@TENANT.
    package func terminateSessionsIfDemoted(_ user: String) {
        for session in registry.all where session.login.isAdministrator && !session.isOfSink {
            let name: String = session.login.name
            guard name == user || session.login.isDelegate && name == "\(user)@\(session.login.tenant)" else {
                continue
            }
            if principals.user(name)?.isAdministrator != true { session.terminate() }
        }
    }
}
