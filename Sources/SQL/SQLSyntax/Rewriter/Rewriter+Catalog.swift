// What queries over pg_catalog write and DuckDB lacks or reads otherwise:
//
//   x = ANY(t.column)                -> lbx_any_equal(x, t.column): DuckDB has no subquery in an outer join's condition
//   FROM generate_series(…) s        -> … s(s): in PostgreSQL the alias of such a function names its column too
//   '{a,"b c"}'::text[]              -> ['a', 'b c']::text[]
//   SELECT f.x FROM f(…)             -> … FROM f(…) AS f
//   json_agg(…)                      -> json_group_array(…), and others that have another name
//   typname[0]                       -> typname[1]
//   xmin, tableoid                   -> numbers: hidden columns, which relations here do not have
//   CAST(x AS pg_catalog.text)       -> CAST(x AS text)
//   x::oid                           -> x::object_number, which is our type oid: DuckDB's is a BIGINT
internal import Base

extension Rewriter {
    static let afterFunction: Set<String> = [
        "as", "where", "join", "left", "right", "inner", "cross", "full", "on", "order", "group", "limit", "union", "natural", "with",
        "tablesample", "window", "having", "except", "intersect", "offset", "fetch", "for", "using", "lateral", "positional", "asof",
        "semi", "anti", "qualify", "returning",
    ]
    private static let beforeOperand: Set<String> = ["where", "and", "or", "not", "on", "when", "select", "then", "else", "having", "case"]

    /// Rules for a word that no dot stands before. True if something was replaced.
    mutating func rewriteCatalogWord(_ token: Token) -> Bool {
        if rewriteMembership() || rewriteHiddenColumn() || rewriteFirstLetter() || rewriteTypeSchema() { return true }
        guard kind(index + 1) == .leftParen else { return false }
        if rewriteStandardCall(from: index, nameAt: index) { return true }
        nameFunctionColumn(nameAt: index)
        nameFunction(from: index, nameAt: index)
        return rename(from: index, nameAt: index)
    }

    /// The same for a function behind pg_catalog's name, which begins at the token `first`.
    mutating func rewriteCatalogFunction(from first: Int, nameAt name: Int) -> Bool {
        if rewriteStandardCall(from: first, nameAt: name) { return true }
        nameFunctionColumn(nameAt: name)
        nameFunction(from: first, nameAt: name)
        return rename(from: first, nameAt: name)
    }

    private mutating func rename(from first: Int, nameAt name: Int) -> Bool {
        guard kind(name) == .word, let other = EngineWords.renamed[text.lowered(token(at: name))] else { return false }
        replace(first, name + 1, with: other)
        return true
    }

    // MARK: x = ANY(column)

    private mutating func rewriteMembership() -> Bool {
        let operandEnd = endOfName(index)
        guard text.isSymbol(token(at: operandEnd), "="), isWord(operandEnd + 1, "any"), kind(operandEnd + 2) == .leftParen,
            isOperandStart(index), token(at: operandEnd + 3).isName
        else { return false }
        let close = endOfName(operandEnd + 3)
        guard kind(close) == .rightParen, !isWord(operandEnd + 3, "select") else { return false }
        let operand = text.string(text.span(index, operandEnd))
        let column = text.string(text.span(operandEnd + 3, close))
        replace(index, close + 1, with: "lbx_any_equal(\(operand), \(column))")
        return true
    }

    /// After name.name…
    private func endOfName(_ first: Int) -> Int {
        var end = first + 1
        while kind(end) == .dot, token(at: end + 1).isName { end += 2 }
        return end
    }

    /// Whether nothing before the token takes it as its own operand.
    private func isOperandStart(_ index: Int) -> Bool {
        switch kind(index - 1) {
        case .leftParen, .comma: true
        case .word: Rewriter.beforeOperand.contains(text.lowered(token(at: index - 1)))
        default: false
        }
    }

    // MARK: AS pg_catalog.type

    private mutating func rewriteTypeSchema() -> Bool {
        guard isWord(index, "as") else { return false }
        let isQualified =
            token(at: index + 1).isName && kind(index + 2) == .dot && token(at: index + 3).isName && (isWord(index + 1, "pg_catalog") || isInCast(index))
        let type = index + (isQualified ? 3 : 1)
        if isName(token(at: type), "oid"), kind(type + 1) == .rightParen || kind(type + 1) == .leftBracket, isInCast(index) {
            replace(index + 1, type + 1, with: EngineWords.oidType)
            return true
        }
        if let other = typeWithLength(type), isInCast(index) {
            replace(index + 1, other.end, with: other.name)
            return true
        }
        return isQualified && rewriteTypeName(qualifiedAt: index + 1)
    }

    /// Whether the bracket around the token is that of CAST( or TRY_CAST(.
    private func isInCast(_ index: Int) -> Bool {
        enclosingBracket(index).map { isWord($0 - 1, "cast") || isWord($0 - 1, "try_cast") } ?? false
    }

    // MARK: xmin, tableoid

