// The datasets of a tenant that is suspended and resumes. It has not polled meanwhile, so the refreshes that are due
// start at once, and statements wait for them: no rows are older than `refresh` promises, unless a warning says so.
package import Base
package import Catalog
internal import Platform
internal import Synchronization

package struct DatasetResume: Sendable {
    /// By the dataset's id: when a refresh last succeeded. One that is missing is due.
    package var confirmedMicros: [Int64: Int64]
    package var waitMS: Int64

    package init(confirmedMicros: [Int64: Int64], waitMS: Int64) {
        (self.confirmedMicros, self.waitMS) = (confirmedMicros, waitMS)
    }
}

extension EngineState {
    /// CREATE DATASET and REFRESH promise a load, which goes on without their client. So they count from their poll on.
    fileprivate var hasLoads: Bool {
        pendingLoads > 0 || datasets.values.contains { $0.lane.hasForced || $0.lane.isRunning && $0.published == nil }
    }
}

extension DatasetEngine {
    /// A statement that waits looks again at each of its rounds.
    private static let resumeTimer = Deadlines()

    /// For the next `DatasetResume`.
    package var confirmedMicros: [Int64: Int64] {
        state.withLock { state in
            let known = state.datasets.values.compactMap { one in one.confirmedMicros.map { (one.record.id, $0) } }
            return Dictionary(known, uniquingKeysWith: min)
        }
    }

    package var hasLoads: Bool { state.withLock { $0.hasLoads } }
    package var hasShards: Bool { state.withLock { $0.datasets.values.contains { $0.spec.sharding != nil } } }

    /// Unless a load runs, none begins from now on, and `shutdown` must follow. Returns whether that is so.
    package func stopIfNoLoads() -> Bool {
        state.withLock { state in
            guard !state.hasLoads else { return false }
            state.isStopping = true
            return true
        }
    }

    package func resumingDatasets(tenant: String) -> [String] {
        guard hasResuming.load(ordering: .relaxed) else { return [] }
        return state.withLock { state in
            state.datasets.values.filter { $0.isResuming && $0.spec.tenant == tenant }.map(\.spec.name)
        }
    }

    /// Returns nil once the dataset's refresh has ended, and the dataset as stale if the time for that is up.
    package func awaitResume(
        of key: TenantName, atMostMS: Int?, check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> StaleDataset? {
        let deadlineMS: Int64 = min(
            state.withLock { $0.resumeDeadlineMS }, atMostMS.map { steadyMS + Int64($0) } ?? .max)
        while steadyMS < deadlineMS, state.withLock({ $0.datasets[key]?.isResuming == true }) {
            await withCheckedContinuation { (waiting: CheckedContinuation<Void, Never>) in
                _ = Self.resumeTimer.arm(milliseconds: 1) { waiting.resume() }
            }
            try check()
        }
        let now: Int64 = nowMicros
        return state.withLock { state in
            guard let dataset = state.datasets[key], dataset.isResuming else { return nil }
            let since: Int64 = dataset.confirmedMicros ?? dataset.record.flippedMicros ?? now
            return StaleDataset(
                dataset.spec, sinceMicros: since, nowMicros: now,
                failure: LeibrixError(.notReady, "The tenant has resumed, and the statement could wait no longer."))
        }
    }

    /// After recovery, before the first tick.
    func scheduleFirstPolls() {
        let (now, wallMicros): (Int64, Int64) = (steadyMS, nowMicros)
        // One phase for all datasets, so that those of a catalog are still polled together.
        let phase: Double = 0.1 + 0.9 * Double(Random.integer(UInt32.self)) / Double(UInt32.max)
        let held: [TenantName] = known.filter(configuration.loads)
        state.withLock { state in
            for key in held {
                guard var dataset = state.datasets[key] else { continue }
                defer { state.datasets[key] = dataset }
                let confirmed: Int64? = configuration.resume?.confirmedMicros[dataset.record.id]
                dataset.confirmedMicros = dataset.confirmedMicros ?? confirmed
                guard let periodMS = dataset.schedule.periodMS, dataset.schedule.failures == 0 else { continue }
                guard configuration.resume != nil else {
                    if configuration.spreadsPolls {
                        dataset.schedule.advance(to: now + Int64(Double(periodMS) * phase))
                    }
                    continue
                }
                // A clock that was set back proves nothing about the rows' age.
                let ageMS: Int64? = dataset.confirmedMicros.flatMap {
                    $0 <= wallMicros ? (wallMicros - $0) / 1_000 : nil
                }
                let leftMS: Int64 = max(periodMS - (ageMS ?? periodMS), 0)
                dataset.schedule.advance(to: now + leftMS)
                dataset.isResuming =
                    leftMS == 0 && dataset.published != nil && dataset.spec.isNamed
                    && dataset.spec.sharding == nil
            }
            guard let resume = configuration.resume else { return }
            (state.resumeDeadlineMS, state.verifyDueMS) = (now + resume.waitMS, now + DatasetLimits.resumeVerifyMS)
            hasResuming.store(state.datasets.values.contains(where: \.isResuming), ordering: .relaxed)
        }
    }
}
