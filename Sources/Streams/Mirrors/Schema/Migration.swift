internal import Base
internal import Catalog
package import Columnar
internal import TableEngine

/// How a mirror gets from one description of its source to the next: in place, in place with a verification
/// afterwards, or by a new snapshot. Pure.
struct Migration {
    private let old: SourceTable
    /// The new description, with the mirror's choice of columns and its history.
    private(set) var table: SourceTable
    /// The new name of each mirrored column that is kept.
    private var successors: [String: String] = [:]
    /// Mirrored columns that were dropped, renamed or widened: the old name, and what happened.
    private(set) var changes: [(column: String, text: String)] = []
    /// The same for enums whose labels have changed.
    private(set) var relabelings: [(column: String, text: String)] = []
    private(set) var reloadReason: String?
    private(set) var doubt: String?

    /// Throws `incompatibleSchema` where not even a new snapshot helps.
    init(from old: SourceTable, to current: SourceTable, _ alteration: Alteration?) throws(LeibrixError) {
        (self.old, table) = (old, current)
        (table.hasColumnList, table.formerColumns) = (old.hasColumnList, old.formerColumns)
        table.setOrderedEnums(old.hasOrderedEnums)
        let places = matchColumns(alteration)
        for (column, place) in zip(old.columns, places) { try carry(column, to: place) }
        for place in table.columns.indices where !places.contains(place) { add(place) }
        guard old.key.map({ successors[$0] }) == table.key.map(Optional.some) else {
            throw Self.incompatible("the key of \(old.text) changed")
        }
        try table.requireMirrorable()
        judgeRows(alteration)
    }

    static func incompatible(_ reason: String) -> LeibrixError {
        LeibrixError(.incompatibleSchema, reason, hint: "Drop the mirror and create it again.")
    }

    /// Where each old column is in the new description.
    private mutating func matchColumns(_ alteration: Alteration?) -> [Int?] {
        let columns = table.columns
        let isSameTable = old.identity.prefix { $0 != " " } == table.identity.prefix { $0 != " " }
        var places = old.columns.map { column -> Int? in
            if let number = column.number, isSameTable { return columns.firstIndex { $0.number == number } }
            guard let alteration else { return columns.firstIndex { $0.name == column.name } }
            let name = column.name.lowercased()
            if alteration.dropped.contains(name) { return nil }
            return columns.firstIndex { $0.name.lowercased() == alteration.renamed[name] ?? name }
        }
        for (index, column) in old.columns.enumerated() where places[index] == nil {
            guard let place = columns.firstIndex(where: { $0.name == column.name }), !places.contains(place) else {
                continue
            }
            places[index] = place
            reloadReason = "column \"\(column.name)\" of \(old.text) was replaced"
        }
        return places
    }

    private mutating func carry(_ column: SourceTable.Column, to place: Int?) throws(LeibrixError) {
        let subject = "column \"\(column.name)\" of \(old.text)"
        if column.number != nil, place.map({ table.columns[$0].hasDefinition(of: column) }) != true {
            table.formerColumns.append(column)
        }
        guard let place else {
            guard column.isMirrored else { return }
            if old.hasColumnList { throw Self.incompatible("\(subject) was dropped or renamed") }
            return changes.append((column.name, "\(subject) was dropped"))
        }
        (table.columns[place].isMirrored, table.columns[place].isAdded) = (column.isMirrored, column.isAdded)
        guard column.isMirrored else { return }
        let new = table.columns[place]
        successors[column.name] = new.name
        if !column.invariants.isSubset(of: new.invariants) { reloadReason = "the type of \(subject) was altered" }
        if new.name != column.name { changes.append((column.name, "\(subject) was renamed")) }
        if let labels = new.labels {
            // Stored rows may have a label that the source has lost, until they are loaded again.
            let kept = Set(labels)
            table.columns[place].labels = column.labels.map { labels + $0.filter { !kept.contains($0) } }
        }
        if table.columns[place].labels != column.labels {
            relabelings.append((column.name, "\(subject) has other labels"))
        }
        if new.type == column.type, new.paddedLength == column.paddedLength { return }
        changes.append((column.name, "\(subject) changed its type"))
        if Self.widensInPlace(column.type, to: new.type) { return }
        guard Self.widens(column.type, to: new.type) else { throw Self.incompatible("\(subject) changed its type") }
        reloadReason = "\(subject) changed its type"
    }

