package import Base
internal import Catalog
package import Columnar
internal import DuckDBKit
internal import StreamEngine

/// What a source requires of its rows besides their types.
public struct SourceRules: Sendable, Hashable {
    /// Columns that are NOT NULL.
    public var required: Set<String> = []
    /// The lengths of varchar(n) columns.
    public var lengths: [String: Int] = [:]
    /// Rows whose event time is further ahead of the clock are set aside.
    public var futureMicrosMax: Int64?

    public init() {}

    var isEmpty: Bool { required.isEmpty && lengths.isEmpty && futureMicrosMax == nil }

    var json: JSON {
        [
            "required": .array(required.sorted().map(JSON.string)),
            "lengths": JSON(texts: lengths.mapValues { "\($0)" }),
            "future": futureMicrosMax.map(JSON.integer) ?? .null,
        ]
    }

    init(json: JSON) {
        required = Set(json["required"]?.array?.compactMap(\.string) ?? [])
        lengths = (json["lengths"]?.texts ?? [:]).compactMapValues { Int($0) }
        futureMicrosMax = json["future"]?.integer
    }
}

extension StreamObject {
    /// Whether rows pass `SourceScreen` before they are logged.
    var screensRows: Bool { !rules.isEmpty || columns.contains { $0.type == .numeric } }

    /// Throws for the first row that breaks a constraint of this source.
    package func checkConstraints(_ batch: Batch) throws(LeibrixError) {
        if let first = violations(in: batch).min(by: { $0.key < $1.key }) { throw first.value }
    }

    /// The constraint that each row breaks, by row.
    func violations(in batch: Batch) -> [Int: LeibrixError] {
        var found: [Int: LeibrixError] = [:]
        // A delete event of Kafka may have nothing but the key.
        let deleted = connector?.lowercased() == "kafka" ? columns.firstIndex { $0.name == "_deleted" } : nil
        for (field, column) in zip(columns, batch.columns) {
            let (isRequired, length) = (rules.required.contains(field.name), rules.lengths[field.name])
            guard isRequired || length != nil else { continue }
            let what = "column \"\(field.name)\" of source \"\(name)\""
            for row in 0..<batch.rowCount {
                let value = column.value(at: row)
                if isRequired, value.isNull, deleted.map({ batch.columns[$0].value(at: row) }) != .boolean(true) {
                    found[row] = LeibrixError(
                        .invalidValue, "null value in \(what) violates not-null constraint", hint: "Give it a value.",
                        sqlState: "23502")
                } else if let length, case .string(let text) = value, text.unicodeScalars.count > length {
                    found[row] = LeibrixError(
                        .invalidValue, "value too long for \(what)", hint: "It holds \(length) characters.",
                        sqlState: "22001")
                }
            }
        }
        return found
    }

    /// The column of event time, and the microseconds in its unit.
    var timeColumn: (place: Int, unit: Int64)? {
        columns.firstIndex { $0.name == eventTime?.column }.map { ($0, columns[$0].type == .bigInt ? 1_000 : 1) }
    }

    /// The rows whose event time is more than `margin` microseconds after `now`.
    func rows(of batch: Batch, aheadOf now: Int64, by margin: Int64) -> [Int] {
        guard let (place, unit) = timeColumn else { return [] }
        let (times, latest) = (batch.columns[place], (now + min(margin, .max / 2)) / unit)
        return (0..<batch.rowCount).filter { times.load($0, as: Int64.self) > latest && !times.value(at: $0).isNull }
    }
}
