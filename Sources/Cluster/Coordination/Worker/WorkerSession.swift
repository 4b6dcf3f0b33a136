// A worker's tie to the cluster: a lease, and its report under it. Whatever happens to the lease, the store or the leader, the worker goes
// on serving what it has, and asks again for ever.

public struct WorkerSession: Sendable {
    public enum Event: Sendable, Hashable {
        case start
        case leaseGranted(Int64, askedMS: Int64)
        case leaseKept(askedMS: Int64)
        case leaseEnded
        /// The store did not answer.
        case failed
        /// What the worker has to say changed.
        case report(WorkerReport)
        /// It was written under this lease.
        case reported(WorkerReport, lease: Int64)
        /// The store was read anew. If it was restored, it has an earlier report under the same lease.
        case storeReread
        case tick
    }

    public enum Action: Sendable, Hashable {
        case askForLease
        case keepLease(Int64)
        case write(WorkerReport, lease: Int64)
    }

    /// Between two tries while the store does not answer.
    static let retryMS: Int64 = 500

    let leaseMS: Int64
    private var lease: Int64?
    private var askedMS: Int64 = .min / 2
    private var wanted: WorkerReport?
    private var written: WorkerReport?
    /// A write whose answer does not come is made again.
    private var writingSinceMS: Int64?

    public init(leaseMS: Int64) { self.leaseMS = leaseMS }

    public var isRegistered: Bool { lease != nil && written != nil }

    public mutating func handle(_ event: Event, nowMS: Int64) -> [Action] {
        switch event {
        case .start: return ask(nowMS)
        case .leaseGranted(let granted, _):
            lease = granted
            written = nil
            writingSinceMS = nil
            return write(nowMS)
        case .leaseKept: return write(nowMS)
        case .leaseEnded:
            lease = nil
            written = nil
            return ask(nowMS)
        case .failed:
            writingSinceMS = nil
            return []
        case .report(let report):
            wanted = report
            return write(nowMS)
        case .reported(let report, let under):
            // What hangs on an earlier lease is gone, or soon will be.
            guard under == lease else { return [] }
            writingSinceMS = nil
            written = report
            return write(nowMS)
        case .storeReread:
            written = nil
            return write(nowMS)
        case .tick:
            guard let lease else { return nowMS - askedMS >= Self.retryMS ? ask(nowMS) : [] }
            guard nowMS - askedMS >= leaseMS / 4 else { return write(nowMS) }
            askedMS = nowMS
            return [.keepLease(lease)] + write(nowMS)
        }
    }

    private mutating func ask(_ nowMS: Int64) -> [Action] {
        askedMS = nowMS
        return [.askForLease]
    }

    private mutating func write(_ nowMS: Int64) -> [Action] {
        guard let lease, let wanted, wanted != written, nowMS - (writingSinceMS ?? .min / 2) >= Self.retryMS else { return [] }
        writingSinceMS = nowMS
        return [.write(wanted, lease: lease)]
    }
}
