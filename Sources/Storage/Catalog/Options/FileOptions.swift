internal import Base
internal import Columnar

/// What a catalog of type `files`, or one of its datasets, says about text files. Whatever is left out is inferred.
public struct FileOptions: Sendable, Hashable {
    private static let firstNames = ["delimiter", "header", "skip", "encoding", "decimal_separator", "date_order"]
    private static let laterNames = [
        "header_rows", "skip_footer", "quote", "escape", "short_rows", "first_year", "null_values", "records",
        "union_files", "types", "skip_totals",
    ]
    public static let names = firstNames + laterNames
    public static let skipMax = 100
    private static let nullValuesMax = 50
    private static let encodings =
        ["utf-8", "utf-16le", "utf-16be"] + (1250...1258).map { "windows-\($0)" } + [
            "latin1", "latin2", "latin9", "macintosh", "cp437", "cp850", "koi8-r", "shift_jis", "gbk", "big5", "euc-kr",
        ]

    public private(set) var values: [String: String]

    /// Ignores options with other names.
    public init(_ options: [String: String] = [:]) { values = options.filter { Self.names.contains($0.key) } }

    /// One character, or empty for a file of one column.
    public var delimiter: String? { values["delimiter"].map { ["\\t": "\t", "none": ""][$0] ?? $0 } }
    /// One character, or empty where no cell is quoted.
    public var quote: String? { values["quote"].map { $0 == "none" ? "" : $0 } }
    public var escape: String? { values["escape"] }
    public var hasHeader: Bool? { flag("header") ?? headerRows.map { _ in true } }
    public var headerRows: Int? { number("header_rows") }
    /// Lines before the header.
    public var skip: Int? { number("skip") }
    /// Rows after the table.
    public var skipFooter: Int? { number("skip_footer") }
    /// Whether rows of totals and subtotals are left out.
    public var skipsTotals: Bool? { flag("skip_totals") }
    public var allowsShortRows: Bool { flag("short_rows") ?? false }
    /// Of files that are not Unicode.
    public var encoding: String? { values["encoding"]?.lowercased() }
    public var hasDecimalComma: Bool? { values["decimal_separator"].flatMap { [",": true, ".": false][$0] } }
    public var dateOrder: String? { values["date_order"]?.lowercased() }
    /// The first of the hundred years that two digits can mean.
    public var firstYear: Int? { number("first_year") }
    public var nullValues: [String] { (values["null_values"] ?? "").parts(between: ",").map(Self.trimmed) }
    /// The keys that lead to a JSON document's rows; empty where each top-level value is a row.
    public var records: [String]? { values["records"].map { $0 == "none" ? [] : $0.parts(between: ".") } }
    public var unitesFiles: Bool { flag("union_files") ?? false }
    public var types: [ColumnDefinition] { values["types"].flatMap(Self.columns) ?? [] }

    /// Part of stored marks, so options that are not set must not change it.
    public var fingerprint: String {
        let later = Self.laterNames.compactMap { name in values[name].map { "\(name)=\($0)" } }
        return (Self.firstNames.map { values[$0] ?? "" } + later).joined(separator: "/")
    }

    public func overridden(by other: FileOptions) -> FileOptions { FileOptions(values.merging(other.values) { $1 }) }

    /// An empty value removes the option. `types` and `null_values` are lists, which the value adds to.
    package mutating func amend(_ name: String, with value: String) {
        let added = FileOptions([name: value])
        var kept: [String] = []
        if name == "types" {
            let replaced = Set(added.types.map(\.foldedName))
            if !replaced.isEmpty, Set(added.types).isSubset(of: types) { return }
            kept = types.filter { !replaced.contains($0.foldedName) }.map { "\(sqlIdentifier($0.name)) \($0.type)" }
        } else if name == "null_values", values[name] != nil {
            if !value.isEmpty, Set(added.nullValues).isSubset(of: nullValues) { return }
            kept = nullValues.filter { !added.nullValues.contains($0) }
        }
        values[name] = value.isEmpty ? nil : (kept + [value]).joined(separator: ", ")
    }

    private func flag(_ name: String) -> Bool? { values[name].flatMap { Bool($0) } }
    private func number(_ name: String) -> Int? { values[name].flatMap { Int($0) } }

    static func trimmed(_ text: some StringProtocol) -> String {
        text.lastIndex { !$0.isWhitespace }.map { String(text[...$0].drop(while: \.isWhitespace)) } ?? ""
    }

    func check() throws(LeibrixError) {
        let isDelimiter = delimiter.map { $0.utf8.count <= 1 && !["\"", "\r", "\n", "\0"].contains($0) } == true
        let rules: [(String, Bool, String)] = [
            ("delimiter", isDelimiter && values["delimiter"] != "", "one ASCII character, '\\t' or 'none'"),
            ("header", flag("header") != nil, "true or false"),
            ("header_rows", (1...Self.skipMax).contains(headerRows ?? 0) && hasHeader == true, "1 to 100 rows"),
            ("skip", (0...Self.skipMax).contains(skip ?? -1), "0 to \(Self.skipMax) lines"),
            ("skip_footer", (0...Self.skipMax).contains(skipFooter ?? -1), "0 to \(Self.skipMax) rows"),
            ("skip_totals", skipsTotals != nil, "true or false"),
            ("quote", ["\"", "'", ""].contains(quote), "a double quote, a single quote or 'none'"),
            ("escape", ["\\", quote ?? "\""].contains(escape), "the quote, where it is doubled, or a backslash"),
            ("short_rows", flag("short_rows") != nil, "true or false"),
            ("encoding", Self.encodings.contains(encoding ?? ""), Self.encodings.joined(separator: ", ")),
            ("decimal_separator", hasDecimalComma != nil, "'.' or ','"),
            ("date_order", ["dmy", "mdy", "ymd"].contains(dateOrder), "'dmy', 'mdy' or 'ymd'"),
            ("first_year", (1000...9900).contains(firstYear ?? 0), "a year from 1000 to 9900"),
            ("null_values", (1...Self.nullValuesMax).contains(nullValues.count), "1 to 50 texts with commas between"),
            ("records", values["records"] == "none" || records?.isEmpty == false, "a key, a path a.b, or 'none'"),
            ("union_files", flag("union_files") != nil, "true or false"),
            ("types", !types.isEmpty, Self.typesSyntax),
        ]
        for (name, isValid, takes) in rules where !isValid {
            if let text = values[name] { throw OptionReader.invalid(SpecOption(name, .string(text)), takes: takes) }
        }
    }
}
