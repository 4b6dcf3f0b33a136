// Materialized views that the primary's streams keep are in no commit. A replica adds them to its catalog, under ids
// that the primary never reaches, and does so again after each commit that changes definitions.
package import Catalog
internal import SQLSyntax

private let firstAddedID = TableID(0x7000_0000)

extension TableReplica {
    /// For the view that has this number among a host's streams.
    package static func viewID(_ number: Int64) -> TableID {
        TableID(firstAddedID.rawValue + UInt32(number & 0x0FFF_FFFF))
    }
}

extension TableCatalog {
    /// Views and commits arrive apart, so one is left out while its name is taken or a relation that it reads is missing.
    mutating func replaceAddedViews(with wanted: [ViewDefinition]) {
        for old in views where old.id >= firstAddedID { remove(old.id) }
        var added: [ViewDefinition] = []
        for var next in wanted {
            guard lookup(schema: next.schema, exactly: next.name) == nil,
                next.reads.allSatisfy({ table($0) != nil || view($0) != nil })
            else { continue }
            next.rowSecurity = hostViewSecurity[next.name] ?? next.rowSecurity
            put(next)
            added.append(next)
        }
        // Privileges and policies follow these ids. The primary's views know a stream by its name alone.
        for var reader in views where reader.id < firstAddedID {
            let reads =
                reader.reads.filter { $0 < firstAddedID } + added.filter { reader.reads(stream: $0.name) }.map(\.id)
            guard reads != reader.reads else { continue }
            reader.reads = reads
            put(reader)
        }
    }
}

extension ViewDefinition {
    /// Whether its own query names a relation of the stream host, which `reads` does not list.
    package func reads(stream name: String) -> Bool {
        let name = name.lowercased()
        guard sql.lowercased().contains(name), let text = try? SQLText(sql) else { return false }
        return text.relations { $0.lowercased() == name }.contains { [nil, "public", "main"].contains($0.schema) }
    }
}
