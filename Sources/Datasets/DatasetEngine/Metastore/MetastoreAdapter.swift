// Tables of Unity Catalog and Glue. The service is asked at every poll, since a table may move or get a row filter. Its
// files are then read by the adapter of their format, so a tenant's buckets and the catalog's endpoint hold for them.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import LakeFormats
internal import Metastores

struct MetastoreAdapter: VendingAdapter {
    let catalog: CatalogSpec
    let lakes: LakeContext
    /// These choose the partitions of a Hive-style table. All polls of one request have the same time.
    let dataset: DatasetSpec?
    let nowMS: Int64

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { catalog.type == .glue }
    var marksAreExact: Bool { true }

    func probe() throws(LeibrixError) { try lakes.metastore(catalog).probe() }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] { try tables(in: [], connection) }

    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        try lakes.metastore(catalog).tables(in: namespace)
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        try poll(table, pinned: pinned, last: nil, connection)
    }

    func poll(_ table: [String], since mark: String, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        try poll(table, pinned: nil, last: mark, connection)
    }

    private func poll(_ path: [String], pinned: String?, last: String?, _ connection: Connection) throws(LeibrixError)
        -> SourcePoll
    {
        let table: MetastoreTable = try find(path, connection)
        let vended: JSON = try authorize(table, renews: false, connection)
        let location: String = SourceAdapters.path(table.location)
        switch table.format {
        case .delta:
            let known: String? = last.flatMap { Self.deltaMark(in: $0, at: location) }
            do throws(LeibrixError) {
                return Self.named(
                    try delta(at: location).poll([], pinned: pinned, wanted: nil, last: known, connection), vended)
            } catch {
                (try lakes.metastore(catalog) as? UnityClient)?.forgetCredentials(for: table)
                throw error
            }
        case .iceberg(let metadata):
            let mark: String = IcebergVersion(location: metadata).mark(pinned: pinned)
            return SourcePoll(mark: mark, snapshotID: pinned, location: metadata, format: .iceberg)
        case .hive(let schema):
            try SourceAdapters.refuseSnapshot(pinned, catalog)
            let partitions: [HivePartition] =
                try (lakes.metastore(catalog) as? GlueClient)?.partitions(
                    of: table, path, nowMS: nowMS, concurrently: SideBySide.map) ?? []
            var listing: HiveListing = HiveListing(
                table, schema, partitions, LoaderFiles(catalog, lakes, connection), bucket: bucket(at:))
            return try listing.poll(for: dataset, nowMS: nowMS)
        }
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError)
        -> SourcePoll?
    {
        if newest.format == .iceberg {
            var earlier: SourcePoll? = try IcebergAdapter(catalog: catalog, lakes: lakes).poll(
                table, again: mark, newest: newest, connection)
            earlier?.format = .iceberg
            return earlier
        }
        guard newest.format == .delta, let known = Self.deltaMark(in: mark, at: newest.location) else { return nil }
        return try delta(at: newest.location).poll([], again: known, newest: newest, connection).map {
            Self.named($0, newest.response)
        }
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        if let hive = poll.hive {
            return try HiveReader(hive, poll.files, lakes, connection).table(poll, timeColumn: use.timeColumn)
        }
        guard poll.format == .delta else {
            return try IcebergAdapter(catalog: catalog, lakes: lakes).describe(table, poll, for: use, connection)
        }
        // The poll may have learnt the bucket's region.
        if lakes.bucket(at: poll.location, tenant: catalog.tenant)?.correctedRegion(at: poll.location) != nil {
            _ = try authorize(try find(table, connection), renews: false, connection)
        }
        return try delta(at: poll.location).describe([], poll, for: use, connection)
    }

    func renewCredentials(_ table: [String], _ connection: Connection) throws(LeibrixError) -> JSON {
        try authorize(try find(table, connection), renews: true, connection)
    }

    private func find(_ path: [String], _ connection: Connection) throws(LeibrixError) -> MetastoreTable {
        if let table = try lakes.metastore(catalog).table(path) { return table }
        // Listing a company's whole catalog would take too long for a hint.
        let levels: [String] =
            catalog.type == .glue ? ["database"] : catalog["catalog_name"] == nil ? ["catalog", "schema"] : ["schema"]
        let siblings: [[String]]? = path.count == levels.count + 1 ? try? tables(in: path.dropLast(), connection) : nil
        var error: LeibrixError = SourceAdapters.noTable(path, catalog, siblings ?? [])
        if siblings?.isEmpty ?? true {
            error.hint =
                "Write \(catalog.name).\(levels.joined(separator: ".")).table; SHOW TABLES FROM \(catalog.name) lists them."
        }
        throw error
    }

    /// Makes the table's files readable, if its tenant may use their place. Returns what the service has vended.
    private func authorize(_ table: MetastoreTable, renews: Bool, _ connection: Connection) throws(LeibrixError) -> JSON
    {
        let location: String = SourceAdapters.path(table.location)
        if SourceAdapters.isLocal(location) {
            // A local log is read past DuckDB's checks. A renewal runs beside the load, and must not use its link.
            if !renews {
                try lakes.check(
                    CatalogSpec(tenant: catalog.tenant, name: catalog.name, type: .delta, options: ["uri": location]))
            }
            return .null
        }
        guard ObjectStore.Kind(uri: location) != nil else { throw Self.unreachable(location) }
        var vended: JSON = .null
        if catalog["access_delegation"] != "none", let unity = try lakes.metastore(catalog) as? UnityClient {
            vended = try unity.credentials(for: table, renews: renews)
        }
        try ObjectStore(catalog, lakes).applying(VendedCredentials(vended), at: location).install(
            at: location, connection)
        _ = try bucket(at: location)
        return vended
    }

    private func bucket(at place: String) throws(LeibrixError) -> BucketClient {
        if let bucket = lakes.bucket(at: place, tenant: catalog.tenant) { return bucket }
        guard lakes.configuration.access(catalog.tenant)?.directories != nil else { throw Self.unreachable(place) }
        throw LeibrixError(
            .permissionDenied, "tenant \"\(catalog.tenant)\" may not use \(place)",
            hint: "A server administrator allows it with ALTER TENANT … SET (buckets = […]).")
    }

    private static func unreachable(_ place: String) -> LeibrixError {
        LeibrixError(
            .notSupported, "the table's location \(place) cannot be listed",
            hint:
                "Tables are read from S3's general purpose buckets, Azure and Google Cloud Storage, by a server without DUCKDB_S3_ variables."
        )
    }

    private func delta(at location: String) -> DeltaAdapter {
        var folder: CatalogSpec = catalog
        folder.options["uri"] = location
        return DeltaAdapter(catalog: folder, lakes: lakes, isNamed: true)
    }

    /// The mark has the table's place too, since its name may be given to another table of the same version.
    private static func named(_ poll: SourcePoll, _ vended: JSON?) -> SourcePoll {
        SourcePoll(
            mark: poll.location + " " + poll.mark, snapshotID: poll.snapshotID, location: poll.location,
            response: vended, format: .delta)
    }

    private static func deltaMark(in mark: String, at location: String) -> String? {
        mark.hasPrefix(location + " ") ? String(mark.dropFirst(location.count + 1)) : nil
    }
}
