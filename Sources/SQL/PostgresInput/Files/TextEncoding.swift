// How the bytes of a file say letters. Programs save text in UTF-8 with or without a mark, in UTF-16, or in the code page of their country. The first
// two tell which they are; a code page has to be named, since the same byte is another letter in each.
package import Base
internal import Glibc

package struct TextEncoding: Sendable, Hashable {
    package static let utf8 = TextEncoding(name: "UTF-8", mark: 0)

    /// As the system's converter knows it.
    let name: String
    /// Bytes of the mark that the file begins with.
    package let mark: Int

    package var isUTF8: Bool { name == "UTF-8" }

    /// Bytes that `of` looks at.
    package static let headBytes = 4

    /// The encoding of a file that begins with `head`: by its mark, else as it was named, else by the zeros of UTF-16. Throws `invalidOption`
    /// for a name that nothing is known by.
    package static func of(_ head: some Collection<UInt8>, named: String? = nil) throws(LeibrixError) -> TextEncoding {
        let head = Array(head.prefix(headBytes))
        if head.starts(with: [0xEF, 0xBB, 0xBF]) { return TextEncoding(name: "UTF-8", mark: 3) }
        if head == [0xFF, 0xFE, 0, 0] { return TextEncoding(name: "UTF-32LE", mark: 4) }
        if head.starts(with: [0xFF, 0xFE]) { return TextEncoding(name: "UTF-16LE", mark: 2) }
        if head.starts(with: [0xFE, 0xFF]) { return TextEncoding(name: "UTF-16BE", mark: 2) }
        if let named { return try Self.named(named) }
        guard head.count >= 2 else { return utf8 }
        if head[0] != 0, head[1] == 0 { return TextEncoding(name: "UTF-16LE", mark: 0) }
        if head[0] == 0, head[1] != 0 { return TextEncoding(name: "UTF-16BE", mark: 0) }
        return utf8
    }

    /// PostgreSQL's names (WIN1252, LATIN1, SJIS) and those of files and web pages (windows-1252, ISO-8859-1, Shift_JIS).
    package static func named(_ name: String) throws(LeibrixError) -> TextEncoding {
        let plain = name.uppercased().filter { $0.isASCII && ($0.isLetter || $0.isNumber) }
        if ["UTF8", "UNICODE"].contains(plain) { return utf8 }
        if plain == "UTF16" { return TextEncoding(name: "UTF-16LE", mark: 0) }
        var spelled = [name.uppercased(), plain]
        for (prefix, other) in [("WINDOWS", "CP"), ("WIN", "CP"), ("ISO8859", "ISO-8859-"), ("EUC", "EUC-"), ("KOI8", "KOI8-")] where plain.hasPrefix(prefix) {
            spelled.append(other + plain.dropFirst(prefix.count))
        }
        for candidate in spelled where !candidate.isEmpty && !candidate.hasPrefix("ISO2022") && !candidate.contains("/") {
            if let converter = Converter(from: candidate, to: "UTF-8") {
                withExtendedLifetime(converter) {}
                return TextEncoding(name: candidate, mark: 0)
            }
        }
        throw LeibrixError(
            .invalidOption, "\"\(name)\" is no encoding that is known",
            hint: "Names are UTF8, UTF16, WIN1252, LATIN1, LATIN9, WIN1250, WIN1251, SJIS, GBK, BIG5 and so on.")
    }

    /// Appends the letters of `bytes` to `text` as UTF-8. Returns how many bytes were read: a letter that is cut is left. Throws `invalidValue` for
    /// bytes that are none, with `text` holding what stands before them.
    package func decode(_ bytes: ArraySlice<UInt8>, into text: inout [UInt8]) throws(LeibrixError) -> Int {
        guard !isUTF8 else {
            text += bytes
            return bytes.count
        }
        let (read, isBroken) = convert(bytes, from: name, to: "UTF-8") { text += $0 }
        guard !isBroken else {
            let byte = String(bytes[bytes.startIndex + read], radix: 16)
            throw LeibrixError(
                .invalidValue, "byte 0x\(byte.count < 2 ? "0" : "")\(byte) is no letter in \(name)", hint: "Name the encoding that the file was saved in.",
                sqlState: "22021")
        }
        return read
    }

    /// Bytes that a text takes in this encoding.
    package func count(of text: ArraySlice<UInt8>) -> Int {
        guard !isUTF8 else { return text.count }
        var count = 0
        _ = convert(text, from: "UTF-8", to: name) { count += $0.count }
        return count
    }

    private func convert(
        _ bytes: ArraySlice<UInt8>, from: String, to: String, _ take: (ArraySlice<UInt8>) -> Void
    ) -> (read: Int, isBroken: Bool) {
        guard let converter = Converter(from: from, to: to) else { return (0, true) }
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        var read = 0
        while true {
            let step = converter.step(bytes[(bytes.startIndex + read)...], into: &piece)
            take(piece[..<step.written])
            read += step.read
            switch step.end {
            case .full: continue
            case .done: return (read, false)
            case .broken: return (read, true)
            }
        }
    }
}

/// The system's converter between two encodings.
@safe
private final class Converter {
    enum End { case done, full, broken }

    private let handle: iconv_t

    /// nil for a name that the system does not know.
    init?(from: String, to: String) {
        unsafe handle = iconv_open(to, from)
        guard unsafe Int(bitPattern: handle) != -1 else { return nil }
    }

    deinit { if unsafe Int(bitPattern: handle) != -1 { unsafe iconv_close(handle) } }

    /// A letter that is cut at the end is not read, which is `done` too.
    func step(_ bytes: ArraySlice<UInt8>, into piece: inout [UInt8]) -> (read: Int, written: Int, end: End) {
        var left = bytes.count
        var room = piece.count
        let failure: Int32 = unsafe bytes.withUnsafeBytes { input in
            unsafe piece.withUnsafeMutableBytes { output in
                var from = unsafe UnsafeMutablePointer(mutating: input.baseAddress?.assumingMemoryBound(to: CChar.self))
                var into = unsafe output.baseAddress?.assumingMemoryBound(to: CChar.self)
                let result = unsafe iconv(handle, &from, &left, &into, &room)
                return result == -1 ? errno : 0
            }
        }
        let end: End = failure == E2BIG ? .full : failure == EILSEQ ? .broken : .done
        return (bytes.count - left, piece.count - room, end)
    }
}
