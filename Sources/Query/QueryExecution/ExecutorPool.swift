package import Base
internal import Caching
package import DuckDBKit
internal import Platform

/// The engine's connections, shared by all sessions. Blocking: call it on the pool's threads.
package final class ExecutorPool: Sendable {
    private struct State {
        /// The one that was used last is at the end.
        var idle: [Executor] = []
        /// Idle ones that are out of `idle` to give up plans. They count against no limit.
        var trimmed: Int = 0
        var made = 0
        var lastNumber: Int = 0
        var overlaps: Int = 0
        var sweeps: Int = 0

        var busy: Int { made - idle.count - trimmed }
    }

    package let executorsMax: Int
    private let keptMax: Int
    private let database: Database
    private let admission: AggregateAdmission
    private let defersJoinIndexes: Bool
    private let binds: Counter
    let planBudget: SharedBudget = SharedBudget()
    private let state = Lock(State())
    private let optimizerRuns: Counter

    /// `keptMax` executors, one for each thread, are never closed.
    package init(
        database: Database, executorsMax: Int, keptMax: Int, admission: AggregateAdmission, defersJoinIndexes: Bool,
        binds: Counter, optimizerRuns: Counter
    ) {
        (self.keptMax, self.optimizerRuns) = (keptMax, optimizerRuns)
        (self.admission, self.defersJoinIndexes, self.binds) = (admission, defersJoinIndexes, binds)
        self.database = database
        self.executorsMax = executorsMax
    }

    /// DuckDB reckons a statement's progress only for its progress bar; nothing is printed.
    private static let progressSettings =
        "SET enable_progress_bar_print = false; SET progress_bar_time = 0; SET enable_progress_bar = true"

    /// Executors there are, and how many of them nobody uses.
    package var counts: (made: Int, idle: Int) { state.withLock { ($0.made, $0.made - $0.busy) } }

    /// Changes during every statement that shares the engine with another.
    package var overlaps: Int { state.withLock { $0.overlaps } }

    /// The preferred executor if it is idle, or one that has the profile applied, or any, or a new one.
    /// One that `isBorrowed` comes back within its turn, so the threads limit those. A block that holds an executor
    /// borrows another to plan its next statement, and must not fail when all are held.
    package func checkOut(
        preferring number: Int?, _ profile: ExecutionProfile, lane: Admission.Lane = .statements,
        isBorrowed: Bool = false
    ) throws(LeibrixError) -> Executor {
        let busyMax: Int =
            isBorrowed ? .max : executorsMax + (lane == .reserve ? keptMax + ExecutionLimits.reservedExecutors : 0)
        enum Found {
            case idle(Executor)
            case make(Int)
            case none
        }
        let found = state.withLock { state -> Found in
            guard state.busy < busyMax else { return .none }
            if state.busy > 0 { state.overlaps &+= 1 }
            let index =
                state.idle.lastIndex { $0.number == number && $0.profile == profile }
                ?? state.idle.lastIndex { $0.profile == profile } ?? state.idle.indices.last
            if let index { return .idle(state.idle.remove(at: index)) }
            state.made += 1
            state.lastNumber += 1
            return .make(state.lastNumber)
        }
        switch found {
        case .idle(let executor): return executor
        case .make(let number):
            do throws(LeibrixError) {
                let connection = try database.connect()
                try connection.execute(Self.progressSettings)
                connection.collectFacts()
                connection.deferJoinIndexes(defersJoinIndexes)
                return Executor(number: number, connection: connection, admission: admission, budget: planBudget)
            } catch {
                state.withLock { $0.made -= 1 }
                throw error
            }
        case .none:
            throw LeibrixError(
                .queueFull, "all \(executorsMax) executors are held by open cursors, portals and transactions",
                hint: "Read results to their end, close cursors and transactions, or raise max_executors.")
        }
    }

    /// Has idle executors evict the plans beyond their share. It takes one at a time, so that statements find the others.
    func trimIdlePlans() {
        for executor in state.withLock({ $0.idle }) where planBudget.isExceeded {
            let place: Int? = state.withLock { state in
                guard let place = state.idle.firstIndex(where: { $0 === executor }) else { return nil }
                state.idle.remove(at: place)
                state.trimmed += 1
                return place
            }
            guard let place else { continue }
            executor.trimPlans()
            putBack([executor], at: place)
        }
    }

    /// Has idle executors forget their plans, with what these hold. Whether that was worth something.
    package func giveUpMemory() -> Bool {
        let idle = state.withLock { state in
            state.trimmed += state.idle.count
            defer { state.idle = [] }
            return state.idle
        }
        guard let first = idle.first else { return false }
        let before = first.connection.instanceMemoryBytes
        for executor in idle { executor.forgetPlans() }
        let freed = before - min(before, first.connection.instanceMemoryBytes)
        putBack(idle, at: 0)
        return freed >= ExecutionLimits.memoryWorthGivingUp
    }

    private func putBack(_ trimmed: [Executor], at place: Int) {
        state.withLock { state in
            state.idle.insert(contentsOf: trimmed, at: min(place, state.idle.count))
            state.trimmed -= trimmed.count
        }
    }

    package func giveBack(_ executor: Executor) {
        executor.settle()
        executor.connection.deferJoinIndexes(defersJoinIndexes)
        binds.add(executor.connection.takeBinds())
        optimizerRuns.add(executor.connection.takeOptimizerRuns())
        state.withLock { state in
            executor.usedAtSweep = state.sweeps
            state.idle.append(executor)
        }
    }

    /// Whether `sweep` has executors left to close.
    var hasSurplus: Bool { state.withLock { $0.idle.count > keptMax } }

    /// It is called once a second, and closes the executors that have long been idle.
    package func sweep() {
        // The connections close after the lock is released.
        let closed: [Executor] = state.withLock { state in
            state.sweeps += 1
            let oldest: Int = state.sweeps - ExecutionLimits.executorIdleSeconds
            let unused: [Executor] = Array(state.idle.dropLast(keptMax).prefix { $0.usedAtSweep < oldest })
            state.idle.removeFirst(unused.count)
            state.made -= unused.count
            return unused
        }
        extendLifetime(closed)
    }
}
