// Reads what AvroEncoder describes. The input is untrusted: lengths are checked, and the depth and the number of
// values are limited, since a few bytes can announce billions of nulls.
package import Base
package import Columnar

package struct AvroDecoder {
    private static let depthMax = 64
    private var rest: ArraySlice<UInt8>
    private var valuesLeft: Int

    package init(_ bytes: ArraySlice<UInt8>) {
        rest = bytes
        valuesLeft = 1_024 + 4 * bytes.count
    }

    package var isAtEnd: Bool { rest.isEmpty }

    /// Records and maps become `.structure`, arrays `.list`. Throws `invalidValue`.
    package mutating func value(_ schema: AvroSchema, depth: Int = 0) throws(LeibrixError) -> Value {
        valuesLeft -= 1
        guard valuesLeft > 0, depth < Self.depthMax else { throw malformed("it is too large or too deep") }
        switch schema {
        case .null: return .null
        case .boolean: return .boolean(try take(1).first != 0)
        case .int, .long: return .integer(try long())
        case .float: return .real(Float(bitPattern: try take(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }))
        case .double: return .double(Double(bitPattern: try take(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }))
        case .bytes: return .blob(Array(try take(nil)))
        case .fixed(let size): return .blob(Array(try take(size)))
        case .string, .uuid: return .string(try string())
        case .date: return .date(Int32(try scaled(by: 1, within: -Int64(Int32.max)...Int64(Int32.max))))
        case .time(let unit): return .time(try scaled(by: unit, within: 0...86_400_000_000))
        case .timestamp(let unit, let isUTC):
            let micros = try scaled(by: unit, within: -Int64.max...Int64.max)
            return isUTC ? .timestampTZ(micros) : .timestamp(micros)
        case .decimal(let width, let scale, let size): return .decimal(try digits(size), width: width, scale: scale)
        case .enumeration(let symbols): return .string(try element(of: symbols))
        case .union(let branches): return try value(try element(of: branches), depth: depth + 1)
        case .record(let fields):
            return .structure(
                try fields.map { (field) throws(LeibrixError) in
                    Value.Field(field.name, try value(field.schema, depth: depth + 1))
                })
        case .array(let item):
            var items: [Value] = []
            while let count = try block() { for _ in 0..<count { items.append(try value(item, depth: depth + 1)) } }
            return .list(items)
        case .map(let item):
            var entries: [Value.Field] = []
            while let count = try block() {
                for _ in 0..<count { entries.append(Value.Field(try string(), try value(item, depth: depth + 1))) }
            }
            return .structure(entries)
        }
    }

    private mutating func long() throws(LeibrixError) -> Int64 {
        var bits: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            guard let byte = rest.popFirst() else { break }
            bits |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return Int64(bits >> 1) ^ -Int64(bits & 1) }
        }
        throw malformed("a number has no end")
    }

    private mutating func scaled(by unit: Int64, within range: ClosedRange<Int64>) throws(LeibrixError) -> Int64 {
        let (product, overflows) = try long().multipliedReportingOverflow(by: unit)
        guard !overflows, range.contains(product) else { throw malformed("a date or time is out of range") }
        return product
    }

    private mutating func digits(_ size: Int?) throws(LeibrixError) -> Int128 {
        let bytes = try take(size)
        let sign: Int128 = bytes.first ?? 0 < 0x80 ? 0 : -1
        let digits = bytes.reduce(sign) { $0 << 8 | Int128($1) }
        guard bytes.count <= 16, digits.magnitude < 100_000_000_000_000_000_000_000_000_000_000_000_000 else {
            throw malformed("a decimal has over 38 digits")
        }
        return digits
    }

    /// With nil, the length precedes the bytes.
    private mutating func take(_ size: Int?) throws(LeibrixError) -> ArraySlice<UInt8> {
        let count = if let size { size } else { Int(try long()) }
        guard (0...rest.count).contains(count) else { throw malformed("it ends inside a value") }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    private mutating func string() throws(LeibrixError) -> String {
        guard let text = String(validating: try take(nil), as: UTF8.self) else {
            throw malformed("a string is not UTF-8")
        }
        return text
    }

    private mutating func element<T>(of choices: [T]) throws(LeibrixError) -> T {
        let index = Int(try long())
        guard choices.indices.contains(index) else { throw malformed("there is no branch or symbol \(index)") }
        return choices[index]
    }

    /// The item count of the next block; nil after the last.
    private mutating func block() throws(LeibrixError) -> UInt64? {
        let count = try long()
        if count < 0 { _ = try long() }
        return count == 0 ? nil : count.magnitude
    }

    private func malformed(_ reason: String) -> LeibrixError {
        LeibrixError(.invalidValue, "the Avro record cannot be read: \(reason)")
    }
}
