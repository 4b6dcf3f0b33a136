// \copy: COPY with a file of this machine, not of the server's.
//
//   \copy TABLE [(COLUMNS)] from FILE [OPTIONS]       \copy TABLE | (QUERY) to FILE [OPTIONS]
internal import Base
internal import Platform
internal import PostgresClient
internal import SQLSyntax

struct CopyCommand: Equatable {
    /// A table with its columns, or a query in brackets.
    var relation: String
    var isFrom: Bool
    /// nil: standard input or output.
    var file: String?
    var options: String

    init(parsing text: String) throws(LeibrixError) {
        let lexed = try SQLText(text)
        var depth = 0
        let direction = lexed.tokens.first { token in
            if token.kind == .leftParen { depth += 1 }
            if token.kind == .rightParen { depth -= 1 }
            return depth == 0 && (lexed.isWord(token, "from") || lexed.isWord(token, "to"))
        }
        guard let direction, direction.start > 0 else { throw Self.usage }
        relation = String(decoding: lexed.bytes[..<direction.start], as: UTF8.self).trimmed
        isFrom = lexed.isWord(direction, "from")
        let rest = String(decoding: lexed.bytes[direction.end...], as: UTF8.self).trimmed
        let name: Substring
        if rest.hasPrefix("'"), let end = rest.dropFirst().firstIndex(of: "'") {
            name = rest[rest.index(after: rest.startIndex)..<end]
            options = String(rest[rest.index(after: end)...]).trimmed
            file = String(name)
        } else {
            name = rest.prefix { !$0.isWhitespace }
            options = String(rest[name.endIndex...]).trimmed
            file = ["stdin", "stdout", "pstdin", "pstdout"].contains(name.lowercased()) ? nil : String(name)
            if name.lowercased() == "program" {
                throw LeibrixError(.notSupported, "\\copy runs no programs", hint: "Use a pipe: PROGRAM | leibrix sql -c 'COPY … FROM STDIN'.")
            }
        }
        if name.isEmpty { throw Self.usage }
    }

    private static var usage: LeibrixError {
        LeibrixError(.syntax, "\\copy needs a table and a file", hint: "\\copy TABLE from 'FILE' csv header, or \\copy (QUERY) to 'FILE' csv.")
    }

    var statement: String { "COPY \(relation) \(isFrom ? "FROM STDIN" : "TO STDOUT") \(options)".trimmed }
}

extension Shell {
    func perform(_ copy: CopyCommand, _ rows: RowSource) throws(LeibrixError) {
        guard let path = copy.file else { return execute(copy.statement, rows: rows) }
        let file = try File(path, copy.isFrom ? .read : .create)
        var offset = 0
        if copy.isFrom {
            execute(copy.statement, copying: CopyStreams(next: {
                do throws(LeibrixError) {
                    let bytes = try file.read(Console.pieceBytes, at: offset)
                    offset += bytes.count
                    return bytes.isEmpty ? .end : .bytes(bytes)
                } catch { return .failed(error.message) }
            }))
            return
        }
        var failure: LeibrixError?
        execute(copy.statement, copying: CopyStreams(take: { bytes in
            guard failure == nil else { return }
            do throws(LeibrixError) {
                try unsafe file.write(bytes.span.bytes, at: offset)
                offset += bytes.count
            } catch { failure = error }
        }))
        if let failure { throw failure }
    }
}
