// PostgreSQL's numeric of any size, from a text to the one text that `DataType.numeric` holds for it: "+01.50" is 1.50, "15e-1" is 1.5.
package import Base
internal import Columnar

package enum NumericInput {
    package static func text(_ given: String) throws(LeibrixError) -> String {
        if isCanonical(given.utf8) { return given }
        var rest = given.utf8[...]
        while let first = rest.first, isBlank(first) { rest = rest.dropFirst() }
        while let last = rest.last, isBlank(last) { rest = rest.dropLast() }
        let sign = rest.first.flatMap { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "+") ? $0 : nil }
        if sign != nil { rest = rest.dropFirst() }
        let isNegative = sign == UInt8(ascii: "-")
        switch String(Substring(rest)).lowercased() {
        case "nan" where sign == nil: return "NaN"
        case "infinity", "inf": return isNegative ? "-Infinity" : "Infinity"
        default: break
        }
        guard let number = Digits(rest) else { throw .invalidText("numeric", given) }
        return try number.text(isNegative: isNegative)
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == 32 || (9...13).contains(byte) }

    /// A sign below zero alone, digits without zeros in front, and digits behind a point.
    private static func isCanonical(_ text: String.UTF8View) -> Bool {
        guard text.count <= 40 else { return false }
        let isNegative = text.first == UInt8(ascii: "-")
        let digits = isNegative ? text.dropFirst() : text[...]
        let whole = digits.prefix { (48...57).contains($0) }
        guard let first = whole.first, first != 48 || whole.count == 1 else { return false }
        let behind = digits[whole.endIndex...]
        let fraction = behind.dropFirst()
        let isFraction = behind.first == UInt8(ascii: ".") && !fraction.isEmpty && fraction.allSatisfy { (48...57).contains($0) }
        guard behind.isEmpty || isFraction else { return false }
        return !isNegative || digits.contains { (49...57).contains($0) }
    }

    private struct Digits {
        var digits: [UInt8] = []
        var scale = 0

        /// nil for what is no number.
        init?(_ text: Substring.UTF8View.SubSequence) {
            var rest = text
            var hasPoint = false
            while let byte = rest.first, (48...57).contains(byte) || byte == UInt8(ascii: ".") && !hasPoint {
                if byte == UInt8(ascii: ".") {
                    hasPoint = true
                } else {
                    digits.append(byte)
                    if hasPoint { scale += 1 }
                }
                rest = rest.dropFirst()
            }
            guard !digits.isEmpty else { return nil }
            guard let mark = rest.first else { return }
            guard mark | 0x20 == UInt8(ascii: "e"), let exponent = Int(String(Substring(rest.dropFirst()))), exponent.magnitude < 1_000_000 else { return nil }
            scale -= exponent
        }

        func text(isNegative: Bool) throws(LeibrixError) -> String {
            let isZero = digits.allSatisfy { $0 == 48 }
            let counted = digits.drop { $0 == 48 }.count
            guard scale <= OpenNumeric.scaleMax, isZero || counted - scale <= OpenNumeric.wholeMax else {
                throw LeibrixError(
                    .outOfRange, "value overflows numeric format", hint: "A numeric has up to 131072 digits before the point and 16383 behind it.", sqlState: "22003")
            }
            var whole = Array(digits.drop { $0 == 48 })
            if scale < 0, !isZero { whole += [UInt8](repeating: 48, count: -scale) }
            let shown = max(scale, 0)
            if whole.count <= shown { whole = [UInt8](repeating: 48, count: shown + 1 - whole.count) + whole }
            if shown > 0 { whole.insert(UInt8(ascii: "."), at: whole.count - shown) }
            return (isNegative && !isZero ? "-" : "") + String(decoding: whole, as: UTF8.self)
        }
    }
}
