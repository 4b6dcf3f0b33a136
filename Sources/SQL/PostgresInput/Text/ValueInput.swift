// PostgreSQL's input functions for the types there are here: what a text says as a value of a type, whether it comes as a parameter, in a
// COPY or as a constant.
package import Base
package import Columnar

package struct ValueInput {
    static let dimensionsMax = 6

    private let zone: TimeZone
    private let nowMicros: Int64?

    /// Timestamps with time zone that name none are in `zone`. Without `nowMicros`, `now` and `today` are refused.
    package init(zone: TimeZone, nowMicros: Int64? = nil) { (self.zone, self.nowMicros) = (zone, nowMicros) }

    package func value(_ text: String, _ type: DataType) throws(LeibrixError) -> Value { try value(text, type, depth: 0) }

    private func value(_ text: String, _ type: DataType, depth: Int) throws(LeibrixError) -> Value {
        if case .alias(let name, let base) = type, base != .varchar, name.lowercased().hasPrefix("reg"), Int64(trimmed(text)) == nil {
            return .string(text)
        }
        if type == .numeric { return .string(try NumericInput.text(text)) }
        switch type.base {
        case .null, .varchar, .enumeration, .other: return .string(text)
        case .boolean: return .boolean(try boolean(text))
        case .tinyInt: return .integer(Int64(try integer(text, Int8.self, "tinyint")))
        case .smallInt: return .integer(Int64(try integer(text, Int16.self, "smallint")))
        case .integer: return .integer(Int64(try integer(text, Int32.self, "integer")))
        case .bigInt: return .integer(try integer(text, Int64.self, "bigint"))
        case .unsignedTinyInt: return .unsigned(UInt64(try integer(text, UInt8.self, "utinyint")))
        case .unsignedSmallInt: return .unsigned(UInt64(try integer(text, UInt16.self, "usmallint")))
        case .unsignedInteger: return .unsigned(UInt64(try integer(text, UInt32.self, "uinteger")))
        case .unsignedBigInt: return .unsigned(try integer(text, UInt64.self, "ubigint"))
        case .hugeInt: return .hugeInt(try integer(text, Int128.self, "hugeint"))
        case .unsignedHugeInt: return .unsignedHugeInt(try integer(text, UInt128.self, "uhugeint"))
        case .real, .double, .decimal: return try fractional(text, type.base)
        case .blob: return .blob(try blob(text))
        case .bit: return .string(try bits(text))
        case .uuid: return .uuid(try uuid(text))
        case .list(let element), .array(let element, _): return try array(text, element, type, depth)
        case .structure(let fields): return try record(text, fields, depth)
        case .map, .union:
            throw LeibrixError(.notSupported, "parameters of type \(type) are not supported", hint: "Send text, and build the value in SQL.")
        default: return try TemporalInput(zone: zone, nowMicros: nowMicros).value(text, type.base)
        }
    }

    private func trimmed(_ text: String) -> Substring {
        var rest = Substring(text)
        while let first = rest.unicodeScalars.first, first.properties.isWhitespace { rest = rest.dropFirst() }
        while let last = rest.unicodeScalars.last, last.properties.isWhitespace { rest = rest.dropLast() }
        return rest
    }

    private func boolean(_ text: String) throws(LeibrixError) -> Bool {
        let word = trimmed(text).lowercased()
        if word == "1" || word == "on" { return true }
        if word == "0" || word == "of" || word == "off" { return false }
        if !word.isEmpty && ("true".hasPrefix(word) || "yes".hasPrefix(word)) { return true }
        if !word.isEmpty && ("false".hasPrefix(word) || "no".hasPrefix(word)) { return false }
        throw .invalidText("boolean", text)
    }

    private func integer<T: FixedWidthInteger>(_ text: String, _: T.Type, _ name: String) throws(LeibrixError) -> T {
        let digits = trimmed(text)
        if let value = T(digits) { return value }
        let unsigned = digits.hasPrefix("-") || digits.hasPrefix("+") ? digits.dropFirst() : digits
        let isNumber = !unsigned.isEmpty && unsigned.utf8.allSatisfy { (48...57).contains($0) }
        throw isNumber ? .outOfRange(name, text) : .invalidText(name, text)
    }

    private func fractional(_ text: String, _ type: DataType) throws(LeibrixError) -> Value {
        let digits = String(trimmed(text))
        switch type {
        case .real:
            guard let value = Float(floatText(digits)) else { throw .invalidText("real", text) }
            if isBeyond(value, digits) { throw .outOfRange("real", text) }
            return .real(value)
        case .double:
            guard let value = Double(floatText(digits)) else { throw .invalidText("double precision", text) }
            if isBeyond(value, digits) { throw .outOfRange("double precision", text) }
            return .double(value)
        default: return try DecimalInput.value(digits)
        }
    }

    /// Whether a number became infinite or zero because its type has no room for it.
    private func isBeyond(_ value: some BinaryFloatingPoint, _ text: String) -> Bool {
        (value.isInfinite || value.isZero) && text.utf8.prefix { $0 | 0x20 != UInt8(ascii: "e") }.contains { (49...57).contains($0) }
    }

    /// Swift reads hexadecimal and `nan(..)` too, PostgreSQL does not.
    private func floatText(_ text: String) -> String {
        let word = text.lowercased()
        switch word {
        case "nan": return "nan"
        case "infinity", "+infinity", "inf", "+inf": return "inf"
        case "-infinity", "-inf": return "-inf"
        default: return word.utf8.allSatisfy { (48...57).contains($0) || $0 == 0x2B || $0 == 0x2D || $0 == 0x2E || $0 == 0x65 } ? word : ""
        }
    }

    private func blob(_ text: String) throws(LeibrixError) -> [UInt8] {
        let bytes = Array(text.utf8)
        if bytes.starts(with: "\\x".utf8) {
            let digits = bytes.dropFirst(2).filter { $0 != 32 && $0 != 9 && $0 != 10 && $0 != 13 }
            guard digits.count % 2 == 0 else { throw .invalidText("bytea", text) }
            var out: [UInt8] = []
            for index in stride(from: 0, to: digits.count, by: 2) {
                guard let high = hexDigit(digits[index]), let low = hexDigit(digits[index + 1]) else { throw .invalidText("bytea", text) }
                out.append(high << 4 | low)
            }
            return out
        }
        return try escapedBlob(bytes, text)
    }

    private func escapedBlob(_ bytes: [UInt8], _ text: String) throws(LeibrixError) -> [UInt8] {
        var out: [UInt8] = []
        var index = 0
        while index < bytes.count {
            guard bytes[index] == UInt8(ascii: "\\") else {
                out.append(bytes[index])
                index += 1
                continue
            }
            if index + 1 < bytes.count, bytes[index + 1] == UInt8(ascii: "\\") {
                out.append(UInt8(ascii: "\\"))
                index += 2
            } else if index + 3 < bytes.count, (48...51).contains(bytes[index + 1]), bytes[index + 2...index + 3].allSatisfy({ (48...55).contains($0) }) {
                out.append((bytes[index + 1] - 48) << 6 | (bytes[index + 2] - 48) << 3 | (bytes[index + 3] - 48))
                index += 4
            } else {
                throw .invalidText("bytea", text)
            }
        }
        return out
    }

    private func hexDigit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case 48...57: byte - 48
        case 97...102: byte - 87
        case 65...70: byte - 55
        default: nil
        }
    }

    private func bits(_ text: String) throws(LeibrixError) -> String {
        let digits = text.hasPrefix("b") || text.hasPrefix("B") ? String(text.dropFirst()) : text
        guard digits.utf8.allSatisfy({ $0 == 48 || $0 == 49 }) else { throw .invalidText("bit", text) }
        return digits
    }

    private func uuid(_ text: String) throws(LeibrixError) -> UInt128 {
        var bits: UInt128 = 0
        var count = 0
        let given = trimmed(text)
        // Hyphens stand between groups of four digits.
        for byte in (given.first == "{" && given.last == "}" ? given.dropFirst().dropLast() : given).utf8 where byte != UInt8(ascii: "-") || count % 4 != 0 {
            guard let digit = hexDigit(byte), count < 32 else { throw .invalidText("uuid", text) }
            bits = bits << 4 | UInt128(digit)
            count += 1
        }
        guard count == 32 else { throw .invalidText("uuid", text) }
        return bits
    }

    /// (a,"b c",): a field without any character is NULL.
    private func record(_ text: String, _ fields: [DataType.Field], _ depth: Int) throws(LeibrixError) -> Value {
        var rest = trimmed(text).unicodeScalars[...]
        let malformed = LeibrixError(.invalidValue, "malformed record literal: \"\(text.prefix(200))\"", hint: "Write \(fields.count) fields: (a,b).")
        guard rest.popFirst() == "(", rest.popLast() == ")" else { throw malformed }
        var (items, isQuoted) = ([String?.none], false)
        while let letter = rest.popFirst() {
            if letter == ",", !isQuoted {
                items.append(nil)
                continue
            }
            let isEscape = letter == "\\" || letter == "\"" && isQuoted && rest.first == "\""
            if letter == "\"", !isEscape { isQuoted.toggle() }
            let meant = isEscape ? rest.popFirst() : letter == "\"" ? nil : letter
            items[items.count - 1] = (items[items.count - 1].take() ?? "") + (meant.map(String.init) ?? "")
        }
        guard !isQuoted, items.count == fields.count else { throw malformed }
        return .structure(
            try zip(fields, items).map { (field, item) throws(LeibrixError) in
                .init(field.name, try item.map { text throws(LeibrixError) in try value(text, field.type, depth: depth + 1) } ?? .null)
            })
    }

    // MARK: - Arrays

    private func array(_ text: String, _ element: DataType, _ type: DataType, _ depth: Int) throws(LeibrixError) -> Value {
        if type.isVector {
            var items: [Value] = []
            for word in text.split(separator: " ") { items.append(try value(String(word), element, depth: depth + 1)) }
            return .list(items)
        }
        guard depth < Self.dimensionsMax else {
            throw LeibrixError(.limitExceeded, "an array has more than \(Self.dimensionsMax) dimensions")
        }
        var scanner = ArrayScanner(text)
        guard let pieces = scanner.pieces() else {
            throw LeibrixError(.invalidValue, "malformed array literal: \"\(text.prefix(200))\"", hint: "Write {1,2,3}.")
        }
        var items: [Value] = []
        for piece in pieces {
            switch piece {
            case .null: items.append(.null)
            case .value(let text): items.append(try value(text, element, depth: depth + 1))
            case .nested(let text):
                // An array type of PostgreSQL has any number of dimensions.
                if case .list = element.base { items.append(try value(text, element, depth: depth + 1)) } else {
                    items.append(try array(text, element, .list(element), depth + 1))
                }
            }
        }
        return .list(items)
    }
}

extension DataType {
    /// int2vector or oidvector.
    package var isVector: Bool {
        if case .alias(let name, _) = self { return ["int2vector", "oidvector"].contains(name.lowercased()) }
        return false
    }
}

extension LeibrixError {
    package static func invalidText(_ type: String, _ text: String, sqlState: String? = nil) -> LeibrixError {
        LeibrixError(.invalidValue, "invalid input syntax for type \(type): \"\(text.prefix(200))\"", hint: "Write it as the type has it, or cast it.", sqlState: sqlState)
    }

    package static func outOfRange(_ type: String, _ text: String) -> LeibrixError {
        LeibrixError(.outOfRange, "value \"\(text.prefix(200))\" is out of range for type \(type)")
    }
}
