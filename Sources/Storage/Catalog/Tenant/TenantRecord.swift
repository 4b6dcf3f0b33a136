public import Base
internal import Columnar

/// Where a tenant is served: in a process of its own, or in the server's with others.
public enum Isolation: String, Sendable, Hashable, CaseIterable { case process, none }

/// A tenant and its bounds; nil is unbounded.
public struct TenantRecord: Sendable, Hashable {
    /// Where everything lives until other tenants are made.
    public static let defaultName = "default"

    public static let defaultResumeWaitMS: Int64 = 10_000
    public static let autoSuspendRangeMS: ClosedRange<Int64> = 100...30 * 86_400_000
    private static let resumeWaitRangeMS: ClosedRange<Int64> = 0...3_600_000

    public var name: String
    public var memoryBytes: Int64?
    public var cpu: Int64?
    /// Processors that no other tenant runs on.
    public var cpuReserved: Int64?
    /// Bytes of epochs that it may hold on one server.
    public var datasetMemoryBytes: Int64?
    public var concurrency: Int64?
    public var queue: Int64?
    public var statementTimeoutMS: Int64?
    public var maxScanRows: Int64?
    public var maxCPUTimeMS: Int64?
    public var onLimit: LimitAction?
    public var maxResultRows: Int64?
    public var maxDatasets: Int64?
    public var maxEpochs: Int64?
    /// Sessions at a time.
    public var connections: Int64?
    /// Its process ends after this time without a connection; nil: never.
    public var autoSuspendMS: Int64?
    /// How long statements wait for the refreshes that are due when it resumes; nil: `defaultResumeWaitMS`.
    public var resumeWaitMS: Int64?
    /// nil: any, as the default tenant may. A tenant of a release that had no such bounds gets its own when the server starts.
    public var places: TenantPlaces?
    /// nil: as the server says for all.
    public var isolation: Isolation?
    /// The default for its datasets; nil: the server's.
    public var dialect: DatasetDialect?
    /// Besides its first, by name.
    public var databases: [DatabaseRecord] = []
    package var databaseAlias: DatabaseAlias?
    /// Those that its first database has imported, as the target Collations encodes them.
    package var sourceCollations: String?
    package var firstDatabasePrivileges: [PrivilegeGrant] = []
    /// For the 95th percentile of its queries.
    package var latencyTargetMS: Int64?

    public init(name: String) { self.name = name }

    public static let optionNames = [
        "cpu_reserved", "dataset_memory", "dialect", "max_cpu_time", "on_limit",
        "memory", "cpu", "concurrency", "queue", "statement_timeout", "max_scan_rows", "max_result_rows", "max_datasets",
        "max_epochs", "connections", "isolation", "auto_suspend", "resume_wait", "latency_target",
    ]

    public func database(_ name: String) -> DatabaseRecord? { databases.first { $0.name == name } }

    /// What one of its engines gets of a bound of the tenant's: its first database keeps what the others have not.
    public func share(of bytes: Int, database: String?) -> Int {
        let share = bytes / DatabaseRecord.shares
        return database == nil ? bytes - share * databases.count : share
    }

    /// The default tenant's engine has the server's memory and threads, and its administrators are the server's. Throws `notSupported`.
    public static func checkDefault(_ options: [SpecOption]) throws(LeibrixError) {
        if let option = options.first(where: { TenantPlaces.optionNames.contains($0.name) }) {
            throw LeibrixError(
                .notSupported, "tenant \"\(defaultName)\" may name every place", hint: "Make a tenant for those who may not.", position: option.position)
        }
        guard let option = options.first(where: { ["memory", "cpu", "isolation"].contains($0.name) && !$0.value.isNull }) else { return }
        throw LeibrixError(
            .notSupported, "tenant \"\(defaultName)\" has the server's \(option.name == "cpu" ? "threads" : "memory")",
            hint: "Start the server with --memory and --threads.", position: option.position)
    }

    /// The record that CREATE TENANT asks for. Throws `invalidOption` and `invalidName`.
    public static func make(name: String, options: [SpecOption]) throws(LeibrixError) -> TenantRecord {
        try ObjectName.check(name, kind: "tenant")
        var record = TenantRecord(name: name)
        record.places = TenantPlaces()
        return try record.altered(by: options)
    }

