// How sharded objects are doing: what each task says of its copies, and what the home shows of all of them.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine
internal import TaskProtocol

struct TaskStatuses {
    typealias Status = TaskReport.Status

    private let host: StreamHost

    init(_ host: StreamHost) { self.host = host }

    // MARK: In a task

    /// By origin. A sink that has not tried its target yet has none.
    func all(refusals: [String: LeibrixError]) -> [String: Status] {
        let report = host.engine.report
        let failures = host.rowFailures(report)
        var statuses: [String: Status] = [:]
        for object in host.objects {
            guard var status = status(of: object, report) else { continue }
            status.error = status.error ?? failures[object.queryStream]
            // What a query drops travels in the same field as what a source does.
            status.badRecords += report.droppedCount(of: object)
            statuses[object.origin] = statuses[object.origin].map { Self.worst([$0, status]) } ?? status
        }
        for (origin, refusal) in refusals {
            statuses[origin] = Status(state: "FAILED", error: refusal.message)
            statuses[origin]?.refusal = refusal
        }
        return statuses
    }

    private func status(of object: StreamObject, _ report: StreamEngineReport) -> Status? {
        if let failure = object.failure { return Status(state: "FAILED", error: failure) }
        if let error = StreamMemory(host).stopReason(object) { return Status(state: "STOPPED", error: error.message) }
        if object.kind == .source {
            let shown = SourceScreen(host, object).status(report)
            var status = Status(state: shown[0].plainText ?? "FAILED", error: shown[2].plainText)
            if shown[0].isNull { status.error = "its connector could not be created: see the worker's log" }
            if case .integer(let count) = shown[1] { status.badRecords = count }
            (status.rows, status.lag) = (Int64(report.offset(of: object.name) ?? 0), host.runner(object.name)?.lag)
            return status
        }
        guard let runner = host.state.withLock({ $0.sinks[object.name] }) else { return Status(state: "RUNNING") }
        let shown = host.sinkStatus(object.name)
        guard runner.isOpen || shown.error != nil else { return nil }
        var status = Status(
            state: shown.state == "STOPPED" && shown.error == nil ? "RUNNING" : shown.state, error: shown.error)
        (status.rows, status.lag) = (Int64(shown.rows), Int64(runner.backlogRows))
        if object.connector != nil, !runner.isOpen { status.refusal = runner.waitUntilOpen() }
        return status
    }

    // MARK: At the home

    /// From the worst to the best. Others come after DEGRADED.
    private static let states = ["FAILED", "STOPPED", "DEGRADED", "", "RUNNING", "IDLE"]

    private static func worst(_ statuses: [Status]) -> Status {
        func rank(_ status: Status) -> Int { states.firstIndex(of: status.state) ?? states.firstIndex(of: "") ?? 0 }
        let ranked = statuses.sorted { rank($0) < rank($1) }
        var all = Status(state: ranked.first?.state ?? "", error: ranked.firstNonNil(\.error))
        all.rows = statuses.reduce(0) { $0 + $1.rows }
        all.badRecords = statuses.reduce(0) { $0 + $1.badRecords }
        all.lag = statuses.contains { $0.lag != nil } ? statuses.reduce(0) { $0 + ($1.lag ?? 0) } : nil
        return all
    }

    /// Of each task. One that is down keeps its last counts.
    private func statuses(of object: StreamObject) -> [Status] {
        guard let group = object.sharding?.group, object.sharding?.copy == nil, object.failure == nil else { return [] }
        guard let progress = TaskHome(host)?.progress(of: group) else {
            return [Status(state: "FAILED", error: "its tasks are in a cluster, and this server is in none")]
        }
        let now = TaskRegistry.nowMS
        return (0..<group.count).map { task in
            if let status = progress.report(of: task, nowMS: now)?.statuses[object.origin] { return status }
            var status = progress.lastReport(of: task)?.statuses[object.origin] ?? Status(state: "")
            (status.state, status.error, status.lag) = ("DEGRADED", "it has not reported", nil)
            return status
        }
    }

    /// Over all tasks; nil for an object that has nothing in tasks.
    func status(of object: StreamObject) -> Status? {
        var all = statuses(of: object)
        for task in all.indices { all[task].error = all[task].error.map { "task \(task): \($0)" } }
        return all.isEmpty ? nil : Self.worst(all)
    }

