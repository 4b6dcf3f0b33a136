// Runs the checks that close a locked page while the key of a join repeats.
//
// A check must see the rows that the visitor's statement sees. A table or dataset is checked once for each version, and
// the statement starts again if that has changed by the time it has its snapshot. At that second attempt, and for a
// relation without versions, the check runs in one REPEATABLE READ transaction with the statement. A check that needs
// an administrator has its own session, so without a version it only precedes the statement.
internal import Base
internal import Doorway
internal import Publishing
internal import Visitors
internal import Workspace

struct JoinKeys {
    let workspace: Workspace
    let tenant: String

    /// Why a page is closed, or nil. The session is an administrator's.
    func problem(of publication: Publication, in session: some DoorSession) async throws(LeibrixError) -> String? {
        let inspector: any RelationInspector = try session.relationInspector()
        if let problem = publication.problem(inspector) { return problem }
        for check in publication.keyChecks(inspector) where check.scope != .reader {
            do throws(LeibrixError) {
                guard try await isUnique(check, in: session) else { return check.problem }
            } catch {
                try await session.endImplicitTransaction(failed: true).finished()
                return "the keys of its joins cannot be checked: \(error.message)"
            }
        }
        return nil
    }

    /// The first check that fails for the session's reader. With `holdsSnapshot` the session stays in a transaction.
    func firstFailure<Sessions: DoorService>(
        of checks: [KeyCheck], holdsSnapshot: Bool, in session: Sessions.Session, of sessions: Sessions
    ) async throws(LeibrixError) -> KeyCheck? {
        // These come first, so that no request waits for a second executor while it holds one.
        for check in checks where check.scope == .administrator {
            guard try await isUniqueInAllRows(check, sessions) else { return check }
        }
        if holdsSnapshot { _ = try await session.hasRows("BEGIN ISOLATION LEVEL REPEATABLE READ") }
        for check in checks where check.scope != .administrator {
            let repeats: Bool =
                if holdsSnapshot { try await session.hasRows(check.sql) } else {
                    try await !isUnique(check, in: session)
                }
            if repeats { return check }
        }
        return nil
    }

    private func isUnique(_ check: KeyCheck, in session: some DoorSession) async throws(LeibrixError) -> Bool {
        if let known = workspace.keyVerdicts.isUnique(check, tenant: tenant) { return known }
        let isUnique: Bool = try await !session.hasRows(check.sql)
        workspace.keyVerdicts.remember(check, tenant: tenant, isUnique: isUnique)
        return isUnique
    }

    /// Nothing that the visitor wrote is in the check's text.
    private func isUniqueInAllRows<Sessions: DoorService>(_ check: KeyCheck, _ sessions: Sessions)
        async throws(LeibrixError) -> Bool
    {
        if let known = workspace.keyVerdicts.isUnique(check, tenant: tenant) { return known }
        guard let user = workspace.administrator(of: tenant) else {
            throw .pageRefusal("the keys of its joins cannot be checked", hint: "Give the tenant an administrator.")
        }
        let settings: [(name: String, value: String)] = [
            ("application_name", "check of a published page"), ("default_transaction_read_only", "on"),
            ("statement_timeout", String(HTTPLimits.visitorTimeoutMS)),
        ]
        let session: Sessions.Session = try sessions.openSession(
            SessionOpening(user: user, database: HTTPLogin.database, settings: settings, peer: "server", door: "http"))
        do throws(LeibrixError) {
            let isUnique: Bool = try await isUnique(check, in: session)
            await session.close()
            return isUnique
        } catch {
            await session.close()
            throw error
        }
    }
}
