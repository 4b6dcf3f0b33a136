// InnoDB changes the rows of a cascading foreign key without logging them, so they are derived here from the parent's
// logged rows. That needs the parent's log at the child's position, and its rows where cascades form a chain. Hence
// mirrors that cascades connect leave the log together, and are loaded from one snapshot.
internal import Base
internal import Catalog
internal import Columnar

/// A cascading key between two of an applier's tables. Columns are places in the source's rows.
struct Cascade {
    let key: SourceForeignKey
    let child: Int
    let columns: [Int]
    let parentColumns: [Int]
    /// On the child's columns, unless somebody has dropped it.
    let index: TableID?

    /// By parent. Throws `needsSnapshot` for a child whose parent is not followed: the snapshot says why.
    static func all(among mirrors: [MirroredTable]) throws -> [[Cascade]] {
        var cascades = [[Cascade]](repeating: [], count: mirrors.count)
        let places = Dictionary(zip(mirrors.map(\.source.path), mirrors.indices)) { $1 }
        for (child, mirror) in mirrors.enumerated() where mirror.isFollowed {
            for key in mirror.source.cascades {
                guard let parent = places[key.parent], mirrors[parent].isFollowed,
                    obstacle(to: key, of: mirror, mirrors[parent]) == nil,
                    let columns = mirror.source.mirroredPlaces(key.columns),
                    let parentColumns = mirrors[parent].source.mirroredPlaces(key.parentColumns)
                else {
                    throw MirrorInterruption.needsSnapshot(mirror.id, reason: reason(from: key.parent))
                }
                let numbers = mirror.table.attributeNumbers(key.columns)
                let index = mirror.table.indexes.first { $0.columns == numbers }?.id
                cascades[parent].append(
                    Cascade(key: key, child: child, columns: columns, parentColumns: parentColumns, index: index))
            }
        }
        return cascades
    }

    static func reason(from parent: [String]) -> String { "changes of \(parent.joined(separator: ".")) cascade to it" }

    /// Why a key's changes cannot be derived.
    static func obstacle(to key: SourceForeignKey, of child: MirroredTable, _ parent: MirroredTable?) -> LeibrixError? {
        let name = key.parent.joined(separator: ".")
        let subject = "\(child.source.text) has a cascading foreign key to \(name), whose changes the binlog omits"
        guard let parent, parent.state.filter == nil, parent.source.mirroredPlaces(key.parentColumns) != nil else {
            return .mendable(subject, hint: "Mirror \(name) too, with all its rows and the referenced columns.")
        }
        let filtered = (try? RowFilter.columnNames(child.state.filter, of: child.source)) ?? []
        if child.source.mirroredPlaces(key.columns) != nil, Set(filtered).isDisjoint(with: key.columns) { return nil }
        return .mendable(subject, hint: "List \(key.columns.joined(separator: ", ")), and leave it out of WHERE.")
    }
}

extension SourceTable {
    /// nil unless all of these columns are mirrored. MySQL's names ignore case.
    fileprivate func mirroredPlaces(_ names: [String]) -> [Int]? {
        let places = names.compactMap { name in
            columns.firstIndex { $0.isMirrored && $0.name.lowercased() == name.lowercased() }
        }
        return places.count == names.count ? places : nil
    }
}
