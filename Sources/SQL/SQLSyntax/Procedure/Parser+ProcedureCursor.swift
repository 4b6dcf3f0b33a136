internal import Base

/// Cursors of PL/pgSQL.
extension Parser {
    /// [[NO] SCROLL] CURSOR [(name type, …)] FOR query
    mutating func boundCursor() throws(LeibrixError) -> ProcedureCursor {
        let isScroll = scroll()
        try expect("cursor")
        var arguments: [ProcedureBlock.Variable] = []
        if accept(.leftParen) {
            repeat { arguments.append(.init(name: try identifier("an argument"), kind: .value(type: try variableType(), initial: nil))) } while accept(.comma)
            try expect(.rightParen, ")")
        }
        _ = try expectOne(of: ["for", "is"])
        return ProcedureCursor(arguments: arguments, isScroll: isScroll, query: try expression(crossingCommas: true, "a query"))
    }

    /// OPEN, FETCH, MOVE or CLOSE; nil at any other statement.
    mutating func cursorStep() throws(LeibrixError) -> ProcedureStep? {
        if accept("close") { return .close(try cursorVariable()) }
        if accept("open") {
            let name = try cursorVariable()
            let isScroll = scroll()
            return accept("for") ? .open(name, try procedureRows(), isScroll: isScroll) : .openBound(name, try cursorArguments())
        }
        let isMove = accept("move")
        guard isMove || accept("fetch") else { return nil }
        var direction = ""
        var count: Range<Int>?
        if token(after: 1).kind != .semicolon, !text.isWord(token(after: 1), "into") {
            direction = ["next", "prior", "first", "last", "absolute", "relative", "forward", "backward"].first { accept($0) } ?? ""
            if accept("all") {
                direction += " all"
            } else if !isAt("from"), !isAt("in") {
                count = try expression(until: ["from", "in"], "a number")
            }
            _ = try expectOne(of: ["from", "in"])
        }
        let name = try cursorVariable()
        if !isMove { try expect("into") }
        return .fetch(name, direction: direction, count: count, into: isMove ? nil : try targets())
    }

    /// ([name :=] value, …); none without a bracket.
    mutating func cursorArguments() throws(LeibrixError) -> [ProcedureCursor.Argument] {
        guard accept(.leftParen) else { return [] }
        var arguments: [ProcedureCursor.Argument] = []
        repeat {
            let name = token(after: 1).kind == .assign ? try identifier("an argument").name : nil
            if name != nil { advance() }
            arguments.append(.init(name: name, value: try expression()))
        } while accept(.comma)
        try expect(.rightParen, ")")
        return arguments
    }

    private mutating func cursorVariable() throws(LeibrixError) -> Identifier {
        let start = position
        return Identifier(try target().names[0], position: start)
    }

    private mutating func scroll() -> Bool { !accept("no", "scroll") && accept("scroll") }
}
