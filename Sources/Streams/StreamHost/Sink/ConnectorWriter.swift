internal import Base
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine

/// A connector's sink. How far it is lies in a file beside it: the connector prepares rows and gives a token, the file gets position
/// and token in one step, then the rows are shown.
final class ConnectorWriter: SinkWriter, @unchecked Sendable {
    private let sink: ConnectedSink
    private let types: [DataType]
    private let path: String?
    private let disk: any Disk
    private let fault: @Sendable (String) -> Void

    /// `path` is of the file that keeps the position; nil where nothing survives.
    init(_ sink: ConnectedSink, types: [DataType], path: String?, disk: any Disk, fault: @escaping @Sendable (String) -> Void) {
        self.sink = sink
        self.types = types
        self.path = path
        self.disk = disk
        self.fault = fault
    }

    func open() throws(LeibrixError) -> Int64? {
        guard let path, Files.exists(path) else {
            try sink.restore(0, nil)
            return nil
        }
        let json = try JSON.parse(utf8: try Files.read(path))
        guard let position = json["position"]?.integer, let token = json["token"]?.string else {
            throw LeibrixError(.streamStateCorrupt, "how far a sink is cannot be read", detail: path, hint: "Drop the sink and make it again.")
        }
        try sink.restore(Int(position), token)
        return position
    }

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        let batches = entries.compactMap { $0.batch.withDecimals(types) }
        guard batches.count == entries.count else { throw .notStreamed }
        for (batch, entry) in zip(batches, entries) { try sink.write(batch, weights: entry.weights) }
        fault("sink-written")
        let token = try sink.preCommit(Int(position))
        fault("sink-prepared")
        if let path {
            let json: JSON = ["position": .integer(position), "token": .string(token)]
            try disk.replaceFile(path, with: Array(json.text().utf8))
        }
        fault("sink-decided")
        try sink.commit(Int(position), token)
    }

    var preferredRows: Int? { path == nil ? nil : sink.preferredRows }

    func close() { sink.close() }

    func forget() {
        sink.close()
        if let path { try? disk.removeFile(path) }
    }
}
