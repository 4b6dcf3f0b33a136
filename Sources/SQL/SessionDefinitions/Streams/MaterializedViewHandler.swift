// A transaction's part in materialized views that streams keep: what it drops and refreshes, and its commit.
package import Base
internal import Catalog
internal import Platform
internal import SQLSyntax
package import SessionCore
package import StreamHost
internal import TableEngine

package struct MaterializedViewHandler: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    package var isInTransaction: Bool { context.transaction.isBlock || context.tables?.hasDefined == true }

    /// Off the event loop: the host may be busy.
    private func maintaining<T: Sendable>(
        _ body: @escaping @Sendable (ViewMaintenance, TableCatalog) throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let (host, catalog) = (try context.requireStreams(), context.tableCatalog)
        return try await host.pool.run { () throws(LeibrixError) in try body(ViewMaintenance(host), catalog) }
    }

    func prepareCommit() async throws(LeibrixError) -> ViewCommit? {
        try StreamDependents(context).checkCommit()
        let growth: EnumGrowth = try TypeReaders(context).checkedGrowth()
        let changes = context.work.views
        context.work.views = ViewChanges()
        guard let host = context.server.streams, !changes.isEmpty || !ViewMaintenance(host).objects.isEmpty else {
            return nil
        }
        let base = context.tables?.committedCatalog
        let (parked, changesEvents) = try await maintaining { (views, catalog) throws(LeibrixError) in
            let changesEvents: Bool = try views.callersOfChangedFunctions(changes, catalog).hasOthers
            if changesEvents { try views.checkpointEvents() }
            return (try views.prepare(changes, catalog, base: base), changesEvents)
        }
        return ViewCommit(context, host, changes, parked: parked, changesEvents: changesEvents, growth: growth)
    }

    /// Makes the transaction's statements see its changes.
    func show(_ changes: ViewChanges) throws(LeibrixError) {
        context.work.views = changes
        try context.showOwnRelations()
    }

    /// Streams see commits only, so a transaction that has written computes the view from here on.
    package func showOwnWrites(in view: StreamObject) async throws(LeibrixError) -> [LeibrixError] {
        guard context.tables?.hasWritten == true else { return [] }
        var changes = context.work.views
        changes.recomputed[view.name] = try await maintaining { (views, catalog) throws(LeibrixError) in
            views.query(computing: view, in: catalog)
        }
        guard changes.recomputed[view.name] != nil else {
            let message = "materialized view \"\(view.name)\" shows this transaction's changes after its commit"
            return [
                LeibrixError(.streamNotSupported, message, detail: "Only a stream can compute it.", sqlState: "00000")
            ]
        }
        try show(changes)
        return []
    }

    /// Drops an object of the host with the views that read it. With `isDeferred` it goes when the transaction commits.
    package func drop(_ object: StreamObject, cascade: Bool, isDeferred: Bool) async throws(LeibrixError) {
        let host = try context.requireStreams()
        let (readers, views) = try await maintaining { (views, catalog) throws(LeibrixError) in
            views.dependents(of: object, in: catalog)
        }
        try PolicyGuard(context).refuse(dropOfStreams: ([object] + readers).map(\.name))
        if !cascade { try views.map { Dependent($0) }.refuse(dropOf: object.title) }
        try await context.run(views.map { Dependent($0).drop })
        guard isDeferred else {
            try await host.pool.run { () throws(LeibrixError) in
                try host.drop(object.name, object.kind, cascade: cascade)
            }
            return try await TablePolicyHandler(context).reconcileHostViews()
        }
        var changes = context.work.views
        for gone in [object] + readers where changes.dropped[gone.name] == nil {
            guard cascade || gone.number == object.number else { throw DropHandler.depended(object.title, gone.title) }
            guard gone.kind == .view else {
                throw LeibrixError(
                    .failedTransaction, "\(gone.title) cannot be dropped inside a transaction block",
                    hint: "It cannot be rolled back: drop it before.", sqlState: "25001")
            }
            changes.dropped[gone.name] = gone.number
        }
        try show(changes)
    }

    /// Before a function is dropped.
    func dropStreams(calling function: FunctionDefinition, cascade: Bool) async throws(LeibrixError) {
        guard let host = context.server.streams else { return }
        for caller in ViewMaintenance(host).callers(of: function, in: context.tableCatalog) {
            guard context.work.views.dropped[caller.name] == nil, host.object(caller.name) != nil else { continue }
            guard cascade else { throw DropHandler.depended("function \(function.name)", caller.title) }
            try context.privileges.requireOwner(caller.owner, caller.kind.rawValue.lowercased(), caller.name)
            try await drop(caller, cascade: true, isDeferred: context.transaction.isBlock)
        }
    }

    /// Throws now what the commit would.
    func checkChangedFunctions() async throws(LeibrixError) {
        guard context.server.streams?.objects.isEmpty == false else { return }
        _ = try await maintaining { [changes = context.work.views] (views, catalog) throws(LeibrixError) in
            try views.callersOfChangedFunctions(changes, catalog)
        }
    }
}

extension StreamObject {
    /// As an error names it.
    fileprivate var title: String { "\(kind.rawValue.lowercased()) \(name)" }
}
