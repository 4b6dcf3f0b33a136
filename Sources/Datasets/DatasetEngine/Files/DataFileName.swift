internal import Base
internal import DuckDBKit
internal import Platform

/// What a file's name says about it: `orders.csv.gz` is the table `orders`, as CSV.
struct DataFileName {
    private static let formats = [
        "parquet": "parquet", "parq": "parquet", "pq": "parquet", "pqt": "parquet",
        "csv": "csv", "tsv": "csv", "psv": "csv", "json": "json", "jsonl": "json", "ndjson": "json",
        "xlsx": "xlsx",
    ]
    private static let codecs: Set = ["gz", "gzip", "zst", "zstd", "snappy", "lz4", "br", "bz2", "xz", "zip"]
    /// Unfinished files and copies, which may well be Parquet inside, and documents.
    private static let ignored: Set = [
        "tmp", "temp", "part", "partial", "inprogress", "pending", "_copying_", "crc", "bak", "old", "md", "txt",
        "avro",
    ]

    let stem: String
    /// nil where the name does not tell.
    let format: String?
    /// In lower case, like `suffix`.
    let codec: String?
    let suffix: String

    /// Every poll does this for each file, so it looks at bytes.
    init(_ name: String) {
        var rest: Substring.UTF8View = name[...].utf8
        var (dot, last): (String.Index?, String) = Self.suffix(of: rest)
        if let end = dot, Self.codecs.contains(last) {
            (codec, rest) = (last, rest[..<end])
            (dot, last) = Self.suffix(of: rest)
        } else {
            codec = nil
        }
        suffix = last
        // Excel keeps `~$book.xlsx` beside a workbook that is open.
        format = name.hasPrefix("~$") ? nil : Self.formats[last]
        if format != nil, let dot { rest = rest[..<dot] }
        stem = String(decoding: rest, as: UTF8.self)
    }

    /// The last dot, and what follows it in lower case.
    private static func suffix(of name: Substring.UTF8View) -> (dot: String.Index?, text: String) {
        guard let dot = name.lastIndex(of: UInt8(ascii: ".")) else { return (nil, "") }
        return (dot, String(decoding: name[name.index(after: dot)...], as: UTF8.self).lowercased())
    }

    /// Of a name without a `format`. Writers append all kinds of things to "x.parquet" until it is complete.
    private var isIgnored: Bool { Self.ignored.contains(suffix) || stem.contains(".parquet") }

    /// Whether it is named like one of a table's many files: `part-0`, `000000_0`, `2024-01`.
    var isPart: Bool {
        let rest = ["part-", "part_", "part.", "data_"].contains(where: stem.hasPrefix) ? stem.dropFirst(5) : nil
        return rest?.first?.isNumber
            ?? (stem.contains(where: \.isNumber) && stem.allSatisfy { $0.isHexDigit || $0.isPunctuation }
                && stem.count > 5)
    }

    /// The words of its name other than months: equal for `sales_2024_jan` and `Sales-2024-02`, and empty for a part.
    var series: String {
        let words = isPart ? [] : stem.lowercased().split { !$0.isLetter }
        return words.filter { word in
            word.count > 1 && !Self.periods.contains(word) && (format != nil || word != suffix)
        }.joined(separator: " ")
    }

    private static let periods = Set(
        """
        jan feb mar apr may jun jul aug sep sept oct nov dec january february march april june july august september
        october november december part week
        """.split(whereSeparator: \.isWhitespace))

    private static let spreadsheets: Set = ["xls", "xlsm", "xlsb", "ods"]
    private static let texts: Set = ["txt", "tab", "dat"]

    /// Of a file that is not read.
    var mayBeTable: Bool { Self.spreadsheets.contains(suffix) || Self.texts.contains(suffix) || codec == "zip" }

    var reasonToSkip: String {
        if Self.spreadsheets.contains(suffix) { return ".\(suffix) is not read: save it as .xlsx or CSV" }
        if Self.texts.contains(suffix) { return ".\(suffix) is not read: if it is a table, rename it to .csv" }
        return codec == "zip" ? ".zip is not read: unpack it" : "it is not named as Parquet, CSV, JSON or .xlsx"
    }

    /// Those that hold data, each with its format. Hive and Trino write Parquet without a suffix, so content decides
    /// where the name does not.
    static func dataFiles(_ files: [SourceFile], _ connection: Connection) throws(LeibrixError) -> [SourceFile] {
        var found: [SourceFile] = []
        var bySuffix: [String: Bool] = [:]
        for var file in files {
            let name = DataFileName(file.name)
            if let format = name.format {
                // A writer that failed, or has only begun, leaves such a file. It has no rows.
                if format == "parquet", file.bytes == 0 { continue }
                file.format = format
            } else {
                guard !name.isIgnored, file.bytes != 0 else { continue }
                // A bucket may have a million images: one file stands for all with its suffix.
                let suffix = SourceAdapters.isLocal(file.uri) ? nil : name.stem.parts(between: ".").dropFirst().last
                let isData =
                    if let known = suffix.flatMap({ bySuffix[$0] }) { known } else { try isParquet(file, connection) }
                if let suffix { bySuffix[suffix] = isData }
                guard isData else { continue }
            }
            found.append(file)
        }
        return found
    }

    private static func isParquet(_ file: SourceFile, _ connection: Connection) throws(LeibrixError) -> Bool {
        if SourceAdapters.isLocal(file.uri) {
            // One that cannot be read may have rows, which the load reports.
            guard let magic = try? File(file.uri, .read).read(4, at: 0) else { return !file.name.contains(".") }
            return magic == Array("PAR1".utf8)
        }
        // A request for each numbered file is too slow for a poll. One that is not Parquet fails the load.
        let isNumbered = file.name.prefix { $0 != "." }.contains(where: \.isNumber)
        if isNumbered, !DataFileName(file.name).stem.contains(".") || file.name.contains(".c0") { return true }
        do throws(LeibrixError) {
            _ = try ParquetFooters.rows([file.uri], connection)
            return true
        } catch {
            guard error.shows(.notParquet) else { throw error }
            return false
        }
    }
}
