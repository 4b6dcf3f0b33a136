internal import Platform
internal import Synchronization

/// The timers of an engine's maintenance and checkpoints. They run while transactions do, and for a while afterwards.
final class TableTimers: Sendable {
    enum Kind: String {
        case maintenance = "tables"
        case checkpoints
    }

    /// A round frees what the one before has retired.
    private static let followUps: Int = 6

    private let timers = Lock<[Kind: DemandTimer]>([:])
    /// Both timers know of the last work.
    private let isNoted = Atomic<Bool>(false)

    func start(_ kind: Kind, periodMS: Int, _ body: @escaping DemandTimer.Body) {
        let timer = DemandTimer(name: kind.rawValue, periodMS: periodMS, followUps: Self.followUps) { [weak self] in
            self?.isNoted.store(false, ordering: .sequentiallyConsistent)
            return body()
        }
        timers.withLock { $0[kind] = $0[kind] ?? timer }
        timer.noteWork()
    }

    func stop(_ kind: Kind) { timers.withLock { $0.removeValue(forKey: kind) }?.stop() }

    func isRunning(_ kind: Kind) -> Bool { timers.withLock { $0[kind] != nil } }

    /// Every transaction calls it, so it costs one atomic read except once a period.
    func noteWork() {
        guard !isNoted.load(ordering: .sequentiallyConsistent),
            !isNoted.exchange(true, ordering: .sequentiallyConsistent)
        else { return }
        for timer in timers.withLock({ Array($0.values) }) { timer.noteWork() }
    }
}

extension TableEngine {
    /// After a round: when the next one is needed even if no transaction begins.
    func nextMaintenanceMS(periodMS: Int) -> Int? {
        // An open transaction leaves versions to collect when it ends, and a replica's commits begin none.
        if snapshots.count > 0 || configuration.isReplica { timers.noteWork() }
        let expires: Bool = configuration.expiresRows && !configuration.isReplica
        let now: UInt64 = configuration.clock.monotonicNanos()
        let deadlines: [UInt64?] = [expires ? nextExpiryNanos : nil, nextCheckNanos]
        return deadlines.compactMap(\.self).min().map { max(Int(($0 - min($0, now)) / 1_000_000), periodMS) }
    }
}
