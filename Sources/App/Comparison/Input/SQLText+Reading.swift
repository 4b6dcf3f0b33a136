// What a statement's tokens tell. No grammar is used, so that the syntax of any PostgreSQL release gets through.
internal import SQLSyntax

extension SQLText {
    /// The places of all tokens but the end.
    var places: Range<Int> { 0..<tokens.count - 1 }

    /// In lower case. Empty for what is no unquoted word, and for a column after its table's name.
    func word(at place: Int) -> String {
        token(at: place).kind == .word && token(at: place - 1).kind != .dot ? lowered(tokens[place]) : ""
    }

    /// The places outside of brackets, with those of the opening brackets.
    func topLevel(_ range: Range<Int>) -> [Int] {
        var found: [Int] = []
        var place: Int = range.lowerBound
        while place < range.upperBound {
            found.append(place)
            place = [.leftParen, .leftBracket].contains(tokens[place].kind) ? afterBracket(place) : place + 1
        }
        return found
    }

    /// What is between a bracket and its partner.
    func inside(_ open: Int) -> Range<Int> { (open + 1)..<max(open + 1, afterBracket(open) - 1) }

    /// The items of a list with commas.
    func items(_ range: Range<Int>) -> [Range<Int>] {
        let commas: [Int] = topLevel(range).filter { tokens[$0].kind == .comma }
        return zip([range.lowerBound] + commas.map { $0 + 1 }, commas + [range.upperBound]).map { $0..<$1 }
    }

    /// The first of these keywords outside of brackets.
    func find(_ words: Set<String>, in range: Range<Int>) -> Int? {
        topLevel(range).first { words.contains(word(at: $0)) && word(at: $0 - 1) != "as" }
    }

    var isQuery: Bool {
        let first: Int = tokens.firstIndex { $0.kind != .leftParen } ?? 0
        return ["select", "with", "values", "table"].contains(word(at: first))
    }

    /// Whether it changes or locks rows, also inside WITH, or is a SELECT INTO.
    var writes: Bool {
        places.contains { place in
            switch word(at: place) {
            case "into": word(at: place - 1) != "as"
            case "for": ["update", "share", "no", "key"].contains(word(at: place + 1))
            case "update", "delete":
                [.end, .leftParen, .rightParen].contains(token(at: place - 1).kind) && token(at: place + 1).isName
            default: false
            }
        }
    }

    /// The command of an INSERT, UPDATE or DELETE, and its table as it is written.
    var writeTarget: (command: String, table: String)? {
        guard ["insert", "update", "delete"].contains(word(at: 0)) else { return nil }
        var first: Int = word(at: 0) == "update" ? 1 : 2
        if word(at: first) == "only" { first += 1 }
        var last: Int = first
        while token(at: last + 1).kind == .dot { last += 2 }
        return token(at: last).isName ? (lowered(tokens[0]), string(span(first, last + 1))) : nil
    }

    /// The name that a CREATE TABLE or CREATE VIEW defines, without its schema.
    var createdRelation: String? {
        guard word(at: 0) == "create", var place = (1...4).first(where: { ["table", "view"].contains(word(at: $0)) })
        else { return nil }
        place += word(at: place + 1) == "if" ? 4 : 1
        while token(at: place + 1).kind == .dot { place += 2 }
        return name(token(at: place))
    }

    /// The text without its constants. Lists after IN and in arrays have one shape, whatever their lengths.
    var shape: String {
        var parts: [String] = []
        var lists: [Bool] = []
        for place in places {
            let token: Token = tokens[place]
            switch token.kind {
            case .leftParen, .leftBracket: lists.append(["in", "array"].contains(word(at: place - 1)))
            case .rightParen, .rightBracket: _ = lists.popLast()
            default: break
            }
            if !token.isLiteral && token.kind != .parameter || word(at: place - 1) == "by" {
                parts.append(token.kind == .word ? lowered(token) : string(token))
            } else if lists.last == true, parts.suffix(2) == ["?", ","] {
                parts.removeLast()
            } else {
                parts.append("?")
            }
        }
        return parts.joined(separator: " ")
    }
}
