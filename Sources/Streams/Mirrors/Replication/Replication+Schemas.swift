// A log does not show every change of a schema, and some only with the table's next write. So the source is asked: in
// one query for the versions of all tables, and then for the descriptions of those whose versions are new.
internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

/// What one run of following the log knows about its checks.
struct SchemaCheck {
    /// Differences from a mirror's description, with the position by which the log should have explained them.
    fileprivate var explainedBy: [TableID: (position: UInt64, description: SourceTable)] = [:]
    /// Whether the last check ran out of time before it had described every table that was due.
    fileprivate(set) var isIncomplete = false
}

/// What a table's last description showed.
struct TableCheck {
    enum Outcome {
        /// Its mirror has that description.
        case equal
        /// Capturing it does the source no harm.
        case harmless
        case refused
    }

    /// Read before the description.
    var version: String
    var outcome: Outcome
    var nanos: UInt64
}

extension Replication {
    /// A table of a mirror, or of a snapshot in progress.
    private struct Watched {
        let id: TableID
        let table: SourceTable
        var mirror: MirroredTable?
    }

    /// Checks that each table may still be captured, and releases all others at the source. With the `position` that
    /// the log is applied to, it also interrupts a followed mirror whose source has changed.
    func inspect(_ schemas: inout SchemaCheck, at position: UInt64?) throws {
        let (claimed, all) = (shared.claim.withLock { $0?.tables } ?? [:], mirrors)
        let own = all.filter { $0.isFollowed || ($0.isRunning || $0.state.awaitsSource) && claimed[$0.id] == nil }
        let ids = Set(own.map(\.id))
        let watched =
            own.map { Watched(id: $0.id, table: $0.source, mirror: $0) }
            + claimed.filter { !ids.contains($0.key) }.map { Watched(id: $0.key, table: $0.value) }
        // The log has explained those whose mirrors it has migrated, or taken out.
        let described = Dictionary(own.filter(\.isFollowed).map { ($0.id, $0.source) }) { $1 }
        schemas.explainedBy = schemas.explainedBy.filter { described[$0.key] == $0.value.description }
        let awaited = Set(schemas.explainedBy.filter { position ?? 0 < $0.value.position }.keys)
        let versions = try versions(of: watched.map(\.table))
        let deadline = clock.monotonicNanos() + MirrorLimits.describeNanos
        schemas.isIncomplete = false
        let due = duePlaces(watched, versions, isApplying: position != nil).filter { !awaited.contains(watched[$0].id) }
        for (count, place) in due.enumerated() {
            schemas.isIncomplete = count > 0 && clock.monotonicNanos() > deadline
            if schemas.isIncomplete { break }
            let outcome = try examine(watched[place], among: all, &schemas, at: position)
            let checked = TableCheck(version: versions[place], outcome: outcome, nanos: clock.monotonicNanos())
            shared.checks.withLock { [id = watched[place].id] in $0[id] = checked }
        }
        let checks = shared.checks.withLock { checks in
            checks = checks.filter { ids.contains($0.key) || claimed[$0.key] != nil }
            return checks
        }
        let captured = watched.filter { $0.mirror?.isRunning ?? (checks[$0.id]?.outcome != .refused) }
        for mark in SlotMark.all(in: engine) where mark.catalog == catalog {
            try source.capture(only: captured.map(\.table), slot: mark.slot)
        }
        // A table that was renamed must not be taken for a new one.
        guard !schemas.isIncomplete, schemas.explainedBy.isEmpty, !engine.isPaused(all) else { return }
        try followRenames(of: all)
        try discover(beside: mirrors, tables: watched.map(\.table), checkedVersions: versions)
        try checkViews(tableVersions: versions)
        if !isSettling { try SourceTypes(self).dropUnused() }
    }

    func versions(of tables: [SourceTable]) throws(LeibrixError) -> [String] {
        var versions = try source.versions(of: tables.flatMap(\.paths))[...]
        return tables.map { table in table.paths.compactMap { _ in versions.popFirst() }.joined(separator: "/") }
    }

