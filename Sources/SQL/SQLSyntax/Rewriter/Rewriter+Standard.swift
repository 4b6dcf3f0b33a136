// Calls that PostgreSQL writes and DuckDB has with another grammar:
//
//   FROM unnest(a, b) t(x, y)               -> (SELECT unnest(a), unnest(b)) t(x, y)
//   … WITH ORDINALITY t(x, y, n)             -> (SELECT unnest(a), unnest(b), unnest(range(1, …))) t(x, y, n)
//   FROM string_to_table(s, ',') t          -> unnest(string_to_array(s, ',')) t(t)
//   FROM (VALUES (1, 2)) v                  -> … v(column1, column2)
//   substring(s SIMILAR p ESCAPE e)         -> substring(s, p, e)
internal import Base

extension Rewriter {
    /// Rules for a function's name before a bracket; the call begins at `first`, at the name or at its schema.
    mutating func rewriteStandardCall(from first: Int, nameAt name: Int) -> Bool {
        guard kind(name) == .word else { return false }
        let word = text.lowered(token(at: name))
        if let list = EngineWords.sets[word] { return rewriteSet(list, word, from: first, nameAt: name) }
        if word == "substring" { splitSimilar(name + 1) }
        if word.hasPrefix("json"), isItemOfFrom(first), rewriteRecords(from: first, nameAt: name) { return true }
        return word == "unnest" && rewriteUnnest(from: first, nameAt: name)
    }

    /// substring(s SIMILAR p ESCAPE e) -> substring(s, p, e)
    private mutating func splitSimilar(_ open: Int) {
        let words = (open..<afterBracket(open)).filter { isWord($0, "similar") || isWord($0, "escape") }
        guard words.count == 2, isWord(words[0], "similar"), isWord(words[1], "escape") else { return }
        for word in words { swaps[word] = "," }
    }

    /// Puts `opening` in the place of the call's name and bracket, and `close` before the token `end`.
    mutating func open(from first: Int, nameAt name: Int, _ opening: String, close: String?, at end: Int) -> Bool {
        if let close { closeWith(close, at: end) }
        replace(first, name + 2, with: opening)
        selectLists.append(false)
        return true
    }

    /// What is put in at one place comes from the inside out.
    mutating func closeWith(_ text: String, at end: Int) {
        pending.insert((end, text), at: pending.firstIndex { $0.index < end } ?? pending.count)
    }

    /// The commas between the arguments of the bracket at `open`.
    func commas(_ open: Int) -> [Int] {
        var depth = 0
        var found: [Int] = []
        for index in open..<afterBracket(open) {
            switch kind(index) {
            case .leftParen, .leftBracket, .leftBrace: depth += 1
            case .rightParen, .rightBracket, .rightBrace: depth -= 1
            case .comma where depth == 1: found.append(index)
            default: break
            }
        }
        return found
    }

    func isItemOfFrom(_ first: Int) -> Bool {
        if isWord(first - 1, "from") || isWord(first - 1, "join") || isWord(first - 1, "lateral") { return true }
        return kind(first - 1) == .comma && !selectLists[selectLists.count - 1]
    }

    // MARK: Functions of several rows

    private mutating func rewriteSet(_ list: String, _ word: String, from first: Int, nameAt name: Int) -> Bool {
        let end = afterBracket(name + 1)
        guard isItemOfFrom(first) else {
            let alias = isItemStart(first) && isItemEnd(end) ? " AS \(word)" : ""
            return open(from: first, nameAt: name, "unnest(\(list)(", close: ")" + alias, at: end)
        }
        let isCounted = isWord(end, "with") && isWord(end + 1, "ordinality")
        var alias = isCounted ? end + 2 : end
        if isWord(alias, "as") { alias += 1 }
        let aliasToken = token(at: alias)
        let isNamed = aliasToken.kind == .quotedWord || aliasToken.kind == .word && !Rewriter.afterFunction.contains(text.lowered(aliasToken))
        let counted = isCounted ? ", ordinality" : ""
        if !isNamed {
            let column = word == "pg_partition_ancestors" ? "relid" : word
            closeWith(" AS \(word)(\(column)\(counted))", at: isCounted ? end + 2 : end)
        } else if kind(alias + 1) != .leftParen {
            closeWith("(\(text.string(aliasToken))\(counted))", at: alias + 1)
        }
        return open(from: first, nameAt: name, "unnest(\(list)(", close: ")", at: end)
    }

    private mutating func rewriteUnnest(from first: Int, nameAt name: Int) -> Bool {
        guard isItemOfFrom(first) else { return false }
        let commas = commas(name + 1)
        guard !commas.isEmpty else { return false }
        for comma in commas { swaps[comma] = "), unnest(" }
        let end = afterBracket(name + 1)
        guard isWord(end, "with"), isWord(end + 1, "ordinality") else { return open(from: first, nameAt: name, "(SELECT unnest(", close: ")", at: end) }
        // Rows are numbered by the longest array.
        let arrays = zip([name + 1] + commas, commas + [end - 1]).map { open, close in
            "coalesce(len(\(text.string(text.span(open + 1, close)))), 0)"
        }
        swaps[end] = ""
        swaps[end + 1] = ""
        let isNamed = isWord(end + 2, "as") || token(at: end + 2).isName && !Rewriter.afterFunction.contains(text.lowered(token(at: end + 2)))
        if !isNamed { closeWith(" AS unnest", at: end + 2) }
        return open(from: first, nameAt: name, "(SELECT unnest(", close: ", unnest(range(1, greatest(\(arrays.joined(separator: ", "))) + 1)) AS ordinality)", at: end)
    }

    // MARK: VALUES

    /// (VALUES …) alias, as an item of FROM: its columns are column1 and so on.
    mutating func nameValues() {
        guard isWord(index + 1, "values"), kind(index + 2) == .leftParen, isItemOfFrom(index) else { return }
        var alias = afterBracket(index)
        if isWord(alias, "as") { alias += 1 }
        let name = token(at: alias)
        guard name.kind == .quotedWord || name.kind == .word && !Rewriter.afterFunction.contains(text.lowered(name)), kind(alias + 1) != .leftParen else { return }
        let columns = (0...commas(index + 2).count).map { "column\($0 + 1)" }
        closeWith("(\(columns.joined(separator: ", ")))", at: alias + 1)
    }
}
