public import Base
public import Catalog
internal import Columnar
public import DuckDBKit
internal import Platform

/// CSV files, JSON files or sheets as one table with inferred types. Columns are matched by name. Calls block.
public final class TextTable: Sendable {
    public let columns: [ColumnDefinition]
    /// What was guessed, skipped and left out.
    public let notes: [FileNote]
    /// The `bytewise` paths of the files that do not belong to the table.
    public let strangers: Set<String>

    /// By path.
    private let readings: [String: FileReading]
    private let context: ValueContext
    private let scratch: String
    private let connection: Connection
    /// Queries of the copies that were made, by the paths in each.
    private let copies = Lock<[[String]: String]>([:])

    /// Reads each file that this process has not seen. nil where the files are several tables. Throws `invalidValue`,
    /// with file and line, for what is malformed or has two meanings. `scratch` is a folder that its owner empties.
    public init?(
        _ files: [TextFile], options: FileOptions, served: ServedTable, scratch: String, _ connection: Connection
    )
        throws(LeibrixError)
    {
        let year = CivilDate(daysSinceEpoch: Int(Clock.system.wallMicros() / 86_400_000_000)).year
        let context = ValueContext(options, year: year)
        let found = try TableFiles(files, options, served, context, connection)
        guard !found.isDivided else { return nil }
        guard !found.members.isEmpty else {
            throw LeibrixError(.invalidValue, "the table's files are empty", hint: "A table needs a header or a row.")
        }
        let schema = try TableSchema(found.members, options, served, isFolder: files.count > 1)
        columns = schema.columns
        notes = found.notes + schema.notes
        strangers = found.strangers
        readings = Dictionary(schema.readings.map { ($0.profile.file.path.bytewise, $0) }) { first, _ in first }
        self.context = context
        self.scratch = scratch
        self.connection = connection
    }

    /// Makes this process read every file again, whatever its version says.
    package static func forgetFiles() {
        FileProfile.forgetAll()
        Workbook.forgetAll()
    }

    public func rows(of path: String) -> Int64 { readings[path.bytewise]?.profile.rows ?? 0 }

    /// Folded names of the columns that a file has from its folders alone.
    public func partitions(of path: String) -> [String] {
        readings[path.bytewise].map { Array($0.profile.names[$0.profile.ownCount...]) } ?? []
    }

    /// Changes when a file is read differently, which another file's values may cause.
    public func interpretation(of path: String) -> [String] {
        guard let reading = readings[path.bytewise] else { return [] }
        let sheet = reading.profile.file.format == .workbook ? [reading.profile.file.sheet] : []
        return [reading.profile.layout.options.fingerprint] + sheet + reading.profile.names
            + reading.rules.map { "\($0.hasDecimalComma ? "," : ".")\($0.order.rawValue)" }
    }

    /// A FROM item with the rows of some of the files.
    public func relation(_ paths: [String]) throws(LeibrixError) -> String {
        var (direct, copied): ([DirectScan: [String]], [String]) = ([:], [])
        for case let reading? in paths.map({ readings[$0.bytewise] }) where reading.profile.rows > 0 {
            if let scan = DirectScan(reading, columns) {
                direct[scan, default: []].append(reading.profile.file.pattern)
            } else {
                copied.append(reading.profile.file.path)
            }
        }
        var queries = direct.map { $0.query($1) }
        if !copied.isEmpty { queries.append(try copy(copied)) }
        if queries.isEmpty {
            queries = ["SELECT \(columns.map { "NULL::\($0.type)" }.joined(separator: ", ")) WHERE false"]
        }
        let names = columns.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        return "(FROM (\(queries.joined(separator: " UNION ALL "))) AS text_rows(\(names)))"
    }

    private func copy(_ paths: [String]) throws(LeibrixError) -> String {
        if let known = copies.withLock({ $0[paths.map(\.bytewise)] }) { return known }
        var copy = try RowCopy(to: "\(scratch)/\(Random.integer(UInt64.self)).csv", columns, context)
        for case let reading? in paths.map({ readings[$0.bytewise] }) {
            do throws(LeibrixError) { try copy.add(reading, connection) } catch {
                throw error.located(in: reading.profile.file.path)
            }
        }
        let query = try copy.finish()
        copies.withLock { $0[paths.map(\.bytewise)] = query }
        return query
    }

    /// The most important notes, in a number that a dataset's record can hold.
    public static func limited(_ notes: [FileNote]) -> [FileNote] {
        let sorted = FileNote.Kind.allCases.flatMap { kind in notes.filter { $0.kind == kind } }
        guard sorted.count > TextFileLimits.notesMax else { return sorted }
        let rest = sorted[(TextFileLimits.notesMax - 1)...]
        return sorted[..<rest.startIndex] + [FileNote(rest[rest.startIndex].kind, "further notes are not listed")]
    }
}

/// How DuckDB reads a large CSV file whose every line is a row and whose values need no rewriting. Files with equal
/// scans share one.
private struct DirectScan: Hashable {
    private let selection: String
    private let arguments: String

    init?(_ reading: FileReading, _ columns: [ColumnDefinition]) {
        let profile = reading.profile
        guard let compression = profile.directCompression, let csv = profile.layout.csv,
            let delimiter = csv.dialect.delimiter
        else { return nil }
        var (cells, types): ([String], [String]) = (columns.map { "NULL::\($0.type)" }, [])
        for (index, target) in reading.targets.enumerated() {
            let (type, traits) = (columns[target].type, profile.columns[index].traits)
            guard Self.isPlain(traits, as: type, reading.rules[index]) else { return nil }
            let isOwn = index < profile.ownCount
            let read: DataType = type.needsOwnCast ? .varchar : type
            if isOwn { types.append("__c\(index): \(sqlString(read.description))") }
            let cell = isOwn ? "__c\(index)" : sqlIdentifier(profile.names[index])
            cells[target] = "CAST(\(cell) AS \(type))"
        }
        guard profile.partitions.cells.allSatisfy({ $0.end > $0.start }) else { return nil }
        selection = cells.joined(separator: ", ")
        arguments = """
            columns = {\(types.joined(separator: ", "))}, auto_detect = false, header = \(csv.header.hasHeader),
            delim = chr(\(delimiter)), quote = '"', escape = '"', compression = '\(compression)',
            max_line_size = \(TextFileLimits.csvRecordBytesMax + 16), buffer_size = \(TextFileLimits.scanBufferBytes),
            hive_types_autocast = false, hive_partitioning = \(profile.ownCount < profile.names.count)
            """
    }

    private static func isPlain(_ traits: Traits, as type: DataType, _ rule: CellRule) -> Bool {
        let unwanted: Traits =
            switch type {
            case .boolean: Traits.kinds.subtracting(.boolean)
            case .date: .clock
            case .timestampTZ: .date
            case .interval: .kinds
            default: rule.hasDecimalComma ? .pointOrThousands : []
            }
        return type == .varchar || type != .json && !traits.has(unwanted.union([.needsRewrite, .code]))
    }

    func query(_ patterns: [String]) -> String {
        "SELECT \(selection) FROM read_csv([\(patterns.map(sqlString).joined(separator: ", "))], \(arguments))"
    }
}
