internal import Base

struct Token {
    enum Kind { case word, quotedName, string, number, variable, symbol, end }

    let kind: Kind
    /// Without quotes and escapes.
    let text: String
    /// A word in capitals, or a symbol; otherwise empty.
    let key: String
    let range: Range<Int>
}

/// MySQL's tokens. The content of a `/*!50000 … */` comment is SQL, as it is to MySQL.
struct Lexer {
    private static let symbols = ["<=>", "<=", ">=", "<>", "!=", "&&", "||", ":=", "<<", ">>"]
    private static let escapes: [Unicode.Scalar: String] = [
        "0": "\0", "b": "\u{8}", "n": "\n", "r": "\r", "t": "\t", "Z": "\u{1A}", "%": "\\%", "_": "\\_",
    ]

    private let bytes: [UInt8]
    private let hasANSIQuotes: Bool
    private var position = 0
    private var isInVersionComment = false

    static func tokens(_ bytes: [UInt8], hasANSIQuotes: Bool) throws(LeibrixError) -> [Token] {
        guard String(validating: bytes, as: UTF8.self) != nil, !bytes.contains(0) else {
            throw LeibrixError(.invalidValue, "the statement is not UTF-8 text", hint: "Connect with utf8mb4.")
        }
        var (lexer, tokens) = (Lexer(bytes: bytes, hasANSIQuotes: hasANSIQuotes), [Token]())
        while tokens.last?.kind != .end {
            try lexer.skipBlanks()
            let start = lexer.position
            let (kind, text) = try lexer.next()
            let key = kind == .word || kind == .symbol ? text.uppercased() : ""
            tokens.append(Token(kind: kind, text: text, key: key, range: start..<lexer.position))
        }
        return tokens
    }

    private func peek(_ ahead: Int = 0) -> Unicode.Scalar {
        position + ahead < bytes.count ? Unicode.Scalar(bytes[position + ahead]) : "\0"
    }

    private static func isDigit(_ scalar: Unicode.Scalar) -> Bool { scalar >= "0" && scalar <= "9" }

    private static func isNamePart(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar {
        case "a"..."z", "A"..."Z", "0"..."9", "_", "$": true
        default: !scalar.isASCII
        }
    }

    private mutating func skip(while test: (Unicode.Scalar) -> Bool) {
        while position < bytes.count, test(peek()) { position += 1 }
    }

    private mutating func skipBlanks() throws(LeibrixError) {
        while true {
            skip { $0 <= " " }
            switch (peek(), peek(1), peek(2)) {
            case ("#", _, _), ("-", "-", "\0"..." "): skip { $0 != "\n" }
            case ("*", "/", _) where isInVersionComment: (position, isInVersionComment) = (position + 2, false)
            case ("/", "*", "!"):
                (position, isInVersionComment) = (position + 3, true)
                skip(while: Self.isDigit)
            case ("/", "*", _):
                position += 2
                while peek() != "*" || peek(1) != "/" {
                    guard position < bytes.count else {
                        throw LeibrixError(.syntax, "a comment has no end", hint: "Add */.")
                    }
                    position += 1
                }
                position += 2
            default: return
            }
        }
    }

    private mutating func next() throws(LeibrixError) -> (Token.Kind, String) {
        var (start, kind) = (position, Token.Kind.word)
        switch peek() {
        case "\0": return (.end, "")
        case "`", "'", "\"":
            let isName = peek() == "`" || (peek() == "\"" && hasANSIQuotes)
            return (isName ? .quotedName : .string, try quoted(hasEscapes: !isName))
        case "@" where peek(1) == "@":
            (start, position, kind) = (position + 2, position + 2, .variable)
            skip { Self.isNamePart($0) || $0 == "." }
        case let first where Self.isDigit(first) || (first == "." && Self.isDigit(peek(1))):
            skipNumber()
            // A name may begin with digits.
            if Self.isNamePart(peek()) { skip(while: Self.isNamePart) } else { kind = .number }
        case let first where Self.isNamePart(first) && first != "$": skip(while: Self.isNamePart)
        default:
            kind = .symbol
            position += Self.symbols.first { bytes[start...].starts(with: $0.utf8) }?.utf8.count ?? 1
        }
        return (kind, String(decoding: bytes[start..<position], as: UTF8.self))
    }

    private mutating func skipNumber() {
        skip(while: Self.isDigit)
        if peek() == "." { position += 1 }
        skip(while: Self.isDigit)
        let exponent = peek(1) == "-" || peek(1) == "+" ? 2 : 1
        guard peek() == "e" || peek() == "E", Self.isDigit(peek(exponent)) else { return }
        position += exponent
        skip(while: Self.isDigit)
    }

    private mutating func quoted(hasEscapes: Bool) throws(LeibrixError) -> String {
        let quote = peek()
        var text: [UInt8] = []
        position += 1
        while position < bytes.count {
            if peek() == quote {
                position += 1
                guard peek() == quote else { return String(decoding: text, as: UTF8.self) }
            } else if hasEscapes, peek() == "\\", position + 1 < bytes.count {
                position += 1
                if let escaped = Self.escapes[peek()] {
                    text += escaped.utf8
                    position += 1
                    continue
                }
            }
            text.append(bytes[position])
            position += 1
        }
        throw LeibrixError(.syntax, "a quoted text has no end", hint: "Add \(quote).")
    }
}
