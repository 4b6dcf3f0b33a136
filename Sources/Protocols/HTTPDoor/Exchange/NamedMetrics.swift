public import Base
public import Doorway

/// Metrics labelled with the names of tenants and relations, which only users may see.
public protocol NamedMetrics: Sendable {
    func authentication(user: String, isLoopback: Bool) throws(LeibrixError) -> Authentication
    /// Prometheus text, including the metrics that need no login.
    func text(for user: String) async throws(LeibrixError) -> String
}
