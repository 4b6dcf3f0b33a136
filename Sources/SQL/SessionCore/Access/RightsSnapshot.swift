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

final class RightsSnapshot: Sendable {
    struct Version: Sendable, Equatable {
        let datasets: UInt64
        let principals: UInt64
        let gate: UInt64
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

extension SQLSession {
    private static let gatePollMS: Int = 1

    /// nil for an administrator, who needs no rights.
    var rights: RightsSnapshot? { rightsVersion == nil || user.isAdministrator ? nil : keptRights.withLock { $0 } }

    /// Takes the snapshot for a statement. False while a commit with several parts is being published.
    func renewRights() -> Bool {
        // A commit may wait for sinks, so they must not wait for it.
        guard !user.isAdministrator, !isOfSink else {
            if rightsVersion != nil { rightsVersion = nil }
            return true
        }
        guard let mark = gate.mark else { return false }
        let version = RightsSnapshot.Version(
            datasets: server.datasets?.directoryVersion ?? 0, principals: server.principals.version, gate: mark)
        guard version != rightsVersion else { return true }
        let snapshot = RightsSnapshot(server, at: version)
        guard gate.isUnchanged(since: mark) else { return false }
        _ = keptRights.withLock { exchange(&$0, with: snapshot) }
        rightsVersion = version
        return true
    }

    func awaitRights() async throws(LeibrixError) {
        guard !renewRights() else { return }
        try await tracked { (control) async throws(LeibrixError) in
            while !renewRights() {
                try control.check()
                await withCheckedContinuation { (waiting: CheckedContinuation<Void, Never>) in
                    _ = server.deadlines.arm(milliseconds: Self.gatePollMS) { waiting.resume() }
                }
            }
        }
    }

    /// Of the datasets and of the users, as the statement sees them.
    var definitionVersions: (datasets: UInt64, principals: UInt64) {
        if let rightsVersion, !user.isAdministrator { return (rightsVersion.datasets, rightsVersion.principals) }
        return (server.datasets?.directoryVersion ?? 0, server.principals.version)
    }

    /// Throws `rightsChanged` if the tables' catalog may be newer than the snapshot, or the engine may have bound
    /// another dataset or other columns than it describes.
    func requireCurrent(_ snapshot: RightsSnapshot?, for named: ReferencedObjects) throws(LeibrixError) {
        guard let snapshot else { return }
        guard gate.isUnchanged(since: snapshot.version.gate) else { throw .rightsChanged }
        guard let datasets = server.datasets, datasets.directoryVersion != snapshot.version.datasets else { return }
        let newest: DatasetDirectory = datasets.directory
        for (schema, name) in named.relations.map({ ($0.schema, $0.name) })
            + named.scans.map({ ($0.schema, $0.dataset) })
        {
            let old: DatasetRecord? = snapshot.directory.dataset(schema: schema, name: name)
            let new: DatasetRecord? = newest.dataset(schema: schema, name: name)
            guard old?.id == new?.id, old?.columns == new?.columns else { throw .rightsChanged }
        }
    }
}

extension StatementContext {
    /// The datasets whose grants and policies apply to the running statement.
    package var rightsDirectory: DatasetDirectory {
        guard work.datasetChangeCount == 0, let rights = session.rights else { return datasetDirectory }
        return rights.directory
    }
}

extension LeibrixError {
    static let rightsChanged = LeibrixError(
        .serializationFailure, "definitions were changed while the statement was planned", hint: "Run it again.")

    var isRightsChange: Bool { code == .serializationFailure && message == Self.rightsChanged.message }
}
