public import Base
internal import Catalog
internal import DuckDBKit
internal import QueryExecution
public import TableEngine

/// What one database's statements must agree on with the rest of a cluster.
public protocol ClusterCoordinator: Sendable {
    /// Before a statement that defines something.
    func willDefine() async throws(LeibrixError)
    /// Makes this worker the tenant's home if the transaction needs one. Throws if it must not commit here.
    func willCommit(_ transaction: TableTransaction?, needsStandby: Bool) async throws(LeibrixError)
    /// Makes this worker the tenant's home, before a table is created outside the session's transaction.
    func requireHome() async throws(LeibrixError)
    /// Commits definitions that all workers share, or rolls back and throws. False for any other transaction.
    func commitShared(_ transaction: TableTransaction) async throws(LeibrixError) -> Bool
    /// After a commit: throws 08007 if a required standby was lost meanwhile.
    func confirmReplicated() throws(LeibrixError)

    /// Datasets whose copy here is older than one that clients may have read. Cheap while there are none.
    var staleDatasets: [String] { get }
    /// Waits until the copy has caught up, calling `check` meanwhile. Throws `notReady` if it cannot.
    func catchUp(_ dataset: String, check: () throws(LeibrixError) -> Void) async throws(LeibrixError)
}

extension StatementContext {
    /// Keeps answers from going back in time when a client comes from a worker with newer data.
    func awaitCurrentDatasets(_ plan: EnginePlan, _ cluster: any ClusterCoordinator) async throws(LeibrixError) {
        for dataset in cluster.staleDatasets where mayRead(Describer.lastName(dataset).lowercased(), plan) {
            try await tracked { (control) async throws(LeibrixError) in
                try await cluster.catchUp(dataset) { () throws(LeibrixError) in try control.check() }
            }
        }
    }

    /// Errs towards true for views and functions.
    private func mayRead(_ dataset: String, _ plan: EnginePlan) -> Bool {
        let (catalog, named) = (tableCatalog, plan.description.named)
        let relations = plan.description.relations.map(Describer.lastName) + named.relations.map(\.name)
        let names = Set(relations.map { $0.lowercased() })
        if names.contains(dataset) || !named.functions.isEmpty { return true }
        var views = catalog.views.filter { names.contains($0.name.lowercased()) }
        var visited: Set<TableID> = []
        while let view = views.popLast() {
            if view.sql.lowercased().contains(dataset) { return true }
            views += view.reads.filter { visited.insert($0).inserted }.compactMap(catalog.view)
        }
        return false
    }
}
