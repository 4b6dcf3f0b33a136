/// Exponential backoff: each wait is twice the one before it, up to a limit. The unit is the caller's.
package struct Backoff<Wait: FixedWidthInteger & Sendable>: Sendable {
    private let first: Wait
    private let longest: Wait

    package init(first: Wait, longest: Wait) { (self.first, self.longest) = (first, longest) }

    package init(_ waits: ClosedRange<Wait>) { self.init(first: waits.lowerBound, longest: waits.upperBound) }

    /// The first wait, doubled so many times.
    package func wait(doublings: Int) -> Wait {
        (0..<min(max(doublings, 0), Wait.bitWidth)).reduce(min(first, longest)) { wait, _ in doubled(wait) }
    }

    /// The wait that follows another one; the first after 0.
    package func wait(after previous: Wait) -> Wait { max(doubled(previous), min(first, longest)) }

    /// Between half of the wait and all of it, and at least 1, so that the clients of one failed system do not come back
    /// at once. `jitter` is from 0 to 1.
    package func wait(doublings: Int, jitter: Double) -> Wait {
        let whole = wait(doublings: doublings)
        return max(whole / 2 + Wait(Double(whole - whole / 2) * jitter), 1)
    }

    private func doubled(_ wait: Wait) -> Wait { wait > longest / 2 ? longest : wait * 2 }
}
