internal import Platform
internal import Synchronization

/// The memory that all streams of an engine may hold together. Beyond it the largest stream is stopped, which need not
/// be the one that grew last. Any thread.
package final class StateBudget: Sendable {
    private let limit = Atomic<Int>(.max)
    fileprivate let used = Atomic<Int>(0)
    private let stoppedCount = Atomic<Int>(0)
    private let isNewlyStopped = Atomic<Bool>(false)
    /// In the order of creation: a stream stands behind those it reads.
    private let accounts = Lock<[StateAccount]>([])

    package var bytesMax: Int {
        get { limit.load(ordering: .relaxed) }
        set { limit.store(newValue, ordering: .relaxed) }
    }

    /// Whether a stream was stopped and is not dropped yet.
    package var hasStopped: Bool { stoppedCount.load(ordering: .acquiring) > 0 }

    /// Whether one was stopped since `takeNewlyStopped`.
    package var hasNewlyStopped: Bool { isNewlyStopped.load(ordering: .acquiring) }
    package func takeNewlyStopped() -> Bool { isNewlyStopped.exchange(false, ordering: .acquiringAndReleasing) }

    package func account(of stream: String) -> StateAccount? {
        let name = stream.lowercased()
        return accounts.withLock { $0.last { $0.stream == name } }
    }

    /// `late` is the name of its late rows. A stream that reads a stopped one begins stopped.
    func open(_ stream: String, inputs: [String], late: String? = nil) -> StateAccount {
        let account = StateAccount(stream, inputs: inputs, late: late, in: self)
        accounts.withLock { accounts in
            let limit = accounts.first { $0.isStopped && $0.outputs.contains(where: inputs.contains) }?.stoppedAtBytes
            accounts.append(account)
            guard let limit else { return }
            account.stop(at: limit)
            noteStopped(accounts)
        }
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
            var names: [String] = []
            for account in accounts where account === largest || account.inputs.contains(where: names.contains) {
                names += account.outputs
                account.stop(at: bytesMax)
            }
            noteStopped(accounts)
        }
    }

    private func noteStopped(_ accounts: [StateAccount]) {
        stoppedCount.store(accounts.count(where: \.isStopped), ordering: .releasing)
        isNewlyStopped.store(true, ordering: .releasing)
    }
}

/// One stream's share of a budget. A stopped stream takes no more rows; its state is incomplete.
package final class StateAccount: Sendable {
    fileprivate let stream: String
    fileprivate let inputs: [String]
    /// The names under which others read it.
    fileprivate let outputs: [String]
    /// The limit that stopped it, or -1.
    private let stoppedAt = Atomic<Int>(-1)
    /// The stream was dropped while a lane ran it.
    let isAbandoned: Atomic<Bool> = Atomic(false)
    package let budget: StateBudget
    /// nil once it no longer counts.
    private let held = Lock<Int?>(0)

    fileprivate init(_ stream: String, inputs: [String], late: String?, in budget: StateBudget) {
        outputs = [stream] + (late.map { [$0] } ?? [])
        (self.stream, self.inputs, self.budget) = (stream, inputs, budget)
    }

    package var isStopped: Bool { stoppedAt.load(ordering: .relaxed) >= 0 }
    package var stoppedAtBytes: Int? { isStopped ? stoppedAt.load(ordering: .relaxed) : nil }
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

    fileprivate func stop(at limit: Int) {
        stoppedAt.store(limit, ordering: .releasing)
        release()
    }

    fileprivate func release() { held.withLock { _ = budget.used.subtract($0.take() ?? 0, ordering: .relaxed) } }
}
