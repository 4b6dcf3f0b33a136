/// An object that a row policy's condition names, as it was when the condition was stored.
package struct PolicyDependency: Sendable, Hashable {
    package enum Kind: String, Sendable {
        /// A table or a view.
        case relation
        case function, type
        /// These two have no id, and are known by name.
        case dataset, stream
    }

    package struct Column: Sendable, Hashable {
        package var name: String
        /// A table's attribute number or a view's position; 0 in datasets and streams.
        package var number: Int16

        package init(name: String, number: Int16) { (self.name, self.number) = (name, number) }
    }

    package var kind: Kind
    /// As the condition spells them.
    package var schema: String
    package var name: String
    /// A relation has none if it was already missing when an earlier release's policy was migrated.
    package var id: TableID?
    /// Those that the condition may read. nil where they are not known.
    package var columns: [Column]?

    package init(_ kind: Kind, schema: String, name: String, id: TableID? = nil, columns: [Column]? = nil) {
        (self.kind, self.schema, self.name, self.id, self.columns) = (kind, schema, name, id, columns)
    }
}
