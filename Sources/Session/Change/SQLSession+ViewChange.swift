// INSERT, UPDATE and DELETE of a view over one relation, whose columns it shows by their own names: the statement is read as one of that relation,
// where the view's condition holds.
internal import Base
internal import Catalog
internal import SQLSyntax

extension SQLSession {
    /// The statement over the relation behind the view that it names; nil where it names no such view.
    func throughView(_ parsed: ParsedQuery, _ change: ChangeStatement) throws(LeibrixError) -> ParsedQuery? {
        guard case .view(let id)? = try lookup(change.target.name), let view = tableCatalog.view(id), view.reads.count == 1, view.partition == nil,
            let shown = SimpleView(view)
        else {
            return nil
        }
        let catalog = tableCatalog
        let base = view.reads[0]
        guard let (schema, name) = catalog.table(base).map({ ($0.schema, $0.name) }) ?? catalog.view(base).map({ ($0.schema, $0.name) }) else { return nil }
        let known = Set(catalog.table(base)?.columns.map(\.name) ?? catalog.view(base)?.columns.map(\.name) ?? [])
        guard view.columns.allSatisfy({ known.contains($0.name) }) else { return nil }
        var edits = Edits(parsed.text)
        let alias = change.target.alias == nil ? " AS \(sqlIdentifier(view.name))" : ""
        edits.replace(change.target.range, "\(sqlIdentifier(schema)).\(sqlIdentifier(name))\(alias)")
        var written: [Identifier] = []
        switch change {
        case .insert(let insert):
            written = insert.columns
            if insert.columns.isEmpty {
                var count = view.columns.count
                if case .values(let rows, _) = insert.source { count = min(count, rows[0].count) }
                if insert.source != .defaults {
                    edits.insert(at: edits.place(behind: change.target), " (\(view.columns.prefix(count).map { sqlIdentifier($0.name) }.joined(separator: ", ")))")
                }
            }
        case .update(let update):
            written = update.assignments.flatMap(\.columns)
            edits.narrow(update.condition, update.returning, shown.condition)
        case .delete(let delete): edits.narrow(delete.condition, delete.returning, shown.condition)
        case .merge: return nil
        }
        for column in written where !view.columns.contains(where: { $0.name == column.name }) {
            throw LeibrixError(
                .undefinedColumn, "column \"\(column.name)\" of relation \"\(view.name)\" does not exist", hint: "Name columns that the view has.",
                position: column.position)
        }
        if let returning = change.returning, returning.items == [.all(of: nil)] {
            edits.replace(returning.range, view.columns.map { "\(sqlIdentifier(change.target.reference.name)).\(sqlIdentifier($0.name))" }.joined(separator: ", "))
        }
        return try server.parsed.parse(edits.sql)
    }
}

/// SELECT columns FROM relation [WHERE condition]
private struct SimpleView {
    var condition: String?

    init?(_ view: ViewDefinition) {
        guard let text = try? SQLText(view.definition), text.isWord(text.tokens[0], "select") else { return nil }
        let tokens = text.tokens.filter { $0.kind != .end && $0.kind != .semicolon }
        guard let from = tokens.firstIndex(where: { text.isWord($0, "from") }) else { return nil }
        let items = tokens[1..<from]
        guard items.allSatisfy({ $0.isName || $0.kind == .comma || $0.kind == .dot || text.isSymbol($0, "*") }), !items.contains(where: { text.isWord($0, "distinct") })
        else { return nil }
        // A column under another one's name would be written to that one.
        for item in items.split(whereSeparator: { $0.kind == .comma }) {
            let names = item.reversed().prefix { $0.kind != .dot }.filter { !text.isWord($0, "as") }
            guard Set(names.map { text.name($0) }).count == 1 else { return nil }
        }
        let behind = tokens[(from + 1)...]
        let filter = behind.firstIndex { text.isWord($0, "where") }
        let relation = tokens[(from + 1)..<(filter ?? tokens.endIndex)]
        let words = [
            "join", "cross", "natural", "left", "group", "order", "limit", "offset", "fetch", "union", "intersect", "except", "having", "window", "for", "tablesample",
        ]
        guard !relation.isEmpty, relation.allSatisfy({ token in (token.isName || token.kind == .dot) && !words.contains { text.isWord(token, $0) } }) else { return nil }
        guard let filter else { return }
        // The relation has the view's name in the statement: names in front of columns go.
        var depth = 0
        var condition = ""
        var copied = tokens[filter].end
        for place in (filter + 1)..<tokens.endIndex {
            let token = tokens[place]
            if token.kind == .leftParen { depth += 1 } else if token.kind == .rightParen { depth -= 1 }
            if text.isWord(token, "select") || depth == 0 && words.contains(where: { text.isWord(token, $0) }) { return nil }
            guard token.isName, place + 2 < tokens.endIndex, tokens[place + 1].kind == .dot, relation.contains(where: { text.name($0) == text.name(token) }) else {
                continue
            }
            condition += text.string(copied..<token.start)
            copied = tokens[place + 1].end
        }
        self.condition = condition + text.string(copied..<tokens[tokens.endIndex - 1].end)
    }
}

/// Changes of a text, made from its end on.
private struct Edits {
    private let text: SQLText
    private var all: [(range: Range<Int>, text: String)] = []

    init(_ text: SQLText) { self.text = text }

    mutating func replace(_ range: Range<Int>, _ text: String) { all.append((range, text)) }
    mutating func insert(at place: Int, _ text: String) { all.append((place..<place, text)) }

    /// Behind the target's alias.
    func place(behind target: ChangeTarget) -> Int {
        guard let alias = target.alias else { return target.range.upperBound }
        return text.tokens.first { $0.start >= target.range.upperBound && text.name($0) == alias.name }?.end ?? target.range.upperBound
    }

    /// Adds a condition to a statement's own.
    mutating func narrow(_ condition: Range<Int>?, _ returning: Returning?, _ more: String?) {
        guard let more else { return }
        if let condition {
            insert(at: condition.lowerBound, "(")
            insert(at: condition.upperBound, ") AND (\(more))")
            return
        }
        let limit = returning?.range.lowerBound ?? text.bytes.count
        let last = text.tokens.last { $0.end <= limit && $0.kind != .semicolon && $0.kind != .end && !text.isWord($0, "returning") }
        insert(at: last?.end ?? limit, " WHERE (\(more))")
    }

    var sql: String {
        var sql = ""
        var copied = 0
        // What is inserted at the end of a replaced part stands behind it.
        for edit in all.enumerated().sorted(by: { ($0.element.range.lowerBound, $0.offset) < ($1.element.range.lowerBound, $1.offset) }).map(\.element) {
            sql += text.string(copied..<max(copied, edit.range.lowerBound)) + edit.text
            copied = max(copied, edit.range.upperBound)
        }
        return sql + text.string(copied..<text.bytes.count)
    }
}
