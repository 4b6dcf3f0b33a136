internal import Base
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine

/// A connector's sink. How far it is lies in a file beside it: the connector prepares rows and gives a token, the file gets position
/// and token in one step, then the rows are shown.
final class ConnectorWriter: SinkWriter, @unchecked Sendable {
    private let sink: ConnectedSink
    private let columns: SinkColumns
    private let path: String?
    private let disk: any Disk
    private let fault: @Sendable (String) -> Void

    /// The last epoch that was decided, and the last whose commit has succeeded.
    private var decided: (position: Int64, token: String)?
    private var shown: Int64?
    /// Set from the start of a write until it has succeeded.
    private var hasFailed = false

    /// `path` is of the file that keeps the position; nil where nothing survives.
    init(
        _ sink: ConnectedSink, columns: SinkColumns, path: String?, disk: any Disk,
        fault: @escaping @Sendable (String) -> Void
    ) {
        self.sink = sink
        self.columns = columns
        self.path = path
        self.disk = disk
        self.fault = fault
    }

    func open() throws(LeibrixError) -> Int64? {
        try readDecision()
        try sink.restore(Int(decided?.position ?? 0), decided?.token)
        shown = decided?.position
        return decided?.position
    }

    private func readDecision() throws(LeibrixError) {
        guard let path, Files.exists(path) else { return }
        let json = try JSON.parse(utf8: try Files.read(path))
        guard let position = json["position"]?.integer, let token = json["token"]?.string else {
            throw LeibrixError(
                .streamStateCorrupt, "how far a sink is cannot be read", detail: path, hint: StreamHost.sinkLossHint)
        }
        decided = (position, token)
    }

    /// Takes back or completes what a failed write has left, so that its retry writes no row twice.
    private func recover() throws(LeibrixError) {
        try readDecision()
        if decided?.position == shown { return try sink.reopen(after: Int(shown ?? 0), decided?.token) }
        sink.close()
        _ = try open()
    }

    func write(_ given: [OutputEntry], through position: Int64) throws(LeibrixError) {
        if hasFailed { try recover() }
        let entries = given.dropping(through: decided?.position ?? .min, andThen: 0)
        hasFailed = !entries.isEmpty
        if entries.isEmpty { return }
        let batches: [Batch] = try entries.map { (entry) throws(LeibrixError) in try columns.converted(entry.batch) }
        for (batch, entry) in zip(batches, entries) { try sink.write(batch, weights: entry.weights) }
        fault("sink-written")
        let token = try sink.preCommit(Int(position))
        fault("sink-prepared")
        if let path {
            let json: JSON = ["position": .integer(position), "token": .string(token)]
            try disk.replaceFile(path, with: Array(json.text().utf8))
        }
        decided = (position, token)
        fault("sink-decided")
        try sink.commit(Int(position), token)
        (shown, hasFailed) = (position, false)
    }

    var preferredRows: Int? { path == nil ? nil : sink.preferredRows }

    func close() { sink.close() }

    func forget() {
        sink.close()
        if let path { try? disk.removeFile(path) }
    }
}
