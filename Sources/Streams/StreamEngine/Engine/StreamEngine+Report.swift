// What system tables tell of the engine. Statements read them under locks of DuckDB's, while the engine under its gate may be asking DuckDB for a
// value: so nobody here waits for the gate. It is tried for a while, and where the engine is busy for longer it is told as it was seen last.
internal import Base
internal import Platform

public struct StreamEngineReport: Sendable {
    /// As `sourceStatistics` and `operators`.
    public internal(set) var sources: [SourceStatistics] = []
    public internal(set) var operators: [OperatorStatistics] = []
    /// By the stream's name in lower case.
    package internal(set) var dropped: [String: DroppedRows] = [:]
    /// Whether the counts of some stream may lack rows that wait in a lane.
    package internal(set) var hasBacklog: Bool = false
    var offsets: [String: Int] = [:]
    var watermarks: [String: Int64] = [:]
    var changes: [String: RowChanges] = [:]
    var inputs: [String: [String]] = [:]

    /// Rows that a source took.
    public func offset(of source: String) -> Int? { offsets[source.lowercased()] }
    /// As the engine's own.
    public func watermark(of stream: String) -> Int64? { watermarks[stream.lowercased()] }
    public func changes(of name: String) -> RowChanges? { changes[name.lowercased()] }
    /// As the engine's own.
    public func inputs(of stream: String) -> [String] { inputs[stream.lowercased()] ?? [] }
}

extension StreamEngine {
    /// How long a report waits for an engine that is busy.
    private static let patienceMillis = 200

    /// The engine as it is, or as it was a moment ago. May be called under any lock.
    public var report: StreamEngineReport { freshReport ?? reported.withLock { $0 } }

    /// The engine as it is, or nil if it stays busy.
    package var freshReport: StreamEngineReport? {
        for turn in 0..<Self.patienceMillis {
            if turn > 0 { Pause.milliseconds(1) }
            guard let made = tryGate({ makeReport() }) else { continue }
            reported.withLock { $0 = made }
            return made
        }
        return nil
    }

    private func makeReport() -> StreamEngineReport {
        gather()
        var report = StreamEngineReport()
        report.sources = statisticsOfSources
        let snapshots = streams.mapValues(\.snapshot)
        report.operators = order.flatMap { snapshots[$0]!.operators }
        for (name, source) in sources {
            report.offsets[name] = source.offset
            report.changes[name] = source.relation.changes
        }
        for (name, stream) in streams {
            if let reached = snapshots[name]?.watermark, reached != .min { report.watermarks[name] = reached }
            report.dropped[name] = stream.droppedRows(snapshots[name]?.operators ?? [])
            if stream.task?.lane != nil { report.hasBacklog = true }
            report.changes[name] = stream.asInput.changes
            report.inputs[name] = Set(stream.heads.map(\.input)).sorted()
        }
        return report
    }
}
