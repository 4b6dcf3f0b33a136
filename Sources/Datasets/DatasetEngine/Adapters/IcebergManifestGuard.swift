// Some writers leave the field ids out of a manifest's maps. DuckDB's extension then fails without naming the
// file, so such manifests are refused by name before it reads them.
internal import Base
internal import LakeFormats
internal import Platform
internal import Synchronization

enum IcebergManifestGuard {
    private static let seenMax = 200_000
    /// Manifests never change under their names.
    private static let sound = Lock<Set<String>>([])

    /// Looks at the manifests that were not looked at before. Throws `notSupported`.
    /// `fetched` has those that are in memory, which saves a query for each.
    static func check(_ paths: [String], _ lake: LoaderFiles, fetched: (String) -> [UInt8]?) throws(LeibrixError) {
        let new = sound.withLock { sound in paths.filter { !sound.contains($0) } }
        // A table's manifests have few schemas among them.
        var schemas: Set<ArraySlice<UInt8>?> = []
        for path in new {
            let header =
                if let bytes = fetched(path) { AvroHeader(bytes, fileBytes: Int64(bytes.count), name: path) } else {
                    try AvroHeader(of: path, lake)
                }
            guard schemas.insert(header.schemaBytes).inserted, let schema = header["avro.schema"], lacksIDs(schema)
            else { continue }
            throw LeibrixError(
                .notSupported, "the manifest \(path) has maps without field ids, which the format asks for",
                hint: "Rewrite the table's manifests with another writer: Spark's rewrite_manifests, for instance.")
        }
        sound.withLock { sound in
            if sound.count + new.count > seenMax { sound = [] }
            sound.formUnion(new.prefix(seenMax))
        }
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
