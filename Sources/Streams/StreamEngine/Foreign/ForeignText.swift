// An expression as SQL over columns c0, c1, …: what stands in their places is bound by the engine.
internal import Base
internal import Columnar
internal import SQLPlanning

struct ForeignText {
    private let binder: Binder
    private(set) var arguments: [Scalar] = []
    private(set) var functions: [String] = []
    /// Its largest computed parts that read no column.
    private(set) var constants: [String] = []
    /// How often an argument or a lambda's parameter was written.
    private var reads: Int = 0
    /// Parameters of lambdas around the place at hand.
    private var hidden: Set<String> = []
    /// Whether each choice among numbers is written so that it keeps their scales.
    private let marksChoices: Bool
    private(set) var hasChoices: Bool = false
    /// The arguments that are read outside of all functions that set a scale.
    private(set) var unroundedArguments: Set<Int> = []
    private var isRounded: Bool = false

    /// Functions whose result is one of their arguments, or all of them.
    static let choosing: Set<String> = ["greatest", "least", "if", "ifnull", "list_value"]
    private static let rounding: Set<String> = ["round", "trunc", "floor", "ceil", "ceiling", "to_char"]

    init(_ binder: Binder, marksChoices: Bool = false) {
        self.binder = binder
        self.marksChoices = marksChoices
    }

    static func marked(_ sql: String) -> String { "system.pg_catalog.lbx_scaled(\(sql))" }

    private mutating func choice(_ sql: String) -> String {
        guard !isRounded else { return sql }
        hasChoices = true
        return marksChoices ? Self.marked(sql) : sql
    }

    /// Throws for what is no scalar expression of its arguments.
    mutating func sql(_ expression: Expression) throws(LeibrixError) -> String {
        let (readsBefore, first): (Int, Int) = (reads, constants.count)
        let text: String = try write(expression)
        switch expression.kind {
        case .column: reads += 1
        case .call, .cast, .conditional, .coalesce:
            if reads == readsBefore { constants.replaceSubrange(first..., with: [text]) }
        default: break
        }
        return text
    }

    private mutating func write(_ expression: Expression) throws(LeibrixError) -> String {
        if case .column(let names) = expression.kind, names.count == 1, hidden.contains(names[0].lowercased()) { return sqlIdentifier(names[0]) }
        if let scalar = try binder.special(expression) { return argument(scalar) }
        if case .window = expression.kind, let numbered = binder.scope.elements[expression] { return argument(numbered) }
        switch try binder.readingLiterals(of: expression).kind {
        case .subquery(let subquery) where binder.scope.answers[subquery] != nil: return argument(try binder.bind(expression))
        case .column: return argument(try binder.bind(expression))
        case .constant(let value, let type): return try constant(value, type, expression)
        case .call(let call): return try self.call(call, expression)
        case .comparison(let comparison, let left, let right): return "(\(try sql(left)) \(Self.word(comparison)) \(try sql(right)))"
        case .and(let parts): return "(\(try list(parts, " AND ")))"
        case .or(let parts): return "(\(try list(parts, " OR ")))"
        case .not(let operand): return "(NOT \(try sql(operand)))"
        case .isNull(let operand): return "(\(try sql(operand)) IS NULL)"
        case .isNotNull(let operand): return "(\(try sql(operand)) IS NOT NULL)"
        case .inList(let operand, let items, let isNegated): return "(\(try sql(operand)) \(isNegated ? "NOT " : "")IN (\(try list(items, ", "))))"
        case .between(let operand, let lower, let upper): return "(\(try sql(operand)) BETWEEN \(try sql(lower)) AND \(try sql(upper)))"
        case .coalesce(let parts): return choice("coalesce(\(try list(parts, ", ")))")
        case .conditional(let branches, let otherwise):
            var text = "(CASE"
            for branch in branches { text += " WHEN \(try sql(branch.condition)) THEN \(try result(branch.result))" }
            text += " ELSE \(try result(otherwise)) END)"
            return choice(text)
        case .cast(let operand, let type, let isTry): return "\(isTry ? "TRY_CAST" : "CAST")(\(try sql(operand)) AS \(type))"
        case .array(let items): return choice("[\(try list(items, ", "))]")
        case .element(let base, let place): return "(\(try sql(base)))[\(try sql(place))]"
        case .slice(let parts): return "(\(try sql(parts[0])))[\(try list(Array(parts.dropFirst()), ":"))]"
        case .field(let base, let name): return "struct_extract(\(try sql(base)), \(sqlString(name)))"
        case .lambda(let parameter, let body): return try lambda(parameter, body)
        default: throw Binder.unsupported("this expression (\(Binder.name(expression)))", expression)
        }
    }

    /// A branch that is constant as a whole may be meant to fail for the rows that reach it.
    private mutating func result(_ expression: Expression) throws(LeibrixError) -> String {
        let first: Int = constants.count
        let text: String = try sql(expression)
        if constants.count > first, constants.last == text { constants.removeLast() }
        return text
    }

