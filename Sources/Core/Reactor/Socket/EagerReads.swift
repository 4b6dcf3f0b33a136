// Whether a connection that has just answered looks for the next message by itself, before it goes back to its loop. A client that
// runs on the same processor has often sent it before our send returned; then neither the loop nor epoll is needed. Where nothing is
// found time after time, the look is a system call for nothing: it is left out, but for one in `probeEvery`.
//
//   left    looks in a row before the loop has its turn, so that one busy connection cannot starve the others
//   luck    earned by finding something, spent by finding nothing

struct EagerReads {
    private var left = ReactorLimits.eagerReadsMax
    private var luck: UInt8 = EagerReads.luckMax
    private var skipped: UInt8 = 0

    static let luckMax: UInt8 = 8
    static let probeEvery: UInt8 = 32

    /// Whether to look now.
    mutating func tries() -> Bool {
        guard left > 0 else { return false }
        if luck == 0 {
            skipped += 1
            guard skipped >= Self.probeEvery else { return false }
            skipped = 0
        }
        left -= 1
        return true
    }

    mutating func ended(found: Bool) { luck = found ? min(luck + 4, Self.luckMax) : luck - min(luck, 1) }

    /// The loop has had its turn.
    mutating func rested() { left = ReactorLimits.eagerReadsMax }
}
