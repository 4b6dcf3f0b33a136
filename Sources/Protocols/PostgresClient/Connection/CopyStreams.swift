/// Where COPY FROM STDIN has its rows from, and where those of COPY TO STDOUT go.
public struct CopyStreams {
    public enum Piece {
        case bytes([UInt8])
        case end
        /// The rows cannot be had: the server forgets those it was given.
        case failed(String)
    }

    let next: () -> Piece
    /// nil: the statement's result keeps them.
    let take: (([UInt8]) -> Void)?

    public init(
        next: @escaping () -> Piece = { .failed("there are no rows for COPY FROM STDIN here") }, take: (([UInt8]) -> Void)? = nil
    ) {
        self.next = next
        self.take = take
    }
}

extension PostgresConnection {
    /// CopyData for each piece, then CopyDone, or CopyFail.
    func send(_ rows: CopyStreams) throws(ClientError) {
        while true {
            switch rows.next() {
            case .bytes(let bytes):
                outgoing.message("d") { $0.raw(bytes) }
                try flush()
            case .end:
                outgoing.message("c") { _ in }
                return try flush()
            case .failed(let reason):
                outgoing.message("f") { $0.string(reason) }
                return try flush()
            }
        }
    }
}
