// How a gateway has a replica answer for a session. The session stays at its own worker, its *anchor*: the tenant's
// home, if there is one. The replica answers only what the anchor would have answered, and refuses the rest.
public import Base

public enum ReplicaProtocol {
    /// The database to log in to at a replica while the tenant has a home.
    public static let database: String = "leibrix:replica"
    /// A startup setting that makes a session a replica's. Its value is the anchor's name.
    public static let anchorSetting: String = "leibrix.anchor"
    /// A startup setting: the statements belong to a transaction block at the anchor.
    public static let blockSetting: String = "leibrix.in_block"
    /// A ParameterStatus for gateways: a digest of the session's user and settings, or empty while it must not leave
    /// its worker.
    public static let sessionDigest: String = "leibrix.session_digest"
    /// A ParameterStatus for gateways: the milliseconds after which the session's statements end; 0 for never.
    public static let statementTimeout: String = "leibrix.statement_timeout_ms"
}

/// Why a replica did not run a statement. Its raw value is the error's SQLSTATE, which no client gets.
public enum ReplicaRefusal: String, Sendable, CaseIterable {
    /// The statement needs something that this replica does not have.
    case needsAnchor = "LB001"
    /// The replica differs from the anchor at the moment.
    case notCurrent = "LB002"

    public func error(_ reason: String) -> LeibrixError {
        LeibrixError(
            .notReady, "a replica cannot answer: \(reason)", hint: "Run the statement at the session's own worker.",
            sqlState: rawValue)
    }
}

extension RoutingMap {
    /// The other workers that may answer for an anchor, by name. They run its release, and serve the READY set that it
    /// serves of each of `datasets`, or of any one of them unless `needsAll`.
    public func replicas(of anchor: String, datasets: [String], needsAll: Bool) -> [WorkerReport] {
        guard let own = workers[anchor], !own.release.lexicographicallyPrecedes([0, 4]), !datasets.isEmpty else {
            return []
        }
        return workers.values.filter { worker in
            guard worker.name != anchor, !worker.isDraining, worker.version == own.version else { return false }
            let equal = datasets.count { own.serving[$0] != nil && worker.serving[$0] == own.serving[$0] }
            return needsAll ? equal == datasets.count : equal > 0
        }.sorted { $0.name < $1.name }
    }
}
