// What a worker has of one home, a tenant's or a part's, and what it does next. Three rules keep every acknowledged commit, without any clock:
//
//   1. While the record names a standby, or may come to, the primary acknowledges only what the standby has on its disk.
//   2. To go on without its standby, the primary first takes it out of the record. That fails once the standby was promoted.
//   3. A promoted standby stops following before it opens its copy, so the old primary can acknowledge nothing more.
//
// Leases only decide when a standby tries. Commits under `synchronous_commit = local` are exempt from the first rule.
//
// A home moves by the same steps: the primary makes the wanted worker its standby, closes, and names that copy as the primary.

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

    public init(worker: String, part: HomePart? = nil, wantsStandby: Bool) {
        self.worker = worker
        self.part = part
        self.wantsStandby = wantsStandby
    }

    public var isPrimary: Bool { opened != nil && opened != blank }

    /// A copy that nobody can have taken over, for it had no standby: it may be served without asking the store.
    public var undisputed: HomeRecord? {
        copies.sorted { $0.key < $1.key }.first { $0.value.primary == own($0.key) && $0.value.standby == nil }?.value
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
        guard let opened, let known = copies[opened], let record, record.primary == own(opened), !record.isDropped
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
        guard let opened else { return stepWhileClosed(record, workers) }
        guard let known = copies[opened] else { return record?.primary == nil ? nil : .close }
        if isFenced { return .close }
        // The store has lost its past, or never got the record that names the standby.
        guard let record, !record.precedes(known) else { return .write(known.with(standby: nil)) }
        guard record.primary == own(opened) else { return .close }
        let alone = record.with(standby: nil)
        guard record.standby == feeding else { return .write(alone) }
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
        return isLeaving ? .handOver(record.with(primary: standby)) : nil
    }

    private func stepWhileClosed(_ record: HomeRecord?, _ workers: [String: WorkerReport]) -> Step? {
        if let known = undisputed, record?.precedes(known) ?? true { return .open(known.with(standby: nil)) }
        if isToStart(record) { return claim(record).map { .open($0) } }
        guard let record, let primary = record.primary else { return nil }
        guard primary.worker == worker else {
            guard let standby = record.standby, standby.worker == worker, copies[standby.id] != nil, workers[primary.worker] == nil, !hearsPrimary else { return nil }
            return .open(record.with(primary: standby))
        }
        guard let known = copies[primary.id] else {
            // A claim whose answer was lost; or else the disk is.
            return primary.id == blank ? .open(record.with(standby: nil)) : record.standby.map { .write(record.with(primary: $0)) }
        }
        guard record.precedes(known) else { return .open(record.with(standby: nil)) }
        // A store that has forgotten more than the last write may have forgotten a promotion too.
        return known == record.with(standby: known.standby) ? .open(known.with(standby: nil)) : nil
    }

    /// An old copy stays until its successor has shown that it opens.
    private func superseded(by record: HomeRecord, _ home: HomeID, _ workers: [String: WorkerReport]) -> String? {
        if let primary = record.primary, workers[primary.worker]?.serves(home) != true { return nil }
        return copies.filter { $0.key != opened && !record.names($0.key) && $0.value.precedes(record) }.keys.min()
    }

    /// Workers that can take a copy. An older release may be unable to open this one's files.
    private func able(_ workers: [String: WorkerReport]) -> [String] {
        guard let own = workers[worker] else { return [] }
        let able = workers.values.filter { $0.name != worker && !$0.isDraining && $0.link != nil && !$0.isOlder(than: own) }
        return able.filter { part == nil || $0.hostsParts }.map(\.name)
    }

    private func candidate(_ home: HomeID, _ workers: [String: WorkerReport]) -> String? {
        let ranked = able(workers).map { (ConsistentHash.weight(home.hashKey, $0), $0) }.sorted { $0 > $1 }
        return ranked.isEmpty ? nil : ranked[failures % ranked.count].1
    }

    private func own(_ id: String) -> HomeRecord.Copy { HomeRecord.Copy(worker: worker, id: id) }
}
