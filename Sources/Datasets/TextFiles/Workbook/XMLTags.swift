internal import Base

/// The tags of a workbook's part, one after the other. Text is not read: DuckDB's extension does that.
struct XMLTags {
    private static let tagBytesMax = 1 << 20
    private static let entities = ["amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'"]

    private let input: ByteInput
    private var bytes: [UInt8] = []
    private var total = 0
    /// Between the current tag's angle brackets.
    private var tag = 0..<0
    private var position = 0
    /// Without its namespace's prefix; an end tag's begins with a slash. Empty for a comment or CDATA section.
    private(set) var name = ""
    /// Whether text follows the tag.
    private(set) var hasText = false

    init(_ input: ByteInput) { self.input = input }

    /// False at the end.
    mutating func next() throws(LeibrixError) -> Bool {
        while true {
            while position < bytes.count, bytes[position] != UInt8(ascii: "<") { position += 1 }
            let end = closingBracket
            if end + 2 < bytes.count {
                (tag, position) = (position + 1..<end, end + 1)
                let isTagNext = bytes[end + 1] == UInt8(ascii: "<") && bytes[end + 2] != UInt8(ascii: "!")
                hasText = bytes[end - 1] != Byte.slash && !isTagNext
                readName()
                return true
            }
            guard bytes.count - position <= Self.tagBytesMax else { throw ZipArchive.damaged }
            // The root's end tag is of no interest.
            guard let more = try input.next() else { return false }
            total += more.count
            guard total <= TextFileLimits.workbookPartBytesMax else { throw ZipArchive.tooLarge }
            (bytes, position) = (bytes[position...] + more, 0)
        }
    }

    /// Of the tag, comment or CDATA section at `position`; not below `bytes.count` where it is not read yet.
    private var closingBracket: Int {
        var (end, quote): (Int, UInt8) = (position, 0)
        if position + 2 < bytes.count, bytes[position + 1] == UInt8(ascii: "!"), !bytes[position + 2].isLetter {
            let mark = bytes[position + 2] == Byte.minus ? Byte.minus : UInt8(ascii: "]")
            end += 4
            while end < bytes.count, bytes[end] != UInt8(ascii: ">") || bytes[end - 1] != mark || bytes[end - 2] != mark
            {
                end += 1
            }
            return end
        }
        while end < bytes.count, quote != 0 || bytes[end] != UInt8(ascii: ">") {
            if bytes[end] == quote { quote = 0 } else if quote == 0, Self.isQuote(bytes[end]) { quote = bytes[end] }
            end += 1
        }
        return end
    }

    private static func isQuote(_ byte: UInt8) -> Bool { byte == Byte.quote || byte == UInt8(ascii: "'") }

    private mutating func readName() {
        guard bytes[tag.lowerBound] != UInt8(ascii: "!") else {
            name = ""
            return
        }
        let isEnd = bytes[tag.lowerBound] == Byte.slash
        var (start, end) = (tag.lowerBound + (isEnd ? 1 : 0), tag.lowerBound + (isEnd ? 1 : 0))
        while end < tag.upperBound, bytes[end] > Byte.space, bytes[end] != Byte.slash {
            if bytes[end] == Byte.colon { start = end + 1 }
            end += 1
        }
        name = (isEnd ? "/" : "") + String(decoding: bytes[start..<end], as: UTF8.self)
    }

    /// An attribute of the current tag, by its name without a prefix.
    subscript(attribute: String) -> String? {
        var at = tag.lowerBound
        while let open = bytes[at..<tag.upperBound].firstIndex(where: Self.isQuote),
            let close = bytes[open + 1..<tag.upperBound].firstIndex(of: bytes[open])
        {
            var end = open
            while end > at, !bytes[end - 1].isLetter, !bytes[end - 1].isDigit { end -= 1 }
            var start = end
            while start > at, bytes[start - 1] > Byte.space, bytes[start - 1] != Byte.colon { start -= 1 }
            if bytes[start..<end].elementsEqual(attribute.utf8) { return Self.text(bytes[open + 1..<close]) }
            at = close + 1
        }
        return nil
    }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String {
        let raw = String(decoding: bytes, as: UTF8.self)
        guard bytes.contains(UInt8(ascii: "&")) else { return raw }
        let parts = raw.split(separator: "&", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { text, part in
            let entity = part.prefix { $0 != ";" }
            let code = entity.hasPrefix("#x") ? UInt32(entity.dropFirst(2), radix: 16) : UInt32(entity.dropFirst())
            let known = entities[String(entity)] ?? code.flatMap { Unicode.Scalar($0) }.map { String($0) }
            return text + (known ?? "") + part.dropFirst(entity.count + 1)
        }
    }
}
