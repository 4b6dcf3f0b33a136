// Some writers leave the field ids out of a manifest's maps. DuckDB's extension then fails without naming the
// file, so such manifests are refused by name before it reads them.
internal import Base
internal import LakeFormats
internal import Platform
internal import Synchronization

enum IcebergManifestGuard {
    private static let seenMax = 200_000
    /// The schemas of the manifests that have passed, by their keys.
    private static let sound = Lock<[String: IcebergManifest.Schema]>([:])

    /// Returns each manifest's schema, and looks only at those that were not looked at before. Throws `notSupported`.
    /// `fetched` has those that are in memory, which saves a query for each.
    static func schemas(of manifests: [(path: String, key: String)], _ lake: LoaderFiles, fetched: (String) -> [UInt8]?)
        throws(LeibrixError) -> [IcebergManifest.Schema]
    {
        let known: [IcebergManifest.Schema?] = sound.withLock { sound in manifests.map { sound[$0.key] } }
        // A table's manifests have few schemas among them.
        var byText: [ArraySlice<UInt8>?: IcebergManifest.Schema] = [:]
        var schemas: [IcebergManifest.Schema] = []
        for ((path, _), seen) in zip(manifests, known) {
            if let seen {
                schemas.append(seen)
                continue
            }
            let header =
                if let bytes = fetched(path) { AvroHeader(bytes, fileBytes: Int64(bytes.count), name: path) } else {
                    try AvroHeader(of: path, lake)
                }
            let schema = if let same = byText[header.schemaBytes] { same } else { try check(header, of: path) }
            byText[header.schemaBytes] = schema
            schemas.append(schema)
        }
        sound.withLock { [schemas] sound in
            if sound.count + known.count(where: { $0 == nil }) > seenMax { sound = [:] }
            // A file without a schema is damaged, and may be restored.
            for (manifest, schema) in zip(manifests, schemas).prefix(seenMax) where !schema.json.isNull {
                sound[manifest.key] = schema
            }
        }
        return schemas
    }

    private static func check(_ header: AvroHeader, of path: String) throws(LeibrixError) -> IcebergManifest.Schema {
        let schema: JSON = header["avro.schema"] ?? .null
        guard lacksIDs(schema) else {
            return IcebergManifest.Schema(digest: MarkHash.of([schema.text()]), json: schema)
        }
        throw LeibrixError(
            .notSupported, "the manifest \(path) has maps without field ids, which the format asks for",
            hint: "Rewrite the table's manifests with another writer: Spark's rewrite_manifests, for instance.")
    }

    /// Whether some array of records that stands for a map has a field without an id.
    private static func lacksIDs(_ schema: JSON) -> Bool {
        switch schema {
        case .array(let items): return items.contains(where: lacksIDs)
        case .object(let members):
            if schema["type"]?.string == "array", let item = schema["items"], item["type"]?.string == "record" {
                let fields = item["fields"]?.array ?? []
                if fields.map({ $0["name"]?.string }) == ["key", "value"], fields.contains(where: { $0["field-id"] == nil }) { return true }
            }
            return members.contains { lacksIDs($0.value) }
        default: return false
        }
    }
}
