// Delta Lake tables of a folder or bucket. A snapshot is a version of the log; `delta_scan(version := N)` reads exactly
// it. Row counts and bounds come from the log's add actions, replayed from the last checkpoint on.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Platform

struct DeltaAdapter: SourceAdapter {
    /// delta_scan opens the commits behind the last checkpoint on so many threads that the loader's memory runs out.
    private static let scannedTailMax: Int64 = 100

    let catalog: CatalogSpec
    let lakes: LakeContext
    /// The catalog's folder is one table that a metastore has named, whose credentials are installed already.
    var isNamed: Bool = false
    private var root: String { SourceAdapters.path(catalog["uri"] ?? "") }

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { true }


    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        guard SourceAdapters.isLocal(root) else {
            return try FolderListing(below: root, includesHidden: true, LoaderFiles(catalog, lakes, connection))
                .tables(of: .delta)
        }
        guard Files.status(root)?.isDirectory == true else { throw SourceAdapters.unavailable(catalog, "there is no folder \(root)") }
        return try Self.tableFolders(root, [])
    }

    private static func tableFolders(_ folder: String, _ path: [String]) throws(LeibrixError) -> [[String]] {
        if Files.status(folder + "/_delta_log")?.isDirectory == true { return [path] }
        guard path.count < 6 else { return [] }
        var found: [[String]] = []
        for entry in try Files.list(folder) where entry.isDirectory {
            found += try tableFolders(folder + "/" + entry.name, path + [entry.name])
        }
        return found
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        if SourceAdapters.isLocal(root), Files.status(root)?.isDirectory != true {
            throw SourceAdapters.unavailable(catalog, "there is no folder \(root)")
        }
        let folder = ([root] + table).joined(separator: "/")
        let (log, lake): (String, LoaderFiles) = (folder + "/_delta_log", LoaderFiles(catalog, lakes, connection))
        let listed: [SourceFile]? = try lake.bucket(at: folder)?.files(in: log)
        if pinned == nil, let found = Self.poll(folder, commits: listed ?? []) { return found }
        let names: [String] =
            if let listed { listed.map(\.name) } else { try SourceFiles.names(in: log, suffix: ".json", connection) }
        guard let newest = names.compactMap(Self.version).max() else {
            // A versioned bucket may go on listing a folder whose files were all deleted.
            let hasLog: Bool = isNamed ? true : try FolderListing.formats(of: folder, lake).contains(.delta)
            guard hasLog || Files.exists(log) else {
                throw try SourceAdapters.noTable(table, catalog, tables(connection))
            }
            throw LeibrixError(
                .undefinedSourceTable, "\(log) has no commits, so it is not known which of the table's files count",
                hint:
                    "Restore the log. To read all files as Parquet, remove that folder, in a versioned bucket with its old versions."
            )
        }
        guard let pinned else { return try poll(folder, newest, connection) }
        let version: Int64 = try Self.pinned(pinned, newest)
        return SourcePoll(mark: "version \(version)|", snapshotID: String(version), location: folder)
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        guard let version = Int64(mark.drop { !$0.isNumber }.prefix(while: \.isNumber)) else { return nil }
        var earlier: SourcePoll = try poll(newest.location, version, connection)
        // A mark from a listing without ETags, or from a release before 0.6, ends before the tag.
        if earlier.mark.hasPrefix(mark + "|") { earlier.mark = mark }
        return earlier
    }

    /// One request lists the known commit and all after it. If that commit is another or gone, so may the table be.
    func poll(_ table: [String], since mark: String, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        let folder = ([root] + table).joined(separator: "/")
        guard mark.hasPrefix("version "), let version = Int(mark.dropFirst("version ".count).prefix(while: \.isNumber)),
            let bucket = lakes.bucket(at: folder, tenant: catalog.tenant)
        else { return nil }
        let log = folder + "/_delta_log"
        // Without a start, the listing has the known commit alone, and a second request looks for the next.
        let prefix = bucket.api.startsAfterKey ? "" : padded(version, 20)
        if !prefix.isEmpty, try !bucket.files(in: log, prefix: padded(version + 1, 20)).isEmpty { return nil }
        let commits = try bucket.files(in: log, prefix: prefix, after: padded(version, 20))
        let known = commits.filter { Self.version($0.name) == Int64(version) }
        return Self.poll(folder, commits: known)?.mark == mark ? Self.poll(folder, commits: commits) : nil
    }

    /// Marks the newest commit by its file too: a table that is written anew counts its versions from 0 again.
    private static func poll(_ folder: String, commits: [SourceFile]) -> SourcePoll? {
        guard let newest = commits.last(where: { version($0.name) != nil }), let number = version(newest.name) else {
            return nil
        }
        // A listing may have fractions of a second, which the object's own Last-Modified lacks.
        let time: Int64 = SourceAdapters.isLocal(folder) ? newest.age : newest.age / 1_000_000 * 1_000_000
        let mark = "version \(number)|\(newest.bytes ?? 0)|\(time)" + (newest.entityTag.map { "|" + $0 } ?? "")
        return SourcePoll(mark: mark, snapshotID: String(number), location: folder)
    }

    private func poll(_ folder: String, _ version: Int64, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        let path: String = "\(folder)/_delta_log/\(padded(Int(version), 20)).json"
        guard let commit = try LoaderFiles(catalog, lakes, connection).file(path),
            let found = Self.poll(folder, commits: [commit])
        else { throw SourceFiles.missing(path) }
        return found
    }

    private static func pinned(_ text: String, _ newest: Int64) throws(LeibrixError) -> Int64 {
        guard let version = Int64(text), version >= 0, version <= newest else {
            throw LeibrixError(.undefinedSourceTable, "the table has no version \(text)", hint: "Its newest version is \(newest).")
        }
        return version
    }

    private static func version(_ name: String) -> Int64? {
        let digits = name.dropLast(5)
        return digits.count == 20 && name.hasSuffix(".json") ? Int64(digits) : nil
    }

    func explained(_ error: LeibrixError, _ table: [String], _ connection: Connection) -> LeibrixError {
        error.namingFile(connection) { () throws(LeibrixError) in
            let poll = try poll(table, pinned: nil, connection)
            return try self.state(poll, connection).files.map { $0.location(in: poll.location) }
        }
    }

    private func state(_ poll: SourcePoll, _ connection: Connection) throws(LeibrixError) -> DeltaState {
        try DeltaLog(table: poll.location, LoaderFiles(catalog, lakes, connection))
            .state(at: Int64(poll.snapshotID ?? "0") ?? 0, keeping: [.add, .metaData, .protocol])
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        try lakes.load(["delta"], for: catalog, connection)
        let state = try self.state(poll, connection)
        guard !state.isCatalogManaged else {
            throw LeibrixError(
                .notSupported,
                "the Delta table \(poll.location) may have commits that only its catalog knows (catalogManaged)",
                hint: "Read it through JDBC, or load a copy that was written without that feature.")
        }
        if !isNamed, lakes.bucket(at: root, tenant: catalog.tenant)?.correctedRegion(at: root) != nil {
            try ObjectStore(catalog, lakes).install(connection)
        }
        let schema = try DeltaSchema(state)
        let scan = "delta_scan(\(sqlString(poll.location)), version := \(state.version)"
        let reader = DeltaReader(folder: poll.location, state, schema, lakes, connection)
        // At Azure delta_scan ignores the catalog's endpoint.
        let isAzure = ObjectStore.Kind(uri: root) == .azure
        guard !isAzure || reader != nil && !schema.isMappedByID else {
            throw LeibrixError(
                .notSupported, "the Delta table \(poll.location) has features that are not read at Azure",
                hint: "Among them are variant columns and column mapping by id.")
        }
        let hasLongTail =
            state.version - state.checkpointVersion > Self.scannedTailMax && reader != nil && !schema.isMappedByID
        // With a reader, the only unknown feature is one that no column which is read has.
        let isShredded = reader != nil && !state.unknownReaderFeatures.isEmpty
        // delta_scan keeps the keys that it began with, and knows no vended token of Google's.
        let isVended: Bool = isNamed && reader != nil && !schema.isMappedByID
        // delta_scan appends even a whole path to the table's folder.
        let hasWholePaths: Bool =
            reader != nil && !schema.isMappedByID && state.files.contains { Place.isWhole($0.path) }
        let avoidsScan =
            isAzure || isVended || hasLongTail || isShredded || hasWholePaths || schema.type?.hasVoid == true
        let relation = (avoidsScan ? reader?.empty : nil) ?? scan + ")"
        var table = SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: relation,
            columns: try Self.columns(of: relation, state, connection), rowsTotalOrigin: "the table's log",
            sharedMark: (state.metadata["id"]?.string ?? "") + (isNamed ? root : ""), origins: schema.origins,
            identity: state.metadata["id"]?.string ?? "")
        table.refuse(schema.refusedColumns)
        table.comments = schema.comments
        let live = state.files.map { ($0, $0.readStatistics()) }
        table.files = live.map { file, statistics in
            Self.sourceFile(file, statistics, use.timeColumn.map(schema.stored))
        }
        if catalog.tenant != TenantRecord.defaultName { try Self.requireOwn(table.files, below: poll.location) }
        table.rowsTotal = table.files.reduce(Int64?.some(0)) { sum, file in sum.flatMap { sum in file.rows.map { sum + $0 } } }
        table.hasDeletions = live.contains { $0.0.vector != nil }
        table.partitionColumns = Set(schema.partitionColumns.map(ColumnDefinition.folded))
        table.ranges = DeltaRanges(columns: table.columns, schema: schema).ranges(live)
        let stored: [ColumnDefinition] = table.columns.filter { !schema.isPartition($0.name) }
        table.columnsReadByName = Set(stored.filter { schema.stored($0.name) == $0.name }.map(\.foldedName))
        let partitions = DeltaPartitions(folder: poll.location, columns: table.columns, schema: schema, files: live)
        if !partitions.isEmpty {
            table.partitions = try partitions.counted(connection)
            // delta_scan looks partition values up by names that the log does not have them under.
            if schema.isMapped, !avoidsScan { table.relation = partitions.relation(scan) }
        }
        guard let reader else { return table }
        let files = Dictionary(zip(table.files.map(\.mark), live.map(\.0)), uniquingKeysWith: { first, _ in first })
        let (whole, isByID) = (avoidsScan ? nil : table.relation, schema.isMappedByID)
        table.isReadByParts = true
        table.hasExactParts = !isByID
        table.part = { part throws(LeibrixError) in
            try reader.relation(part.compactMap { files[$0.mark] }, scan: isByID || part.count == files.count ? whole : nil)
        }
        return table
    }

    /// delta_scan knows a few features more than `DeltaReader` does, and refuses the rest in its library's words.
    private static func columns(of relation: String, _ state: DeltaState, _ connection: Connection)
        throws(LeibrixError) -> [ColumnDefinition]
    {
        do throws(LeibrixError) { return try SourceAdapters.columns(of: relation, connection) } catch {
            guard let feature = state.unknownReaderFeatures.first, error.code != .cancelled else { throw error }
            throw LeibrixError(
                .notSupported, "the Delta table needs a reader that supports \(feature)", detail: error.message,
                hint: "Drop the feature at the source, or load a copy that was written without it.")
        }
    }

    /// `timeColumn` as the data files know it.
    private static func sourceFile(_ file: DeltaFile, _ statistics: DeltaStatistics, _ timeColumn: String?) -> SourceFile {
        // A writer may use a file's name again. A checkpoint has the same values as a commit, in another order.
        let values: [String] = (file.partitionValues?.members ?? []).map { "\($0.name)=\($0.value.text())" }.sorted()
        let members: [JSON.Member] = (file.vector?.members ?? []).filter { !$0.value.isNull }
        let vector: String = members.map { "\($0.name)=\($0.value.text())" }.sorted().joined()
        let mark: String = "\(file.path)|\(file.bytes ?? 0)|\(file.modifiedMS ?? 0)|\(values.joined())|\(vector)"
        var found = SourceFile(uri: file.path, bytes: file.bytes, mark: mark.bytewise)
        found.rows = statistics.rows
        found.age = file.modifiedMS ?? 0
        guard let timeColumn else { return found }
        if let value = file.partitionValues?[timeColumn] {
            // Written in the time zone of the writer's session.
            let instant = instant(value)
            found.timeBounds = instant.map { TimeBounds(minMS: $0 - 86_400_000, maxMS: $0 + 86_400_000) }
            found.mayHaveNullTimes = instant == nil
        } else if let low = instant(statistics.document?["minValues"]?[timeColumn]),
            let high = instant(statistics.document?["maxValues"]?[timeColumn])
        {
            found.timeBounds = TimeBounds(minMS: low - 1, maxMS: high + 1)
            found.mayHaveNullTimes = statistics.document?["nullCount"]?[timeColumn]?.integer != 0
        }
        return found
    }

    private static func instant(_ json: JSON?) -> Int64? {
        json?.string.flatMap { Instant.parseMicros($0) }?.flooredDivision(by: 1_000).quotient
    }
}
