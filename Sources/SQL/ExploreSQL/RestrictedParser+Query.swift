//   query:    SELECT [DISTINCT] items FROM source {LEFT JOIN relation ON column = column {AND column = column}}
//             [WHERE …] [GROUP BY …] [HAVING …] [ORDER BY …] [LIMIT n]
//   source:   relation | (query) AS "alias"
//   relation: "schema"."name" [AS "alias"]
internal import Base
internal import SQLSyntax

extension RestrictedParser {
    mutating func query() throws(LeibrixError) {
        try descend()
        try expect(word: "select")
        _ = accept(words: "distinct")
        repeat {
            if !accept(symbol: "*") { try expression() }
            try alias()
        } while accept(.comma)
        try expect(word: "from")
        if accept(.leftParen) {
            try query()
            try expect(.rightParen)
            try alias()
        } else {
            try relation()
        }
        while accept(words: "left", "join") { try join() }
        if accept(words: "where") { try expression() }
        if accept(words: "group", "by") { try expressions() }
        if accept(words: "having") { try expression() }
        if accept(words: "order", "by") { try sortKeys() }
        if accept(words: "limit") { try expect(.integer) }
        depth -= 1
    }

    private mutating func alias() throws(LeibrixError) {
        if accept(words: "as") { try expect(.quotedWord) }
    }

    private mutating func join() throws(LeibrixError) {
        joins += 1
        guard joins <= Allowed.joinsMax else {
            throw refusal("more than \(Allowed.joinsMax) joins are not allowed", at: current)
        }
        try relation()
        try expect(word: "on")
        repeat {
            try column()
            guard accept(symbol: "=") else { throw unexpected(current) }
            try column()
        } while accept(words: "and")
    }

    private mutating func relation() throws(LeibrixError) {
        let (first, last) = (current, text.token(at: place + 2))
        try expect(.quotedWord)
        try expect(.dot)
        try expect(.quotedWord)
        let relation = RelationName(schema: text.name(first) ?? "", name: text.name(last) ?? "")
        guard case .query(let allowed) = mode, allowed.contains(relation) else {
            throw refusal("\(relation.sql.prefix(200)) is not one of its relations", at: first)
        }
        try alias()
    }
}
