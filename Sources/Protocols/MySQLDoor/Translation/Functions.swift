// Functions and operators whose SQL depends on the number or the types of their arguments.
internal import Base

enum Functions {
    static func call(_ written: String, _ arguments: [Term]) throws(LeibrixError) -> Term {
        let name = FunctionTable.synonyms[written] ?? written
        if let term = comparison(name, arguments) ?? conditional(name, arguments) ?? FunctionTable.call(name, arguments)
        {
            return term
        }
        if let term = Durations.call(name, arguments) { return term }
        if let term = try Arithmetic.call(name, arguments) { return term }
        if let term = try DateFunctions.call(name, arguments) { return term }
        if let term = try text(name, arguments) { return term }
        throw .unsupported("\(written) with \(arguments.count) argument\(arguments.count == 1 ? "" : "s")")
    }

    /// An argument that shapes the SQL. NULL stands for a parameter while its statement is prepared.
    static func constant(_ value: Term, of function: String) throws(LeibrixError) -> String {
        guard let literal = value.type == .null ? "0" : value.literal else {
            throw .unsupported("\(function) with a computed option")
        }
        return literal
    }

    static func constant(_ value: Term, of function: String, in range: ClosedRange<Int>) throws(LeibrixError) -> Int {
        guard let number = Int(try constant(value, of: function)), range.contains(number) else {
            throw .unsupported("\(function) with an option outside \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// `sql`, or NULL if any of the values is.
    static func strict(_ values: [String], _ sql: String) -> String {
        "CASE WHEN \(values.map { $0 + " IS NOT NULL" }.joined(separator: " AND ")) THEN \(sql) END"
    }

    private static func comparison(_ name: String, _ arguments: [Term]) -> Term? {
        lazy var values = Term.comparable(arguments)
        let sql: String? =
            switch (name, arguments.count) {
            case ("AND", 1...), ("OR", 1...): arguments.map(\.asCondition).joined(separator: " \(name) ")
            case ("=", 2), ("<>", 2), ("<", 2), ("<=", 2), (">", 2), (">=", 2): values.joined(separator: " \(name) ")
            case ("<=>", 2): values.joined(separator: " IS NOT DISTINCT FROM ")
            case ("BETWEEN", 3): "\(values[0]) BETWEEN \(values[1]) AND \(values[2])"
            case ("IN", 2...): membership(arguments[0], arguments.dropFirst())
            case ("LIKE", 2): like(arguments[0].ignoresCase ? values : arguments.map(\.asText), arguments[1].literal)
            default: nil
            }
        return sql.map { Term("(\($0))", .boolean) }
    }

    /// Each item is compared by its own type: `x IN ('a', 1)` is `x IN ('a') OR number(x) IN (1)`.
    private static func membership(_ value: Term, _ items: ArraySlice<Term>) -> String {
        let groups: [[Term]] =
            value.type.isNumber || value.type.isMoment
            ? [Array(items)]
            : [
                items.filter(\.type.isNumber), items.filter(\.type.isMoment),
                items.filter { !$0.type.isNumber && !$0.type.isMoment },
            ]
        return groups.filter { !$0.isEmpty }.map { group in
            let values: [String] = Term.comparable([value] + group)
            return "\(values[0]) IN (\(values.dropFirst().joined(separator: ", ")))"
        }.joined(separator: " OR ")
    }

    /// A backslash escapes, and at the pattern's end stands for itself. The engine is faster without an escape.
    private static func like(_ operands: [String], _ pattern: String?) -> String {
        if pattern?.utf8.contains(UInt8(ascii: "\\")) == false { return operands.joined(separator: " LIKE ") }
        let complete: String = #"regexp_replace(\#(operands[1]), '(^|[^\\])(\\\\)*\\$', '\0\\')"#
        return #"\#(operands[0]) LIKE \#(complete) ESCAPE '\'"#
    }

    private static func conditional(_ name: String, _ arguments: [Term]) -> Term? {
        switch (name, arguments.count) {
        case ("IF", 3), ("CASE", 3...):
            let tests = stride(from: 0, to: arguments.count - 1, by: 2)
            return .choice(tests.map { arguments[$0 + 1] } + arguments.suffix(1)) { results in
                let branches = zip(tests, results).map { "WHEN \(arguments[$0].asCondition) THEN \($1) " }
                return "CASE \(branches.joined())ELSE \(results[results.count - 1]) END"
            }
        case ("IFNULL", 2), ("COALESCE", 1...): return .choice(arguments) { "coalesce(\($0.joined(separator: ", ")))" }
        case ("NULLIF", 2): return comparison("=", arguments).flatMap { conditional("IF", [$0, .null, arguments[0]]) }
        case ("GREATEST", 2...), ("LEAST", 2...):
            return .choice(arguments) { strict($0, "\(name.lowercased())(\($0.joined(separator: ", ")))") }
        case ("FIELD", 2...):
            let values = Term.comparable(arguments)
            return Term(
                "CASE \(values[0]) \(values.indices.dropFirst().map { "WHEN \(values[$0]) THEN \($0) " }.joined())ELSE 0 END",
                .integer)
        case ("ELT", 2...):
            let branches = arguments.indices.dropFirst().map { "WHEN \($0) THEN \(arguments[$0].asText) " }
            return Term("CASE \(arguments[0].asInteger) \(branches.joined())END", .text)
        default: return nil
        }
    }

    private static func text(_ name: String, _ arguments: [Term]) throws(LeibrixError) -> Term? {
        switch (name, arguments.count) {
        case ("CONCAT", 1...) where arguments.allSatisfy({ $0.type == .text && $0.literal != nil }):
            return Term(string: arguments.compactMap(\.literal).joined())
        case ("CONCAT", 1...): return Term("(\(arguments.map(\.asText).joined(separator: " || ")))", .text)
        case ("CONCAT_WS", 2...): return Term("concat_ws(\(arguments.map(\.asText).joined(separator: ", ")))", .text)
        case ("FORMAT", 2):
            let digits = try constant(arguments[1], of: name, in: 0...30)
            let value = Arithmetic.round(arguments[0].asNumber, digits)
            return Term(
                digits == 0 ? "format('{:,}', \(value.asInteger))" : "format('{:,.\(digits)f}', \(value.asDouble))",
                .text)
        default: return nil
        }
    }

    static func cast(_ value: Term, to type: String, _ sizes: [Int]) throws(LeibrixError) -> Term {
        switch type {
        case "CHAR", "NCHAR": return Term(sizes.first.map { "left(\(value.asText), \($0))" } ?? value.asText, .text)
        case "SIGNED": return Term("CAST(\(value.asInteger) AS BIGINT)", .integer)
        // MySQL wraps a negative number around; here it is an error.
        case "UNSIGNED": return Term("CAST(CAST(\(value.asInteger) AS UBIGINT) AS BIGINT)", .integer)
        case "DOUBLE", "REAL", "FLOAT": return Term(value.asDouble, .double)
        case "DATE": return Term(value.asDate, .date)
        case "TIME": return Durations.time(value)
        case "DATETIME":
            let dropped = 6 - min(6, sizes.first ?? 0)
            return Term(
                dropped == 0 ? value.asTimestamp : "make_timestamp(round(epoch_us(\(value.asTimestamp)), -\(dropped)))",
                .datetime)
        case "DECIMAL":
            let scale = min(30, sizes.dropFirst().first ?? 0)
            let target = "DECIMAL(\(min(38, sizes.first ?? 10)), \(scale))"
            let sql = "CAST(\(value.asNumber.asDecimal) AS \(target))"
            return Term(
                value.type == .text ? "coalesce(TRY_CAST(\(value.sql) AS \(target)), \(sql))" : sql,
                .decimal(scale: scale))
        default: throw .unsupported("CAST to \(type)")
        }
    }
}
