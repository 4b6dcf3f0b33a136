// Functions of time, and arithmetic with intervals.
internal import Base
internal import Columnar
internal import SQLPlanning

extension Binder {
    /// timestamp ± interval; nil for other calls.
    func bindTimeArithmetic(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> Scalar? {
        guard call.name == "+" || call.name == "-", call.arguments.count == 2 else { return nil }
        let rightInterval = IntervalConstant.read(call.arguments[1])
        let leftInterval = call.name == "+" ? IntervalConstant.read(call.arguments[0]) : nil
        guard let interval = rightInterval ?? leftInterval else { return nil }
        let operand = try bind(call.arguments[rightInterval != nil ? 0 : 1])
        guard operand.type.isTimestamp || operand.type.base == .date else { return nil }
        guard var result = Typing.cast(operand, to: operand.type.base == .date ? .timestamp : operand.type) else { return nil }
        let sign: Int64 = call.name == "-" ? -1 : 1
        let type = result.type
        if scope.hasOwnZone, type.base == .timestampTZ, scope.planVersion.isAtLeast(.third), interval.months == 0 {
            let hasDays: Bool = IntervalConstant.hasDays(call.arguments[rightInterval != nil ? 1 : 0])
            // Hours are equally long in every zone, but `asksZone` takes an addition of 24 or more for days.
            if !hasDays, interval.micros.magnitude >= 86_400_000_000 {
                return .call(.subtract, [result, .constant(.integer(-sign * interval.micros), type)], type)
            }
        }
        if interval.months != 0 { result = .call(.addMonths, [result, .constant(.integer(sign * interval.months), .bigInt)], type) }
        if interval.micros != 0 { result = .call(.add, [result, .constant(.integer(sign * interval.micros), type)], type) }
        return result
    }

    /// Where the window of a time begins.
    func windowStart(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> Scalar {
        let time = try bind(call.arguments[0])
        let sizes = call.arguments.dropFirst().compactMap(IntervalConstant.read)
        guard time.type.isTimestamp, sizes.count == call.arguments.count - 1, let size = sizes.first, sizes.allSatisfy({ $0.months == 0 }), size.micros > 0 else {
            throw LeibrixError(
                .streamWindow, "tumble() takes a relation, its event time and a fixed length", hint: "FROM tumble(s, ts, INTERVAL '1 minute')",
                position: expression.location.map { $0 + 1 })
        }
        let offset = sizes.count > 1 ? sizes[1].micros : 0
        return .call(.floorMultiple, [time, .constant(.integer(size.micros), .bigInt), .constant(.integer(offset), .bigInt)], time.type)
    }

    private static let units: [String: CalendarUnit] = [
        "microsecond": .microsecond, "microseconds": .microsecond, "millisecond": .millisecond, "milliseconds": .millisecond,
        "second": .second, "seconds": .second, "minute": .minute, "minutes": .minute, "hour": .hour, "hours": .hour, "day": .day,
        "days": .day, "week": .week, "weeks": .week, "month": .month, "months": .month, "quarter": .quarter, "quarters": .quarter,
        "year": .year, "years": .year, "dow": .dayOfWeek, "dayofweek": .dayOfWeek, "isodow": .isoDayOfWeek, "doy": .dayOfYear,
        "dayofyear": .dayOfYear, "epoch": .epoch,
    ]
    private static let truncations: Set<CalendarUnit> = [
        .microsecond, .millisecond, .second, .minute, .hour, .day, .week, .month, .quarter, .year,
    ]

    /// date_trunc, extract and the like; nil for other calls.
    func bindTime(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> Scalar? {
        switch (call.name, call.arguments.count) {
        case ("date_trunc", 2), ("datetrunc", 2), ("date_part", 2), ("datepart", 2):
            guard case .constant(.string(let name), _) = call.arguments[0].kind, let unit = Self.units[name.lowercased()] else {
                throw Self.unsupported("this unit of time", call.arguments[0])
            }
            let isTruncation = call.name.hasSuffix("trunc")
            return try timeFunction(unit, isTruncation: isTruncation, call.arguments[1], expression)
        case ("strftime", 2): return try formatted(call, expression)
        case ("epoch_ms", 1), ("epoch_us", 1):
            let operand = try bind(call.arguments[0])
            if operand.type.isTimestamp {
                let raw = Scalar.call(.reinterpret, [operand], .bigInt)
                return call.name == "epoch_us" ? raw : .call(.integerDivide, [.call(.floorMultiple, [raw, .constant(1_000, .bigInt), .constant(0, .bigInt)], .bigInt), .constant(1_000, .bigInt)], .bigInt)
            }
            guard operand.type.isInteger, call.name == "epoch_ms", let wide = Typing.cast(operand, to: .bigInt) else {
                throw mismatch("\(call.name)()", [operand.type], expression)
            }
            return .call(.reinterpret, [.call(.multiply, [wide, .constant(1_000, .bigInt)], .bigInt)], .timestamp)
        case ("epoch", 1): return try timeFunction(.epoch, isTruncation: false, call.arguments[0], expression)
        case (let name, 1):
            guard let unit = Self.units[name], unit != .microsecond || name == "microsecond" else { return nil }
            return try timeFunction(unit, isTruncation: false, call.arguments[0], expression)
        default: return nil
        }
    }

    /// strftime with a constant format.
    private func formatted(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> Scalar {
        let isSwapped = if case .constant(.string, _) = call.arguments[0].kind { true } else { false }
        let (argument, format) = isSwapped ? (call.arguments[1], call.arguments[0]) : (call.arguments[0], call.arguments[1])
        guard case .constant(.string(let text), _) = format.kind else { throw Self.unsupported("strftime() with a format that is no constant", expression) }
        // The finest part there is, in microseconds.
        let units: [Character: Int64] = [
            "Y": 86_400_000_000, "m": 86_400_000_000, "d": 86_400_000_000, "j": 86_400_000_000, "H": 3_600_000_000, "M": 60_000_000, "S": 1_000_000, "%": 86_400_000_000,
        ]
        var finest: Int64 = 86_400_000_000
        var rest = Substring(text)
        while let character = rest.popFirst() {
            if character != "%" { continue }
            guard let code = rest.popFirst() else { throw Self.unsupported("this format of strftime()", expression) }
            guard let unit = units[code] else { throw Self.unsupported("%\(code) in strftime()", expression, hint: "%Y %m %d %H %M %S %j can be.") }
            finest = min(finest, unit)
        }
        let time = try timeOperand(argument, expression).time
        return .call(.moreText(.timeText), [time, .constant(.string(text), .varchar), .constant(.integer(finest), .bigInt)], .varchar)
    }

    private func timeOperand(_ argument: Expression, _ expression: Expression) throws(LeibrixError) -> (operand: Scalar, time: Scalar) {
        let operand = try bind(argument)
        guard operand.type.isTimestamp || operand.type.base == .date, operand.type.base != .timestampTZ, let time = Typing.cast(operand, to: .timestamp)
        else { throw mismatch("function of time", [operand.type], expression) }
        return (operand, time)
    }

    private func timeFunction(
        _ unit: CalendarUnit, isTruncation: Bool, _ argument: Expression, _ expression: Expression
    ) throws(LeibrixError) -> Scalar {
        let (operand, time) = try timeOperand(argument, expression)
        if isTruncation {
            guard Self.truncations.contains(unit) else { throw Self.unsupported("truncation to this unit", expression) }
            let result = Scalar.call(.dateTrunc(unit), [time], .timestamp)
            return operand.type.base == .date && unit != .hour ? Typing.cast(result, to: .date) ?? result : result
        }
        if unit == .epoch {
            let raw = Scalar.call(.reinterpret, [time], .bigInt)
            guard let micros = Typing.cast(raw, to: .double) else { throw mismatch("epoch()", [operand.type], expression) }
            return .call(.divide, [micros, .constant(.double(1_000_000), .double)], .double)
        }
        if unit == .week { throw Self.unsupported("the number of the week", expression) }
        return .call(.datePart(unit), [time], .bigInt)
    }
}

/// INTERVAL '…' and INTERVAL n UNIT as the parser writes them.
enum IntervalConstant {
    static func read(_ expression: Expression) -> (months: Int64, micros: Int64)? {
        switch expression.kind {
        case .constant(.interval(let months, let days, let micros), _):
            return TimeText.adding(Double(days), (0, 86_400_000_000), to: (Int64(months), micros))
        case .cast(let inner, .interval, _):
            guard case .constant(.string(let text), _) = inner.kind else { return nil }
            return TimeText.interval(text)
        case .call(let call) where call.name.hasPrefix("to_") && call.arguments.count == 1:
            guard let unit = TimeText.unit(String(call.name.dropFirst(3))), let number = number(call.arguments[0]) else { return nil }
            return TimeText.adding(number, unit, to: (0, 0))
        default: return nil
        }
    }

    /// Whether a constant that `read` accepts is written with days or longer units, whose length depends on the zone.
    static func hasDays(_ expression: Expression) -> Bool {
        func isLong(_ word: Substring) -> Bool {
            TimeText.unit(String(word)).map { $0.months != 0 || $0.micros >= 86_400_000_000 } ?? false
        }
        switch expression.kind {
        case .constant(.interval(let months, let days, _), _): return months != 0 || days != 0
        case .constant(.string(let text), _):
            // PostgreSQL's dialect writes '24 hours' as '0 months 0 days 86400000000 microseconds'.
            let words: [Substring] = text.split { $0 == " " || $0 == "," }
            return zip(words, words.dropFirst()).contains { Double($0) != 0 && isLong($1) }
        case .cast(let inner, _, _): return hasDays(inner)
        case .call(let call): return isLong(call.name.dropFirst("to_".count))
        default: return true
        }
    }

    /// A number under casts and trunc(), which the parser puts round it.
    private static func number(_ expression: Expression) -> Double? {
        switch expression.kind {
        case .constant(.string(let text), _): return Double(text)
        case .constant(let value, let type): return type.isNumeric ? Constants.double(value) : nil
        case .cast(let inner, _, _): return number(inner)
        case .call(let call) where call.name == "trunc" && call.arguments.count == 1: return number(call.arguments[0])
        case .call(let call) where call.name == "-" && call.arguments.count == 1: return number(call.arguments[0]).map { -$0 }
        default: return nil
        }
    }
}
