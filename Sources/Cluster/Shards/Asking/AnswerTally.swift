internal import Base
internal import Platform

/// Checks that the answers to a stage count each shard, or each period, exactly once. Answers are known by the numbers
/// under which the statement gathers their pieces.
final class AnswerTally: Sendable {
    private struct State {
        /// The statement holds pieces of these.
        var begun: Set<Int> = []
        var complete: Set<Int> = []
        var covered: [Int64] = []
    }

    private let state = Lock(State())

    /// `piece` is nil when those so far no longer count.
    func note(_ piece: ArraySlice<UInt8>?, of answer: Int) {
        state.withLock { state in
            if piece == nil { state.begun.remove(answer) } else { state.begun.insert(answer) }
        }
    }

    /// Before a worker is asked.
    func willAsk(for answer: Int) throws(LeibrixError) {
        try Invariant.require(
            state.withLock { !$0.begun.contains(answer) }, "the pieces of one answer come from one copy")
    }

    /// `units` are the shards or periods that its worker was asked for.
    func noteEnd(of answer: Int, covering units: [Int64]) {
        state.withLock { state in
            state.complete.insert(answer)
            state.covered += units
        }
    }

    /// Before the statement reads any of the pieces.
    func requireEachOnce(of needed: some Sequence<Int64>) throws(LeibrixError) {
        let state: State = state.withLock { $0 }
        let covered = Set(state.covered)
        try Invariant.require(state.begun == state.complete, "a stage has the pieces of its complete answers alone")
        try Invariant.require(covered.count == state.covered.count, "no shard or period is counted twice")
        try Invariant.require(needed.allSatisfy(covered.contains), "each shard or period that a stage needs is counted")
    }
}
