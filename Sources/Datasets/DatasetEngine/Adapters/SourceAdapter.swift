// What every kind of source does for the planner and the loader: list tables, tell cheaply whether one changed, and
// describe one snapshot with the SQL that reads exactly that snapshot and the counts that its own metadata gives.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import Platform

/// One catalog, as a type of source. Calls block and use the given connection of the loader's instance.
protocol SourceAdapter: Sendable {
    var catalog: CatalogSpec { get }
    /// Extension files to load before anything else, in order. Those that only rows need are loaded by `describe`.
    var extensions: [String] { get }
    /// Statements that make secrets and attachments; idempotent.
    func setup(table: [String]) -> [String]
    /// Tables by their path below the catalog.
    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]]
    /// Those in one namespace, each with a path that begins with it.
    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]]
    /// What the source says now, as cheaply as it can. Throws `undefinedSourceTable`, `sourceUnavailable`.
    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll
    /// What an earlier poll with this mark said, if the source can still be read so. `newest` is what it says now.
    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourcePoll?
    /// What the source says now, where the mark of an earlier poll makes that cheaper to find; otherwise nil.
    func poll(_ table: [String], since mark: String, _ connection: Connection) throws(LeibrixError) -> SourcePoll?
    /// The same of many tables at their newest; nil for one that is to be asked alone.
    func poll(all tables: [[String]], _ connection: Connection) throws(LeibrixError) -> [SourcePoll?]
    /// One snapshot in full.
    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable
    /// The adapter for a load, once the source has said how it can be read. Asked before the load's transaction, which a question that fails would end.
    func negotiated(_ connection: Connection) -> any SourceAdapter
    /// The same table, ready to be read more than once. Asked for before its rows are.
    func fetched(_ table: SourceTable, _ path: [String], _ poll: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourceTable
    /// The error with what only the source can tell of it: a column's name, for instance.
    func explained(_ error: LeibrixError, _ table: [String], _ connection: Connection) -> LeibrixError
    /// Survey and load must share one transaction to see one snapshot.
    var readsInTransaction: Bool { get }
    /// Files may be replaced under their names: poll again after reading, and discard what was read if they were.
    var mayChangeWhileReading: Bool { get }
    /// An equal mark proves that nothing changed. Otherwise an explicit REFRESH reads everything again.
    var marksAreExact: Bool { get }
    /// Every change moves the mark, if late. Otherwise a polled table is also compared with its source at intervals.
    var marksShowEveryChange: Bool { get }
    /// No two connections may use the source in one instance at once.
    var needsOwnInstance: Bool { get }
}

extension SourceAdapter {
    /// The state with the wanted mark where the source still has it, otherwise the newest. `last` is the dataset's mark.
    func poll(_ table: [String], pinned: String?, wanted: String?, last: String?, _ connection: Connection)
        throws(LeibrixError) -> SourcePoll
    {
        var known: SourcePoll?
        if let last, pinned == nil { known = try poll(table, since: last, connection) }
        let newest = if let known { known } else { try poll(table, pinned: pinned, connection) }
        guard let wanted, wanted != newest.mark, let earlier = try? poll(table, again: wanted, newest: newest, connection), earlier.mark == wanted else { return newest }
        return earlier
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourcePoll? { nil }
    func poll(_ table: [String], since mark: String, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        nil
    }
    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        try tables(connection).filter { $0.dropLast().starts(with: namespace) }
    }

    /// One snapshot, which can be read more than once.
    func readable(
        _ table: [String], _ poll: SourcePoll, for record: DatasetRecord, nowMS: Int64, _ connection: Connection
    ) throws(LeibrixError) -> SourceTable {
        var found = try fetched(describe(table, poll, for: SourceUse(record), connection), table, poll, connection)
        if let remote = found.remote { found.relation = try remote.copy(of: record.spec, nowMS: nowMS, connection) }
        return found
    }

    func setup(table: [String]) -> [String] { [] }
    var needsOwnInstance: Bool { false }
    var marksShowEveryChange: Bool { true }
    func negotiated(_ connection: Connection) -> any SourceAdapter { self }
    func poll(all tables: [[String]], _ connection: Connection) throws(LeibrixError) -> [SourcePoll?] { tables.map { try? poll($0, pinned: nil, connection) } }
    func fetched(_ table: SourceTable, _ path: [String], _ poll: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourceTable { table }
    func explained(_ error: LeibrixError, _ table: [String], _ connection: Connection) -> LeibrixError { error }
}

/// What a dataset asks of its source's table.
struct SourceUse: Sendable {
    var timeColumn: String?
    var files = FileOptions()
    /// What it serves already: a column keeps its type where the source leaves a choice. Empty for a new dataset.
    var columns: [ColumnDefinition] = []
    /// For a query that the source's engine should run if it can.
    var delegates = false
    var dialect: DatasetDialect?
    /// For adapters that fetch only the columns that the dataset reads.
    var spec: DatasetSpec?
    var widensColumns = false
    /// Of the files that it serves already.
    var fileNotes: [FileNote] = []
    var sheets = SheetBindings()
    /// Those that it filters by and does not load. They keep their types too.
    var filterColumns: [ColumnDefinition] = []
    var createdMS: Int64 = 0

