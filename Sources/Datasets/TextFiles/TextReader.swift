internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

/// Access to text files. All reading is DuckDB's, which holds a tenant to its folders and buckets.
struct TextReader: Sendable {
    /// The characters 0x80 to 0x9F of Windows-1252. All others have their numbers in Unicode.
    private static let western = Array("€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ".unicodeScalars)

    let options: FileOptions
    /// A folder for copies, which its owner empties.
    let scratch: String
    let connection: Connection

    /// A FROM item with the column `line`.
    func lines(_ pattern: String) -> String {
        """
        read_csv(\(sqlString(pattern)), columns = {line: 'VARCHAR'}, delim = chr(1), quote = '', escape = '',
          header = false, auto_detect = false, strict_mode = false, parallel = false, hive_partitioning = false)
        """
    }

    /// The first line that contains the text.
    func lineNumber(of text: String, in pattern: String) -> Int64? {
        let numbered = "SELECT row_number() OVER () AS n, line FROM \(lines(pattern))"
        let rows = try? connection.rows("SELECT min(n) FROM (\(numbered)) WHERE contains(line, \(sqlString(text)))")
        return rows?.first?.first?.integer
    }

    /// The path of a copy in UTF-8; nil where the file's encoding is not known.
    func transcoded(_ file: TextFile) throws(LeibrixError) -> String? {
        // Folders that name partitions must stay in the path.
        let partitions = file.path.split(separator: "/").dropLast().filter { $0.contains("=") }
        let folder = (["\(scratch)/\(file.hashValue.magnitude)"] + partitions).joined(separator: "/")
        let copy = folder + "/text"
        if Files.exists(copy) { return copy }
        let blob = "read_blob(\(sqlString(file.pattern)))"
        guard ![".gz", ".zst"].contains(where: file.path.hasSuffix),
            let size = try connection.rows("SELECT size FROM \(blob)").first?.first?.integer,
            size <= TextFileLimits.transcodedBytesMax,
            case .blob(let bytes)? = try connection.rows("SELECT content FROM \(blob)").first?.first,
            let text = decoded(bytes)
        else { return nil }
        try Files.createDirectory(folder)
        try Files.replace(copy, with: Array(text.utf8))
        return copy
    }

    private func decoded(_ bytes: [UInt8]) -> String? {
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
            let high = bytes[0] == 0xFF ? 1 : 0
            let units = stride(from: 2, to: bytes.count - 1, by: 2).map { (at: Int) -> UInt16 in
                UInt16(bytes[at + high]) << 8 | UInt16(bytes[at + 1 - high])
            }
            return String(validating: units, as: UTF16.self)
        }
        guard options.isWestern else { return nil }
        let scalars = bytes.lazy.map { (0x80..<0xA0).contains($0) ? Self.western[Int($0) - 0x80] : Unicode.Scalar($0) }
        return String(String.UnicodeScalarView(scalars))
    }
}

extension LeibrixError {
    private var fullText: String { [message, detail ?? "", hint ?? ""].joined(separator: "\n") }
    var isOfEncoding: Bool {
        ["Invalid unicode", "UTF-16 encoding", "invalid UTF-8"].contains { fullText.contains($0) }
    }

    /// With the file, the line and the cause, and without DuckDB's advice, which names options that do not exist here.
    func located(in file: TextFile) -> LeibrixError {
        let text = fullText
        func number(after prefix: String) -> Int? {
            text.firstRange(of: prefix).flatMap { Int(text[$0.upperBound...].prefix(while: \.isNumber)) }
        }
        var (place, cause) = ("", "")
        if let line = number(after: "CSV Error on Line: ") {
            place = "line \(line)"
            cause = String(text.split(separator: "\n").prefix { !$0.hasPrefix("Possible") }.last ?? "")
        } else if text.contains("Malformed JSON"), let next = number(after: " line ") ?? number(after: "record/value ")
        {
            // The JSON reader counts one too many.
            place = "\(text.contains("record/value ") ? "record" : "line") \(max(next - 1, 1))"
            cause = "malformed JSON:" + (message.split(separator: ":").last?.prefix { $0 != "." } ?? "")
        } else {
            var error = self
            if !message.contains(file.path) { error.message = "\(file.path): \(message)" }
            return error
        }
        guard isOfEncoding else {
            let advice = file.format == .csv ? ", or give its layout with the options delimiter, skip and header" : ""
            return LeibrixError(.invalidValue, "\(file.path): \(place): \(cause)", hint: "Correct the file\(advice).")
        }
        return LeibrixError(
            .invalidValue, "\(file.path): \(place): the text is not UTF-8",
            hint: "Save it as UTF-8. An uncompressed file of up to \(TextFileLimits.transcodedBytesMax >> 20) MB "
                + "can also be read with encoding = 'windows-1252'.")
    }
}

extension Value {
    var string: String? { if case .string(let text) = self { text } else { nil } }
    var integer: Int64? { if case .integer(let number) = self { number } else { nil } }
}
