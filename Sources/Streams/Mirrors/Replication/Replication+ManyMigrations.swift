// An application's migration often alters many tables, and the log stops at the first. Following it again means a new
// connection and a check of all tables, so the other altered ones are looked for first, and committed in groups.
internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

extension Replication {
    private typealias Plan = (mirror: MirroredTable, migration: Migration)

    /// What the source's changed tables call for.
    private struct Findings {
        var plans: [Plan] = []
        var stale: [TableID: String] = [:]
        var failures: [TableID: LeibrixError] = [:]
        /// Those that hold once the plans are committed.
        var checks: [TableID: TableCheck] = [:]
    }

    /// Best effort: what it leaves, the next check finds.
    func migrateChangedTables() throws {
        let found = try describeChangedTables()
        try leaveLog(stale: found.stale, failures: found.failures)
        // Streams and sinks may have to start again, which can fail for each mirror by itself.
        var single = found.plans.filter { engine.hasChangeReaders($0.mirror.id) }
        var rest = found.plans.filter { !engine.hasChangeReaders($0.mirror.id) }[...]
        while case let group = rest.prefix(MirrorLimits.migratedTablesMax), !group.isEmpty {
            rest = rest.dropFirst(group.count)
            try check()
            // If the old and new rows of all do not fit the memory, those of each may.
            do { try reshapeInPlace(group.map { ($0.mirror.id, $0.migration) }, addsKey: true) { _ in } } catch {
                single += group
            }
        }
        for (mirror, migration) in single where engine.catalog.table(mirror.id)?.mirror == mirror.origin {
            try check()
            try handlingInterruptions { try migrate(mirror, by: migration, at: nil) }
        }
        let alone = Set(single.map(\.mirror.id))
        shared.checks.withLock { checks in
            for (id, check) in found.checks where !alone.contains(id) { checks[id] = check }
        }
        shared.taskDue.ring()
    }

    private func describeChangedTables() throws -> Findings {
        let (followed, checks) = (followed, shared.checks.withLock { $0 })
        var found = Findings()
        if followed.isEmpty { return found }
        let logsColumns = try source.schemaHorizon() != nil
        // After a start no version is known. The log must not wait for tables that turn out to be unchanged.
        var idleNanos: UInt64 = 0
        for (mirror, version) in zip(followed, try versions(of: followed.map(\.source))) {
            let last = checks[mirror.id]
            if last?.version == version && last?.outcome == .equal { continue }
            if idleNanos > MirrorLimits.describeNanos { break }
            let begun = clock.monotonicNanos()
            do {
                let current = try blaming(mirror.id) { try describe(mirror) }
                let isEqual = mirror.source.isDescribed(by: current)
                // A log that shows the change of columns has rows of the old ones before it.
                guard isEqual || !logsColumns || mirror.source.isContinued(by: current) else {
                    idleNanos += clock.monotonicNanos() - begun
                    continue
                }
                if isEqual {
                    idleNanos += clock.monotonicNanos() - begun
                } else {
                    found.plans.append((mirror, try planInPlace(mirror, to: current, nil)))
                }
                // A partition is still to be checked against the mirrors of the tables above it.
                guard current.ancestors.isEmpty else { continue }
                found.checks[mirror.id] = TableCheck(version: version, outcome: .equal, nanos: begun)
            } catch MirrorInterruption.needsSnapshot(_, let reason) {
                found.stale[mirror.id] = reason
            } catch MirrorInterruption.failed(_, let error) {
                // Such a log may yet tell that the table was renamed.
                if !logsColumns { found.failures[mirror.id] = error }
            }
        }
        return found
    }
}
