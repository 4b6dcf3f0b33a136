// INSERT, UPDATE and DELETE of a `SimpleView`: the statement is written anew as one of the view's relation, where the view's condition holds. The
// relation goes by the name that the view had in the statement.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

extension ChangeHandler {
    /// The view that a statement names, seen as a table, where its triggers do the work.
    func insteadOf(_ change: ChangeStatement) throws(LeibrixError) -> TableDefinition? {
        try context.names.lookup(change.target.name).flatMap { context.tableCatalog.view($0.id) }.map { TriggerOwner($0).table }.flatMap {
            $0.isInstead(change.command) ? $0 : nil
        }
    }

    /// The statement over the table behind the views that it goes through, and what their CHECK OPTION asks of rows.
    func throughViews(_ parsed: ParsedQuery, _ change: ChangeStatement) throws(LeibrixError) -> (parsed: ParsedQuery, change: ChangeStatement, checks: [CheckConstraint])
    {
        var (parsed, change, checks, isCascaded) = (parsed, change, [(view: String, condition: String)](), false)
        while let view = try context.names.lookup(change.target.name).flatMap({ context.tableCatalog.view($0.id) }),
            let shown = SimpleView(view, in: context.tableCatalog),
            try insteadOf(change) == nil
        {
            if case .merge = change { break }
            var writer = ViewChangeText(view: view, shown: shown, catalog: context.tableCatalog, edits: TextEdits(parsed.text))
            try writer.rewrite(change)
            let inner = try context.server.parsed.parse(writer.edits.sql)
            guard case .change(let next) = inner.statement else { break }
            // Checks call the rows by their relation's own name.
            checks = try checks.map { (check) throws(LeibrixError) in
                var writer = ViewChangeText(view: view, shown: shown, catalog: context.tableCatalog, edits: TextEdits(try SQLText(check.condition)))
                try writer.expand(0..<check.condition.utf8.count, [view.name: shown.base.name], own: view.name)
                return (check.view, writer.edits.sql)
            }
            if let condition = shown.condition(of: shown.base.name), isCascaded || view.checkOption != nil { checks.insert((view.name, condition), at: 0) }
            (parsed, change, isCascaded) = (inner, next, isCascaded || view.checkOption == "cascaded")
        }
        return (parsed, change, checks.map { .view($0.view, $0.condition) })
    }
}

private struct ViewChangeText {
    let view: ViewDefinition
    let shown: SimpleView
    let catalog: TableCatalog
    var edits: TextEdits

    private var text: SQLText { edits.text }

