// A translated expression with the type that MySQL gives it, and MySQL's implicit conversions.
internal import Base

enum ValueType: Equatable {
    case null, boolean, integer, double, text, date, datetime, time
    /// A TIME that may be negative or exceed a day, which the engine's cannot. It is held as an interval.
    case duration
    case decimal(scale: Int)
    /// Left to the engine's rules.
    case other

    /// Digits behind the point, of exact numbers.
    var scale: Int? {
        switch self {
        case .boolean, .integer: 0
        case .decimal(let scale): scale
        default: nil
        }
    }

    var isNumber: Bool { scale != nil || self == .double }
    var isMoment: Bool { self == .date || self == .datetime }
    var isTime: Bool { self == .time || self == .duration }

    /// The type of a CASE, COALESCE or UNION with these branches.
    static func common(_ all: [ValueType]) -> ValueType {
        let types = all.filter { $0 != .null }
        guard let first = types.first, types.contains(where: { $0 != first }) else { return types.first ?? .null }
        if types.contains(.other) { return .other }
        if types.allSatisfy(\.isMoment) { return .datetime }
        guard types.allSatisfy(\.isNumber) else { return .text }
        if types.contains(.double) { return .double }
        return types.allSatisfy { $0 == .integer || $0 == .boolean }
            ? .integer : .decimal(scale: types.compactMap(\.scale).max() ?? 0)
    }
}

struct Term {
    static let null = Term("NULL", .null)

    /// In the engine's dialect; safe as an operand without parentheses.
    var sql: String
    var type: ValueType
    /// MySQL computes on with more digits of a quotient than it shows. Such a decimal is a double until it is `rounded`.
    var isUnrounded = false
    /// For a quotient of exact numbers: the rounded value without the detour over a double.
    var exactSQL: String?
    /// The value, of a constant.
    var literal: String?
    /// Of the keyword columns of information_schema, which drivers compare in any case.
    var ignoresCase = false
    var isColumn: Bool = false

    init(_ sql: String, _ type: ValueType, isUnrounded: Bool = false) {
        (self.sql, self.type) = (sql, type)
        self.isUnrounded = isUnrounded && type.scale != nil
    }

    init(string: String) {
        self.init(sqlString(string), .text)
        literal = string
    }

    /// `number` must be a numeric literal.
    init(number: String) {
        let point = number.utf8.firstIndex(of: UInt8(ascii: "."))
        let exact: ValueType =
            Int64(number) != nil ? .integer : .decimal(scale: point.map { number.utf8[$0...].count - 1 } ?? 0)
        let isDouble = number.utf8.count > 38 || number.utf8.contains { $0 | 0x20 == UInt8(ascii: "e") }
        self.init(number.hasPrefix("-") ? "(\(number))" : number, isDouble ? .double : exact)
        literal = number
    }

    static func isNumber(_ text: String) -> Bool {
        Double(text) != nil && text.utf8.allSatisfy("0123456789.-e".utf8.contains)
    }

    /// With the digits that MySQL shows.
    var rounded: Term {
        guard isUnrounded, let scale = type.scale else { return self }
        return Term(exactSQL ?? "round(\(asDecimal), \(scale))", type)
    }

    /// With a few digits more than MySQL shows, which drops a double's noise.
    var asDecimal: String { isUnrounded ? "CAST(\(sql) AS DECIMAL(38, \(min(20, (type.scale ?? 0) + 5))))" : sql }

    var asCondition: String { type == .boolean ? sql : "(\(asNumber.sql) <> 0)" }

