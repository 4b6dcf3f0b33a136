// The epochs of one plan on their way to READY: each has a machine, a record and, once the loader has written them, its segments.
internal import Base
internal import Catalog
internal import Columnar
internal import ColumnStore
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import ProcessLink

final class EpochLoad {
    struct Epoch {
        var planned: PlannedEpoch
        var record: EpochRecord
        var machine = EpochMachine()
        var segments: [MappedSegment] = []
    }

    let engine: DatasetEngine
    let plan: LoadOutline
    let loadID: Int64
    let version: Int64
    private(set) var epochs: [Int64: Epoch] = [:]
    /// Why the rows are not the source's, by the loader, which has its statistics; nil when they agree.
    private(set) var disagreement: String?
    /// Of the primary key that the loader was told of.
    private(set) var keyViolation: LeibrixError?
    /// That key was validated, and no row violates it.
    private(set) var keyHolds: Bool = false
    private(set) var checkViolation: LeibrixError?
    /// What was written has the rows of the epoch that it would replace, which is the dataset's only one.
    private(set) var isUnchanged: Bool = false
    let memory: LoadMemory
    private let datasetID: Int64
    private let folder: String

    /// Commits a LOADING record for every epoch.
    init(engine: DatasetEngine, plan: LoadOutline, loadID: Int64, memory: LoadMemory) throws(LeibrixError) {
        (self.engine, self.memory) = (engine, memory)
        self.plan = plan
        self.loadID = loadID
        datasetID = try engine.requireDataset(plan.dataset, generation: plan.generation).record.id
        version = try engine.store.nextVersion()
        folder = "segments/\(Self.safe(plan.dataset.name)).\(version)"
        for planned in plan.loads {
            let inherited: [MappedSegment] = try engine.state.withLock { state throws(LeibrixError) in
                try state.inheritedSegments(of: planned, in: plan)
            }
            epochs[planned.key] = Epoch(planned: planned, record: record(planned), segments: inherited)
        }
        try engine.store.commit(epochs.values.map { .put(.epoch($0.record)) })
        engine.show(self)
        engine.faults.reach(.afterPlanning)
    }

    private static func safe(_ name: String) -> String {
        String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_" || $0 == "-") ? $0 : "_" }.prefix(40))
    }

    private func record(_ planned: PlannedEpoch) -> EpochRecord {
        var record = EpochRecord(
            tenant: plan.dataset.tenant, dataset: plan.dataset.name, epochID: planned.slot.epochID, version: version,
            range: plan.timeColumn == nil ? nil : planned.slot.range, dimensionValues: planned.slot.dimensionValues,
            snapshotID: plan.snapshotID, sourceMark: planned.sourceMark, columns: plan.columns, createdMicros: engine.nowMicros)
        record.datasetID = datasetID
        return record
    }

    var records: [EpochRecord] { epochs.values.map(\.record) }

    private var directory: String { engine.configuration.dataDirectory + "/" + folder }

    /// Has the loader write every epoch; its files are synced when it says so.
    func write(_ loader: LoaderWorker) throws(LeibrixError) {
        engine.updateLoad(loadID) { [plan] load in
            load.phase = .loading
            load.snapshotID = plan.snapshotID
            load.epochsTotal = plan.loads.count
            (load.rowsTotal, load.rowsDone) = (plan.rows, 0)
        }
        if plan.rows > 0 { try Files.createDirectory(directory) }
        let only: JSON = plan.isPartial ? .array(plan.loads.map { .integer($0.key) }) : .null
        try loader.send(["do": "write", "folder": .string(directory), "only": only])
        while true {
            let message = try loader.receive()
            if let rows = message["rows"]?.integer { engine.updateLoad(loadID) { $0.rowsDone += rows } }
            if let bytes = message["reserve"]?.integer { try loader.send(reserve(Int(bytes))) }
            guard let written = message["written"]?.array else { continue }
            for item in written { try self.written(item) }
            disagreement = message["disagreement"]?.string
            isUnchanged = message["unchanged"]?.bool == true
            keyViolation = message["violation"].flatMap { $0.isNull ? nil : LeibrixError(message: $0) }
            keyHolds = message["key_holds"]?.bool == true
            checkViolation = message["failed_check"].flatMap { $0.isNull ? nil : LeibrixError(message: $0) }
            break
        }
        for key in epochs.keys where epochs[key]?.planned.expected.rows == 0 { written(key, []) }
        engine.faults.reach(.afterLoading)
    }

    /// Counted before it is written: what passes the budget ends the load.
    private func reserve(_ bytes: Int) -> JSON {
        do throws(LeibrixError) {
            try memory.reserve(Int64(bytes))
            engine.faults.reach(.whileLoading)
            return ["granted": true]
        } catch { return ["error": error.asMessage] }
    }

    private func written(_ item: JSON) throws(LeibrixError) {
        guard let parts = item.array, parts.count == 2, let key = parts[0].integer, let files = parts[1].all({ SegmentRecord(json: $0) }) else {
            throw LeibrixError(.internal, "the loader told of files in a way that is not understood")
        }
        for file in files { epochs[key]?.segments.append(try SegmentFile.map(file.path, writtenAs: file.checksum)) }
        written(key, files)
    }