    mutating func rewrite(_ change: ChangeStatement) throws(LeibrixError) {
        let (target, own) = (change.target, change.target.reference.name)
        edits.replace(target.range, shown.base.quotedName + (target.alias == nil ? " AS \(sqlIdentifier(own))" : ""))
        var others: Range<Int>?
        switch change {
        case .insert(let insert): try rewrite(insert)
        case .update(let update):
            others = update.from
            try assign(update.assignments, "update", own: own, isAlone: others == nil)
            try narrow(update.condition, change, isAlone: others == nil)
        case .delete(let delete):
            others = delete.using
            try narrow(delete.condition, change, isAlone: others == nil)
        case .merge: break
        }
        guard let returning = change.returning else { return }
        let all = shown.columns.map { "\(shown.value($0, of: own)) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        let beside = (others.flatMap(text.fromNames) ?? []).map { sqlIdentifier($0) + ".*" }
        let items = try returning.items.map { (item) throws(LeibrixError) -> String in
            switch item {
            case .all(let relation): return relation.map { $0.name == own ? all : sqlIdentifier($0.name) + ".*" } ?? ([all] + beside).joined(separator: ", ")
            case .column(let relation, let name, let alias):
                let written = (relation.map { sqlIdentifier($0.name) + "." } ?? "") + sqlIdentifier(name.name)
                return try expanded(written, own: own, isAlone: others == nil) + " AS " + sqlIdentifier((alias ?? name).name)
            case .expression(let range): return try expanded(text.string(range), own: own, isAlone: others == nil)
            }
        }
        edits.replace(returning.range, items.joined(separator: ", "))
    }

    private mutating func rewrite(_ insert: InsertStatement) throws(LeibrixError) {
        let own = insert.target.reference.name
        for column in insert.columns { try rename(column, "insert into") }
        if insert.columns.isEmpty, insert.source != .defaults {
            var count = shown.columns.count
            if case .values(let rows, _) = insert.source { count = min(count, rows[0].count) }
            let names = try shown.columns.prefix(count).map { (column) throws(LeibrixError) in
                try source(Identifier(column.name, position: insert.target.name.position), "insert into")
            }
            let alias = insert.target.alias.flatMap { token(of: $0) }
            edits.insert(at: alias?.end ?? insert.target.range.upperBound, " (\(names.joined(separator: ", ")))")
        }
        guard let conflict = insert.conflict else { return }
        if case .columns(let columns) = conflict.arbiter { for column in columns { try rename(column, "insert into") } }
        guard case .update(let assignments, let condition) = conflict.action else { return }
        try assign(assignments, "update", own: own, isAlone: true)
        if let condition { try expand(condition, [own: own, "excluded": "excluded"], own: own) }
    }

    private mutating func assign(_ assignments: [Assignment], _ verb: String, own: String, isAlone: Bool) throws(LeibrixError) {
        for assignment in assignments {
            for column in assignment.columns { try rename(column, verb) }
            let values: [ChangeValue] =
                switch assignment.source {
                case .value(let value): [value]
                case .row(let values): values
                // With its brackets, which tell that it is a subquery.
                case .query(let range): [.expression(bracket(before: range)..<bracket(behind: range))]
                }
            for case .expression(let range) in values { try expand(range, [own: own, "excluded": "excluded"], own: own, isAlone: isAlone) }
        }
    }

    private func bracket(before range: Range<Int>) -> Int { text.tokens.last { $0.end <= range.lowerBound }?.start ?? range.lowerBound }
    private func bracket(behind range: Range<Int>) -> Int { text.tokens.first { $0.start >= range.upperBound }?.end ?? range.upperBound }

    /// Adds the view's condition to the statement's own.
    private mutating func narrow(_ condition: Range<Int>?, _ change: ChangeStatement, isAlone: Bool) throws(LeibrixError) {
        let own = change.target.reference.name
        if let condition { try expand(condition, [own: own], own: own, isAlone: isAlone) }
        guard let more = shown.condition(of: own) else { return }
        if let condition {
            edits.insert(at: condition.lowerBound, "(")
            return edits.insert(at: condition.upperBound, ") AND (\(more))")
        }
        let limit = change.returning?.range.lowerBound ?? text.bytes.count
        let last = text.tokens.last { $0.end <= limit && $0.kind != .semicolon && $0.kind != .end && !text.isWord($0, "returning") }
        edits.insert(at: last?.end ?? limit, " WHERE (\(more))")
    }

    // MARK: Names

    private func token(of name: Identifier) -> Token? {
        let start = text.offset(ofCharacter: name.position - 1)
        return text.tokens.first { $0.start == start }
    }

    private mutating func rename(_ column: Identifier, _ verb: String) throws(LeibrixError) {
        let name = try source(column, verb)
        if let token = token(of: column) { edits.replace(token.range, name) }
    }

    private func source(_ name: Identifier, _ verb: String) throws(LeibrixError) -> String {
        guard let column = shown.columns.first(where: { $0.name == name.name }) else { throw missing(name) }
        guard let source = column.source else {
            throw LeibrixError(
                .notSupported, "cannot \(verb) column \"\(name.name)\" of view \"\(view.name)\"",
                detail: "View columns that are not columns of their base relation are not updatable.", hint: "Leave it out.", position: name.position)
        }
        return sqlIdentifier(source)
    }

    private func missing(_ name: Identifier) -> LeibrixError {
        LeibrixError(
            .undefinedColumn, "column \"\(name.name)\" of relation \"\(view.name)\" does not exist", hint: "Name columns that the view has.", position: name.position)
    }

    private func expanded(_ sql: String, own: String, isAlone: Bool) throws(LeibrixError) -> String {
        var writer = ViewChangeText(view: view, shown: shown, catalog: catalog, edits: TextEdits(try SQLText(sql)))
        try writer.expand(0..<sql.utf8.count, [own: own], own: own, isAlone: isAlone)
        return writer.edits.sql
    }

    /// Puts values in the place of the view's columns. `relations` are the view's names here, each with its relation's; a column without one is `own`'s.
    /// `isAlone` says that no other relation could have a column.
    mutating func expand(_ range: Range<Int>, _ relations: [String: String], own: String, isAlone: Bool = true) throws(LeibrixError) {
        for mention in text.columnMentions(in: range) {
            guard let relation = relations[mention.relation ?? own] else { continue }
            if mention.relation == nil, let subquery = mention.subquery, isDefined(mention.name, in: subquery) { continue }
            if let column = shown.columns.first(where: { $0.name == mention.name }) {
                edits.replace(mention.range, shown.value(column, of: relation))
            } else if shown.base.position(ofColumn: mention.name) != nil, mention.relation != nil || isAlone {
                throw missing(Identifier(mention.name, position: text.characters(before: mention.range.lowerBound) + 1))
            }
        }
    }

    /// Whether a subquery may have a column of this name: by a relation that it names, or by an alias. What it reads besides tables and views may have any.
    private func isDefined(_ name: String, in subquery: Range<Int>) -> Bool {
        let tokens = Array(text.tokens(in: subquery))
        let names = Set(tokens.compactMap(text.name))
        let relations = (catalog.tables + catalog.views.map { TriggerOwner($0).table }).filter { names.contains($0.name) }
        if relations.contains(where: { $0.position(ofColumn: name) != nil }) { return true }
        return zip(tokens, tokens.dropFirst()).contains { word, next in
            if text.isWord(word, "as") { return text.name(next) == name }
            return (text.isWord(word, "from") || text.isWord(word, "join")) && !relations.contains { $0.name == text.name(next) || $0.schema == text.name(next) }
        }
    }
}
