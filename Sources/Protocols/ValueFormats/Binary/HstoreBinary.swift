// hstore on the wire: a count of pairs, then each key and each value behind its length; -1 is NULL. All numbers have four bytes, the big end first.
internal import Reactor

enum HstoreBinary {
    private static let quote = UInt8(ascii: "\"")
    private static let backslash = UInt8(ascii: "\\")

    /// Of the canonical text: `"a"=>"1", "b"=>NULL`.
    static func append(text: String, to out: ByteBuffer) {
        var words: [[UInt8]?] = []
        var bytes = text.utf8.makeIterator()
        while let byte = bytes.next() {
            if byte == UInt8(ascii: "N") { words.append(nil) }
            guard byte == quote else { continue }
            var word: [UInt8] = []
            while let next = bytes.next(), next != quote { word.append(next == backslash ? bytes.next() ?? next : next) }
            words.append(word)
        }
        out.append(integer: Int32(words.count / 2))
        for word in words {
            out.append(integer: Int32(word?.count ?? -1))
            if let word { out.append(bytes: word.span) }
        }
    }

    /// A text that the engine reads as those pairs; nil where the lengths do not fit.
    static func text(binary: [UInt8]) -> [UInt8]? {
        var rest = binary[...]
        func number() -> Int? {
            guard rest.count >= 4 else { return nil }
            defer { rest = rest.dropFirst(4) }
            return Int(rest.prefix(4).reduce(Int32(0)) { $0 << 8 | Int32($1) })
        }
        guard let count = number(), count >= 0 else { return nil }
        var text: [UInt8] = []
        for place in 0..<count * 2 {
            let isKey = place % 2 == 0
            guard let length = number(), length <= rest.count, length >= (isKey ? 0 : -1) else { return nil }
            text += length < 0 ? Array("NULL".utf8) : [quote] + rest.prefix(length).flatMap { $0 == quote || $0 == backslash ? [backslash, $0] : [$0] } + [quote]
            text += (isKey ? "=>" : ",").utf8
            rest = rest.dropFirst(max(length, 0))
        }
        return rest.isEmpty ? text : nil
    }
}
