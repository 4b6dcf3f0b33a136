package import Base
package import Columnar

/// Where the rows of COPY FROM go. Calls come one at a time.
package protocol CopyTarget: AnyObject, Sendable {
    /// Rows stored so far.
    var count: Int { get }
    func take(_ values: [[Value]]) async throws(LeibrixError)
    func take(_ batch: Batch) async throws(LeibrixError)
    func useDefaults(for omitted: OmittedValues)
    /// The client's data is complete.
    func end() async throws(LeibrixError)
    /// Undoes the COPY unless it has ended.
    func close() async
}
