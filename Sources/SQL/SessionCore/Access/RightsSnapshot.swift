// A statement's rights are decided in several steps: its grants are checked, its policies are compiled, and the engine
// binds it. All steps read one snapshot of the datasets and role memberships, so none sees half of another's commit.
//
// The tables' catalog and the engine's relations are not in the snapshot. If they may no longer fit it, the statement
// starts again before it has read a row.
internal import Base
package import Catalog
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import TableEngine

final class RightsSnapshot: Sendable {
    struct Version: Sendable, Equatable {
        let datasets: UInt64
        let principals: UInt64
        let gate: UInt64
        let followedCommit: Int64
    }

    let version: Version
    let directory: DatasetDirectory
    let memberships: Memberships

    /// `version` is read first: newer records may be kept under an older version, never the reverse.
    init(_ server: SQLServer, at version: Version) {
        self.version = version
        (directory, memberships) = (server.datasets?.directory ?? .empty, server.principals.memberships)
    }
}

/// One session's snapshot. Only the session renews it, between its statements.
final class SessionRights: @unchecked Sendable {
    private static let gatePollMS: Int = 1
    /// How long a follower's statement waits for the other part of a commit.
    private static let followerWaitNanos: UInt64 = 30_000_000_000

    let gate: CommitGate
    private let server: SQLServer
    /// The engine's threads read it too. It counts only with a `version`.
    private let kept: Lock<RightsSnapshot?> = Lock(nil)
    private var version: RightsSnapshot.Version?
    /// Only on a follower of an archive.
    private let intents: CommitIntents?

    init(_ server: SQLServer, tenant: String) {
        (self.server, gate) = (server, server.principals.gate(of: tenant))
        intents = server.configuration.follower == nil ? nil : server.commitIntents(of: tenant)
    }

    /// nil while a follower has only a part of a commit.
    private var followedCommit: Int64? { intents == nil ? 0 : intents?.followedCommit }

    /// A follower may hear of a new role before its tables have lost the rights of an earlier one of that name.
    private var hasRightsOfEarlierRole: Bool {
        guard let complete = server.configuration.follower?.completeMicros, let tables = server.tables else {
            return false
        }
        let newer = Set(server.principals.users.filter { $0.createdMicros ?? 0 > complete }.map(\.name))
        return !newer.isEmpty && tables.catalog.rights.contains { newer.contains($0.role) }
    }

    /// nil for an administrator, who needs no rights.
    func snapshot(for user: UserRecord) -> RightsSnapshot? {
        version == nil || user.isAdministrator ? nil : kept.withLock { $0 }
    }

    /// Takes the snapshot for a statement. False while a commit with several parts is being published.
    func renew(for session: SQLSession) -> Bool {
        // A commit may wait for sinks, so they must not wait for it.
        guard !session.user.isAdministrator, !session.isOfSink else {
            if version != nil { version = nil }
            return true
        }
        guard let mark = gate.mark, let followedCommit else { return false }
        let newest = RightsSnapshot.Version(
            datasets: server.datasets?.directoryVersion ?? 0, principals: server.principals.version, gate: mark,
            followedCommit: followedCommit)
        guard newest != version else { return true }
        guard !hasRightsOfEarlierRole else { return false }
        let snapshot = RightsSnapshot(server, at: newest)
        guard gate.isUnchanged(since: mark) else { return false }
        _ = kept.withLock { exchange(&$0, with: snapshot) }
        version = newest
        return true
    }

    func awaitRenewal(for session: SQLSession) async throws(LeibrixError) {
        guard !renew(for: session) else { return }
        let deadline: UInt64 = server.clock.monotonicNanos() + Self.followerWaitNanos
        try await session.tracked { (control) async throws(LeibrixError) in
            while !renew(for: session) {
                try control.check()
                guard intents == nil || server.clock.monotonicNanos() < deadline else {
                    throw LeibrixError(
                        .notReady, "this follower has only a part of a commit that has changed rights",
                        hint: "leibrix.archive shows what is behind. Connect to the primary, or try again.")
                }
                await withCheckedContinuation { (waiting: CheckedContinuation<Void, Never>) in
                    _ = server.deadlines.arm(milliseconds: Self.gatePollMS) { waiting.resume() }
                }
            }
        }
    }

    /// Of the datasets and of the users, as the statement sees them.
    func definitionVersions(for user: UserRecord) -> (datasets: UInt64, principals: UInt64) {
        if let version, !user.isAdministrator { return (version.datasets, version.principals) }
        return (server.datasets?.directoryVersion ?? 0, server.principals.version)
    }

    /// Throws `rightsChanged` if the tables' catalog may be newer than the snapshot, or the engine may have bound
    /// another dataset or other columns than it describes.
    func requireCurrent(_ snapshot: RightsSnapshot?, for named: ReferencedObjects) throws(LeibrixError) {
        guard let snapshot else { return }
        guard gate.isUnchanged(since: snapshot.version.gate), followedCommit == snapshot.version.followedCommit else {
            throw .rightsChanged
        }
        guard let datasets = server.datasets, datasets.directoryVersion != snapshot.version.datasets else { return }
        let newest: DatasetDirectory = datasets.directory
        for (schema, name) in named.relations.map({ ($0.schema, $0.name) })
            + named.scans.map({ ($0.schema, $0.dataset) })
        {
            let old: DatasetRecord? = snapshot.directory.dataset(schema: schema, name: name)
            let new: DatasetRecord? = newest.dataset(schema: schema, name: name)
            guard old?.id == new?.id, old?.columns == new?.columns, old?.lineage == new?.lineage else {
                throw .rightsChanged
            }
        }
    }
}

extension StatementContext {
    var rightsSnapshot: RightsSnapshot? { session.rights.snapshot(for: user) }

    /// The datasets whose grants and policies apply to the running statement.
    package var rightsDirectory: DatasetDirectory {
        guard work.datasetChangeCount == 0, let rights = rightsSnapshot else { return datasetDirectory }
        return rights.directory
    }
}

extension LeibrixError {
    static let rightsChanged = LeibrixError(
        .serializationFailure, "definitions were changed while the statement was planned", hint: "Run it again.")

    var isRightsChange: Bool { code == .serializationFailure && message == Self.rightsChanged.message }
}
