// A sink whose target stores the epoch with the rows. The target decides whether a commit happened. A local file
// holds the sink's identity and brackets the epoch, for two cases that the target cannot tell:
//
// - it has forgotten the epoch (Kafka expires offsets, Iceberg expires snapshots): resume at `committed`;
// - its epoch is beyond `attempted`: this data directory is a restored copy whose epochs name other rows, so stop.
internal import Base
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine

final class TransactionalWriter: SinkWriter, @unchecked Sendable {
    private let sink: any TransactionalSink
    private let types: [DataType]
    private let path: String?
    private let configuration: StreamHostConfiguration
    private var identity = "leibrix-" + Value.hexadecimal(Random.bytes(12))
    private var committed: Int64?
    private var attempted: Int64?
    private var isConnected = false
    let batching: SinkBatching?

    init(_ sink: any TransactionalSink, types: [DataType], path: String?, _ configuration: StreamHostConfiguration) {
        (self.sink, self.types, self.path, self.configuration) = (sink, types, path, configuration)
        batching = sink.batching
    }

    func open() throws(LeibrixError) -> Int64? {
        if let path, Files.exists(path) {
            let json = try JSON.parse(utf8: try Files.read(path))
            guard let stored = json["identity"]?.string else {
                throw LeibrixError(
                    .streamStateCorrupt, "a sink's state cannot be read", detail: path,
                    hint: "Drop the sink and create it again.")
            }
            (identity, committed, attempted) = (stored, json["committed"]?.integer, json["attempted"]?.integer)
        }
        try recover()
        return committed
    }

    private func recover() throws(LeibrixError) {
        sink.close()
        if let epoch = try sink.recover(identity: identity) {
            guard epoch <= attempted ?? 0 else {
                throw LeibrixError(
                    .streamStateCorrupt, "the target has epoch \(epoch), which this server never wrote",
                    hint: "The server was restored from a backup: drop the sink and create it again.")
            }
            committed = max(epoch, committed ?? 0)
        }
        try save()
        try sink.resume(after: committed ?? 0)
        isConnected = true
    }

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        if !isConnected { try recover() }
        // A commit that reported an error may have happened.
        var rows: [SinkRows] = []
        for whole in entries {
            let left = whole.rows.drop { whole.page.epoch($0) <= committed ?? .min }
            if left.isEmpty { continue }
            let entry = left == whole.rows ? whole : OutputEntry(whole.page, left)
            guard let batch = entry.batch.withDecimals(types) else { throw .notStreamed }
            rows.append(SinkRows(batch, weights: entry.weights) { entry.page.epoch(left.lowerBound + $0) })
        }
        if rows.isEmpty { return }
        attempted = max(position, attempted ?? 0)
        try save()
        configuration.fault("sink-prepared")
        isConnected = false
        try sink.commit(rows, epoch: position)
        configuration.fault("sink-decided")
        (isConnected, committed) = (true, position)
        try save()
    }

    private func save() throws(LeibrixError) {
        guard let path else { return }
        let json: JSON = [
            "identity": .string(identity), "committed": .optional(committed), "attempted": .optional(attempted),
        ]
        try configuration.disk.replaceFile(path, with: Array(json.text().utf8))
    }

    func close() { sink.close() }

    func forget() {
        sink.close()
        if let path { try? configuration.disk.removeFile(path) }
    }
}
