package import Platform
package import Synchronization

/// Hides a commit that has several parts, such as roles, datasets and tables, until all of them are published.
///
/// It is a sequence lock: a reader takes a `mark`, reads, and keeps what it has read only if the gate `isUnchanged`.
package final class CommitGate: Sendable {
    private let closings: Atomic<UInt64> = Atomic(0)
    private let openings: Atomic<UInt64> = Atomic(0)
    private let lastViewsCommit: Atomic<Int64> = Atomic(0)
    /// Held by the commit that has a `CommitIntent`.
    package let intending = Lock<Void>(())
    /// Whether it is closed for a commit that is decided, and that the control store has not taken yet.
    package let isUnfinished: Atomic<Bool> = Atomic(false)
    /// On a follower of an archive: the settings of the tenant's commits, as of the datasets and roles that it has.
    package let followedSettings = Lock<[String: String]>([:])

    /// Of the commits that are running. Tables and datasets share their names, but no store.
    package let claims = Lock<[NameClaim]>([])

    package init() {}

    /// Commits may overlap. Each must `open` it again.
    package func close() { closings.wrappingAdd(1, ordering: .sequentiallyConsistent) }
    package func open() { openings.wrappingAdd(1, ordering: .sequentiallyConsistent) }

    /// nil while it is closed.
    package var mark: UInt64? {
        let opened: UInt64 = openings.load(ordering: .sequentiallyConsistent)
        return isUnchanged(since: opened) ? opened : nil
    }

    package func isUnchanged(since mark: UInt64) -> Bool { closings.load(ordering: .sequentiallyConsistent) == mark }

    /// The number of the newest `ViewsCommit` whose datasets and roles this process has.
    package var viewsCommit: Int64 { lastViewsCommit.load(ordering: .sequentiallyConsistent) }

    package func note(viewsCommit number: Int64) { lastViewsCommit.max(number, ordering: .sequentiallyConsistent) }
}

/// The names that a commit gives to new datasets, or to new tables and views.
package struct NameClaim: Sendable, Equatable {
    package let keys: Set<String>
    package let isOfDatasets: Bool

    package init(keys: Set<String>, isOfDatasets: Bool) { (self.keys, self.isOfDatasets) = (keys, isOfDatasets) }
}

extension [ControlWrite] {
    /// The tenants whose gates a worker closes while it follows these writes.
    package var tenantsWithSeveralParts: Set<String> {
        let withRoles: [String] = contains(where: \.key.isPrincipal) ? compactMap(\.key.definingTenant) : []
        return Set(withRoles + compactMap { $0.viewsCommit?.tenant })
    }
}
