// Defaults, checks, generated columns, keys of indexes and conditions of triggers are kept as they were written. This finds the names in them.
internal import Analyzer
internal import Base
package import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

package struct StoredExpression {
    private let sql: String
    private let text: SQLText

    package init?(_ sql: String?) {
        guard let sql, let text = try? SQLText(sql) else { return nil }
        (self.sql, self.text) = (sql, text)
    }

    // MARK: Columns

    /// The tokens that name a column: in `date > date '2000-01-01'` only the first does.
    private func places(ofColumn name: String) -> [Int] {
        let named = text.tokens.indices.filter { text.name(text.tokens[$0]) == name }
        guard !named.isEmpty else { return [] }
        let prefix = "SELECT "
        guard let uses = ColumnUses.of(prefix + sql, in: Namespace(TableCatalog(), searchPath: []) { _, _ in nil }), uses.isWhole else {
            return named.filter(text.mayBeColumn)
        }
        return named.filter(Set(uses.references.map { text.firstToken(from: $0.key - prefix.utf8.count) + 2 * ($0.value.names.count - 1) }).contains)
    }

    package static func mentions(_ sql: String?, _ column: String) -> Bool {
        StoredExpression(sql)?.places(ofColumn: column).isEmpty == false
    }

    package static func renaming(column old: String, to new: String, in sql: String) -> String {
        edited(sql) { own, edits in
            for place in own.places(ofColumn: old) { edits.replace(own.text.tokens[place].range, sqlIdentifierIfNeeded(new)) }
        }
    }

    /// Without the table's name before its columns.
    package static func unqualified(_ sql: String, table: String) -> String {
        edited(sql) { own, edits in
            let text = own.text
            for place in text.tokens.indices where text.name(text.tokens[place]) == table && text.token(at: place + 1).kind == .dot {
                if text.mayBeColumn(place + 2), !text.standsForType(place) { edits.replace(text.tokens[place].start..<text.token(at: place + 2).start, "") }
            }
        }
    }

    private static func edited(_ sql: String, _ edit: (StoredExpression, inout TextEdits) -> Void) -> String {
        guard let own = StoredExpression(sql) else { return sql }
        var edits = TextEdits(own.text)
        edit(own, &edits)
        return edits.sql
    }

    // MARK: Sequences

    /// The first arguments of nextval() and its kin. Those without a schema are looked for in `path`.
    func sequences(_ catalog: TableCatalog, _ path: [String]) -> [(token: Token, sequence: SequenceDefinition)] {
        text.tokens.indices.dropFirst(2).compactMap { place in
            guard ["nextval", "currval", "setval"].contains(where: { text.isWord(text.token(at: place - 2), $0) }), let written = text.stringValue(text.tokens[place]),
                let parts = try? SQLText(written), case let names = parts.tokens.compactMap(parts.name), let name = names.last
            else { return nil }
            let found = (names.dropLast().last.map { [$0] } ?? path).firstNonNil {
                catalog.lookup(schema: $0, name: name)
            }
            return found.flatMap { catalog.sequence($0.id) }.map { (text.tokens[place], $0) }
        }
    }

    /// With the name that `spelling` has for each sequence; nil leaves it.
    package static func spellingSequences(
        _ sql: String, _ catalog: TableCatalog, _ path: [String], _ spelling: (SequenceDefinition) -> String?
    ) -> String {
        edited(sql) { own, edits in
            for (token, sequence) in own.sequences(catalog, path) { if let name = spelling(sequence) { edits.replace(token.range, sqlString(name)) } }
        }
    }

    // MARK: Functions and labels

    /// The names in the calls of a function, each with its schema where that is written.
    package func calls(of function: FunctionDefinition) -> [Range<Int>] {
        text.tokens.indices.compactMap { place in
            let token = text.tokens[place]
            guard text.token(at: place + 1).kind == .leftParen, text.name(token) == function.name else { return nil }
            guard place > 1, text.token(at: place - 1).kind == .dot else { return function.isNamesake ? nil : token.range }
            return text.name(text.token(at: place - 2)) == function.schema ? text.token(at: place - 2).start..<token.end : nil
        }
    }

    package static func renaming(_ old: FunctionDefinition, to new: FunctionDefinition, in sql: String) -> String {
        let name = sqlIdentifierIfNeeded(new.schema == "public" && !new.isNamesake ? "" : new.schema, new.name)
        return edited(sql) { own, edits in for range in own.calls(of: old) { edits.replace(range, name) } }
    }

    package static func replacing(constant old: String, by new: String, in sql: String) -> String {
        edited(sql) { own, edits in for token in own.text.tokens where own.text.stringValue(token) == old { edits.replace(token.range, sqlString(new)) } }
    }
}

