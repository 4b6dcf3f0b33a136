// Lists the partitions of a Hive-style table that a dataset wants. A few of many are listed by themselves. Otherwise
// one listing of the table's folder takes fewer requests, since a page has a thousand files.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Metastores

struct HiveListing {
    /// So many partitions are listed one by one, or this part of all if that is more.
    private static let separateMax: Int = 40
    private static let separateDivisor: Int = 100

    private let schema: HiveSchema
    private let root: String
    private let partitions: [HivePartition]
    private let isProjected: Bool
    private let lake: LoaderFiles
    private let bucket: (String) throws(LeibrixError) -> BucketClient
    /// By `bytewise` location of each partition that has been listed.
    private var files: [String: [SourceFile]] = [:]
    /// The same for a table with a log that is the partition's folder, or lies above or below it.
    private var refusals: [String: LeibrixError] = [:]
    /// Folders whose format is known.
    private var examined: Set<String> = []

    init(
        _ table: MetastoreTable, _ schema: HiveSchema, _ partitions: [HivePartition], _ lake: LoaderFiles,
        bucket: @escaping (String) throws(LeibrixError) -> BucketClient
    ) {
        (self.schema, self.partitions, self.lake, self.bucket) = (schema, partitions, lake, bucket)
        (root, isProjected) = (SourceAdapters.path(table.location), table.projection != nil)
    }

    mutating func poll(for dataset: DatasetSpec?, nowMS: Int64) throws(LeibrixError) -> SourcePoll {
        let (connection, all): (Connection, [HivePartition]) = (lake.connection(), partitions)
        let keys: [PartitionChoice.Key] = schema.partitionKeys.enumerated().compactMap { place, key in
            key.definition.map { PartitionChoice.Key(column: $0, values: all.map { $0.values[place] }) }
        }
        let columns: [ColumnDefinition] = (schema.columns + schema.partitionKeys).compactMap(\.definition)
        guard let dataset, var choice = try PartitionChoice(dataset, keys, columns: columns, connection) else {
            return try poll(all)
        }
        try choice.applyRetention(nowMS: nowMS, connection) { (places) throws(LeibrixError) in
            let newest: SourcePoll = try poll(places.map { all[$0] })
            guard let hive = newest.hive, !newest.files.isEmpty else { return nil }
            return try HiveReader(hive, newest.files, lake.lakes, connection).table(newest, timeColumn: nil)
        }
        return try poll(choice.wanted.map { all[$0] })
    }

    private mutating func poll(_ wanted: [HivePartition]) throws(LeibrixError) -> SourcePoll {
        for partition in wanted { if let refusal = partition.refusal { throw refusal } }
        try list(wanted.map(\.location), isAll: wanted.count == partitions.count && !isProjected)
        var snapshot: HiveSnapshot = HiveSnapshot(schema: schema)
        var found: [SourceFile] = []
        for partition in wanted {
            if let refusal = refusals[partition.location.bytewise] { throw refusal }
            found += try snapshot.assign(files[partition.location.bytewise] ?? [], to: partition)
        }
        found.sort { $0.mark < $1.mark }
        try TableFormat.refuseByNames(found)
        let mark: String = MarkHash.of([snapshot.definition] + found.map(\.mark))
        return SourcePoll(mark: mark, snapshotID: mark, files: found, hive: snapshot)
    }

    private mutating func list(_ locations: [String], isAll: Bool) throws(LeibrixError) {
        var seen: Set<String> = []
        var folders: [String] = locations.filter { files[$0.bytewise] == nil && seen.insert($0.bytewise).inserted }
        let isMany: Bool = files.count + folders.count > max(Self.separateMax, partitions.count / Self.separateDivisor)
        if isAll || isMany, folders.contains(where: { isInside($0) }) {
            let inside: [String] = partitions.map(\.location).filter { isInside($0) }
            try add(FolderListing(below: root, bucket(root)), to: inside)
            folders = folders.filter { !isInside($0) }
        }
        let inside: [String] = folders.filter { isInside($0) }
        let neighbours: [FolderListing] = inside.isEmpty ? [] : FolderListing.neighbours(inside, try bucket(root))
        folders.removeAll { folder in neighbours.contains { $0.folder.hasSameBytes(as: folder) } }
        let places: [(folder: String, bucket: BucketClient)] = try folders.map { (folder) throws(LeibrixError) in
            (folder, try bucket(folder))
        }
        let listings: [FolderListing] = try SideBySide.map(places) { (place) throws(LeibrixError) in
            try FolderListing(below: place.folder, place.bucket)
        }
        for listing in neighbours + listings {
            try add(listing, to: [listing.folder])
            if isInside(listing.folder), !listing.files.isEmpty { try refuseTable(above: listing.folder) }
        }
    }

    /// Whether a listing of the table's folder has the files of this location.
    private func isInside(_ location: String) -> Bool {
        location.utf8.starts(with: (root + "/").utf8)
            && !SourceFiles.steps(to: location, from: root).contains { SourceFiles.isHidden($0) }
    }

    private mutating func add(_ listing: FolderListing, to locations: [String]) throws(LeibrixError) {
        // The log of a Spark stream does not count: it lacks the files of backfills and compactions.
        var found: [SourceFile] = try listing.markers.committed(listing.files, lake)
        // A crawler makes a table of a single file.
        if found.isEmpty, listing.formats.isEmpty, let file = try lake.file(listing.folder) { found = [file] }
        var assigned: [String: [SourceFile]] = Dictionary(locations.map { ($0.bytewise, []) }) { first, _ in first }
        for file in found where file.bytes != 0 {
            for path in Self.lineage(of: file.uri) { assigned[path.bytewise]?.append(file) }
        }
        files.merge(assigned) { earlier, _ in earlier }
        for (folder, formats) in listing.formats {
            guard let refusal = formats.filter(\.endsListing).min()?.refusal(folder) else { continue }
            let related: [String] =
                Self.lineage(of: folder) + locations.filter { $0.utf8.starts(with: (folder + "/").utf8) }
            for path in related where assigned[path.bytewise] != nil { refusals[path.bytewise] = refusal }
        }
    }

    /// The partitions of a table with a log also have files that no longer count.
    private mutating func refuseTable(above location: String) throws(LeibrixError) {
        for folder in Self.lineage(of: location).dropFirst()
        where folder.utf8.count >= root.utf8.count && examined.insert(folder.bytewise).inserted {
            if let format = try FolderListing.formats(of: folder, lake).filter(\.endsListing).min() {
                throw format.refusal(folder)
            }
        }
    }

    /// A path, and then the folders above it.
    private static func lineage(of path: String) -> [String] {
        var (rest, paths): (ArraySlice<UInt8>, [String]) = (ArraySlice(path.utf8), [])
        while let slash = rest.lastIndex(of: UInt8(ascii: "/")) {
            paths.append(String(decoding: rest, as: UTF8.self))
            rest = rest[..<slash]
        }
        return paths
    }
}
