// Constants are evaluated when a stream is created, by the rules of a SELECT. One that fails is no fault of a row: it
// would drop them all, so the query is refused. Streams of earlier plan versions keep their plans, since their logs must
// replay to the same results.
internal import Base
internal import Columnar
internal import SQLPlanning

extension Binder {
    private var evaluatesConstants: Bool { scope.library != nil && scope.planVersion.isAtLeast(.fifth) }

    // MARK: Literals

    /// Functions whose arguments have one type.
    private static let unifying: Set<String> = ["greatest", "least", "nullif", "ifnull"]
    /// Functions in which a text beside a time may be a time, but also an interval or a unit.
    private static let ofTimes: Set<String> = [
        "-", "date_bin", "time_bucket", "date_diff", "datediff", "date_sub",
    ]

    private static let clockWords: Set<Substring> = ["now", "today", "tomorrow", "yesterday"]

    /// The expression with each quoted operand read as the type that its place gives it, as in `day > 'Jan 2, 2026'`.
    func readingLiterals(of expression: Expression) throws(LeibrixError) -> Expression {
        guard evaluatesConstants else { return expression }
        var made: Expression = expression
        switch expression.kind {
        case .cast(let inner, let type, false) where type.base != .boolean && type.base != .interval && !type.isNumeric:
            made.kind = try read(computedText(inner, castTo: type), as: type)?.kind ?? expression.kind
        case .comparison(let comparison, let left, let right):
            let sides: [Expression] = try readAlike([left, right])
            made.kind = .comparison(comparison, sides[0], sides[1])
        case .between(let operand, let lower, let upper):
            let parts: [Expression] = try readAlike([operand, lower, upper])
            made.kind = .between(parts[0], lower: parts[1], upper: parts[2])
        case .inList(let operand, let items, let isNegated):
            let parts: [Expression] = try readAlike([operand] + items)
            made.kind = .inList(parts[0], Array(parts.dropFirst()), isNegated: isNegated)
        case .coalesce(let parts): made.kind = .coalesce(try readAlike(parts))
        case .conditional(let branches, let otherwise):
            let results: [Expression] = try readAlike(branches.map(\.result) + [otherwise])
            let typed = zip(branches, results).map { Expression.Branch(condition: $0.condition, result: $1) }
            made.kind = .conditional(typed, otherwise: results[branches.count])
        case .call(var call) where Self.unifying.contains(call.name):
            call.arguments = try readAlike(call.arguments)
            made.kind = .call(call)
        case .call(var call) where call.name == "+":
            guard let type = typeBesideLiterals(call.arguments), type.isTimestamp || type == .interval else { break }
            call.arguments = try call.arguments.map { (operand) throws(LeibrixError) in
                try read(operand, as: .interval) ?? operand
            }
            made.kind = .call(call)
        case .call(var call) where Self.ofTimes.contains(call.name):
            guard let type = typeBesideLiterals(call.arguments), type.isTimestamp || type == .date else { break }
            call.arguments = call.arguments.map { (try? read($0, as: type)) ?? $0 }
            made.kind = .call(call)
        default: break
        }
        return made
    }

    /// A constant text that is cast to a time, such as `'20260102'::text::date`, as a literal.
    private func computedText(_ operand: Expression, castTo type: DataType) -> Expression {
        guard type.isTimestamp || type == .date, Self.readsNothing(operand),
            case .constant(.string(let text), .varchar)? = try? bind(operand)
        else { return operand }
        return Expression(.constant(.string(text), .varchar), location: operand.location)
    }

    private static func readsNothing(_ expression: Expression) -> Bool {
        switch expression.kind {
        case .constant: true
        case .cast(let inner, _, _): readsNothing(inner)
        case .call(let call): call.arguments.allSatisfy(readsNothing)
        default: false
        }
    }

    private func readAlike(_ operands: [Expression]) throws(LeibrixError) -> [Expression] {
        if scope.planVersion.isAtLeast(.sixth), let labelled = withLabels(operands) { return labelled }
        guard let type = typeBesideLiterals(operands) else { return operands }
        return try operands.map { (operand) throws(LeibrixError) in try read(operand, as: type) ?? operand }
    }

    /// Beside a cast to an enum its labels are cast too, or the library would make texts of all, which sort otherwise.
    private func withLabels(_ operands: [Expression]) -> [Expression]? {
        guard operands.contains(where: { Self.quoted($0) != nil }) else { return nil }
        for operand in operands where Self.isCastToUsersType(operand) {
            guard let type = libraryType(of: operand), case .enumeration(let labels) = type else { continue }
            return operands.map { operand in
                Self.quoted(operand).map(labels.contains) == true
                    ? Expression(.cast(operand, type, isTry: false), location: operand.location) : operand
            }
        }
        return nil
    }

    /// Also inside the dialect's markers.
    private static func isCastToUsersType(_ expression: Expression) -> Bool {
        switch expression.kind {
        case .cast(_, .other, _), .cast(_, .enumeration, _): true
        case .call(let call): call.name.hasPrefix("lbx_") && call.arguments.contains(where: isCastToUsersType)
        default: false
        }
    }