    private mutating func add(_ place: Int) {
        let column = table.columns[place]
        (table.columns[place].isMirrored, table.columns[place].isAdded) = (!old.hasColumnList, true)
        if old.hasColumnList { return }
        if !column.startsNull { reloadReason = "column \"\(column.name)\" was added to \(old.text) with values" }
        // A skipped number was a column in between, perhaps of the same name.
        if let number = column.number,
            !(table.columns + table.formerColumns).contains(where: { $0.number == number - 1 })
        {
            doubt = "columns of \(old.text) were added and dropped"
        }
    }

    /// Whether the stored rows, and the rest of the log, can still be trusted.
    private mutating func judgeRows(_ alteration: Alteration?) {
        let marks = Array(zip(old.rewriteMarks, table.rewriteMarks))
        if alteration?.mayChangeValues == true || !marks.isEmpty && marks.allSatisfy({ $0.0 != $0.1 }) {
            doubt = "\(old.text) was altered in a way that may have converted values"
        }
        let reusesName = table.columns.contains { column in
            table.formerColumns.contains { $0.name == column.name && $0.number != column.number }
        }
        let isUnexplained = alteration == nil && old.columns.first?.number == nil && !old.isContinued(by: table)
        if old.identity != table.identity {
            reloadReason = "\(old.text) was replaced, or its partitions changed"
        } else if old.capture != nil, old.capture != table.capture {
            reloadReason = "the changes of \(old.text) were not published for a while"
        } else if reusesName || isUnexplained || table.formerColumns.count > MirrorLimits.formerColumnsMax {
            reloadReason = "the log does not tell which columns its rows of \(old.text) have"
        }
    }

    private static let integers: [DataType] = [.smallInt, .integer, .bigInt]

    private static func widensInPlace(_ old: DataType, to new: DataType) -> Bool {
        if case .decimal(let width, let scale) = old, case .decimal(let newWidth, let newScale) = new {
            return newScale >= scale && newWidth - newScale >= width - scale
        }
        guard let rank = integers.firstIndex(of: old), let newRank = integers.firstIndex(of: new) else { return false }
        return newRank > rank
    }

    /// Only the source knows the converted values.
    private static func widens(_ old: DataType, to new: DataType) -> Bool {
        let isInteger = integers.contains(old)
        if case .decimal = old { return new == .numeric }
        if case .decimal = new { return isInteger }
        if new == .numeric || new == .unsignedBigInt { return isInteger }
        return new == .double && old == .real || new == .varchar && old == .varchar
    }

    /// The mirror's new definition, and where each of its columns comes from.
    func reshape(_ stored: TableDefinition) -> (table: TableDefinition, sources: [TableTransaction.ColumnSource]) {
        var (new, sources) = (stored, [TableTransaction.ColumnSource]())
        let mirrored = table.mirroredColumns
        new.columns = []
        for (place, var column) in stored.columns.enumerated() {
            // One that the old description lacks was added for a snapshot that did not finish.
            let name = old.columns.contains { $0.name == column.name } ? successors[column.name] : column.name
            guard let source = mirrored.first(where: { $0.name == name }),
                new.position(ofColumn: source.name, isExact: true) == nil
            else { continue }
            let type = source.storedType
            sources.append(
                column.type == type
                    ? .column(place) : .computed { (row) throws(LeibrixError) in row[place].widened(to: type) })
            (column.name, column.type, column.modifier) = (source.name, type, source.modifier)
            new.columns.append(column)
        }
        let dropped = Set(stored.columns.map(\.attributeNumber)).subtracting(new.columns.map(\.attributeNumber))
        new.indexes.removeAll { !dropped.isDisjoint(with: ($0.columns ?? []) + $0.included) }
        for column in mirrored where new.position(ofColumn: column.name, isExact: true) == nil {
            new.append(column, isKey: false)
            sources.append(.value(.null))
        }
        return (new, sources)
    }
}

extension Value {
    /// A decimal at the scale of a wider type. Other values are the same in a wider type.
    package func widened(to type: DataType) -> Value {
        guard case .decimal(let digits, _, let scale) = self, case .decimal(let width, let newScale) = type,
            newScale > scale
        else { return self }
        return .decimal((scale..<newScale).reduce(digits) { digits, _ in digits * 10 }, width: width, scale: newScale)
    }
}
