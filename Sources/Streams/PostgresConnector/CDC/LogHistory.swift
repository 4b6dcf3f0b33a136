// Whether a server's log is still the one that was applied. A restored disk or a promoted standby has the slot, and may
// have written other transactions at the same positions.
//
// The anchor is the last transaction that was received: its commit's position, and a digest of its id and time. The log
// is the same up to the applied position if
//
// 1. the slot was confirmed beyond the anchor, or sends that very transaction again; and
// 2. the slot sends no other transaction from the anchor up to that position.
//
// So an ordinary restart costs one transaction that is sent again, at most. Where a snapshot has skipped the log, no
// transaction can be the anchor. The server's start time takes its place until the slot is confirmed beyond it. Such
// an anchor has an odd position, which no record has.
internal import Mirrors

struct LogHistory {
    /// From where the slot has to send the log again.
    let start: UInt64
    private let anchor: LogAnchor
    private var hasAnchor: Bool
    private var hasOthers = false

    /// `confirmed` is the slot's position.
    init(_ anchor: LogAnchor, confirmed: UInt64, startTime: String) {
        (self.anchor, start) = (anchor, max(anchor.position, confirmed))
        hasAnchor = confirmed > anchor.position || anchor == Self.anchor(at: anchor.position, startTime: startTime)
    }

    /// Vouches for the log up to an odd position while the server runs.
    static func anchor(at position: UInt64, startTime: String) -> LogAnchor {
        LogAnchor(position: position | 1, hashing: startTime.utf8)
    }

    /// For each transaction from `start` up to the applied position.
    mutating func received(_ transaction: LogAnchor) {
        if transaction == anchor { hasAnchor = true } else { hasOthers = true }
    }

    var isConfirmed: Bool { hasAnchor && !hasOthers }
}
