package import Base
package import Columnar

/// PostgreSQL's numeric as a decimal of the scale it is written with, at most 38 digits.
package enum DecimalInput {
    package static func value(_ text: String) throws(LeibrixError) -> Value {
        var rest = Substring(text)
        let isNegative = rest.first == "-"
        if isNegative || rest.first == "+" { rest = rest.dropFirst() }
        var digits: Int128 = 0
        var count = 0
        var scale = 0
        var seenPoint = false
        while let byte = rest.utf8.first, byte == UInt8(ascii: ".") || (48...57).contains(byte) {
            rest = rest.dropFirst()
            if byte == UInt8(ascii: ".") {
                guard !seenPoint else { throw .invalidText("numeric", text) }
                seenPoint = true
                continue
            }
            let (next, overflow) = digits.multipliedReportingOverflow(by: 10)
            guard !overflow, next <= .max - 9 else { throw .outOfRange("numeric(38)", text) }
            digits = next + Int128(byte - 48)
            count += 1
            if seenPoint { scale += 1 }
        }
        guard count > 0 else { throw text.lowercased() == "nan" ? .outOfRange("numeric", text) : .invalidText("numeric", text) }
        if rest.first == "e" || rest.first == "E" {
            guard let exponent = Int(rest.dropFirst()), exponent.magnitude < 1_000 else { throw .invalidText("numeric", text) }
            scale -= exponent
            rest = ""
        }
        guard rest.isEmpty else { throw .invalidText("numeric", text) }
        return try value(isNegative ? -digits : digits, scale: scale, text)
    }

    /// The usual spelling alone: a minus, up to 18 digits and a point. nil for any other.
    package static func plainValue(_ text: Span<UInt8>) -> Value? {
        guard !text.isEmpty, text.count <= 18 else { return nil }
        let first = text[0] == UInt8(ascii: "-") ? 1 : 0
        var digits: Int64 = 0
        var scale: Int?
        for place in first..<text.count {
            if text[place] == UInt8(ascii: "."), scale == nil, place > first {
                scale = text.count - place - 1
            } else if text[place] &- 48 <= 9 {
                digits = digits * 10 + Int64(text[place] - 48)
            } else {
                return nil
            }
        }
        return text.count > first ? try? value(Int128(first == 1 ? -digits : digits), scale: scale ?? 0, "") : nil
    }

    /// Negative scales are multiplied out.
    package static func value(_ unscaled: Int128, scale: Int, _ text: String) throws(LeibrixError) -> Value {
        var digits = unscaled
        var scale = scale
        while scale < 0 {
            let (next, overflow) = digits.multipliedReportingOverflow(by: 10)
            guard !overflow else { throw .outOfRange("numeric(38)", text) }
            digits = next
            scale += 1
        }
        while scale > 38 && digits % 10 == 0 {
            digits /= 10
            scale -= 1
        }
        let written = Int(exactly: digits.magnitude).map { String($0) } ?? String(digits.magnitude)
        let width = max(written.utf8.count, scale, 1)
        guard width <= 38 else { throw .outOfRange("numeric(38)", text) }
        return .decimal(digits, width: UInt8(width), scale: UInt8(scale))
    }
}
