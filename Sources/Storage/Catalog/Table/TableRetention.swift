package import Base
package import Columnar

/// `retain` of a table: rows are deleted once their time is older than this.
package struct TableRetention: Sendable, Hashable {
    /// The attribute number of `time_column`.
    package var column: Int16
    package var duration: CalendarDuration

    package init(column: Int16, duration: CalendarDuration) { (self.column, self.duration) = (column, duration) }

    /// The stored value below which a column of this type is before an instant; nil for a type that holds no time.
    /// Times without a zone are UTC, and a date is before the instant only when its whole day is.
    package static func bound(of type: DataType, beforeMS instant: Int64) -> Int64? {
        func scaled(_ factor: Int64) -> Int64 {
            let (product, overflows) = instant.multipliedReportingOverflow(by: factor)
            return overflows ? (instant < 0 ? .min : .max) : product
        }
        return switch type.base {
        case .date: instant.flooredDivision(by: 86_400_000).0
        case .timestampSeconds: instant.flooredDivision(by: 1_000).0
        case .timestampMillis: instant
        case .timestamp, .timestampTZ: scaled(1_000)
        case .timestampNanos: scaled(1_000_000)
        default: nil
        }
    }
}

extension TableRetention {
    var coded: JSON {
        [
            "column": .integer(Int64(column)), "months": .integer(Int64(duration.months)),
            "ms": .integer(duration.milliseconds),
        ]
    }

    init?(coded json: JSON) {
        guard let column = json["column"]?.integer.flatMap({ Int16(exactly: $0) }),
            let months = json["months"]?.integer, let milliseconds = json["ms"]?.integer
        else { return nil }
        self.init(column: column, duration: CalendarDuration(months: Int(months), milliseconds: milliseconds))
    }
}

extension TableCatalog {
    /// Throws `notSupported` if the table has `retain` and its rows cannot expire. They are deleted without SQL, so
    /// nothing may depend on a DELETE statement's checks or triggers.
    package func requireRetainable(_ table: TableDefinition) throws(LeibrixError) {
        guard let retention = table.retention else { return }
        func refusal(_ reason: String, _ hint: String) -> LeibrixError {
            LeibrixError(.notSupported, "table \"\(table.name)\" cannot have both retain and \(reason)", hint: hint)
        }
        let reset = "ALTER TABLE … RESET (retain) keeps all rows."
        guard table.mirror == nil else {
            throw LeibrixError(
                .notSupported, "mirror \"\(table.name)\" cannot have retain",
                hint: "A mirror has the rows of its source: delete them there, or give it a WHERE filter.")
        }
        guard let place = table.position(ofAttribute: retention.column) else {
            throw LeibrixError(
                .notSupported, "the time_column of table \"\(table.name)\" cannot be dropped",
                hint: "Set another one first. \(reset)")
        }
        let column = table.columns[place]
        guard TableRetention.bound(of: column.type, beforeMS: 0) != nil else {
            throw refusal(
                "a time_column of type \(column.type)", "\"\(column.name)\" must be a timestamp, timestamptz or date.")
        }
        if let (other, key) = foreignKeys(referencing: table.id).first {
            throw refusal(
                "foreign key \"\(key.name)\" of table \"\(other.name)\"",
                "Expired rows are deleted without a check of references. Drop the key, or schedule a DELETE. \(reset)")
        }
        let triggers = table.triggers + views.filter { $0.partition?.table == table.id }.flatMap(\.triggers)
        if let trigger = triggers.first(where: { $0.events.contains("DELETE") }) {
            throw refusal(
                "DELETE trigger \"\(trigger.name)\"",
                "Expired rows fire no triggers. Drop the trigger, or schedule a DELETE. \(reset)")
        }
    }
}