    /// The relation of pg_catalog that an item of FROM is, by its name or alias; without one the first behind the place.
    private func describingRelation(_ wanted: String?) -> String? {
        for place in (wanted == nil ? index : 0)..<text.tokens.count where isWord(place, "from") || isWord(place, "join") || kind(place) == .comma {
            let name = isWord(place + 1, "pg_catalog") && kind(place + 2) == .dot ? place + 3 : place + 1
            guard let relation = text.name(token(at: name)), relation.hasPrefix("pg_"), kind(name + 1) != .dot, kind(name + 1) != .leftParen else { continue }
            let alias = text.name(token(at: isWord(name + 1, "as") ? name + 2 : name + 1))
            if wanted == nil || wanted == relation || wanted == alias { return relation }
        }
        return nil
    }

    private static let hidden = ["xmin": "(1::xid)", "tableoid": "(0::\(EngineWords.oidType))"]

    private mutating func rewriteHiddenColumn() -> Bool {
        let end = endOfName(index)
        let name = text.lowered(token(at: end - 1))
        guard var value = Rewriter.hidden[name], kind(end) != .leftParen, end - index <= 3, !isWord(index - 1, "as"), namesCatalog else {
            return false
        }
        // pg_dump finds objects by the relation that describes them.
        if name == "tableoid", let relation = describingRelation(end - index > 1 ? text.name(token(at: index)) : nil) {
            value = "CAST(CAST('pg_catalog.\(relation)' AS regclass) AS \(EngineWords.oidType))"
        }
        let alias = isItemStart(index) && isItemEnd(end) ? " AS \(name)" : ""
        replace(index, end, with: value + alias)
        return true
    }

    /// typname[0], which pg_dump asks for: letters of a name are counted from 0, those of the engine's texts from 1.
    private mutating func rewriteFirstLetter() -> Bool {
        let end = endOfName(index)
        guard kind(end) == .leftBracket, kind(end + 2) == .rightBracket, text.string(token(at: end + 1)) == "0",
            text.isWord(token(at: end - 1), "typname")
        else { return false }
        replace(end, end + 3, with: "[1]")
        return true
    }

    /// Whether a relation of pg_catalog is named: other relations may have columns of these names.
    private var namesCatalog: Bool {
        // Functions and types of the catalog may stand beside any table.
        text.tokens.indices.contains { place in
            kind(place) == .word && text.lowered(token(at: place)).hasPrefix("pg_") && kind(place + 1) != .dot
                && (kind(place + 1) != .leftParen || isWord(place - 1, "from"))
        }
    }

    // MARK: FROM f(…) alias

    /// Adds the column's name behind the alias, unless the text uses the function's name as its column's, as DuckDB has it.
    private mutating func nameFunctionColumn(nameAt name: Int) {
        guard !selectLists[selectLists.count - 1], kind(name) == .word else { return }
        let function = text.lowered(token(at: name))
        guard EngineWords.setFunctions.contains(function), !isWord(enclosingBracket(name).map { $0 - 1 } ?? -1, "cast") else { return }
        var alias = afterBracket(name + 1)
        if isWord(alias, "as") { alias += 1 }
        let aliasToken = token(at: alias)
        guard aliasToken.isName, kind(alias + 1) != .leftParen, !text.namesColumn(of: function) else { return }
        guard aliasToken.kind != .word || !Rewriter.afterFunction.contains(text.lowered(aliasToken)) else { return }
        pending.insert((alias + 1, "(\(text.string(aliasToken)))"), at: insertionPoint(alias + 1))
    }

    /// FROM f(…) is called f, where the text says so: f.column.
    private mutating func nameFunction(from first: Int, nameAt name: Int) {
        guard kind(name) == .word, isItemOfFrom(first) else { return }
        let end = afterBracket(name + 1)
        let next = token(at: end)
        guard !isWord(end, "as"), next.kind != .quotedWord, next.kind != .word || Rewriter.afterFunction.contains(text.lowered(next)) else { return }
        let word = text.lowered(token(at: name))
        let known = qualifiers ?? writtenQualifiers
        qualifiers = known
        if known.contains(word) { pending.insert((end, " AS \(word)"), at: insertionPoint(end)) }
    }

    private var writtenQualifiers: Set<String> {
        var names: Set<String> = []
        for (place, token) in text.tokens.enumerated() where token.kind == .word && kind(place + 1) == .dot && kind(place - 1) != .dot {
            names.insert(text.lowered(token))
        }
        return names
    }

    /// `pending` is emptied from its end, so what comes first in the text stands last.
    private func insertionPoint(_ index: Int) -> Int {
        pending.firstIndex { $0.index <= index } ?? pending.count
    }

    // MARK: '{…}'::type[]

