package import Base
internal import Columnar

/// The options of ALTER ROLE … SET (…). They hold for the role's members too; nil is unlimited.
package struct RoleLimits: Sendable, Hashable {
    /// Of the calendar, in UTC.
    package enum Period: String, Sendable, Hashable { case hour, day, month }

    package var isReadOnly: Bool = false
    package var statementTimeoutMS: Int64?
    package var maxResultRows: Int64?
    package var maxScanRows: Int64?
    package var concurrency: Int64?
    package var cpuQuotaMS: Int64?
    package var cpuQuotaPeriod: Period = .day
    /// For the 95th percentile of queries. It limits nothing.
    package var latencyTargetMS: Int64?

    package init() {}

    private typealias Field = (name: String, path: WritableKeyPath<RoleLimits, Int64?>)

    private static var counts: [Field] {
        [("max_result_rows", \.maxResultRows), ("max_scan_rows", \.maxScanRows), ("concurrency", \.concurrency)]
    }

    private static var durations: [Field] {
        [
            ("statement_timeout", \.statementTimeoutMS), ("cpu_quota", \.cpuQuotaMS),
            ("latency_target", \.latencyTargetMS),
        ]
    }

    /// The options that make these limits from none.
    package var options: [SpecOption] {
        var options: [SpecOption] = isReadOnly ? [SpecOption("read_only", .boolean(true))] : []
        for (name, path) in Self.counts {
            if let count = self[keyPath: path] { options.append(SpecOption(name, .integer(count))) }
        }
        for (name, path) in Self.durations {
            guard let milliseconds = self[keyPath: path] else { continue }
            options.append(SpecOption(name, .string(CalendarDuration(milliseconds: milliseconds).description)))
        }
        if cpuQuotaPeriod != .day { options.append(SpecOption("cpu_quota_period", .string(cpuQuotaPeriod.rawValue))) }
        return options
    }

    /// With the given options set; a NULL removes one. Throws `invalidOption`.
    package func altered(by options: [SpecOption]) throws(LeibrixError) -> RoleLimits {
        let given: Set<String> = Set(options.map(\.name))
        let names: [String] = ["read_only", "cpu_quota_period"] + (Self.counts + Self.durations).map(\.name)
        let set: [SpecOption] = options.filter { !$0.value.isNull || !names.contains($0.name) }
        var reader = try OptionReader(self.options.filter { !given.contains($0.name) } + set, subject: "role")
        var limits = RoleLimits()
        limits.isReadOnly = try reader.boolean("read_only") ?? false
        for (name, path) in Self.counts { limits[keyPath: path] = try reader.integer(name, in: 1...Int64.max) }
        for (name, path) in Self.durations { limits[keyPath: path] = try reader.milliseconds(name) }
        if let option = reader.take("cpu_quota_period") {
            guard case .string(let word) = option.value, let period = Period(rawValue: word.lowercased()) else {
                throw OptionReader.invalid(option, takes: "'hour', 'day' or 'month'")
            }
            limits.cpuQuotaPeriod = period
        }
        try reader.finish(allowed: names)
        return limits
    }

    var json: JSON {
        let numbers: [JSON.Member] = (Self.counts + Self.durations).compactMap { name, path in
            self[keyPath: path].map { JSON.Member(name, .integer($0)) }
        }
        let period = JSON.Member("cpu_quota_period", .string(cpuQuotaPeriod.rawValue))
        return .object(numbers + [JSON.Member("read_only", .bool(isReadOnly)), period])
    }

    init(json: JSON) {
        for (name, path) in Self.counts + Self.durations { self[keyPath: path] = json[name]?.integer }
        isReadOnly = json["read_only"]?.bool ?? false
        cpuQuotaPeriod = json["cpu_quota_period"]?.string.flatMap(Period.init) ?? .day
    }
}

extension OptionReader {
    /// A duration without months, short enough to be counted in nanoseconds.
    mutating func milliseconds(_ name: String) throws(LeibrixError) -> Int64? {
        guard let option = take(name) else { return nil }
        var one = try OptionReader([option], subject: name)
        guard let duration = try? one.duration(name), duration.months == 0,
            (1...10_000 * 86_400_000).contains(duration.milliseconds)
        else { throw invalid(option, takes: "a duration from '1ms' to '10000 days', such as '200ms' or '10 minutes'") }
        return duration.milliseconds
    }
}
