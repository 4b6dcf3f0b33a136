internal import Base
internal import Catalog
internal import ControlStore
internal import QueryExecution

extension SQLServer {
    /// From now on what statements teach is saved in `folder`, and what is there is learned again in the background.
    package func keepRecipes(in folder: String) {
        engine.keepRecipes(
            in: folder, database: configuration.database, release: configuration.productVersion,
            isPaced: configuration.relearnsSlowly, metrics
        ) { [weak self] role in self?.access(of: role) }
    }

    /// By a session that runs nothing, and is in no registry.
    private func access(of role: String) -> RoleAccess? {
        let opening: SessionOpening = SessionOpening(
            user: role, database: configuration.database, settings: [], peer: "", door: "background")
        guard let user = principals.user(role), user.tenant == engine.background.tenant,
            let session = try? SQLSession(
                server: self, opening: opening, user: user, key: CancelKey(processID: 0, secret: 0))
        else { return nil }
        let access: AccessProfile = AccessProfile(session.context)
        return RoleAccess(policies: access.policies, trust: access.trust) { named in
            user.isAdministrator || (try? session.context.privileges.requireReadable(named, [])) != nil
        }
    }
}