    /// An array written as text, where an array type is asked for.
    mutating func rewriteArrayConstant(_ token: Token) -> Bool {
        guard text.bytes[token.start + 1] == 0x7B else { return false }
        // In brackets of its own as well: ('{1,2}')::int[].
        let cast = kind(index - 1) == .leftParen && kind(index + 1) == .rightParen ? index + 2 : index + 1
        guard kind(cast) == .cast || isWord(cast, "as"), token.end - token.start > 2, kind(endOfType(cast + 1)) == .leftBracket else { return false }
        guard let value = text.stringValue(token), let array = ArrayText.sql(value) else { return false }
        // int[] is an array of any dimensions there, and of one here.
        let depth = ArrayText.dimensions(value)
        var end = endOfType(cast + 1)
        var written = 0
        while kind(end) == .leftBracket {
            end = afterBracket(end)
            written += 1
        }
        if depth > written { pending.insert((end, String(repeating: "[]", count: depth - written)), at: insertionPoint(end)) }
        replace(index, index + 1, with: array)
        return true
    }

    /// '\\x0aff'::bytea: the engine writes each byte '\\x0a\\xff'.
    mutating func rewriteBytesConstant(_ token: Token) -> Bool {
        guard token.end - token.start >= 4, text.bytes[token.start + 1] == 0x5C, text.bytes[token.start + 2] == 0x78, kind(index + 1) == .cast,
            isWord(index + 2, "bytea"), kind(index + 3) != .leftBracket, let bytes = text.stringValue(token).flatMap(EngineWords.bytesConstant)
        else { return false }
        replace(index, index + 3, with: bytes)
        return true
    }

    /// A pattern with a backslash escapes with it, unless ESCAPE says otherwise.
    mutating func rewriteLikePattern(_ token: Token) -> Bool {
        // A pattern that goes on gets its escape from the dialect.
        guard kind(index + 1) != .cast, !text.isSymbol(self.token(at: index + 1), "||") else { return false }
        guard !isWord(index + 1, "escape"), let pattern = text.stringValue(token), pattern.unicodeScalars.contains("\\") else { return false }
        pending.append((index + 1, " ESCAPE '\\'"))
        return false
    }

    /// After a type's words, as in pg_catalog.int2 or character varying.
    private func endOfType(_ first: Int) -> Int {
        var end = first
        while token(at: end).isName || kind(end) == .dot { end += 1 }
        return end
    }
}

/// PostgreSQL's text of an array.
public enum ArrayText {
    /// As DuckDB's list of strings; nil when it is not well-formed. With too many dimensions, a call that fails.
    public static func sql(_ text: String) -> String? {
        var rest = Array(text.unicodeScalars)[...]
        do throws(LeibrixError) {
            guard let list = try list(&rest, depth: 1), rest.isEmpty else { return nil }
            return list
        } catch {
            return "error(\(sqlString("\(error.code.rawValue)/54000: \(error.message)\n\(error.hint ?? "")")))"
        }
    }

    /// By the braces at its start, and no more than a type may have.
    package static func dimensions(_ text: String) -> Int {
        let brace = UInt8(ascii: "{")
        let count = text.utf8.prefix { $0 == brace || $0 == UInt8(ascii: " ") }.count { $0 == brace }
        return min(count, SyntaxLimits.dimensionsMax)
    }

    static let tooDeep = LeibrixError(
        .limitExceeded, "number of array dimensions exceeds the maximum allowed (\(SyntaxLimits.dimensionsMax))",
        hint: "Use jsonb for deeply nested values.")

    private static func list(_ rest: inout ArraySlice<Unicode.Scalar>, depth: Int) throws(LeibrixError) -> String? {
        guard rest.popFirst() == "{" else { return nil }
        guard depth <= SyntaxLimits.dimensionsMax else { throw tooDeep }
        var items: [String] = []
        skipBlanks(&rest)
        if rest.first == "}" {
            rest.removeFirst()
            return "[]"
        }
        while true {
            skipBlanks(&rest)
            guard let item = rest.first == "{" ? try list(&rest, depth: depth + 1) : item(&rest) else { return nil }
            items.append(item)
            skipBlanks(&rest)
            switch rest.popFirst() {
            case ",": continue
            case "}": return "[\(items.joined(separator: ", "))]"
            default: return nil
            }
        }
    }

    private static func skipBlanks(_ rest: inout ArraySlice<Unicode.Scalar>) {
        while rest.first?.properties.isWhitespace == true { rest.removeFirst() }
    }

    private static func item(_ rest: inout ArraySlice<Unicode.Scalar>) -> String? {
        var value = String.UnicodeScalarView()
        let isQuoted = rest.first == "\""
        if isQuoted { rest.removeFirst() }
        while let scalar = rest.first, isQuoted ? scalar != "\"" : scalar != "," && scalar != "}" {
            rest.removeFirst()
            if scalar == "\\" {
                guard let escaped = rest.popFirst() else { return nil }
                value.append(escaped)
            } else {
                if !isQuoted, scalar == "{" || scalar == "\"" { return nil }
                value.append(scalar)
            }
        }
        if isQuoted { guard rest.popFirst() == "\"" else { return nil } }
        var plain = String(value)
        if !isQuoted {
            while plain.last?.isWhitespace == true { plain.removeLast() }
            if plain.isEmpty { return nil }
            if plain.lowercased() == "null" { return "NULL" }
        }
        return sqlString(plain)
    }
}
