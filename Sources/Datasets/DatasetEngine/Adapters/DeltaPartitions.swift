// Partition values of a Delta table as its log has them, as SQL: each file's name, rows and values.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

struct DeltaPartitions {
    private static let path = "__lbx_path"

    private let columns: [ColumnDefinition]
    private let partitions: [ColumnDefinition]
    /// A query of path, rows, and p0, p1 .. as texts.
    private let log: String
    private let areRowsKnown: Bool

    init(folder: String, columns: [ColumnDefinition], schema: DeltaSchema, files: [(DeltaFile, DeltaStatistics)]) {
        self.columns = columns
        partitions = columns.filter { schema.isPartition($0.name) }
        areRowsKnown = files.allSatisfy { $0.1.rows != nil }
        let names = files.map { file, _ in JSON.string(file.location(in: folder)) }
        var lists = [SQLText.unnested(names, "VARCHAR", Self.path), SQLText.unnested(files.map { .optional($0.1.rows) }, "BIGINT", "rows")]
        for (place, column) in partitions.enumerated() {
            let stored = schema.stored(column.name)
            let values = files.map { file, _ in file.partitionValue(stored) }
            lists.append(SQLText.unnested(values, "VARCHAR", "p\(place)"))
        }
        log = "SELECT " + lists.joined(separator: ", ")
    }

    var isEmpty: Bool { partitions.isEmpty }

    /// Rows by value, or nil where the log does not count a file's rows.
    func counted(_ connection: Connection) throws(LeibrixError) -> SourcePartitions? {
        guard areRowsKnown else { return nil }
        let values = partitions.enumerated().map { "CAST(CAST(p\($0) AS \($1.type)) AS VARCHAR)" }
        let found = try connection.rows("SELECT sum(rows)::BIGINT, \(values.joined(separator: ", ")) FROM (\(log)) GROUP BY ALL HAVING sum(rows) > 0")
        let rows = found.map { ($0[1...].map(\.text), $0[0].int64 ?? 0) }
        return SourcePartitions(columns: partitions.map(\.name), rows: Dictionary(rows, uniquingKeysWith: +))
    }

    /// The table with its partition columns from the log. `scan` is the call that reads its files, without the last parenthesis.
    func relation(_ scan: String) -> String {
        let values = columns.map { column in
            let name = sqlIdentifier(column.name)
            guard let place = partitions.firstIndex(of: column) else { return "f.\(name)" }
            return "CAST(l.p\(place) AS \(column.type)) AS \(name)"
        }
        return """
            (SELECT \(values.joined(separator: ", ")) FROM \(scan), filename := '\(Self.path)') f
            JOIN (\(log)) l ON f.\(Self.path) = l.\(Self.path))
            """
    }
}

/// What the log says of each column's values, over all files.
struct DeltaRanges {
    private let columns: [ColumnDefinition]
    private let schema: DeltaSchema

    init(columns: [ColumnDefinition], schema: DeltaSchema) {
        self.columns = columns.filter { ColumnBound.isStated(for: $0.type) }
        self.schema = schema
    }

    func ranges(_ files: [(DeltaFile, DeltaStatistics)]) -> [String: SourceRange] {
        guard files.allSatisfy({ $0.1.rowsInFile != nil }) else { return [:] }
        let places = Dictionary(columns.enumerated().map { (schema.stored($1.name), $0) }, uniquingKeysWith: { first, _ in first })
        let types = columns.map(\.type)
        let constants = columns.indices.filter { schema.isPartition(columns[$0].name) }
        var ranges = [SourceRange](repeating: SourceRange(), count: columns.count)
        for (file, statistics) in files {
            var parts = statistics.parts(places, types)
            for place in constants {
                let value = file.partitionValue(schema.stored(columns[place].name)).string
                let bound = value.flatMap { ColumnBound($0, types[place]) }
                parts[place] = .init(rows: parts[place].rows, nulls: value == nil ? parts[place].rows : 0, min: bound, max: bound)
            }
            for place in ranges.indices { ranges[place].add(parts[place]) }
        }
        return Dictionary(zip(columns.map(\.foldedName), ranges), uniquingKeysWith: { first, _ in first })
    }
}
