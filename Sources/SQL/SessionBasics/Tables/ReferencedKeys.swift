package import Base
package import Catalog
package import Columnar
package import TableEngine

extension TableTransaction {
    /// Every value must be a key of the referenced table; its row is kept from going until this transaction ends.
    package func requireReferenced(
        _ values: some Sequence<[Value]>, _ key: ForeignKey, _ table: TableDefinition
    ) throws(LeibrixError) -> WriteOutcome {
        guard let parent = self.catalog.table(key.referencedTable),
            let index = parent.index(over: key.referencedColumns)
        else {
            throw LeibrixError(.internal, "foreign key \(key.name) references no key")
        }
        let handle: IndexHandle = try self.index(index.id, of: parent.id)
        for value in values {
            let ordered: [Value] = parent.ordered(value, of: key.referencedColumns, by: index)
            guard !value.contains(.null), let lookup = try handle.index.key(ordered),
                let row = self.lookup(handle, lookup)
            else {
                throw .missingReference(key, table, to: parent, values: value)
            }
            let outcome: WriteOutcome = try self.lock(parent.id, row, .keyShare)
            if outcome != .done { return outcome }
        }
        return .done
    }
}

extension TableDefinition {
    /// The unique index over exactly these columns, in any order.
    package func index(over numbers: [Int16]) -> IndexDefinition? {
        indexes.first { $0.isWholeKey && $0.columns.map(Set.init) == Set(numbers) }
    }

    /// Values given in the order of `numbers`, in the order of an index's columns.
    package func ordered(_ values: [Value], of numbers: [Int16], by index: IndexDefinition) -> [Value] {
        (index.columns ?? []).map { number in numbers.firstIndex(of: number).map { values[$0] } ?? .null }
    }
}
