// One home, a tenant's or a part's, on one worker: performs what HomeState decides. News of the store only say when to look; each step is decided
// again by the record as it is read then, and written by compare-and-set.
//
// Locks, outermost first: working, the disk's or a standby's own, recording, state.
internal import Backoff
internal import Base
internal import Coordination
internal import Platform

final class Home: Sendable {
    private struct State {
        var machine: HomeState
        var disk: MirroredDisk?
        var standbys: [String: Standby] = [:]
        /// The engines have recovered.
        var isServing = false
        /// No blank copy is opened between one copy and the next.
        var isChanging = false
        /// The standby that the store was last known to name.
        var recordedStandby: HomeRecord.Copy?
        /// After a failed copy to the wanted worker the home gets an ordinary standby, and tries again later.
        var moveRetry = (nanos: UInt64(0), pauseMS: 0)
        /// The part was dropped, and nothing of it is left here.
        var isRemoved = false
        /// A copy whose marker on the disk is older than the record that is known for it.
        var unmarked: String?
        /// Workers to which copies keep failing.
        var avoidedUntilNanos: [String: UInt64] = [:]
        /// Since when the store has had no report of the primary's worker.
        var primaryAbsentSinceNanos: UInt64?
    }

    private static let movePauseMS = 2_000...60_000
    /// A worker that lost its lease while the store was away has a new one sooner.
    private static let absentLeasesMax = 2
    private static let avoidedNanos: UInt64 = 600_000_000_000

    private let folder: HomeFolder
    private let context: HomeContext
    private let state: Lock<State>
    private let working = Lock(())
    /// Held while the store and a copy's marker are written.
    private let recording = Lock(())

    init(_ folder: HomeFolder, _ found: (copies: [String: HomeRecord], blank: String?), _ context: HomeContext) {
        self.folder = folder
        self.context = context
        var machine = HomeState(worker: context.worker, part: folder.home.part, wantsStandby: context.wantsStandby)
        (machine.copies, machine.blank) = found
        state = Lock(State(machine: machine))
    }

    private var tenant: String { folder.tenant }
    private var partField: LogField {
        .text("part", folder.home.part.map { "\($0.kind.rawValue):\($0.name):\($0.index)" } ?? "main")
    }
    var isRemoved: Bool { state.withLock { $0.isRemoved } }
    func read() throws(LeibrixError) -> StoredHome { try StoredHome(folder.home, context.client, keys: context.keys) }
    var isServing: Bool { state.withLock { $0.isServing } }
    var hasStandby: Bool { state.withLock { $0.recordedStandby != nil } }

    var machine: HomeState {
        var (machine, standbys, since) = state.withLock { ($0.machine, $0.standbys, $0.primaryAbsentSinceNanos) }
        // Gateways find no worker that is cut off from the store, however well it feeds its standby.
        let absentMS = since.map { Int((Clock.system.monotonicNanos() - $0) / 1_000_000) } ?? 0
        let isCutOff = absentMS > Self.absentLeasesMax * context.leaseMS
        machine.hearsPrimary = !isCutOff && standbys.values.contains { $0.silenceMS < context.leaseMS }
        return machine
    }

    /// The whole copy that was in use last.
    var newestCopy: String? { folder.newest(of: machine.copies) }

    // MARK: - The engines

    /// The home's files, or blank ones for a tenant that has no home. Throws `notReady` when the home is not open here.
    func storage(_ heard: HomeRecord?) throws(LeibrixError) -> TenantStorage {
        let disk = try state.withLock { (state) throws(LeibrixError) in
            if let disk = state.disk { return disk }
            guard folder.home.part == nil, !state.isChanging,
                heard.map({ $0.primary == nil }) ?? state.machine.copies.isEmpty
            else {
                throw LeibrixError(
                    .notReady, "worker \(context.worker) does not serve the tables and streams of \(folder.home)",
                    hint: "leibrix status tells where they are.")
            }
            let id = if let blank = state.machine.blank { blank } else { try folder.create(nil) }
            let disk = makeDisk(id)
            (state.machine.blank, state.machine.opened, state.disk) = (id, id, disk)
            return disk
        }
        // Engines would make the folder anew, and the standby would get its emptiness.
        guard Files.exists(disk.folder) else { throw LeibrixError(.notReady, "\(disk.folder) is gone", hint: "Restart worker \(context.worker).") }
        return storage(on: disk)
    }

    private func storage(on disk: MirroredDisk) -> TenantStorage {
        let term = state.withLock { $0.machine.copies[$0.machine.opened ?? ""]?.term } ?? 0
        return TenantStorage(folder: disk.folder, disk: disk, home: HomeCopy(home: self, disk: disk, term: term))
    }

