// The canonical text of a jsonb value, for rows that do not pass through the engine: the same as its cast in
// DuckDBPostgres/functions/json.
// Keys are ordered by length, then by bytes, the last of equal ones counts; numbers have no exponent.
internal import Base

enum JSONBText {
    static func canonical(_ text: String) throws(LeibrixError) -> String {
        var parser = Parser(bytes: Array(text.utf8))
        try parser.value(depth: 0)
        parser.skipBlanks()
        guard parser.at == parser.bytes.count else { throw Parser.invalid }
        return String(decoding: parser.out, as: UTF8.self)
    }

    private struct Parser {
        static let depthMax = 1_000
        static let keysMax = 4_000_000
        static let bytesMax = 1 << 28 - 1
        static var invalid: LeibrixError { LeibrixError(.invalidValue, "invalid input syntax for type json", hint: "Strings and names stand in double quotes.") }

        let bytes: [UInt8]
        var at = 0
        /// All values are written here, so that memory stays in proportion to the text.
        var out: [UInt8] = []

        private var next: UInt8 { at < bytes.count ? bytes[at] : 0 }

        mutating func skipBlanks() {
            while at < bytes.count, [0x20, 0x09, 0x0A, 0x0D].contains(bytes[at]) { at += 1 }
        }

        private mutating func take(_ byte: Unicode.Scalar) -> Bool {
            skipBlanks()
            guard next == UInt8(ascii: byte) else { return false }
            at += 1
            return true
        }

        mutating func value(depth: Int) throws(LeibrixError) {
            guard depth <= Self.depthMax else { throw LeibrixError(.limitExceeded, "json is nested deeper than \(Self.depthMax) levels", sqlState: "54001") }
            skipBlanks()
            switch next {
            case UInt8(ascii: "{"): try object(depth)
            case UInt8(ascii: "["): try array(depth)
            case UInt8(ascii: "\""): out += Self.quoted(try string())
            case UInt8(ascii: "-"), 0x30...0x39: out += try number()
            default:
                let word = ["true", "false", "null"].first { bytes[at...].starts(with: $0.utf8) }
                guard let word else { throw Self.invalid }
                at += word.utf8.count
                out += word.utf8
            }
            guard out.count <= Self.bytesMax else { throw Self.tooLarge("\(Self.bytesMax) bytes") }
        }

        private static func tooLarge(_ limit: String) -> LeibrixError {
            LeibrixError(.limitExceeded, "json has more than \(limit)", hint: "Split the document into several rows.")
        }

        /// Members are written as they come, and then put in order.
        private mutating func object(_ depth: Int) throws(LeibrixError) {
            at += 1
            out += "{".utf8
            let start = out.count
            var members: [(key: [UInt8], text: Range<Int>)] = []
            if !take("}") {
                repeat {
                    skipBlanks()
                    guard next == UInt8(ascii: "\"") else { throw Self.invalid }
                    let (key, begin) = (try string(), out.count - start)
                    guard take(":") else { throw Self.invalid }
                    out += Self.quoted(key)
                    out += ": ".utf8
                    try value(depth: depth + 1)
                    members.append((key, begin..<out.count - start))
                    if members.count > Self.keysMax { throw Self.tooLarge("\(Self.keysMax) keys in one object") }
                } while take(",")
                guard take("}") else { throw Self.invalid }
            }
            members.sort { a, b in
                if a.key.count != b.key.count { return a.key.count < b.key.count }
                return a.key == b.key ? a.text.lowerBound < b.text.lowerBound : a.key.lexicographicallyPrecedes(b.key)
            }
            let written = Array(out[start...])
            out.removeLast(written.count)
            for (index, member) in members.enumerated() {
                guard index + 1 == members.count || members[index + 1].key != member.key else { continue }
                if out.count > start { out += ", ".utf8 }
                out += written[member.text]
            }
            out += "}".utf8
        }

        private mutating func array(_ depth: Int) throws(LeibrixError) {
            at += 1
            out += "[".utf8
            if !take("]") {
                try value(depth: depth + 1)
                while take(",") {
                    out += ", ".utf8
                    try value(depth: depth + 1)
                }
                guard take("]") else { throw Self.invalid }
            }
            out += "]".utf8
        }

        private mutating func digits() throws(LeibrixError) -> ArraySlice<UInt8> {
            let begin = at
            while (0x30...0x39).contains(next) { at += 1 }
            guard at > begin else { throw Self.invalid }
            return bytes[begin..<at]
        }

