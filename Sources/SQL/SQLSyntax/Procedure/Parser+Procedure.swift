public import Base

/// DO's text.
public struct DoStatement: Sendable, Hashable {
    /// What stands in the quotes.
    public var body: String
    public var block: ProcedureBlock
}

extension ProcedureBlock {
    /// The text of a block of PL/pgSQL, as it stands in the quotes of DO and CREATE FUNCTION.
    public init(_ body: String) throws(LeibrixError) {
        var parser = Parser(try SQLText(body))
        let conflictRule = try parser.procedureOptions()
        self = try parser.procedure()
        self.conflictRule = conflictRule
        _ = parser.accept(.semicolon)
        guard parser.isAtEnd else { throw parser.unexpected(wanted: "the end of the block") }
    }

    /// Statements of SQL, one after the other: the rows of the last are the answer.
    public init(statements body: String) throws(LeibrixError) {
        let text = try SQLText(body)
        var ranges: [Range<Int>] = []
        var first: Int?
        for token in text.tokens {
            if token.kind == .semicolon || token.kind == .end {
                if let start = first { ranges.append(start..<token.start) }
                first = nil
            } else if first == nil {
                first = token.start
            }
        }
        let steps = ranges.enumerated().map { place, range in place == ranges.count - 1 ? ProcedureStep.returnRows(.query(range)) : .sql(range, nil) }
        self.init(label: nil, variables: [], steps: steps, handlers: [])
    }
}

extension Parser {
    /// DO [LANGUAGE plpgsql] $$ … $$ [LANGUAGE plpgsql]
    mutating func doStatement() throws(LeibrixError) -> DoStatement {
        advance()
        try language()
        guard let body = text.stringValue(token) else { throw unexpected(wanted: "the text of the block in quotes") }
        advance()
        try language()
        try expectEnd()
        return DoStatement(body: body, block: try ProcedureBlock(body))
    }

    private mutating func language() throws(LeibrixError) {
        guard accept("language") else { return }
        let name = text.stringValue(token) ?? text.name(token) ?? ""
        guard name == "plpgsql" else {
            throw LeibrixError(.undefinedObject, "language \"\(name)\" does not exist", hint: "DO runs plpgsql.", position: position)
        }
        advance()
    }

    /// #variable_conflict, before the first block. Whether columns come before variables.
    fileprivate mutating func procedureOptions() throws(LeibrixError) -> ProcedureBlock.ConflictRule? {
        guard acceptSymbol("#") else { return nil }
        try expect("variable_conflict")
        return ProcedureBlock.ConflictRule(rawValue: try expectOne(of: ProcedureBlock.ConflictRule.allCases.map(\.rawValue)))
    }

    /// [<<label>>] [DECLARE …] BEGIN … [EXCEPTION …] END [label]
    fileprivate mutating func procedure(_ label: String? = nil) throws(LeibrixError) -> ProcedureBlock {
        var label = label
        if label == nil { label = try self.label() }
        var variables: [ProcedureBlock.Variable] = []
        if isAt("declare") {
            while !isAt("begin") {
                if accept("declare") { continue }
                let variable = try variable()
                guard !variables.contains(where: { $0.name.name == variable.name.name }) else {
                    throw LeibrixError(
                        .syntax, "duplicate declaration at or near \"\(variable.name.name)\"", hint: "Choose another name.", position: variable.name.position)
                }
                variables.append(variable)
                try expect(.semicolon, ";")
            }
        }
        try expect("begin")
        var block = ProcedureBlock(label: label, variables: variables, steps: try steps(until: ["exception", "end"]), handlers: [])
        if accept("exception") {
            while accept("when") {
                var conditions: [String] = []
                repeat {
                    if accept("sqlstate"), let state = text.stringValue(token) { conditions.append(state) } else { conditions.append(text.lowered(token)) }
                    advance()
                } while accept("or")
                try expect("then")
                block.handlers.append(.init(conditions: conditions, steps: try steps(until: ["when", "end"])))
            }
        }
        try expect("end")
        if token.isName { advance() }
        return block
    }

    /// <<name>>
    private mutating func label() throws(LeibrixError) -> String? {
        guard acceptSymbol("<<") else { return nil }
        let name = try identifier("a label").name
        guard acceptSymbol(">>") else { throw unexpected(wanted: "\">>\"") }
        return name
    }

