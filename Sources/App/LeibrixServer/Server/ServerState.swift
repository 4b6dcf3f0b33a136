package import Base
package import HTTPDoor
internal import Platform
internal import ServerConfiguration
package import Session
package import Workspace

/// What the HTTP door tells of the server, and whom it asks.
package final class ServerState: HTTPService {
    package var version: String { Version.current }
    private struct State {
        var reasons: [@Sendable () -> [String]] = []
        var datasetReasons: [@Sendable () -> [String]] = []
        var isStarted = false
        var isDraining = false
        var sessions: TenantServers?
        var namedMetrics: (any NamedMetrics)?
    }

    package let allowedOrigins: [String]
    package let workspace: Workspace?
    private let begunNanos = Clock.system.monotonicNanos()

    private let text: @Sendable () -> String
    private let state = Lock(State())
    private let datasetGate = StartupGate()

    package init(
        allowedOrigins: [String] = [], workspace: Workspace? = nil,
        metrics text: @escaping @Sendable () -> String = { "" }
    ) {
        self.allowedOrigins = allowedOrigins
        self.workspace = workspace
        self.text = text
    }

    /// All parts are up; nil sessions take no statements here; `reasons` are asked at each request for what is not whole yet.
    package func started(_ sessions: TenantServers?, reasons: @escaping @Sendable () -> [String]) {
        state.withLock { state in
            state.isStarted = true
            state.reasons = [reasons]
            state.sessions = sessions
        }
    }

    package var sessions: TenantServers? { state.withLock { $0.isDraining ? nil : $0.sessions } }

    package func status() -> JSON {
        let reasons = reasonsNotReady()
        let uptime = (Clock.system.monotonicNanos() - begunNanos) / 1_000_000_000
        return [
            "version": .string(Version.current), "uptime_seconds": .integer(Int64(uptime)), "ready": .bool(reasons.isEmpty),
            "reasons": .array(reasons.map { .string($0) }), "sessions": .integer(Int64(sessions?.sessionCount ?? 0)),
        ]
    }

    package var namedMetrics: (any NamedMetrics)? { state.withLock { $0.namedMetrics } }
    package func serve(_ metrics: any NamedMetrics) { state.withLock { $0.namedMetrics = metrics } }

    func draining() { state.withLock { $0.isDraining = true } }

    func watchDatasets(_ reasons: @escaping @Sendable () -> [String]) {
        state.withLock { $0.datasetReasons = [reasons] }
    }

    package func reasonsNotReady() -> [String] { reasons { $0() } }

    /// Datasets count only while they load after the start.
    package func reasonsNotReadyExcludingDatasets() -> [String] { reasons { datasetGate.reasons($0) } }

    private func reasons(ofDatasets counted: (() -> [String]) -> [String]) -> [String] {
        let now = state.withLock { $0 }
        if now.isDraining { return ["the server is shutting down"] }
        guard now.isStarted else { return ["the server is starting"] }
        return now.datasetReasons.flatMap { counted($0) } + now.reasons.flatMap { $0() }
    }

    package func metrics() -> String { text() }
}
