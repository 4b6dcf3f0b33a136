public import Base
internal import Catalog
public import ControlStore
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
    /// The same for a transaction with other changes, and it blocks. `storing` commits those with the given writes.
    func commitShared(_ transaction: TableTransaction, storing: ([ControlWrite]) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    /// After a commit: throws 08007 if a required standby was lost meanwhile.
    func confirmReplicated() throws(LeibrixError)

    /// Datasets whose copy here is older than one that clients may have read. Cheap while there are none.
    var staleDatasets: [String] { get }
    /// Datasets that are READY in the cluster, and of which this worker is loading its first copy.
    var arrivingDatasets: [String] { get }
    /// Waits until the copy has arrived or caught up, calling `check` meanwhile. Throws `notReady` if it cannot.
    func catchUp(_ dataset: String, check: () throws(LeibrixError) -> Void) async throws(LeibrixError)
}
