package import Base
package import Columnar
package import Doorway
internal import DuckDBKit
internal import SQLSyntax

/// Rows of one statement of a block.
package struct ProcedureAnswer {
    package static let rowsMax = 1_000_000
    package static var tooMany: LeibrixError {
        LeibrixError(.limitExceeded, "a query of a block gives more than \(rowsMax) rows", hint: "Aggregate, or LIMIT.")
    }

    package let columns: [ResultColumn]
    package var rows: [[Value]] = []
    /// Of the rows.
    package let memory: MemoryReservation
    /// Rows that it gave or changed.
    package var count = 0
    /// The first word of its tag.
    package var command = ""

    package init(columns: [ResultColumn], memory: MemoryReservation) { (self.columns, self.memory) = (columns, memory) }

    package var fields: [DataType.Field] { columns.map { DataType.Field($0.name, $0.type) } }

    package mutating func append(_ batch: Batch) throws(LeibrixError) {
        guard rows.count + batch.rowCount <= Self.rowsMax else { throw Self.tooMany }
        var bytes: Int = memory.bytes
        // The values are at least as large as the batch.
        let least: Int = bytes + batch.compactBytes
        try memory.resize(to: least)
        for place in 0..<batch.rowCount {
            let row: [Value] = batch.row(place)
            bytes += Self.rowBytes + row.memoryBytes
            if bytes > least { try memory.resize(to: bytes) }
            rows.append(row)
        }
        try memory.resize(to: bytes)
    }

    private static let rowBytes: Int = 48
}

extension ParsedQueries {
    /// Parses a block's statement, which has the values of its variables in its text. `memory` then holds what the
    /// copies of that text and its trees take until the statement has run.
    package func parse(_ sql: String, reserving memory: MemoryReservation) throws(LeibrixError) -> ParsedQuery {
        try memory.resize(to: sql.utf8.count * SessionLimits.plannedBytesPerTextByte)
        let parsed: ParsedQuery = try parse(sql)
        try memory.add(parsed.text.tokens.count * SessionLimits.plannedBytesPerToken)
        return parsed
    }
}
