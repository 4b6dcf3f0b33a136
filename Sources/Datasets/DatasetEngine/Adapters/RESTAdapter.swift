// Iceberg tables of a REST catalog.
// A table is then read by its metadata like any other, so a tenant's buckets and the catalog's endpoint hold for it.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

struct RESTAdapter: VendingAdapter {
    let catalog: CatalogSpec
    let lakes: LakeContext

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { true }

    private func ask<T>(_ request: (IcebergRESTClient) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let client = try lakes.client(catalog)
        do throws(LeibrixError) { return try request(client) } catch {
            throw SourceAdapters.unavailable(catalog, error.message)
        }
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] { try tables(in: [], connection) }

    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        if let tables = try permittedTables(in: namespace) { return tables }
        throw LeibrixError(
            .permissionDenied,
            "the Iceberg catalog answered 403 to a listing of \(([catalog.name] + namespace).joined(separator: "."))",
            hint:
                "A table that was granted can still be read: CREATE DATASET name FROM \(catalog.name).namespace.table.")
    }

    /// nil where the principal may not list them.
    func permittedTables(in namespace: [String]) throws(LeibrixError) -> [[String]]? {
        try ask { (client) throws(LeibrixError) in
            try client.tables(in: namespace, isNested: catalog["nested_namespaces"] == "true")
        }
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        let response = try loadTable(table, renewsCredentials: false)
        try IcebergRESTClient.requireReadable(response, table)
        let metadata = try IcebergMetadata(response["metadata"] ?? .null).json
        // The newest snapshot may be a branch's, or have been rolled back.
        let current = metadata["current-snapshot-id"]?.integer.flatMap { $0 < 0 ? nil : String($0) }
        let ids = (metadata["snapshots"]?.array ?? []).compactMap { $0["snapshot-id"]?.integer.map(String.init) }
        if let pinned, !ids.contains(pinned) {
            throw LeibrixError(
                .undefinedSourceTable, "the table has no snapshot \(pinned)", hint: "Its current snapshot is \(current ?? "none").")
        }
        let snapshot = pinned ?? current
        // A column can be added, renamed or dropped without a new snapshot.
        let written = metadata["snapshots"]?.array?.first { $0["snapshot-id"]?.integer.map(String.init) == snapshot }?["schema-id"]?.integer
        let newest = metadata["current-schema-id"]?.integer
        let hasNewer = pinned == nil && written != nil && written != newest
        let schema = (hasNewer ? newest : written ?? newest) ?? 0
        // So can the names by which files without field ids are read.
        let mapping: String = IcebergSchema.nameMappingText(metadata).map { "/" + MarkHash.of([$0]) } ?? ""
        return SourcePoll(
            mark: "snapshot \(snapshot ?? "none")/schema \(schema)/\(metadata["table-uuid"]?.string ?? "")" + mapping,
            snapshotID: snapshot,
            location: SQLText.names(table),
            hasNewerSchema: hasNewer, response: response)
    }

    /// The table's metadata as the catalog's server gives it now.
    private func loadTable(_ table: [String], renewsCredentials: Bool) throws(LeibrixError) -> JSON {
        func load(_ path: [String]) throws(LeibrixError) -> JSON? {
            try ask { (client) throws(LeibrixError) in try client.load(path, renewsCredentials: renewsCredentials) }
        }
        let path = table.dropLast().flatMap { $0.parts(between: ".") } + table.suffix(1)
        if path.count > 1, let response = try load(path) { return response }
        // SQL folds the case of names that are not quoted.
        let known = try permittedTables(in: []) ?? []
        let alike = known.filter { $0.map { $0.lowercased() } == path.map { $0.lowercased() } }
        if alike.count == 1, let response = try load(alike[0]) { return response }
        guard path.count > 1, try lakes.client(catalog).hasView(path) else {
            throw SourceAdapters.noTable(table, catalog, known)
        }
        throw SourceAdapters.refusal(ofView: table, catalog)
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        try poll(table, pinned: String(mark.drop { !$0.isNumber }.prefix(while: \.isNumber)), connection)
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        try ObjectStore(catalog, lakes).install(connection)
        try installCredentials(of: poll.response, connection)
        let path = try IcebergAdapter.copy(poll.response?["metadata"] ?? .null, connection)
        // A snapshot that is named is read with its own schema.
        let copy = SourcePoll(mark: poll.mark, snapshotID: poll.hasNewerSchema ? nil : poll.snapshotID, location: path)
        return try IcebergAdapter(catalog: catalog, lakes: lakes).describe(table, copy, for: use, connection)
    }

    /// Asks the catalog for the table again, and returns its answer.
    func renewCredentials(_ table: [String], _ connection: Connection) throws(LeibrixError) -> JSON {
        let response = try loadTable(table, renewsCredentials: true)
        try installCredentials(of: response, connection)
        return response
    }

    private func installCredentials(of response: JSON?, _ connection: Connection) throws(LeibrixError) {
        let location = response?["metadata"]?["location"]?.string ?? ""
        let vended = VendedCredentials(catalog["access_delegation"] == "none" ? .none : response)
        let store = try ObjectStore(catalog, lakes)
        try store.applying(vended, at: location).install(at: location, connection)
        for prefix in vended.prefixes {
            try store.applying(vended, at: prefix).install(at: prefix, isDefault: false, connection)
        }
    }
}
