internal import Base
internal import SQLSyntax

extension RestrictedParser {
    mutating func expression() throws(LeibrixError) {
        try descend()
        repeat {
            while accept(words: "not") || accept(symbol: "-") || accept(symbol: "+") {}
            try operand()
            while true {
                if try suffix() { continue }
                guard try division() else { break }
            }
        } while infixOperator()
        depth -= 1
    }

    /// In a measure, `/` and its divisor, which extends over what binds tighter: signs, casts and powers.
    private mutating func division() throws(LeibrixError) -> Bool {
        let slash = current.range
        guard isMeasure, accept(symbol: "/") else { return false }
        repeat {
            while accept(symbol: "-") || accept(symbol: "+") {}
            try operand()
            while accept(.cast) { try typeName() }
        } while accept(symbol: "^")
        divisions.append(Division(slash: slash, divisorEnd: text.token(at: place - 1).end))
        return true
    }

    mutating func expressions() throws(LeibrixError) {
        repeat { try expression() } while accept(.comma)
    }

    mutating func sortKeys() throws(LeibrixError) {
        repeat {
            if isInAggregate { try expression() } else { try term(.sortKey) }
            _ = accept(words: "asc") || accept(words: "desc")
            _ = accept(words: "nulls", "first") || accept(words: "nulls", "last")
        } while accept(.comma)
    }

    private mutating func infixOperator() -> Bool {
        if current.kind == .symbol { return Allowed.operators.contains(text.string(current)) && accept(.symbol) }
        for word in ["like", "ilike", "between"] {
            if accept(words: word) || accept(words: "not", word) { return true }
        }
        if accept(words: "and") || accept(words: "or") || accept(words: "at", "time", "zone") { return true }
        return accept(words: "is", "distinct", "from") || accept(words: "is", "not", "distinct", "from")
    }

    private mutating func suffix() throws(LeibrixError) -> Bool {
        if accept(.cast) {
            try typeName()
            return true
        }
        if accept(words: "in") || accept(words: "not", "in") {
            try expect(.leftParen)
            try expressions()
            try expect(.rightParen)
            return true
        }
        for word in ["null", "true", "false"] {
            if accept(words: "is", word) || accept(words: "is", "not", word) { return true }
        }
        return false
    }

    private mutating func operand() throws(LeibrixError) {
        if accept(.integer) || accept(.number) || accept(.string) { return }
        if accept(words: "null") || accept(words: "true") || accept(words: "false") { return }
        if accept(.leftParen) {
            try expression()
            try expect(.rightParen)
            // A struct's field.
            while !isMeasure && accept(.dot) { try expect(.quotedWord) }
        } else if accept(words: "case") {
            try caseBranches()
        } else if current.kind == .word, following.kind == .leftParen {
            try call()
        } else if current.kind == .word, following.kind == .string, Allowed.types.contains(text.lowered(current)) {
            place += 2
        } else {
            try column()
            // A map's key.
            if !isMeasure, accept(.leftBracket) {
                try expect(.string)
                try expect(.rightBracket)
            }
        }
    }

    private mutating func caseBranches() throws(LeibrixError) {
        if !text.isWord(current, "when") { try expression() }
        repeat {
            try expect(word: "when")
            try expression()
            try expect(word: "then")
            try expression()
        } while text.isWord(current, "when")
        if accept(words: "else") { try expression() }
        try expect(word: "end")
    }

    private mutating func typeName() throws(LeibrixError) {
        if accept(words: "double", "precision") { return }
        guard current.kind == .word, Allowed.types.contains(text.lowered(current)) else { throw unexpected(current) }
        place += 1
        guard accept(.leftParen) else { return }
        repeat { try expect(.integer) } while accept(.comma)
        try expect(.rightParen)
    }

    private mutating func call() throws(LeibrixError) {
        let (token, name) = (current, text.lowered(current))
        if Allowed.aggregates.contains(name) { return try aggregate() }
        place += 2
        switch name {
        case "cast":
            try expression()
            try expect(word: "as")
            try typeName()
        case "extract":
            try expect(.word)
            try expect(word: "from")
            try expression()
        case "row_number" where !isMeasure:
            try expect(.rightParen)
            try expect(word: "over")
            try expect(.leftParen)
        case _ where Allowed.functions.contains(name): try expressions()
        default: throw refusal("the function \(text.excerpt(token)) is not allowed", at: token)
        }
        try expect(.rightParen)
    }

    private mutating func aggregate() throws(LeibrixError) {
        guard !isInAggregate else { throw refusal("aggregates cannot be nested", at: current) }
        let start = place
        place += 2
        isInAggregate = true
        if !accept(symbol: "*") {
            _ = accept(words: "distinct")
            try expressions()
        }
        try expect(.rightParen)
        if accept(words: "within", "group") {
            try expect(.leftParen)
            try expect(word: "order")
            try expect(word: "by")
            try sortKeys()
            try expect(.rightParen)
        }
        if accept(words: "filter") {
            try expect(.leftParen)
            try expect(word: "where")
            try expression()
            try expect(.rightParen)
        }
        isInAggregate = false
        aggregates.append(start..<place)
    }

    /// In a measure, `order.customer.country`: the whole path is later replaced, so it may begin with a keyword.
    mutating func column() throws(LeibrixError) {
        let (first, start) = (current, place)
        if first.kind == .word, following.kind != .dot, Allowed.reserved.contains(text.lowered(first)) {
            throw unexpected(first)
        }
        var path: [String] = []
        repeat {
            guard current.kind == .quotedWord || isMeasure && current.kind == .word, let name = text.name(current)
            else { throw unexpected(current) }
            path.append(name)
            place += 1
        } while (isMeasure || path.count < 2) && accept(.dot)
        guard current.kind != .leftParen else {
            throw refusal("the function \(path.joined(separator: ".").prefix(100)) is not allowed", at: first)
        }
        guard isInAggregate || !isMeasure else {
            throw refusal("the column \(text.excerpt(first)) must be inside an aggregate", at: first)
        }
        let range: Range<Int> = first.start..<text.token(at: place - 1).end
        columns.append(ColumnReference(path: path, range: range, places: start..<place))
    }
}
