internal import Base

/// CREATE, ALTER and DROP of functions and procedures, in SQL and PL/pgSQL.
extension Parser {
    /// After CREATE [OR REPLACE] FUNCTION.
    mutating func createFunction(orReplace: Bool, isProcedure: Bool = false) throws(LeibrixError) -> CreateFunction {
        var function = CreateFunction(name: try objectName("a function"), orReplace: orReplace, isProcedure: isProcedure)
        function.parameters = try functionParameters()
        if !isAt("returns", "null"), accept("returns") { try functionResult(&function) }
        while !isAtEnd, token.kind != .semicolon {
            if try !functionBody(&function) { try functionOption(&function.options) }
        }
        guard function.body != nil else { throw unexpected(wanted: "AS and the function's body") }
        try expectEnd()
        return function
    }

    private mutating func functionParameters() throws(LeibrixError) -> [CreateFunction.Parameter] {
        try expect(.leftParen, "(")
        var parameters: [CreateFunction.Parameter] = []
        if accept(.rightParen) { return parameters }
        repeat { parameters.append(try functionParameter()) } while accept(.comma)
        guard accept(.rightParen) else { throw unexpected(wanted: "\",\" or \")\"") }
        return parameters
    }

    /// [mode] [name] [mode] type [DEFAULT value]
    private mutating func functionParameter() throws(LeibrixError) -> CreateFunction.Parameter {
        var mode = parameterMode()
        // A type may have several words, so a name is one only where a type follows.
        var reader = self
        _ = try reader.variableType()
        let isAlone = reader.token.kind == .comma || reader.token.kind == .rightParen || reader.isAt("default") || text.isSymbol(reader.token, "=")
        let name = isAlone ? nil : try identifier("a parameter")
        mode = mode ?? parameterMode()
        let type = try variableType()
        return .init(mode: mode ?? "i", name: name, type: type, defaultValue: accept("default") || acceptSymbol("=") ? try expression() : nil)
    }

    private mutating func parameterMode() -> String? {
        accept("inout") || accept("in", "out") ? "b" : accept("in") ? "i" : accept("out") ? "o" : accept("variadic") ? "v" : nil
    }

    private mutating func functionResult(_ function: inout CreateFunction) throws(LeibrixError) {
        if accept("table") {
            function.parameters += try functionParameters().map { .init(mode: "t", name: $0.name, type: $0.type) }
            function.returnsSet = true
        } else {
            function.returnsSet = accept("setof")
            function.result = try variableType()
        }
    }

    /// LANGUAGE, or the body in one of its three forms. False where something else stands here.
    private mutating func functionBody(_ function: inout CreateFunction) throws(LeibrixError) -> Bool {
        let start = position
        if accept("language") {
            let language = token.isString ? text.stringValue(token)?.lowercased() : text.name(token)
            guard let language, ["sql", "plpgsql"].contains(language) else {
                throw refusal(of: "a function in \(language ?? "this language")", "LANGUAGE sql or plpgsql.", at: start)
            }
            function.language = language
            advance()
        } else if accept("as") {
            guard token.isString, let body = text.stringValue(token) else { throw unexpected(wanted: "the function's body in quotes") }
            function.body = body
            advance()
        } else if accept("return") {
            function.body = "SELECT " + text.string(try expression(crossingCommas: true))
        } else if accept("begin", "atomic") {
            var body = ""
            while !accept("end") {
                if accept(.semicolon) { continue }
                body += (accept("return") ? "SELECT " : "") + text.string(try expression(crossingCommas: true, "a statement, or END")) + ";\n"
                try expect(.semicolon, ";")
            }
            function.body = body
        } else {
            return false
        }
        return true
    }

    private mutating func functionOption(_ options: inout FunctionOptions) throws(LeibrixError) {
        let words = [
            "immutable", "stable", "volatile", "strict", "called", "returns", "parallel", "security", "external", "cost", "rows", "leakproof", "not", "set", "reset",
        ]
        let word = try expectOne(of: words)
        switch word {
        case "immutable", "stable", "volatile": options.volatility = word.uppercased()
        case "strict": options.isStrict = true
        case "returns", "called":
            if word == "returns" { try expect("null") }
            for word in ["on", "null", "input"] { try expect(word) }
            options.isStrict = word == "returns"
        case "parallel", "cost", "rows": advance()
        case "security", "external":
            if word == "external" { try expect("security") }
            options.isDefiner = try expectOne(of: ["invoker", "definer"]) == "definer"
        case "not": try expect("leakproof")
        case "reset": options.settings[try settingName().name] = []
        case "set":
            let name = try settingName().name
            guard acceptSymbol("=") || accept("to") else { throw unexpected(wanted: "TO or \"=\"") }
            options.settings[name] = []
            repeat { options.settings[name]?.append(try settingElement()) } while accept(.comma)
        default: break
        }
    }

    /// FUNCTION, PROCEDURE or ROUTINE, which it moves past.
    mutating func functionWord() -> String? { ["function", "procedure", "routine"].first { accept($0) }?.uppercased() }

    mutating func functionName(_ word: String) throws(LeibrixError) -> FunctionName {
        let name = try objectName("a function")
        guard token.kind == .leftParen else { return FunctionName(name: name) }
        return FunctionName(name: name, types: try functionParameters().filter { $0.mode != "o" || word == "PROCEDURE" }.map(\.type))
    }

    mutating func dropFunctions(_ word: String) throws(LeibrixError) -> TableStatement {
        let exists = try ifExists()
        var names: [FunctionName] = []
        repeat { names.append(try functionName(word)) } while accept(.comma)
        let cascade = cascade()
        try expectEnd()
        return .dropFunctions(names, word: word, ifExists: exists, cascade: cascade)
    }

    mutating func alterFunction(_ word: String) throws(LeibrixError) -> TableStatement {
        let name = try functionName(word)
        let action: AlterFunctionAction
        if accept("rename", "to") {
            action = .rename(to: try identifier("the function"))
        } else if accept("owner", "to") {
            action = .owner(try identifier("a user"))
        } else if accept("set", "schema") {
            action = .setSchema(try identifier("a schema"))
        } else {
            var options = FunctionOptions()
            repeat { try functionOption(&options) } while !isAtEnd && token.kind != .semicolon
            action = .options(options)
        }
        try expectEnd()
        return .alterFunction(name, word: word, action)
    }
}
