internal import Base

/// CREATE, ALTER and DROP TRIGGER.
extension Parser {
    /// After CREATE [OR REPLACE] TRIGGER.
    mutating func createTrigger(orReplace: Bool) throws(LeibrixError) -> CreateTrigger {
        let name = try identifier("a trigger")
        let timing = accept("instead", "of") ? "INSTEAD OF" : try expectOne(of: ["before", "after"]).uppercased()
        var events: [String] = []
        var columns: [Identifier] = []
        repeat {
            events.append(try expectOne(of: ["insert", "update", "delete", "truncate"]).uppercased())
            if events.last == "UPDATE", accept("of") { repeat { columns.append(try identifier("a column")) } while accept(.comma) }
        } while accept("or")
        try expect("on")
        let table = try objectName("a table")
        var transitions: [String: String] = [:]
        if accept("referencing") {
            repeat {
                let side = try expectOne(of: ["old", "new"])
                try expect("table")
                _ = accept("as")
                transitions[side] = try identifier("a table").name
            } while isAt("old") || isAt("new")
        }
        var isOfRows = false
        if accept("for") {
            _ = accept("each")
            isOfRows = try expectOne(of: ["row", "statement"]) == "row"
        }
        let condition = accept("when") ? try balanced() : nil
        try expect("execute")
        _ = try expectOne(of: ["function", "procedure"])
        let function = try objectName("a function")
        try expect(.leftParen, "(")
        var arguments: [String] = []
        while token.kind != .rightParen {
            guard !isAtEnd else { throw unexpected(wanted: "\")\"") }
            arguments.append(text.stringValue(token) ?? text.string(token))
            advance()
            _ = accept(.comma)
        }
        advance()
        try expectEnd()
        return CreateTrigger(
            name: name, orReplace: orReplace, timing: timing, events: events, columns: columns, table: table, transitions: transitions, isOfRows: isOfRows,
            condition: condition, function: function, arguments: arguments)
    }

    /// After ALTER TRIGGER.
    mutating func renameTrigger() throws(LeibrixError) -> TableStatement {
        let name = try identifier("a trigger")
        try expect("on")
        let table = try objectName("a table")
        try expect("rename")
        try expect("to")
        let new = try identifier("the trigger")
        try expectEnd()
        return .renameTrigger(name, on: table, to: new)
    }

    /// After DROP TRIGGER.
    mutating func dropTrigger() throws(LeibrixError) -> TableStatement {
        let exists = try ifExists()
        let name = try identifier("a trigger")
        try expect("on")
        let table = try objectName("a table")
        _ = cascade()
        try expectEnd()
        return .dropTrigger(name, on: table, ifExists: exists)
    }
}
