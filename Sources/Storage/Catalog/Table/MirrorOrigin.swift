internal import Base
package import Columnar

/// What a mirror copies. It is part of the table's definition, so it commits, replicates and restores with the rows.
package struct MirrorOrigin: Sendable, Hashable {
    package var catalog: String
    /// The replication slot that the mirrors of the catalog share.
    package var slot: String
    /// The source table as of the last snapshot, encoded by the mirror engine.
    package var layout: String
    /// Why changes are no longer applied.
    package var failure: String?
    /// The columns that the source has indexed, as an import found them. They get automatic indexes.
    package var sourceIndexes: [String] = []

    package init(catalog: String, slot: String, layout: String) {
        (self.catalog, self.slot, self.layout) = (catalog, slot, layout)
    }

    var coded: JSON {
        let always: JSON = [
            "catalog": .string(catalog), "slot": .string(slot), "layout": .string(layout),
            "failure": .optional(failure),
        ]
        guard !sourceIndexes.isEmpty else { return always }
        return .object((always.members ?? []) + [JSON.Member("source_indexes", JSON(names: sourceIndexes))])
    }

    init?(coded json: JSON) {
        guard let catalog = json["catalog"]?.string, let slot = json["slot"]?.string,
            let layout = json["layout"]?.string
        else { return nil }
        self.init(catalog: catalog, slot: slot, layout: layout)
        failure = json["failure"]?.string
        sourceIndexes = json["source_indexes"]?.names ?? []
    }
}

extension DataType {
    /// A mirror's column as streams, sinks and its WHERE clause see it: text for types that only the engine evaluates.
    package var mirroredText: DataType {
        switch self {
        case .enumeration: .varchar
        case .list(.citext): .list(.varchar)
        case .alias where isSpelledByEngine || self == .citext || self == .alias("point", .varchar): .varchar
        default: self
        }
    }
}
