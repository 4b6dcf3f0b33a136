internal import Base
internal import Catalog
package import Columnar
internal import PostgresInput
internal import TableEngine

/// How a mirror gets from one description of its source to the next: in place, in place with a verification
/// afterwards, or by a new snapshot.
struct Migration {
    private let old: SourceTable
    /// The new description, with the mirror's choice of columns and its history.
    private(set) var table: SourceTable
    /// The new name of each mirrored column that is kept.
    private var successors: [String: String] = [:]
    /// What happened to the mirrored columns that were dropped, renamed or retyped, by their old names.
    private(set) var changes: [String: String] = [:]
    var renamedColumns: [String] { successors.filter { $0.key != $0.value }.map(\.key) }
    /// The new names of those whose values mean something else now.
    private var replaced: Set<String> = []
    private(set) var reloadReason: String?
    private(set) var doubt: String?
    /// They may have brought rows that the log does not have.
    private(set) var newPartitions: [String] = []
    /// The names that a new column has taken from a dropped one.
    private var namesakes: Set<String> = []

    /// Throws `incompatibleSchema` where not even a new snapshot helps.
    init(from old: SourceTable, to current: SourceTable, _ alteration: Alteration?) throws(LeibrixError) {
        (self.old, table) = (old, current)
        (table.hasColumnList, table.formerColumns) = (old.hasColumnList, old.formerColumns)
        table.setOrderedEnums(old.hasOrderedEnums)
        let places = matchColumns(alteration)
        for (column, place) in zip(old.columns, places) { try carry(column, to: place) }
        for place in table.columns.indices where !places.contains(place) { add(place) }
        if let missing = table.columns.first(where: { !$0.isMirrored && table.key.contains($0.name) }) {
            throw Self.incompatible("the key of \(old.text) changed, and the column list lacks \"\(missing.name)\"")
        }
        if old.key.map({ successors[$0] }) != table.key.map(Optional.some) {
            reloadReason = "the key of \(old.text) changed"
        }
        try table.requireMirrorable()
        judgeRows(alteration)
    }

    /// The name that a mirror's column has from now on; nil if it has gone.
    func successor(of name: String) -> String? {
        guard old.columns.contains(where: { $0.name == name }) else { return name }
        return namesakes.contains(name) ? nil : successors[name]
    }

