// The size of a Nexmark query's result, from DuckDB. StreamOracleTests compares the rows themselves.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Leibrix

struct NexmarkAnswer {
    /// What a stream has emitted. Used by one thread at a time.
    final class Tally: @unchecked Sendable {
        /// Rows added less rows retracted.
        fileprivate var rows = 0
        fileprivate var largestTotal = 0
        private let totalColumn: Int?

        fileprivate init(totalColumn: Int?) { self.totalColumn = totalColumn }

        func add(_ page: borrowing PageRows) {
            var row = 0
            while row < page.count {
                rows += page.weight(row)
                if let totalColumn { largestTotal = max(largestTotal, Int(page.integer(totalColumn, row))) }
                row += 1
            }
        }
    }

    /// These streams replace a group's row without retracting it, so their largest total_bids is checked.
    private static let totalColumns = ["q15": 1, "q16": 3, "q17": 2]

    private let name: String
    private let batch: String
    private let rows: Int
    private let largestTotal: Int?

    init(_ name: String, batch: String, _ connection: Connection) throws {
        (self.name, self.batch) = (name, batch)
        rows = try Self.number("count(*)", batch, connection)
        largestTotal = try Self.totalColumns[name].map { _ in try Self.number("max(total_bids)", batch, connection) }
    }

    private static func number(_ aggregate: String, _ query: String, _ connection: Connection) throws -> Int {
        guard case .integer(let number) = try connection.rows("SELECT \(aggregate) FROM (\(query))")[0][0] else {
            throw LeibrixError(.internal, "DuckDB has no \(aggregate)", detail: query)
        }
        return Int(number)
    }

    func makeTally() -> Tally { Tally(totalColumn: Self.totalColumns[name]) }

    /// The event that closes the last windows may add one row.
    func check(_ tally: Tally) throws {
        let isRight = largestTotal.map { $0 == tally.largestTotal } ?? (rows...rows + 1).contains(tally.rows)
        guard isRight else {
            let found = largestTotal == nil ? tally.rows : tally.largestTotal
            throw LeibrixError(.internal, "\(name): the stream has \(found), and DuckDB \(largestTotal ?? rows)")
        }
    }

    /// Flink gets times in milliseconds, and joins two sessions that are exactly the gap apart.
    func checkFlink(rows found: Double?, _ connection: Connection) throws {
        let flinkSessions = batch.replacing(">= INTERVAL '2 seconds'", with: "> INTERVAL '2001 milliseconds'")
        let expected = name == "q11" ? try Self.number("count(*)", flinkSessions, connection) : rows
        guard found == Double(expected) else {
            throw LeibrixError(.internal, "\(name): Flink has \(found ?? 0) rows, and DuckDB \(expected)")
        }
    }
}
