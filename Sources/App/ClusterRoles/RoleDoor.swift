// The HTTP listener of masters and gateways: health, readiness, metrics and status; at gateways statements too.
internal import Base
internal import HTTPDoor
internal import Platform
internal import Reactor
internal import ServerConfiguration
internal import Session

final class RoleState: HTTPService {
    var version: String { Version.current }
    let allowedOrigins: [String]
    let forwarder: (any RequestForwarder)?
    let sessions: TenantServers? = nil
    let statusForUser: (@Sendable (String) -> JSON)?
    private let reasons: @Sendable () -> [String]
    private let told: @Sendable () -> JSON
    private let numbers: MetricsRegistry

    init(
        reasons: @escaping @Sendable () -> [String], status: @escaping @Sendable () -> JSON, metrics: [(String, String, @Sendable () -> Int)],
        forwarder: (any RequestForwarder)? = nil, allowedOrigins: [String] = [],
        registry: MetricsRegistry = MetricsRegistry(), statusForUser: (@Sendable (String) -> JSON)? = nil
    ) {
        self.statusForUser = statusForUser
        self.forwarder = forwarder
        self.allowedOrigins = allowedOrigins
        self.reasons = reasons
        told = status
        numbers = registry
        Certificates.shared.publish(to: registry)
        for (name, help, value) in metrics { numbers.computed(name, help, value) }
    }

    func reasonsNotReady() -> [String] { reasons() }
    func metrics() -> String { numbers.prometheusText() }
    func status() -> JSON { told() }
}

enum ReadyFile {
    static func write(_ configuration: Configuration, _ addresses: JSON) throws(LeibrixError) {
        guard let path = configuration.readyFile else { return }
        try Files.replace(Files.absolute(path), with: Array((addresses.text(indent: true) + "\n").utf8))
    }

    static func remove(_ configuration: Configuration) {
        if let path = configuration.readyFile { try? Files.remove(Files.absolute(path)) }
    }
}
