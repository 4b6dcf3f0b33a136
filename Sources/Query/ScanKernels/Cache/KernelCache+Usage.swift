internal import Platform

extension KernelCache {
    /// The memory of one kind of derived data.
    package struct Usage: Sendable {
        package enum Kind: Sendable { case ids, index, bounds, values, selections, conditions }

        package let kind: Kind
        /// It is empty for an expression, for selections and for conditions.
        package let column: String
        package let bytes: Int
        /// It is nil where uses are not counted.
        package let hits: Int?
    }

    /// The bytes add up to `bytes`.
    package var usage: [Usage] {
        state.withLock { state in
            var all: [Usage] = [
                Usage(kind: .selections, column: "", bytes: state.selections.bytes, hits: state.selections.hits),
                Usage(kind: .conditions, column: "", bytes: state.conditions.bytes, hits: state.conditions.hits),
            ]
            for own in state.columns.values {
                all.append(Usage(kind: .ids, column: own.name, bytes: own.bytes(of: .ids), hits: own.idsHits))
                all.append(Usage(kind: .index, column: own.name, bytes: own.index.bytes, hits: own.indexHits))
                all.append(Usage(kind: .bounds, column: own.name, bytes: own.bounds.bytes, hits: nil))
                all.append(
                    Usage(kind: .values, column: own.name, bytes: own.values.bytes, hits: max(own.values.runs - 1, 0)))
            }
            return all.filter { $0.bytes > 0 }
        }
    }
}
