// Streams that outgrow the memory limit. The engine's budget stops the largest at once, in the middle of a record, and
// from then on it shows no rows. Here its state is freed and the reason is stored, so that no restart grows it again.
internal import Base
internal import Connectors
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import StreamEngine
internal import Synchronization

package struct StreamMemory: Sendable {
    fileprivate static let reason = "the streams outgrew their memory limit"

    private let host: StreamHost

    package init(_ host: StreamHost) { self.host = host }

    package func setLimit(_ bytes: Int) {
        host.engine.budget.bytesMax = bytes
        host.connectorMemory.bytesMax = bytes / 2
    }

    /// Why an object was stopped, until it is dropped from the engine.
    func stopReason(_ object: StreamObject) -> LeibrixError? {
        let budget = host.engine.budget
        guard budget.hasStopped else { return nil }
        return budget.account(of: object.kind == .sink ? object.hiddenStream : object.name)?.stopReason
    }

    func dropStoppedSoon() {
        guard !host.isDroppingStopped.exchange(true, ordering: .acquiringAndReleasing) else { return }
        host.background.start {
            defer { host.isDroppingStopped.store(false, ordering: .releasing) }
            guard !host.state.withLock({ $0.isClosed }) else { return }
            do throws(LeibrixError) { try host.defining(dropStopped) } catch {
                Log.warning("streams.memory", .text("error", error.message))
            }
        }
    }

    /// While definitions are locked. A stream that is being created is left to its CREATE, which fails.
    func dropStopped() throws(LeibrixError) {
        guard host.engine.budget.hasStopped else { return }
        for object in host.objects where !host.state.withLock({ $0.loading.contains(object.name) }) {
            guard let error = stopReason(object) else { continue }
            let maintenance = ViewMaintenance(host)
            try maintenance.park(maintenance.withReaders([object]), reason: error.message)
            Log.warning("streams.memory", .text("stream", object.name), .text("error", error.message))
        }
    }
}

extension StateAccount {
    fileprivate var stopReason: LeibrixError? {
        guard isStopped else { return nil }
        return LeibrixError(
            .streamStateFull,
            "\(StreamMemory.reason) of \(budget.bytesMax >> 20) MB, and this one or one that it reads was the largest",
            hint: "Keep fewer groups or joined rows, or raise the setting memory of the server or the tenant.")
    }

    func requireRunning() throws(LeibrixError) { if let stopReason { throw stopReason } }
}

extension StreamObject {
    /// The state that system tables show while it has a failure.
    var failedState: String { failure?.hasPrefix(StreamMemory.reason) == true ? "STOPPED" : "FAILED" }
}