    /// Makes a part's first copy from the files that `fill` writes. Until its marker names it, it counts as incomplete.
    /// From then on it is a primary without a standby, which writes its record to a store that has none.
    func seed(origin: String, fill: (String) throws(LeibrixError) -> Void) throws(LeibrixError) {
        try working.withLock { (_) throws(LeibrixError) in
            guard machine.undisputed == nil, try read().record == nil else { return }
            var record = HomeRecord(origin: origin, primary: nil)
            record.term = 0
            let id = try folder.create(record)
            do throws(LeibrixError) {
                try fill(folder.path(id))
                try remember(record.with(primary: HomeRecord.Copy(worker: context.worker, id: id)))
            } catch {
                try? folder.delete(id)
                throw error
            }
        }
    }

    private func makeDisk(_ id: String) -> MirroredDisk {
        MirroredDisk(folder.path(id)) { [weak self] in self?.releaseStandby($0) ?? false }
    }

    func claim(_ disk: MirroredDisk, replacing stored: StoredHome) throws(LeibrixError) {
        try recording.withLock { (_) throws(LeibrixError) in
            var stored = stored
            guard state.withLock({ $0.disk === disk }), let next = machine.claim(stored.record) else {
                throw StoredHome.moved
            }
            try stored.replace(with: next)
            try remember(next)
            disk.isPrimary.withLock { $0 = true }
            state.withLock { $0.isServing = $0.disk === disk }
            Log.info("home.claimed", .text("tenant", tenant), partField)
        }
    }

    /// For a tenant that is dropped: all copies go.
    func dissolve(_ engines: EngineControl) throws(LeibrixError) {
        try working.withLock { (_) throws(LeibrixError) in
            var stored = try read()
            guard let alone = machine.release(stored.record) else { throw StoredHome.moved }
            try write(alone.with(primary: nil), &stored)
            detach()
            close(engines)
        }
    }

    // MARK: - Steps

    /// Takes the next step, if one is due. Blocks, for as long as a whole copy takes.
    func advance(_ heard: HomeRecord?, wanted: String?, _ workers: [String: WorkerReport], _ engines: EngineControl)
        throws(LeibrixError)
    {
        try working.withLock { (_) throws(LeibrixError) in
            state.withLock { $0.disk }?.heartbeat()
            if machine.isFenced { return close(engines) }
            let now = Clock.system.monotonicNanos()
            state.withLock { state in
                state.machine.wanted = now < state.moveRetry.nanos ? nil : wanted
                state.avoidedUntilNanos = state.avoidedUntilNanos.filter { workers[$0.key] != nil && now < $0.value }
                state.machine.unreachable = Set(state.avoidedUntilNanos.keys)
                let isAbsent = heard?.primary.map { workers[$0.worker] == nil } ?? false
                state.primaryAbsentSinceNanos = isAbsent ? state.primaryAbsentSinceNanos ?? now : nil
            }
            markAgain()
            do throws(LeibrixError) {
                // A full disk must not keep a fenced copy open, or its successor closed.
                try? abandonReplacedCopies(heard)
                if machine.isToStart(heard), machine.blank == nil {
                    let id = try folder.create(nil)
                    state.withLock { $0.machine.blank = id }
                }
                guard machine.step(heard, tenant: tenant, workers: workers) != nil else {
                    return try removeIfDropped(heard, engines)
                }
                // A claim or a release that is under way has written the store, and not yet the state.
                var (stored, step) = try recording.withLock { (_) throws(LeibrixError) in
                    let stored = try read()
                    return (stored, machine.step(stored.record, tenant: tenant, workers: workers))
                }
                // Until the news of a restore have come, `workers` may be the restored store's old reports.
                if stored.record?.isRestored == true, heard?.isRestored != true { return }
                if let step { try perform(step, &stored, workers, engines) }
                state.withLock { $0.machine.failures = 0 }
            } catch {
                state.withLock { $0.machine.failures += 1 }
                throw error
            }
        }
    }

    /// Once another history has begun, a standby here confirms nothing more to the old primary, and a former primary
    /// here is not opened by a start without the store.
    private func abandonReplacedCopies(_ heard: HomeRecord?) throws(LeibrixError) {
        func outdatedStandbys(_ record: HomeRecord?) -> [Standby] {
            guard let record, record.isFence else { return [] }
            return state.withLock { state in
                state.standbys.filter { state.machine.copies[$0.key]?.origin != record.origin }.map(\.value)
            }
        }
        guard !machine.replaced(by: heard).isEmpty || !outdatedStandbys(heard).isEmpty else { return }
        let record: HomeRecord? = try read().record
        for standby in outdatedStandbys(record) { standby.seal() }
        try recording.withLock { (_) throws(LeibrixError) in
            for id in machine.replaced(by: record) {
                guard let marker = machine.copies[id]?.abandoned else { continue }
                try folder.mark(id, marker)
                state.withLock { $0.machine.copies[id] = marker }
            }
        }
    }