    /// leibrix.sources, streams or sinks, with what the tasks say. The second column has the objects' names.
    static func completing(_ table: SystemTable, of host: StreamHost) -> SystemTable {
        host.table(table.name, table.columns) { (host) throws(LeibrixError) in
            let statuses = TaskStatuses(host)
            let outages = statuses.outages()
            return try table.rows().map { row in
                guard let object = row[1].plainText.flatMap(host.object) else { return row }
                var row = statuses.completed(row, table.columns, of: object)
                if let outage = outages[object.name.lowercased()],
                    let state = table.columns.firstIndex(where: { $0.name == "state" }), row[state] == "RUNNING",
                    let error = table.columns.firstIndex(where: { $0.name == "error" })
                {
                    (row[state], row[error]) = ("DEGRADED", .string(outage))
                }
                return row
            }
        }
    }

    /// Why objects lack the rows of some task, by their names in lower case: what they read, however indirectly, has
    /// failed or stopped there, or the task is down.
    private func outages() -> [String: String] {
        let objects = host.objects
        guard objects.contains(where: { $0.sharding != nil }) else { return [:] }
        let report = host.engine.report
        var readers: [String: [String]] = [:]
        for object in objects where object.failure == nil {
            let inputs = object.sharding.map { Array($0.inputs.keys) } ?? host.inputs(of: object, report)
            for input in inputs { readers[input, default: []].append(object.name.lowercased()) }
        }
        var outages: [String: String] = [:]
        for object in objects {
            guard let status = status(of: object), ["FAILED", "STOPPED", "DEGRADED"].contains(status.state) else {
                continue
            }
            let reason =
                "\(object.kind.rawValue.lowercased()) \"\(object.name)\" is \(status.state)"
                + (status.error.map { ": " + $0 } ?? "")
            var left = readers[object.name.lowercased()] ?? []
            while let reader = left.popLast() {
                guard outages[reader] == nil else { continue }
                outages[reader] = reason
                left += readers[reader] ?? []
            }
        }
        return outages
    }

    private func completed(_ row: [Value], _ columns: [DataType.Field], of object: StreamObject) -> [Value] {
        guard let status = status(of: object) else { return row }
        var row = row
        func place(_ name: String) -> Int? { columns.firstIndex { $0.name == name } }
        func set(_ name: String, _ value: Value) { if let place = place(name) { row[place] = value } }
        if let state = place("state"), let error = place("error") {
            if row[state].isNull || row[state] == "RUNNING" { row[state] = .string(status.state) }
            if row[error].isNull { row[error] = .optional(status.error) }
        }
        if let place = place("dropped_rows"), case .integer(let atHome) = row[place] {
            row[place] = .integer(atHome + status.badRecords)
        }
        guard object.runsInTasks, object.kind != .stream else { return row }
        set("rows", .integer(status.rows))
        set("bad_records", .integer(status.badRecords))
        for name in ["lag", "backlog_rows"] { set(name, .optional(status.lag)) }
        for name in ["epoch", "buffer_bytes"] { set(name, .null) }
        return row
    }

    /// leibrix.stream_tasks: a row for each task of each sharded source.
    static func table(of host: StreamHost) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("source", .varchar), .init("task", .bigInt), .init("worker", .varchar),
            .init("standby", .varchar), .init("term", .bigInt), .init("placement", .varchar), .init("state", .varchar),
            .init("rows", .bigInt), .init("lag", .bigInt), .init("watermark", .bigInt), .init("bad_records", .bigInt),
            .init("error", .varchar), .init("owner", .varchar),
        ]
        return host.table("stream_tasks", columns) { host in
            host.objects.filter { $0.kind == .source }.flatMap(TaskStatuses(host).rows)
        }
    }

    private func rows(of source: StreamObject) -> [[Value]] {
        guard let group = source.sharding?.group, let home = TaskHome(host) else { return [] }
        let progress = home.progress(of: group)
        return statuses(of: source).enumerated().map { task, status in
            let placement = home.registry.cluster.placement(of: task, in: group)
            return [
                .string(source.tenant), .string(source.name), .integer(Int64(task)), .optional(placement?.worker),
                .optional(placement?.standby), .optional(placement?.term), .string(placement?.state ?? "lost"),
                .string(status.state), .integer(status.rows), .optional(status.lag),
                .optional(progress.lastReport(of: task)?.times[source.origin]?.watermark), .integer(status.badRecords),
                .optional(status.error), .string(source.owner),
            ]
        }
    }
}
