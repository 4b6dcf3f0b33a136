package import Base
internal import Catalog
package import SQLSyntax

extension Names {
    /// ONLY means none of a partitioned table's rows. Here it holds those of its partitions, so all would be used.
    package func refuseOnlyOfPartitioned(in text: SQLText, _ range: Range<Int>? = nil) throws(LeibrixError) {
        let tokens: ArraySlice<Token> = range.map { text.tokens(in: $0) } ?? text.tokens[...]
        for place in tokens.indices where text.isWord(tokens[place], "only") {
            var next: Int = place + (text.token(at: place + 1).kind == .leftParen ? 2 : 1)
            var parts: [Identifier] = []
            while let part = text.name(text.token(at: next)) {
                parts.append(Identifier(part, position: 1))
                guard text.token(at: next + 1).kind == .dot else { break }
                next += 2
            }
            guard !parts.isEmpty, isPartitioned(SQLSyntax.ObjectName(parts)) else { continue }
            throw LeibrixError(
                .notSupported, "ONLY is not supported for a partitioned table",
                hint: "Leave it out to use the rows of all partitions, or name a partition.",
                position: text.position(tokens[place]))
        }
    }

    private func isPartitioned(_ name: SQLSyntax.ObjectName) -> Bool {
        if let found = try? partition(name) { return found.partition.partitioning != nil }
        return (try? table(name))?.partitioning != nil
    }
}
