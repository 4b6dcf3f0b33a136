internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Platform

/// What one DuckDB instance has read of Iceberg's manifests and position deletes, which never change.
///
/// Nothing is kept by a data file's path: a file of that name may be removed, and another one added.
final class KnownManifests: Sendable {
    /// The bounds of all columns may be millions, so they stay in a table of the instance, which can spill.
    private static let table: String = "memory.main.__lbx_iceberg_values"

    private let files: Lock<ReadCache<[IcebergEntry]>> = Lock(ReadCache())
    private let targets: Lock<ReadCache<[String]>> = Lock(ReadCache())
    /// The id of each manifest's rows in the table.
    private let bounds: Lock<(ids: ReadCache<Int64>, nextID: Int64)> = Lock((ReadCache(), 0))

    /// The live entries of all manifests. They have their partitions if their spec is among `partitionedSpecs`.
    func entries(of manifests: [IcebergManifest], partitionedSpecs: Set<Int64>, _ connection: Connection)
        throws(LeibrixError) -> [IcebergEntry]
    {
        let keys: [String] = manifests.map { "\($0.key)|\(partitionedSpecs.contains($0.specID))" }
        let missing: [Int] = files.withLock { $0.beginUse(of: keys) }
        // One scan would convert all manifests to the first one's types.
        let groups: [String: [Int]] = Dictionary(grouping: missing) {
            "\(manifests[$0].schema.digest)|\(manifests[$0].specID)|\(manifests[$0].hasDeletes)"
        }
        for places in groups.values {
            let found: [[IcebergEntry]] = try IcebergManifest.entries(
                of: places.map { manifests[$0] },
                withPartitions: partitionedSpecs.contains(manifests[places[0]].specID), connection)
            files.withLock { files in
                for (place, entries) in zip(places, found) {
                    files.insert(entries, rows: Int64(entries.count) + 1, for: keys[place])
                }
            }
        }
        return files.withLock { files in
            _ = files.endUse()
            return keys.flatMap { files[$0] ?? [] }
        }
    }

    /// The data files that each position delete names. It is read for that, because the bounds in manifests may be
    /// cut short or missing.
    func dataFiles(namedBy deletes: [IcebergEntry], of document: IcebergMetadata, _ connection: Connection)
        throws(LeibrixError) -> [[String]]
    {
        let keys: [String] = deletes.map { "\(document.json["table-uuid"]?.string ?? "")|\($0.mark)" }
        let missing: [Int] = targets.withLock { $0.beginUse(of: keys) }
        var found: [[String]] = missing.map { _ in [] }
        if !missing.isEmpty {
            let paths: String = SQLText.files(missing.map { document.scanPath(deletes[$0].path) })
            let query =
                "SELECT DISTINCT file_index::BIGINT, file_path FROM read_parquet(\(paths), hive_partitioning = false)"
            for row in try connection.rows(query) { found[Int(row[0].int64 ?? 0)].append(row[1].text ?? "") }
        }
        return targets.withLock { [found] targets in
            for (place, paths) in zip(missing, found) {
                targets.insert(paths, rows: Int64(paths.count) + 1, for: keys[place])
            }
            _ = targets.endUse()
            return keys.map { targets[$0] ?? [] }
        }
    }

    /// A FROM item with the columns of `iceberg_column_stats`, for the live data files. It is valid until the next call.
    func statistics(
        of manifests: [IcebergManifest], _ entries: [IcebergEntry], _ extract: IcebergExtract, _ connection: Connection
    ) throws(LeibrixError) -> String {
        // The extension names and converts the bounds by the schema.
        let schema: String = MarkHash.of(extract.fields.map { $0.text() })
        let keys: [String] = manifests.map { "\($0.key)|\(schema)" }
        let (missing, firstID): ([Int], Int64) = bounds.withLock { bounds in
            let missing: [Int] = bounds.ids.beginUse(of: keys)
            defer { bounds.nextID += Int64(missing.count) }
            return (missing, bounds.nextID)
        }
        if firstID == 0 {
            try connection.execute(
                """
                CREATE OR REPLACE TABLE \(Self.table) (id BIGINT, status VARCHAR, file_path VARCHAR, column_name VARCHAR,
                  lower_bound VARCHAR, upper_bound VARCHAR, column_size BIGINT, value_count BIGINT, null_value_count BIGINT)
                """)
        }
        if !missing.isEmpty {
            let counts: [Int64] = try readBounds(missing.map { manifests[$0] }, firstID, entries, extract, connection)
            bounds.withLock { bounds in
                for (offset, place) in missing.enumerated() {
                    bounds.ids.insert(firstID + Int64(offset), rows: counts[offset] + 1, for: keys[place])
                }
            }
        }
        func condition(_ ids: [Int64]) -> String {
            "id IN (SELECT \(SQLText.unnested(ids.map { .integer($0) }, "BIGINT", "id")))"
        }
        if case let evicted = bounds.withLock({ $0.ids.endUse() }), !evicted.isEmpty {
            try connection.execute("DELETE FROM \(Self.table) WHERE \(condition(evicted))")
        }
        let ids: [Int64] = bounds.withLock { bounds in keys.compactMap { bounds.ids[$0] } }
        return "(FROM \(Self.table) WHERE \(condition(ids)))"
    }

    /// Gives the manifests the ids from `firstID` on. Returns the number of rows of each.
    private func readBounds(
        _ manifests: [IcebergManifest], _ firstID: Int64, _ entries: [IcebergEntry], _ extract: IcebergExtract,
        _ connection: Connection
    ) throws(LeibrixError) -> [Int64] {
        let ids: [String: Int64] = Dictionary(zip(manifests.map(\.listedPath), firstID...)) { first, _ in first }
        let own: [IcebergEntry] = entries.filter { ids[$0.manifest] != nil }
        try connection.execute(
            """
            INSERT INTO \(Self.table)
            SELECT id, status, file_path, column_name, lower_bound, upper_bound, column_size, value_count, null_value_count
            FROM \(try extract.call("iceberg_column_stats", manifests: manifests.map(\.listedPath)))
            JOIN (SELECT \(SQLText.unnested(own.map(\.path), "file_path")),
              \(SQLText.unnested(own.map { .optional(ids[$0.manifest]) }, "BIGINT", "id"))) USING (file_path)
            WHERE status <> 'DELETED'
            """)
        var counts: [Int64] = manifests.map { _ in 0 }
        for row in try connection.rows("SELECT id, count(*) FROM \(Self.table) WHERE id >= \(firstID) GROUP BY id") {
            counts[Int((row[0].int64 ?? firstID) - firstID)] = row[1].int64 ?? 0
        }
        return counts
    }
}
