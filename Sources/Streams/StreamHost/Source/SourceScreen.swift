// What happens to a source's rows before they are logged, so that a replay sees only those that were accepted.
package import Base
package import Columnar
internal import Connectors
internal import DuckDBKit
internal import Platform
internal import StreamEngine

/// Rows that a source has set aside since the server started.
struct RejectedRows {
    var count = 0
    var lastReason: String?
}

package struct SourceScreen {
    private let host: StreamHost
    private let source: StreamObject

    package init(_ host: StreamHost, _ source: StreamObject) { (self.host, self.source) = (host, source) }

    private var now: Int64 { host.configuration.clock.wallMicros() }
    var path: String? { host.configuration.directory.map { "\($0)/bad/rejected/\(source.number).jsonl" } }

    /// The rows to log. A client gets an error for a broken constraint; a connector cannot, and its row is set aside.
    func admit(_ batches: [Batch], isFromConnector: Bool) throws(LeibrixError) -> [Batch] {
        guard source.screensRows else { return batches }
        let batches = try batches.map(withNumerics)
        try host.checkRows(batches, for: source.name)
        var accepted: [Batch] = []
        var rejected: [BadRecord] = []
        for batch in batches {
            if !isFromConnector { try source.checkConstraints(batch) }
            var reasons = isFromConnector ? source.violations(in: batch).mapValues(\.message) : [:]
            for row in source.rules.futureMicrosMax.map({ source.rows(of: batch, aheadOf: now, by: $0) }) ?? [] {
                reasons[row] = "the event time is further in the future than max_future allows"
            }
            var start = 0
            for (row, reason) in reasons.sorted(by: { $0.key < $1.key }) {
                if start < row { accepted.append(batch.slice(start..<row)) }
                rejected.append(record(batch.row(row), reason))
                start = row + 1
            }
            if start < batch.rowCount { accepted.append(start == 0 ? batch : batch.slice(start..<batch.rowCount)) }
        }
        if !rejected.isEmpty { try setAside(rejected) }
        return accepted
    }

    /// Programs give a numeric as a decimal, and Parquet files as a text.
    private func withNumerics(_ batch: Batch) throws(LeibrixError) -> Batch {
        let builder = try BatchBuilder([.numeric], capacity: 1)
        let converted = batch.converted { place, column in
            column.type != .numeric && source.columns.dropFirst(place).first?.type == .numeric ? .numeric : nil
        } by: { value in
            builder.beginRow()
            guard (try? builder.set(0, value)) != nil else { return nil }
            builder.endRow()
            return builder.take()?.row(0)[0]
        }
        if let converted { return converted }
        throw LeibrixError(
            .streamSchema, "a value for a numeric column of source \"\(source.name)\" is no number",
            hint: "DESCRIBE the source, and compare.")
    }

    private func record(_ row: [Value], _ reason: String) -> BadRecord {
        let members = zip(source.columns, row).map { JSON.Member($0.name, $1.plainText.map(JSON.string) ?? .null) }
        return BadRecord(
            reason: reason, place: "after epoch \(host.epoch)", raw: Array(JSON.object(members).text().utf8))
    }

    private func setAside(_ records: [BadRecord]) throws(LeibrixError) {
        let result = host.rejected.withLock { rejected -> Result<Void, LeibrixError> in
            do throws(LeibrixError) {
                if let path {
                    let file = try DeadLetterFile(path: path, bytesMax: ConnectorLimits.deadLetterBytesMax)
                    try file.write(records, source: source.name)
                }
            } catch { return .failure(error) }
            rejected[source.number, default: RejectedRows()].count += records.count
            rejected[source.number]?.lastReason = records.last?.reason
            return .success(())
        }
        try result.get()
    }

    private static let futureHint = "The source's option max_future = '1 hour' sets such rows aside."

    /// The warning for a client that inserts rows from the far future; nil if there are none.
    package func warning(for batches: [Batch]) -> LeibrixError? {
        let margin = source.rules.futureMicrosMax ?? StreamHostLimits.futureWarningMicros
        let count = batches.reduce(0) { $0 + source.rows(of: $1, aheadOf: now, by: margin).count }
        if count == 0 { return nil }
        let isSetAside = source.rules.futureMicrosMax != nil
        var warning = LeibrixError(
            .invalidValue, "the event time of \(count) row\(count == 1 ? "" : "s") is far in the future",
            detail: isSetAside
                ? "Such rows are set aside." : "The watermark follows, and rows of the present will be late.",
            hint: isSetAside ? "leibrix.sources names the file that has them." : Self.futureHint, sqlState: "01000")
        warning.level = .warning
        return warning
    }

    /// State, bad records, error and dead letters, for leibrix.sources.
    func status(_ report: StreamEngineReport) -> [Value] {
        if source.failure != nil { return ["FAILED", .null, .optional(StreamHost.explained(source)), .null] }
        let runner = host.runner(source.name)
        let rejected = host.rejected.withLock { $0[source.number] }
        // A source that has ended has moved its watermark to the end of time.
        let ahead = runner?.state == .ended ? nil : watermarkWarning(report)
        let problems = [
            runner?.lastError?.message ?? runner?.lastBadReason, runner?.notice, rejected?.lastReason, ahead,
        ]
        let files = [
            runner?.badRecords ?? 0 > 0 ? runner?.deadLetterPath : nil, path.flatMap { Files.exists($0) ? $0 : nil },
        ]
        let counts = [runner?.badRecords, rejected?.count].compactMap(\.self)
        func joined(_ parts: [String?]) -> Value {
            parts.contains { $0 != nil } ? .string(parts.compactMap(\.self).joined(separator: "; ")) : .null
        }
        let count = counts.isEmpty ? Value.null : .integer(Int64(counts.reduce(0, +)))
        return [.optional(runner?.state.rawValue), count, joined(problems), joined(files)]
    }

    private func watermarkWarning(_ report: StreamEngineReport) -> String? {
        guard let unit = source.timeColumn?.unit,
            let watermark = report.sources.first(where: { $0.name == source.name })?.watermark,
            watermark > (now + StreamHostLimits.futureWarningMicros) / unit
        else { return nil }
        return "an event time far in the future has moved the watermark: rows of the present are late. "
            + Self.futureHint
    }
}
