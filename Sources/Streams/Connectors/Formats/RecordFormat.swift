package import Base
package import Catalog
internal import Columnar

/// How records are written: what FORMAT and the options beside it say.
public enum RecordFormat: Sendable, Hashable {
    /// One JSON object a line.
    case json
    case csv(CSVStyle)
    /// A format that is read and written whole files at a time, by its name in lower case (`parquet`).
    case table(String)

    public struct CSVStyle: Sendable, Hashable {
        public var delimiter: UInt8
        public var quote: UInt8
        /// Whether the first line names the columns.
        public var hasHeader: Bool
        /// What stands for NULL where it is not quoted.
        public var null: String
        /// What stands before the fraction of numbers; nil finds out, and refuses what may mean either.
        public var decimal: UInt8?
        /// What comes first in dates like 1/2/2024; nil refuses them.
        public var dates: DateOrder?

        public init(delimiter: UInt8 = 44, quote: UInt8 = 34, hasHeader: Bool = true, null: String = "") {
            self.delimiter = delimiter
            self.quote = quote
            self.hasHeader = hasHeader
            self.null = null
        }
    }

    public enum DateOrder: String, Sendable, Hashable {
        case dayFirst = "dmy"
        case monthFirst = "mdy"
    }

    static let options = ["header", "delimiter", "quote", "null"]
    /// What only readers need to be told.
    static let inputOptions = ["decimal", "dates"]

    /// Reads FORMAT's name and takes its options. Throws for a name that is no format and for options of another one.
    package static func take(
        _ name: String?, path: String = "", isInput: Bool = false, from options: inout OptionReader
    ) throws(LeibrixError) -> RecordFormat {
        let named = name?.lowercased() ?? guess(path)
        switch named {
        case "json", "jsonl", "ndjson": return .json
        case "csv":
            var style = CSVStyle()
            style.hasHeader = try options.boolean("header") ?? true
            if let text = try options.text("delimiter") { style.delimiter = try byte("delimiter", text) }
            if let text = try options.text("quote") { style.quote = try byte("quote", text) }
            style.null = try options.text("null") ?? ""
            if isInput { try takeSpelling(&style, from: &options) }
            return .csv(style)
        case "parquet": return .table(named)
        default:
            throw LeibrixError(
                .streamConnector, "there is no format \"\(name ?? named)\"", hint: "Formats are JSON (an object a line), CSV and PARQUET.")
        }
    }

    private static func takeSpelling(_ style: inout CSVStyle, from options: inout OptionReader) throws(LeibrixError) {
        if let text = try options.text("decimal") {
            guard let mark = CSVStyle.decimalMark(text) else {
                throw LeibrixError(.streamConnector, "option \"decimal\" takes '.' or ','")
            }
            style.decimal = mark
        }
        if let text = try options.text("dates") {
            guard let order = DateOrder(rawValue: text.lowercased()) else {
                throw LeibrixError(.streamConnector, "option \"dates\" takes 'dmy' or 'mdy'", hint: "Dates like 2024-01-31 need none.")
            }
            style.dates = order
        }
    }

    private static func guess(_ path: String) -> String {
        let lower = path.lowercased()
        if lower.hasSuffix(".csv") { return "csv" }
        if lower.hasSuffix(".parquet") { return "parquet" }
        return "json"
    }

    private static func byte(_ option: String, _ text: String) throws(LeibrixError) -> UInt8 {
        if text == "\\t" { return 9 }
        guard text.utf8.count == 1, let byte = text.utf8.first, byte != 10, byte != 13 else {
            throw LeibrixError(.streamConnector, "option \"\(option)\" takes one character", hint: "For a tab write '\\t'.")
        }
        return byte
    }
}

extension RecordFormat.CSVStyle {
    /// `.` or `,`, or their names.
    public static func decimalMark(_ text: String) -> UInt8? {
        switch text.lowercased() {
        case ".", "point": 46
        case ",", "comma": 44
        default: nil
        }
    }
}
