// Rows of a view as they were laid out, for one statement after the other until they change. They are taken out under the view's lock;
// what asks DuckDB (lists out of the texts that streams have in their place) happens after it, when a statement wants them.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform

final class ViewPart: Sendable {
    /// By batch, where there is something left to make of them.
    private let rows: [[[Value]]]
    private let made: Lock<[RowGroup]?>

    init(_ batches: [Batch], hasLists: Bool) {
        rows = hasLists ? batches.map { batch in (0..<batch.rowCount).map { batch.row($0) } } : []
        made = Lock(hasLists ? nil : batches.map { RowGroup($0) })
    }

    /// `lists` by column. Two statements at once may both make them.
    func groups(_ types: [DataType], _ lists: [Int: ListReader]) throws(LeibrixError) -> [RowGroup] {
        if let groups = made.withLock({ $0 }) { return groups }
        var groups: [RowGroup] = []
        for batch in rows {
            var rows = batch
            for (column, reader) in lists {
                let values = try reader.read(rows.map { $0[column] })
                for row in rows.indices { rows[row][column] = values[row] }
            }
            groups += try RowGroup.groups(of: rows, types: types)
        }
        made.withLock { $0 = groups }
        return groups
    }
}
