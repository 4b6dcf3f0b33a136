package import Base
internal import Platform

/// The rows that wait for sinks: ALTER SINK … CONTINUE keeps them, and DROP says how many it discards.
package struct SinkBacklogs: Sendable {
    private let sinks: [String: SinkRunner]

    /// Of the sinks that exist now.
    package init(_ host: StreamHost) { sinks = host.state.withLock { $0.sinks } }

    /// After the log is replayed, and before anything is added to it.
    func noteStart(at position: Int64) {
        // A sink reports a ledger that cannot be read or written when it opens.
        for sink in sinks.values { try? (sink.writer as? TransactionalWriter)?.noteStart(at: position) }
    }

    /// Lets a sink go on whose target is ahead. Returns notices. Blocks.
    package func continueBehindTarget(_ sink: StreamObject, allowsRepeats: Bool) throws(LeibrixError) -> [LeibrixError]
    {
        guard let runner = sinks[sink.name] else { throw StreamHost.failed(sink) }
        return try runner.continueBehindTarget(allowsRepeats: allowsRepeats).map { [$0] } ?? []
    }

    /// A warning for each sink that was dropped or replaced since, with rows that it had not written.
    package var discarded: [LeibrixError] {
        sinks.sorted { $0.key < $1.key }.compactMap { name, runner in
            guard case let rows = runner.discardedRows, rows > 0 else { return nil }
            var warning = LeibrixError(
                .streamConnector, "sink \"\(name)\" is dropped with a backlog of \(rows) rows, which are discarded",
                detail: runner.status.error, sqlState: "01000")
            warning.level = .warning
            return warning
        }
    }
}
