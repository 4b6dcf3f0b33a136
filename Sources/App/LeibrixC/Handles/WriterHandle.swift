internal import Base
internal import Columnar
internal import Connectors
internal import Leibrix
internal import StreamHost

/// Collects batches for a source, and pushes them on the caller's thread, one log record at a time.
final class WriterHandle: Handle {
    private let connection: ConnectionHandle
    private let source: String
    private let columns: [DataType.Field]
    private var pending: [Batch] = []
    private var pendingRows = 0
    private(set) var pushedRows = 0

    init(_ connection: ConnectionHandle, source name: String) throws {
        let source = Leibrix.folded(name)
        guard let object = try connection.withDatabase({ $0.streams.object(source) }), object.kind == .source else {
            throw LeibrixError(
                .streamUndefined, "source \"\(source)\" does not exist", hint: "SHOW SOURCES lists what there is.")
        }
        try BatchBuilder.checkRead(object.columns)
        (self.connection, self.source, columns) = (connection, source, object.columns)
    }

    func write(_ batch: BatchHandle) throws {
        let rows = try batch.conformed(to: columns)
        let limit = StreamHostLimits.recordRowsMax
        for start in stride(from: 0, to: rows.rowCount, by: limit) {
            let part = rows.view(start..<min(start + limit, rows.rowCount))
            if pendingRows + part.rowCount > limit { try flush() }
            pending.append(part)
            pendingRows += part.rowCount
        }
        if pendingRows == limit { try flush() }
    }

    func flush() throws {
        if pending.isEmpty { return }
        defer { (pending, pendingRows) = ([], 0) }
        _ = try connection.withDatabase { try $0.streams.push(source, pending) }
        pushedRows += pendingRows
    }
}

extension Batch {
    /// Rows of flat columns, without a copy. They must start at a word of the validity bitmaps.
    fileprivate func view(_ rows: Range<Int>) -> Batch {
        precondition(rows.lowerBound % 64 == 0)
        if rows.count == rowCount { return self }
        let parts = columns.map { column in
            unsafe Column(
                type: column.type, count: rows.count, validity: column.rawValidity?.advanced(by: rows.lowerBound / 64),
                data: column.rawData?.advanced(by: rows.lowerBound * column.type.physicalWidth))
        }
        return Batch(rowCount: rows.count, columns: parts, owner: self)
    }
}