    /// The common type of the operands that are not quoted; nil if none is quoted.
    private func typeBesideLiterals(_ operands: [Expression]) -> DataType? {
        guard operands.contains(where: { Self.quoted($0) != nil }) else { return nil }
        var common: DataType = .null
        for operand in operands where Self.quoted(operand) == nil {
            // Binding every level twice would take exponential time, so these go by the type of their own operands.
            let type: DataType? =
                switch operand.kind {
                case .conditional(let branches, let otherwise): typeOfResults(branches.map(\.result) + [otherwise])
                case .coalesce(let parts): typeOfResults(parts)
                default: (try? bind(operand))?.type ?? (isInterval(operand) ? DataType.interval : nil)
                }
            guard let type, let next = Typing.common(common, type) else { return nil }
            common = next
        }
        return common
    }

    /// The engine holds no intervals, so only the library knows.
    private func isInterval(_ expression: Expression) -> Bool { libraryType(of: expression) == DataType.interval }

    private func libraryType(of expression: Expression) -> DataType? {
        var text = ForeignText(self)
        guard let library = scope.library, let sql = try? text.sql(expression) else { return nil }
        return (try? library.expression(sql, text.arguments.map(\.type), functions: text.functions))?.type
    }

    private func typeOfResults(_ results: [Expression]) -> DataType? {
        typeBesideLiterals(results + [Expression(.constant(.string(""), .varchar))])
    }

    private static func quoted(_ expression: Expression) -> String? {
        if case .constant(.string(let text), .varchar) = expression.kind { text } else { nil }
    }

    /// nil for what is no quoted literal, and for a type that has no such constants here.
    func read(_ literal: Expression, as wanted: DataType) throws(LeibrixError) -> Expression? {
        guard evaluatesConstants, let text = Self.quoted(literal) else { return nil }
        // The engine compares the texts of such values, so the library must spell the literal.
        if case .alias("jsonb", _) = wanted {
            return Expression(.cast(literal, .other("jsonb"), isTry: false), location: literal.location)
        }
        guard let type = Self.literalType(text, beside: wanted) else { return nil }
        let words: [Substring] = text.lowercased().split { !$0.isLetter }
        if !type.isNumeric, !Self.clockWords.isDisjoint(with: words) {
            throw .varying("the clock")
        }
        var made: Expression = literal
        do throws(LeibrixError) {
            guard let value = try scope.library?.value(of: text, as: type) else { return nil }
            made.kind = .constant(value, type)
            if case .interval(let months, let days, let micros) = value {
                let plain: Value = .string("\(months) months \(days) days \(micros) microseconds")
                made.kind = .cast(Expression(.constant(plain, .varchar)), .interval, isTry: false)
            }
        } catch {
            var error: LeibrixError = error
            error.position = literal.location.map { $0 + 1 }
            throw error
        }
        return made
    }

    private static func literalType(_ text: String, beside type: DataType) -> DataType? {
        switch type {
        case .date, .time, .timestamp, .timestampTZ, .interval, .boolean, .uuid, .real, .double: return type
        case .decimal(let width, let scale):
            // The literal keeps all its digits: 1.234 is not 1.23.
            let digits: Int = text.drop { $0 != "." }.dropFirst().prefix { $0.isNumber }.count
            let extra: Int = min(digits - Int(scale), 38 - Int(width))
            return extra > 0 ? .decimal(digits: Int(width) + extra, scale: Int(scale) + extra) : type
        default: return type == type.base && type.integerRange != nil ? type : nil
        }
    }

    // MARK: Failures

    /// Throws if a part of what the library evaluates reads no column, and fails.
    func requireValidConstants(in text: ForeignText, _ expression: Expression) throws(LeibrixError) {
        // A stored stream must open even if a function has got a body that fails.
        guard evaluatesConstants, let library = scope.library, !text.functions.contains(where: library.isReplaceable)
        else { return }
        for sql in text.constants {
            do throws(LeibrixError) {
                _ = try (try? library.expression(sql, [], functions: []))?.constant()
            } catch {
                var error: LeibrixError = error
                error.position = expression.location.map { $0 + 1 }
                throw error
            }
        }
    }

    /// The same of what the engine's own instructions evaluate.
    func requireValidConstants(in scalar: Scalar, _ expression: Expression) throws(LeibrixError) {
        guard evaluatesConstants else { return }
        let parts: [Scalar] = scalar.computedConstants.filter(\.foreignCalls.isEmpty)
        guard !parts.isEmpty else { return }
        let program: Program = ProgramCompiler.compile(parts, inputTypes: [])
        program.run(Chunk(count: 1, columns: .absent))
        guard program.failed, let failure = HotPathError(rawValue: 9000 + UInt16(program.errors[0])) else { return }
        let sqlState: String =
            switch failure {
            case .divisionByZero: "22012"
            case .overflow: "22003"
            case .invalidCast: "22P02"
            default: "22023"
            }
        throw LeibrixError(
            .invalidValue, "a constant of the query cannot be computed: \(failure.message)",
            hint: "Correct it, since every row would be dropped.", position: expression.location.map { $0 + 1 },
            sqlState: sqlState)
    }
}
