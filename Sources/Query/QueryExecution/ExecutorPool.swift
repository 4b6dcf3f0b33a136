package import Base
internal import Caching
package import DuckDBKit
internal import Platform

/// The engine's connections, shared by all sessions. Blocking: call it on the pool's threads.
package final class ExecutorPool: Sendable {
    private struct State {
        var idle: [Executor] = []
        var made = 0
    }

    package let executorsMax: Int
    private let database: Database
    private let admission: AggregateAdmission
    private let defersJoinIndexes: Bool
    private let binds: Counter
    let planBudget: SharedBudget = SharedBudget()
    private let state = Lock(State())

    package init(
        database: Database, executorsMax: Int, admission: AggregateAdmission, defersJoinIndexes: Bool, binds: Counter
    ) {
        (self.admission, self.defersJoinIndexes, self.binds) = (admission, defersJoinIndexes, binds)
        self.database = database
        self.executorsMax = executorsMax
    }

    /// DuckDB reckons a statement's progress only for its progress bar; nothing is printed.
    private static let progressSettings =
        "SET enable_progress_bar_print = false; SET progress_bar_time = 0; SET enable_progress_bar = true"

    /// Executors there are, and how many of them nobody uses.
    package var counts: (made: Int, idle: Int) { state.withLock { ($0.made, $0.idle.count) } }

    /// The preferred executor if it is idle, or one that has the profile applied, or any, or a new one.
    package func checkOut(preferring number: Int?, _ profile: ExecutionProfile) throws(LeibrixError) -> Executor {
        enum Found { case idle(Executor), make(Int), none }
        let found = state.withLock { state -> Found in
            let index =
                state.idle.lastIndex { $0.number == number && $0.profile == profile }
                ?? state.idle.lastIndex { $0.profile == profile } ?? state.idle.indices.last
            if let index { return .idle(state.idle.remove(at: index)) }
            guard state.made < executorsMax else { return .none }
            state.made += 1
            return .make(state.made)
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
                hint: "Read results to their end, or close cursors and transactions.")
        }
    }

    /// Has idle executors evict the plans beyond their share. It takes one at a time, so that statements find the others.
    func trimIdlePlans() {
        for executor in state.withLock({ $0.idle }) where planBudget.isExceeded {
            let place: Int? = state.withLock { state in
                guard let place = state.idle.firstIndex(where: { $0 === executor }) else { return nil }
                state.idle.remove(at: place)
                return place
            }
            guard let place else { continue }
            executor.trimPlans()
            state.withLock { $0.idle.insert(executor, at: min(place, $0.idle.count)) }
        }
    }

    /// Has idle executors forget their plans, with what these hold. Whether that was worth something.
    package func giveUpMemory() -> Bool {
        let idle = state.withLock { state in
            defer { state.idle = [] }
            return state.idle
        }
        guard let first = idle.first else { return false }
        let before = first.connection.instanceMemoryBytes
        for executor in idle { executor.forget() }
        let freed = before - min(before, first.connection.instanceMemoryBytes)
        state.withLock { $0.idle += idle }
        return freed >= ExecutionLimits.memoryWorthGivingUp
    }

    package func giveBack(_ executor: Executor) {
        executor.settle()
        executor.connection.deferJoinIndexes(defersJoinIndexes)
        binds.add(executor.connection.takeBinds())
        state.withLock { $0.idle.append(executor) }
    }
}
