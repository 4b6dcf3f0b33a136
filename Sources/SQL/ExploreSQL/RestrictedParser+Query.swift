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
        try expect(word: "select")
        _ = accept(words: "distinct")
        repeat {
            if !accept(symbol: "*") { try item() }
            try alias()
        } while accept(.comma)
        try expect(word: "from")
        if accept(.leftParen) {
            try query()
            try expect(.rightParen)
        } else {
            _ = try relation()
        }
        try alias()
        while accept(words: "left", "join") { try join() }
        if accept(words: "where") { try expression() }
        if accept(words: "group", "by") { try expressions() }
        if accept(words: "having") { try expression() }
        if accept(words: "order", "by") { try sortKeys() }
        if accept(words: "limit") {
            wantsNoRows = depth == 1 && text.string(current) == "0"
            try expect(.integer)
        }
        depth -= 1
    }

    private mutating func item() throws(LeibrixError) {
        let start = current.start
        try expression()
        guard columns.last?.range == start..<text.token(at: place - 1).end else { return }
        columns[columns.count - 1].isPlain = true
    }

    private mutating func alias() throws(LeibrixError) {
        if accept(words: "as") { try expect(.quotedWord) }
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
