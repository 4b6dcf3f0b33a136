package import Base
package import Catalog
package import Columnar
internal import DuckDBKit

/// What some entries of a stream do to a table, in the stream's columns. With a primary key the
/// newest row of each key counts, and a key goes only with the last of its rows.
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
        _ entries: [OutputEntry], to table: TableDefinition, places: [Int], key: [Int], input: SinkInput?,
        _ convert: (Value, TableColumn) throws(LeibrixError) -> Value
    ) throws(LeibrixError) {
        (self.table, self.places, self.key) = (table, places, key)
        func stored(_ row: [Value]) throws(LeibrixError) -> [Value] {
            try places.indices.map { (column) throws(LeibrixError) in
                try convert(row[column], table.columns[places[column]])
            }
        }
        // For each key: its last row as the stream has it, and the rows that these entries added and did not retract.
        var groups: [(last: [Value], added: [[Value]])] = []
        var groupOfKey: [[Value]: Int] = [:]
        for entry in entries {
            for number in 0..<entry.batch.rowCount {
                let row = entry.batch.row(number)
                let values = try stored(row)
                guard !key.isEmpty else {
                    rows.append(values)
                    continue
                }
                let group = groupOfKey[identity(values), default: groups.count]
                if group == groups.count {
                    groupOfKey[identity(values)] = group
                    groups.append((row, []))
                }
                groups[group].last = row
                if input?.retracts != true { groups[group].added = [] }
                if entry.weight(number) > 0 {
                    groups[group].added.append(values)
                } else if let same = groups[group].added.lastIndex(where: { Self.isSame($0, values) }) {
                    groups[group].added.remove(at: same)
                }
            }
        }
        // The input may be ahead of these entries. A row that is written early is written or retracted again later.
        let emptied = groups.filter(\.added.isEmpty).map { group in key.map { group.last[$0] } }
        for values in try (input?.rows?.rows(withKeys: emptied, in: key) ?? []).map(stored) {
            if let group = groupOfKey[identity(values)] { groups[group].added = [values] }
        }
        for group in groups {
            let values = if let newest = group.added.last { newest } else { try stored(group.last) }
            if group.added.isEmpty { removed.append(key.map { values[$0] }) } else { rows.append(values) }
        }
    }

    private func identity(_ row: [Value]) -> [Value] { key.map { Self.comparable(row[$0]) } }

    private static func isSame(_ a: [Value], _ b: [Value]) -> Bool {
        a.elementsEqual(b) { comparable($0) == comparable($1) }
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
