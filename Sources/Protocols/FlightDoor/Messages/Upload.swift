internal import Base
internal import RPCDoor
internal import SessionLink
internal import ValueFormats

/// The messages of a DoPut: a command, then Arrow rows, which are read as the session takes them.
final class Upload {
    let command: FlightCommand
    private let stream: RPCStream
    private var reader = ArrowReader()
    private var batch: ArrowReader.Rows?
    private var row = 0

    init(_ stream: RPCStream) async throws(LeibrixError) {
        self.stream = stream
        let first = try ProtoMessage((await stream.receive(bytesMax: FlightLimits.requestBytesMax) ?? [])[...])
        command = try FlightCommand(descriptor: first.message(1))
        try take(first)
    }

    private func take(_ data: ProtoMessage) throws(LeibrixError) {
        if !data.bytes(2).isEmpty {
            (batch, row) = (try reader.read(header: data.bytes(2), body: data.bytes(1_000)), 0)
        }
    }

    private func receive() async throws(LeibrixError) -> Bool {
        guard let message = try await stream.receive(bytesMax: FlightLimits.uploadBytesMax) else { return false }
        try take(ProtoMessage(message[...]))
        return true
    }

    /// Waits for the end of the stream: clients report an error if the call ends while they write.
    func finish() async throws(LeibrixError) { while try await receive() {} }

    /// Empty where the client sends no schema.
    func fields() async throws(LeibrixError) -> [ArrowField] {
        while reader.fields == nil, try await receive() {}
        return reader.fields ?? []
    }

    /// About `FlightLimits.chunkBytes` of rows as text; nil after the last.
    func nextRows(nanosecondColumns: Set<Int> = []) async throws(LeibrixError) -> [RelayedSession.Parameters]? {
        try stream.checkCancellation()
        while row >= batch?.count ?? 0 { guard try await receive() else { return nil } }
        var (rows, bytes) = ([RelayedSession.Parameters](), 0)
        while let batch, row < batch.count, bytes < FlightLimits.chunkBytes {
            let values = try batch.columns.enumerated().map { (place, column) throws(LeibrixError) in
                let text = try nanosecondColumns.contains(place) ? column.textWithNanoseconds(row) : column.text(row)
                bytes += 4 + (text?.count ?? 0)
                guard bytes <= FlightLimits.uploadBytesMax else {
                    throw LeibrixError(
                        .limitExceeded, "a row is over \(FlightLimits.uploadBytesMax) bytes", hint: "Use COPY.")
                }
                return text
            }
            rows.append(values)
            // What Bind and Execute add to each row.
            (row, bytes) = (row + 1, bytes + 32)
        }
        return rows
    }
}
