package import Base
internal import Platform

/// The rows that wait for sinks: ALTER SINK … CONTINUE keeps them, and DROP says how many it discards.
package struct SinkBacklogs: Sendable {
    private let host: StreamHost
    private let sinks: [String: SinkRunner]

    /// Of the sinks that exist now.
    package init(_ host: StreamHost) { (self.host, sinks) = (host, host.state.withLock { $0.sinks }) }

    /// Lets a sink go on whose target is ahead. Returns notices. Blocks.
    package func continueBehindTarget(_ sink: StreamObject, allowsRepeats: Bool) throws(LeibrixError) -> [LeibrixError] {
        guard let runner = sinks[sink.name] else { throw StreamHost.failed(sink) }
        return try runner.continueBehindTarget(allowsRepeats: allowsRepeats).map { [$0] } ?? []
    }

    /// A warning for each sink that was dropped since, with rows that it had not written.
    package var discarded: [LeibrixError] {
        sinks.sorted { $0.key < $1.key }.compactMap { name, runner in
            guard host.object(name) == nil, case let rows = runner.unwrittenRows, rows > 0 else { return nil }
            var warning = LeibrixError(
                .streamConnector, "sink \"\(name)\" is dropped with a backlog of \(rows) rows, which are discarded",
                detail: runner.status.error, sqlState: "01000")
            warning.level = .warning
            return warning
        }
    }
}
