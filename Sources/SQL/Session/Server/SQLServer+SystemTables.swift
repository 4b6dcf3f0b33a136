internal import Audit
internal import Base
internal import Caching
public import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryExecution
internal import StoredSubqueries

extension SQLServer {
    /// What the SQL layer knows, as relations of the schema leibrix: queries, sessions, settings, metrics.
    public var systemTables: [SystemTable] {
        [
            queriesTable, sessionsTable, settingsTable, metricsTable, locksTable, storedSubqueriesTable,
            memoryTable, learningTable, invalidDefinitionsTable,
        ] + queries.usage.systemTables(of: tenant)
    }

    private var memoryTable: SystemTable {
        SystemTable(schema: "leibrix", name: "memory", columns: MemoryLedger.columns) { [engine] in engine.ledger.rows }
    }

    private var learningTable: SystemTable {
        SystemTable(schema: "leibrix", name: "learning", columns: BackgroundAccount.columns) { [engine] in
            engine.background.rows
        }
    }

    private var storedSubqueriesTable: SystemTable {
        SystemTable(schema: "leibrix", name: "stored_subqueries", columns: SubqueryStore.columns) { [engine] in
            engine.subqueries?.rows ?? []
        }
    }

    /// leibrix.audit of one tenant or of all, if the log is kept.
    public func auditTables(of tenant: String?) -> [SystemTable] { audit.map { [$0.table(tenant: tenant)] } ?? [] }

    private var queriesTable: SystemTable {
        SystemTable(schema: "leibrix", name: "queries", columns: QueryRecord.columns) { [self] () throws(LeibrixError) in
            let now = clock.monotonicNanos()
            var controls: [Int32: StatementControl] = [:]
            for session in registry.all { controls[session.cancelKey.processID] = session.status.withLock { $0.control } }
            return queries.all.filter { tenant == nil || $0.tenant == tenant }.map { record in
                let isRunning = record.current.outcome == .running
                return record.row(nowNanos: now, progress: isRunning ? controls[record.session]?.progress : nil)
            }
        }
    }

    private var sessionsTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("session", .bigInt), .init("user", .varchar), .init("tenant", .varchar), .init("door", .varchar),
            .init("peer", .varchar), .init("application_name", .varchar), .init("state", .varchar), .init("query", .varchar),
            .init("opened_at", .timestampTZ), .init("state_changed_at", .timestampTZ), .init("database", .varchar),
            .init("subject", .varchar), .init("protocol", .varchar),
        ]
        return SystemTable(schema: "leibrix", name: "sessions", columns: columns) { [self] () throws(LeibrixError) in
            registry.all.filter { tenant == nil || $0.login.tenant == tenant }.sorted { $0.cancelKey.processID < $1.cancelKey.processID }.map { session in
                let status = session.status.withLock { $0 }
                return [
                    .integer(Int64(session.cancelKey.processID)), .string(session.login.name), .string(session.login.tenant),
                    .string(session.door), .string(session.peer), .string(status.application), .string(status.state),
                    .string(status.point?.text ?? status.text), .timestampTZ(session.openedMicros),
                    .timestampTZ(status.point?.endedMicros ?? status.stateMicros), .string(session.server.configuration.database),
                    .optional(session.identity.subject), .string(session.door),
                ]
            }
        }
    }

    /// `sessions` with the gateway's connection that each belongs to. Workers exchange it, and no statement reads it.
    package var connectionsTable: SystemTable {
        let sessions: SystemTable = sessionsTable
        let columns: [DataType.Field] =
            sessions.columns + [.init("connection", .varchar), .init("is_replica", .boolean)]
        return SystemTable(schema: "leibrix", name: "connections", columns: columns) {
            [registry] () throws(LeibrixError) in
            try sessions.rows().compactMap { (row: [Value]) -> [Value]? in
                guard case .integer(let number) = row[0], let session = registry.session(number: Int32(number)) else {
                    return nil
                }
                return row + [.optional(session.identity.connection), .boolean(session.identity.isReplica)]
            }
        }
    }

    /// The server's settings with their defaults, as pg_settings lists them. What a session has set, it reads by SHOW.
    private var settingsTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("name", .varchar), .init("setting", .varchar), .init("unit", .varchar), .init("category", .varchar),
            .init("short_desc", .varchar), .init("context", .varchar), .init("vartype", .varchar), .init("min_val", .varchar),
            .init("max_val", .varchar), .init("enumvals", .varchar), .init("boot_val", .varchar),
        ]
        let defaults = defaults
        return SystemTable(schema: "leibrix", name: "settings", columns: columns) { () throws(LeibrixError) in
            SettingDefinition.all.map { $0.row(defaults) }
        }
    }

    private var metricsTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("name", .varchar), .init("labels", .varchar), .init("kind", .varchar), .init("value", .double),
            .init("help", .varchar),
        ]
        let metrics = metrics
        return SystemTable(schema: "leibrix", name: "metrics", columns: columns) { () throws(LeibrixError) in
            metrics.samples().flatMap { $0.rows }
        }
    }
}

extension SettingDefinition {
    fileprivate func row(_ defaults: SettingsDefaults) -> [Value] {
        let value = defaults.values[name] ?? initial
        var bounds: (String?, String?) = (nil, nil)
        var choices: String?
        if case .integer(let range, _) = kind { bounds = (String(range.lowerBound), String(range.upperBound)) }
        if case .choice(let values) = kind { choices = "{\(values.joined(separator: ","))}" }
        var context = "user"
        if case .fixed = kind { context = "internal" }
        return [
            .string(SettingsDefaults.shown(name)), .string(value), .optional(unit), .string(category), .string(summary),
            .string(context), .string(valueType), .optional(bounds.0), .optional(bounds.1), .optional(choices), .string(value),
        ]
    }
}

extension MetricsRegistry.Sample {
    fileprivate var rows: [[Value]] {
        let shown = labels.map { "\($0.name)=\($0.value)" }.joined(separator: ",")
        func row(_ name: String, _ kind: String, _ value: Double) -> [Value] {
            [.string(name), .string(shown), .string(kind), .double(value), .string(help)]
        }
        switch reading {
        case .counter(let value): return [row(name, "counter", Double(value))]
        case .gauge(let value): return [row(name, "gauge", Double(value))]
        case .histogram(let snapshot):
            return [row(name + "_count", "histogram", Double(snapshot.count)), row(name + "_sum", "histogram", snapshot.sumSeconds)]
        }
    }
}
