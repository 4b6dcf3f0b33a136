// A reader must ignore the partition and sort fields that it does not understand (Iceberg's specification,
// "Partitioning"). DuckDB's extension refuses the table instead, so it is given metadata without them.
internal import Base
internal import LakeFormats

enum IcebergTransforms {
    private static let plain: Set<String> = ["identity", "year", "month", "day", "hour", "void"]

    /// The members of the metadata that have to change; none for most tables. Unless `keepsDropped`, the fields of
    /// other `columns` than these go too, since the extension fails on them once a scan has a filter.
    ///
    /// The table's own list of manifests does not fit changed specs: it has a summary for each of their fields.
    static func changes(to metadata: JSON, columns: [JSON], keepsDropped: Bool = false) -> JSON {
        let ids: Set<Int64>? = keepsDropped ? nil : Set(IcebergSchema.paths(columns).keys)
        // The extension crashes on a manifest with partition values whose spec has no field, so one stands in.
        let source: JSON = (columns.first { $0["type"]?.string != nil } ?? columns.first)?["id"] ?? .null
        let standIn: JSON = ["name": "__lbx_none", "transform": "void", "source-id": source, "field-id": 2_147_483_000]
        var changes: [JSON.Member] = []
        for (name, isPartitioning) in [("partition-specs", true), ("sort-orders", false)] {
            guard let all = metadata[name]?.array else { continue }
            let readable: [JSON] = all.map { spec in
                let fields: [JSON] = spec["fields"]?.array ?? []
                var kept: [JSON] = fields.compactMap { readableField($0, isPartitioning ? ids : nil) }
                if isPartitioning, !keepsDropped { kept = withoutFieldsBehindIdentities(kept) }
                if kept == fields { return spec }
                return spec.merging(["fields": .array(kept.isEmpty && isPartitioning ? [standIn] : kept)])
            }
            if readable != all { changes.append(JSON.Member(name, .array(readable))) }
        }
        return .object(changes)
    }

    /// A file may lack the column of an identity partition. The extension then asks only that column's last field for
    /// the value, and reads NULL if that has another transform.
    private static func withoutFieldsBehindIdentities(_ fields: [JSON]) -> [JSON] {
        var identities: Set<Int64> = []
        return fields.filter { field in
            guard let source = field["source-id"]?.integer else { return true }
            guard field["transform"]?.string == "identity" else { return !identities.contains(source) }
            identities.insert(source)
            return true
        }
    }

    private static func readableField(_ field: JSON, _ columns: Set<Int64>?) -> JSON? {
        let sources: [JSON] = field["source-ids"]?.array ?? [field["source-id"] ?? .null]
        guard sources.count == 1, let source = sources[0].integer, columns?.contains(source) != false,
            isKnown(field["transform"]?.string ?? "")
        else { return .none }
        return field["source-id"]?.integer == source ? field : field.merging(["source-id": .integer(source)])
    }

    private static func isKnown(_ transform: String) -> Bool {
        let name: Substring = transform.prefix { $0 != "[" }
        guard name == "bucket" || name == "truncate" else { return plain.contains(transform) }
        return transform.hasSuffix("]") && Int32(transform.dropFirst(name.count + 1).dropLast()) != nil
    }
}