    func mayRead(_ column: String) -> Bool { spec?.mayRead(column) != false }

    init(timeColumn: String?, columns: [ColumnDefinition] = []) {
        self.timeColumn = timeColumn
        self.columns = columns
    }

    init(_ record: DatasetRecord, delegates: Bool = false) {
        self.init(timeColumn: record.spec.timeColumn, columns: record.columns)
        files = record.spec.selection.files
        self.delegates = delegates
        dialect = record.spec.dialect
        spec = record.spec
        (widensColumns, fileNotes) = (record.spec.selection.widensColumns, record.fileNotes)
        sheets = record.sheets
        (filterColumns, createdMS) = (record.filterColumns, record.createdMicros / 1_000)
    }
}

struct SourcePoll: Sendable {
    /// Equal marks: nothing to load (as far as `marksAreExact` goes).
    var mark: String
    /// The snapshot as the source names it, for leibrix.epochs.
    var snapshotID: String?
    /// What the adapter needs to describe this very snapshot: a metadata file, a version, a file list.
    var location: String = ""
    var files: [SourceFile] = []
    /// False where a source cannot tell that it changed: another mark is then a reason to look, not a proof.
    var isCertain = true
    /// The table's schema changed since its newest snapshot, which is to be read with the newer one.
    var hasNewerSchema = false
    /// False while another change may leave the same mark.
    var isSettled = true
    /// What a REST catalog answered: the metadata, and how to reach the files.
    var response: JSON?
    /// The definition and the partitions of a Hive-style table.
    var hive: HiveSnapshot?
    /// The format of a table that a catalog of files or a metastore has found.
    var format: CatalogType?
    /// Of a table that is one sheet of a workbook.
    var sheet: String?
    /// Paths among the table's files that may have rows, in a format that is not read.
    var skippedFiles: [String] = []

