public import Catalog
internal import Base
internal import Columnar
internal import Connectors
internal import StreamEngine
internal import Platform
internal import TableEngine

extension StreamHost {
    /// leibrix.sources, streams, sinks, lookups, checkpoints, operators, materialized_views, stream_tasks.
    public var systemTables: [SystemTable] {
        [sourcesTable, streamsTable, sinksTable].map { TaskStatuses.completing($0, of: self) } + [
            lookupsTable, checkpointsTable, operatorsTable, materializedViewsTable, TaskStatuses.table(of: self),
        ]
    }

    func table(
        _ name: String, _ columns: [DataType.Field], _ rows: @escaping @Sendable (StreamHost) throws(LeibrixError) -> [[Value]]
    ) -> SystemTable {
        SystemTable(schema: "leibrix", name: name, columns: columns) { [weak self] () throws(LeibrixError) in
            guard let self else { return [] }
            return try rows(self)
        }
    }

    func shown(_ columns: [DataType.Field]) -> String {
        columns.map { "\($0.name) \($0.type == .numeric ? "NUMERIC" : $0.type.description)" }.joined(separator: ", ")
    }

    private func bufferBytes(of object: StreamObject) -> Value {
        .optional(connectorMemory.bytes(of: object.name).map { Int64($0) })
    }

