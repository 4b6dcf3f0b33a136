// Queries that lock rows inside of other statements: UPDATE jobs … WHERE id IN (SELECT id … FOR UPDATE SKIP LOCKED). Rows are locked by whoever runs the
// query, so such a query becomes an item of WITH, which runs before the rest and gives its rows to it. PostgreSQL runs one that depends on nothing
// around it once, too.
extension SQLText {
    /// The statement with every locking query in brackets as an item of WITH; nil where there is none, or where each is one already.
    public func withLockingItems() -> String? {
        guard let found = nestedLocks(), !found.isEmpty else { return nil }
        let items = isWord(tokens[0], "with") ? withItems() : []
        var edits: [(range: Range<Int>, text: String)] = []
        var heads: [Int: [String]] = [:]
        for (number, group) in found.enumerated() {
            // One that is an item of WITH stays where it is.
            if items.contains(where: { $0.body == group }) { continue }
            let name = "lbx_locked\(number)"
            edits.append((tokens[group.lowerBound].end..<tokens[group.upperBound].start, "SELECT * FROM \(name)"))
            let item = "\(name) AS (\(string(tokens[group.lowerBound].end..<tokens[group.upperBound].start)))"
            // Before the item that needs it; before the main query otherwise.
            let place = items.firstIndex { $0.body.contains(group.lowerBound) } ?? items.count
            heads[place, default: []].append(item)
        }
        guard !edits.isEmpty else { return nil }
        for (place, texts) in heads {
            let list = texts.joined(separator: ", ")
            if items.isEmpty {
                edits.append((tokens[0].start..<tokens[0].start, "WITH \(list) "))
            } else if place < items.count {
                let start = tokens[items[place].name].start
                edits.append((start..<start, list + ", "))
            } else {
                let end = tokens[items[items.count - 1].body.upperBound].end
                edits.append((end..<end, ", " + list))
            }
        }
        return edited(edits)
    }

    private func edited(_ edits: [(range: Range<Int>, text: String)]) -> String {
        var result = ""
        var copied = 0
        for edit in edits.sorted(by: { $0.range.lowerBound < $1.range.lowerBound }) {
            result += string(copied..<edit.range.lowerBound) + edit.text
            copied = edit.range.upperBound
        }
        return result + string(copied..<bytes.count)
    }

    /// Whether FOR UPDATE or one of its kind begins at a token.
    func isLock(_ index: Int) -> Bool {
        guard isWord(tokens[index], "for"), index + 2 < tokens.count else { return false }
        let (next, second) = (tokens[index + 1], tokens[index + 2])
        return isWord(next, "update") || isWord(next, "share") || isWord(next, "no") && isWord(second, "key") || isWord(next, "key") && isWord(second, "share")
    }

    /// Brackets around locking queries, as places of tokens: `(` and `)`. nil for unbalanced ones.
    private func nestedLocks() -> [ClosedRange<Int>]? {
        var open: [(start: Int, isLocking: Bool)] = []
        var found: [ClosedRange<Int>] = []
        for (index, token) in tokens.enumerated() {
            switch token.kind {
            case .leftParen: open.append((index, false))
            case .rightParen:
                guard let group = open.popLast() else { return nil }
                guard group.isLocking else { continue }
                // A LATERAL query cannot run by itself, so the query around it takes its locks.
                if !isLateral(group.start) || open.isEmpty && isChange {
                    found.append(group.start...index)
                } else if !open.isEmpty {
                    open[open.count - 1].isLocking = true
                }
            case .word:
                guard let last = open.last, isLock(index) else { continue }
                open[open.count - 1].isLocking = isWord(tokens[last.start + 1], "select") || isWord(tokens[last.start + 1], "with")
            default: break
            }
        }
        return found
    }

    /// Whether the bracket at a token belongs to the FROM around it: it has a LATERAL query, or joins.
    private func isLateral(_ open: Int) -> Bool { open > 0 && isWord(tokens[open - 1], "lateral") || !opensQuery(open) }

