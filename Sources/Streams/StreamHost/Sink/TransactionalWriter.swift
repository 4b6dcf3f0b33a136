// A sink whose target stores the epoch with the rows. The target decides whether a commit happened. A local file
// holds the sink's identity and brackets the epoch, for two cases that the target cannot tell:
//
// - it has forgotten the epoch (Kafka expires offsets, Iceberg expires snapshots): resume at `committed`;
// - its epoch is beyond `attempted`: this data directory is a restored copy whose epochs may name other rows, so stop
//   until `continueBehindTarget` has settled which rows the target lacks.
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
    private let columns: SinkColumns
    private let path: String?
    private let configuration: StreamHostConfiguration
    private var ledger = SinkLedger() { didSet { published.withLock { [ledger] in $0 = ledger } } }
    private let published = Lock<SinkLedger?>(nil)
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

    init(_ sink: any TransactionalSink, columns: SinkColumns, path: String?, _ configuration: StreamHostConfiguration) {
        (self.sink, self.columns, self.path, self.configuration) = (sink, columns, path, configuration)
        (batching, key) = (sink.batching, sink.key)
        replacesRows = (sink as? any ReplacingSink)?.replacesRows ?? false
        followsSchema = (sink as? any ReplacingSink)?.followsSchema ?? false
    }

    /// nil until it has been read. Any thread.
    var lastLedger: SinkLedger? { published.withLock { $0 } }

    /// Before it starts: goes on under the name of a sink whose epochs were before this one's creation.
    func inherit(_ identity: String, as sink: StreamObject) {
        (ledger.identity, ledger.attempted) = (identity, sink.createdAt)
        ledger.epochOffset = sink.delivery.inheritedEpochOffset
    }

    /// When the server has replayed its log, before it adds to it. See `SinkLedger.sharedThrough`.
    func noteStart(at position: Int64) throws(LeibrixError) {
        guard let stored = try SinkLedger.read(path) else { return }
        ledger = stored
        guard stored.tracksStarts, stored.sharedThrough == nil else { return }
        ledger.sharedThrough = position
        try save()
    }

    /// Before it starts: rows are staged until `commitReplacement`.
    func beginReplacement(after position: Int64) { staged = .success(position) }

    func commitReplacement() throws(LeibrixError) {
        guard let epoch = try staged?.get(), let sink = sink as? any ReplacingSink else { return }
        try commit(epoch: epoch) { (own) throws(LeibrixError) in try sink.commitReplacement(epoch: own) }
        staged = nil
    }

    /// Whether a new sink with a key has met rows at its target.
    var hasFoundOtherRows: Bool { foundOtherRows.withLock { $0 == true } }

    var notice: String? { sink.notice }

    func open() throws(LeibrixError) -> Int64? {
        ledger = try SinkLedger.read(path) ?? ledger
        try recover()
        return ledger.committed
    }

    static func unalterable(_ option: SpecOption) -> LeibrixError {
        LeibrixError(
            .streamConfiguration, "option \"\(option.name)\" of this sink cannot be changed",
            hint:
                "Kafka, PostgreSQL and lake sinks can change, without variables: passwords, secrets, tokens, "
                + alterable.joined(separator: ", ") + ".",
            position: option.position)
    }

    /// Throws what the connector refuses. Any thread.
    func check(_ changes: [SpecOption], after options: [SpecOption]) throws(LeibrixError) {
        for change in changes {
            let isAlterable: Bool = Self.alterable.contains(change.name) || SinkOptions.isCredential(change.name)
            guard isAlterable, !change.value.shownText.contains("${") else { throw Self.unalterable(change) }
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
        if let epoch = try sink.recover(identity: ledger.identity) {
            guard !isAhead(epoch) else {
                // Or the next start would vouch for what this server has logged since.
                if ledger.sharedThrough == nil {
                    ledger.sharedThrough = ledger.committed ?? 0
                    try save()
                }
                throw LeibrixError(
                    .streamStateCorrupt, "the target has epoch \(epoch), which this server never wrote",
                    hint: "The server was restored. Once the original is gone, run ALTER SINK … CONTINUE.")
            }
            ledger.advance(to: epoch - ledger.epochOffset)
        }
        (ledger.tally, ledger.sharedThrough) = ((sink as? any TallyingSink)?.tally, nil)
        try save()
        try sink.resume(after: ledger.committed.map { $0 + ledger.epochOffset } ?? 0)
        if origin?.context.isNew == true, !key.isEmpty, !replacesRows, foundOtherRows.withLock({ $0 == nil }) {
            let hasRows = try sink.hasRows()
            foundOtherRows.withLock { $0 = hasRows }
        }
        isConnected = true
    }

    private func isAhead(_ targetEpoch: Int64) -> Bool { targetEpoch - ledger.epochOffset > ledger.attempted ?? 0 }

    /// Settles where a sink goes on whose target is ahead. `backlog` gives about so many of the rows behind an epoch.
    /// The next `open` connects again. Returns the statement's notice.
    func continueBehindTarget(allowsRepeats: Bool, backlog: (_ after: Int64?, _ rows: Int) -> [OutputEntry])
        throws(LeibrixError) -> LeibrixError
    {
        ledger = try SinkLedger.read(path) ?? ledger
        isConnected = false
        sink.close()
        defer { sink.close() }
        guard let epoch = try sink.recover(identity: ledger.identity), isAhead(epoch) else {
            throw LeibrixError(
                .objectInUse, "the target of the sink is not ahead of it",
                hint: "ALTER SINK … RESUME restarts one that is paused or has failed.", sqlState: "55000")
        }
        let continuation = SinkContinuation(ledger, targetEpoch: epoch, hasKey: !key.isEmpty)
        let decision = try continuation.decide(allowsRepeats: allowsRepeats, sink as? any TallyingSink, backlog) {
            (entries) throws(LeibrixError) in try sinkRows(entries)
        }
        ledger = decision.ledger
        try save()
        return decision.notice
    }

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        if let staged {
            // Retrying could block the statement for ever, so the error is kept for it.
            guard case .success = staged, let sink = sink as? any ReplacingSink else { return }
            hasStagedRows = true
            self.staged = Result { () throws(LeibrixError) in
                try sink.stage(try unwrittenRows(of: entries, through: position), epoch: position + ledger.epochOffset)
                return position
            }
            return
        }
        if !isConnected || newOptions.withLock({ $0 != nil }) { try recover() }
        let rows = try unwrittenRows(of: entries, through: position)
        if rows.isEmpty { return }
        try commit(epoch: position) { (own) throws(LeibrixError) in try sink.commit(rows, epoch: own) }
    }

    private func unwrittenRows(of entries: [OutputEntry], through position: Int64) throws(LeibrixError) -> [SinkRows] {
        // A commit that reported an error may have happened.
        let unwritten = entries.dropping(through: ledger.committed ?? .min, andThen: ledger.skippedRows)
        var rows = try sinkRows(unwritten)
        if let remaining = try input?.remainingRows(after: unwritten, key: sink.key) {
            let batch: Batch = try columns.converted(remaining)
            rows.append(SinkRows(batch, weights: []) { [offset = ledger.epochOffset] _ in position + offset })
        }
        return rows
    }

    private func sinkRows(_ entries: [OutputEntry]) throws(LeibrixError) -> [SinkRows] {
        let offset = ledger.epochOffset
        return try entries.map { (entry) throws(LeibrixError) in
            let batch: Batch = try columns.converted(entry.batch)
            return SinkRows(batch, weights: entry.weights) { entry.page.epoch(entry.rows.lowerBound + $0) + offset }
        }
    }

    /// `body` is given the target's epoch.
    private func commit(epoch position: Int64, _ body: (Int64) throws(LeibrixError) -> Void) throws(LeibrixError) {
        ledger.attempted = max(position, ledger.attempted ?? 0)
        try save()
        configuration.fault("sink-prepared")
        isConnected = false
        try body(position + ledger.epochOffset)
        configuration.fault("sink-decided")
        isConnected = true
        (ledger.committed, ledger.skippedRows, ledger.tally) = (position, 0, (sink as? any TallyingSink)?.tally)
        try save()
    }

    private func save() throws(LeibrixError) { try ledger.write(to: path, configuration.disk) }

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