    /// The record with the given options set; a NULL takes a bound away.
    public func altered(by options: [SpecOption]) throws(LeibrixError) -> TenantRecord {
        var record = self
        var reader = try OptionReader(options, subject: "tenant")
        let counts: [(String, WritableKeyPath<TenantRecord, Int64?>)] = [
            ("cpu_reserved", \.cpuReserved),
            ("cpu", \.cpu), ("concurrency", \.concurrency), ("queue", \.queue), ("max_scan_rows", \.maxScanRows),
            ("max_result_rows", \.maxResultRows), ("max_datasets", \.maxDatasets), ("max_epochs", \.maxEpochs),
            ("connections", \.connections),
        ]
        if options.contains(where: { TenantPlaces.optionNames.contains($0.name) }) {
            var places = record.places ?? TenantPlaces()
            try places.take(from: &reader)
            record.places = places
        }
        for option in options where option.value.isNull {
            guard Self.optionNames.contains(option.name) else { continue }
            _ = reader.take(option.name)
            if let path = counts.first(where: { $0.0 == option.name })?.1 { record[keyPath: path] = nil }
            if option.name == "dataset_memory" { record.datasetMemoryBytes = nil }
            if option.name == "memory" { record.memoryBytes = nil }
            if option.name == "statement_timeout" { record.statementTimeoutMS = nil }
            if option.name == "isolation" { record.isolation = nil }
            if option.name == "max_cpu_time" { record.maxCPUTimeMS = nil }
            if option.name == "on_limit" { record.onLimit = nil }
            if option.name == "dialect" { record.dialect = nil }
            if option.name == "auto_suspend" { record.autoSuspendMS = nil }
            if option.name == "resume_wait" { record.resumeWaitMS = nil }
            if option.name == "latency_target" { record.latencyTargetMS = nil }
        }
        for (name, path) in counts where reader.has(name) {
            record[keyPath: path] = try reader.integer(name, in: (name == "queue" ? 0 : 1)...Int64.max)
        }
        if reader.has("memory") { record.memoryBytes = try reader.size("memory") }
        if reader.has("dataset_memory") { record.datasetMemoryBytes = try reader.size("dataset_memory") }
        for (name, path) in [("statement_timeout", \Self.statementTimeoutMS), ("max_cpu_time", \.maxCPUTimeMS)]
        where reader.has(name) {
            let duration = try reader.duration(name)
            record[keyPath: path] = duration.map { $0.milliseconds + Int64($0.months) * 30 * 86_400_000 }
        }
        if let option = reader.take("isolation") {
            guard case .string(let word) = option.value, let isolation = Isolation(rawValue: word.lowercased()) else {
                throw OptionReader.invalid(option, takes: "'process' or 'none'")
            }
            record.isolation = isolation
        }
        try record.readSuspension(options, &reader)
        record.latencyTargetMS = try reader.milliseconds("latency_target") ?? record.latencyTargetMS
        record.onLimit = try reader.limitAction() ?? record.onLimit
        record.dialect = try reader.dialect() ?? record.dialect
        try reader.finish(allowed: Self.optionNames + TenantPlaces.optionNames)
        return record
    }

    private mutating func readSuspension(_ options: [SpecOption], _ reader: inout OptionReader) throws(LeibrixError) {
        let durations: [(String, WritableKeyPath<Self, Int64?>, ClosedRange<Int64>, String)] = [
            ("auto_suspend", \.autoSuspendMS, Self.autoSuspendRangeMS, "a duration from '100ms' to '30 days', or NULL"),
            ("resume_wait", \.resumeWaitMS, Self.resumeWaitRangeMS, "a duration from '0s' to '1 hour', or NULL"),
        ]
        for (name, path, range, expected) in durations {
            guard let option = options.first(where: { $0.name == name }), let duration = try reader.duration(name)
            else { continue }
            guard duration.months == 0, range.contains(duration.milliseconds) else {
                throw OptionReader.invalid(option, takes: expected)
            }
            self[keyPath: path] = duration.milliseconds
        }
    }
}