    private func opensQuery(_ open: Int) -> Bool {
        isWord(token(at: open + 1), "select") || isWord(token(at: open + 1), "with")
    }

    /// Whether the main statement is INSERT, UPDATE, DELETE or MERGE.
    private var isChange: Bool {
        let main: Int = isWord(tokens[0], "with") ? (withItems().last?.body.upperBound ?? 0) + 1 : 0
        return ["insert", "update", "delete", "merge"].contains { isWord(token(at: main), $0) }
    }

    /// The tokens inside each LATERAL query among these that has a locking clause somewhere. Other subqueries are passed over.
    func lockingLaterals(in range: Range<Int>) -> [Range<Int>] {
        guard range.contains(where: { isWord(tokens[$0], "lateral") }) else { return [] }
        var found: [Range<Int>] = []
        var index: Int = range.lowerBound
        while index < range.upperBound {
            if tokens[index].kind == .leftParen, opensQuery(index), let end = closing(index) {
                if isLateral(index), (index..<end).contains(where: isLock) { found.append(index + 1..<end) }
                index = end
            }
            index += 1
        }
        return found
    }

    /// The items of a leading WITH: the token of each name, and the brackets around its query.
    private func withItems() -> [(name: Int, body: ClosedRange<Int>)] {
        var items: [(name: Int, body: ClosedRange<Int>)] = []
        var index = isWord(tokens[1], "recursive") ? 2 : 1
        while index < tokens.count {
            let name = index
            while index < tokens.count, !isWord(tokens[index], "as") { index += 1 }
            while index < tokens.count, tokens[index].kind != .leftParen { index += 1 }
            guard let end = closing(index) else { return items }
            items.append((name, index...end))
            guard end + 1 < tokens.count, tokens[end + 1].kind == .comma else { return items }
            index = end + 2
        }
        return items
    }

    private func closing(_ start: Int) -> Int? {
        var depth = 0
        for index in start..<tokens.count {
            if tokens[index].kind == .leftParen { depth += 1 }
            if tokens[index].kind == .rightParen { depth -= 1 }
            if depth == 0 { return index }
        }
        return nil
    }

    /// The names that FROM's items are known by, of the bytes behind FROM; nil where one has none.
    public func fromNames(_ range: Range<Int>) -> [String]? {
        let tokens = Array(tokens(in: range))
        var names: [String] = []
        var index = 0
        func at(_ place: Int, _ words: [String]) -> Bool { place < tokens.count && words.contains { isWord(tokens[place], $0) } }
        func skipBrackets() {
            var depth = 0
            repeat {
                if tokens[index].kind == .leftParen { depth += 1 }
                if tokens[index].kind == .rightParen { depth -= 1 }
                index += 1
            } while depth > 0 && index < tokens.count
        }
        while index < tokens.count {
            while at(index, ["lateral", "only"]) { index += 1 }
            guard index < tokens.count else { return nil }
            var name: String?
            while index < tokens.count, tokens[index].isName {
                name = self.name(tokens[index])
                index += 1
                guard index < tokens.count, tokens[index].kind == .dot else { break }
                index += 1
            }
            if index < tokens.count, tokens[index].kind == .leftParen { skipBrackets() }
            if at(index, ["as"]) { index += 1 }
            let ends = ["join", "inner", "left", "right", "full", "cross", "natural", "on", "using", "tablesample", "where"]
            if index < tokens.count, tokens[index].isName, !at(index, ends) {
                name = self.name(tokens[index])
                index += 1
            }
            guard let name else { return nil }
            names.append(name)
            // To the next item: a comma, or what stands behind JOIN.
            while index < tokens.count, tokens[index].kind != .comma, !at(index, ["join"]) {
                if tokens[index].kind == .leftParen { skipBrackets() } else { index += 1 }
            }
            index += 1
        }
        return names
    }
}
