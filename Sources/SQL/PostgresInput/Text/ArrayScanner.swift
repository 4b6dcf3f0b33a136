/// `{1,"a b",NULL,{2}}` into its pieces at the first level.
struct ArrayScanner {
    enum Piece { case null, value(String), nested(String) }

    private let bytes: [UInt8]
    private var position = 0

    init(_ text: String) { bytes = Array(text.utf8) }

    private mutating func skipSpace() { while position < bytes.count, bytes[position] == 32 || (9...13).contains(bytes[position]) { position += 1 } }

    mutating func pieces() -> [Piece]? {
        skipSpace()
        // `[1:2]={..}`: bounds are read over, lists here count from one.
        if position < bytes.count, bytes[position] == UInt8(ascii: "["), let equals = bytes.firstIndex(of: UInt8(ascii: "=")) { position = equals + 1 }
        guard position < bytes.count, bytes[position] == UInt8(ascii: "{") else { return nil }
        position += 1
        var pieces: [Piece] = []
        skipSpace()
        if position < bytes.count, bytes[position] == UInt8(ascii: "}") { return end() ? pieces : nil }
        while true {
            skipSpace()
            guard let piece = piece() else { return nil }
            pieces.append(piece)
            skipSpace()
            guard position < bytes.count else { return nil }
            if bytes[position] == UInt8(ascii: "}") { return end() ? pieces : nil }
            guard bytes[position] == UInt8(ascii: ",") else { return nil }
            position += 1
        }
    }

    /// Nothing but space follows the closing brace.
    private mutating func end() -> Bool {
        position += 1
        skipSpace()
        return position == bytes.count
    }

    private mutating func piece() -> Piece? {
        guard position < bytes.count else { return nil }
        switch bytes[position] {
        case UInt8(ascii: "{"): return nested()
        case UInt8(ascii: "\""): return quoted()
        default: return plain()
        }
    }

    private mutating func nested() -> Piece? {
        let start = position
        var depth = 0
        var isQuoted = false
        while position < bytes.count {
            let byte = bytes[position]
            position += 1
            if byte == UInt8(ascii: "\\") { position += 1 } else if byte == UInt8(ascii: "\"") { isQuoted.toggle() }
            if isQuoted { continue }
            if byte == UInt8(ascii: "{") { depth += 1 }
            if byte == UInt8(ascii: "}") {
                depth -= 1
                if depth == 0 { return .nested(String(decoding: bytes[start..<position], as: UTF8.self)) }
            }
        }
        return nil
    }

    private mutating func quoted() -> Piece? {
        var out: [UInt8] = []
        position += 1
        while position < bytes.count {
            let byte = bytes[position]
            position += 1
            if byte == UInt8(ascii: "\"") { return .value(String(decoding: out, as: UTF8.self)) }
            if byte == UInt8(ascii: "\\") {
                guard position < bytes.count else { return nil }
                out.append(bytes[position])
                position += 1
            } else {
                out.append(byte)
            }
        }
        return nil
    }

    private mutating func plain() -> Piece? {
        var out: [UInt8] = []
        var isEscaped = false
        while position < bytes.count, bytes[position] != UInt8(ascii: ","), bytes[position] != UInt8(ascii: "}") {
            var byte = bytes[position]
            if byte == UInt8(ascii: "{") || byte == UInt8(ascii: "\"") { return nil }
            if byte == UInt8(ascii: "\\") {
                position += 1
                guard position < bytes.count else { return nil }
                byte = bytes[position]
                isEscaped = true
            }
            out.append(byte)
            position += 1
        }
        while let last = out.last, last == 32 || (9...13).contains(last) { out.removeLast() }
        if out.isEmpty { return nil }
        let text = String(decoding: out, as: UTF8.self)
        return !isEscaped && text.lowercased() == "null" ? .null : .value(text)
    }
}
