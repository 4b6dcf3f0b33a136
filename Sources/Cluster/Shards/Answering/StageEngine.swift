internal import Base
internal import DuckDBKit
internal import Platform
internal import QueryExecution

/// Where one tenant's stages run at a worker, which need not have its sessions. A stage never waits for another, so with threads of their own statements
/// at different workers cannot hold each other up for ever.
final class StageEngine: Sendable {
    let configuration: DatabaseConfiguration
    let admission: Admission
    private let opened = Lock<(database: Database, catalog: RelationCatalog)?>(nil)
    /// Opening a connection takes as long as a small stage.
    private let idle = IdleConnections()

    init(_ configuration: DatabaseConfiguration) {
        self.configuration = configuration
        admission = Admission(
            name: "stage", priority: .normal, runningMax: max(2, (configuration.threads ?? 1) * 2),
            queueMax: ShardLimits.queuedStagesMax,
            queueFull: LeibrixError(.queueFull, "too many stages wait at a worker", hint: "Try again later."))
    }

    /// Blocks.
    func makeRun(_ request: [UInt8], over shards: [String: RelationSnapshot]) throws(LeibrixError) -> StageRun {
        let (database, catalog) = try open()
        let connection = if let kept = idle.all.withLock({ $0.popLast() }) { kept } else { try database.connect() }
        return StageRun(request, over: shards, connection, catalog) { [idle, most = admission.runningMax] connection in
            idle.all.withLock { if $0.count < most { $0.append(connection) } }
        }
    }

    private func open() throws(LeibrixError) -> (database: Database, catalog: RelationCatalog) {
        if let known = opened.withLock({ $0 }) { return known }
        let database = try Database(configuration)
        let connection = try database.connect()
        try connection.installDialectForDatasets()
        let made = (database, try RelationCatalog(attachingTo: connection, name: "lbx"))
        try connection.execute("SET enable_external_access = false")
        defer { withExtendedLifetime(made) {} }
        return opened.withLock { opened in
            opened = opened ?? made
            return opened ?? made
        }
    }
}

private final class IdleConnections: Sendable {
    let all = Lock<[Connection]>([])
}
