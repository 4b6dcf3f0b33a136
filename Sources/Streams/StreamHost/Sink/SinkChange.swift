package import Base
package import Catalog
package import Columnar
internal import DuckDBKit

/// What some entries of a stream do to a table, in the stream's columns. With a primary key the last word on each key counts.
package struct SinkChange: Sendable {
    package let table: TableDefinition
    /// The table's column for each of the stream's.
    package let places: [Int]
    /// The stream's columns that are the primary key; empty where rows are only added.
    package let key: [Int]
    /// Keys whose rows go.
    package private(set) var removed: [[Value]] = []
    /// Rows that are added, or take the place of those with their keys.
    package private(set) var rows: [[Value]] = []

    init(
        _ entries: [OutputEntry], to table: TableDefinition, places: [Int], key: [Int], _ convert: (Value, TableColumn) throws(LeibrixError) -> Value
    ) throws(LeibrixError) {
        (self.table, self.places, self.key) = (table, places, key)
        var words: [(values: [Value], isAdded: Bool)] = []
        var wordOfKey: [[Value]: Int] = [:]
        for entry in entries {
            for number in 0..<entry.batch.rowCount {
                let values = try places.indices.map { (column) throws(LeibrixError) in
                    try convert(entry.batch.columns[column].value(at: number), table.columns[places[column]])
                }
                let word = (values, key.isEmpty || entry.weight(number) > 0)
                let identity = key.map { Self.comparable(values[$0]) }
                if let earlier = wordOfKey[identity] {
                    words[earlier] = word
                } else {
                    if !key.isEmpty { wordOfKey[identity] = words.count }
                    words.append(word)
                }
            }
        }
        for (values, isAdded) in words { if isAdded { rows.append(values) } else { removed.append(key.map { values[$0] }) } }
    }

    /// NaN is one key, though no number equals it.
    private static func comparable(_ value: Value) -> Value {
        switch value {
        case .double(let number) where number.isNaN: "NaN"
        case .real(let number) where number.isNaN: "NaN"
        default: value
        }
    }
}

/// Runs a sink's changes as statements, for tables with rules that only statements know: defaults, checks, foreign keys, triggers.
package protocol SinkStatements: AnyObject, Sendable {
    /// Commits the change, whose values have `types`, and with it that the sink called `mark` is at `position`.
    func commit(_ change: SinkChange, types: [DataType], mark: String, position: UInt64) async throws(LeibrixError)
    /// Ends the statements that run for this sink. Any thread.
    func interrupt(sink mark: String)
}

/// Who does that for a host. The layer above holds the host, and is made after it.
struct SinkStatementsLink: Sendable {
    weak var target: (any SinkStatements)?
}