    /// name [CONSTANT] type [NOT NULL] [:= value], an alias or a cursor.
    private mutating func variable() throws(LeibrixError) -> ProcedureBlock.Variable {
        let name = try identifier("a variable")
        if accept("alias", "for") { return .init(name: name, kind: .alias(try target())) }
        if isAt("cursor") || isAt("scroll") || isAt("no", "scroll") { return .init(name: name, kind: .cursor(try boundCursor())) }
        let isConstant = accept("constant")
        let type = try variableType()
        let collation: String? = accept("collate") ? try objectName("a collation").last.name : nil
        let isNotNull = accept("not", "null")
        let hasValue = acceptAssignment() || accept("default")
        guard hasValue || !isNotNull else {
            throw LeibrixError(
                .syntax, "variable \"\(name.name)\" must have a default value, since it's declared NOT NULL", hint: "Add := and a value.", position: name.position,
                sqlState: "22004")
        }
        let initial: Range<Int>? = hasValue ? try expression(crossingCommas: true) : nil
        return .init(
            name: name, kind: .value(type: type, initial: initial), isConstant: isConstant, isNotNull: isNotNull,
            collation: collation)
    }

    /// A type, or a name with %TYPE or %ROWTYPE behind it.
    mutating func variableType() throws(LeibrixError) -> String {
        let start = token.start
        if !accept(.parameter) { _ = try typeName() }
        if acceptSymbol("%") { _ = try expectOne(of: ["type", "rowtype"]) }
        return text.string(start..<text.token(at: index - 1).end)
    }

    mutating func acceptAssignment() -> Bool { accept(.assign) || acceptSymbol("=") }

    /// name.field[subscript]
    mutating func target() throws(LeibrixError) -> ProcedureTarget {
        var target = ProcedureTarget([token.kind == .parameter ? text.string(token) : try identifier("a variable").name])
        if target.names[0] == text.string(token), token.kind == .parameter { advance() }
        while accept(.dot) { target.names.append(try identifier("a field").name) }
        while accept(.leftBracket) {
            target.subscripts.append(try expression())
            try expect(.rightBracket, "]")
        }
        return target
    }

    mutating func targets() throws(LeibrixError) -> [ProcedureTarget] {
        var targets: [ProcedureTarget] = []
        repeat { targets.append(try target()) } while accept(.comma)
        return targets
    }

    private mutating func steps(until stops: [String]) throws(LeibrixError) -> [ProcedureStep] {
        guard blockDepth < SyntaxLimits.blockDepthMax else {
            throw LeibrixError(
                .limitExceeded, "blocks are nested more than \(SyntaxLimits.blockDepthMax) deep",
                hint: "Use ELSIF, or move inner blocks into functions.", sqlState: "54001")
        }
        blockDepth += 1
        defer { blockDepth -= 1 }
        var steps: [ProcedureStep] = []
        while !stops.contains(where: { isAt($0) }) {
            guard !isAtEnd else { throw unexpected(wanted: stops[stops.count - 1].uppercased()) }
            steps.append(try step())
        }
        return steps
    }

    private mutating func step() throws(LeibrixError) -> ProcedureStep {
        let label = try label()
        if isAt("begin") || isAt("declare") { return try closed(.block(try procedure(label))) }
        if ["loop", "while", "for", "foreach"].contains(where: { isAt($0) }) { return try closed(try loop(label)) }
        if accept("if") { return try closed(try branches()) }
        if accept("case") { return try closed(try cases()) }
        var reader = self
        let isKeyword = ["return", "perform", "select", "assert", "execute"].contains { isAt($0) } && token(after: 1).kind != .assign
        if !isKeyword, let target = try? reader.target(), reader.acceptAssignment() {
            self = reader
            return try closed(.assign(target, try expression(crossingCommas: true)))
        }
        if let step = try cursorStep() { return try closed(step) }
        return try closed(try simpleStep())
    }

    private mutating func closed(_ step: ProcedureStep) throws(LeibrixError) -> ProcedureStep {
        try expect(.semicolon, ";")
        return step
    }

