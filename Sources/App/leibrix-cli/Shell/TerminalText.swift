/// Values as a terminal may be given them.
enum TerminalText {
    /// The lines of a value. Control characters are spelled out, so that data cannot move the cursor or set colours.
    static func lines(_ text: String) -> [String] {
        text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).map { escaped(String($0)) }
    }

    /// A text on one line.
    static func escaped(_ text: String) -> String {
        var line = ""
        for scalar in text.unicodeScalars {
            switch scalar.value {
            case 9: line += String(repeating: " ", count: 8 - width(line) % 8)
            case 13: line += "\\r"
            case 0..<0x20, 0x7F..<0xA0:
                let digits = String(0x100 + scalar.value, radix: 16, uppercase: true).dropFirst()
                line += (scalar.isASCII ? "\\x" : "\\u00") + digits
            default: line.unicodeScalars.append(scalar)
            }
        }
        return line
    }

    /// The columns that a line takes, whatever the locale is.
    static func width(_ line: String) -> Int {
        line.reduce(0) { sum, character in
            guard let first = character.unicodeScalars.first, !first.isASCII else { return sum + 1 }
            let isWide = first.properties.isEmojiPresentation || wide.contains { $0.contains(first.value) }
            return sum + (isWide ? 2 : character.unicodeScalars.count(where: takesSpace))
        }
    }

    private static func takesSpace(_ scalar: Unicode.Scalar) -> Bool {
        ![.nonspacingMark, .enclosingMark, .format].contains(scalar.properties.generalCategory)
    }

    /// The blocks of East Asian wide and full-width characters.
    private static let wide: [ClosedRange<UInt32>] = [
        0x1100...0x115F, 0x2E80...0x303E, 0x3041...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE30...0xFE6F,
        0xFF01...0xFF60, 0xFFE0...0xFFE6, 0x20000...0x3FFFD,
    ]
}
