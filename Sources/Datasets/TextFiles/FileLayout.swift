internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// How a file's cells are read. Files with the same layout share one scan.
struct FileLayout: Sendable, Hashable {
    struct Column: Sendable, Hashable {
        var name: String
        var sql: String
        /// Of JSON's numbers, booleans, arrays and objects. nil for text, whose type is inferred.
        var type: DataType?
        /// JSON has no dates, but a number in quotes is meant as text.
        var isJSONString = false
    }

    /// Members under which APIs return their rows.
    private static let envelopes: Set = ["data", "records", "rows", "results", "value"]

    private(set) var columns: [Column] = []
    private(set) var delimiter: Unicode.Scalar?
    /// Columns whose values are the names of folders.
    private(set) var partitions: [String] = []
    private var function = ""
    private var arguments = ""
    /// What follows the call of the function.
    private var clauses = ""

    /// `pattern` names the file, or its copy in UTF-8.
    init(_ file: TextFile, at pattern: String, _ reader: TextReader) throws(LeibrixError) {
        switch file.format {
        case .csv: try inferCSV(pattern, reader)
        case .json: try inferJSON(pattern, reader.connection)
        }
        guard columns.count <= TextFileLimits.columnsMax else {
            throw LeibrixError(
                .limitExceeded, "it has \(columns.count) columns", hint: "The limit is \(TextFileLimits.columnsMax).")
        }
        let own = Set(columns.map { ColumnDefinition.folded($0.name) })
        partitions = file.partitions.filter { !own.isEmpty && !own.contains($0) }
        columns += partitions.map { Column(name: $0, sql: "f." + sqlIdentifier($0)) }
        arguments += ", hive_partitioning = \(!partitions.isEmpty), hive_types_autocast = false"
    }

    /// What follows FROM in a query of the columns' `sql`.
    func scan(_ patterns: [String]) -> String {
        "\(function)([\(patterns.map(sqlString).joined(separator: ", "))], \(arguments)) f \(clauses)"
    }

    private mutating func inferCSV(_ pattern: String, _ reader: TextReader) throws(LeibrixError) {
        let rows = try reader.connection.rows("FROM \(reader.lines(pattern)) LIMIT \(CSVLayout.sampleLines)")
        let lines = rows.map { $0[0].string ?? "" }
        if let line = lines.firstIndex(where: { $0.utf8.contains(0) }) {
            throw LeibrixError(.invalidValue, "line \(line + 1) has NUL bytes", hint: "Save the file as UTF-8.")
        }
        let layout = try CSVLayout(lines, reader.options)
        let cells = layout.names.indices.map { "__c\($0)" }
        columns = zip(layout.names, cells).map {
            Column(name: $0, sql: layout.isPadded ? "nullif(ltrim(\($1)), '')" : $1)
        }
        (function, delimiter) = ("read_csv", layout.delimiter)
        arguments = """
            columns = {\(cells.map { "\($0): 'VARCHAR'" }.joined(separator: ", "))}, auto_detect = false, quote = '"',
            escape = '"', delim = chr(\(layout.delimiter.value)), skip = \(layout.skip), header = \(layout.hasHeader)
            """
        // Spreadsheets write rows of empty cells below a table.
        clauses = "WHERE coalesce(\(cells.joined(separator: ", "))) IS NOT NULL"
    }

    private mutating func inferJSON(_ pattern: String, _ connection: Connection) throws(LeibrixError) {
        function = "read_json"
        // No date has these formats: left to itself, DuckDB guesses the order of day and month.
        arguments = """
            sample_size = -1, maximum_depth = \(TextFileLimits.depthMax), field_appearance_threshold = 0,
            dateformat = 'never %Y', timestampformat = 'never %Y'
            """
        let rows = "read_json(\(sqlString(pattern)), \(arguments), hive_partitioning = false)"
        var fields = try connection.prepare("FROM \(rows)").columns ?? []
        // Named columns save a pass, but would not find keys that DuckDB has numbered: empty and repeated ones.
        if !fields.contains(where: { $0.name.last?.isNumber == true || $0.name == "json" }) {
            let types = fields.map { "\(sqlIdentifier($0.name)): \(sqlString("\($0.type)"))" }
            arguments = "format = 'auto', records = true, columns = {\(types.joined(separator: ", "))}"
        }
        var record = "f"
        let count = try connection.rows("SELECT 1 FROM \(scan([pattern])) LIMIT 2").count
        guard count > 0 else { return }
        if count == 1, let list = fields.first(where: { fields.count == 1 || Self.envelopes.contains($0.name) }),
            case .list(.structure(let members)) = list.type
        {
            (fields, record, clauses) = (members, "e.item", ", unnest(f.\(sqlIdentifier(list.name))) e(item)")
        }
        columns = fields.map { field in
            let cell = "\(record).\(sqlIdentifier(field.name))"
            return switch field.type {
            case .json: Column(name: field.name, sql: "(\(cell) ->> '$')", isJSONString: true)
            case .varchar, .uuid, .time: Column(name: field.name, sql: "\(cell)::VARCHAR", isJSONString: true)
            default: Column(name: field.name, sql: cell, type: field.type)
            }
        }
    }
}