    static func incompatible(_ reason: String) -> LeibrixError {
        .mendable(reason, hint: "Drop the mirror and create it again.")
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
            replaced.insert(column.name)
            namesakes.insert(column.name)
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
            changes[column.name] = "\(subject) was dropped"
            return
        }
        (table.columns[place].isMirrored, table.columns[place].isAdded) = (column.isMirrored, column.isAdded)
        guard column.isMirrored else { return }
        let new = table.columns[place]
        successors[column.name] = new.name
        if !column.invariants.isSubset(of: new.invariants) { reloadReason = "the type of \(subject) was altered" }
        if new.name != column.name { changes[column.name] = "\(subject) was renamed" }
        if new.labels != column.labels { changes[column.name] = "\(subject) has other labels" }
        if (new.labels == nil) != (column.labels == nil) {
            (changes[column.name], reloadReason) = ("\(subject) changed its type", "\(subject) changed its type")
        }
        if new.type == column.type, new.paddedLength == column.paddedLength { return }
        changes[column.name] = "\(subject) changed its type"
        if column.type.widensInPlace(to: new.type) { return }
        if !column.type.widens(to: new.type) { replaced.insert(new.name) }
        reloadReason = "\(subject) changed its type"
    }

    /// For the stored rows, until they are loaded again: they may have texts that are no labels at the source.
    var keepingStoredLabels: Migration {
        var migration = self
        for column in old.columns {
            guard let place = table.columns.firstIndex(where: { $0.name == successors[column.name] }),
                let labels = table.columns[place].labels
            else { continue }
            let kept = Set(labels)
            migration.table.columns[place].labels = column.labels.map { labels + $0.filter { !kept.contains($0) } }
        }
        return migration
    }

    private mutating func add(_ place: Int) {
        let column = table.columns[place]
        (table.columns[place].isMirrored, table.columns[place].isAdded) = (!old.hasColumnList, true)
        if old.hasColumnList { return }
        // A column that stops being generated has values, and so may one that came with a rewrite of the table.
        let wasGenerated = column.number.flatMap { old.generatedColumns?[$0] } != nil
        let isRewritten = old.rewriteMarks.first.map { $0 != table.rewriteMarks.first } ?? false
        let isRetyped = table.formerColumns.contains { former in
            table.columns.contains { $0.number == former.number && $0.declared != former.declared }
        }
        if !column.startsNull || wasGenerated || isRewritten && !isRetyped {
            reloadReason = "column \"\(column.name)\" was added to \(old.text) with values"
        }
        guard let number = column.number else { return }
        if old.generatedColumns == nil { doubt = "column \"\(column.name)\" of \(old.text) may have been generated" }
        // A skipped number was a column in between, perhaps of the same name.
        if !(table.columns + table.formerColumns).contains(where: { $0.number == number - 1 }) {
            doubt = "columns of \(old.text) were added and dropped"
        }
    }

    /// Whether the stored rows, and the rest of the log, can still be trusted.
    private mutating func judgeRows(_ alteration: Alteration?) {
        newPartitions = old.partitions(addedIn: table) ?? []
        if alteration?.mayChangeValues == true || newPartitions.isEmpty && old.mayHaveOtherRows(than: table) {
            doubt = "\(old.text) was altered or created again, which may have changed rows"
        }
        // Earlier releases did not know of them.
        if table.hasComputedColumns, !old.hasComputedColumns, !old.cascades.isEmpty {
            doubt = "a cascade may have outdated the computed columns of \(old.text)"
        }
        let reusesName = table.columns.contains { column in
            table.formerColumns.contains { $0.name == column.name && $0.number != column.number }
        }
        let isUnexplained = alteration == nil && old.columns.first?.number == nil && !old.isContinued(by: table)
        if old.identity != table.identity, newPartitions.isEmpty {
            reloadReason = "\(old.text) was replaced, or its partitions changed"
        } else if old.capture != nil, old.capture != table.capture {
            reloadReason = "the changes of \(old.text) were not published for a while"
        } else if reusesName || isUnexplained || table.formerColumns.count > MirrorLimits.formerColumnsMax {
            reloadReason = "the log does not tell which columns its rows of \(old.text) have"
        }
    }

    /// The mirror's new definition, and where each of its columns comes from. Without `addsKey` a key that has changed
    /// is left out, since the stored rows need not fit it.
    func reshape(_ stored: TableDefinition, addsKey: Bool, _ engine: TableEngine) -> Reshaping {
        var (new, sources) = (stored, [TableTransaction.ColumnSource]())
        let mirrored = table.mirroredColumns
        var numbers: [Int16: Int16] = [:]
        new.columns = []
        for (place, var column) in stored.columns.enumerated() {
            // One that the old description lacks was added for a snapshot that did not finish.
            let name = old.columns.contains { $0.name == column.name } ? successors[column.name] : column.name
            guard let source = mirrored.first(where: { $0.name == name }),
                new.position(ofColumn: source.name, isExact: true) == nil
            else { continue }
            let (type, subject) = (source.storedType, "column \"\(column.name)\" of \(old.text)")
            sources.append(
                column.type == type
                    ? .column(place)
                    : .computed { (row) throws(LeibrixError) in try row[place].converted(to: type, of: subject) })
            // Policies name a column by its number, so they fail instead of judging other values.
            if replaced.contains(source.name) {
                column.attributeNumber = new.nextAttributeNumber
                new.nextAttributeNumber += 1
            }
            let isIndexable = if case .list = type { false } else { true }
            if isIndexable { numbers[stored.columns[place].attributeNumber] = column.attributeNumber }
            (column.name, column.type, column.modifier) = (source.name, type, source.modifier)
            new.columns.append(column)
        }
        for column in mirrored where new.position(ofColumn: column.name, isExact: true) == nil {
            new.append(column)
            sources.append(.value(.null))
        }
        if let key = new.primaryKey, key.columns != new.attributeNumbers(table.key) {
            new.keys = []
            new.indexes.removeAll { $0.id == key.index }
            for place in new.columns.indices { new.columns[place].isNotNull = false }
        }
        new.indexes = new.indexes.compactMap { $0.renumbered(numbers) }
        if table.keepsDefinitions { new.setUserTypes(of: mirrored, in: engine.catalog) }
        if addsKey { new.addIndexes(of: table, engine) }
        return Reshaping(old: stored, new: new, sources: sources)
    }
}

