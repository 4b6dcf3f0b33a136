package import Base

/// The branches, tags and snapshots in an Iceberg table's metadata.
package struct SnapshotHistory {
    private let refs: [String: String]
    private let parents: [String: String]

    package init(metadata: JSON) {
        func id(_ json: JSON?) -> String? { json?.integer.flatMap { $0 < 0 ? nil : String($0) } }
        var (refs, parents): ([String: String], [String: String]) = ([:], [:])
        for member in metadata["refs"]?.members ?? [] { refs[member.name] = id(member.value["snapshot-id"]) }
        // Format version 1 may have no refs.
        refs["main"] = id(metadata["current-snapshot-id"])
        for snapshot in metadata["snapshots"]?.array ?? [] {
            if let own = id(snapshot["snapshot-id"]) { parents[own] = id(snapshot["parent-snapshot-id"]) }
        }
        (self.refs, self.parents) = (refs, parents)
    }

    /// The snapshot that a branch or tag points to. Throws `undefinedSourceTable`.
    package func head(of ref: String) throws(LeibrixError) -> String {
        if let id = refs[ref] { return id }
        let known: String = refs.keys.sorted().prefix(20).joined(separator: ", ")
        throw LeibrixError(
            .undefinedSourceTable, "the table has no branch or tag \"\(ref)\"",
            hint: refs.isEmpty ? "It has no snapshot yet." : "It has: \(known).")
    }

    /// Where a snapshot stands for a dataset that follows `ref` and has published `served`.
    package func standing(of snapshot: String, on ref: String?, served: String?) -> SnapshotStanding {
        let line: [String] = ancestry(of: refs[ref ?? "main"])
        guard let place = line.firstIndex(of: snapshot) else { return .awaited }
        return line[..<place].contains { $0 == served } ? .passed : .reached
    }

    /// The snapshot, its parent, and so on.
    private func ancestry(of id: String?) -> [String] {
        // The bound ends a cycle in damaged metadata.
        id.map { Array(sequence(first: $0) { parents[$0] }.prefix(parents.count + 1)) } ?? []
    }
}

/// Of a snapshot that a refresh names.
package enum SnapshotStanding: String, Sendable {
    /// It is not committed yet, or only on another branch.
    case awaited
    case reached
    /// The dataset serves a later one.
    case passed

    /// Of a version that a Delta table or a DuckLake has. Those are numbered in order.
    package init(ofVersion version: String, served: String?) {
        self = served.flatMap { Int64($0) } ?? .min > Int64(version) ?? .max ? .passed : .reached
    }
}
