// PostgreSQL's hidden columns of a table. Tables here may have columns of these names, so they are looked for only where the engine has
// missed one (`SQLText.showingSystemColumns`).
//
//   ctid      -> the row's place as text, (group,slot); it changes with every update, as there
//   xmin      -> a number that changes with every update
//   xmax, ..  -> 0: a row that is read has not been deleted
//   tableoid  -> the number of its table, or of its partition
internal import Base

extension SQLText {
    public static let systemColumns: Set<String> = ["ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"]

    /// The same text in which these names stand for what every row has.
    public var showingSystemColumns: SQLText {
        var text = self
        text.showsSystemColumns = true
        return text
    }
}

extension Rewriter {
    mutating func rewriteSystemColumn() -> Bool {
        guard text.showsSystemColumns else { return false }
        var end = index + 1
        while kind(end) == .dot, token(at: end + 1).isName { end += 2 }
        guard kind(end) != .leftParen, !isWord(index - 1, "as"), let name = text.name(token(at: end - 1)), SQLText.systemColumns.contains(name) else { return false }
        let qualifier = text.string(token(at: index).start..<token(at: end - 1).start)
        let alias = isItemStart(index) && isItemEnd(end) ? " AS \(name)" : ""
        switch name {
        case "ctid": replace(index, end, with: "lbx_ctid(\(qualifier)rowid)" + alias)
        case "xmin": replace(index, end, with: "CAST(\(qualifier)rowid & 4294967295 AS xid)" + alias)
        case "tableoid":
            let wanted = end - index > 1 ? text.name(token(at: end - 3)) : nil
            guard let relation = relation(wanted) else { return false }
            // A query's regclass is named when its answer is made; RETURNING has no such step.
            let type = end + (isWord(end + 1, "pg_catalog") ? 3 : 1)
            let isReturned = (0..<index).contains { isWord($0, "returning") } && kind(end) == .cast && isWord(type, "regclass")
            let isWhole = token(at: index).start == range.lowerBound && token(at: type).end == range.upperBound
            if isReturned, isWhole || isWord(type + 1, "as") { closeWith("::VARCHAR" + (isWhole ? " AS tableoid" : ""), at: type + 1) }
            replace(index, end, with: "CAST(")
            pieces.append(.session(.tableOID(relation, qualifier: qualifier), alias: nil, origin: text.token(at: end - 1).start))
            pieces.append(.replacement(" AS \(Rewriter.oidType))" + alias, origin: text.token(at: end - 1).start))
        default: replace(index, end, with: "CAST(0 AS xid)" + alias)
        }
        return true
    }

    /// The relation of this name or alias, or the first that is read, as a text spells it.
    private func relation(_ wanted: String?) -> String? {
        let parser = Parser(text)
        for place in text.tokens.indices where isWord(place, "from") || isWord(place, "update") || isWord(place, "into") {
            for relation in parser.relations(from: place + 1, to: text.tokens.count - 1) where wanted == nil || relation.reference.name == wanted {
                return relation.name.parts.map { sqlIdentifier($0.name) }.joined(separator: ".")
            }
        }
        return nil
    }
}
