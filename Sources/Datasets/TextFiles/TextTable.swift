public import Base
public import Catalog
internal import Columnar
public import DuckDBKit

/// CSV and JSON files as one table with inferred types. Columns are matched by name. Calls block.
public struct TextTable: Sendable {
    private let reader: TextReader
    /// By path.
    private var profiles: [String: FileProfile] = [:]
    /// The SELECT list that gives the table's columns.
    private var selections: [FileLayout: String] = [:]
    public private(set) var columns: [ColumnDefinition] = []
    /// The names of the columns of each layout.
    public private(set) var headers: [[String]] = []

    /// Reads each file that this process has not seen. A column keeps its `served` type while its values fit it.
    /// Throws `invalidValue`, with file and line, for what is malformed or has two meanings.
    public init(
        _ files: [TextFile], options: FileOptions, served: [ColumnDefinition], scratch: String, _ connection: Connection
    ) throws(LeibrixError) {
        reader = TextReader(options: options, scratch: scratch, connection: connection)
        var layouts: [FileLayout] = []
        var values: [FileLayout: [ColumnProfile]] = [:]
        for file in files {
            let profile = try FileProfile.of(file, reader)
            profiles[file.path] = profile
            guard !profile.columns.isEmpty else { continue }
            let known = values[profile.layout]
            if known == nil { layouts.append(profile.layout) }
            values[profile.layout] = zip(known ?? profile.columns, profile.columns).map { $0.merged(with: $1) }
        }
        guard !layouts.isEmpty, layouts.count <= TextFileLimits.layoutsMax else {
            throw LeibrixError(
                .invalidValue, layouts.isEmpty ? "the table's files are empty" : "the table's files differ too much",
                hint: "A table needs a header or a row, and has at most \(TextFileLimits.layoutsMax) different headers."
            )
        }
        headers = layouts.map { $0.columns.map(\.name) }
        try inferColumns(layouts.flatMap { zip($0.columns, values[$0] ?? []) }, served)
        for layout in layouts { selections[layout] = try selection(layout, values[layout] ?? []) }
    }

    public func rows(of path: String) -> Int64 { profiles[path]?.rows ?? 0 }

    /// Folded names of the columns that a file has from its folders alone.
    public func partitions(of path: String) -> [String] { profiles[path]?.layout.partitions ?? [] }

    /// Changes when a file is read differently, which another file's values may cause.
    public func interpretation(of path: String) -> String {
        profiles[path].map { $0.layout.scan([]) + (selections[$0.layout] ?? "") } ?? ""
    }

    /// A FROM item with the rows of some of the files.
    public func relation(_ paths: [String]) throws(LeibrixError) -> String {
        var patterns: [FileLayout: [String]] = [:]
        for case let profile? in paths.map({ profiles[$0] }) where profile.rows > 0 {
            patterns[profile.layout, default: []].append(try profile.pattern(reader))
        }
        let nulls = columns.map { "NULL::\($0.type) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        let scans = patterns.map { " UNION ALL SELECT \(selections[$0] ?? "") FROM \($0.scan($1))" }
        return "(SELECT \(nulls) WHERE false\(scans.joined()))"
    }

    private mutating func inferColumns(
        _ all: [(FileLayout.Column, ColumnProfile)], _ served: [ColumnDefinition]
    ) throws(LeibrixError) {
        let hasDecimalComma = reader.options.hasDecimalComma ?? all.contains { $0.1.has(.decimalComma) }
        let servedTypes = Dictionary(served.map { ($0.foldedName, $0.type) }) { first, _ in first }
        var byName = Dictionary(grouping: all) { ColumnDefinition.folded($0.0.name) }
        for name in all.map(\.0.name) {
            let folded = ColumnDefinition.folded(name)
            guard let versions = byName.removeValue(forKey: folded) else { continue }
            let text = versions.reduce(ColumnProfile()) { $0.merged(with: $1.1) }.type(hasDecimalComma: hasDecimalComma)
            let types = ([servedTypes[folded], text] + versions.map(\.0.type)).compactMap { $0 }
            columns.append(ColumnDefinition(name, try commonType(types)))
        }
    }

    private func commonType(_ types: [DataType]) throws(LeibrixError) -> DataType {
        let distinct = Set(types)
        if distinct.count <= 1 { return distinct.first ?? .varchar }
        // DuckDB would make numbers of booleans, and instants of local times.
        guard distinct.isDisjoint(with: [.varchar, .boolean, .timestampTZ]) else { return .varchar }
        let list = "SELECT [\(types.map { "NULL::\($0)" }.joined(separator: ", "))][1]"
        return (try? reader.connection.prepare(list).columns?.first?.type) ?? .varchar
    }

    private func selection(_ layout: FileLayout, _ values: [ColumnProfile]) throws(LeibrixError) -> String {
        let all = values.reduce(ColumnProfile()) { $0.merged(with: $1) }
        let places = Dictionary(zip(layout.columns.map { ColumnDefinition.folded($0.name) }, 0...)) { $1 }
        let cells = try columns.map { column throws(LeibrixError) -> String in
            guard let place = places[column.foldedName] else { return "NULL" }
            let cell = layout.columns[place]
            guard cell.type == nil else { return "CAST(\(cell.sql) AS \(column.type))" }
            let conversion = ColumnConversion(
                column: values[place], allColumns: all, delimiter: layout.delimiter, options: reader.options)
            do throws(ColumnConversion.Ambiguity) { return try conversion.sql(cell.sql, as: column.type) } catch {
                let (path, value) = (error.example.path, error.example.value)
                let line = reader.lineNumber(of: value, in: try profiles[path]?.pattern(reader) ?? path)
                let location = path + (line.map { ": line \($0)" } ?? "")
                throw LeibrixError(
                    .invalidValue, "\(location): '\(value)' in column \"\(column.name)\" \(error.cause)",
                    hint: error.hint)
            }
        }
        return cells.joined(separator: ", ")
    }
}
