// What IMPORT DATASETS and IMPORT MIRRORS exchange with the importer of a source's views and functions.

/// A table or view of a database.
package struct ListedTable: Sendable {
    package enum Kind: String, Sendable { case table, partition, view, materializedView, extensionView, other }

    /// Schema and name.
    package let path: [String]
    package let kind: Kind

    package init(path: [String], kind: Kind) { (self.path, self.kind) = (path, kind) }

    /// Whether IMPORT MIRRORS takes it without being given its name.
    package var isImplied: Bool { kind == .table }
    /// Whether it does so with `keep_definitions`, as a view.
    package var isView: Bool { kind == .view || kind == .materializedView }
}

/// What stands for the source's tables in an imported view or function.
package enum ImportBase: String, Sendable { case mirrors, mirrorsOrDatasets, datasets }

package struct DefinitionRequest: Sendable {
    package let catalog: String
    package let owner: String
    package let base: ImportBase
    /// The names that they get here, by their paths at the source.
    package var views: [[String]: DatasetName] = [:]
    /// The schema whose functions are wanted, or empty for all. With nil only those come that a view calls.
    package var functionNamespace: [String]?

    package init(catalog: String, owner: String, base: ImportBase) {
        (self.catalog, self.owner, self.base) = (catalog, owner, base)
    }
}

package struct DefinitionReport: Sendable {
    package enum Outcome: Sendable {
        /// `caveat` says how it can differ from the source's.
        case imported(DatasetName, isNew: Bool, caveat: String?)
        /// `missing` are the relations that it reads and that are not here. `copyRefusal` says why a dataset cannot
        /// stand in for it. With `followsClock`, one that is read again at each refresh can do so nevertheless.
        case leftOut(String, missing: [[String]] = [], copyRefusal: String? = nil, followsClock: Bool = false)
    }

    /// By their paths at the source. A function's overloads are one entry.
    package var views: [[String]: Outcome] = [:]
    package var functions: [[String]: Outcome] = [:]

    package init() {}
}

extension TableCatalog {
    /// Whether an imported function has the name of a built-in one, whose calls it must not take over.
    package func isImportedOverBuiltIn(_ function: FunctionDefinition) -> Bool {
        function.mirror != nil && function.isNamesake
            && !functions.contains { !$0.isNamesake && $0.name.lowercased() == function.name.lowercased() }
    }
}

extension DatasetSpec {
    /// Schema and name of its table in a PostgreSQL source.
    package var postgresPath: [String] { Array(([TableCatalog.publicSchema] + source.dropFirst()).suffix(2)) }
}
