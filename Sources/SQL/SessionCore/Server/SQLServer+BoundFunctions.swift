// The engine has a SQL function as a macro, whose text must follow the columns that the function is bound to.
internal import Base
package import Catalog
package import ColumnBinding
internal import DuckDBKit
internal import Platform
internal import Synchronization
internal import TableEngine

final class BoundFunctionState: Sendable {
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

    init(_ database: Database) { self.database = database }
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
        guard boundFunctions.version.load(ordering: .acquiring) != version else { return }
        try boundFunctions.basis.withLock { (basis) throws(LeibrixError) in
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
                    try boundFunctions.database.connect().makeDialectMacro(current.bodyMacro)
                }
                basis = BoundFunctionState.Basis(catalogVersion: catalogVersion, datasets: columns, macros: macros)
            }
            boundFunctions.version.store(version, ordering: .releasing)
        }
    }
}

extension StatementContext {
    package var boundDefinitions: BoundDefinitions { BoundDefinitions(datasetDirectory, tableCatalog) }
}