extension SQLText {
    /// By its neighbours alone: no function, type, label or relation before a column.
    package func mayBeColumn(_ place: Int) -> Bool {
        guard token(at: place).isName, ![.leftParen, .dot, .string].contains(token(at: place + 1).kind) else { return false }
        return place == 0 || token(at: place - 1).kind != .cast && !isWord(token(at: place - 1), "as")
    }
}

extension SequenceDefinition {
    /// As a default in `schema` stores it; with nil, as every search_path finds it.
    package func spelled(in schema: String?) -> String {
        sqlIdentifierIfNeeded(schema == "public" && self.schema == "public" ? "" : self.schema, name)
    }
}

extension StoredExpression {
    /// `table` is that of whose rows it is an expression.
    package static func engineText(_ sql: String, over table: TableDefinition? = nil) -> String {
        guard var text = try? SQLText(sql) else { return sql }
        if let table { text.notes.meanings = meanings(in: sql, over: table) }
        return (try? text.forEngine())?.assemble(session: { _ in "NULL" }).sql ?? sql
    }

    /// Where it sees the trailing blanks of a char(n), which the values of a new row do not tell the engine, or the
    /// case of a citext.
    private static func meanings(in sql: String, over table: TableDefinition) -> [Int: TokenMeaning] {
        let columns: [AnalyzedColumn] = table.columns.map { column in
            let text: SQLType? = column.type == .citext || column.type == .varchar ? SQLType(column.type) : nil
            let declared: SQLType? = column.declared.map { SQLType($0.oid, modifier: $0.modifier) }
            return AnalyzedColumn(name: column.name, type: declared ?? text)
        }
        let head: String = "SELECT "
        let hasCitext: Bool = table.columns.contains { $0.type == .citext }
        guard hasCitext || columns.contains(where: { $0.type?.oid == PostgresOID.bpchar }),
            let syntax = StatementSyntax(head + sql + "\nFROM \(sqlIdentifier(table.name))")
        else { return [:] }
        let namespace = Namespace(TableCatalog(), searchPath: ["public"]) { _, _ in columns }
        var meanings: [Int: TokenMeaning] = [:]
        let analysis: Analysis = QueryAnalyzer.analyze(syntax, in: namespace)
        for (position, meaning) in analysis.meanings where analysis.required.contains(position) {
            if meaning == .cast("text") { meanings[position - head.utf8.count] = meaning }
            if case .padded(_, isOnlyShown: false) = meaning { meanings[position - head.utf8.count] = meaning }
        }
        return meanings
    }
}

extension StoredExpression {
    /// An expression with a type's name replaced where something is cast to it: x::name, x::schema.name, CAST(x AS name).
    package static func casts(in sql: String, to old: TypeDefinition, renamed new: TypeDefinition) -> String {
        guard sql.lowercased().contains(old.name.lowercased()), let text = try? SQLText(sql) else { return sql }
        let qualified = sqlIdentifierIfNeeded(new.schema, new.name)
        var edits = TextEdits(text)
        for (place, token) in text.tokens.enumerated().dropFirst() {
            if place > 2, text.token(at: place - 1).kind == .dot {
                guard text.name(token) == old.name, text.name(text.token(at: place - 2)) == old.schema,
                    text.standsForType(place - 2)
                else { continue }
                edits.replace(text.token(at: place - 2).start..<token.end, qualified)
            } else if text.standsForType(place), text.token(at: place + 1).kind != .dot {
                // What a view has for the engine may be the engine's own name.
                if text.name(token) == old.qualifiedName {
                    edits.replace(token.range, sqlIdentifier(new.qualifiedName))
                }
                guard !old.isNamesake, text.name(token)?.lowercased() == old.name.lowercased() else { continue }
                edits.replace(token.range, new.isNamesake ? qualified : sqlIdentifierIfNeeded(new.name))
            }
        }
        return edits.sql
    }
}

extension SQLText {
    /// Whether the type of a cast begins at the token: x::name, CAST(x AS name).
    package func standsForType(_ place: Int) -> Bool {
        guard place > 0, tokens[place].isName else { return false }
        if tokens[place - 1].kind == .cast { return true }
        guard isWord(tokens[place - 1], "as") else { return false }
        var depth = 0
        for before in (1..<place).reversed() {
            depth += tokens[before].kind == .rightParen ? 1 : tokens[before].kind == .leftParen ? -1 : 0
            if depth < 0 { return isWord(tokens[before - 1], "cast") }
        }
        return false
    }
}
