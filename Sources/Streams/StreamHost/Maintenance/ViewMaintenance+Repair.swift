// Views whose state cannot be trusted, or that no stream can keep any more.
package import Base
internal import Catalog
internal import Platform
internal import StreamEngine
internal import TableEngine

extension ViewMaintenance {
    /// Whether an earlier release may have left a view with wrong rows, or stopped, and nothing is lost by rebuilding it.
    func mayBeWrong(_ view: StreamObject, _ catalog: TableCatalog) -> Bool {
        guard view.kind == .view, view.failure == nil, let meaning = view.meaning,
            !meaning.planVersion.isAtLeast(.fourth),
            let roots = host.state.withLock({ $0.roots[view.name.lowercased()] }), !roots.isEmpty
        else { return false }
        let text: String = view.backedView.flatMap(catalog.view).map(catalog.definitions) ?? view.query ?? ""
        guard
            host.library(view).hasOwnZone || !catalog.functions(calledBy: text).isEmpty
                || text.lowercased().contains("_disc") || host.stopReason(roots) != nil
        else { return false }
        if isRebuildable(view) { return true }
        Log.warning("streams.earlier_meaning", .text("stream", view.name))
        return false
    }

    /// REFRESH of a stopped view that other views read. False if there are none, or if one of them would lose rows.
    func rebuildWithReaders(_ view: StreamObject) throws(LeibrixError) -> Bool {
        guard !host.readers(of: view).isEmpty, isRebuildable(view) else { return false }
        try host.defining { () throws(LeibrixError) in try park(withReaders([view])) }
        finish()
        if let error = host.object(view.name).flatMap(StreamHost.failure) { throw error }
        return true
    }

    /// Moves a parked view of the host into the tables' catalog, where it is computed when it is read. False where only
    /// a stream can compute it. After a crash in between, `finish` drops the view whose name the catalog has.
    func makeComputed(_ parked: StreamObject, reason: String) throws(LeibrixError) -> Bool {
        guard parked.backing == nil, parked.emitsAtOnce, parked.stateTTLMicros == nil, let tables = host.tables else {
            return false
        }
        let catalog: TableCatalog = tables.catalog
        let named: [[String]] =
            try parked.resolvedRelations
            + host.relations(in: parked).map { [parked.searchPath(for: $0).first ?? "public", $0] }
        let reads: Set<TableID> = Set(named.compactMap { catalog.lookup(schema: $0[0], engineName: $0[1])?.id })
        guard
            let view = ComputableViews.definition(
                of: parked, id: tables.makeID(), parked.columns, reads: reads.sorted(), host, catalog)
        else { return false }
        let transaction: TableTransaction = try tables.begin()
        do throws(LeibrixError) {
            transaction.beginStatement()
            guard try transaction.put(view) == .done else { throw LeibrixError(.objectInUse, "its name is locked") }
            try transaction.commitBlocking()
        } catch {
            transaction.rollback()
            throw error
        }
        try host.drop(parked.name, .view, cascade: true)
        // It keeps the reason for leibrix.materialized_views.
        guard var backing = CatalogViews(host).definition(view.id, in: tables.catalog, parked.meaning) else {
            return true
        }
        backing.number = parked.number
        try host.defining { () throws(LeibrixError) in try store(backing, failure: reason) }
        return true
    }

    /// After a commit: the streams that go on use its functions and enum labels from now on.
    package func replan(with growth: EnumGrowth) {
        for object in host.namedObjects where [nil, Self.rebuilding].contains(object.failure) && object.query != nil {
            let growth: EnumGrowth = growth.affecting(object.name)
            host.library(object).replan(with: growth)
            guard let old = object.meaning?.text, case let new = growth.applied(to: old), new != old else { continue }
            logged { () throws(LeibrixError) in
                try host.amend(object.name) { if $0.meaning?.text == old { $0.meaning?.text = new } }
            }
        }
        if growth.readers.isEmpty { return }
        // A row that has failed for lack of the label would now be retracted, though it was never added.
        StreamTasks(host).catchUp()
        let report: StreamEngineReport = host.engine.report
        logged { () throws(LeibrixError) in
            try host.defining { () throws(LeibrixError) in
                let readers: [StreamObject] = growth.readers.compactMap(host.object)
                try park(withReaders(readers.filter { report.droppedCount(of: $0) > 0 && isRebuildable($0) }))
            }
        }
    }

    /// Around the commit that replaces a function which streams of events call. A replay has only the new function,
    /// so it must not reach the rows from before.
    package func checkpointEvents() throws(LeibrixError) {
        StreamTasks(host).catchUp()
        _ = try host.defining(host.checkpointAlone)
    }
}
