package import Catalog
internal import Platform

/// At a follower of an archive: the mark of a READY set that the primary has published, until a refresh has followed it.
/// Which snapshots belong together, and whether a shrink is accepted, was decided there.
struct PrimaryMark: Sendable {
    private(set) var heard: String?
    /// What was heard when the running refresh began.
    private(set) var followed: String?

    init(heard: String? = nil, followed: String? = nil) { (self.heard, self.followed) = (heard, followed) }

    mutating func beginRefresh() { followed = heard }

    /// A mark that came during the refresh is left for the next.
    mutating func refreshSucceeded() { self = PrimaryMark(heard: heard == followed ? nil : heard) }
}

extension DatasetEngine {
    /// All at once, since they may be those of one joint refresh.
    package func notePrimaryMarks(_ marks: [TenantName: String]) {
        state.withLock { state in
            for (key, mark) in marks {
                let followed: String? = state.datasets[key]?.primaryMark.followed
                state.datasets[key]?.primaryMark = PrimaryMark(heard: mark, followed: followed)
            }
        }
    }

    /// Before the sources of these datasets are asked.
    func beginRefresh(of keys: [TenantName]) {
        state.withLock { for key in keys { $0.datasets[key]?.primaryMark.beginRefresh() } }
        for key in keys { configuration.willRefresh(key) }
    }
}
