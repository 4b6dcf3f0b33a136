// Operators by precedence climbing. They become calls, as do CASE, IN, BETWEEN and functions with keywords inside.
internal import Base

extension Parser {
    private static let comparison = 5
    private static let unary = 12
    private static let precedence: [String: Int] = [
        "OR": 1, "XOR": 2, "AND": 3, "=": 5, "<=>": 5, "<>": 5, "<": 5, "<=": 5, ">": 5, ">=": 5, "IS": 5,
        "NOT": 6, "IN": 6, "BETWEEN": 6, "LIKE": 6, "REGEXP": 6,
        "|": 7, "&": 8, "+": 10, "-": 10, "*": 11, "/": 11, "DIV": 11, "MOD": 11, "COLLATE": 13,
    ]
    private static let spellings = ["||": "OR", "&&": "AND", "!=": "<>", "%": "MOD", "RLIKE": "REGEXP"]
    private static let bareFunctions = words(
        """
        CURRENT_DATE CURRENT_TIME CURRENT_TIMESTAMP CURRENT_USER LOCALTIME LOCALTIMESTAMP UTC_DATE UTC_TIMESTAMP
        """)

    private var operatorName: String { Self.spellings[key] ?? key }

    mutating func expressions() throws(LeibrixError) -> [Expression] {
        try list { parser throws(LeibrixError) in try parser.expression() }
    }

    /// Takes the operators that bind tighter than `above`.
    mutating func expression(above: Int = 0) throws(LeibrixError) -> Expression {
        let outer = depth
        defer { depth = outer }
        try descend()
        var left = try prefixed()
        while let level = Self.precedence[operatorName], level > above {
            try descend()
            let isNegated = accept("NOT")
            guard !isNegated || ["IN", "BETWEEN", "LIKE", "REGEXP"].contains(operatorName) else { throw unexpected }
            left = try infix(left, level)
            if isNegated { left = .call("NOT", [left]) }
        }
        return left
    }

    private mutating func prefixed() throws(LeibrixError) -> Expression {
        switch accept(oneOf: "NOT", "!", "-", "+") {
        case "NOT": .call("NOT", [try expression(above: Self.comparison - 1)])
        case "!": .call("NOT", [try expression(above: Self.unary)])
        case "-":
            peek().kind == .number ? .number("-" + advance().text) : .call("-", [try expression(above: Self.unary)])
        case "+": try expression(above: Self.unary)
        default: try primary()
        }
    }

    private mutating func infix(_ left: Expression, _ level: Int) throws(LeibrixError) -> Expression {
        let name = operatorName
        advance()
        switch name {
        case "IS":
            let not = accept("NOT") ? "NOT " : ""
            guard let value = accept(oneOf: "NULL", "TRUE", "FALSE") else { throw unexpected }
            return .call("IS \(not)\(value)", [left])
        case "IN":
            try expect("(")
            if isAtQuery { return .call("=", [left, .subquery(try closed(query()), quantifier: "ANY")]) }
            return .call(name, [left] + (try closed(expressions())))
        case "COLLATE":
            let collation = advance().text.lowercased()
            guard collation.hasSuffix("_bin") else { throw .unsupported("collation \(collation)") }
            return left
        default:
            var operands = [left, try expression(above: level)]
            if (name == "BETWEEN" && accept("AND")) || (name == "LIKE" && accept("ESCAPE")) {
                operands.append(try expression(above: level))
            }
            // Filters chain thousands of these, so they do not nest.
            while name == "AND" || name == "OR", operatorName == name {
                advance()
                operands.append(try expression(above: level))
            }
            return .call(name, operands)
        }
    }

