// UPDATE and DELETE of the one row that has a key.
package import Base
package import Catalog
package import Columnar

/// A unique index, and the values to look up; nil where no row can have them.
package struct WrittenKey: Sendable {
    package var index: TableID
    package var values: [Value]?
    package var returned: [(label: String, place: Int)]
}

package struct WrittenUpdate: Sendable {
    package var key: WrittenKey
    /// By ascending places in the table's columns.
    package var assignments: [(place: Int, value: WrittenValue)]
}

extension Analyzer {
    package func update(_ update: ChangeSyntax) throws(LeibrixError) -> WrittenUpdate? {
        guard let action = update.plainAction else { return nil }
        var assignments: [(place: Int, value: WrittenValue)] = []
        var isKnown = true
        // What is wrong is said whether or not the rest is known.
        let key = try key(action.condition, update.relation, update.returning)
        for target in action.targets {
            guard let place = table.position(ofColumn: target.name), !assignments.contains(where: { $0.place == place }), table.columns[place].identity?.kind != .always
            else { return nil }
            let isDefault = if case .defaultValue = target.value.kind { true } else { false }
            if let value = isDefault ? try defaultValue(table.columns[place]) : try value(target.value, for: table.columns[place]) {
                assignments.append((place, value))
            } else {
                isKnown = false
            }
        }
        guard isKnown, let key, isFree(assignments.map { table.columns[$0.place].attributeNumber }) else { return nil }
        return WrittenUpdate(key: key, assignments: assignments.sorted { $0.place < $1.place })
    }

    package func delete(_ delete: ChangeSyntax) throws(LeibrixError) -> WrittenKey? {
        let key = try key(delete.plainAction?.condition, delete.relation, delete.returning)
        return catalog.foreignKeys(referencing: table.id).isEmpty ? key : nil
    }

    /// Whether no other row has to be asked when these columns change.
    private func isFree(_ numbers: [Int16]) -> Bool {
        table.foreignKeys.allSatisfy { $0.columns.allSatisfy { !numbers.contains($0) } }
            && table.keys.allSatisfy { key in !key.isDeferrable || key.columns.allSatisfy { !numbers.contains($0) } }
            && catalog.foreignKeys(referencing: table.id).allSatisfy { $0.key.referencedColumns.allSatisfy { !numbers.contains($0) } }
    }

    /// `a = 1 AND b = 'x'` over all columns of a unique index and no others.
    private func key(_ condition: ExpressionSyntax?, _ relation: RelationSyntax, _ returning: [TargetSyntax]) throws(LeibrixError) -> WrittenKey? {
        guard let condition else { return nil }
        var wanted: [Int: ComparedValue] = [:]
        var isKnown = true
        for part in condition.conjuncts {
            guard let (place, name, value) = try comparison(part, relation), name == "=", wanted[place] == nil else {
                isKnown = false
                continue
            }
            wanted[place] = value
        }
        guard isKnown, let returned = returned(returning, relation) else { return nil }
        for index in table.indexes where index.isWholeKey && index.keys.count == wanted.count {
            let places = (index.columns ?? []).compactMap { table.position(ofAttribute: $0) }
            let values = places.compactMap { wanted[$0] }
            guard values.count == wanted.count, !table.keys.contains(where: { $0.index == index.id && $0.isDeferrable }) else { continue }
            var found: [Value]? = []
            for value in values { if case .value(let value) = value { found?.append(value) } else { found = nil } }
            return WrittenKey(index: index.id, values: found, returned: returned)
        }
        return nil
    }
}

extension ExpressionSyntax {
    /// What must all be true.
    fileprivate var conjuncts: [ExpressionSyntax] {
        if case .and(let items) = kind { return items.flatMap(\.conjuncts) }
        return [self]
    }
}
