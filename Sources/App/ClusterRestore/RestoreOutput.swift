internal import Base
internal import Catalog
internal import Platform

/// How a restore talks to its operator.
package final class RestoreOutput {
    /// Gets what would be abandoned, and returns whether the operator agrees.
    package typealias Confirmation = (_ loss: [String]) -> Bool

    private static let repeatNanos: UInt64 = 5_000_000_000

    let say: @Sendable (String) -> Void
    let confirm: Confirmation
    private var last: (step: String, nanos: UInt64) = ("", 0)

    package init(say: @escaping @Sendable (String) -> Void, confirm: @escaping Confirmation) {
        (self.say, self.confirm) = (say, confirm)
    }

    /// A step that goes on is said once.
    func status(_ step: String) { if exchange(&last.step, with: step) != step { say(step) } }

    /// The same, and again every few seconds.
    func status(_ step: String, bytes: Int, of total: Int) {
        let now: UInt64 = Clock.system.monotonicNanos()
        guard step != last.step || now - last.nanos >= Self.repeatNanos else { return }
        last = (step, now)
        say("\(step), \(bytes * 100 / max(total, 1))% of \(ByteSize.spelled(Int64(total)))")
    }

    /// Says every few seconds how much `fill` has written into a folder.
    func showingGrowth<T>(of folder: String, _ fill: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let ticker = Ticker(name: "restore-progress", milliseconds: Int(Self.repeatNanos / 1_000_000)) { [say] in
            say("  \(ByteSize.spelled(Int64(Self.bytes(in: folder)))) so far")
        }
        defer { ticker.stop() }
        return try fill()
    }

    private static func bytes(in path: String) -> Int {
        guard let status = Files.status(path) else { return 0 }
        guard status.isDirectory else { return status.size }
        return ((try? Files.list(path)) ?? []).reduce(0) { $0 + bytes(in: "\(path)/\($1.name)") }
    }
}