    /// Of a source that tells nothing of its changes.
    static func uncertain(location: String) -> SourcePoll {
        let mark = "read \(String(Random.integer(UInt64.self), radix: 16))"
        return SourcePoll(mark: mark, snapshotID: MarkHash.of([mark]), location: location, isCertain: false)
    }
}

/// One data file of a snapshot.
struct SourceFile: Sendable, Equatable {
    var uri: String
    var format: String = "parquet"
    var bytes: Int64?
    /// As the source's metadata says.
    var rows: Int64?
    /// Of the time column; nil when unknown, and then the file may touch any epoch.
    var timeBounds: TimeBounds?
    /// Smallest and largest value of the time column in microseconds, where the file's own statistics name both and every row has one.
    /// Old writers do not say whether they are exact, so a load need only lie within them.
    var times: ClosedRange<Int64>?
    /// Whether rows without a time may be in it.
    var mayHaveNullTimes = true
    /// Changes when the file's content does.
    var mark: String
    /// Larger for files that came later, as far as the source tells.
    var age: Int64 = 0
    /// The ETag of an object, where its store has given one.
    var entityTag: String?
    /// Its mark in releases before 0.8, where that was another. Empty if they may have misread the file.
    var formerMark: String?
}

/// One table at one snapshot.
struct SourceTable: Sendable {
    var snapshotID: String?
    var mark: String
    /// A FROM clause's item that reads exactly this snapshot.
    var relation: String
    var columns: [ColumnDefinition]
    /// Empty when the source has no files to speak of.
    var files: [SourceFile] = []
    /// As `relation`, of some of the files; nil where they cannot be read apart.
    var part: (@Sendable ([SourceFile]) throws(LeibrixError) -> String)?
    /// How files are read depends on what is in them: `part` is asked for all of them too, and `relation` only has the columns.
    var isReadByParts = false
    /// Reading needs requests to prepare, so here too `relation` only has the columns. Parts may have other files' rows.
    var isReadOnDemand = false
    /// The column that the files' `times` are of, where DuckDB reads them as plain Parquet under that name.
    var prunedColumn: String?
    /// The part of all files of some ages has no rows of others.
    var hasExactParts = true
    /// Rows of the snapshot by the source's own metadata; nil where it cannot tell exactly.
    var rowsTotal: Int64?
    /// Where `rowsTotal` comes from, as the reason of a failed validation says it.
    var rowsTotalOrigin = "the source's metadata"
    /// The files' `rows` come from reading them, not from metadata.
    var hasCountedRows = false
    /// What touches every epoch.
    var sharedMark = ""
    /// What the source knows its columns by where names can move from one to another; by folded name.
    var origins: [String: ColumnOrigin] = [:]
    /// PostgreSQL's attribute numbers, by folded name.
    var columnNumbers: [String: String] = [:]
    /// Of the table within which `origins` and `columnNumbers` count. One that is made again has another.
    var identity: String = ""
    /// As `ColumnOrigins` has them.
    var collations: [String: String] = [:]
    /// What the source's statistics say of the values; by folded name. Columns that it has none of are left out.
    var ranges: [String: SourceRange] = [:]
    /// `ranges` and the files' rows count rows that are deleted.
    var hasDeletions = false
    /// Columns whose values stand in the source's metadata, not in its files.
    var partitions: SourcePartitions?
    /// Folded names of the columns that the source is partitioned by.
    var partitionColumns: Set<String> = []
    /// The server's isolation level, where it does not keep one snapshot for a whole transaction.
    var looseIsolation: String?
    /// Where rows are read by sending queries to the source's engine, and not through `relation`.
    var remote: RemoteTable?
    /// The types hold every value and are no narrower than those served, so they may take their place whatever they are.
    var hasWidenedColumns = false
    var fileNotes: [FileNote] = []
    var sheets = SheetBindings()
    /// The columns that the table's metadata says identify a row.
    var identifierColumns: [String] = []
    /// Of a table of PostgreSQL or MySQL.
    var server: ServerTable?
    /// Columns that cannot be read right. They are not among `columns`.
    var refusedColumns: [RefusedColumn] = []
    /// By folded name: what else decides which of a file's columns is read for it.
    var mappedNames: [String: String] = [:]
    /// Folded names of the columns that files may have had before the table did.
    var columnsReadByName: Set<String> = []
    /// Where there is no `rowsTotal`: throws unless these files have the rows that the metadata states.
    var checkRowCounts: (@Sendable ([SourceFile]) throws(LeibrixError) -> Void)?
    var comments = SourceComments()
}

struct RefusedColumn: Sendable {
    var name: String
    /// Such as "the type geography".
    var feature: String
}

/// How many rows there are of each combination of partition values, by the source's metadata.
struct SourcePartitions: Sendable, Equatable {
    var columns: [String]
    /// Values as DuckDB writes them.
    var rows: [[String?]: Int64]

    /// nil when `found` has the same rows, or if it `isPartial` some of them; else what differs.
    func disagreement(_ found: [[String?]: Int64], isPartial: Bool) -> String? {
        guard isPartial ? found.contains(where: { $0.value > rows[$0.key] ?? 0 }) : found != rows else { return nil }
        for (place, column) in columns.enumerated() {
            let (expected, read) = (Self.sums(rows, place), Self.sums(found, place))
            let values = Set(expected.keys).union(read.keys).sorted { ($0 ?? "") < ($1 ?? "") }
            guard let value = values.first(where: { isPartial ? read[$0] ?? 0 > expected[$0] ?? 0 : expected[$0] != read[$0] }) else { continue }
            let spelled = value.map { "'\($0)'" } ?? "NULL"
            return "column \"\(column)\" has \(expected[value] ?? 0) rows of \(spelled), but reading finds \(read[value] ?? 0)"
        }
        return "columns \(columns.map { "\"\($0)\"" }.joined(separator: ", ")) have their values in other combinations than reading finds"
    }

    private static func sums(_ rows: [[String?]: Int64], _ place: Int) -> [String?: Int64] {
        Dictionary(rows.map { ($0.key[place], $0.value) }, uniquingKeysWith: +)
    }
}

/// A column behind its name: renamed, or dropped and added again under the same name, it is another one, though the files stay.
struct ColumnOrigin: Sendable, Equatable {
    /// Field ids or physical names, those of nested fields included.
    var id: String
    /// Rows that were written before the column was added have a value, not NULL.
    var hasDefault = false
}

extension SourceTable {
    /// The FROM item of all rows.
    func whole() throws(LeibrixError) -> String {
        guard isReadByParts || isReadOnDemand, let part else { return relation }
        return try part(files)
    }
}
