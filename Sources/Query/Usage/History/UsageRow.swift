internal import Columnar

/// What a row of leibrix.usage is for, besides its hour.
struct UsageKey: Hashable, Sendable {
    static let background: String = "background"

    let tenant: String
    let kind: String
    var role: String?
    var roles: [String] = []
    var application: String?
}

struct UsageTotals: Equatable, Sendable {
    var failures: [Int64] = FailureClass.allCases.map { _ in 0 }
    var cpuMS: Double = 0
    var queuedMS: Double = 0
    var elapsedMS: Double = 0
    var scannedRows: Int64 = 0
    var datasetBytes: Int64?
    /// Statements by the upper bound of their bucket, in milliseconds.
    var latencies: [Double: Int64] = [:]

    mutating func add(_ other: UsageTotals) {
        failures = zip(failures, other.failures).map { $0 + $1 }
        (cpuMS, queuedMS, elapsedMS) = (cpuMS + other.cpuMS, queuedMS + other.queuedMS, elapsedMS + other.elapsedMS)
        scannedRows += other.scannedRows
        datasetBytes = [datasetBytes, other.datasetBytes].compactMap(\.self).max()
        latencies.merge(other.latencies, uniquingKeysWith: +)
    }
}

enum UsageRow {
    static let columns: [DataType.Field] = [
        .init("hour", .timestampTZ), .init("tenant", .varchar), .init("role", .varchar),
        .init("roles", .list(.varchar)), .init("application", .varchar), .init("kind", .varchar),
        .init("statements", .bigInt), .init("failures", .bigInt), .init("failed_invalid", .bigInt),
        .init("failed_denied", .bigInt), .init("failed_limit", .bigInt), .init("failed_timeout", .bigInt),
        .init("failed_cancelled", .bigInt), .init("failed_other", .bigInt), .init("cpu_ms", .double),
        .init("queued_ms", .double), .init("elapsed_ms", .double), .init("scanned_rows", .bigInt),
        .init("dataset_bytes", .bigInt), .init("latency_ms", .list(.double)), .init("latency_counts", .list(.bigInt)),
    ]
    static let cpuColumn: Int = 14

    static func make(hour: Value, _ key: UsageKey, _ totals: UsageTotals) -> [Value] {
        let names: [Value] = [
            hour, .string(key.tenant), .optional(key.role), .list(key.roles.map(Value.string)),
            .optional(key.application), .string(key.kind),
        ]
        let buckets: [(key: Double, value: Int64)] = totals.latencies.sorted { $0.key < $1.key }
        let counts: [Int64] = [totals.latencies.values.reduce(0, +), totals.failures.reduce(0, +)] + totals.failures
        let times: [Double] = [totals.cpuMS, totals.queuedMS, totals.elapsedMS].map { ($0 * 1_000).rounded() / 1_000 }
        let rest: [Value] = [
            .integer(totals.scannedRows), .optional(totals.datasetBytes), .list(buckets.map { .double($0.key) }),
            .list(buckets.map { .integer($0.value) }),
        ]
        return names + counts.map(Value.integer) + times.map(Value.double) + rest
    }

    private static func read(_ row: [Value]) -> (UsageKey, UsageTotals) {
        let key = UsageKey(
            tenant: row[1].storedText ?? "", kind: row[5].storedText ?? "", role: row[2].storedText,
            roles: row[3].storedItems.compactMap(\.storedText), application: row[4].storedText)
        let buckets = zip(row[19].storedItems.map(\.storedDouble), row[20].storedItems.map(\.storedInteger))
        let totals = UsageTotals(
            failures: row[8..<14].map(\.storedInteger), cpuMS: row[cpuColumn].storedDouble,
            queuedMS: row[15].storedDouble, elapsedMS: row[16].storedDouble, scannedRows: row[17].storedInteger,
            datasetBytes: row[18].isNull ? nil : row[18].storedInteger,
            latencies: Dictionary(buckets, uniquingKeysWith: +))
        return (key, totals)
    }

    /// Adds up the rows of one tenant and hour. Names beyond the limits are replaced, so no count is lost.
    static func merged(_ rows: [[Value]]) -> [[Value]] {
        var (order, sums): ([UsageKey], [UsageKey: UsageTotals]) = ([], [:])
        var applications: [String: Set<String>] = [:]
        for row in rows {
            var (key, totals) = read(row)
            if sums[key] == nil, let role = key.role, let application = key.application {
                if applications[role, default: []].count < UsageLimits.applicationsMax {
                    applications[role, default: []].insert(application)
                }
                if applications[role]?.contains(application) != true { key.application = UsageLimits.otherName }
                if sums[key] == nil, order.count >= UsageLimits.usageRowsMax {
                    (key.role, key.roles, key.application) = (UsageLimits.otherName, [], UsageLimits.otherName)
                }
            }
            if let earlier = sums[key] { totals.add(earlier) } else { order.append(key) }
            sums[key] = totals
        }
        return order.map { make(hour: rows[0][0], $0, sums[$0] ?? UsageTotals()) }
    }
}

// A stored row has NULL in a column that a later release has added.
extension Value {
    var storedText: String? { if case .string(let text) = self { text } else { nil } }
    var storedDouble: Double { if case .double(let number) = self { number } else { 0 } }
    var storedItems: [Value] { if case .list(let items) = self { items } else { [] } }

    var storedInteger: Int64 {
        switch self {
        case .integer(let number), .timestampTZ(let number): number
        default: 0
        }
    }
}
