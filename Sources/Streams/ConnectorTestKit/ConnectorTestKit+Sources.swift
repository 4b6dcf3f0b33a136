internal import Base
public import Columnar
public import Connectors
internal import DuckDBKit
internal import Platform

extension ConnectorTestKit {
    private static let pollMS = 5
    private static let restoresMax = 16

    /// Checks a source over data that holds exactly these rows, and does not change. `make` returns a new connector.
    ///
    /// It reads everything in small polls. Then it restores some of the positions that it saw, in new connectors and in
    /// the first one after `close`, and expects the rows that came after each.
    public func checkSource(expecting rows: [[Value]], _ make: () throws -> any SourceConnector)
        throws(BrokenGuarantee)
    {
        var generator = SeededGenerator(seed: seed)
        let first = try attempt("making the source", make)
        try attempt("open") { try first.open() }
        let (all, positions) = try read(first, count: rows.count, &generator)
        first.close()
        try expect(all, rows, .readsEveryRowOnce, "Read from the start")
        let sample = positions.dropLast().shuffled(using: &generator).prefix(Self.restoresMax) + positions.suffix(1)
        for (index, (position, count)) in sample.enumerated() {
            let source = index == 0 ? first : try attempt("making the source", make)
            try attempt("open") { try source.open() }
            defer { source.close() }
            try attempt("restore to \"\(position)\"") { try source.restore(position) }
            let rest = try read(source, count: all.count - count, &generator).rows
            try expect(rest, all[count...], .resumesAtPosition, "Restored to \"\(position)\"")
        }
    }

    /// Polls until the end, or until the source is idle after `count` rows or has given more.
    private func read(_ source: any SourceConnector, count: Int, _ generator: inout SeededGenerator)
        throws(BrokenGuarantee) -> (rows: [[Value]], positions: [(position: String, count: Int)])
    {
        var rows: [[Value]] = []
        var positions: [(position: String, count: Int)] = []
        var idle = Duration.zero
        while rows.count <= count {
            let rowsMax = 1 + Int(generator.next() % UInt64(max(count / 8, 1)))
            let polled = try attempt("poll") { try source.poll(rowsMax) }
            if case .end = polled { break }
            guard case .rows(let found) = polled, let batch = found.batch, batch.rowCount > 0 else {
                if rows.count == count || idle >= idleTimeout { break }
                Pause.milliseconds(Self.pollMS)
                idle += .milliseconds(Self.pollMS)
                continue
            }
            let types = batch.columns.map(\.type)
            guard batch.rowCount <= rowsMax, types.map(\.base) == source.schema.map(\.type.base) else {
                throw broken(.batchesFit, "poll(\(rowsMax)) gave \(batch.rowCount) rows of \(types)")
            }
            rows += (0..<batch.rowCount).map { batch.row($0) }
            positions.append((source.position(), rows.count))
            idle = .zero
        }
        return (rows, positions)
    }
}
