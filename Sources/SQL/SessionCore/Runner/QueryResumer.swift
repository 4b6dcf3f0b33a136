// A call inside the engine must not wait, since it holds an executor. It ends its query instead; the session provides what
// the call lacks, and the query is resumed by running it once more. Unlike a restart that undoes nothing, and it is bounded
// by progress and by the statement's timeouts, not by a count.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import Platform
internal import TableEngine

/// What a query's run has ended for.
private enum Suspension {
    /// Functions that run statements; `taken` is how many earlier answers the run has used.
    case calls([CalledFunctions.Call], taken: Int)
    case advisoryLock(AdvisoryRequest)
}

struct QueryResumer {
    let session: SQLSession
    /// False for a query that names no table, and so has not begun a statement of the tables' transaction.
    var hasSnapshot: Bool = true

    /// Runs in a row that get no further than an earlier one. Threads may overtake each other a few times.
    private static let idleRunsMax = 8

    /// Starts a query; again for as long as its calls need answers or locks.
    func run<T>(_ control: StatementControl, _ start: () async throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    {
        let outer = session.calls.withLock { exchange(&$0, with: CalledFunctions()) }
        var replay = Replay()
        var snapshot: TableTransaction.StatementSnapshot?
        var view: TableTransaction.KeptView?
        defer {
            snapshot?.end()
            replay.end()
            session.calls.withLock { calls in
                let notices = exchange(&calls, with: outer).notices
                calls.notices += notices
            }
            session.settleLocks()
        }
        var (furthest, idleRuns) = (-1, 0)
        while true {
            session.calls.withLock { [replay] calls in
                calls.replay = replay
                calls.begin()
            }
            do throws(LeibrixError) {
                snapshot?.isScanned = true
                defer { snapshot?.isScanned = false }
                return try await start()
            } catch {
                switch takeSuspension() {
                case nil: throw error
                case .calls(let wanted, let taken)?:
                    guard replay.rewind() else { continue }
                    (furthest, idleRuns) = taken > furthest ? (taken, 0) : (furthest, idleRuns + 1)
                    guard idleRuns < Self.idleRunsMax else { throw Self.changingArguments }
                    snapshot = snapshot ?? session.tables?.keepStatementSnapshot()
                    if view == nil, wanted.contains(where: isOfFunction) { view = try keepView(snapshot) }
                    try await session.answer(wanted, at: view, control)
                case .advisoryLock(let request)?:
                    // The next run must call the lock functions again, to find the locks that are carried over.
                    exchange(&replay, with: Replay()).end()
                    (furthest, idleRuns) = (-1, 0)
                    try await session.carryLocks(waitingFor: request, control)
                }
            }
        }
    }

    private func isOfFunction(_ call: CalledFunctions.Call) -> Bool {
        session.tableCatalog.function(call.function)?.isProcedure == false
    }

    /// What the query sees, before any of its functions has written.
    private func keepView(_ snapshot: TableTransaction.StatementSnapshot?) throws(LeibrixError)
        -> TableTransaction.KeptView
    {
        if let outer = session.nesting.callerView { return outer }
        guard hasSnapshot, let snapshot, let tables = session.tables else {
            return TableTransaction.KeptView(try session.tablesForStatement())
        }
        snapshot.isScanned = true
        defer { snapshot.isScanned = false }
        return TableTransaction.KeptView(tables)
    }

    private func takeSuspension() -> Suspension? {
        let (wanted, taken) = session.calls.withLock { ($0.takeWanted(), $0.taken) }
        return wanted.isEmpty ? session.advisory.takeWanted().map { .advisoryLock($0) } : .calls(wanted, taken: taken)
    }

    private static let changingArguments = LeibrixError(
        .notSupported, "a function's arguments change each time that it is called",
        hint:
            "They come from what the function itself changes, such as pg_catalog: compute them in a statement of their own."
    )
}
