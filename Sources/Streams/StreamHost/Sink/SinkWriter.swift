internal import Base
internal import Connectors

/// Where a sink's rows go. Used by one thread at a time.
protocol SinkWriter: AnyObject, Sendable {
    /// Set for a target in another system, whose commits are costly and whose outages may be long.
    var batching: SinkBatching? { get }

    /// Goes on where the sink was, and takes back what came behind. Returns the position all rows up to which are written; nil for a
    /// sink that never wrote.
    func open() throws(LeibrixError) -> Int64?

    /// Writes rows of whole positions, all or nothing, and with them that the sink is at `position`. Durable when it returns.
    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError)

    /// Ends a write that runs a user's code, which need not end by itself. Any thread.
    func interrupt()

    /// Rows that are collected for one write, unless a checkpoint comes first; nil: rows are written as they come.
    var preferredRows: Int? { get }

    /// What an operator should know although the sink goes on.
    var notice: String? { get }

    /// The server stops.
    func close()

    /// The sink is dropped: nothing but its rows is left.
    func forget()
}

extension SinkWriter {
    var batching: SinkBatching? { nil }
    var notice: String? { nil }
    func interrupt() {}
    var preferredRows: Int? { nil }
}
