// Where the rows of COPY … FROM STDIN come from: standard input, the lines of a script behind the statement, or a terminal.
internal import Base
internal import PostgresClient

enum RowSource {
    case none
    case standardInput
    case lines(ScriptLines)
    /// Lines as they are typed; nil at their end.
    case typed(() -> String?)

    /// The rows of one statement, piece by piece.
    func pieces() -> () -> CopyStreams.Piece {
        switch self {
        case .none: return { .failed("there are no rows for COPY FROM STDIN here: use \\copy") }
        case .standardInput:
            return {
                let bytes = Console.readPiece()
                return bytes.isEmpty ? .end : .bytes(bytes)
            }
        case .lines(let lines): return Self.pieces(lines.next)
        case .typed(let next): return Self.pieces(next)
        }
    }

    /// Lines up to `\.`, many in a piece.
    private static func pieces(_ next: @escaping () -> String?) -> () -> CopyStreams.Piece {
        var isOver = false
        return {
            var bytes: [UInt8] = []
            while !isOver, bytes.count < Console.pieceBytes {
                guard let line = next(), line != "\\." else {
                    isOver = true
                    break
                }
                bytes += Array(line.utf8) + [10]
            }
            return bytes.isEmpty ? .end : .bytes(bytes)
        }
    }
}

/// The lines of a script, each given once: to who reads statements, or to a COPY among them.
final class ScriptLines {
    private var rest: ArraySlice<Substring>

    init(_ text: String) {
        rest = text.split(separator: "\n", omittingEmptySubsequences: false)[...]
        // A text that ends with its last line has no line behind that.
        if rest.last?.isEmpty == true { rest.removeLast() }
    }

    func next() -> String? { rest.popFirst().map(String.init) }
}
