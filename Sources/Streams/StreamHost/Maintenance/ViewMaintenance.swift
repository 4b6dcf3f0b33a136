// Keeps streams in step with transactions that change definitions. Streams cannot be rolled back, but a view over
// tables can be made again, so a commit goes in three steps:
//
//   1. `prepare` parks the views that it invalidates: their state goes, their definitions stay, marked in the store
//   2. the tables commit, or fail to
//   3. `finish` makes the parked views again from the catalog as it then is, or drops them
//
// After a crash the next start does step 3.
package import Base
package import Catalog
internal import Columnar
internal import ControlStore
internal import Platform
package import RemoteCalls
internal import SQLPlanning
internal import StreamEngine
internal import TableEngine

/// Parked views that commits under way do not want made again yet.
final class ViewSuspensions: Sendable {
    /// A name once for each commit. Locked while views are parked or made, outside of the host's own locks.
    private let names = Lock<[String]>([])
    /// The view that is being made again. For a moment the host does not list it, and no commit may overlook it.
    fileprivate let rebuilt = Lock<[StreamObject]>([])

    fileprivate func locked(_ body: (inout [String]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        let failure = names.withLock { names -> LeibrixError? in
            do throws(LeibrixError) { try body(&names) } catch { return error }
            return nil
        }
        if let failure { throw failure }
    }
}

/// Its calls block.
package struct ViewMaintenance: Sendable {
    static let rebuilding = "it is being computed anew"

    let host: StreamHost

    package init(_ host: StreamHost) { self.host = host }

    /// Those that a commit must consider.
    package var objects: [StreamObject] { host.suspensions.rebuilt.withLock { $0 + host.objects } }

    /// Step 1. Returns the names that `finish` must be given.
    /// `base` is `catalog` without the transaction's own definitions; nil where every view is to be compared.
    package func prepare(_ changes: ViewChanges, _ catalog: TableCatalog, base: TableCatalog? = nil)
        throws(LeibrixError) -> [String]
    {
        let outdated = objects.filter { object in
            guard let backing = object.backing else {
                return changes.dropped[object.name] == object.number && isRebuildable(object)
            }
            if changes.created[backing.view] != nil { return true }
            let wanted = ViewBacking(backing.view, in: catalog)
            guard backing != wanted else { return false }
            // Another transaction may have made the difference, and then rebuilds the view itself.
            guard let base, ViewBacking(backing.view, in: base) == wanted else { return true }
            return backing.mayBeChanged(from: base, to: catalog)
        }
        let invalid = try withReaders(outdated + callersOfChangedFunctions(changes, catalog).outdated).map(\.name)
        let created = changes.created.compactMap { CatalogViews(host).definition($0, in: catalog, $1) }
        let names = invalid + created.map(\.name)
        if names.isEmpty { return [] }
        try host.suspensions.locked { (suspended) throws(LeibrixError) in
            try host.defining { () throws(LeibrixError) in
                try park(withReaders(invalid.compactMap(host.object)))
                for var object in created where host.object(object.name).map({ $0.backing != nil }) ?? true {
                    object.number = host.state.withLock { state in
                        defer { state.nextNumber += 1 }
                        return state.nextNumber
                    }
                    try store(object, failure: Self.rebuilding)
                }
            }
            suspended += names
        }
        host.configuration.fault("views-parked")
        return names
    }

    /// Step 1 for views and sinks that `TableReshaping` has chosen. `finish` must be given their names.
    func suspend(_ objects: [StreamObject]) throws(LeibrixError) {
        try host.suspensions.locked { (suspended) throws(LeibrixError) in
            try host.defining { () throws(LeibrixError) in
                // Privileges and the like may have changed since they were chosen.
                let current = objects.compactMap { chosen -> StreamObject? in
                    guard var object = host.object(chosen.name), object.number == chosen.number else { return nil }
                    (object.pinnedColumns, object.declared) = (chosen.pinnedColumns, chosen.declared)
                    (object.delivery.inheritedIdentity, object.delivery.mayCopyInput) = (
                        chosen.delivery.inheritedIdentity, true
                    )
                    object.delivery.inheritedEpochOffset = chosen.delivery.inheritedEpochOffset
                    return object
                }
                try park(current.filter { $0.kind == .sink }, reason: TableReshaping.suspension)
                try park(current.filter { $0.kind != .sink })
            }
            suspended += objects.map(\.name)
        }
    }

    func isSuspended(_ name: String) -> Bool {
        var isSuspended = false
        try? host.suspensions.locked { (suspended) throws(LeibrixError) in isSuspended = suspended.contains(name) }
        return isSuspended
    }

    /// Step 3. The commit is decided, so what fails here is recorded with the view and not thrown.
    /// `check` can stop the filling of the views in `created`, which are then computed.
    package func finish(
        _ names: [String] = [], dropping dropped: [String: Int64] = [:], created: Set<TableID> = [],
        check: StopCheck? = nil
    ) {
        guard !names.isEmpty || !dropped.isEmpty || host.objects.contains(where: { $0.failure == Self.rebuilding })
        else { return }
        logged { () throws(LeibrixError) in
            try host.suspensions.locked { (suspended) throws(LeibrixError) in
                for name in names { if let index = suspended.firstIndex(of: name) { suspended.remove(at: index) } }
                for (name, number) in dropped where host.object(name)?.number == number {
                    try host.drop(name, .view, cascade: true)
                }
                if !names.isEmpty { host.configuration.fault("views-committed") }
                for view in host.objects where view.failure == Self.rebuilding && !suspended.contains(view.name) {
                    try rebuild(view, check: Self.backs(view, oneOf: created) ? check : nil)
                }
            }
        }
    }

    /// Swift 6.3's optimizer crashes if this is inlined into the loop of `finish`.
    @inline(never)
    private static func backs(_ object: StreamObject, oneOf views: Set<TableID>) -> Bool {
        guard let view = object.backedView else { return false }
        return views.contains(view)
    }

    /// When the server starts, after the host's views are published.
    package func recover() {
        guard let catalog = host.tables?.catalog, (try? host.checkRunning()) != nil else { return }
        logged { () throws(LeibrixError) in
            try host.defining { () throws(LeibrixError) in
                try park(withReaders(host.objects.filter { mayBeWrong($0, catalog) }))
            }
            finish(try prepare(ViewChanges(), catalog))
            for object in host.objects where object.failure == nil { try CatalogViews(host).attach(object) }
        }
    }

    func logged(_ body: () throws(LeibrixError) -> Void) {
        do throws(LeibrixError) { try body() } catch { Log.warning("streams.views", .text("error", error.message)) }
    }

    private func rebuild(_ parked: StreamObject, check: StopCheck?) throws(LeibrixError) {
        guard let catalog = host.tables?.catalog else { return }
        let views = CatalogViews(host)
        let wanted = parked.backing.map { views.definition($0.view, in: catalog, parked.meaning) } ?? parked
        guard var view = wanted, catalog.lookup(schema: "public", name: view.name) == nil else {
            return try host.drop(parked.name, .view, cascade: true)
        }
        view.number = parked.number
        host.suspensions.rebuilt.withLock { [view] in $0 = [view] }
        defer { host.suspensions.rebuilt.withLock { $0 = [] } }
        do throws(LeibrixError) {
            try host.create(prepared: views.resolved(view, in: catalog), orReplace: true, check: check)
        } catch {
            if error.code == .shuttingDown { throw error }
            if error.code == .streamNotSupported, (try? makeComputed(view, reason: error.message)) == true { return }
            return try host.defining { () throws(LeibrixError) in
                if host.object(view.name)?.number == view.number { try store(view, failure: error.message) }
            }
        }
        try host.defining { () throws(LeibrixError) in if let made = host.object(view.name) { try views.attach(made) } }
    }

    func store(_ object: StreamObject, failure: String) throws(LeibrixError) {
        var object = object
        object.failure = failure
        try host.store.commit([.put(.setting(name: host.key(object), value: object.json.text()))])
        host.state.withLock { [object] in $0.objects[object.name] = object }
    }

    /// Drops the state of objects, which stand in the order of their creation. While definitions are locked.
    func park(_ objects: [StreamObject], reason: String = rebuilding) throws(LeibrixError) {
        if objects.isEmpty { return }
        let parked = objects.map { object in
            var object = object
            let relations: [[String]] = object.resolvedRelations
            object.meaning?.relations = relations
            if object.kind == .view { object.columns = host.columns(of: object.name) ?? object.columns }
            (object.failure, object.tables) = (reason, [])
            return object
        }
        try host.store.commit(parked.map { .put(.setting(name: host.key($0), value: $0.json.text())) })
        for (object, successor) in zip(objects, parked).reversed() { try host.forget(object, leaving: successor) }
    }
}
