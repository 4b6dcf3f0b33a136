internal import Base
internal import Catalog
internal import DuckDBKit

/// How one file is split into records, from its beginning and the options.
struct FileLayout: Sendable {
    enum Source: Sendable {
        case csv(CSVLayout)
        case json(JSONLayout)
        case sheet(SheetSurvey, HeaderGuess)
    }

    static let tooManyColumns = LeibrixError(
        .limitExceeded, "it has more than \(TextFileLimits.columnsMax) columns, the limit", hint: "Split the table.")

    let source: Source
    /// With what was guessed after a first attempt had failed.
    let options: FileOptions
    /// Of a file that is not Unicode.
    let codePage: String?

    /// Also returns a scanner at the first record, so that a CSV file is opened only once.
    static func read(_ file: TextFile, _ options: FileOptions, codePage: String?, _ connection: Connection)
        throws(LeibrixError) -> (FileLayout, TextInput?)
    {
        var (source, unread): (Source, TextInput?)
        switch file.format {
        case .csv:
            let input = try TextInput(file.path, codePage: codePage, connection)
            (source, unread) = (.csv(try CSVLayout(head: input.head(), options)), input)
        case .json, .jsonLines:
            let input = try TextInput(file.path, codePage: codePage, connection)
            (source, unread) = (.json(try JSONLayout(input, isLines: file.format == .jsonLines, options)), nil)
        case .workbook:
            let workbook = try Workbook(file.path, connection)
            let survey = try SheetSurvey(workbook, sheet: file.sheet)
            var scanner = try SheetScanner(workbook, survey, skipping: options.skip ?? 0)
            let sample = SampleTable(try SampleRecord.take(from: &scanner), options)
            (source, unread) = (.sheet(survey, HeaderGuess(sample, options)), nil)
        }
        let layout = FileLayout(source: source, options: options, codePage: codePage)
        guard layout.header?.names.count ?? 0 <= TextFileLimits.columnsMax else { throw tooManyColumns }
        return (layout, unread)
    }

    /// nil for JSON.
    var header: HeaderGuess? {
        switch source {
        case .csv(let csv): csv.header
        case .sheet(_, let header): header
        case .json: nil
        }
    }

    var csv: CSVLayout? { if case .csv(let csv) = source { csv } else { nil } }
    var json: JSONLayout? { if case .json(let json) = source { json } else { nil } }

    /// An error page that a failed download has left under the file's name.
    var isMarkup: Bool { csv?.isMarkup ?? json?.isMarkup ?? false }

    func scanner(_ file: TextFile, unread: TextInput? = nil, _ connection: Connection) throws(LeibrixError)
        -> any RecordScanner
    {
        func input() throws(LeibrixError) -> TextInput {
            if let unread { return unread }
            return try TextInput(file.path, codePage: codePage, connection)
        }
        switch source {
        case .csv(let csv): return CSVScanner(try input(), csv.dialect, skipping: csv.skippedLines)
        case .json(let json):
            return JSONScanner(try input(), arrayPath: json.arrayPath, keepsObjectsWhole: file.keepsObjectsWhole)
        case .sheet(let survey, _):
            return try SheetScanner(Workbook(file.path, connection), survey, skipping: options.skip ?? 0)
        }
    }

    /// What was decided without an option in `given`.
    func guesses(given: FileOptions) -> [FileNote] {
        var notes: [FileNote] = []
        func guess(_ name: String, _ value: String, _ message: String, line: Int? = nil) {
            if given.values[name] == nil {
                notes.append(FileNote(.guess, message, line: line, option: "\(name) = \(value)"))
            }
        }
        if let codePage { guess("encoding", sqlString(codePage), "the text is not UTF-8, and is read as \(codePage)") }
        if let dialect = csv?.dialect {
            if let byte = dialect.delimiter, header?.names.count ?? 0 > 1 {
                let shown = sqlString(byte == Byte.tab ? "\\t" : String(Unicode.Scalar(byte)))
                guess("delimiter", shown, "cells are separated by \(shown)")
            }
            if dialect.quote == nil { guess("quote", "'none'", "quotes are part of the values") }
            if dialect.hasBackslashEscapes { guess("escape", "'\\'", "a backslash escapes a quote") }
        }
        if let header, !header.names.isEmpty, given.hasHeader == nil {
            let message =
                header.hasHeader ? "this line is the header" : "there is no header: this line is the first row"
            guess("header", "\(header.hasHeader)", message, line: header.line)
        }
        if let json, json.isEnvelope, let key = json.arrayPath?.first {
            guess("records", sqlString(key), "the rows are the array under \(sqlString(key))")
        }
        if json?.isOneNestedRow == true { guess("records", "'none'", "the file is one object, and is read as one row") }
        if case .sheet(let survey, _) = source, let row = survey.uncomputedRow {
            notes.append(FileNote(.warning, "formulas that were saved without their results are NULL", line: row))
        }
        if case .sheet(let survey, let header) = source, let row = survey.lastMergedRow, row > header.line {
            let message = "cells that are merged across rows have their value in the first row, and are NULL below it"
            notes.append(FileNote(.warning, message, line: row))
        }
        return notes
    }
}
