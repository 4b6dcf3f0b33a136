internal import Catalog
internal import Columnar

/// The changes that can be read in two ways where a source has only names. After (note, pin), the columns (note) are
/// the result of DROP pin, and also of DROP note and RENAME pin TO note.
struct AmbiguousNames {
    /// A folded name that stays, and that of the column which may have taken it. nil for a new one.
    typealias Doubt = (name: String, other: String?)

    /// In the source's order.
    private let old: [ColumnDefinition]
    private let new: [ColumnDefinition]
    /// The columns whose names stay, as they were and as they are.
    private let keptBefore: [ColumnDefinition]
    private let keptAfter: [ColumnDefinition]

    init(old: [ColumnDefinition], new: [ColumnDefinition]) {
        (self.old, self.new) = (old, new)
        let common: Set<String> = Set(old.map(\.foldedName)).intersection(new.map(\.foldedName))
        (keptBefore, keptAfter) = (
            old.filter { common.contains($0.foldedName) }, new.filter { common.contains($0.foldedName) }
        )
    }

    /// Each name that now stands where a column of its type has gone.
    var afterDrops: [Doubt] {
        let places: [String: Int] = Dictionary(zip(keptBefore.map(\.foldedName), 0...)) { first, _ in first }
        var (doubts, passed): ([Doubt], Int) = ([], 0)
        for gone in old {
            guard places[gone.foldedName] == nil else {
                passed += 1
                continue
            }
            for (place, column) in keptAfter.enumerated() where column.type == gone.type {
                let stoodBefore: Bool = places[column.foldedName] ?? 0 < passed
                if place == passed - (stoodBefore ? 1 : 0) { doubts.append((column.foldedName, gone.foldedName)) }
            }
        }
        return doubts
    }

    /// Names that have changed places while the types have not, and one that has moved to the end, as a column does that
    /// is dropped and added. With `ofAnyType` every name that is in another's place counts.
    func afterMoves(ofAnyType: Bool) -> [Doubt] {
        var doubts: [Doubt] = []
        let (before, after) = (keptBefore.map(\.foldedName), keptAfter.map(\.foldedName))
        if old.map(\.type) == new.map(\.type) {
            doubts += zip(new.map(\.foldedName), old.map(\.foldedName)).filter { $0 != $1 && before.contains($0) }.map {
                ($0, $1)
            }
        }
        if ofAnyType || keptBefore.map(\.type) == keptAfter.map(\.type) {
            doubts += zip(after, before).filter { $0 != $1 }.map { ($0, $1) }
        }
        if let last = after.last, last != before.last, before.filter({ $0 != last }) == Array(after.dropLast()) {
            doubts.append((last, nil))
        }
        return doubts
    }
}
