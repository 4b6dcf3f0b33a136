// What a worker has of one home, a tenant's or a part's, and what it does next. Three rules keep every acknowledged commit, without any clock:
//
//   1. While the record names a standby, or may come to, the primary acknowledges only what the standby has on its disk.
//   2. To go on without its standby, the primary first takes it out of the record. That fails once the standby was promoted.
//   3. A promoted standby stops following before it opens its copy, so the old primary can acknowledge nothing more.
//
// Leases only decide when a standby tries. Commits under `synchronous_commit = local` are exempt from the first rule.
//
// A home moves by the same steps: the primary makes the wanted worker its standby, closes, and names that copy as the primary.
//
// A store that was restored may have forgotten promotions, so what the workers know outranks it:
//
//   4. No copy is served while a running worker has one of a later term.
//   5. A primary whose last record the store cannot vouch for opens only once that record's standby reports that it was
//      never promoted.
//   6. A whole copy is deleted only if the record's lineage shows that its commits were passed on.

public struct HomeState: Sendable {
    public enum Step: Sendable, Hashable {
        /// Stop following, write the record, then serve its primary.
        case open(HomeRecord)
        /// End the tenant's sessions and engines here.
        case close
        /// Write the record, and only then stop feeding a standby.
        case write(HomeRecord)
        /// Close, then write the record.
        case handOver(HomeRecord)
        /// Write the record, copy everything to this worker, then name it as the standby.
        case copy(HomeRecord, to: String)
        /// Delete a copy that a later one has replaced.
        case discard(String)
    }

    public let worker: String
    /// nil for a tenant's own home.
    public let part: HomePart?
    public var wantsStandby: Bool
    /// The worker that is to be the primary; nil for wherever it is.
    public var wanted: String?
    /// Copies on this worker's disk by id, each with the last record that the worker knew for it.
    public var copies: [String: HomeRecord] = [:]
    /// An empty copy, which serves a tenant without a home and becomes the home with its first definition.
    public var blank: String?
    /// The copy that the tenant's engines have open.
    public var opened: String?
    /// The standby that commits wait for.
    public var feeding: HomeRecord.Copy?
    /// The standby was lost and could not be taken out of the record: nothing can be written.
    public var isFenced = false
    /// As a standby: the primary has shown a sign of life lately.
    public var hearsPrimary = false
    /// Steps that failed in a row. Each try to make a standby goes to another worker.
    public var failures = 0
    /// Running workers to which copies keep failing. A working standby is not given up for one of them.
    public var unreachable: Set<String> = []

    public init(worker: String, part: HomePart? = nil, wantsStandby: Bool) {
        self.worker = worker
        self.part = part
        self.wantsStandby = wantsStandby
    }

    public var isPrimary: Bool { opened != nil && opened != blank }

    /// A copy that nobody can have taken over, for it had no standby: it may be served without asking the store.
    public var undisputed: HomeRecord? {
        lastServed.flatMap { $0.standby == nil ? $0 : nil }
    }

    /// The last record of a copy that was the primary here, unless another copy here is of a later one.
    private var lastServed: HomeRecord? {
        let whole = copies.filter { $0.value.names($0.key) && !$0.value.isAbandoned }
        return whole.sorted { $0.key < $1.key }.first { id, known in
            known.primary == own(id) && !whole.values.contains(where: known.precedes)
        }?.value
    }

    /// The closed copies that were primaries of another history than the record's, and are not marked as abandoned yet.
    /// A restored store's record replaces nothing: it may be the older one.
    package func replaced(by record: HomeRecord?) -> [String] {
        guard let record, record.primary != nil, !record.isRestored, record != HomeRecord("") else { return [] }
        return copies.filter { id, known in
            id != opened && !record.names(id) && known.primary == own(id) && known.origin != record.origin
                && !known.isAbandoned
        }.keys.sorted()
    }

    /// The record that makes the blank copy the home; nil where there is a home.
    public func claim(_ record: HomeRecord?) -> HomeRecord? {
        guard let blank, record?.primary == nil else { return nil }
        return record?.with(primary: own(blank)) ?? HomeRecord(origin: blank, primary: own(blank))
    }

    /// Whether this worker is to start a declared part, for which it needs a blank copy.
    public func isToStart(_ record: HomeRecord?) -> Bool {
        guard let record, part != nil else { return false }
        return record.primary == nil && !record.isDropped && wanted == worker
    }

    /// The record that lets the primary go on without its standby; nil when it is the primary no more.
    public func release(_ record: HomeRecord?) -> HomeRecord? {
        guard let opened, let known = copies[opened], let record, record.primary == own(opened), !record.isDropped,
            !mayHaveForgotten(record, known)
        else { return nil }
        return (record.precedes(known) ? known : record).with(standby: nil)
    }