    mutating func primary() throws(LeibrixError) -> Expression {
        if peek(1).kind == .string {
            if let type = accept(oneOf: "DATE", "TIME", "TIMESTAMP") { return .call(type, [.string(advance().text)]) }
            let isAttached = peek().range.upperBound == peek(1).range.lowerBound
            if isAttached, ["X", "B", "_BINARY"].contains(key) { throw .unsupported("a binary literal") }
            if key.hasPrefix("_UTF8") || (key == "N" && isAttached) { advance() }
        }
        switch peek().kind {
        case .number: return .number(advance().text)
        case .variable: return .variable(advance().text)
        case .string:
            var text = ""
            while peek().kind == .string { text += advance().text }
            return .string(text)
        default: break
        }
        if let word = accept(oneOf: "NULL", "TRUE", "FALSE") {
            return word == "NULL" ? .null : .number(word == "TRUE" ? "1" : "0")
        }
        if accept("?") {
            parameterCount += 1
            return .parameter(parameterCount - 1)
        }
        if accept("(") {
            if isAtQuery { return .subquery(try closed(query()), quantifier: "") }
            let items = try closed(expressions())
            return items.count == 1 ? items[0] : .call("ROW", items)
        }
        if accept("CASE") { return try caseExpression() }
        if accept("INTERVAL") { return .interval(try expression(), unit: try unit()) }
        if peek().kind == .word, peek(1).key == "(" { return try function() }
        if Self.bareFunctions.contains(key) { return .call(advance().key, []) }
        guard key != "@" else { throw .unsupported("a user variable") }
        return .column(try path())
    }

    private mutating func unit() throws(LeibrixError) -> String {
        String(try take(.word).uppercased().trimmingPrefix("SQL_TSI_"))
    }

    /// Conditions and results in turn, then the result of ELSE.
    private mutating func caseExpression() throws(LeibrixError) -> Expression {
        let subject = key == "WHEN" ? nil : try expression()
        var operands: [Expression] = []
        repeat {
            try expect("WHEN")
            let test = try expression()
            try expect("THEN")
            operands += [subject.map { .call("=", [$0, test]) } ?? test, try expression()]
        } while key == "WHEN"
        operands.append(accept("ELSE") ? try expression() : .null)
        try expect("END")
        return .call("CASE", operands)
    }

    private mutating func function() throws(LeibrixError) -> Expression {
        let name = advance().key
        advance()
        if Aggregate.names.contains(name) { return .aggregate(try aggregate(name)) }
        switch name {
        case "EXISTS", "ANY", "SOME", "ALL": return .subquery(try closed(query()), quantifier: name)
        case "CAST", "CONVERT": return try closed(cast())
        case "EXTRACT":
            let unit = try unit()
            try expect("FROM")
            return .call(Durations.parts[unit] == nil ? unit : "EXTRACT " + unit, [try closed(expression())])
        case "TIMESTAMPADD", "TIMESTAMPDIFF":
            let unit = try unit()
            try expect(",")
            return .call(name, [.string(unit)] + (try closed(expressions())))
        case "POSITION":
            let wanted = try expression(above: Self.comparison + 1)
            try expect("IN")
            return .call("LOCATE", [wanted, try closed(expression())])
        case "TRIM":
            let side = accept(oneOf: "LEADING", "TRAILING", "BOTH") ?? "BOTH"
            let first = key == "FROM" ? .string(" ") : try expression()
            return try closed(accept("FROM") ? .call("TRIM " + side, [expression(), first]) : .call(name, [first]))
        default:
            var arguments = key == ")" ? [] : try expressions()
            while name.hasPrefix("SUBSTR"), accept(oneOf: "FROM", "FOR") != nil { arguments.append(try expression()) }
            return try closed(.call(name, arguments))
        }
    }

    private mutating func cast() throws(LeibrixError) -> Expression {
        let value = try expression()
        var (type, sizes) = ("CHAR", [Int]())
        if accept(oneOf: "AS", ",") != nil {
            type = try take(.word).uppercased()
            accept(oneOf: "INTEGER", "INT", "PRECISION")
            if accept("(") {
                sizes = try closed(list { parser throws(LeibrixError) in Int(try parser.take(.number)) ?? .max })
            }
        } else if key != "USING" {
            throw unexpected
        }
        if accept("USING") || accept("CHARACTER", "SET"), !advance().text.lowercased().hasPrefix("utf8") {
            throw .unsupported("a character set other than UTF-8")
        }
        return .cast(value, type: type, sizes: sizes)
    }

    private mutating func aggregate(_ name: String) throws(LeibrixError) -> Aggregate {
        var call = Aggregate(name: name)
        call.isDistinct = accept(oneOf: "DISTINCT", "ALL") == "DISTINCT"
        if key != ")", !(name == "COUNT" && accept("*")) { call.arguments = try expressions() }
        if name == "GROUP_CONCAT" {
            call.order = try orderBy()
            if accept("SEPARATOR") { call.separator = try take(.string) }
        }
        try expect(")")
        if accept("OVER") { call.window = try window() }
        return call
    }
}