    private mutating func simpleStep() throws(LeibrixError) -> ProcedureStep {
        if accept("null") { return .nothing }
        if accept("return") { return try returned() }
        if accept("perform") { return .perform(try expression(crossingCommas: true, "a query")) }
        if accept("raise") { return .raise(try raise()) }
        if accept("execute") {
            let command = try expression(until: ["into", "using"], "the text of a statement")
            var target = try into()
            let values = accept("using") ? try list() : []
            if target == nil { target = try into() }
            return .execute(.executed(text: command, using: values), target)
        }
        if accept("get") { return try diagnostics() }
        if isAt("commit") || isAt("rollback"), token(after: 1).kind == .semicolon || text.isWord(token(after: 1), "and") {
            let commits = isAt("commit")
            while !isAtEnd, token.kind != .semicolon { advance() }
            return .endTransaction(commits: commits)
        }
        if accept("assert") {
            let condition = try expression("a condition")
            return .assert(condition, message: accept(.comma) ? try expression("a message") : nil)
        }
        if isAt("exit") || isAt("continue") {
            let isNext = isAt("continue")
            advance()
            let label = isAt("when") || token.kind == .semicolon ? nil : try identifier("a loop").name
            return .leave(label: label, isNext: isNext, when: accept("when") ? try expression(crossingCommas: true, "a condition") : nil)
        }
        return try sqlStep()
    }

    private mutating func returned() throws(LeibrixError) -> ProcedureStep {
        if accept("next") { return .returnNext(token.kind == .semicolon ? nil : try expression(crossingCommas: true)) }
        guard accept("query") else { return token.kind == .semicolon ? .end : .returns(try expression(crossingCommas: true)) }
        return .returnRows(try procedureRows())
    }

    /// A query, or EXECUTE text USING values.
    mutating func procedureRows() throws(LeibrixError) -> ProcedureRows {
        guard accept("execute") else { return .query(try expression(until: ["loop"], crossingCommas: true, "a query")) }
        let command = try expression(until: ["using", "loop"], "the text of a query")
        return .executed(text: command, using: accept("using") ? try list() : [])
    }

    private mutating func diagnostics() throws(LeibrixError) -> ProcedureStep {
        let isStacked = !accept("current") && accept("stacked")
        try expect("diagnostics")
        let stacked = [
            "returned_sqlstate", "message_text", "pg_exception_detail", "pg_exception_hint", "pg_exception_context", "column_name", "constraint_name", "table_name",
            "schema_name",
        ]
        var all: [ProcedureStep.Diagnostic] = []
        repeat {
            let target = try target()
            guard acceptAssignment() else { throw unexpected(wanted: "\"=\"") }
            all.append(.init(target: target, item: try expectOne(of: isStacked ? stacked : ["row_count", "pg_context"])))
        } while accept(.comma)
        return .diagnostics(all, isStacked: isStacked)
    }

    /// Any other statement; INTO in it names variables.
    private mutating func sqlStep() throws(LeibrixError) -> ProcedureStep {
        let start = token.start
        var end = start
        var depth = 0
        var found: ProcedureStep.Into?
        while !isAtEnd, depth > 0 || token.kind != .semicolon {
            if token.kind == .leftParen { depth += 1 } else if token.kind == .rightParen { depth -= 1 }
            let isTarget = end > start && ["insert", "merge"].contains { text.isWord(text.token(at: index - 1), $0) }
            if depth == 0, isAt("into"), !isTarget, found == nil {
                found = try into()
                end = found?.range.upperBound ?? end
                continue
            }
            end = token.end
            advance()
        }
        guard end > start else { throw unexpected(wanted: "a statement") }
        return .sql(start..<end, found)
    }

    private mutating func into() throws(LeibrixError) -> ProcedureStep.Into? {
        let start = token.start
        guard accept("into") else { return nil }
        let isStrict = accept("strict")
        return .init(targets: try targets(), isStrict: isStrict, range: start..<text.token(at: index - 1).end)
    }

    private mutating func list() throws(LeibrixError) -> [Range<Int>] {
        var items: [Range<Int>] = []
        repeat { items.append(try expression(until: ["into", "loop"])) } while accept(.comma)
        return items
    }

    private mutating func branches() throws(LeibrixError) -> ProcedureStep {
        var branches: [ProcedureStep.Branch] = []
        repeat {
            let condition = try expression(until: ["then"], crossingCommas: true, "a condition")
            try expect("then")
            branches.append(.init(condition: condition, operand: nil, steps: try steps(until: ["elsif", "elseif", "else", "end"])))
        } while accept("elsif") || accept("elseif")
        let otherwise = accept("else") ? try steps(until: ["end"]) : []
        try expect("end")
        try expect("if")
        return .branches(branches, otherwise: otherwise)
    }

