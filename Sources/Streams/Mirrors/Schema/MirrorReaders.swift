package import Base
package import Catalog

/// A mirror's definition is about to change.
package struct MirrorChange: Sendable {
    package let old: TableDefinition
    package let new: TableDefinition
    /// With the new definition, and the views as they will be.
    package let catalog: TableCatalog
    /// Whether the same commit replaces the rows.
    package var replacesRows = false

    /// Whether every column keeps its place and type, so that a reader of rows sees at most more of them.
    package var keepsLayout: Bool {
        new.storedTypes.starts(with: old.storedTypes)
            && new.columns.map(\.attributeNumber).starts(with: old.columns.map(\.attributeNumber))
    }
}

/// What reads mirrors from outside the table engine: streams, materialized views, sinks and datasets' policies.
package protocol MirrorReaders: Sendable {
    /// Those that read a table directly. `name` is for messages.
    func queries(reading table: TableDefinition) -> [(name: String, query: String, searchPath: [String])]
    /// Names a dataset's policy that may use a column.
    func policy(using column: String, of table: TableDefinition) -> String?
    /// Why one of them cannot follow a change, as a clause that names it.
    func obstacle(to change: MirrorChange) -> LeibrixError?
    /// Throws `streamRejected` while one that has to start again is paused, failing, or being created.
    func requireReady(for change: MirrorChange) throws(LeibrixError)
    /// Before the commit: durably stops those that have to start again. Returns the names that `resume` must be given.
    /// Throws `streamRejected` where a sink has rows left to write.
    func suspend(for change: MirrorChange) throws(LeibrixError) -> [String]
    /// Starts these again, and all that a crash has left suspended. No mirror may change before it has returned.
    func resume(_ names: [String], check: CancellationCheck) throws(LeibrixError)
}
