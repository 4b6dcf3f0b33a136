/// The columns of a relation that a grant covers.
package enum ColumnSet: Sendable, Hashable {
    case all
    /// By folded name.
    case only(Set<String>)

    package static let nothing: ColumnSet = .only([])

    /// The empty name asks for any column, as count(*) does.
    package func allows(_ column: String) -> Bool {
        guard case .only(let names) = self else { return true }
        return column.isEmpty ? !names.isEmpty : names.contains(ColumnDefinition.folded(column))
    }

    /// nil for all.
    package var names: [String]? { if case .only(let names) = self { names.sorted() } else { nil } }

    func union(_ other: ColumnSet) -> ColumnSet {
        guard case .only(let own) = self, case .only(let others) = other else { return .all }
        return .only(own.union(others))
    }
}
