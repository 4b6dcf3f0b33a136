internal import Base
package import Catalog

/// A foreign key of a source's table.
package struct SourceForeignKey: Sendable, Equatable {
    /// What has to be done here when the parent's row changes, because the source's log omits it.
    package enum Action: String, Sendable { case ignore, cascade, setNull }

    package var name: String
    package var columns: [String]
    /// Schema and name.
    package var parent: [String]
    package var parentColumns: [String]
    package var onDelete = Action.ignore
    package var onUpdate = Action.ignore
    /// False where the source's collation may match texts that differ here.
    package var comparesBytes = true

    package init(name: String, columns: [String], parent: [String], parentColumns: [String]) {
        (self.name, self.columns, self.parent, self.parentColumns) = (name, columns, parent, parentColumns)
    }

    package var cascades: Bool { onDelete != .ignore || onUpdate != .ignore }
}

extension SourceForeignKey {
    var coded: JSON {
        [
            "name": .string(name), "columns": JSON(names: columns), "parent": JSON(names: parent),
            "parent_columns": JSON(names: parentColumns), "on_delete": .string(onDelete.rawValue),
            "on_update": .string(onUpdate.rawValue), "compares_bytes": .bool(comparesBytes),
        ]
    }

    init(coded json: JSON) {
        self.init(
            name: json["name"]?.string ?? "", columns: json["columns"]?.names ?? [],
            parent: json["parent"]?.names ?? [], parentColumns: json["parent_columns"]?.names ?? [])
        onDelete = json["on_delete"]?.string.flatMap(Action.init(rawValue:)) ?? .ignore
        onUpdate = json["on_update"]?.string.flatMap(Action.init(rawValue:)) ?? .ignore
        comparesBytes = json["compares_bytes"]?.bool ?? true
    }
}

extension JSON {
    init(names: [String]) { self = .array(names.map(JSON.string)) }

    var names: [String]? { array?.compactMap(\.string) }
}

/// The sources' foreign keys, for pg_catalog alone. They are not in the tables' definitions, so nothing enforces them,
/// trusts them, or depends on them.
package enum MirrorForeignKeys {
    private static let keysPerTableMax = 256
    /// Above the ids that the table engine hands out.
    private static let firstID: UInt32 = 0x4000_0000

    /// By table: those whose columns are mirrored, and that refer to the primary key of a mirror of the same catalog.
    package static func all(in catalog: TableCatalog) -> [TableID: [ForeignKey]] {
        let mirrors = MirroredTable.all(in: catalog)
        let parents = Dictionary(mirrors.map { ([$0.origin.catalog] + $0.source.path, $0.table) }) { $1 }
        var found: [TableID: [ForeignKey]] = [:]
        for mirror in mirrors where mirror.source.describesForeignKeys {
            for (place, key) in mirror.source.foreignKeys.prefix(keysPerTableMax).enumerated() {
                guard let parent = parents[[mirror.origin.catalog] + key.parent],
                    let columns = mirror.table.attributeNumbers(key.columns),
                    let referenced = parent.attributeNumbers(key.parentColumns),
                    parent.primaryKey?.columns.sorted() == referenced.sorted()
                else { continue }
                let id = firstID | (mirror.id.rawValue & 0x3F_FFFF) << 8 | UInt32(place)
                var described = ForeignKey(
                    id: TableID(id), name: key.name, columns: columns, referencedTable: parent.id,
                    referencedColumns: referenced)
                described.isValidated = false
                found[mirror.id, default: []].append(described)
            }
        }
        return found
    }
}