    private func written(_ key: Int64, _ files: [SegmentRecord]) {
        guard var epoch = epochs[key] else { return }
        let root = engine.configuration.dataDirectory.count + 1
        epoch.record.segments = epoch.planned.inherited
        epoch.record.segments += files.map {
            SegmentRecord(path: String($0.path.dropFirst(root)), rows: $0.rows, bytes: $0.bytes, checksum: $0.checksum)
        }
        epoch.record.rows = epoch.record.segments.reduce(0) { $0 + $1.rows }
        epoch.record.bytes = epoch.record.segments.reduce(0) { $0 + $1.bytes }
        if let low = epoch.planned.expected.minMicros, let high = epoch.planned.expected.maxMicros {
            epoch.record.timeBounds = TimeBounds(
                minMS: low.flooredDivision(by: 1_000).quotient, maxMS: high.flooredDivision(by: 1_000).quotient)
        }
        _ = epoch.machine.handle(.written(rows: epoch.record.rows))
        epoch.record.state = .validating
        epochs[key] = epoch
        engine.updateLoad(loadID) { load in
            load.epochsDone += 1
            load.bytesDone += files.reduce(0) { $0 + $1.bytes }
            load.rowsDone = max(load.rowsDone, min(load.rowsTotal, load.rowsDone + epoch.planned.rowsToWrite))
        }
    }

    /// Compares every epoch with the source. Throws `validationFailed` for the first that disagrees; none is READY then.
    func validate() throws(LeibrixError) {
        try engine.store.commit(epochs.values.map { .put(.epoch($0.record)) })
        engine.updateLoad(loadID) { $0.phase = .validating }
        engine.show(self)
        engine.faults.reach(.whileValidating)
        let time = plan.timeColumn.flatMap { name in
            plan.columns.firstIndex { $0.foldedName == ColumnDefinition.folded(name) }.map { ($0, plan.columns[$0].type) }
        }
        for key in epochs.keys.sorted() {
            guard var epoch = epochs[key] else { continue }
            if let reason = EpochValidation.disagreement(epoch.planned, epoch.segments, time: time) {
                _ = epoch.machine.handle(.disagreed(reason))
                epochs[key] = epoch
                throw disagrees("epoch \(epoch.record.epochID) of dataset \"\(plan.dataset.name)\"", reason)
            }
            _ = epoch.machine.handle(.agreed)
            try Invariant.require(epoch.machine.state == .agreed, "an epoch is written before it is validated")
            epochs[key] = epoch
        }
        // Rows of earlier loads may be at fault: they are loaded again first.
        if let disagreement, !plan.reusesRows { throw disagrees("dataset \"\(plan.dataset.name)\"", disagreement) }
        engine.faults.reach(.beforeFlip)
    }

    private func disagrees(_ what: String, _ reason: String) -> LeibrixError {
        LeibrixError(
            .validationFailed, "\(what) does not agree with its source: \(reason)",
            hint: "The epochs that were READY keep serving; the load is tried again by itself. "
                + "If a lake's writer misstates its bounds, set the dataset's option trust_statistics = false.")
    }

    /// The epochs as READY, mapped.
    func resident() throws(LeibrixError) -> [ResidentEpoch] {
        try Invariant.require(disagreement == nil, "a load that disagrees with its source is not published")
        return try epochs.values.map { (epoch) throws(LeibrixError) in
            var epoch = epoch
            epoch.record.state = .ready
            epoch.record.readyMicros = engine.nowMicros
            _ = epoch.machine.handle(.flipped)
            try Invariant.require(epoch.machine.state == .ready, "an epoch is validated before it is published")
            try Invariant.require(
                epoch.segments.count == epoch.record.segments.count, "an epoch's record names the segments that it maps"
            )
            return ResidentEpoch(record: epoch.record, machine: epoch.machine, segments: epoch.segments)
        }
    }

    /// The epochs that stay at the source, as READY.
    func skipped() -> [ResidentEpoch] {
        plan.skipped.map { planned, bytes in
            var stub = record(planned)
            let times = planned.expected.minMicros.flatMap { low in planned.expected.maxMicros.map { low...$0 } }
            (stub.state, stub.readyMicros, stub.rows) = (.ready, engine.nowMicros, planned.expected.rows)
            stub.timeBounds = times.map(TimeBounds.init(micros:))
            stub.eviction = Eviction(bytes: bytes, timesMicros: times)
            return ResidentEpoch(record: stub, machine: EpochMachine(recovered: .ready))
        }
    }

    /// The bytes written are the epochs' from now on.
    func handOver() { memory.giveBack() }

    /// Takes its records back, as if it had never begun.
    func forget() throws(LeibrixError) {
        abandon()
        try engine.store.commit(records.map { .delete(.epoch($0.datasetKey, epochID: $0.epochID, version: $0.version)) })
        engine.state.withLock { state in
            for record in records { state.datasets[plan.dataset]?.epochs[record.versionKey] = nil }
        }
    }

    /// Deletes everything that was written. The loader is done with it, or ended.
    func abandon() {
        for key in epochs.keys { epochs[key]?.segments = [] }
        memory.giveBack()
        do throws(LeibrixError) {
            try Files.removeTree(directory)
        } catch {
            Log.warning("load.abandon", .text("directory", directory), .text("error", error.description))
        }
    }
}
