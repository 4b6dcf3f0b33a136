// The files of a Hive-style table: those below the locations of the partitions that its metastore lists. Other folders
// do not count, and the names of folders mean nothing.
internal import Base
internal import Catalog
internal import Metastores

struct HiveSnapshot: Sendable {
    let schema: HiveSchema
    /// The values of each file's partition, by the file's mark. A file that two partitions share has two marks.
    private(set) var values: [String: [String?]] = [:]

    /// This changes with the table's columns.
    var definition: String {
        MarkHash.of([schema.columns, schema.partitionKeys].flatMap { $0.flatMap { [$0.name, $0.typeName] } + [""] })
    }

    static func poll(
        _ schema: HiveSchema, at root: String, _ partitions: [HivePartition], _ lake: LoaderFiles,
        bucket: (String) throws(LeibrixError) -> BucketClient
    ) throws(LeibrixError) -> SourcePoll {
        // One listing of the table's folder has all the usual partitions, and shows if the table has a log after all.
        func folder(of partition: HivePartition) -> String {
            let isInside: Bool =
                partition.location.utf8.starts(with: (root + "/").utf8)
                && !SourceFiles.steps(to: partition.location, from: root).contains { SourceFiles.isHidden($0) }
            return isInside ? root : partition.location
        }
        let groups: [[HivePartition]] = Array(Dictionary(grouping: partitions) { folder(of: $0).bytewise }.values)
        let places: [(folder: String, bucket: BucketClient)] = try groups.map { (group) throws(LeibrixError) in
            (folder(of: group[0]), try bucket(folder(of: group[0])))
        }
        let listings: [FolderListing] = try SideBySide.map(places) { (place) throws(LeibrixError) in
            try FolderListing(below: place.folder, place.bucket)
        }
        var (snapshot, files): (HiveSnapshot, [SourceFile]) = (HiveSnapshot(schema: schema), [])
        for (group, listing) in zip(groups, listings) {
            if let table = listing.firstTable { throw table.format.refusal(table.folder) }
            // The log of a Spark stream does not count: it lacks the files of backfills and compactions.
            var found: [SourceFile] = try listing.markers.committed(listing.files, lake)
            // A crawler makes a table of a single file.
            if found.isEmpty, let file = try lake.file(listing.folder) {
                found = [file]
            }
            files += try snapshot.assign(found.filter { $0.bytes != 0 }, to: group)
        }
        files.sort { $0.mark < $1.mark }
        try TableFormat.refuseByNames(files)
        let mark: String = MarkHash.of([snapshot.definition] + files.map(\.mark))
        return SourcePoll(mark: mark, snapshotID: mark, files: files, hive: snapshot)
    }

    /// Returns each file once for every partition that it is in.
    private mutating func assign(_ files: [SourceFile], to partitions: [HivePartition]) throws(LeibrixError)
        -> [SourceFile]
    {
        let byLocation: [[UInt8]: [HivePartition]] = Dictionary(grouping: partitions) { Array($0.location.utf8) }
        var assigned: [SourceFile] = []
        // Hadoop's writers take "//" for "/" and S3 does not, so such a location may only seem to be empty.
        var doubtful: Set<String> = Set(
            partitions.map(\.location).filter { ObjectStore.withoutScheme($0).contains("//") })
        for file in files {
            var path: [UInt8] = Array(file.uri.utf8)
            while let slash = path.lastIndex(of: UInt8(ascii: "/")) {
                for partition in byLocation[path] ?? [] {
                    var member: SourceFile = file
                    member.mark += JSON.array(partition.values.map { .optional($0) }).text().bytewise
                    values[member.mark] = partition.values
                    assigned.append(member)
                    doubtful.remove(partition.location)
                }
                path.removeSubrange(slash...)
            }
        }
        if let location = doubtful.min() {
            throw LeibrixError(
                .notSupported, "the location \(location) has a doubled slash, and no files under that exact name",
                hint: "Correct the location in the catalog, or drop the partition if it is empty.")
        }
        return assigned
    }
}
