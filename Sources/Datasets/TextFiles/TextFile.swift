internal import Base

/// One version of a CSV or JSON file, or of a workbook's sheet.
public struct TextFile: Sendable, Hashable {
    public enum Format: Sendable { case csv, json, jsonLines, workbook }

    public let member: TableMember
    /// The path as DuckDB's readers take it, with wildcards escaped.
    let pattern: String
    let format: Format
    /// Changes when the content does.
    let version: String
    /// Its folders that name columns: `day=2024-01-31`.
    let partitionFolders: [String]
    /// Of a workbook.
    public var sheet = ""
    /// When a local file was last written. An object in a bucket is never seen half written.
    public var modifiedNanos: Int64?
    /// Each JSON object is one value, in the column `json`.
    var keepsObjectsWhole = false

    public init(_ member: TableMember, pattern: String, format: Format, version: String, partitionFolders: [String]) {
        (self.member, self.pattern, self.format) = (member, pattern, format)
        (self.version, self.partitionFolders) = (version, partitionFolders)
    }

    var path: String { member.path }
}

enum TextFileLimits {
    static let columnsMax = 1_600
    static let csvRecordBytesMax = 2 << 20
    static let jsonRecordBytesMax = 16 << 20
    /// Deeper values are kept as JSON.
    static let typedDepthMax = 32
    static let depthMax = 1_024
    /// Nested objects with more keys become maps.
    static let fieldsMax = 200
    /// Different sets of columns among the files of one table.
    static let headersMax = 1_000
    /// Totals and repeated headers inside one file.
    static let skippedRowsMax = 100_000
    /// Of one part of a workbook, unpacked.
    static let workbookPartBytesMax = 2 << 30
    static let sheetRowBytesMax = 64 << 20
    /// Sheets, relationships or styles of a workbook.
    static let workbookItemsMax = 100_000
    static let xmlTagBytesMax = 1 << 20
    static let xmlDepthMax = 256
    /// Records from which the delimiter and the header are guessed.
    static let sampleRecords = 200
    /// Columns of files whose profiles a process remembers.
    static let cachedColumnsMax = 200_000
    static let notesMax = 200
    static let chunkBytes = 4 << 20
    /// Of DuckDB's CSV reader, which holds several. Its default is four times as large.
    static let scanBufferBytes = 8 << 20
    /// DuckDB takes longer to open a smaller file than it takes to copy it.
    static let directBytesMin = 1 << 20
    /// How long a local file whose last line has no end must have been unchanged, and how long in a table whose files
    /// have always had one.
    static let quietMS = 1_000
    static let unusualQuietMS = 15_000
}

extension LeibrixError {
    static func malformed(line: Int, _ cause: String, hint: String) -> LeibrixError {
        LeibrixError(.invalidValue, "line \(line): \(cause)", hint: hint)
    }

    /// Whether reading the same bytes again would fail again.
    var isOfContent: Bool { code == .invalidValue || code == .limitExceeded }

    func at(line: Int) -> LeibrixError {
        var error = self
        if isOfContent { error.message = "line \(line): \(message)" }
        return error
    }

    func located(in path: String) -> LeibrixError {
        var error = self
        if !message.contains(path) { error.message = "\(path): \(message)" }
        return error
    }
}
