// A session's duties towards the replicas that may answer its next statement.
internal import Base
internal import Catalog
internal import Coordination
internal import Platform
internal import StreamHost

extension SQLSession {
    /// Delays the end of a round trip until no replica can answer from a state that is older than what the client has
    /// just seen or made.
    func endingOutdatedLeases(after step: Step<Void>) -> Step<Void> {
        guard replica == nil, let replicas = server.configuration.replicas else { return step }
        if case .done = step, !replicas.hasOutdatedLeases { return step }
        return .goesOn { () async throws(LeibrixError) in
            var failure: LeibrixError?
            do throws(LeibrixError) { try await step.finished() } catch { failure = error }
            if replicas.hasOutdatedLeases { await replicas.endOutdatedLeases() }
            if let failure { throw failure }
        }
    }

    /// For the gateway, whenever it changes. The gateway uses a replica only if its session reports the same, so state
    /// that it could not repeat there, such as what a function has set, keeps the session here.
    func takeSessionDigest() -> [(name: String, value: String)] {
        guard server.configuration.replicas != nil else { return [] }
        let isPinned =
            transaction.holdsSnapshot || work.definitions != 0 || work.drafts != nil || work.hasControlChanges
            || !work.views.isEmpty
        let digest = isPinned ? "" : settings.digest(user: user, login: login)
        let timeout = String(timeoutMS)
        let both = digest + " " + timeout
        guard both != status.withLock({ exchange(&$0.reportedDigest, with: both) }) else { return [] }
        return [(ReplicaProtocol.sessionDigest, digest), (ReplicaProtocol.statementTimeout, timeout)]
    }
}
