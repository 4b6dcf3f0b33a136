package import Base
internal import CDuckDB
package import Columnar

extension RowGroup {
    private final class NoMemory {}

    /// Rows of which only statistics are here. A scan that needs a value throws `error`. A column's bounds are taken
    /// for values that it has, unless its count of NULLs is unknown.
    package static func absent(rows: Int, statistics: [ColumnStatistics], error: LeibrixError) -> RowGroup {
        let layouts = statistics.map { unsafe ColumnLayout(encoding: .plain, statistics: $0) }
        let group = RowGroup(rows: rows, columns: layouts, owner: NoMemory()) { _ throws(LeibrixError) in throw error }
        let columns = unsafe UnsafeMutablePointer(mutating: group.layout.pointee.columns)
        for index in layouts.indices { unsafe columns?[index].encoding = UInt8(LBX_ABSENT.rawValue) }
        return group
    }
}

extension LeibrixError {
    package static func evicted(dataset: String) -> LeibrixError {
        LeibrixError(
            .outOfReach, "the statement reads epochs of dataset \"\(dataset)\" that are not in memory",
            hint: "The source answers queries that read only datasets with fallback, outside a transaction's snapshot. "
                + "Otherwise filter on the resident epochs (see leibrix.epochs), or raise dataset_memory.")
    }
}
