internal import Base
internal import Columnar

/// What a catalog of type `files`, or one of its datasets, says about text files. Whatever is left out is inferred.
public struct FileOptions: Sendable, Hashable {
    public static let names = ["delimiter", "header", "skip", "encoding", "decimal_separator", "date_order"]
    public static let skipMax = 100

    public private(set) var values: [String: String]

    /// Ignores options with other names.
    public init(_ options: [String: String] = [:]) { values = options.filter { Self.names.contains($0.key) } }

    public var delimiter: Unicode.Scalar? { values["delimiter"].flatMap { $0 == "\\t" ? "\t" : Unicode.Scalar($0) } }
    public var hasHeader: Bool? { values["header"].flatMap { Bool($0) } }
    /// Lines before the header.
    public var skip: Int? { values["skip"].flatMap { Int($0) } }
    /// Whether files that are not Unicode are read as Windows-1252, which includes Latin-1.
    public var isWestern: Bool { ["windows-1252", "latin1"].contains(values["encoding"]?.lowercased()) }
    public var hasDecimalComma: Bool? { values["decimal_separator"].flatMap { [",": true, ".": false][$0] } }
    public var isDayFirst: Bool? { values["date_order"].flatMap { ["dmy": true, "mdy": false][$0.lowercased()] } }

    public var fingerprint: String { Self.names.map { values[$0] ?? "" }.joined(separator: "/") }

    public func overridden(by other: FileOptions) -> FileOptions { FileOptions(values.merging(other.values) { $1 }) }

    func check() throws(LeibrixError) {
        let isDelimiter = delimiter.map { $0.isASCII && !"\"\r\n\u{1}".unicodeScalars.contains($0) } == true
        let rules = [
            ("delimiter", isDelimiter, "one ASCII character, or '\\t'"),
            ("header", hasHeader != nil, "true or false"),
            ("skip", (0...Self.skipMax).contains(skip ?? -1), "0 to \(Self.skipMax) lines"),
            ("encoding", isWestern, "'windows-1252' or 'latin1'; UTF-8 and UTF-16 need no option"),
            ("decimal_separator", hasDecimalComma != nil, "'.' or ','"),
            ("date_order", isDayFirst != nil, "'dmy' or 'mdy'"),
        ]
        for (name, isValid, takes) in rules where !isValid {
            if let text = values[name] { throw OptionReader.invalid(SpecOption(name, .string(text)), takes: takes) }
        }
    }
}
