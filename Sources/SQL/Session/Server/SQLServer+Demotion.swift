internal import Catalog
package import ControlStore

extension SQLServer {
    /// Ends the sessions of dropped users and of former administrators.
    package func terminateSessions(after writes: [ControlWrite]) {
        for case .delete(.user(let name)) in writes { terminateSessions(of: name) }
        for case .put(.user(let user)) in writes { terminateSessionsIfDemoted(user.name) }
    }

    /// A session keeps an administrator's rights from its login on, so it ends when they do. That includes those
    /// opened as NAME@TENANT.
    private func terminateSessionsIfDemoted(_ user: String) {
        for session in registry.all where session.login.isAdministrator && !session.isOfSink {
            let name: String = session.login.name
            guard name == user || session.login.isDelegate && name == "\(user)@\(session.login.tenant)" else {
                continue
            }
            if principals.user(name)?.isAdministrator != true { session.terminate() }
        }
    }
}