struct Reshaping {
    let old: TableDefinition
    let new: TableDefinition
    let sources: [TableTransaction.ColumnSource]

    /// Whether the stored rows stay as they are.
    var keepsRows: Bool {
        new.storedTypes == old.storedTypes && new.columns.map(\.attributeNumber) == old.columns.map(\.attributeNumber)
    }
}

extension IndexDefinition {
    /// nil where one of its keys has no number any more.
    fileprivate func renumbered(_ numbers: [Int16: Int16]) -> IndexDefinition? {
        var index = self
        for (place, key) in keys.enumerated() {
            guard case .column(let old) = key.part, let new = numbers[old] else { return nil }
            index.keys[place].part = .column(new)
        }
        index.included = included.compactMap { numbers[$0] }
        return index
    }
}

extension DataType {
    private static let integers: [DataType] = [.smallInt, .integer, .bigInt]

    func isNarrowerInteger(than other: DataType) -> Bool {
        guard let rank = Self.integers.firstIndex(of: self), let otherRank = Self.integers.firstIndex(of: other) else {
            return false
        }
        return otherRank > rank
    }

    func widensInPlace(to new: DataType) -> Bool {
        if case .decimal(let width, let scale) = self, case .decimal(let newWidth, let newScale) = new {
            return newScale >= scale && newWidth - newScale >= width - scale
        }
        return isNarrowerInteger(than: new)
    }

    /// Whether the values stay the same numbers or texts, although only the source may know their new form.
    func widens(to new: DataType) -> Bool {
        if widensInPlace(to: new) { return true }
        let isInteger = Self.integers.contains(self)
        if case .decimal = self { return new == .numeric }
        if case .decimal = new { return isInteger }
        if new == .numeric || new == .unsignedBigInt { return isInteger }
        return new == .double && self == .real || new == .varchar && self == .varchar
    }
}

extension Value {
    /// For a row that is kept when its column gets another type. Throws `incompatibleSchema`.
    fileprivate func converted(to type: DataType, of subject: String) throws(LeibrixError) -> Value {
        switch (self, type) {
        case (.null, _), (_, .enumeration), (.integer, .bigInt): return self
        default: break
        }
        let (input, text) = (ValueInput(zone: .utc), shownText)
        // A number's trailing zeros, as in 7.00, fit any type of numbers.
        let isFraction = text.contains(".") && Double(text) != nil
        let digits = isFraction ? String(text.reversed().drop { $0 == "0" }.drop { $0 == "." }.reversed()) : text
        for candidate in [text, digits] {
            guard let value = (try? input.value(candidate, type))?.widened(to: type) else { continue }
            if case .decimal(_, _, let scale) = value, case .decimal(_, let wanted) = type, scale != wanted { continue }
            return value
        }
        throw LeibrixError(
            .incompatibleSchema, "\(subject) changed its type, and its sinks need the old rows in the new type",
            hint: "Create the mirror's sinks again with replace_rows = true, then REFRESH MIRROR.")
    }

    /// A decimal at the scale of a wider type. Other values are the same in a wider type.
    package func widened(to type: DataType) -> Value {
        guard case .decimal(let digits, _, let scale) = self, case .decimal(let width, let newScale) = type,
            newScale > scale
        else { return self }
        return .decimal((scale..<newScale).reduce(digits) { digits, _ in digits * 10 }, width: width, scale: newScale)
    }
}