    private var sourcesTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("source", .varchar), .init("columns", .varchar), .init("event_time", .varchar), .init("delay_ms", .bigInt),
            .init("idle_timeout_ms", .bigInt), .init("connector", .varchar), .init("format", .varchar), .init("rows", .bigInt),
            .init("state", .varchar), .init("bad_records", .bigInt), .init("error", .varchar), .init("dead_letters", .varchar), .init("owner", .varchar), .init("created_at", .timestampTZ),
            .init("lag", .bigInt), .init("buffer_bytes", .bigInt),
        ]
        return table("sources", columns) { host throws(LeibrixError) in
            let report = host.engine.report
            return host.objects.filter { $0.kind == .source }.map { object in
                [
                    .string(object.tenant), .string(object.name), .string(host.shown(object.columns)), .optional(object.eventTime?.column),
                    .optional(object.eventTime.map { $0.delayMicros / 1_000 }), .optional(object.eventTime?.idleMicros.map { $0 / 1_000 }),
                    .optional(object.connector), .optional(object.format),
                    .optional(report.offset(of: object.name).map { Int64($0) }),
                ] + SourceScreen(host, object).status(report) + [
                    .string(object.owner), .timestampTZ(object.createdMicros), .optional(host.runner(object.name)?.lag),
                    host.bufferBytes(of: object),
                ]
            }
        }
    }

    private var streamsTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("stream", .varchar), .init("kind", .varchar), .init("columns", .varchar), .init("reads", .varchar),
            .init("changes", .varchar), .init("epoch", .bigInt), .init("oldest_epoch", .bigInt), .init("watermark", .bigInt), .init("rows", .bigInt),
            .init("query", .varchar), .init("state", .varchar), .init("error", .varchar), .init("table_commit", .bigInt),
            .init("table_lag_bytes", .bigInt), .init("owner", .varchar), .init("created_at", .timestampTZ),
            .init("dropped_rows", .bigInt),
        ]
        return table("streams", columns) { host throws(LeibrixError) in
            let (position, buffers, views) = host.state.withLock { ($0.durable, $0.buffers, $0.views) }
            let report = host.engine.report
            let failures = host.rowFailures(report)
            // A computed view is no stream, unless it was one until it outgrew the memory.
            let streams = host.objects.filter { $0.backing == nil || $0.failure == nil || $0.failedState == "STOPPED" }
            return streams.filter { [.stream, .view, .late].contains($0.kind) }.map { object in
                let label = CatalogViews(host).label(object.name)
                let changes = object.kind == .late ? "append" : report.changes(of: object.name).map { "\($0)" }
                return [
                    .string(object.tenant), .string(label.name), .string(object.kind.rawValue.lowercased()),
                    .string(host.shown(host.columns(of: object.name) ?? [])),
                    .string(object.kind == .late ? object.input ?? "" : host.reads(object, report).joined(separator: ", ")),
                    .optional(changes), .integer(position), .optional(buffers[object.name]?.lostThrough),
                    .optional(report.watermark(of: object.name)), .optional(views[object.name].map { Int64($0.rowCount) }),
                    .optional(object.query),
                ] + host.progress(of: object, failures[object.name], report) + [
                    .string(label.owner), .timestampTZ(object.createdMicros), .integer(report.droppedCount(of: object)),
                ]
            }
        }
    }

    /// State, error, and how far behind its tables a stream is: the last commit it was told, and bytes of the tables' log behind that.
    private func progress(of object: StreamObject, _ rows: String?, _ report: StreamEngineReport) -> [Value] {
        let (isLoading, roots, commit) = state.withLock { state in
            (state.loading.contains(object.name), state.roots[object.name.lowercased()] ?? [], state.following.commit)
        }
        if object.failure != nil {
            var shown = object
            shown.name = CatalogViews(self).label(object.name).name
            return [.string(object.failedState), .optional(Self.explained(shown)), .null, .null]
        }
        if let error = StreamMemory(self).stopReason(object) {
            return ["STOPPED", .string(error.message), .null, .null]
        }
        if let denial = denial(of: object.name) { return ["STOPPED", .string(denial.message), .null, .null] }
        if let wait = LookupWaits(self).wait(of: object, report), wait.isStopped {
            return ["STOPPED", .string(wait.reason), .null, .null]
        }
        if isLoading { return ["LOADING", .null, .null, .null] }
        guard let tables, !roots.isEmpty else { return ["RUNNING", .optional(rows), .null, .null] }
        if let error = stopReason(roots) { return ["STOPPED", .string(error.message), .null, .null] }
        let done = follower.state.withLock { $0.done }
        let end = tables.changeEnd
        return ["RUNNING", .optional(rows), .integer(Int64(clamping: commit)), .integer(end > done ? Int64(clamping: end.rawValue - done.rawValue) : 0)]
    }

    /// How many rows had no value and were left out, and why the last: by the name of the stream in the engine.
    func rowFailures(_ report: StreamEngineReport) -> [String: String] {
        var found: [String: (count: Int, code: String?)] = [:]
        for made in report.operators where made.failed > 0 {
            found[made.stream, default: (0, nil)].count += made.failed
            found[made.stream]?.code = made.lastError
        }
        var texts: [String: String] = [:]
        for (stream, failure) in found {
            let object = objects.first { $0.name == stream || $0.hiddenStream == stream }
            let known = HotPathError.allCases.first { $0.code == failure.code }
            let reason = known == .domain || known == nil ? object.flatMap { library($0).lastFailure } ?? known?.message : known?.message
            let rows = failure.count == 1 ? "1 row has failed and was left out" : "\(failure.count) rows have failed and were left out"
            texts[stream] = "\(rows)\(reason.map { ", the last because \($0)" } ?? "") (\(failure.code ?? ""))"
        }
        for object in lookups.backlog.rows > 0 ? objects : [] {
            guard let wait = LookupWaits(self).wait(of: object, report) else { continue }
            texts[object.kind == .sink ? object.hiddenStream : object.name] = wait.reason
        }
        return texts
    }

    private var sinksTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("sink", .varchar), .init("reads", .varchar), .init("target", .varchar), .init("state", .varchar),
            .init("epoch", .bigInt), .init("rows", .bigInt), .init("error", .varchar), .init("owner", .varchar), .init("created_at", .timestampTZ), .init("query", .varchar),
            .init("backlog_rows", .bigInt), .init("buffer_bytes", .bigInt), .init("dropped_rows", .bigInt),
        ]
        return table("sinks", columns) { host throws(LeibrixError) in
            let report = host.engine.report
            let failures = host.rowFailures(report)
            return host.objects.filter { $0.kind == .sink }.map { object in
                var status = host.sinkStatus(object.name)
                status.error = status.error ?? failures[object.hiddenStream]
                if LookupWaits(host).wait(of: object, report)?.isStopped == true { status.state = "STOPPED" }
                if let error = StreamMemory(host).stopReason(object) {
                    (status.state, status.error) = ("STOPPED", error.message)
                }
                if object.failure != nil { (status.state, status.error) = (object.failedState, Self.explained(object)) }
                if object.failure == nil, !object.tables.isEmpty, let error = host.stopReason([object.number]), !host.state.withLock({ $0.loading.contains(object.name) }) {
                    (status.state, status.error) = ("STOPPED", error.message)
                }
                return [
                    .string(object.tenant), .string(object.name), .string(host.reads(object, report).joined(separator: ", ")), .string(object.target),
                    .string(status.state), .integer(status.position), .integer(Int64(status.rows)), .optional(status.error), .string(object.owner),
                    .timestampTZ(object.createdMicros), .optional(object.query),
                    .optional(host.state.withLock { $0.sinks[object.name] }.map { Int64($0.backlogRows) }),
                    host.bufferBytes(of: object), .integer(report.droppedCount(of: object)),
                ]
            }
        }
    }

    private var checkpointsTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("checkpoint", .bigInt), .init("epoch", .bigInt), .init("state", .varchar), .init("bytes", .bigInt), .init("duration_ms", .double),
            .init("created_at", .timestampTZ), .init("error", .varchar), .init("written_bytes", .bigInt),
            .init("full_bytes", .bigInt),
        ]
        return table("checkpoints", columns) { host throws(LeibrixError) in
            let (records, error, damaged) = host.state.withLock { ($0.checkpoints, $0.checkpointError, $0.damaged) }
            var rows: [[Value]] = records.map { record in
                let fault = damaged[record.number]
                return [
                    .integer(Int64(record.number)), .integer(record.position), fault == nil ? "COMPLETE" : "DAMAGED", .integer(Int64(record.bytes)),
                    .double(Double(record.durationMicros) / 1_000), .timestampTZ(record.createdMicros), .optional(fault),
                    .optional(record.writtenBytes.map { Int64($0) }), .optional(record.fullBytes.map { Int64($0) }),
                ]
            }
            if let error { rows.append([.null, .null, "FAILED", .null, .null, .null, .string(error), .null, .null]) }
            return rows
        }
    }

    private var operatorsTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("stream", .varchar), .init("position", .bigInt), .init("operator", .varchar), .init("rows_in", .bigInt), .init("emitted", .bigInt),
            .init("filtered", .bigInt), .init("late", .bigInt), .init("buffered", .bigInt), .init("rows_out", .bigInt), .init("failed", .bigInt),
            .init("last_error", .varchar), .init("state_bytes", .bigInt), .init("state_keys", .bigInt), .init("dropped", .bigInt),
            .init("busy_ms", .double), .init("overruns", .bigInt), .init("backlog_rows", .bigInt),
        ]
        return table("operators", columns) { host throws(LeibrixError) in
            let report = host.engine.report
            return (host.sourceOperators(report) + report.operators).map { made in
                let shown =
                    made.stream.hasSuffix("\u{1}sink")
                    ? String(made.stream.dropLast(5)) : CatalogViews(host).label(made.stream).name
                let counts = [made.rowsIn, made.emitted, made.filtered - made.dropped, made.late, made.buffered, made.rowsOut, made.failed]
                return [.string(shown), .integer(Int64(made.position)), .string(made.kind)] + counts.map { .integer(Int64($0)) }
                    + [.optional(made.lastError), .integer(Int64(made.stateBytes)), .integer(Int64(made.stateKeys)), .integer(Int64(made.dropped)), .double(Double(made.busyMicros) / 1_000)]
                    + [made.overruns, made.backlogRows].map { Value.integer(Int64($0)) }
            }
        }
    }
}

extension StreamObject {
    /// Where a sink writes, for people.
    var target: String {
        if let table { return "table " + table.joined(separator: ".") }
        return (connector ?? "") + (format.map { " " + $0 } ?? "")
    }
}

/// How a sink is.
struct SinkStatus {
    var state = "STOPPED"
    /// Rows of records up to here are written for good.
    var position: Int64 = 0
    var rows = 0
    var error: String?
    /// What the writer reports although it goes on.
    var notice: String?
}
