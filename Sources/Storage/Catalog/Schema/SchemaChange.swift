// Schema evolution. A dataset's columns may grow at any place and widen; whatever would change or take away an answer
// that clients get today is refused and asks for a new dataset.
internal import Columnar

/// How a source's columns differ from those a dataset serves.
public enum SchemaChange: Sendable, Hashable {
    case none
    /// The columns to serve from now on. `widened` names columns whose old epochs hold a narrower type.
    case compatible(columns: [ColumnDefinition], added: [String], widened: [String])
    case incompatible(reason: String)

    /// Compares by name, without regard to case. Columns that the dataset has keep their order; new ones follow.
    public static func between(dataset old: [ColumnDefinition], source new: [ColumnDefinition]) -> SchemaChange {
        if old == new { return .none }
        var byName: [String: ColumnDefinition] = [:]
        for column in new { byName[column.foldedName] = column }
        var columns: [ColumnDefinition] = []
        var widened: [String] = []
        for column in old {
            guard let found = byName.removeValue(forKey: column.foldedName) else {
                return .incompatible(reason: "column \"\(column.name)\" is gone from the source")
            }
            // char(n) pads its values, and ignores trailing blanks.
            if column.declared != found.declared, [column.declared?.oid, found.declared?.oid].contains(1042) {
                return .incompatible(reason: "column \"\(column.name)\" changed from or to char(n)")
            }
            if found.type == column.type || canHold(found.type, in: column.type) {
                columns.append(column)
            } else if canHold(column.type, in: found.type, mayGrow: true) {
                columns.append(ColumnDefinition(column.name, found.type))
                widened.append(column.name)
            } else {
                return .incompatible(reason: "column \"\(column.name)\" changed from \(column.type) to \(found.type)")
            }
        }
        let added = new.filter { byName[$0.foldedName] != nil }
        if added.isEmpty && widened.isEmpty { return .none }
        return .compatible(columns: columns + added, added: added.map(\.name), widened: widened)
    }

    /// The first column that has another type at the source, although the one that is served still holds its values.
    package static func retyped(dataset old: [ColumnDefinition], source new: [ColumnDefinition]) -> String? {
        zip(old, new).first { $0.name == $1.name && $0 != $1 && between(dataset: [$0], source: [$1]) == .none }?.0.name
    }

    /// Whether every value of `narrow` is a value of `wide`, spelled the same. With `mayGrow`, a structure of `wide` may have
    /// fields more, in any order.
    static func canHold(_ narrow: DataType, in wide: DataType, mayGrow: Bool = false) -> Bool {
        func holds(_ old: DataType, _ new: DataType) -> Bool { old == new || canHold(old, in: new, mayGrow: mayGrow) }
        switch (narrow, wide) {
        case (.decimal(let width, let scale), .decimal(let wider, let sameScale)):
            return scale == sameScale && wider >= width
        // As a double, 0.1 is spelled with more digits. That is right only where the source has made it one.
        case (.real, .double): return mayGrow
        case (.structure(let old), .structure(let new)) where mayGrow:
            return old.allSatisfy { field in new.contains { $0.name == field.name && holds(field.type, $0.type) } }
        case (.structure(let old), .structure(let new)):
            return old.count == new.count && zip(old, new).allSatisfy { $0.name == $1.name && holds($0.type, $1.type) }
        case (.list(let old), .list(let new)): return holds(old, new)
        case (.map(let oldKey, let oldValue), .map(let newKey, let newValue)): return holds(oldKey, newKey) && holds(oldValue, newValue)
        default: break
        }
        let signed: [DataType] = [.tinyInt, .smallInt, .integer, .bigInt, .hugeInt]
        let unsigned: [DataType] = [.unsignedTinyInt, .unsignedSmallInt, .unsignedInteger, .unsignedBigInt, .unsignedHugeInt]
        for family in [signed, unsigned] {
            if let from = family.firstIndex(of: narrow), let to = family.firstIndex(of: wide) { return from <= to }
        }
        return false
    }
}
