// A statement that calls functions is run again when they have answered. Their statements move the transaction on; it must still see what it saw first.
package import Base
internal import Catalog

extension TableTransaction {
    /// What a statement saw. Until its end nothing of that is collected. Snapshots end in the opposite order of their making.
    package struct StatementSnapshot {
        fileprivate let transaction: TableTransaction

        /// While it is set the engine's scans read as the statement did.
        package var isScanned: Bool {
            get { transaction.statementSnapshots.last?.isScanned == true }
            nonmutating set {
                transaction.statementSnapshots[transaction.statementSnapshots.count - 1].isScanned = newValue
            }
        }

        package func end() { transaction.noteCalls(since: transaction.statementSnapshots.removeLast().view.command) }
    }

    /// The number of the running statement.
    package var command: UInt64 { view.command }

    /// What statement `command` writes from now on is told from what the functions and triggers that it has called wrote.
    package func noteCalls(since command: UInt64) {
        guard number != nil, view.command > command else { return }
        view.command += 1
        calledCommands = command + 1..<view.command
    }

    package func keepStatementSnapshot() -> StatementSnapshot {
        statementSnapshots.append((scannedView, scannedVersion, false))
        return StatementSnapshot(transaction: self)
    }

    /// The running statement's view, for a query that starts later. Nothing that it sees is collected while it exists.
    package final class KeptView {
        private let transaction: TableTransaction
        private let view: ReadView
        private let version: CatalogVersion

        package init(_ transaction: TableTransaction) {
            (self.transaction, view, version) = (transaction, transaction.scannedView, transaction.scannedVersion)
            // Below all statement snapshots, where it only holds the snapshot back.
            transaction.statementSnapshots.insert((view, version, false), at: 0)
        }

        deinit { transaction.statementSnapshots.removeFirst() }

        /// Scans that start in `body` read with this view.
        package func scanning<T>(_ body: () async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
            transaction.statementSnapshots.append((view, version, true))
            defer { transaction.statementSnapshots.removeLast() }
            return try await body()
        }

        /// Lookups in `body` read with this view. Returns nil if definitions have changed since, for a newer index
        /// lacks old versions of rows.
        package func lookingUp<T>(_ body: () throws(LeibrixError) -> T?) throws(LeibrixError) -> T? {
            guard transaction.version === version else { return nil }
            let current: ReadView = exchange(&transaction.view, with: view)
            defer { transaction.view = current }
            return try body()
        }
    }

    /// Scans in `body` read what their own statements see, whatever view those around them keep to.
    package func scanningCurrent<T>(_ body: () async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        guard statementSnapshots.last?.isScanned == true else { return try await body() }
        statementSnapshots.append((view, version, false))
        defer { statementSnapshots.removeLast() }
        return try await body()
    }

    var scannedView: ReadView { statementSnapshots.last.flatMap { $0.isScanned ? $0.view : nil } ?? view }

    var scannedVersion: CatalogVersion {
        statementSnapshots.last.flatMap { $0.isScanned ? $0.version : nil } ?? version
    }

    /// Whether another transaction has rewritten a table since the view that is scanned. All rows of its new store are
    /// too young for that view, so it would read as empty.
    func wasRewrittenBehindScan(_ table: TableID) -> Bool { scannedVersion.stores[table] !== version.stores[table] }

    /// The statement found a row that a function or trigger of it has changed since: neither change may get lost.
    static var changedByCall: LeibrixError {
        LeibrixError(
            .constraint, "tuple to be changed was already modified by an operation triggered by the current command",
            hint: "Let either the statement or its function or trigger change the row.", sqlState: "27000")
    }
}
