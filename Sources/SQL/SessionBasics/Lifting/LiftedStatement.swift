package import Base
package import Columnar
internal import Platform
internal import PostgresInput
internal import SQLPlanning
package import SQLSyntax

/// A client's statement as one with parameters in the place of its values, and what each run gives for those.
package struct LiftedStatement: Sendable {
    /// The name of the session's zone, for a time that has none. nil where the engine's dialect may read it otherwise.
    package typealias Zone = String?

    package let original: String
    private let widths: TextShape.Widths
    private let isForIndex: Bool
    /// By the parameters of the plan. Those at the places in `clientNumbers` are given by the client.
    private var values: [Value] = []
    private var clientNumbers: [(place: Int, number: Int)] = []

    /// nil unless each literal is a plain value of its parameter's type.
    package init?(
        _ original: String, _ literals: some Sequence<TextShape.Literal>, as types: [DataType],
        _ widths: TextShape.Widths, isForIndex: Bool, zone: Zone
    ) {
        (self.original, self.widths, self.isForIndex) = (original, widths, isForIndex)
        values.reserveCapacity(types.count)
        for literal in literals {
            guard values.count < types.count, let value = literal.value(as: types[values.count], zone) else {
                return nil
            }
            if case .parameter(let number) = literal { clientNumbers.append((values.count, number)) }
            values.append(value)
        }
        guard values.count == types.count else { return nil }
    }

    /// The types that the client is told. nil if it has a parameter that the text does not name, or uses in two types.
    package func clientTypes(planned: [DataType], given: [DataType?]) -> [DataType]? {
        var types: [DataType?] = given
        for (place, number) in clientNumbers {
            guard
                clientNumbers.first(where: { $0.number == number }).map({ planned[$0.place] }) == planned[place]
                    || number <= given.count && given[number - 1] != nil
            else { return nil }
            types += repeatElement(nil, count: max(number - types.count, 0))
            // A declared numeric gets the digits that the plan has found for it.
            if types[number - 1]?.isDecimal != false { types[number - 1] = planned[place] }
        }
        return types.contains(nil) ? nil : types.compactMap(\.self)
    }

    package func parameters(_ given: [Value]) -> [Value] {
        var all: [Value] = values
        for (place, number) in clientNumbers { all[place] = given[number - 1] }
        return all
    }

    /// The error with its position in the client's text. `sql` is the text with parameters.
    package func located(_ error: LeibrixError, in sql: String) -> LeibrixError {
        guard let position = error.position, let text = try? SQLText(original),
            let shape = TextShape(text, tokens: 0..<text.tokens.count - 1), shape.slots.count == widths.count
        else { return error }
        var error = error
        let offset: Int = String.UnicodeScalarView(sql.unicodeScalars.prefix(position - 1)).reduce(0) {
            $0 + $1.utf8.count
        }
        let own: Int = shape.offset(ofParameterized: offset, widths, castsDecimals: !isForIndex)
        error.position = text.characters(before: text.tokens[0].start + own) + 1
        return error
    }
}

extension TextShape {
    /// The types to plan its text with: as PostgreSQL types each literal, or as the client has declared a parameter.
    package func types(of text: Parameterized, given: [DataType?]) -> [DataType?] {
        text.sources.map { literal, slot in
            switch literal {
            case .integer(let number): return Int32(exactly: number) != nil ? .integer : .bigInt
            case .decimal(_, let digits, let scale): return .decimal(width: max(digits, scale), scale: scale)
            case .string: return slots[slot].isInterval ? .varchar : nil
            case .parameter(let number):
                // Drivers give each integer the smallest type, which would make each list another statement.
                let type: DataType? = number <= given.count ? given[number - 1] : nil
                return slots[slot].isList && type == .smallInt ? .integer : type
            }
        }
    }

    /// The slots with a literal that is no plain value of the type that was planned for it.
    package func misfits(of text: Parameterized, _ types: [DataType], zone: LiftedStatement.Zone) -> [Int] {
        zip(text.sources, types).filter { $0.literal.value(as: $1, zone) == nil }.map(\.0.slot)
    }
}

extension TextShape.Literal {
    /// Literals of one class have one type wherever they stand: the engine types whole numbers by their size.
    package var sizeClass: Int {
        switch self {
        case .string, .parameter: 0
        case .decimal(_, let digits, let scale): 256 + Int(digits) * 32 + Int(scale)
        case .integer(let number):
            number.magnitude < 128 ? 1 : number.magnitude < 32_768 ? 2 : number.magnitude < 2_147_483_648 ? 3 : 4
        }
    }

    fileprivate func value(as type: DataType, _ zone: LiftedStatement.Zone) -> Value? {
        switch (self, type) {
        case (.parameter, _): return .null
        case (.integer(let number), .integer): return Int32(exactly: number).map { _ in .integer(number) }
        case (.integer(let number), .bigInt): return .integer(number)
        case (.decimal(let number, _, let scale), .decimal(let width, let wanted)):
            return scale == wanted ? .decimal(Int128(number), width: width, scale: scale) : nil
        case (.string(let text), .varchar): return Self.isPlain(text) ? .string(text) : nil
        case (.string(let text), .timestamp), (.string(let text), .timestampTZ):
            guard let hasZone = Self.namesZone(text), !hasZone || type == .timestampTZ,
                let zone = hasZone || type == .timestamp ? .utc : zone.flatMap(TimeZone.init(named:))
            else { return nil }
            return try? TemporalInput(zone: zone).value(text, type)
        case (.string(let text), .list(let item)) where [.smallInt, .integer, .bigInt, .uuid, .varchar].contains(item):
            // A constant's type has as many dimensions as its text.
            guard text.first == "{", !text.dropFirst().contains("{"),
                case .list(let items)? = try? ValueInput(zone: .utc).value(text, type)
            else { return nil }
            return items.allSatisfy { $0.text.map(Self.isPlain) ?? true } ? .list(items) : nil
        case (.string(let text), _): return literalValue(text, type)
        default: return nil
        }
    }

    /// Whether trailing blanks count is decided for a constant, by what it meets.
    private static func isPlain(_ text: String) -> Bool {
        text.momentWord == nil && text.utf8.last != UInt8(ascii: " ")
    }

    /// nil unless the text is an ISO date or time, which every dialect and DateStyle reads alike.
    private static func namesZone(_ text: String) -> Bool? {
        let (zero, nine): (UInt8, UInt8) = (UInt8(ascii: "0"), UInt8(ascii: "9"))
        var form: ArraySlice<UInt8> = text.utf8.map { (zero...nine).contains($0) ? zero : $0 }[...]
        func take(_ spellings: String...) -> Bool {
            guard let found = spellings.first(where: { form.starts(with: $0.utf8) }) else { return false }
            form = form.dropFirst(found.utf8.count)
            return true
        }
        guard take("0000-00-00") else { return nil }
        let hasTime: Bool = take(" 00:00:00", "T00:00:00")
        if hasTime { _ = take(".000000", ".00000", ".0000", ".000", ".00", ".0") }
        let hasZone: Bool = hasTime && take("+00:00", "-00:00", "+00", "-00", "Z")
        // The dialects differ on hour 24 and on leap seconds.
        let isOrdinary: Bool = !text.utf8.dropFirst(11).starts(with: "24".utf8) && text.utf8.dropFirst(17).first != 0x36
        return form.isEmpty && isOrdinary ? hasZone : nil
    }
}
