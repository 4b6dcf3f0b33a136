// Exact numbers as texts, as `DataType.numeric` holds them.

extension Value {
    /// What a number is as a `DataType.numeric`; a text is taken for one. nil for floating numbers, and for what is no number.
    public var numericText: String? {
        switch self {
        case .integer(let number): String(number)
        case .unsigned(let number): String(number)
        case .hugeInt(let number): String(number)
        case .unsignedHugeInt(let number): String(number)
        case .decimal(let digits, _, let scale): Self.decimalText(digits, scale: scale)
        case .string(let text): text
        default: nil
        }
    }

    /// Digits with the point where the scale puts it.
    public static func decimalText(_ digits: Int128, scale: UInt8) -> String {
        guard scale > 0 else { return String(digits) }
        var text = String(digits.magnitude)
        let missing = Int(scale) + 1 - text.count
        if missing > 0 { text = String(repeating: "0", count: missing) + text }
        text.insert(".", at: text.index(text.endIndex, offsetBy: -Int(scale)))
        return digits < 0 ? "-" + text : text
    }

    /// The text of a `DataType.numeric` as a decimal of the same scale; nil beyond 38 digits, and for what is not finite.
    public static func decimal(numeric text: String) -> Value? {
        var (digits, count, scale) = (Int128(0), 0, 0)
        var isFraction = false
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "-"): continue
            case UInt8(ascii: "."): isFraction = true
            case 48...57:
                guard count < 38 else { return nil }
                digits = digits * 10 + Int128(byte - 48)
                if digits > 0 { count += 1 }
                if isFraction { scale += 1 }
            default: return nil
            }
        }
        guard scale <= 38 else { return nil }
        return .decimal(text.utf8.first == UInt8(ascii: "-") ? -digits : digits, width: UInt8(max(count, scale, 1)), scale: UInt8(scale))
    }
}
