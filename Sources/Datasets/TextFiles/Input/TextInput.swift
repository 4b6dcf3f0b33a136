internal import Base
internal import DuckDBKit
internal import PostgresInput

/// A file's text as valid UTF-8. The text before a fault is delivered first, so that a scanner can name the line.
final class TextInput {
    private static let encodingState = "22021"

    let fileBytes: Int
    var codec: ByteInput.Codec? { bytes.codec }
    /// Whether DuckDB would find the same text in the file.
    var isUTF8: Bool { encoding.isUTF8 && !isWestern }

    private let bytes: ByteInput
    private let encoding: TextEncoding
    private let isWestern: Bool
    private var undecoded: [UInt8]
    private var decoded: [UInt8] = []
    private var failure: LeibrixError?

    /// `codePage` is for a file without a byte order mark.
    init(_ path: String, codePage: String?, _ connection: Connection) throws(LeibrixError) {
        let file = try ReadableFile(path, connection)
        fileBytes = file.size
        bytes = try ByteInput(file)
        undecoded = try bytes.next() ?? []
        let isNamedWestern = codePage == WesternText.name || codePage == "latin1"
        let found = try TextEncoding.of(undecoded, named: isNamedWestern ? nil : codePage)
        encoding = found
        isWestern = isNamedWestern && found == .utf8
        undecoded.removeFirst(encoding.mark)
        decode()
    }

    static func isOfEncoding(_ error: LeibrixError) -> Bool { error.sqlState == encodingState }

    /// The beginning of the text, which `append` delivers all the same.
    func head() throws(LeibrixError) -> (bytes: [UInt8], isWhole: Bool) {
        var isWhole = false
        while decoded.count < TextFileLimits.chunkBytes, failure == nil, !isWhole { isWhole = try !advance() }
        if let failure { throw failure.at(line: decoded.lineFeeds(in: decoded.indices) + 1) }
        return (decoded, isWhole)
    }

    /// False at the end.
    func append(to buffer: inout [UInt8]) throws(LeibrixError) -> Bool {
        while decoded.isEmpty {
            if let failure { throw failure }
            guard try advance() else { return false }
        }
        if buffer.isEmpty { buffer = decoded } else { buffer += decoded }
        decoded = []
        return true
    }

    private func advance() throws(LeibrixError) -> Bool {
        do throws(LeibrixError) {
            guard let more = try bytes.next() else {
                if !undecoded.isEmpty { failure = notDecodable }
                return failure != nil
            }
            if undecoded.isEmpty { undecoded = more } else { undecoded += more }
            decode()
        } catch {
            guard error.isOfContent else { throw error }
            failure = error
        }
        return true
    }

    private func decode() {
        var count = undecoded.count
        if isWestern {
            WesternText.decode(undecoded, into: &decoded)
        } else if encoding.isUTF8 {
            count = Self.validPrefix(undecoded)
            if decoded.isEmpty, count == undecoded.count { decoded = undecoded } else { decoded += undecoded[..<count] }
            // Up to three bytes may be a letter that the next chunk completes.
            if undecoded.count - count > 3 { failure = notDecodable }
        } else if let read = try? encoding.decode(undecoded[...], into: &decoded) {
            count = read
        } else {
            failure = notDecodable
        }
        undecoded = Array(undecoded[count...])
    }

    private var notDecodable: LeibrixError {
        LeibrixError(
            .invalidValue, encoding.isUTF8 ? "the text is not UTF-8" : "the text is cut, or in another encoding",
            hint: "Save it as UTF-8, or name its code page: encoding = 'windows-1252' for Western Europe, "
                + "encoding = 'windows-1250' for Central Europe, encoding = 'windows-1251' for Cyrillic, and so on.",
            sqlState: Self.encodingState)
    }

    /// The length of the well-formed UTF-8 at the beginning (Unicode, table 3-7).
    static func validPrefix(_ bytes: [UInt8]) -> Int {
        var at = 0
        while at < bytes.count {
            let lead = bytes[at]
            if lead < 0x80 {
                at += 1
                continue
            }
            let length = lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4
            guard lead >= 0xC2, lead <= 0xF4, at + length <= bytes.count else { return at }
            let low: UInt8 = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80
            let high: UInt8 = lead == 0xED ? 0x9F : lead == 0xF4 ? 0x8F : 0xBF
            guard bytes[at + 1] >= low, bytes[at + 1] <= high else { return at }
            for next in 2..<length where bytes[at + next] & 0xC0 != 0x80 { return at }
            at += length
        }
        return at
    }
}