    /// nil when all is as it should be. `workers` are those whose lease lives.
    public func step(_ record: HomeRecord?, tenant: String, workers: [String: WorkerReport]) -> Step? {
        let home = HomeID(tenant, part)
        if record?.isDropped == true {
            return opened != nil ? .close : (copies.keys.min() ?? blank).map { .discard($0) }
        }
        if let record, let id = superseded(by: record, home, workers) { return .discard(id) }
        guard let opened else { return stepWhileClosed(record, home, workers) }
        guard let known = copies[opened] else {
            return recovery(record, home, workers) ?? (record?.primary == nil ? nil : .close)
        }
        if isFenced || known.overtaker(of: home, among: workers) != nil { return .close }
        // The store has lost its past, or never got the record that names the standby.
        guard let record, !record.precedes(known) else { return .write(known.with(standby: nil)) }
        guard record.primary == own(opened) else { return .close }
        let alone = record.with(standby: nil)
        guard record.standby == feeding, !record.isRestored else { return .write(alone) }
        let isLeaving = workers[worker]?.isDraining ?? false
        let destination = able(workers).first { $0 == wanted }
        guard let standby = record.standby else {
            return (destination ?? (wantsStandby || isLeaving ? candidate(home, workers) : nil)).map {
                .copy(alone, to: $0)
            }
        }
        if let destination, !isLeaving {
            // The closed copy has every commit until the new primary opens, so it can take over again if that fails first.
            return standby.worker == destination
                ? .handOver(record.with(primary: standby).with(standby: own(opened))) : .write(alone)
        }
        guard let report = workers[standby.worker] else { return nil }
        if report.isDraining { return candidate(home, workers) == nil ? nil : .write(alone) }
        if isLeaving { return .handOver(record.with(primary: standby)) }
        let hasBetter = sharesZone(standby.worker, workers) && !inOtherZones(workers).isEmpty
        return hasBetter ? .write(alone) : nil
    }

    /// Puts this worker's own last record in the place of an earlier or missing one.
    private func recovery(_ record: HomeRecord?, _ home: HomeID, _ workers: [String: WorkerReport]) -> Step? {
        guard let known = lastServed, record?.precedes(known) ?? true, isConfirmed(known, home, workers) else {
            return nil
        }
        return .open(known.with(standby: nil))
    }

    /// Whether the workers show that nobody took over after this record of a primary here.
    private func isConfirmed(_ known: HomeRecord, _ home: HomeID, _ workers: [String: WorkerReport]) -> Bool {
        guard known.overtaker(of: home, among: workers) == nil else { return false }
        guard let standby = known.standby else { return true }
        return workers[standby.worker]?.marks[home]?.contains { $0.id == standby.id } ?? false
    }

    /// Whether the store may have lost a promotion that followed the record which a primary here knows.
    private func mayHaveForgotten(_ record: HomeRecord, _ known: HomeRecord) -> Bool {
        guard known.standby != nil, !known.precedes(record) else { return false }
        // A marker is written before the store, so it may be one write ahead.
        return record.isRestored || record.precedes(known) && known != record.with(standby: known.standby)
    }

    private func stepWhileClosed(_ record: HomeRecord?, _ home: HomeID, _ workers: [String: WorkerReport]) -> Step? {
        if let step = recovery(record, home, workers) { return step }
        if isToStart(record) { return claim(record).map { .open($0) } }
        guard let record, let primary = record.primary, record.overtaker(of: home, among: workers) == nil else {
            return nil
        }
        guard primary.worker == worker else {
            let isGone = workers[primary.worker]?.stalled.contains(home.tenant) ?? true
            guard let standby = record.standby, standby.worker == worker, let known = copies[standby.id], isGone,
                !hearsPrimary, !record.precedes(known), !record.isOutranked(home, among: workers)
            else { return nil }
            return .open(record.with(primary: standby))
        }
        guard let known = copies[primary.id] else {
            // A claim whose answer was lost; or else the disk is.
            return primary.id == blank ? .open(record.with(standby: nil)) : record.standby.map { .write(record.with(primary: $0)) }
        }
        if record.isRestored, let former = known.primary, former != primary {
            // It was handed over here and never opened, so its former primary may have taken it back.
            guard workers[former.worker]?.marks[home]?.contains(where: { $0.id == former.id }) == true else {
                return nil
            }
        }
        guard !mayHaveForgotten(record, known) || isConfirmed(known, home, workers) else { return nil }
        guard record.precedes(known) else { return .open(record.with(standby: nil)) }
        return known.primary == primary ? .open(known.with(standby: nil)) : nil
    }

    /// An old copy stays until its successor has shown that it opens.
    private func superseded(by record: HomeRecord, _ home: HomeID, _ workers: [String: WorkerReport]) -> String? {
        if let primary = record.primary, workers[primary.worker]?.serves(home) != true { return nil }
        return copies.filter { id, known in
            guard id != opened, !record.names(id) else { return false }
            return known.names(id) ? record.descends(from: CopyMark(id, known)) : known.precedes(record)
        }.keys.min()
    }

    /// Workers that can take a copy. An older release may be unable to open this one's files.
    private func able(_ workers: [String: WorkerReport]) -> [String] {
        guard let own = workers[worker] else { return [] }
        let able = workers.values.filter { $0.name != worker && !$0.isDraining && $0.link != nil && !$0.isOlder(than: own) }
        return able.map(\.name)
    }

    private func sharesZone(_ other: String, _ workers: [String: WorkerReport]) -> Bool {
        workers[worker]?.zone != nil && workers[worker]?.zone == workers[other]?.zone
    }

    private func inOtherZones(_ workers: [String: WorkerReport]) -> [String] {
        able(workers).filter { !sharesZone($0, workers) && !unreachable.contains($0) }
    }

    private func candidate(_ home: HomeID, _ workers: [String: WorkerReport]) -> String? {
        let apart = workers[worker]?.zone == nil ? [] : inOtherZones(workers)
        let ranked = (apart.isEmpty ? able(workers) : apart).map { (ConsistentHash.weight(home.hashKey, $0), $0) }
            .sorted { $0 > $1 }
        return ranked.isEmpty ? nil : ranked[failures % ranked.count].1
    }

    private func own(_ id: String) -> HomeRecord.Copy { HomeRecord.Copy(worker: worker, id: id) }
}
