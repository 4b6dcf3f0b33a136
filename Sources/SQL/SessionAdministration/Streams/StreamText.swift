internal import Analyzer
package import Base
package import SQLSyntax
package import StreamHost

/// A stream's query as the host reads it, and the way back to the statement. What the engine's parser has not (window functions,
/// EMIT) stands outside or is a call to it; joins are put into its words (`JoinWords`), and names that are grammar to it are quoted.
package struct StreamText {
    /// For people.
    let sql: String
    /// Rewritten as a SELECT's text is: what the stream means.
    package var engineText: String { assembled.sql }
    private let text: SQLText
    private let assembled: AssembledSQL

    /// `${NAME}` in its texts is replaced for good by what the host says.
    package init(
        _ text: SQLText, _ written: [TextPart], _ host: StreamHost?, isPostgres: Bool = false, session: @Sendable (SessionReference) -> String = { _ in "NULL" }
    ) throws(LeibrixError) {
        var parts: [TextPart] = []
        for part in written { parts += try Self.expanded(part, text, host) }
        for case .source(let range) in parts {
            for token in text.tokens(in: range) where token.kind == .parameter {
                throw LeibrixError(
                    .streamNotSupported, "a stream's query cannot have parameters", hint: "Write the value into the statement.",
                    position: text.position(token))
            }
        }
        var bytes = text.bytes
        for case .source(let range) in parts { bytes.replaceSubrange(range, with: try JoinWords.rewritten(text, range).utf8) }
        self.text = bytes == text.bytes ? text : try SQLText(bytes: bytes)
        sql = self.text.quoted(parts).assemble(session: { _ in "NULL" }).sql
        var noted = self.text
        noted.notes.keepsCapitals = true
        assembled = try (isPostgres && parts == written ? noted.forEngine(parts) : noted.composed(parts)).assemble(session: session)
    }

    private static func expanded(_ part: TextPart, _ text: SQLText, _ host: StreamHost?) throws(LeibrixError) -> [TextPart] {
        guard case .source(let range) = part, let host else { return [part] }
        var parts: [TextPart] = []
        var start = range.lowerBound
        for token in text.tokens(in: range) where token.isString {
            guard let value = text.stringValue(token), value.contains("${") else { continue }
            do throws(LeibrixError) {
                parts += [.source(start..<token.start), .text(sqlString(try host.expanded(value)))]
            } catch {
                var error = error
                error.position = text.position(token)
                throw error
            }
            start = token.end
        }
        return parts + [.source(start..<range.upperBound)]
    }

    /// An error's position in the query, in the statement.
    package func located(_ error: LeibrixError) -> LeibrixError {
        var error = error
        if let position = error.position { error.position = assembled.originalPosition(position, in: text) }
        return error
    }
}
