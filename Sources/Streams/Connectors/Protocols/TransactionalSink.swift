public import Base
package import Catalog
public import Columnar

/// A sink whose target commits rows and a number in one transaction: Kafka, a database, a lake table.
///
/// The host's log reproduces a stream's rows with the same epochs after a crash, so nothing has to stay prepared at
/// the target. The sink stores the last epoch with the rows, and the host resumes after it. Used by one thread at a
/// time; after any error the host calls `close`, then `recover`.
public protocol TransactionalSink: AnyObject {
    var batching: SinkBatching { get }

    /// The columns by which rows are upserted and deleted; empty where rows are appended. Where the input has other
    /// rows for a deleted key, the host adds them to the commit.
    var key: [Int] { get }

    /// What an operator should know although the sink goes on, such as rows that went to the dead letters.
    var notice: String? { get }

    /// Connects, fences earlier writers with this identity, and returns the last epoch they committed. The identity
    /// is unique to the sink and survives restarts.
    func recover(identity: String) throws(LeibrixError) -> Int64?

    /// Follows `recover`, with the epoch that rows will come after. For a target that does not store it.
    func resume(after epoch: Int64) throws(LeibrixError)

    /// Commits all rows together with the epoch of the last, or nothing.
    func commit(_ rows: [SinkRows], epoch: Int64) throws(LeibrixError)

    /// Whether the target has any row. Follows `recover`.
    func hasRows() throws(LeibrixError) -> Bool

    func close()
}

/// A sink with a key that can put its first rows in the place of all that its target has.
package protocol ReplacingSink: TransactionalSink {
    /// The option `replace_rows`.
    var replacesRows: Bool { get }
    /// The option `follow_schema`: whether it gives its target the columns that it has itself.
    var followsSchema: Bool { get }

    /// As `commit`, but nobody sees the rows yet. After an error the replacement is given up.
    func stage(_ rows: [SinkRows], epoch: Int64) throws(LeibrixError)
    /// One commit, after which the target has the staged rows and no others.
    func commitReplacement(epoch: Int64) throws(LeibrixError)
}

/// How many rows a sink has appended, and the sum of their hashes. It names rows whatever their epochs are.
package struct SinkTally: Sendable, Equatable {
    package var rows: Int64
    package var digest: Int64

    package init(rows: Int64 = 0, digest: Int64 = 0) { (self.rows, self.digest) = (rows, digest) }

    package static func + (left: SinkTally, right: SinkTally) -> SinkTally {
        SinkTally(rows: left.rows &+ right.rows, digest: left.digest &+ right.digest)
    }
}

/// A sink whose target commits a tally with the epoch. A restored server can then find the rows that its target has.
package protocol TallyingSink: TransactionalSink {
    /// The target's, as of `recover` or the last commit. nil for a sink that keeps none.
    var tally: SinkTally? { get }
    /// Of these rows alone. Follows `recover`.
    func tally(of rows: [SinkRows]) throws(LeibrixError) -> SinkTally
}

extension OptionReader {
    package mutating func replacesRows(key: [Int]) throws(LeibrixError) -> Bool {
        guard try boolean("replace_rows") == true else { return false }
        guard key.isEmpty else { return true }
        throw LeibrixError(.streamConnector, "replace_rows needs a sink with a key", hint: "Name the key's columns.")
    }
}

extension TransactionalSink {
    public var key: [Int] { [] }
    public var notice: String? { nil }
    public func resume(after epoch: Int64) throws(LeibrixError) {}
    public func hasRows() throws(LeibrixError) -> Bool { false }
}

/// Consecutive rows of a stream.
public struct SinkRows {
    public let batch: Batch
    private let weights: [Int8]
    /// The epoch of a row.
    public let epoch: (Int) -> Int64

    /// `weights` has +1 or -1 for each row, and is empty where all are +1.
    public init(_ batch: Batch, weights: [Int8], epoch: @escaping (Int) -> Int64) {
        (self.batch, self.weights, self.epoch) = (batch, weights, epoch)
    }

    public func isDelete(_ row: Int) -> Bool { !weights.isEmpty && weights[row] < 0 }
}

/// A sink commits when `rowsMax` rows wait, when `intervalMS` has passed since its last commit, and at CHECKPOINT.
public struct SinkBatching: Sendable {
    package static let options = ["commit_rows", "commit_interval"]

    public var rowsMax: Int
    public var intervalMS: Int

    public init(rowsMax: Int, intervalMS: Int) { (self.rowsMax, self.intervalMS) = (rowsMax, intervalMS) }

    /// These defaults, with what the options change.
    package func overridden(by options: inout OptionReader) throws(LeibrixError) -> SinkBatching {
        SinkBatching(
            rowsMax: try options.integer("commit_rows", in: 1...ConnectorLimits.commitRowsMax).map(Int.init) ?? rowsMax,
            intervalMS: try RunnerSettings.milliseconds("commit_interval", &options) ?? intervalMS)
    }
}
