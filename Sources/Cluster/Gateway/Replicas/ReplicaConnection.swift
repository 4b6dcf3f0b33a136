internal import Base
internal import Coordination

/// A client's session at a replica. It is brought up to date from the journal just before it is used.
final class ReplicaConnection {
    /// What the session was opened for.
    struct Purpose: Equatable {
        let replica: String
        let anchor: String
        let hasHome: Bool
        let isInBlock: Bool
    }

    let purpose: Purpose
    let worker: WorkerConnection

    init(_ purpose: Purpose, _ worker: WorkerConnection) { (self.purpose, self.worker) = (purpose, worker) }

    /// The startup settings of a replica's session.
    static func settings(for purpose: Purpose) -> String {
        var added = "\(ReplicaProtocol.anchorSetting)\0\(purpose.anchor)\0"
        if purpose.hasHome { added += "database\0\(ReplicaProtocol.database)\0" }
        if purpose.isInBlock { added += "\(ReplicaProtocol.blockSetting)\0on\0" }
        return added
    }

    /// Repeats the session's settings and removals. False if it differs from the anchor's session even so.
    func follow(_ journal: SessionJournal, _ anchor: WorkerConnection) async throws(LeibrixError) -> Bool {
        for messages in journal.removals(for: &worker.applied) + journal.settings(for: &worker.applied) {
            if let error = try await worker.run(messages) { throw error }
        }
        return worker.sessionDigest == anchor.sessionDigest
    }

    /// Prepares the named statements that it lacks. Each must have the parameters and columns that the anchor has told
    /// the client of: a view may have changed since, and the client would misread the rows.
    func prepare(_ names: Set<String>, _ journal: SessionJournal, _ anchor: WorkerConnection) async throws(LeibrixError)
        -> ReplicaRefusal?
    {
        for name in journal.oldestFirst(names) where !journal.isPrepared(name, in: worker.applied) {
            // The unnamed statement rarely runs twice, and stays where it was parsed.
            guard !name.isEmpty, journal.isPrepared(name, in: anchor.applied) else { return .notCurrent }
            for messages in journal.statements([name], for: &worker.applied) {
                guard let error = try await worker.run(messages) else { continue }
                worker.applied.forget(name)
                return ReplicaRefusal(rawValue: error.sqlState) ?? .needsAnchor
            }
            let own = try await worker.describe(name)
            guard try await anchor.describe(name) != own || own == nil else { continue }
            if let error = try await worker.run(SessionJournal.deallocation(of: name)) { throw error }
            worker.applied.forget(name)
            worker.applied.forget("")
            return .needsAnchor
        }
        return nil
    }
}
