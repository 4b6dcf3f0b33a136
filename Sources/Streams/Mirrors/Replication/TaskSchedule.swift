internal import Backoff
internal import Catalog

/// Decides which snapshot or verification runs next in the background. Pure.
struct TaskSchedule {
    struct Task: Sendable, Equatable {
        var ids: [TableID]
        var isVerification: Bool
    }

    private struct Pause {
        var failures = 0
        var untilNanos: UInt64 = 0
    }

    private var snapshots: [TableID: Pause] = [:]
    private var verifications: [TableID: Pause] = [:]
    /// Each mirror's latest successful snapshots.
    private var recent: [TableID: [ClosedRange<UInt64>]] = [:]

    /// A table that is altered all the time must not have its source scanned all the time.
    private func isResting(_ id: TableID, nanos: UInt64) -> Bool {
        guard let runs = recent[id], runs.count >= MirrorLimits.snapshotBurst, let last = runs.last else {
            return false
        }
        return nanos < last.upperBound + max(MirrorLimits.snapshotRestNanos, 4 * (last.upperBound - last.lowerBound))
    }

    mutating func next(of mirrors: [MirroredTable], nanos: UInt64, micros: Int64) -> Task? {
        let stale = mirrors.filter { $0.isRunning && !$0.isFollowed }.map(\.id)
        snapshots = snapshots.filter { stale.contains($0.key) }
        let ids = Set(mirrors.map(\.id))
        verifications = verifications.filter { ids.contains($0.key) }
        // Together they come back at one moment of the source. After a failure one must not hold up the others.
        recent = recent.filter { ($0.value.last?.upperBound ?? 0) + MirrorLimits.snapshotPeriodNanos > nanos }
        let untried = stale.filter { snapshots[$0] == nil && !isResting($0, nanos: nanos) }
        if !untried.isEmpty { return Task(ids: untried, isVerification: false) }
        let waiting = snapshots.filter { $0.value.untilNanos <= nanos }
        if let id = waiting.min(by: { $0.value.untilNanos < $1.value.untilNanos })?.key {
            return Task(ids: [id], isVerification: false)
        }
        let due = mirrors.filter { mirror in
            let elapsedMS = (micros - mirror.state.provenMicros) / 1_000
            let (state, pause) = (mirror.state, verifications[mirror.id] ?? Pause())
            // A new partition costs no scan of the whole table, so it need not wait for the last one's rest.
            let hasRested = pause.untilNanos <= nanos || !state.newPartitions.isEmpty && pause.failures == 0
            return mirror.isFollowed && hasRested
                && (state.unverifiedReason != nil || elapsedMS >= state.settings.verifyIntervalMS ?? .max)
        }
        return due.min { $0.state.provenMicros < $1.state.provenMicros }.map {
            Task(ids: [$0.id], isVerification: true)
        }
    }

    mutating func ended(_ task: Task, hasFailed: Bool, _ nanos: ClosedRange<UInt64>) {
        for id in task.ids {
            let failures =
                hasFailed ? min(((task.isVerification ? verifications : snapshots)[id]?.failures ?? 0) + 1, 7) : 0
            guard task.isVerification else {
                let waitMS = Backoff(MirrorLimits.retryMS).wait(doublings: failures)
                snapshots[id] =
                    hasFailed
                    ? Pause(failures: failures, untilNanos: nanos.upperBound + UInt64(waitMS) * 1_000_000) : nil
                if hasFailed { continue }
                let runs = recent[id, default: []].filter {
                    $0.upperBound + MirrorLimits.snapshotPeriodNanos > nanos.lowerBound
                }
                recent[id] = (runs + [nanos]).suffix(MirrorLimits.snapshotBurst)
                continue
            }
            let least = Backoff(first: MirrorLimits.verifyRestNanos, longest: .max).wait(doublings: failures)
            let rest = max(least, 10 * (nanos.upperBound - nanos.lowerBound))
            verifications[id] = Pause(failures: failures, untilNanos: nanos.upperBound + rest)
        }
    }
}
