internal import Base
internal import Columnar
internal import Doorway
internal import ValueFormats

/// A statement bound to its parameters, and how far its rows have been sent.
final class Portal {
    var statement: PreparedStatement
    let parameters: [Value]
    /// One format a result column.
    var formats: [WireFormat]

    /// The rows are sent as Arrow messages instead.
    var arrow: CopyFormat.Arrow?
    var execution: (any DoorExecution)?
    var encoder: RowEncoder?
    /// The batch that is being sent, and its next row.
    var batch: Batch?
    var row = 0
    var rowsSent = 0
    var isFinished = false

    init(statement: PreparedStatement, parameters: [Value], formats: [WireFormat]) {
        self.statement = statement
        self.parameters = parameters
        self.formats = formats
    }

    /// Releases the engine behind it.
    func close() -> Closing {
        batch = nil
        encoder = nil
        isFinished = true
        return execution.take()?.close() ?? .done
    }

    /// Closes it, and gives the error at its place in the client's text.
    func failed(_ error: LeibrixError) async -> LeibrixError {
        await close().finished()
        var placed = error
        placed.position = error.position.map { $0 + statement.text.offset }
        return placed
    }
}

extension PreparedStatement {
    var columns: [ResultColumn] {
        switch outcome {
        case .rows(let columns), .copyOut(_, let columns): columns
        case .empty, .command, .copyIn: []
        }
    }

    /// Whether Describe answers with columns.
    var describesRows: Bool {
        if case .rows = outcome { return true }
        return false
    }
}