    private func removeIfDropped(_ record: HomeRecord?, _ engines: EngineControl) throws(LeibrixError) {
        guard record?.isDropped == true, !isRemoved else { return }
        try folder.deleteAll()
        state.withLock { $0.isRemoved = true }
        engines.removed()
    }

    /// For a worker that stops: lets the standby take over now. A home without one stays.
    func handOver(_ workers: [String: WorkerReport], _ engines: EngineControl) throws(LeibrixError) {
        var workers = workers
        workers[context.worker]?.isDraining = true
        try working.withLock { (_) throws(LeibrixError) in
            state.withLock { $0.disk }?.heartbeat()
            guard hasStandby else { return }
            var stored = try read()
            guard let step = machine.step(stored.record, tenant: tenant, workers: workers), case .handOver = step else {
                return
            }
            try perform(step, &stored, workers, engines)
        }
    }

    /// For a part of a tenant that was dropped.
    func shutDown(_ engines: EngineControl) { working.withLock { _ in close(engines) } }

    func logFailure(_ error: LeibrixError) {
        Log.warning("home.step", .text("tenant", tenant), partField, .text("error", error.description))
    }

    /// For a tenant that was dropped: deletes the copies that its record has given up.
    func discardCopies(_ engines: EngineControl) throws(LeibrixError) {
        guard !machine.copies.isEmpty else { return }
        try working.withLock { (_) throws(LeibrixError) in
            var stored = try read()
            while let step = machine.step(stored.record, tenant: tenant, workers: [:]), case .discard = step {
                try perform(step, &stored, [:], engines)
            }
            if machine.opened == nil { try removeIfDropped(stored.record, engines) }
        }
    }

    /// For a start while the store is away.
    func openIfUndisputed(_ engines: EngineControl) throws(LeibrixError) {
        if let record = machine.undisputed { try serve(record, engines) }
    }

    private func perform(
        _ step: HomeState.Step, _ stored: inout StoredHome, _ workers: [String: WorkerReport], _ engines: EngineControl
    ) throws(LeibrixError) {
        switch step {
        case .open(let record):
            close(engines, isFinal: false)
            defer { state.withLock { $0.isChanging = false } }
            for standby in state.withLock({ $0.standbys }).values { standby.seal() }
            let isTakeover = stored.record?.standby == record.primary
            try write(record, &stored)
            if isTakeover {
                Log.warning(
                    "home.taken-over", .text("tenant", tenant), partField,
                    .number("local_commits_lost_ms_max", Int64(MirroredDisk.lagMSMax)))
            }
            try serve(record, engines)
        case .close: close(engines)
        case .write(let record):
            try write(record, &stored)
            detach()
        case .handOver(let record):
            close(engines, isHandingOver: true)
            try write(record, &stored)
        case .copy(let record, let name):
            try write(record, &stored)
            guard let worker = workers[name] else { return }
            do throws(LeibrixError) { try attach(worker, record, &stored) } catch {
                if name == machine.wanted { postponeMove() }
                avoid(name)
                throw error
            }
        case .discard(let id):
            state.withLock { $0.standbys[id] }?.seal()
            try folder.delete(id)
            state.withLock { state in
                state.machine.copies[id] = nil
                if state.machine.blank == id { state.machine.blank = nil }
            }
        }
    }

    /// Not at the first failures: a worker may not have heard of a new tenant yet.
    private func avoid(_ worker: String) {
        let until = Clock.system.monotonicNanos() + Self.avoidedNanos
        state.withLock { if $0.machine.failures >= 3 { $0.avoidedUntilNanos[worker] = until } }
    }

    private func postponeMove() {
        let now = Clock.system.monotonicNanos()
        state.withLock { state in
            let pauseMS = Backoff(Self.movePauseMS).wait(after: state.moveRetry.pauseMS)
            state.moveRetry = (now + UInt64(pauseMS) * 1_000_000, pauseMS)
        }
    }

    private func serve(_ record: HomeRecord, _ engines: EngineControl) throws(LeibrixError) {
        guard let id = record.primary?.id else { return }
        let disk = makeDisk(id)
        disk.isPrimary.withLock { $0 = true }
        state.withLock { ($0.machine.opened, $0.disk) = (id, disk) }
        do throws(LeibrixError) { try engines.open(storage(on: disk)) } catch {
            close(engines)
            throw error
        }
        state.withLock { ($0.isServing, $0.moveRetry) = (true, (0, 0)) }
        Log.info("home.opened", .text("tenant", tenant), partField, .number("term", record.term))
    }

