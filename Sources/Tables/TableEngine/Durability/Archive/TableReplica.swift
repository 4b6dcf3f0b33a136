// An engine without a directory that is fed another engine's checkpoints and commits, while others read it.
//
// 1. `begin` restores a checkpoint into a second engine that nobody else knows, and `apply` replays commits there as a
//    restart does: fast, and without indexes.
// 2. `publish` builds the indexes, and puts all those tables in the place of the present ones, in one commit.
// 3. From then on `apply` runs each commit as a transaction beside the readers.
//
// Step 1 may be taken again at any time: readers keep the old tables until step 2.
package import Base
package import Catalog
internal import Platform
internal import Synchronization
package import WriteAheadLog

/// One thread at a time. Calls block.
package final class TableReplica: @unchecked Sendable {
    /// About what the map of row ids takes for one row.
    private static let mapEntryBytes = 32

    private let engine: TableEngine
    private let directory: String
    private var loading: TableEngine?
    private var recovery: TableRecovery?
    private var appliedBytes = 0
    private var addedViews: [ViewDefinition] = []
    /// Called with the present definitions and the next, before readers see those.
    package var willDefine: (TableCatalog, TableCatalog) throws(LeibrixError) -> Void = { _, _ in }

    /// `directory` gets the files that checkpoints and commits name.
    package init(_ engine: TableEngine, directory: String) {
        precondition(engine.configuration.isReplica && engine.durability == nil, "a replica has no log of its own")
        (self.engine, self.directory) = (engine, directory)
    }

    /// About how much memory a newer checkpoint would give back at most.
    package var growthBytes: Int { appliedBytes + (recovery?.movedCount ?? 0) * Self.mapEntryBytes }

    /// Step 1.
    package func begin(manifest bytes: [UInt8]) throws(LeibrixError) {
        (loading, recovery, appliedBytes) = (nil, nil, 0)
        let manifest = try CheckpointManifest(decoding: bytes, path: "an archived checkpoint")
        var configuration = engine.configuration
        configuration.memoryMax = engine.memoryMax
        let next = try TableEngine(configuration)
        next.isRecovering.store(true, ordering: .relaxed)
        // Plans and cached results tell stores apart by their generation.
        next.nextGeneration.store(engine.nextGeneration.load(ordering: .relaxed), ordering: .relaxed)
        var state = Checkpointer.State(number: manifest.number, position: manifest.position)
        try Durability.restore(next, manifest, directory, &state)
        recovery = TableRecovery(
            next, after: manifest.commit, LoadFiles(directory: directory, disk: configuration.disk))
        loading = next
    }

    /// Takes the records of one timeline in their order. After an error only `begin` may follow.
    package func apply(_ record: LogRecord) throws(LeibrixError) {
        guard record.kind == TableRecord.commit else { return }
        guard let recovery else { throw PayloadReader.damaged("a commit comes before any checkpoint") }
        try recovery.apply(record)
        appliedBytes += record.payload.count
    }

    /// Shows these views beside the primary's own, in the place of earlier ones. During step 1, from step 2 on.
    package func show(_ views: [ViewDefinition]) throws(LeibrixError) {
        guard exchange(&addedViews, with: views) != views, loading == nil, let recovery else { return }
        recovery.addedViews = views
        let transaction = try engine.begin()
        try transaction.edit { (catalog, _) throws(LeibrixError) in catalog.replaceAddedViews(with: views) }
        try transaction.commitInMemory()
    }

    /// Step 2. Does nothing unless step 1 is under way.
    package func publish() throws(LeibrixError) {
        guard let next = loading else { return }
        next.isRecovering.store(false, ordering: .relaxed)
        try IndexLoading(next).run()
        try willDefine(engine.catalog, next.catalog)
        engine.takeTables(of: next, adding: addedViews)
        recovery?.addedViews = addedViews
        recovery?.goOn(in: engine) { [unowned self] (catalog) throws(LeibrixError) in
            try willDefine(engine.catalog, catalog)
        }
        loading = nil
    }
}

extension TableEngine {
    fileprivate func takeTables(of other: TableEngine, adding views: [ViewDefinition]) {
        let theirs = other.published.withLock { $0 }
        nextGeneration.store(other.nextGeneration.load(ordering: .relaxed), ordering: .relaxed)
        raiseNextID(other.nextID.load(ordering: .relaxed))
        everyStore.withLock { $0 += theirs.stores.values.map { WeakStore($0) } }
        sequences.replace(with: other.sequences)
        sinkEpochs.replace(with: other.sinkEpochs)
        var catalog = theirs.catalog
        catalog.replaceAddedViews(with: views)
        catalog.version = catalogVersion + 1
        let id = waits.begin()
        defer { waits.end(id) }
        let number = commits.withLock { [catalog] commits in
            // The rows bear the other engine's commit numbers, which the next snapshot must cover.
            commits.start(after: max(commits.last, other.snapshot))
            return commits.add(id) { CatalogVersion(catalog, theirs.stores, validFrom: $0) }
        }
        _ = decide(number, hasFailed: false)
    }
}

extension TableTransaction {
    /// As `replay`, beside readers: the rows are this transaction's until it commits, and enter the indexes.
    func insert(_ loaded: LoadedGroup, from files: LoadFiles) throws(LeibrixError) -> Int {
        let store = try store(loaded.table)
        var saved = loaded.saved
        guard saved.rows <= store.rowsPerGroup, try enter(store) == nil else {
            throw PayloadReader.damaged("a row group does not fit its table")
        }
        saved.number = store.locked { $0.nextGroup }
        let group = try RowGroupStore.restored(saved, of: store, in: files.directory, files.disk)
        let slots = (0..<saved.rows).filter(saved.isLive)
        for slot in slots { unsafe group.access.pointee.inserted[slot].store(stamp, ordering: .relaxed) }
        (group.settledRows, group.hasInsertStamps, group.uncommitted) = (0, true, slots.count)
        try store.attach(group, saved)
        store.locked { $0.liveRows -= slots.count }
        engine.boundsWidened()
        for slot in slots { note(.insert, store, RowID(group: saved.number, slot: slot)) }
        for first in stride(from: 0, to: slots.count, by: TableEngineLimits.rowsPerStep) {
            let step = slots[first..<min(first + TableEngineLimits.rowsPerStep, slots.count)]
            let isFree = store.locked { state in step.allSatisfy { store.enterKeys(state, group, $0, self) == nil } }
            guard isFree else { throw PayloadReader.damaged("a row is in the way of another") }
        }
        return saved.number
    }
}
