// MySQL's binary JSON, as the text that a SELECT gives. Words are u16 in small containers and u32 in large ones;
// offsets count from the container's start.
//
//   document   type u8 · value
//   container  count · size · (key offset · key length u16)… · (type u8 · offset or inline value)… · keys · values
internal import Base
internal import Mirrors

struct BinaryJSON {
    /// Offsets could make containers share their values; no real document has more values than bytes.
    private var valuesLeft: Int

    static func text(_ document: ArraySlice<UInt8>) throws(LeibrixError) -> String {
        guard let type = document.first else { return "null" }
        var json = BinaryJSON(valuesLeft: document.count)
        return try json.value(type, document.dropFirst(), depth: 0)
    }

    private mutating func value(_ type: UInt8, _ bytes: ArraySlice<UInt8>, depth: Int) throws(LeibrixError) -> String {
        valuesLeft -= 1
        guard valuesLeft >= 0, depth <= JSON.depthMax else { throw LogReader.malformed }
        var reader = LogReader(bytes)
        switch type {
        case 0...3: return try container(bytes, isObject: type < 2, word: type & 1 == 0 ? 2 : 4, depth: depth)
        case 4: return [1: "true", 2: "false"][try reader.byte()] ?? "null"
        case 5...10: return try reader.integerText(2 << ((type - 5) / 2), isUnsigned: type & 1 == 0)
        case 11: return Self.text(Double(bitPattern: try reader.littleEndian(8)))
        case 12: return Self.quoted(try reader.text(try Self.length(&reader)))
        case 15: return try Self.opaque(try reader.byte(), try reader.take(try Self.length(&reader)))
        default: throw LogReader.malformed
        }
    }

    private mutating func container(_ bytes: ArraySlice<UInt8>, isObject: Bool, word: Int, depth: Int)
        throws(LeibrixError) -> String
    {
        var entries = LogReader(bytes)
        let count = Int(try entries.littleEndian(word))
        try entries.take(word)
        var keys = LogReader(try entries.take(isObject ? count * (word + 2) : 0))
        var items: [String] = []
        for _ in 0..<count {
            var item = ""
            if isObject {
                var key = LogReader(bytes.dropFirst(Int(try keys.littleEndian(word))))
                item = Self.quoted(try key.text(try keys.littleEndian(2))) + ": "
            }
            let type = try entries.byte()
            let isInline = (4...(word == 2 ? 6 : 8)).contains(type)
            let content = isInline ? try entries.take(word) : bytes.dropFirst(Int(try entries.littleEndian(word)))
            items.append(item + (try value(type, content, depth: depth + 1)))
        }
        return (isObject ? "{" : "[") + items.joined(separator: ", ") + (isObject ? "}" : "]")
    }

    /// A value of a column type: DECIMAL (246), DATE (10), TIME (11), DATETIME (12) or TIMESTAMP (7).
    private static func opaque(_ type: UInt8, _ bytes: ArraySlice<UInt8>) throws(LeibrixError) -> String {
        var reader = LogReader(bytes)
        if type == 246 {
            return try reader.decimalText(precision: Int(try reader.byte()), scale: Int(try reader.byte()))
        }
        guard [7, 10, 11, 12].contains(type) else {
            // The server breaks lines after 76 characters.
            let lines = stride(from: 0, to: bytes.count, by: 57).map {
                Base64.encode(Array(bytes.dropFirst($0).prefix(57)))
            }
            return quoted("base64:type\(type):" + lines.joined(separator: "\n"))
        }
        let packed = Int64(bitPattern: try reader.littleEndian(8))
        let (bits, micros) = (Int(packed.magnitude >> 24), Int(packed.magnitude & 0xFF_FFFF))
        let text =
            type == 11
            ? (packed < 0 ? "-" : "") + PackedTime.time(bits, micros: micros)
            : PackedTime.dateTime(bits, micros: micros)
        return JSON.string(type == 10 ? String(text.prefix(10)) : text).text()
    }

    /// The shortest digits, with an exponent only below 1e-15, and for whole numbers from 1e15 on.
    private static func text(_ number: Double) -> String {
        let parts = "\(number.magnitude)".split(separator: "e")
        let written = parts[0].filter { $0 != "." }
        var digits = String(written.drop { $0 == "0" })
        // The number is 0.DIGITS × 10^point.
        let point =
            parts[0].prefix { $0 != "." }.count - (written.count - digits.count)
            + (parts.count > 1 ? Int(parts[1]) ?? 0 : 0)
        while digits.last == "0" { digits.removeLast() }
        let sign = number.sign == .minus ? "-" : ""
        if digits.isEmpty { return sign + "0.0" }
        if point < -14 || point > 15 && digits.count <= point {
            return "\(sign)\(digits.prefix(1))\(digits.count > 1 ? "." : "")\(digits.dropFirst())e\(point - 1)"
        }
        if point <= 0 { return sign + "0." + String(repeating: "0", count: -point) + digits }
        digits += String(repeating: "0", count: max(0, point + 1 - digits.count))
        return "\(sign)\(digits.prefix(point)).\(digits.dropFirst(point))"
    }

    private static let escapes: [Unicode.Scalar: String] = [
        "\"": "\\\"", "\\": "\\\\", "\u{8}": "\\b", "\u{C}": "\\f", "\n": "\\n", "\r": "\\r", "\t": "\\t",
    ]

    private static func quoted(_ text: String) -> String {
        var result = "\""
        for scalar in text.unicodeScalars {
            if scalar.value >= 32, scalar != "\"", scalar != "\\" {
                result.unicodeScalars.append(scalar)
            } else {
                result += escapes[scalar] ?? "\\u00\(scalar.value < 16 ? "0" : "")\(String(scalar.value, radix: 16))"
            }
        }
        return result + "\""
    }

    /// Seven bits a byte, lowest first.
    private static func length(_ reader: inout LogReader) throws(LeibrixError) -> Int {
        var length = 0
        for shift in stride(from: 0, to: 35, by: 7) {
            let byte = try reader.byte()
            length |= Int(byte & 0x7F) << shift
            if byte < 0x80 { return length }
        }
        throw LogReader.malformed
    }
}
