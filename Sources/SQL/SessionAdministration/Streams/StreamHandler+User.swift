internal import Base
internal import SQLSyntax
internal import SessionCore
internal import StreamHost

extension StreamHandler {
    /// Every reader would get the rows of the query's creator. A view over tables may, as in PostgreSQL.
    func refuseUser(in range: Range<Int>, of parsed: ParsedQuery, isView: Bool) throws(LeibrixError) {
        let references: [SessionReference] = (try? parsed.text.rewritten(range))?.references ?? []
        guard references.contains(.currentUser) || references.contains(.sessionUser) else { return }
        let names: [String] = parsed.text.tokens(in: range).compactMap { parsed.text.name($0) }
        let readsEvents: Bool = names.contains { context.server.streams?.object($0).map { $0.kind != .view } ?? false }
        guard readsEvents || !isView else { return }
        throw LeibrixError(
            .streamNotSupported, "a stream, and a view over a source, cannot depend on the user",
            hint: "Use current_user in the query that reads the result.")
    }
}
