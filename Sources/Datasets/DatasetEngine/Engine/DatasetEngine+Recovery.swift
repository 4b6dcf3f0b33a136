// After a restart: the store says what was READY, the segment files are mapped, and served before any source is asked.
//
// Mapping checks a file's structure. Its content is verified by whoever reads it first: a statement's scan, chunk by chunk, or
// `verifyRecovered`, which goes through all of it in the background and before a dataset's first refresh. So a damaged file
// never answers: a statement that meets it first fails, and the dataset is not served until a load has made it whole.
//
//   record at the crash     what happens
//   LOADING, VALIDATING     files and record are deleted; the dataset is loaded again by its next refresh
//   READY                   mapped; a damaged or missing file takes the record away, and the dataset is not served until a
//                           load has made its set whole, whenever the damage is found
//   of a dropped dataset    files and record are deleted, also where another dataset has its key now
//   RETIRING                files and record are deleted
//   FAILED                  kept, with the reason
//   folder without record   deleted by the process that has the directory
package import Base
internal import Catalog
internal import ColumnStore
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    func recover(sparing spared: [String: [String]]) async throws(LeibrixError) {
        var stored = try await keeperPool.run { [self] () throws(LeibrixError) in try sweep(sparing: spared) }
        let serves = configuration.serves
        stored.catalogs = stored.catalogs.filter { serves($0.key.tenant) }
        stored.datasets = stored.datasets.filter { serves($0.key.tenant) }
        state.withLock { state in
            state.catalogs = stored.catalogs
            state.noteUsedIDs(stored.settings)
            for record in stored.datasets.values { state.add(record, nowMS: steadyMS) }
        }
        let byDataset = Dictionary(grouping: stored.epochs.filter { stored.datasets[$0.datasetKey] != nil }, by: \.datasetKey)
        for (key, record) in stored.datasets.sorted(by: { $0.key < $1.key }) {
            await recover(key, record, byDataset[key] ?? [])
        }
    }

    /// Deletes what a crash left, and returns what is left of the records.
    private func sweep(sparing spared: [String: [String]]) throws(LeibrixError) -> ControlState {
        // Loaders of other tenants' processes are using it.
        if configuration.ownsDirectory { try Files.removeTree(LoaderDatabase.scratch(in: configuration.dataDirectory)) }
        var stored = try store.load(ControlScope(tenantsWithoutEpochs: Array(spared.keys)))
        var writes: [ControlWrite] = []
        var kept: [EpochRecord] = []
        let loaded = stored.epochs
        for epoch in loaded {
            let owner: DatasetRecord? = stored.datasets[epoch.datasetKey]
            let isLive =
                owner != nil && (epoch.datasetID ?? owner?.id) == owner?.id && [.ready, .failed].contains(epoch.state)
            if isLive { kept.append(epoch) } else {
                writes.append(.delete(.epoch(epoch.datasetKey, epochID: epoch.epochID, version: epoch.version)))
            }
        }
        stored.epochs = kept
        // The folder of a load ends with its version. An epoch may have inherited files in those of earlier loads.
        let earlier: [String] = loaded.flatMap(\.segments).compactMap {
            $0.path.split(separator: "/").dropLast().last?.split(separator: ".").last.map { String($0) }
        }
        let own = configuration.ownsDirectory ? nil : Set(loaded.map { String($0.version) } + earlier)
        try removeOrphans(
            Set(kept.flatMap { $0.segments.map(\.path) }), versions: own, sparing: Set(spared.values.joined()))
        if !writes.isEmpty { try store.commit(writes) }
        assignDatasetIDs(in: &stored)
        return stored
    }

    /// The names of the folders in which the store's epochs have files. Blocks.
    package func segmentFolders() throws(LeibrixError) -> [String] {
        let paths: [String] = try store.load().epochs.flatMap(\.segments).map(\.path)
        return Set(paths.compactMap { $0.split(separator: "/").dropLast().last }).map(String.init)
    }

    /// Migrates the epochs of releases before 0.8.
    private func assignDatasetIDs(in stored: inout ControlState) {
        var writes: [ControlWrite] = []
        for (place, epoch) in stored.epochs.enumerated() where epoch.datasetID == nil {
            guard let owner = stored.datasets[epoch.datasetKey], owner.owns(epoch), configuration.serves(epoch.tenant)
            else { continue }
            stored.epochs[place].datasetID = owner.id
            writes.append(.put(.epoch(stored.epochs[place])))
        }
        // A full disk must not stop the start. The next one tries again.
        if !writes.isEmpty { _ = try? store.commit(writes) }
    }

    private func removeOrphans(_ known: Set<String>, versions: Set<String>?, sparing spared: Set<String>)
        throws(LeibrixError)
    {
        guard Files.exists(segmentsDirectory) else { return }
        for folder in try Files.list(segmentsDirectory) where folder.isDirectory && !spared.contains(folder.name) {
            if let versions, !versions.contains(String(folder.name.split(separator: ".").last ?? "")) { continue }
            let path = segmentsDirectory + "/" + folder.name
            let files = try Files.list(path).filter { !known.contains("segments/\(folder.name)/\($0.name)") }
            for file in files { try Files.remove(path + "/" + file.name) }
            if try Files.list(path).isEmpty { try Files.removeTree(path) }
        }
    }

    private func recover(_ key: TenantName, _ record: DatasetRecord, _ epochs: [EpochRecord]) async {
        var resident: [ResidentEpoch] = []
        var damaged: [(EpochRecord, LeibrixError)] = []
        for epoch in epochs where epoch.state == .ready {
            do throws(LeibrixError) {
                // Its time may also be that of a clock that was behind, so the set is not whole without it.
                guard record.owns(epoch) else {
                    throw LeibrixError(.validationFailed, "epoch \(epoch.epochID) is older than its dataset")
                }
                let segments = try mapped(epoch)
                resident.append(ResidentEpoch(record: epoch, machine: EpochMachine(recovered: .ready), segments: segments))
            } catch { damaged.append((epoch, error)) }
        }
        for epoch in epochs where epoch.state == .failed {
            let machine = EpochMachine(recovered: .failed(epoch.reason ?? ""))
            resident.append(ResidentEpoch(record: epoch, machine: machine))
        }
        let wasReady = record.flippedMicros != nil
        let (found, broken) = (resident, damaged)
        let result: Result<Void, LeibrixError>
        do throws(LeibrixError) {
            try await keeperPool.run { [self] () throws(LeibrixError) in
                try discard(broken)
                try restore(key, record, found, isWhole: wasReady && broken.isEmpty)
            }
            result = .success(())
        } catch { result = .failure(error) }
        if case .failure(let error) = result {
            Log.error("dataset.recover", .text("tenant", key.tenant), .text("dataset", key.name), .text("error", error.description))
        }
        if !wasReady || !damaged.isEmpty { return request(key, isForced: true, waiter: nil) }
        guard configuration.loads(key), catalog(record.spec.catalog).map(record.needsUpgradeCheck) == true else {
            return
        }
        state.withLock { $0.datasets[key]?.awaitsUpgradeCheck = true }
        request(key, isForced: false, waiter: nil)
    }

    private func mapped(_ epoch: EpochRecord) throws(LeibrixError) -> [MappedSegment] {
        var segments: [MappedSegment] = []
        for file in epoch.segments {
            let segment = try SegmentFile.map(configuration.dataDirectory + "/" + file.path)
            guard segment.checksum == file.checksum, Int64(segment.rows) == file.rows else {
                throw LeibrixError(.corruptSegment, "segment file \(file.path) is not the one that was written for epoch \(epoch.epochID)")
            }
            segments.append(segment)
        }
        return segments
    }

    /// A damaged epoch is as if it had never been loaded.
    func discard(_ damaged: [(EpochRecord, LeibrixError)]) throws(LeibrixError) {
        for (epoch, error) in damaged {
            // A restore gives the reason why a READY epoch has no files.
            if epoch.state == .ready, let reason = epoch.reason {
                Log.info(
                    "epoch.absent", .text("tenant", epoch.tenant), .text("dataset", epoch.dataset),
                    .text("reason", reason))
            } else {
                Log.error(
                    "epoch.damaged", .text("tenant", epoch.tenant), .text("dataset", epoch.dataset),
                    .text("epoch", epoch.epochID), .text("error", error.description))
            }
            try removeFiles(epoch.segments.map(\.path))
            try store.commit([.delete(.epoch(epoch.datasetKey, epochID: epoch.epochID, version: epoch.version))])
        }
    }

    private func restore(
        _ key: TenantName, _ record: DatasetRecord, _ epochs: [ResidentEpoch], isWhole: Bool
    ) throws(LeibrixError) {
        let ready = epochs.filter { $0.machine.state == .ready }
        let snapshot = isWhole ? try makeSnapshot(record, ready) : nil
        publishing.withLock { _ in
            let spec = state.withLock { state -> DatasetSpec? in
                guard var dataset = state.datasets[key] else { return nil }
                for var epoch in epochs {
                    if snapshot != nil, epoch.machine.state == .ready { epoch.pins = 1 }
                    dataset.epochs[epoch.record.versionKey] = epoch
                }
                dataset.needsReload = !isWhole
                dataset.published = snapshot
                state.datasets[key] = dataset
                return dataset.spec
            }
            if let snapshot { announce(snapshot, of: spec) }
        }
        if isWhole { Log.info("dataset.mapped", .text("tenant", key.tenant), .text("dataset", key.name), .number("epochs", ready.count)) }
    }
}