    private mutating func cases() throws(LeibrixError) -> ProcedureStep {
        let operand = isAt("when") ? nil : try expression(until: ["when"], crossingCommas: true)
        var branches: [ProcedureStep.Branch] = []
        while accept("when") {
            let condition = try expression(until: ["then"], crossingCommas: true, "a condition")
            try expect("then")
            branches.append(.init(condition: condition, operand: operand, steps: try steps(until: ["when", "else", "end"])))
        }
        let otherwise = accept("else") ? try steps(until: ["end"]) : nil
        try expect("end")
        try expect("case")
        return .branches(branches, otherwise: otherwise)
    }

    private mutating func loop(_ label: String?) throws(LeibrixError) -> ProcedureStep {
        var kind = ProcedureStep.Loop.forever
        if accept("while") {
            kind = .whileTrue(try expression(until: ["loop"], crossingCommas: true, "a condition"))
        } else if accept("foreach") {
            let targets = try targets()
            let slice = accept("slice") ? try signedNumber() : 0
            try expect("in")
            try expect("array")
            kind = .items(targets, slice: slice, of: try expression(until: ["loop"], crossingCommas: true, "an array"))
        } else if accept("for") {
            kind = try forLoop()
        }
        try expect("loop")
        let body = try steps(until: ["end"])
        try expect("end")
        try expect("loop")
        if token.isName { advance() }
        return .loop(kind, label: label, body)
    }

    /// What stands between FOR and LOOP: numbers have two dots between them.
    private mutating func forLoop() throws(LeibrixError) -> ProcedureStep.Loop {
        let name = Identifier(text.name(token) ?? "", position: position)
        let targets = try targets()
        try expect("in")
        if isAt("execute") { return .rows(targets, of: try procedureRows()) }
        var reader = self
        if !isAt("select"), !isAt("values"), let cursor = try? reader.identifier("a cursor"), let arguments = try? reader.cursorArguments(), reader.isAt("loop") {
            self = reader
            return .cursor(name, of: cursor, arguments)
        }
        let isReverse = accept("reverse")
        let whole = try expression(until: ["loop", "by"], crossingCommas: true, "a query, or two numbers")
        guard let dots = dots(in: whole) else {
            // ORDER BY and GROUP BY are the query's.
            let end = isAt("by") ? try expression(until: ["loop"], crossingCommas: true).upperBound : whole.upperBound
            return .rows(targets, of: .query(whole.lowerBound..<end))
        }
        let step = accept("by") ? try expression(until: ["loop"], crossingCommas: true, "a number") : nil
        return .numbers(name, from: whole.lowerBound..<dots, to: dots + 2..<whole.upperBound, by: step, isReverse: isReverse)
    }

    private func dots(in range: Range<Int>) -> Int? {
        let strings = text.tokens(in: range).filter { text.stringValue($0) != nil || $0.kind == .quotedWord }
        return range.dropLast().first { place in
            text.bytes[place] == 0x2E && text.bytes[place + 1] == 0x2E && !strings.contains { $0.range.contains(place) }
        }
    }

    private mutating func raise() throws(LeibrixError) -> ProcedureStep.Raise {
        var raise = ProcedureStep.Raise(level: "exception")
        for level in ["debug", "log", "info", "notice", "warning", "exception"] where accept(level) {
            raise.level = level
            break
        }
        if let format = text.stringValue(token) {
            raise.message = format
            advance()
            while accept(.comma) { raise.arguments.append(try expression(until: ["using"])) }
        } else if accept("sqlstate") {
            raise.condition = text.stringValue(token)
            advance()
        } else if token.kind == .word, !isAt("using") {
            raise.condition = text.lowered(token)
            advance()
        }
        if accept("using") {
            repeat {
                let name = try expectOne(of: ["errcode", "message", "detail", "hint", "column", "constraint", "datatype", "table", "schema"])
                guard acceptAssignment() else { throw unexpected(wanted: "\"=\"") }
                raise.options[name] = try expression()
            } while accept(.comma)
        }
        return raise
    }
}
