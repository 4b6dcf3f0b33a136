internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform

extension StreamHost {
    /// leibrix.lookups
    var lookupsTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("lookup", .varchar), .init("columns", .varchar), .init("key", .varchar), .init("connector", .varchar),
            .init("strategy", .varchar), .init("rows", .bigInt), .init("bytes", .bigInt), .init("hits", .bigInt), .init("misses", .bigInt),
            .init("loaded_at", .timestampTZ), .init("error", .varchar), .init("owner", .varchar), .init("created_at", .timestampTZ),
            .init("disk_hits", .bigInt), .init("filter_hits", .bigInt), .init("filter_keys", .bigInt),
        ]
        return table("lookups", columns) { host throws(LeibrixError) in
            let tables = host.state.withLock { $0.lookupTables }
            return host.objects.filter { $0.kind == .lookup }.map { object in
                let made = tables[object.name]
                let statistics = made?.statistics ?? LookupTable.Statistics()
                let counts = [statistics.rows, statistics.bytes, statistics.hits, statistics.misses].map { Value.integer(Int64($0)) }
                let tiers = [statistics.diskHits, statistics.filterHits, statistics.filterKeys].map {
                    Value.optional($0.map { Int64($0) })
                }
                let definition: [Value] = [
                    .string(object.tenant), .string(object.name), .string(host.shown(object.columns)), .string(object.key.joined(separator: ", ")),
                    .optional(object.connector), .optional(made?.strategy),
                ]
                let status: [Value] = [
                    statistics.loadedMicros.map { .timestampTZ($0) } ?? .null, .optional(statistics.error),
                    .string(object.owner), .timestampTZ(object.createdMicros),
                ]
                return definition + counts + status + tiers
            }
        }
    }
}
