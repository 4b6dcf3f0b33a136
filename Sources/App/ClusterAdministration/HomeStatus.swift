package import ClusterStore
internal import Coordination

/// One home as operators see it, in `leibrix status`, `/status` and `leibrix.homes`.
package struct HomeStatus: Sendable {
    package let tenant: String
    /// For a database with a home of its own.
    package let database: String?
    /// For a stream task: `SOURCE#INDEX`.
    package let task: String?
    package let state: String
    package let worker: String?
    package let standby: String?
    package let term: Int64
    let destination: String?

    package var isOut: Bool { ["opening", "away", "lost", "restoring"].contains(state) }

    package static func all(in view: ClusterView) -> [HomeStatus] {
        view.homes.map { home, record in
            HomeStatus(
                tenant: home.tenant, database: home.part.flatMap { $0.kind == .database ? $0.name : nil },
                task: home.part.flatMap { $0.kind == .task ? "\($0.name)#\($0.index)" : nil },
                state: view.state(of: home), worker: record.workers.first, standby: record.standby?.worker,
                term: record.term, destination: view.destination(of: home))
        }
    }
}