    private func close(_ engines: EngineControl, isFinal: Bool = true, isHandingOver: Bool = false) {
        let (disk, wasServing) = state.withLock { state in
            defer { (state.disk, state.isServing, state.isChanging) = (nil, false, true) }
            return (state.disk, state.isServing)
        }
        engines.close()
        // A standby that was lost meanwhile leaves the record here, and the hand-over fails.
        if isHandingOver { disk?.heartbeat() }
        disk?.fence()
        state.withLock { ($0.machine.opened, $0.machine.feeding, $0.machine.isFenced, $0.isChanging) = (nil, nil, false, !isFinal) }
        if wasServing { Log.info("home.closed", .text("tenant", tenant), partField) }
    }

    private func write(_ record: HomeRecord, _ stored: inout StoredHome) throws(LeibrixError) {
        try recording.withLock { (_) throws(LeibrixError) in
            // A marker without a standby lets the worker start without the store: it must never say so while the store names one.
            if record.standby != nil { try remember(record) }
            try stored.replace(with: record)
            state.withLock { $0.recordedStandby = record.standby }
            if record.standby == nil { try remember(record) }
        }
    }

    private func remember(_ record: HomeRecord) throws(LeibrixError) {
        guard let primary = record.primary, primary.worker == context.worker else { return }
        var unmarked: String?
        do throws(LeibrixError) { try folder.mark(primary.id, record) } catch {
            // A full disk must not keep a home closed. The older marker errs towards asking the store.
            guard record.standby == nil, machine.copies[primary.id] != nil else { throw error }
            unmarked = primary.id
        }
        state.withLock { state in
            state.unmarked = unmarked
            state.machine.copies[primary.id] = record
            if state.machine.blank == primary.id { state.machine.blank = nil }
        }
    }

    /// Once the disk has room commits follow, and an older marker would let the copy pass for one without them.
    private func markAgain() {
        guard state.withLock({ $0.unmarked }) != nil else { return }
        recording.withLock { _ in
            if let record = state.withLock({ $0.machine.copies[$0.unmarked ?? ""] }) { try? remember(record) }
        }
    }

    // MARK: - The primary's standby

    private func attach(_ worker: WorkerReport, _ record: HomeRecord, _ stored: inout StoredHome) throws(LeibrixError) {
        let request: JSON = [
            "kind": "standby", "tenant": .string(tenant), "part": .optional(folder.home.part?.text),
            "record": .string(record.text),
        ]
        let link = try context.link(to: worker, request, timeoutMS: context.leaseMS)
        guard let id = try link.answer().string, let disk = state.withLock({ $0.disk }) else { throw StoredHome.moved }
        let copy = HomeRecord.Copy(worker: worker.name, id: id)
        try disk.attach { (frame) throws(LeibrixError) in try link.answer(to: frame) }
        state.withLock { $0.machine.feeding = copy }
        try write(record.with(standby: copy), &stored)
        Log.info("home.standby", .text("tenant", tenant), partField, .text("worker", worker.name))
    }

    private func detach() {
        state.withLock { $0.disk }?.detach()
        state.withLock { $0.machine.feeding = nil }
    }

    /// Takes a standby that does not answer out of the record. False when it has taken over, or the store cannot tell for as long as a lease.
    private func releaseStandby(_ reason: LeibrixError) -> Bool {
        let deadline = Clock.system.monotonicNanos() + UInt64(context.leaseMS) * 1_000_000
        // The standby of a dropped part leaves as it should.
        if folder.home.part != nil, (try? read())?.record?.isDropped == true {
            state.withLock { $0.machine.isFenced = true }
            return false
        }
        Log.warning("home.standby-lost", .text("tenant", tenant), partField, .text("reason", reason.message))
        repeat {
            do throws(LeibrixError) {
                var stored = try read()
                guard let next = machine.release(stored.record) else { break }
                try write(next, &stored)
                state.withLock { $0.machine.feeding = nil }
                return true
            } catch { Pause.milliseconds(100) }
        } while Clock.system.monotonicNanos() < deadline
        Log.warning("home.fenced", .text("tenant", tenant), partField)
        state.withLock { $0.machine.isFenced = true }
        return false
    }

    // MARK: - As a standby

    /// Makes a new copy of what comes over the link, until that ends.
    func follow(_ link: Link, _ record: HomeRecord, _ pool: BlockingPool) async throws(LeibrixError) {
        let id = try await pool.run { [folder] () throws(LeibrixError) in try folder.create(record) }
        let standby = Standby(folder.path(id), link)
        state.withLock { ($0.machine.copies[id], $0.standbys[id], $0.isRemoved) = (record, standby, false) }
        defer { state.withLock { $0.standbys[id] = nil } }
        try await link.reply(.string(id))
        let whole = record.with(standby: HomeRecord.Copy(worker: context.worker, id: id))
        try await standby.follow { [self] () throws(LeibrixError) in
            try folder.mark(id, whole)
            state.withLock { $0.machine.copies[id] = whole }
        }
    }
}
