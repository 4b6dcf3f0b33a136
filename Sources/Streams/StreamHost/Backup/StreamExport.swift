// What a log archive needs of a running host. StreamBackup states how streams and tables fit together.
package import Base
package import Platform
package import WriteAheadLog

package struct StreamExport: Sendable {
    package struct Checkpoint: Sendable {
        /// By path below the host's directory. They are open, so they can be read after the host has deleted them.
        package var files: [String: any DiskFile] = [:]
        /// Where replay begins.
        package var logStart: LSN
    }

    private static let attemptsMax = 5

    private let host: StreamHost
    private let directory: String
    package let log: WriteAheadLog

    /// nil for a host without a log.
    package init?(_ host: StreamHost) {
        guard let log = host.log, let directory = host.configuration.directory else { return nil }
        (self.host, self.directory, self.log) = (host, directory, log)
    }

    /// The host's settings in a control store.
    package static func definitions(of host: StreamHost) -> [String: String] {
        Dictionary(host.objects.filter { $0.number >= 0 }.map { (host.key($0), $0.json.text()) }) { $1 }
    }

    /// Sources take no more rows, and sinks rest. When this returns, every row that a client can be told of is durable.
    /// Blocks.
    package static func endWrites(of host: StreamHost, _ reason: LeibrixError) throws(LeibrixError) {
        let (sinks, end) = host.order.withLock { _ in
            host.state.withLock { state in
                state.refusal = reason
                return (Array(state.sinks.values), state.logEnd)
            }
        }
        for sink in sinks { sink.suspend() }
        try host.waitForLog(end)
    }

    /// Sources refuse rows with `reason` until this is called with nil. Not after `endWrites`, which that would undo.
    package static func pauseWrites(of host: StreamHost, _ reason: LeibrixError?) {
        host.state.withLock { $0.refusal = reason }
    }

    /// Ends the connectors of sources. Blocks for as long as their systems take.
    package static func stopSources(of host: StreamHost) { host.stopRunners() }

    /// The number of the newest checkpoint, and the last epoch that RESTORE took back before it.
    package var newest: (checkpoint: Int, voided: Int64) {
        host.state.withLock { ($0.checkpoints.last?.number ?? 0, $0.checkpoints.last?.voided.last?.through ?? 0) }
    }

    /// How far sinks are, by path below the host's directory.
    package func sinkStates() throws(LeibrixError) -> [String: [UInt8]] {
        // A sink may be dropped meanwhile.
        try StreamBackup.sinkStates(in: directory).reduce(into: [:]) { $0[$1] = try? Files.read(directory + "/" + $1) }
    }

    /// The newest one; without any, no files and the whole log. Blocks.
    package func openCheckpoint() throws(LeibrixError) -> Checkpoint {
        for _ in 1..<Self.attemptsMax {
            // A newer checkpoint may delete files between their listing and their opening.
            if let opened = try? openNewest() { return opened }
        }
        return try openNewest()
    }

    private func openNewest() throws(LeibrixError) -> Checkpoint {
        var checkpoint = Checkpoint(logStart: log.status.oldest)
        // The host has not started from a damaged one either.
        let newest = host.state.withLock { state in state.checkpoints.last { state.damaged[$0.number] == nil } }
        guard let record = newest else { return checkpoint }
        checkpoint.logStart = max(checkpoint.logStart, LSN(rawValue: record.logEnd))
        for path in try StreamBackup.files(ofCheckpoint: record.number, in: directory) {
            checkpoint.files[path] = try LinuxDisk().openFile(directory + "/" + path, .read)
        }
        return checkpoint
    }

    /// Cuts a restored log before the first record that tells of commits which the restored tables lack. Blocks.
    package static func cut(log: String, from start: LSN, tablesEnd: LSN) throws(LeibrixError) {
        _ = try LogArchive.cut(log, from: start, LinuxDisk()) {
            (StreamBackup.tablesPosition($0.kind, $0.payload) ?? 0) <= tablesEnd.rawValue
        }
    }
}
