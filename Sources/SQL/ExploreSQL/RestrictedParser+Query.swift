//   query:    SELECT [DISTINCT] items FROM source {join}
//             [WHERE …] [GROUP BY …] [HAVING …] [ORDER BY …] [LIMIT n]
//   source:   relation [AS "alias"] | (query) [AS "alias"]
//   join:     LEFT JOIN relation AS "alias" ON column = column {AND column = column}, as the page has it
//   relation: "schema"."name"
internal import Base
internal import SQLSyntax

extension RestrictedParser {
    mutating func query() throws(LeibrixError) {
        try descend()
        queries += 1
        let (number, start) = (queries, place)
        try expect(word: "select")
        if accept(words: "distinct") { isDistinct = true }
        repeat {
            if accept(symbol: "*") { terms.append(Term(kind: .star, places: (place - 1)..<place)) } else { try item() }
            let name: String? = try alias()
            terms[terms.count - 1].alias = name
        } while accept(.comma)
        try expect(word: "from")
        if accept(.leftParen) {
            try query()
            try expect(.rightParen)
        } else {
            _ = try relation()
        }
        _ = try alias()
        while accept(words: "left", "join") { try join() }
        if accept(words: "where") { try expression() }
        if accept(words: "group", "by") {
            repeat { try term(.groupKey) } while accept(.comma)
        }
        if accept(words: "having") { try expression() }
        if accept(words: "order", "by") { try sortKeys() }
        if accept(words: "limit") {
            wantsNoRows = depth == 1 && text.string(current) == "0"
            try expect(.integer)
        }
        if number == queries { innermost = start..<place }
        depth -= 1
    }

    mutating func term(_ kind: Term.Kind) throws(LeibrixError) {
        let start: Int = place
        try expression()
        terms.append(Term(kind: kind, places: start..<place))
    }

    private mutating func item() throws(LeibrixError) {
        try term(.item)
        guard columns.last?.places == terms.last?.places else { return }
        columns[columns.count - 1].isPlain = true
    }

    private mutating func alias() throws(LeibrixError) -> String? {
        guard accept(words: "as") else { return nil }
        try expect(.quotedWord)
        return text.name(text.token(at: place - 1))
    }

    private mutating func join() throws(LeibrixError) {
        joins += 1
        guard joins <= Allowed.joinsMax else {
            throw refusal("more than \(Allowed.joinsMax) joins are not allowed", at: current)
        }
        let (first, columnsBefore) = (current, columns.count)
        let target = try relation()
        try expect(word: "as")
        let name = text.name(current) ?? ""
        try expect(.quotedWord)
        try expect(word: "on")
        repeat {
            try column()
            guard accept(symbol: "=") else { throw unexpected(current) }
            try column()
        } while accept(words: "and")
        let condition = columns[columnsBefore...].map { $0.path }
        guard case .query(let page) = mode, page.has(join: target, as: name, on: condition) else {
            throw refusal("this is not one of its joins", at: first)
        }
        relations[relations.count - 1].join = name
        for index in columnsBefore..<columns.count { columns[index].isPlain = true }
    }

    private mutating func relation() throws(LeibrixError) -> RelationName {
        let (first, last) = (current, text.token(at: place + 2))
        try expect(.quotedWord)
        try expect(.dot)
        try expect(.quotedWord)
        let relation = RelationName(schema: text.name(first) ?? "", name: text.name(last) ?? "")
        guard case .query(let page) = mode, page.all.contains(relation) else {
            throw refusal("\(relation.sql.prefix(200)) is not one of its relations", at: first)
        }
        let hasAlias = text.isWord(current, "as")
        relations.append(RelationUse(relation: relation, range: first.start..<last.end, hasAlias: hasAlias))
        return relation
    }
}
