/// What a run of inserts and deletes does to each key, so that an update never shows as a delete at the target.
package struct NetChanges<Key: Hashable, Row: Equatable> {
    package struct Change {
        /// The row that the key had before the run, if the run deleted it.
        package var before: Row?
        package var after: Row?
        /// The last row with this key, inserted or deleted.
        package var last: Row
    }

    /// In the order in which the keys first appeared.
    package private(set) var all: [Change] = []
    private var positions: [Key: Int] = [:]

    private let deletesByKey: Bool

    /// See `ConnectorContext.deletesByKey`.
    package init(deletesByKey: Bool = false) { self.deletesByKey = deletesByKey }

    /// A key's new row may come before the delete of its old one.
    package mutating func add(_ row: Row, key: Key, isDelete: Bool) {
        let position = positions[key] ?? all.count
        if position == all.count {
            positions[key] = position
            all.append(Change(last: row))
        }
        all[position].last = row
        if !isDelete {
            all[position].after = row
        } else if deletesByKey {
            (all[position].before, all[position].after) = (all[position].before ?? row, nil)
        } else if all[position].after == row {
            all[position].after = nil
        } else if all[position].before == nil {
            all[position].before = row
        }
    }
}
