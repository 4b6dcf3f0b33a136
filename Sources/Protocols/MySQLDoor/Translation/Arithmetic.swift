// MySQL's numbers: integers have 64 bits, a quotient has four more decimals than its dividend, and division by zero
// is NULL.
internal import Base

enum Arithmetic {
    static func call(_ name: String, _ arguments: [Term]) throws(LeibrixError) -> Term? {
        switch (name, arguments.count) {
        case ("+", 2), ("-", 2), ("*", 2), ("MOD", 2):
            return combine(arguments[0].asNumber, name, arguments[1].asNumber)
        case ("/", 2): return divide(arguments[0].asNumber, arguments[1].asNumber)
        case ("DIV", 2):
            let (left, right) = (arguments[0].asNumber, arguments[1].asNumber)
            if left.type == .integer, right.type == .integer {
                return Term("divide(\(left.sql), \(divisor(right)))", .integer)
            }
            return Term("CAST(trunc(\(divide(left, right).asDecimal)) AS BIGINT)", .integer)
        case ("-", 1), ("ABS", 1):
            let value = arguments[0].asNumber
            return Term("(\(name.lowercased())(\(value.sql)))", value.type, isUnrounded: value.isUnrounded)
        case ("FLOOR", 1), ("CEIL", 1):
            let value = arguments[0].asNumber
            let sql = "\(name.lowercased())(\(value.asDecimal))"
            if value.type.scale == 0, !value.isUnrounded { return value }
            return value.type.scale == nil ? Term(sql, value.type) : Term("CAST(\(sql) AS BIGINT)", .integer)
        case ("ROUND", 1...2), ("TRUNCATE", 2):
            let digits = arguments.count == 2 ? try Functions.constant(arguments[1], of: name, in: -30...30) : 0
            return round(arguments[0].asNumber, digits, truncates: name == "TRUNCATE")
        default: return nil
        }
    }

    static func round(_ value: Term, _ digits: Int, truncates: Bool = false) -> Term {
        // MySQL rounds a double's ties to even.
        let function = truncates ? "trunc" : value.type == .double ? "round_even" : "round"
        guard case .decimal(let scale) = value.type else {
            return Term("\(function)(\(value.sql), \(digits))", value.type)
        }
        return Term(
            "\(function)(\(value.asDecimal), \(min(digits, scale)))", .decimal(scale: max(0, min(digits, scale))))
    }

    private static func divisor(_ value: Term) -> String {
        Double(value.literal ?? "0") == 0 ? "nullif(\(value.sql), 0)" : value.sql
    }

    private static func combine(_ left: Term, _ name: String, _ right: Term) -> Term {
        var type = ValueType.common([left.type, right.type])
        if name == "*", case .decimal = type {
            type = .decimal(scale: min(30, (left.type.scale ?? 0) + (right.type.scale ?? 0)))
        }
        let first = type == .integer ? "CAST(\(left.sql) AS BIGINT)" : left.sql
        let sql = name == "MOD" ? "(\(first) % \(divisor(right)))" : "(\(first) \(name) \(right.sql))"
        return Term(sql, type, isUnrounded: left.isUnrounded || right.isUnrounded)
    }

    private static func divide(_ left: Term, _ right: Term) -> Term {
        let sql = "(\(left.asDouble) / CAST(\(divisor(right)) AS DOUBLE))"
        guard let scale = left.type.scale, let divisorScale = right.type.scale else { return Term(sql, .double) }
        var quotient = Term(sql, .decimal(scale: min(30, scale + 4)), isUnrounded: true)
        guard !left.isUnrounded, !right.isUnrounded, scale + divisorScale <= 12 else { return quotient }
        // Whole numbers are divided to one digit more than is shown, which then decides the rounding.
        func zeros(_ count: Int) -> String { String(repeating: "0", count: count) }
        func digits(_ sql: String, _ scale: Int) -> String {
            scale == 0
                ? "CAST(\(sql) AS HUGEINT)"
                : "CAST(CAST(\(sql) AS DECIMAL(38, \(scale))) * 1\(zeros(scale)) AS HUGEINT)"
        }
        let whole =
            "divide(\(digits(left.sql, scale)) * 1\(zeros(divisorScale + 5)), \(digits(divisor(right), divisorScale)))"
        quotient.exactSQL = "round(CAST(\(whole) AS DECIMAL(38, 0)) * 0.\(zeros(scale + 4))1, \(scale + 4))"
        return quotient
    }
}
