public import Base
public import Columnar

/// Rows by key that are kept elsewhere: what CREATE LOOKUP TABLE names. Several threads may ask at a time. Every call blocks.
public protocol LookupConnector: AnyObject, Sendable {
    /// Rows whose `columns` equal one of `keys`, none of whose values is NULL; all rows where `keys` is nil. Each row has the table's columns, in
    /// their order and types. Throws `sourceUnavailable` and `io` for what may pass.
    func rows(columns: [Int], keys: [[Value]]?) throws(LeibrixError) -> [[Value]]
}