        private mutating func number() throws(LeibrixError) -> [UInt8] {
            let isNegative = next == UInt8(ascii: "-")
            if isNegative { at += 1 }
            let whole = try digits()
            guard whole.count == 1 || whole.first != 0x30 else { throw Self.invalid }
            var fraction: ArraySlice<UInt8> = []
            if next == UInt8(ascii: ".") {
                at += 1
                fraction = try digits()
            }
            var exponent = 0
            if next | 0x20 == UInt8(ascii: "e") {
                at += 1
                let isSmall = next == UInt8(ascii: "-")
                if isSmall || next == UInt8(ascii: "+") { at += 1 }
                exponent = Int(String(decoding: try digits(), as: UTF8.self)) ?? .max
                guard exponent <= 16_383 else { throw LeibrixError(.outOfRange, "value overflows numeric format") }
                if isSmall { exponent = -exponent }
            }
            return Self.plain(isNegative, Array(whole + fraction), point: whole.count + exponent, places: max(fraction.count - exponent, 0))
        }

        /// Digits with the point at a place that may lie outside of them.
        private static func plain(_ isNegative: Bool, _ given: [UInt8], point: Int, places: Int) -> [UInt8] {
            var digits = given
            var point = point
            if point <= 0 {
                digits = [UInt8](repeating: 0x30, count: 1 - point) + digits
                point = 1
            }
            if digits.count < point + places { digits += [UInt8](repeating: 0x30, count: point + places - digits.count) }
            let isZero = digits.allSatisfy { $0 == 0x30 }
            let first = min(digits.firstIndex { $0 != 0x30 } ?? point - 1, point - 1)
            let sign = isNegative && !isZero ? [UInt8(ascii: "-")] : []
            return sign + digits[first..<point] + (places > 0 ? [UInt8(ascii: ".")] + digits[point..<(point + places)] : [])
        }

        private mutating func string() throws(LeibrixError) -> [UInt8] {
            var text: [UInt8] = []
            at += 1
            while next != UInt8(ascii: "\"") {
                guard at < bytes.count, next >= 0x20 else { throw Self.invalid }
                guard next == UInt8(ascii: "\\") else {
                    text.append(next)
                    at += 1
                    continue
                }
                at += 2
                guard at <= bytes.count else { throw Self.invalid }
                let letter = bytes[at - 1]
                if letter == UInt8(ascii: "u") {
                    text += try escaped()
                } else if let index = Self.letters.firstIndex(of: letter) {
                    text.append(Self.meanings[index])
                } else {
                    throw Self.invalid
                }
            }
            at += 1
            return text
        }

        private static let letters = Array("\"\\/bfnrt".utf8)
        private static let meanings: [UInt8] = [0x22, 0x5C, 0x2F, 0x08, 0x0C, 0x0A, 0x0D, 0x09]

        private mutating func unit() throws(LeibrixError) -> UInt32 {
            guard at + 4 <= bytes.count, let value = UInt32(String(decoding: bytes[at..<(at + 4)], as: UTF8.self), radix: 16) else { throw Self.invalid }
            at += 4
            return value
        }

        private mutating func escaped() throws(LeibrixError) -> [UInt8] {
            var code = try unit()
            if (0xD800..<0xDC00).contains(code), bytes[at...].starts(with: "\\u".utf8) {
                at += 2
                let low = try unit()
                guard (0xDC00..<0xE000).contains(low) else { throw Self.invalid }
                code = 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00)
            }
            guard code != 0 else { throw LeibrixError(.invalidValue, "unsupported Unicode escape sequence", detail: "\\u0000 cannot be converted to text.", sqlState: "22P05") }
            guard let scalar = Unicode.Scalar(code) else { throw Self.invalid }
            return Array(String(scalar).utf8)
        }

        private static func quoted(_ text: [UInt8]) -> [UInt8] {
            var quoted: [UInt8] = [0x22]
            for byte in text {
                if byte != 0x2F, let index = meanings.firstIndex(of: byte) {
                    quoted += [0x5C, letters[index]]
                } else if byte < 0x20 {
                    let digits = String(byte, radix: 16)
                    quoted += Array(("\\u" + String(repeating: "0", count: 4 - digits.count) + digits).utf8)
                } else {
                    quoted.append(byte)
                }
            }
            return quoted + [0x22]
        }
    }
}
