// A part of a block's text with constants in the place of its variables.
internal import Analyzer
package import Base
internal import Columnar
package import SQLSyntax
internal import SessionCore

package struct ProcedureText {
    private let text: SQLText
    private let variables: ProcedureVariables
    private let range: Range<Int>
    /// Its tokens.
    private let places: Range<Int>
    /// Behind the columns of INSERT INTO t (…).
    private let afterColumns: Int
    /// The columns of ON CONFLICT (…).
    private let conflict: Range<Int>?
    private let isUpdate: Bool
    /// What becomes of a name that a variable and a column have, and where columns are found. Without it the variable counts.
    var conflicts: (rule: ProcedureBlock.ConflictRule, namespace: Namespace)?
    /// Counts the text while it grows: a short statement may name a large variable many times.
    var memory: MemoryReservation?

    package init(_ text: SQLText, _ range: Range<Int>, _ variables: ProcedureVariables) {
        let first = text.tokens.firstIndex { $0.start >= range.lowerBound } ?? text.tokens.count - 1
        let places = first..<(text.tokens[first...].firstIndex { $0.start >= range.upperBound || $0.kind == .end } ?? first)
        func place(of words: String...) -> Int? { places.first { place in words.contains { text.isWord(text.tokens[place], $0) } } }
        (self.text, self.variables, self.places, self.range) = (text, variables, places, range)
        afterColumns = text.isWord(text.tokens[first], "insert") ? place(of: "values", "select", "with", "default") ?? first : first
        conflict = place(of: "conflict").flatMap { word in
            text.token(at: word + 1).kind == .leftParen ? word..<(text.tokens[word...].firstIndex { $0.kind == .rightParen } ?? word) : nil
        }
        isUpdate = place(of: "update") != nil
    }

    /// To a type as the engine spells it, whose FLOAT is a double precision in a statement.
    static func cast(_ sql: String, to type: String) -> String {
        // To PostgreSQL's grammar the engine's BIT would be a bit(1).
        if type.uppercased() == "BIT" { return "CAST(\(sql) AS VARBIT)" }
        guard type.contains("FLOAT"), let text = try? SQLText(type) else { return "CAST(\(sql) AS \(type))" }
        let words = text.tokens.indices.map {
            text.string(text.tokens[$0]) == "FLOAT" && text.token(at: $0 + 1).kind != .leftParen ? "REAL" : text.string(text.tokens[$0])
        }
        return "CAST(\(sql) AS \(words.joined(separator: " ")))"
    }

    /// Whether a FROM stands outside all brackets: an expression may be a query without its SELECT.
    var readsRelation: Bool { places.contains { isWord($0, "from") && !isWord($0 - 1, "distinct") && enclosingBracket($0) == nil } }

    /// `left` is what INTO takes up.
    package func filled(without left: Range<Int>? = nil) throws(LeibrixError) -> String {
        let known = valueNames(without: left)
        var result = ""
        var copied = range.lowerBound
        var index = places.lowerBound
        while index < places.upperBound {
            let token = text.tokens[index]
            if let left, left.contains(token.start) {
                result += text.string(copied..<max(copied, left.lowerBound))
                copied = left.upperBound
            } else if let (sql, last) = try replacement(at: index, known) {
                try memory?.resize(to: 2 * (result.utf8.count + sql.utf8.count))
                result += text.string(copied..<token.start) + sql
                if known?.items.contains(token.start) == true, kind(last + 1) != .dot, let name = text.name(text.tokens[last]) { result += " AS " + sqlIdentifier(name) }
                (copied, index) = (text.tokens[last].end, last)
            }
            index += 1
        }
        return result + text.string(copied..<max(copied, range.upperBound))
    }

    private func valueNames(without left: Range<Int>?) -> ValueNames? {
        guard places.count > 1 else { return nil }
        let sql = String(decoding: range.map { left?.contains($0) == true ? UInt8(ascii: " ") : text.bytes[$0] }, as: UTF8.self)
        let isStatement = ["select", "with", "values", "insert", "update", "delete", "merge"].contains { isWord(places.lowerBound, $0) }
        let hasColumns = places.contains { isWord($0, "from") || isWord($0, "update") || isWord($0, "returning") || isWord($0, "merge") }
        return ValueNames.of(sql, isStatement: isStatement, origin: range.lowerBound, in: hasColumns ? conflicts?.namespace : nil)
    }

    /// What stands for the tokens from one on, and the last of them.
    private func replacement(at index: Int, _ known: ValueNames?) throws(LeibrixError) -> (sql: String, last: Int)? {
        guard let first = kind(index) == .parameter ? text.string(text.tokens[index]) : text.name(text.tokens[index]), kind(index - 1) != .dot else { return nil }
        var names = [first]
        while kind(index + 2 * names.count - 1) == .dot, let name = text.name(text.tokens[index + 2 * names.count]) { names.append(name) }
        guard let (place, count) = variables.find(names) else { return nil }
        let variable = variables[place]
        let last = index + 2 * count - 2
        if case .relation(let query) = variable.shape { return relation(query, at: index) }
        if isWord(index - 1, "of"), isWord(index - 2, "current") { return (sqlIdentifier(variable.fields[0].value.asText ?? ""), last) }
        guard kind(index) == .parameter || known?.values.contains(text.tokens[index].start) ?? isValue(index) else { return nil }
        if names.count == 1, known?.columns.contains(text.tokens[index].start) ?? isNamedColumn(first) {
            guard conflicts?.rule == .error else { return nil }
            throw LeibrixError(
                .undefinedColumn, "column reference \"\(first)\" is ambiguous", detail: "A variable has this name, too.",
                hint: "Write the table's name before the column, or the function's before the variable.", sqlState: "42702")
        }
        guard variable.isRow else {
            // Its constant is copied a few times on the way into the text.
            try memory?.add(4 * variable.memoryBytes)
            // TG_ARGV counts from 0.
            return first == "tg_argv" && kind(last + 1) == .leftBracket ? ("(\(variable.sql))[1 + ", last + 1) : bracketed(variable.sql, last)
        }
        guard names.count > count else { return whole(variable, index, last) }
        guard let field = variable.fields.first(where: { $0.name == names[count] }) else {
            throw LeibrixError(
                .undefinedColumn, variable.fields.isEmpty ? "record \"\(first)\" is not assigned yet" : "record \"\(first)\" has no field \"\(names[count])\"",
                hint: "Its fields are those of the query behind it.", sqlState: variable.fields.isEmpty ? "55000" : nil)
        }
        return bracketed(field.sql, last + 2)
    }

    /// For statements without a tree: whether a relation that the text names has such a column. The values of an INSERT see none.
    private func isNamedColumn(_ name: String) -> Bool {
        guard let conflicts, conflicts.rule == .column, places.count > 1, !places.contains(where: { isWord($0, "values") }) else { return false }
        return places.contains { place in
            let schema = kind(place - 1) == .dot ? text.name(text.token(at: place - 2)) : nil
            return text.name(text.tokens[place]).flatMap { conflicts.namespace.relation(schema: schema, name: $0) }?.columns.contains { $0.name == name } ?? false
        }
    }

    private func bracketed(_ sql: String, _ last: Int) -> (sql: String, last: Int) { ([.dot, .leftBracket].contains(kind(last + 1)) ? "(\(sql))" : sql, last) }

    /// NEW, or NEW.*, which is its fields in a list of values.
    private func whole(_ record: ProcedureVariable, _ index: Int, _ name: Int) -> (sql: String, last: Int) {
        let last = kind(name + 1) == .dot ? name + 2 : name
        let fields = record.fields.map(\.sql).joined(separator: ", ")
        let isTested = isWord(last + 1, "is") && (isWord(last + 2, "null") || isWord(last + 2, "not") && isWord(last + 3, "null"))
        if isTested, !fields.isEmpty { return ("ROW(\(fields))", last) }
        let isOfCall = enclosingBracket(index).map { kind($0 - 1) == .word && !isWord($0 - 1, "row") && !isWord($0 - 1, "values") && !isWord($0 + 1, "select") } ?? false
        let isItem = ([.comma, .leftParen].contains(kind(index - 1)) || isWord(index - 1, "select")) && !isWord(last + 1, "is") && kind(last + 1) != .symbol
        return (last > name && isItem && !isOfCall ? fields : record.sql, last)
    }

    private static let wordsBehindRelations = [
        "where", "group", "order", "limit", "offset", "having", "join", "left", "right", "full", "inner", "cross", "natural", "on", "using", "union", "except",
        "intersect", "returning", "into", "window",
    ]

    private func relation(_ query: String, at index: Int) -> (sql: String, last: Int)? {
        guard kind(index + 1) != .dot, kind(index - 1) == .comma || ["from", "join", "using"].contains(where: { isWord(index - 1, $0) }) else { return nil }
        let hasAlias = index + 1 < places.upperBound && text.token(at: index + 1).isName && !Self.wordsBehindRelations.contains { isWord(index + 1, $0) }
        return ("(\(query))" + (hasAlias ? "" : " AS " + text.string(text.tokens[index])), index)
    }

    private static let wordsBeforeNames = [
        "into", "update", "join", "table", "as", "column", "constraint", "view", "schema", "exists", "only", "type", "index", "sequence",
    ]

    /// For statements without a tree, such as CREATE TABLE AS. Not where a relation, a column to be written, an alias, a function or its argument is named.
    private func isValue(_ index: Int) -> Bool {
        let next = text.token(at: index + 1)
        guard index >= afterColumns, conflict?.contains(index) != true, next.kind != .leftParen, next.kind != .assign, !text.isSymbol(next, "=>") else { return false }
        if Self.wordsBeforeNames.contains(where: { isWord(index - 1, $0) }) { return false }
        if isWord(index - 1, "from"), !isWord(index - 2, "distinct") {
            return enclosingBracket(index).map { open in ["extract", "substring", "trim", "overlay"].contains { isWord(open - 1, $0) } } ?? false
        }
        if isWord(index - 2, "extract") { return false }
        // SET column = value
        return !(isUpdate && text.isSymbol(next, "=") && (isWord(index - 1, "set") || kind(index - 1) == .comma))
    }

    private func kind(_ index: Int) -> Token.Kind { places.contains(index) ? text.tokens[index].kind : .end }
    private func isWord(_ index: Int, _ word: String) -> Bool { places.contains(index) && text.isWord(text.tokens[index], word) }

    private func enclosingBracket(_ index: Int) -> Int? {
        var depth = 0
        return (places.lowerBound..<index).last { place in
            depth += kind(place) == .rightParen ? 1 : kind(place) == .leftParen ? -1 : 0
            return depth < 0
        }
    }
}