    /// Changed tables first, then those that were never described, and now and then the one that has waited longest.
    private func duePlaces(_ watched: [Watched], _ versions: [String], isApplying: Bool) -> [Int] {
        let (checks, now) = (shared.checks.withLock { $0 }, clock.monotonicNanos())
        var (changed, unknown, unchanged) = ([Int](), [Int](), [(place: Int, nanos: UInt64)]())
        for (place, one) in watched.enumerated() {
            guard let last = checks[one.id] else {
                unknown.append(place)
                continue
            }
            let isOpen = isApplying && one.mirror?.isFollowed == true && last.outcome != .equal
            // What has stopped a mirror may have gone here, too.
            let isStopped = one.mirror.map { !$0.isRunning && !$0.isDroppedAtSource } ?? false
            if last.version != versions[place] || isOpen || isStopped && now - last.nanos > MirrorLimits.recheckNanos {
                changed.append(place)
            } else {
                unchanged.append((place, last.nanos))
            }
        }
        let isIdle = now - (checks.values.map(\.nanos).max() ?? now) >= MirrorLimits.recheckNanos
        let oldest = isIdle ? unchanged.min { $0.nanos < $1.nanos } : nil
        return changed + unknown + (oldest.map { [$0.place] } ?? [])
    }

    private func examine(
        _ watched: Watched, among all: [MirroredTable], _ schemas: inout SchemaCheck, at position: UInt64?
    ) throws -> TableCheck.Outcome {
        guard let mirror = watched.mirror, mirror.isRunning else {
            do throws(LeibrixError) {
                if let mirror = watched.mirror { return try restart(mirror, among: all) }
                return try source.describe(watched.table.path, slot: "", keepsDefinitions: false) == nil
                    ? .refused : .harmless
            } catch {
                // A snapshot finds that out itself.
                guard error.code == .incompatibleSchema else { throw error }
                // The owner may have done one thing, and have another left to do.
                if let mirror = watched.mirror, error.isMendable, error.ownerAction != mirror.state.ownerAction {
                    try stop([mirror.id], because: error)
                }
                return .refused
            }
        }
        let current = try blaming(mirror.id) { try locate(mirror, slot: mirror.origin.slot) }
        guard mirror.isFollowed, let position else { return .harmless }
        if let current {
            let others = current.ancestors.isEmpty ? [] : all.filter(\.isRunning)
            try blaming(mirror.id) { try refuseOverlap(of: current, with: current.ancestors, among: others) }
            if mirror.source.isDescribed(by: current) {
                schemas.explainedBy[mirror.id] = nil
                return .equal
            }
        }
        if schemas.explainedBy[mirror.id] == nil {
            schemas.explainedBy[mirror.id] = try source.schemaHorizon().map { ($0, mirror.source) }
        }
        if position >= schemas.explainedBy[mirror.id]?.position ?? 0 { throw MirrorInterruption.altered(mirror.id) }
        return .harmless
    }

    /// Has a stopped mirror take a new snapshot. Throws while that would stop it again.
    private func restart(_ mirror: MirroredTable, among all: [MirroredTable]) throws(LeibrixError) -> TableCheck.Outcome
    {
        guard !engine.isPaused(all) else { return .refused }
        let (current, others) = (try describe(mirror), all.filter(\.isRunning))
        try refuseOverlap(of: current, with: current.ancestors + current.partitions, among: others)
        var later = mirror
        later.source = try migration(of: mirror, to: current, nil).table
        for key in later.source.cascades {
            let parent = key.parent == later.source.path ? later : others.first { $0.source.path == key.parent }
            if let obstacle = Cascade.obstacle(to: key, of: later, parent) { throw obstacle }
        }
        try update([mirror.id]) { mirror in
            (mirror.origin.failure, mirror.state.awaitsSource, mirror.state.ownerAction) = (nil, false, nil)
            mirror.state.staleReason = "what had stopped it has gone"
        }
        Log.info("mirrors.restarted", .text("mirror", mirror.table.name))
        return .harmless
    }

    /// Interrupts a mirror whose rows were read with columns that the source no longer has.
    func confirmDescriptions(of mirrors: [MirroredTable]) throws {
        if mirrors.isEmpty { return }
        let checks = shared.checks.withLock { $0 }
        for (mirror, version) in zip(mirrors, try versions(of: mirrors.map(\.source))) {
            if let last = checks[mirror.id], last.outcome == .equal, last.version == version { continue }
            guard mirror.source.isContinued(by: try blaming(mirror.id, { try describe(mirror) })) else {
                throw MirrorInterruption.altered(mirror.id)
            }
        }
    }
}
