internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

/// A mirror: a table here, and the source table that it copies.
struct MirroredTable: Sendable, Equatable {
    var table: TableDefinition
    var origin: MirrorOrigin
    var source: SourceTable

    var id: TableID { table.id }

    static func all(in catalog: TableCatalog) -> [MirroredTable] {
        catalog.tables.sorted { $0.id.rawValue < $1.id.rawValue }.compactMap { table in
            guard let origin = table.mirror, let source = SourceTable(layout: origin.layout) else { return nil }
            return MirroredTable(table: table, origin: origin, source: source)
        }
    }

    /// The definition with the source's new columns at its end.
    func widened(_ table: TableDefinition) -> TableDefinition {
        var table = table
        for column in source.columns where table.position(ofColumn: column.name, isExact: true) == nil {
            // Without a modifier, such a decimal would be taken for an unconstrained numeric.
            let modifier =
                column.paddedLength.map(TypeModifier.fixedLength) ?? (column.type.isEarlierNumeric ? .length(38) : nil)
            table.columns.append(
                TableColumn(
                    attributeNumber: table.nextAttributeNumber, name: column.name, type: column.type,
                    modifier: modifier, isNotNull: source.key.contains(column.name)))
            table.nextAttributeNumber += 1
        }
        return table
    }
}

extension MirroredTable {
    /// A mirror that is yet to be created. `empty` has its name and owner.
    init(_ empty: TableDefinition, of source: SourceTable, catalog: String, _ engine: TableEngine) throws(LeibrixError)
    {
        guard !source.columns.isEmpty, Set(source.columns.map { $0.name.lowercased() }).count == source.columns.count
        else {
            throw LeibrixError(.incompatibleSchema, "\(source.text) has no columns, or names that differ only in case")
        }
        self.init(table: empty, origin: MirrorOrigin(catalog: catalog, slot: "", layout: source.layout), source: source)
        table = widened(empty)
        table.mirror = origin
        let key = source.key.compactMap { name in table.columns.first { $0.name == name }?.attributeNumber }
        if key.isEmpty { return }
        var name = table.name + "_pkey"
        while engine.catalog.lookup(schema: table.schema, name: name) != nil { name += "1" }
        let index = IndexDefinition(
            id: engine.makeID(), name: name, keys: key.map { .init(.column($0)) }, isUnique: true)
        table.indexes = [index]
        table.keys = [KeyConstraint(id: engine.makeID(), name: name, kind: .primary, columns: key, index: index.id)]
    }
}

/// The name under which a slot's position is committed in the tables' log.
struct SlotMark: Equatable {
    var slot: String
    var catalog: String

    var name: String { "mirror/\(slot)/\(catalog)" }
    /// Exists in the log while the slot's mirrors are paused.
    var pauseName: String { "mirror-paused/\(slot)/\(catalog)" }

    static func all(in engine: TableEngine) -> [SlotMark] {
        engine.sinkNames.compactMap { name in
            let parts = name.unicodeScalars.split(separator: "/", maxSplits: 2).map { String($0) }
            return parts.count == 3 && parts[0] == "mirror" ? SlotMark(slot: parts[1], catalog: parts[2]) : nil
        }
    }
}

enum MirrorLimits {
    /// Changes that are folded in memory before they go into the open transaction.
    static let pendingRowsMax = 4_096
    /// While the log has more, source transactions share one commit for this long.
    static let groupCommitNanos: UInt64 = 25_000_000
    /// Between two checks of the source's schema, and between two commits of a position without rows.
    static let checkNanos: UInt64 = 2_000_000_000
    static let lockWaitMS = 10_000
    static let retryMS = 100...10_000
    static let idleMS = 200
}
