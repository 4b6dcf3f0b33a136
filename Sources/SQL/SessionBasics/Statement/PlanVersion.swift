/// What plans over tables depend on: the committed definitions, and those of the transaction that made the plan.
package struct PlanVersion: Sendable, Hashable {
    package var catalog: UInt64
    /// Of a transaction that has changed definitions itself; 0 otherwise.
    package var transaction: UInt64

    package init(catalog: UInt64, transaction: UInt64) {
        (self.catalog, self.transaction) = (catalog, transaction)
    }
}

/// What the names in a statement depend on.
package struct PlanBasis: Sendable, Equatable {
    package var version: PlanVersion
    /// A hash of the schemas in search_path, and of the user's row policies.
    var path: Int

    package init(version: PlanVersion, names: [String]) {
        self.version = version
        // A String's own hash is the same for Unicode-equivalent texts.
        path = names.map { Array($0.utf8) }.hashValue
    }
}