    var asNumber: Term {
        switch type {
        case .boolean, .null: return Term("CAST(\(sql) AS INTEGER)", .integer)
        case .date: return Term("CAST(strftime(\(sql), '%Y%m%d') AS BIGINT)", .integer)
        case .datetime: return Term("CAST(strftime(\(sql), '%Y%m%d%H%M%S') AS BIGINT)", .integer)
        case .time, .duration: return Durations.number(self)
        case .text: return Term(numericPrefix(#"([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?"#, as: "DOUBLE"), .double)
        default: return self
        }
    }

    /// A text counts as the number that it begins with, or as 0.
    private func numericPrefix(_ pattern: String, as type: String) -> String {
        "coalesce(TRY_CAST(regexp_extract(\(sql), '^ *[-+]?\(pattern)') AS \(type)), 0 * length(\(sql)))"
    }

    var asInteger: String {
        if let number = literal.flatMap({ Int32($0) }) { return "(\(number))" }
        return type == .text ? numericPrefix("[0-9]+", as: "BIGINT") : "CAST(\(asNumber.asDecimal) AS BIGINT)"
    }

    var asDouble: String { type == .double || isUnrounded ? sql : "CAST(\(asNumber.sql) AS DOUBLE)" }

    var asText: String {
        switch type {
        case .text: sql
        case .boolean: asNumber.asText
        case .double: #"regexp_replace(CAST(\#(sql) AS VARCHAR), '\.0$', '')"#
        case .datetime: "replace(strftime(\(sql), '%Y-%m-%d %H:%M:%S.%f'), '.000000', '')"
        default: "CAST(\(rounded.sql) AS VARCHAR)"
        }
    }

    /// A date or a datetime; NULL for what is neither.
    var asMoment: Term {
        if type.isMoment { return self }
        if type.isTime { return Term("(CAST(current_date AS TIMESTAMP) + \(Durations.interval(self).sql))", .datetime) }
        if type == .integer || literal.flatMap({ Int($0) }) != nil {
            return Term("try_strptime(rpad(\(asText), 14, '0'), '%Y%m%d%H%M%S')", .datetime)
        }
        let isDate = literal.map { $0.utf8.count <= 10 } ?? false
        return Term("TRY_CAST(\(withCentury) AS \(isDate ? "DATE" : "TIMESTAMP"))", isDate ? .date : .datetime)
    }

    /// A year of two digits is one from 1970 to 2069.
    private var withCentury: String {
        guard type == .text, literal.map({ $0.prefix(while: \.isNumber).count == 2 }) ?? true else { return sql }
        return #"regexp_replace(regexp_replace(\#(sql), '^[0-6][0-9][-/]', '20\0'), '^[7-9][0-9][-/]', '19\0')"#
    }

    var asDate: String { type == .date ? sql : "CAST(\(asMoment.sql) AS DATE)" }
    var asTimestamp: String { "CAST(\(asMoment.sql) AS TIMESTAMP)" }
    var asTime: String { "TRY_CAST(\(type.isMoment ? asTimestamp : sql) AS TIME)" }

    /// One of several values, converted to their common type.
    static func choice(_ terms: [Term], _ write: ([String]) -> String) -> Term {
        let type = ValueType.common(terms.map(\.type))
        let values = terms.map {
            type == .text ? $0.asText : type != .boolean && $0.type == .boolean ? $0.asNumber.sql : $0.sql
        }
        return Term(write(values), type, isUnrounded: terms.contains(where: \.isUnrounded))
    }

    /// The operands of a comparison. Columns are left bare where possible, so that scans can skip by them.
    static func comparable(_ terms: [Term]) -> [String] {
        let types = terms.map(\.type)
        if types.contains(where: \.isMoment) { return terms.map { $0.type == .other ? $0.sql : $0.asMoment.sql } }
        if types.contains(.duration), !types.contains(where: \.isNumber) {
            // MySQL reads a text as a time beside a column, and beside a function's result it compares texts.
            let areTexts: Bool = types.contains(.text) && !terms.contains { $0.isColumn && $0.type.isTime }
            return terms.map { $0.type == .other ? $0.sql : areTexts ? $0.asText : Durations.interval($0).sql }
        }
        if terms.contains(where: \.ignoresCase) { return terms.map { "lower(\($0.asText))" } }
        guard types.contains(where: \.isNumber) else { return terms.map(\.sql) }
        return terms.map { term in
            if let literal = term.literal, isNumber(literal) {
                Term(number: literal).sql
            } else {
                term.asNumber.rounded.sql
            }
        }
    }
}
