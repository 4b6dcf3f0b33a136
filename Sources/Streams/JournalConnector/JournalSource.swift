public import Base
public import Columnar
public import Connectors

/// Reads a journal, and follows it. Its position is `SEQUENCE:ROW`, of the next row.
public final class JournalSource: SourceConnector {
    private let journal: Journal
    private var next = (sequence: 0, row: 0)
    /// The rows of the commit `next.sequence`, once they are read.
    private var rows: [[Value]]?

    public init(_ journal: Journal) { self.journal = journal }

    public var schema: [DataType.Field] { journal.columns }

    public func open() throws(LeibrixError) { (next, rows) = ((0, 0), nil) }

    public func poll(_ rowsMax: Int) throws(LeibrixError) -> SourcePoll {
        while next.row >= rows?.count ?? 0 {
            if rows != nil { (next, rows) = ((next.sequence + 1, 0), nil) }
            guard let commit = try journal.commits().first(where: { $0.sequence >= next.sequence }) else {
                return .idle
            }
            rows = try journal.rows(of: commit)
            next.sequence = commit.sequence
        }
        let taken = Array((rows ?? []).dropFirst(next.row).prefix(rowsMax))
        next.row += taken.count
        return .rows(SourceRows(Batch.rows(taken, schema)))
    }

    public func position() -> String { "\(next.sequence):\(next.row)" }

    public func restore(_ position: String) throws(LeibrixError) {
        let numbers = position.split(separator: ":").compactMap { Int($0) }
        guard numbers.count == 2, numbers[1] >= 0 else {
            throw LeibrixError(
                .streamConnector, "\"\(position)\" is no position in a journal", hint: "Create the source again.")
        }
        (next, rows) = ((numbers[0], numbers[1]), nil)
    }

    public func close() { rows = nil }
}
