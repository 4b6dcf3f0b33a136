internal import Base

extension Parser {
    /// name (column type, …, PRIMARY KEY (column, …)) [FROM KIND (…)] [FORMAT format] [WITH (…)]. After LOOKUP TABLE.
    mutating func createLookup(_ orReplace: Bool) throws(LeibrixError) -> CreateLookup {
        let exists = try ifNotExists()
        let name = try objectName("a lookup table")
        var columns: [CreateSource.Column] = []
        var key: [Identifier] = []
        try expect(.leftParen, "(")
        repeat {
            let at = position
            let isSecond = !key.isEmpty
            if accept("primary", "key") {
                try expect(.leftParen, "(")
                repeat { key.append(try identifier("a column")) } while accept(.comma)
                try expect(.rightParen, ")")
                if isSecond { throw Self.secondKey(at) }
                continue
            }
            let column = try identifier("a column")
            columns.append(CreateSource.Column(name: column, type: try typeName()))
            if accept("primary", "key") {
                if isSecond { throw Self.secondKey(at) }
                key = [column]
            } else if isAt("not", "null") || isAt("default") || isAt("unique") || isAt("check") || isAt("references") {
                throw refusal(of: "a constraint on a lookup table's column", "Its rows are somebody else's: PRIMARY KEY says what they are asked by.", at: position)
            }
        } while accept(.comma)
        guard accept(.rightParen) else { throw unexpected(wanted: "\",\" or \")\"") }
        let connector = accept("from") ? try connectorClause() : nil
        let format = accept("format") ? try identifier("a format") : nil
        let options = accept("with") ? try options() : []
        try expectEnd()
        return CreateLookup(
            name: name, orReplace: orReplace, ifNotExists: exists, columns: columns, key: key, connector: connector, format: format, options: options)
    }

    private static func secondKey(_ position: Int) -> LeibrixError {
        LeibrixError(.syntax, "a lookup table has one primary key", hint: "PRIMARY KEY (a, b) is one of two columns.", position: position)
    }
}
