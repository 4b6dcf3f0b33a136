// The values of a text for the engine that DuckDB's binder may not have to see: plain numbers and texts, and
// parameters. Which of them may really vary is decided on the bound plan (AccelerationPlanner/kept/kept_binding.hpp).

extension TextShape {
    /// With so many digits a number fits a BIGINT.
    private static let numberBytesMax: Int = 18

    /// Texts with one key differ only in the lengths of lists, in parameters' numbers, and in literals of equal types.
    package static func bound(_ text: SQLText) -> TextShape {
        var uses: [Int?: (first: Int, count: Int)] = [:]
        for (place, token) in text.tokens.enumerated() where token.kind == .parameter {
            uses[text.parameterNumber(token), default: (place, 0)].count += 1
        }
        return TextShape(text, listLengths: 1..<longListMin) { place in
            let token: Token = text.tokens[place]
            switch token.kind {
            case .parameter:
                guard let number = text.parameterNumber(token), let use = uses[number], use.first == place else {
                    return nil
                }
                // Its further uses stay in the key, so the first must keep its number too.
                return .kind(use.count == 1 ? "p" : "p\(number)")
            case .integer, .number: return numberType(text.bytes[token.range]).map { .kind($0) }
            case .string:
                // A text may go on in the next line.
                let isPlain: Bool = !text.bytes[token.range].contains { $0 == 0x0A || $0 == 0x0D }
                return isPlain && text.bytes[token.start] == UInt8(ascii: "'") ? .kind("s") : nil
            default: return nil
            }
        }
    }

    /// As DuckDB's parser types it; nil unless it is digits with at most a point between them.
    static func numberType(_ bytes: ArraySlice<UInt8>) -> String? {
        let point: Int? = bytes.firstIndex(of: UInt8(ascii: "."))
        guard bytes.count <= numberBytesMax, point != bytes.startIndex, point != bytes.endIndex - 1,
            bytes.indices.allSatisfy({ $0 == point || isDigit(bytes[$0]) })
        else { return nil }
        if let point { return "d\(point - bytes.startIndex).\(bytes.count)" }
        return bytes.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) } <= Int32.max ? "i" : "b"
    }

    static func isDigit(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") }
}
