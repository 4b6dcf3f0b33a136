internal import Base

extension Parser {
    private static let databaseWords = [
        "owner", "template", "encoding", "locale", "lc_collate", "lc_ctype", "tablespace", "allow_connections", "connection", "is_template", "strategy",
        "locale_provider", "icu_locale", "collation_version", "oid",
    ]

    /// name [WITH] [option [=] value …]
    mutating func createDatabase() throws(LeibrixError) -> AdministrationStatement {
        let name = try identifier("a database")
        _ = accept("with")
        var options: [StatementOption] = []
        while !isAtEnd, token.kind != .semicolon {
            let at = position
            var word = try expectOne(of: Parser.databaseWords)
            if word == "connection" {
                try expect("limit")
                word = "connection_limit"
            }
            _ = acceptSymbol("=")
            guard !options.contains(where: { $0.name.name == word }) else {
                throw LeibrixError(.syntax, "conflicting or redundant options", hint: "Give each once.", position: at)
            }
            let value: OptionValue = accept("default") ? .null : try optionValue()
            options.append(StatementOption(name: Identifier(word, position: at), value: value, position: at))
        }
        try expectEnd()
        return .createDatabase(name, options: options)
    }

    /// [IF EXISTS] name [[WITH] (FORCE)]
    mutating func dropDatabase() throws(LeibrixError) -> AdministrationStatement {
        let exists = try ifExists()
        let name = try identifier("a database")
        let hasWith = accept("with")
        var isForced = false
        if hasWith || token.kind == .leftParen {
            try expect(.leftParen, "(")
            repeat { try expect("force") } while accept(.comma)
            try expect(.rightParen, ")")
            isForced = true
        }
        try expectEnd()
        return .dropDatabase(name, ifExists: exists, isForced: isForced)
    }
}
