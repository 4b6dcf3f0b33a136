public import Base
public import Columnar

/// Rows by key that are kept elsewhere: what CREATE LOOKUP TABLE names. Several threads may ask at a time. Every call blocks.
public protocol LookupConnector: AnyObject, Sendable {
    /// Rows whose `columns` equal one of `keys`, none of whose values is NULL; all rows where `keys` is nil. Each row has the table's columns, in
    /// their order and types. Throws `sourceUnavailable` and `io` for what may pass.
    func rows(columns: [Int], keys: [[Value]]?) throws(LeibrixError) -> [[Value]]

    /// The values of `columns` in every row, or in `limit` rows of a larger table. For `cache.filter`.
    func keys(columns: [Int], limit: Int) throws(LeibrixError) -> [[Value]]
}

extension LookupConnector {
    /// Reads whole rows.
    public func keys(columns: [Int], limit: Int) throws(LeibrixError) -> [[Value]] {
        try rows(columns: [], keys: nil).prefix(limit).map { row in columns.map { row[$0] } }
    }
}
