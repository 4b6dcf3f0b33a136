// A column gets another name, and views go on reading it. Their texts are written anew where the old name can only mean that column and the new one is
// free; their own columns keep their names.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension AlterTableHandler {
    /// The views that read a column, as they are when it has another name.
    func viewsReading(_ old: String, of table: TableDefinition, as new: Identifier) throws(LeibrixError) -> [ViewDefinition] {
        let catalog = context.tableCatalog
        return try ViewHandler(context).views(reading: old, of: table).map { (view) throws(LeibrixError) in
            let others = view.reads.filter { $0 != table.id }.compactMap(catalog.asTable)
            let rename = ColumnRename(old: old, new: new.name, table: table, others: others)
            guard let definition = rename.definition(view), let sql = rename.engineText(view) else {
                throw LeibrixError(
                    .notSupported, "cannot rename column \"\(old)\", which view \"\(view.name)\" reads", detail: "One of the two names has another meaning there.",
                    hint: "Drop the view, rename, and create it again.", position: new.position)
            }
            var changed = view
            (changed.definition, changed.sql) = (definition, sql)
            return changed
        }
    }

    /// ALTER VIEW … RENAME COLUMN
    func renameColumn(_ old: Identifier, _ new: Identifier, of view: ViewDefinition, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        let table = TriggerOwner(view).table
        guard view.partition == nil, let place = table.position(ofColumn: old.name) else {
            throw LeibrixError(
                .undefinedColumn, "column \"\(old.name)\" does not exist", hint: "Name a column of the view; a partition's are its table's.", position: old.position)
        }
        guard table.position(ofColumn: new.name) == nil else {
            throw LeibrixError(
                .duplicateObject, "column \"\(new.name)\" of relation \"\(view.name)\" already exists", hint: "Choose another name.", position: new.position,
                sqlState: "42701")
        }
        var changed = view
        changed.columns[place].name = new.name
        let names = changed.columns.map(\.name)
        changed.sql = ViewHandler.named(view.sql, nil, names)
        changed.definition = ColumnRename.labelled(view.definition, names) ?? ViewHandler.named(view.definition, nil, names)
        for view in [changed] + (try viewsReading(old.name, of: table, as: new)) {
            let outcome = try tables.put(view)
            if outcome != .done { return outcome }
        }
        return .done
    }
}

private struct ColumnRename {
    let old: String
    let new: String
    let table: TableDefinition
    /// What the view reads besides.
    let others: [TableDefinition]

    /// As its author would have written it.
    func definition(_ view: ViewDefinition) -> String? {
        guard let text = try? SQLText(view.definition), let renamed = renamed(text, 0..<text.bytes.count) else { return nil }
        let names = view.columns.map(\.name)
        guard names.contains(old) else { return renamed }
        return Self.labelled(renamed, names) ?? ViewHandler.named(renamed, nil, names)
    }

    /// The query stands in the first brackets; in front are its columns by name, or behind it their names by place.
    func engineText(_ view: ViewDefinition) -> String? {
        guard let text = try? SQLText(view.sql), let open = text.tokens.first(where: { $0.kind == .leftParen }),
            let alias = text.tokens.lastIndex(where: { text.name($0) == "lbx_view" }), alias > 1, text.token(at: alias - 2).end > open.end,
            let query = renamed(text, open.end..<text.token(at: alias - 2).start)
        else { return nil }
        guard !text.isSymbol(text.tokens[1], "*") else { return ViewHandler.named(query, nil, view.columns.map(\.name)) }
        let given = text.columnMentions(in: 0..<open.start).filter { $0.relation == "lbx_view" }.map { $0.name == old ? new : $0.name }
        // Which relation's column came through a star is not known.
        guard others.allSatisfy({ $0.position(ofColumn: old) == nil }), !query.contains("lbx_view"), !Self.isAlias(old, in: text, open.end..<text.bytes.count) else {
            return nil
        }
        return ViewHandler.named(query, given, view.columns.map(\.name))
    }

    private static func isAlias(_ name: String, in text: SQLText, _ range: Range<Int>) -> Bool {
        let tokens = text.tokens(in: range)
        return zip(tokens, tokens.dropFirst()).contains { text.isWord($0, "as") && text.name($1) == name }
    }

    private func renamed(_ whole: SQLText, _ range: Range<Int>) -> String? {
        guard let text = try? SQLText(whole.string(range)), !text.tokens.contains(where: { text.isWord($0, "natural") }) else { return nil }
        let mentions = text.columnMentions()
        let references = text.references(to: table.name)
        let isShared = others.contains { $0.position(ofColumn: old) != nil }
        let isAlias = Self.isAlias(old, in: text, 0..<text.bytes.count)
        let isTaken = others.contains { $0.position(ofColumn: new) != nil } || Self.isAlias(new, in: text, 0..<text.bytes.count)
        var edits = TextEdits(text)
        for mention in mentions {
            if mention.name == new, mention.relation == nil { return nil }
            guard mention.name == old else { continue }
            if let relation = mention.relation, references.contains(relation) {
                // A subquery's column keeps its name.
                guard mention.subquery == nil || !mention.isAlone || !isShared && !isAlias else { return nil }
            } else if let relation = mention.relation, others.contains(where: { text.references(to: $0.name).contains(relation) }) {
                continue
            } else if isShared || isAlias || isTaken {
                return nil
            }
            edits.replace(mention.nameRange, sqlIdentifierIfNeeded(new))
        }
        return edits.sql
    }

    /// A SELECT whose plain columns have these names; nil where its list does not tell.
    static func labelled(_ sql: String, _ names: [String]) -> String? {
        guard let text = try? SQLText(sql), let items = text.selectItems, items.count == names.count else { return nil }
        var edits = TextEdits(text)
        for (item, name) in zip(items, names) {
            guard let last = item.last, !text.isSymbol(last, "*") else { return nil }
            guard text.name(last) != name else { continue }
            let before = item.dropLast().last
            if let before, text.isWord(before, "as") {
                // ORDER BY may know the alias.
                guard text.tokens.count(where: { text.name($0) == text.name(last) }) == 1 else { return nil }
                edits.replace(last.range, sqlIdentifierIfNeeded(name))
            } else if !last.isName || before.map({ [.dot, .cast, .symbol].contains($0.kind) }) ?? true {
                edits.insert(at: last.end, " AS " + sqlIdentifierIfNeeded(name))
            } else {
                return nil
            }
        }
        return edits.sql
    }
}
