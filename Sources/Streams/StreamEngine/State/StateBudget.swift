internal import Platform
internal import Synchronization

/// The memory that all streams of an engine may hold together. Beyond it the largest stream is stopped, which need not
/// be the one that grew last. Any thread.
package final class StateBudget: Sendable {
    private let limit = Atomic<Int>(.max)
    fileprivate let used = Atomic<Int>(0)
    private let stoppedCount = Atomic<Int>(0)
    /// In the order of creation: a stream stands behind those it reads.
    private let accounts = Lock<[StateAccount]>([])

    package var bytesMax: Int {
        get { limit.load(ordering: .relaxed) }
        set { limit.store(newValue, ordering: .relaxed) }
    }

    /// Whether a stream was stopped and is not dropped yet.
    package var hasStopped: Bool { stoppedCount.load(ordering: .acquiring) > 0 }

    package func account(of stream: String) -> StateAccount? {
        let name = stream.lowercased()
        return accounts.withLock { $0.last { $0.stream == name } }
    }

    func open(_ stream: String, inputs: [String]) -> StateAccount {
        let account = StateAccount(stream, inputs: inputs, in: self)
        accounts.withLock { $0.append(account) }
        return account
    }

    func close(_ account: StateAccount) {
        accounts.withLock { accounts in
            accounts.removeAll { $0 === account }
            account.release()
            stoppedCount.store(accounts.count(where: \.isStopped), ordering: .releasing)
        }
    }

    /// Stops the largest stream and its readers, whose input is incomplete from now on.
    fileprivate func enforce() {
        accounts.withLock { accounts in
            guard used.load(ordering: .relaxed) > bytesMax, let largest = accounts.max(by: { $0.bytes < $1.bytes })
            else { return }
            var names = [largest.stream]
            for account in accounts where account === largest || account.inputs.contains(where: names.contains) {
                names.append(account.stream)
                account.stopped.store(true, ordering: .releasing)
                account.release()
            }
            stoppedCount.store(accounts.count(where: \.isStopped), ordering: .releasing)
        }
    }
}

/// One stream's share of a budget. A stopped stream takes no more rows; its state is incomplete and must be dropped.
package final class StateAccount: Sendable {
    fileprivate let stream: String
    fileprivate let inputs: [String]
    fileprivate let stopped = Atomic<Bool>(false)
    package let budget: StateBudget
    /// nil once it no longer counts.
    private let held = Lock<Int?>(0)

    fileprivate init(_ stream: String, inputs: [String], in budget: StateBudget) {
        (self.stream, self.inputs, self.budget) = (stream, inputs, budget)
    }

    package var isStopped: Bool { stopped.load(ordering: .relaxed) }
    package var bytes: Int { held.withLock { $0 ?? 0 } }

    /// Counts more bytes, or fewer.
    package func charge(_ change: Int) {
        if change == 0 { return }
        let total = held.withLock { held -> Int in
            guard let before = held else { return 0 }
            held = before + change
            return budget.used.add(change, ordering: .relaxed).newValue
        }
        if change > 0, total > budget.bytesMax { budget.enforce() }
    }

    fileprivate func release() { held.withLock { _ = budget.used.subtract($0.take() ?? 0, ordering: .relaxed) } }
}
