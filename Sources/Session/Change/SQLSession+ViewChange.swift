// INSERT, UPDATE and DELETE of a view over one relation, whose columns it shows by their own names: the statement is read as one of that relation,
// where the view's condition holds.
internal import Base
internal import Catalog
internal import SQLSyntax

extension SQLSession {
    /// The view that a statement names, seen as a table, where its triggers do the work.
    func insteadOf(_ change: ChangeStatement) throws(LeibrixError) -> TableDefinition? {
        try lookup(change.target.name).flatMap { tableCatalog.view($0.id) }.map { TriggerOwner($0).table }.flatMap { $0.isInstead(change.command) ? $0 : nil }
    }

    /// The statement over the table behind the views that it goes through, and what their CHECK OPTION asks of rows.
    func throughViews(_ parsed: ParsedQuery, _ change: ChangeStatement) throws(LeibrixError) -> (parsed: ParsedQuery, change: ChangeStatement, checks: [CheckConstraint])
    {
        var (parsed, change, checks, isCascaded) = (parsed, change, [CheckConstraint](), false)
        while let view = try lookup(change.target.name).flatMap({ tableCatalog.view($0.id) }), let shown = updatable(view), try insteadOf(change) == nil,
            let inner = try through(view, shown, parsed, change), case .change(let next) = inner.statement
        {
            if let condition = shown.condition, isCascaded || view.checkOption != nil { checks.insert(.view(view.name, condition), at: 0) }
            (parsed, change, isCascaded) = (inner, next, isCascaded || view.checkOption == "cascaded")
        }
        return (parsed, change, checks)
    }

    func updatable(_ view: ViewDefinition) -> SimpleView? {
        let catalog = tableCatalog
        guard view.reads.count == 1, view.partition == nil, var shown = SimpleView(view),
            let base = catalog.table(view.reads[0]) ?? catalog.view(view.reads[0]).map({ TriggerOwner($0).table }),
            view.columns.allSatisfy({ base.position(ofColumn: $0.name) != nil })
        else { return nil }
        shown.relation = "\(sqlIdentifier(base.schema)).\(sqlIdentifier(base.name))"
        return shown
    }

    private func through(_ view: ViewDefinition, _ shown: SimpleView, _ parsed: ParsedQuery, _ change: ChangeStatement) throws(LeibrixError) -> ParsedQuery? {
        var edits = Edits(parsed.text)
        let alias = change.target.alias == nil ? " AS \(sqlIdentifier(view.name))" : ""
        edits.replace(change.target.range, shown.relation + alias)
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

extension CheckConstraint {
    /// WITH CHECK OPTION, which takes no row that the view would not show. No constraint that anybody has made.
    fileprivate static func view(_ name: String, _ condition: String) -> CheckConstraint { CheckConstraint(id: TableID(1), name: name, sql: "(\(condition)) IS TRUE") }

    var isOfView: Bool { id == TableID(1) }
}

/// SELECT columns FROM relation [WHERE condition]
struct SimpleView {
    var relation = ""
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
