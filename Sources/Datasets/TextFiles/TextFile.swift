/// One version of a CSV or JSON file.
public struct TextFile: Sendable, Hashable {
    public enum Format: Sendable { case csv, json }

    public let path: String
    /// The path as DuckDB's readers take it, with wildcards escaped.
    let pattern: String
    let format: Format
    /// Changes when the content does.
    let version: String
    /// Columns that its folders name: `day=2024-01-31/`.
    let partitions: [String]

    public init(path: String, pattern: String, format: Format, version: String, partitions: [String]) {
        (self.path, self.pattern, self.format) = (path, pattern, format)
        (self.version, self.partitions) = (version, partitions)
    }
}

enum TextFileLimits {
    static let columnsMax = 1_600
    /// Deeper values are kept as JSON.
    static let depthMax = 32
    /// Of a file that is converted to UTF-8 in memory.
    static let transcodedBytesMax = 256 << 20
    /// Different headers, delimiters and the like among the files of one table.
    static let layoutsMax = 200
    /// Columns of files whose profiles a process remembers.
    static let cachedColumnsMax = 200_000
}
