// A sink whose target stores the epoch with the rows. The target decides whether a commit happened. A local file
// holds the sink's identity and brackets the epoch, for two cases that the target cannot tell:
//
// - it has forgotten the epoch (Kafka expires offsets, Iceberg expires snapshots): resume at `committed`;
// - its epoch is beyond `attempted`: this data directory is a restored copy whose epochs name other rows, so stop.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine

final class TransactionalWriter: SinkWriter, @unchecked Sendable {
    /// What ALTER SINK may change: neither the target, nor the rows, nor when they are committed.
    private static let alterable = [
        "on_rejected", "message.max.bytes", "compaction", "expire_snapshots", "snapshot_retention", "snapshots_max",
    ]

    private var sink: any TransactionalSink
    private let types: [DataType]
    private let path: String?
    private let configuration: StreamHostConfiguration
    /// Does not change once the writer is open.
    private(set) var identity = "leibrix-" + Value.hexadecimal(Random.bytes(12))
    private var committed: Int64?
    private var attempted: Int64?
    private var isConnected = false
    /// While the first rows are staged: the epoch of the last.
    private var staged: Result<Int64, LeibrixError>?
    private var hasStagedRows = false
    private let foundOtherRows = Lock<Bool?>(nil)
    let batching: SinkBatching?
    let key: [Int]
    let replacesRows: Bool
    let followsSchema: Bool
    /// Set before the sink starts, where it has a key.
    var input: SinkInput?
    /// What the connector was made from. Set before the sink starts.
    var origin: (spec: ConnectorSpec, context: ConnectorContext)?
    private let newOptions = Lock<[SpecOption]?>(nil)

    init(_ sink: any TransactionalSink, types: [DataType], path: String?, _ configuration: StreamHostConfiguration) {
        (self.sink, self.types, self.path, self.configuration) = (sink, types, path, configuration)
        (batching, key) = (sink.batching, sink.key)
        replacesRows = (sink as? any ReplacingSink)?.replacesRows ?? false
        followsSchema = (sink as? any ReplacingSink)?.followsSchema ?? false
    }

    /// Before it starts: goes on under the name of a sink whose epochs were at most `position`.
    func inherit(_ identity: String, before position: Int64) { (self.identity, attempted) = (identity, position) }

    /// Before it starts: rows are staged until `commitReplacement`.
    func beginReplacement(after position: Int64) { staged = .success(position) }

    func commitReplacement() throws(LeibrixError) {
        guard let epoch = try staged?.get(), let sink = sink as? any ReplacingSink else { return }
        try commit(epoch: epoch) { () throws(LeibrixError) in try sink.commitReplacement(epoch: epoch) }
        staged = nil
    }

    /// Whether a new sink with a key has met rows at its target.
    var hasFoundOtherRows: Bool { foundOtherRows.withLock { $0 == true } }

    var notice: String? { sink.notice }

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

    static func unalterable(_ option: SpecOption) -> LeibrixError {
        LeibrixError(
            .streamConfiguration, "option \"\(option.name)\" of this sink cannot be changed",
            hint:
                "Kafka, PostgreSQL and lake sinks can change, without variables: \(alterable.joined(separator: ", ")).",
            position: option.position)
    }

    /// Throws what the connector refuses. Any thread.
    func check(_ changes: [SpecOption], after options: [SpecOption]) throws(LeibrixError) {
        for change in changes where !Self.alterable.contains(change.name) || change.value.shownText.contains("$") {
            throw Self.unalterable(change)
        }
        _ = try makeSink(options.overridden(by: changes))
    }

    /// The next write connects again with them. Any thread.
    func replaceOptions(_ options: [SpecOption]?) { newOptions.withLock { $0 = options } }

    private func makeSink(_ options: [SpecOption]) throws(LeibrixError) -> (any TransactionalSink)? {
        guard var (spec, context) = origin else { return nil }
        (spec.options, context.isNew) = (options, false)
        return try configuration.connectors.makeTransactionalSink(spec, context)
    }

    private func recover() throws(LeibrixError) {
        isConnected = false
        sink.close()
        if hasStagedRows, case .success? = staged {
            staged = .failure(
                LeibrixError(.streamRejected, "the sink was disconnected while it replaced its target's rows"))
        }
        if let options = newOptions.withLock({ $0 }) {
            sink = try makeSink(options) ?? sink
            newOptions.withLock { if $0 == options { $0 = nil } }
        }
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
        if origin?.context.isNew == true, !key.isEmpty, !replacesRows, foundOtherRows.withLock({ $0 == nil }) {
            let hasRows = try sink.hasRows()
            foundOtherRows.withLock { $0 = hasRows }
        }
        isConnected = true
    }

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        if let staged {
            // Retrying could block the statement for ever, so the error is kept for it.
            guard case .success = staged, let sink = sink as? any ReplacingSink else { return }
            hasStagedRows = true
            self.staged = Result { () throws(LeibrixError) in
                try sink.stage(try unwrittenRows(of: entries, through: position), epoch: position)
                return position
            }
            return
        }
        if !isConnected || newOptions.withLock({ $0 != nil }) { try recover() }
        let rows = try unwrittenRows(of: entries, through: position)
        if rows.isEmpty { return }
        try commit(epoch: position) { () throws(LeibrixError) in try sink.commit(rows, epoch: position) }
    }

    private func unwrittenRows(of entries: [OutputEntry], through position: Int64) throws(LeibrixError) -> [SinkRows] {
        // A commit that reported an error may have happened.
        var rows: [SinkRows] = []
        var unwritten: [OutputEntry] = []
        for whole in entries {
            let left = whole.rows.drop { whole.page.epoch($0) <= committed ?? .min }
            if left.isEmpty { continue }
            let entry = left == whole.rows ? whole : OutputEntry(whole.page, left)
            guard let batch = entry.batch.withDecimals(types) else { throw .notStreamed }
            unwritten.append(entry)
            rows.append(SinkRows(batch, weights: entry.weights) { entry.page.epoch(left.lowerBound + $0) })
        }
        if let remaining = try input?.remainingRows(after: unwritten, key: sink.key) {
            guard let batch = remaining.withDecimals(types) else { throw .notStreamed }
            rows.append(SinkRows(batch, weights: []) { _ in position })
        }
        return rows
    }

    private func commit(epoch position: Int64, _ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        attempted = max(position, attempted ?? 0)
        try save()
        configuration.fault("sink-prepared")
        isConnected = false
        try body()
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

extension [SpecOption] {
    func overridden(by changes: [SpecOption]) -> [SpecOption] {
        filter { old in !changes.contains { $0.name == old.name } } + changes
    }
}
