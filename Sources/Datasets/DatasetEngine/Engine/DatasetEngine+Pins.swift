// Who holds an epoch, and its end. A published snapshot pins every epoch in it; DuckDB lets go of a snapshot after the
// last transaction that saw it.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// A snapshot of these epochs that counts as one pin of each until it is let go of.
    func makeSnapshot(_ record: DatasetRecord, _ epochs: [ResidentEpoch]) throws(LeibrixError) -> RelationSnapshot {
        let (key, versions) = (record.spec.key, epochs.map(\.record.versionKey))
        // Other workers answer for the epochs of a spread dataset that are not here.
        let shown = epochs.filter { !record.spec.isSpread || $0.record.eviction == nil }
        return try Self.snapshot(record, shown) { [weak self] in self?.released(key, versions) }
    }

    static func snapshot(_ record: DatasetRecord, _ epochs: [ResidentEpoch], onRelease: @escaping @Sendable () -> Void)
        throws(LeibrixError) -> RelationSnapshot
    {
        let relation = record.columns.map { RelationColumn($0.name, $0.type) }
        // Sorting the epochs themselves would copy each many times.
        let order: [(Int64, String)] = epochs.map { ($0.record.range?.startMS ?? .min, $0.record.epochID) }
        let sorted: [ResidentEpoch] = epochs.indices.sorted { order[$0] < order[$1] }.map { epochs[$0] }
        var groups: [RowGroup] = []
        var identity = record.identity
        for (epoch, parts) in zip(sorted, record.parts(of: sorted.map(\.record))) {
            for (place, part) in parts.enumerated() {
                let own: [RowGroup] =
                    epoch.segments.isEmpty
                    ? epoch.record.absentGroups(rows: part.rows, in: record)
                    : try epoch.segments[place].rowGroups(for: relation)
                groups += own
                identity.epochs.append((part.id, own.count))
                if place > 0 { identity.laterSegmentIDs.insert(part.id) }
            }
        }
        let snapshot = try RelationSnapshot(columns: relation, rowGroups: groups, onRelease: onRelease)
        snapshot.identify(as: identity)
        snapshot.columnIDs = DatasetColumnIDs(record)
        if record.spec.dialect == .postgres { snapshot.setPostgresDialect() }
        return snapshot
    }

    /// Runs on whatever thread let go last: no DuckDB and no disk here.
    private func released(_ key: TenantName, _ versions: [EpochVersion]) {
        let done = state.withLock { state in
            versions.filter { version in
                let key = state.dataset(holding: version, formerly: key)
                if state.datasets[key]?.epochs[version] != nil {
                    state.datasets[key]?.epochs[version]?.pins -= 1
                    return false
                }
                guard var epoch = state.retiring[version] else { return false }
                epoch.pins -= 1
                let actions = epoch.machine.handle(.unpinned)
                state.retiring[version] = epoch
                return actions.contains(.deleteFiles)
                    && Invariant.holds(epoch.pins == 0, "an epoch's files are deleted after its last reader")
            }
        }
        startDeleting(done)
    }

    func startDeleting(_ versions: [EpochVersion]) {
        guard !versions.isEmpty else { return }
        keeperPool.start { [weak self] in self?.delete(versions) }
    }

    /// Files first, then the records, all in one commit: a crash between them finds the records and deletes again.
    private func delete(_ versions: [EpochVersion]) {
        let records = state.withLock { state in
            state.moveSharedFiles(from: versions)
            return versions.compactMap { state.retiring[$0]?.record }
        }
        guard let first = records.first else { return }
        faults.reach(.beforeDeleting)
        do throws(LeibrixError) {
            try removeFiles(records.flatMap { $0.segments.map(\.path) })
            faults.reach(.afterDeleting)
            try store.commit(records.map { .delete(.epoch($0.datasetKey, epochID: $0.epochID, version: $0.version)) })
        } catch {
            Log.warning(
                "epoch.delete", .text("tenant", first.tenant), .text("dataset", first.dataset), .number("epochs", records.count),
                .text("error", error.description))
        }
        let gone = state.withLock { state in
            state.overdraft.forget(versions)
            return versions.map { version in
                var epoch = state.retiring[version]
                _ = epoch?.machine.handle(.deleted)
                return state.retiring.removeValue(forKey: version)
            }
        }
        _ = gone
    }

    /// Paths relative to the data directory; a load's folder goes with its last file.
    func removeFiles(_ paths: [String]) throws(LeibrixError) {
        for path in paths { try Files.remove(configuration.dataDirectory + "/" + path) }
        for folder in Set(paths.compactMap { path in path.lastIndex(of: "/").map { String(path[..<$0]) } }) {
            let full = configuration.dataDirectory + "/" + folder
            guard Files.exists(full), try Files.list(full).isEmpty else { continue }
            try Files.removeTree(full)
        }
    }
}