    private mutating func argument(_ scalar: Scalar) -> String {
        reads += 1
        let index: Int = arguments.firstIndex(of: scalar) ?? arguments.count
        if index == arguments.count { arguments.append(scalar) }
        if !isRounded { unroundedArguments.insert(index) }
        return "c\(index)"
    }

    private mutating func list(_ parts: [Expression], _ separator: String) throws(LeibrixError) -> String {
        var texts: [String] = []
        for part in parts { texts.append(try sql(part)) }
        return texts.joined(separator: separator)
    }

    private mutating func call(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> String {
        guard call.isPlain, !WindowFunctions.names.contains(call.name) else { throw Binder.unsupported("\(call.name)() here", expression) }
        functions.append(call.name)
        let wasRounded: Bool = isRounded
        isRounded = wasRounded || Self.rounding.contains(call.name)
        defer { isRounded = wasRounded }
        var texts: [String] = []
        for argument in call.arguments { texts.append((argument.alias.map { "\(sqlIdentifier($0)) := " } ?? "") + (try sql(argument))) }
        if let accessor = binder.duckDBAccessor(call, texts) { return accessor }
        if Self.takingUnits.contains(call.name) {
            let samples: [String] = zip(call.arguments, texts).map { argument, text in
                if case .constant(.string, _) = argument.kind { text } else { Self.sampleTime }
            }
            constants.append(Self.spelled(call, samples))
        }
        return Self.choosing.contains(call.name) ? choice(Self.spelled(call, texts)) : Self.spelled(call, texts)
    }

    /// Functions of times that take the name of a unit or a zone. An unknown one fails for any time, so a call with
    /// `sampleTime` counts among the constants.
    private static let takingUnits: Set<String> = [
        "date_diff", "date_part", "date_sub", "date_trunc", "datediff", "datepart", "datesub", "datetrunc", "extract",
        "timezone",
    ]
    private static let sampleTime: String = "CAST('2000-01-01 00:00:00+00' AS TIMESTAMPTZ)"

    private static func spelled(_ call: FunctionCall, _ texts: [String]) -> String {
        if call.isPostgres { return "system.pg_catalog.\(sqlIdentifier(call.name))(\(texts.joined(separator: ", ")))" }
        guard call.isOperator else { return "\(sqlIdentifier(call.name))(\(texts.joined(separator: ", ")))" }
        return texts.count == 1 ? "(\(call.name) \(texts[0]))" : "(\(texts.joined(separator: " \(call.name) ")))"
    }

    /// `x -> body` and `lambda x, y: body`.
    private mutating func lambda(_ parameter: Expression, _ body: Expression) throws(LeibrixError) -> String {
        var names: [String] = []
        switch parameter.kind {
        case .column(let parts) where parts.count == 1: names = parts
        case .call(let call) where call.name == "row":
            for case .column(let parts) in call.arguments.map(\.kind) where parts.count == 1 { names += parts }
        default: break
        }
        // Of a JSON text and a path the parser makes a lambda, too.
        guard !names.isEmpty, names.allSatisfy({ name in !binder.scope.columns.contains { $0.name.lowercased() == name.lowercased() } }) else {
            return "(\(try sql(parameter)) -> \(try sql(body)))"
        }
        let before = hidden
        hidden.formUnion(names.map { $0.lowercased() })
        defer { hidden = before }
        return "(lambda \(names.map(sqlIdentifier).joined(separator: ", ")): \(try sql(body)))"
    }

    private func constant(_ value: Value, _ type: DataType, _ expression: Expression) throws(LeibrixError) -> String {
        switch value {
        case .null: return type.base == .null ? "NULL" : "CAST(NULL AS \(type))"
        case .boolean(let flag): return flag ? "true" : "false"
        case .integer(let number): return "(\(number))"
        case .hugeInt(let number): return "(\(number))"
        case .double(let number): return "(CAST('\(number)' AS DOUBLE))"
        case .string(let text): return sqlString(text)
        case .decimal(let digits, _, let scale): return "(\(Value.decimalText(digits, scale: scale)))"
        case .date(let days): return "CAST('\(MomentText.date(Int64(days), .duckDB))' AS \(type))"
        case .timestamp(let micros): return "CAST('\(MomentText.timestamp(micros, .duckDB))' AS \(type))"
        case .timestampTZ(let micros):
            return "CAST('\(MomentText.timestamp(micros, zone: "+00", .duckDB))' AS \(type))"
        case .time, .uuid, .real: return "CAST('\(value.shownText)' AS \(type))"
        default: throw Binder.unsupported("a value of type \(type)", expression)
        }
    }

    private static func word(_ comparison: Comparison) -> String {
        switch comparison {
        case .equal: "="
        case .notEqual: "<>"
        case .less: "<"
        case .lessOrEqual: "<="
        case .greater: ">"
        case .greaterOrEqual: ">="
        case .distinct: "IS DISTINCT FROM"
        case .notDistinct: "IS NOT DISTINCT FROM"
        }
    }
}
