// The engine has a SQL function as a macro, whose text must follow the columns that the function is bound to.
internal import Base
package import Catalog
package import ColumnBinding
internal import DuckDBKit
package import Platform
internal import Synchronization
internal import TableEngine

package final class MacroState: Sendable {
    fileprivate struct Basis {
        var catalogVersion: UInt64?
        var datasets: [RelationColumns] = []
        /// The macros of the functions that read datasets or mirrors.
        var macros: [TableID: String] = [:]
    }

    fileprivate let database: Database
    /// The sum of the versions from which `basis` was made.
    fileprivate let version = Atomic<UInt64>(.max)
    fileprivate let basis = Lock<Basis>(Basis())

    /// Names, in lower case, that CREATE FUNCTION has made known to the engine, of functions that are gone, too.
    package let names: Lock<Set<String>>

    /// Makes the macros of the stored functions.
    init(_ functions: [FunctionDefinition], _ database: Database, _ connection: Connection) throws(LeibrixError) {
        var names: Set<String> = []
        for (name, overloads) in Dictionary(grouping: functions, by: { $0.name.lowercased() }) {
            for macro in FunctionMacros(name, overloads).statements(replacing: &names) {
                try connection.makeDialectMacro(macro)
            }
        }
        self.database = database
        self.names = Lock(names)
    }
}

extension SQLServer {
    package func boundDefinitions(_ catalog: TableCatalog) -> BoundDefinitions {
        BoundDefinitions(datasets?.directory ?? .empty, catalog)
    }

    /// Before a statement is planned. It blocks briefly after a change. Being late does no harm, since a macro names
    /// its columns, and no name that it uses passes to another column.
    func renewBoundFunctions() throws(LeibrixError) {
        guard let tables else { return }
        let catalogVersion: UInt64 = tables.catalogVersion
        let version: UInt64 = (datasets?.directoryVersion ?? 0) &+ catalogVersion
        guard macros.version.load(ordering: .acquiring) != version else { return }
        try macros.basis.withLock { (basis) throws(LeibrixError) in
            let catalog: TableCatalog = tables.catalog
            let inlined: [FunctionDefinition] = catalog.functions.filter { !$0.runsStatements }
            let directory: DatasetDirectory = inlined.isEmpty ? .empty : datasets?.directory ?? .empty
            let columns: [RelationColumns] = directory.all.map { RelationColumns($0) }
            if basis.catalogVersion != catalogVersion || basis.datasets != columns {
                let (bound, earlier) = (BoundDefinitions(directory, catalog), basis.macros)
                var macros: [TableID: String] = [:]
                for function in catalog.functions where !function.runsStatements || earlier[function.id] != nil {
                    let current: FunctionDefinition = bound.current(function)
                    if current.macro != function.macro { macros[function.id] = current.macro }
                    guard macros[function.id] != earlier[function.id] else { continue }
                    try self.macros.database.connect().makeDialectMacro(current.bodyMacro)
                }
                basis = MacroState.Basis(catalogVersion: catalogVersion, datasets: columns, macros: macros)
            }
            self.macros.version.store(version, ordering: .releasing)
        }
    }
}

extension StatementContext {
    package var boundDefinitions: BoundDefinitions { BoundDefinitions(datasetDirectory, tableCatalog) }
}
