// A log that shows DDL can have hundreds of such statements in a row, between the application's rows. They are followed
// on the open connection:
//
// 1. The rows before the first are committed: they cannot be read again once a mirror has been migrated.
// 2. Statements are read up to the next row. For each, the source learns how to read its table from there on.
// 3. Mirrors that need a snapshot, or stop, leave the log. That is safe at any position.
// 4. The others get their new columns, in one commit with the position behind their statements.
internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

extension ChangeEvent {
    /// Whether it can begin a run of `Replication.followDDL`.
    var isLoggedDDL: Bool {
        switch self {
        case .altered(_, .some), .invalidated: true
        default: false
        }
    }
}

extension Replication {
    private struct Run {
        /// In the log's order.
        var plans: [(mirror: MirroredTable, migration: Migration, position: UInt64)] = []
        var stale: [TableID: String] = [:]
        var failures: [TableID: LeibrixError] = [:]
    }

    /// Between two transactions. Returns the event that has ended the run, which is yet to be applied.
    func followDDL(from first: ChangeEvent, _ applier: ChangeApplier) throws -> ChangeEvent? {
        if applier.hasChanges { try commit(applier) }
        let deadline = clock.monotonicNanos() + MirrorLimits.describeNanos
        var (run, next) = (Run(), Optional(first))
        while let event = next, try add(event, to: &run, applier) {
            try check()
            let isOver = !event.isLoggedDDL && clock.monotonicNanos() >= deadline
            next = isOver ? nil : try source.next(waits: false)
        }
        let changed = try commit(run)
        for table in try applier.adopt(mirrors.filter { changed.contains($0.id) }) {
            source.redescribe(table: table, as: nil)
        }
        return next
    }

    /// False for an event that has to wait until the run is committed.
    private func add(_ event: ChangeEvent, to run: inout Run, _ applier: ChangeApplier) throws -> Bool {
        switch event {
        case .commit: try applier.apply(event)
        case .invalidated(let table):
            run.stale[applier.ids[table]] = ChangeApplier.invalidationReason
            source.redescribe(table: table, as: nil)
        case .altered(let table, let alteration?):
            let mirror = try stored(applier.ids[table])
            guard mirror.isFollowed else { break }
            guard mayJoin(mirror.id, run) else { return false }
            var described: SourceTable?
            do {
                let migration = try plan(alteration, of: mirror, numbered: table)
                run.plans.append((mirror, migration, alteration.position))
                described = migration.table
            } catch MirrorInterruption.needsSnapshot(_, let reason) {
                run.stale[mirror.id] = reason
            } catch MirrorInterruption.failed(_, let error) {
                run.failures[mirror.id] = error
            }
            source.redescribe(table: table, as: described)
        default: return false
        }
        return true
    }

    /// Streams and sinks may have to start again, which can fail for each mirror by itself.
    private func mayJoin(_ id: TableID, _ run: Run) -> Bool {
        let ids = run.plans.map(\.mirror.id)
        return ids.isEmpty
            || ids.count < MirrorLimits.migratedTablesMax && !ids.contains(id)
                && !(ids + [id]).contains(where: engine.hasChangeReaders)
    }

    private func plan(_ alteration: Alteration, of mirror: MirroredTable, numbered table: Int) throws -> Migration {
        let current = try blaming(mirror.id) { try describe(mirror) }
        // The description is that of the log's end, where another table may have taken the mirror's first name.
        guard current.path == mirror.source.path, try !source.isAltered(table: table, after: alteration.position) else {
            throw mirror.unexplainedChange
        }
        return try planInPlace(mirror, to: current, alteration)
    }

    /// Steps 3 and 4. Returns the mirrors that were changed.
    private func commit(_ run: Run) throws -> Set<TableID> {
        let stale = run.stale.merging(cascadeTargets(of: Set(run.stale.keys).union(run.failures.keys))) { own, _ in own
        }
        try leaveLog(stale: stale, failures: run.failures)
        let plans = run.plans.filter { stale[$0.mirror.id] == nil }
        if plans.count > 1, let last = plans.last {
            // If the old and new rows of all do not fit the memory, those of each may.
            try? reshapeInPlace(plans.map { ($0.mirror.id, $0.migration) }, addsKey: true) {
                (transaction) throws(LeibrixError) in
                try last.mirror.mark.skipStatement(endingAt: last.position, in: engine, transaction)
            }
        }
        for plan in plans where engine.catalog.table(plan.mirror.id)?.mirror == plan.mirror.origin {
            try migrate(plan.mirror, by: plan.migration, at: plan.position)
        }
        return Set(stale.keys).union(run.failures.keys).union(plans.map(\.mirror.id))
    }

    /// The other mirrors that cannot be followed without these, each with its reason.
    private func cascadeTargets(of ids: Set<TableID>) -> [TableID: String] {
        if ids.isEmpty { return [:] }
        var children: [[String]: [MirroredTable]] = [:]
        for mirror in followed {
            for key in mirror.source.cascades { children[key.parent, default: []].append(mirror) }
        }
        var (open, targets) = (followed.filter { ids.contains($0.id) }, [TableID: String]())
        while let parent = open.popLast() {
            for child in children[parent.source.path] ?? [] where !ids.contains(child.id) && targets[child.id] == nil {
                targets[child.id] = Cascade.reason(from: parent.source.path)
                open.append(child)
            }
        }
        return targets
    }
}
