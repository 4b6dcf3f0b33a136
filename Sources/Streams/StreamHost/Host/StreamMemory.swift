// Streams that outgrow the memory limit. The engine's budget stops the largest at once, in the middle of a record, with
// all that read it. Their incomplete state is freed, and nothing is lost:
//
// - Views that follow from tables alone are parked, and computed again when the limit is raised.
// - All others are paused. While one is, no checkpoint is written, so the last one and the log behind it stay, and
//   hold its state. A start, or `StreamResumption`, restores them. Nothing about a pause is stored.
internal import Base
internal import Connectors
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import StreamEngine
internal import Synchronization

package struct StreamMemory: Sendable {
    /// What the host's clock has to do for stopped streams. It has its own thread, since a replay takes long.
    final class Work: Sendable {
        fileprivate let pool = BlockingPool(name: "stream-memory", threads: 1)
        fileprivate let isScheduled = Atomic<Bool>(false)
        /// The limit was raised, or the host has just started.
        let wantsRetry = Atomic<Bool>(true)
    }

    fileprivate static let reason = "the streams outgrew their memory limit"
    /// Ends the reason of a parked view that loses nothing by being computed again.
    private static let recomputed = "; it is computed again when memory is raised"

    private let host: StreamHost

    package init(_ host: StreamHost) { self.host = host }

    package func setLimit(_ bytes: Int) {
        let isRaised = bytes > host.engine.budget.bytesMax
        host.engine.budget.bytesMax = bytes
        host.connectorMemory.bytesMax = bytes / 2
        if isRaised { host.memoryWork.wantsRetry.store(true, ordering: .releasing) }
    }

    /// Why an object is paused, or is about to be parked.
    func stopReason(_ object: StreamObject) -> LeibrixError? { account(of: object)?.stopReason }

    private func account(of object: StreamObject) -> StateAccount? {
        let budget = host.engine.budget
        guard budget.hasStopped else { return nil }
        let name = object.kind == .late ? object.input ?? "" : object.name
        return budget.account(of: object.kind == .sink ? object.hiddenStream : name)
    }

    func tick() {
        let work = host.memoryWork
        guard host.engine.budget.hasNewlyStopped || work.wantsRetry.load(ordering: .acquiring),
            !work.isScheduled.exchange(true, ordering: .acquiringAndReleasing)
        else { return }
        work.pool.start {
            defer { work.isScheduled.store(false, ordering: .releasing) }
            guard !host.state.withLock({ $0.isClosed }) else { return }
            do throws(LeibrixError) {
                try host.defining(freeStopped)
                if work.wantsRetry.exchange(false, ordering: .acquiringAndReleasing) { try retry() }
            } catch { Log.warning("streams.memory", .text("error", error.message)) }
        }
    }

    /// While definitions are locked. Throws while a stream is paused: a checkpoint would take the place of its state.
    func prepareCheckpoint() throws(LeibrixError) {
        try freeStopped()
        guard let paused = host.objects.first(where: { stopReason($0) != nil }) else { return }
        // Sinks that collect rows until a checkpoint must not wait for one now.
        _ = SinkProgress(host).lateSinks(at: host.epoch)
        throw LeibrixError(
            .streamStateFull, "checkpoints wait for \"\(paused.name)\", which is paused: \(Self.reason)",
            hint: "Raise the setting memory of the server or the tenant, or drop it with its rows. "
                + "Until then the log grows.")
    }

    /// REFRESH of a stopped view: tries again within the present limit, and throws if that is still too low. Blocks.
    func refresh(_ object: StreamObject) throws(LeibrixError) {
        try host.defining(freeStopped)
        if let parked = host.object(object.name), parked.failure != nil {
            return try host.create(parked, orReplace: true)
        }
        try StreamResumption(host).run()
        if let error = stopReason(object) { throw error }
    }

    /// While definitions are locked. A stream that is being created is left to its CREATE, which fails.
    private func freeStopped() throws(LeibrixError) {
        guard host.engine.budget.takeNewlyStopped() else { return }
        try host.atRest { () throws(LeibrixError) in host.engine.unloadStopped() }
        for view in host.state.withLock({ Array($0.views.values) }) { view.advance() }
        let maintenance = ViewMaintenance(host)
        var handled = host.state.withLock { $0.loading }
        for object in host.objects where !handled.contains(object.name) {
            guard let error = stopReason(object) else { continue }
            let all = maintenance.withReaders([object])
            handled.formUnion(all.map(\.name))
            Log.warning("streams.memory", .text("stream", object.name), .text("error", error.message))
            if maintenance.isRebuildable(object) {
                try maintenance.park(all, reason: error.message + Self.recomputed)
            } else if host.log == nil {
                // There is nothing to restore it from.
                try maintenance.park(all, reason: error.message)
            }
        }
    }

    /// Lets all go on that were stopped at a lower limit than the present one.
    private func retry() throws(LeibrixError) {
        let limit = host.engine.budget.bytesMax
        if host.objects.contains(where: { account(of: $0)?.stoppedAtBytes ?? .max < limit }) {
            do throws(LeibrixError) { try StreamResumption(host).run() } catch {
                if error.code == .streamRejected { host.memoryWork.wantsRetry.store(true, ordering: .releasing) }
                throw error
            }
        }
        let maintenance = ViewMaintenance(host)
        let isDue = { (view: StreamObject) in Self.parkedAtMegabytes(view) ?? .max < limit >> 20 }
        guard host.objects.contains(where: isDue) else { return }
        try host.defining { () throws(LeibrixError) in
            for view in host.objects where isDue(view) {
                try maintenance.store(view, failure: ViewMaintenance.rebuilding)
            }
        }
        maintenance.finish()
    }

    /// The limit that a parked view's reason names; nil for any other object.
    private static func parkedAtMegabytes(_ view: StreamObject) -> Int? {
        guard let failure = view.failure, failure.hasPrefix(reason), failure.hasSuffix(recomputed) else { return nil }
        return Int(failure.drop { !$0.isNumber }.prefix(while: \.isNumber))
    }
}

extension StateAccount {
    fileprivate var stopReason: LeibrixError? {
        guard let limit = stoppedAtBytes else { return nil }
        return LeibrixError(
            .streamStateFull,
            "\(StreamMemory.reason) of \(limit >> 20) MB, and this one or one that it reads was the largest",
            hint: "It goes on when the setting memory of the server or the tenant is raised. Or keep fewer groups.")
    }

    func requireRunning() throws(LeibrixError) { if let stopReason { throw stopReason } }
}

extension StreamObject {
    /// The state that system tables show while it has a failure.
    var failedState: String {
        if failure == TableReshaping.suspension { return "RETRYING" }
        return failure?.hasPrefix(StreamMemory.reason) == true ? "STOPPED" : "FAILED"
    }
}
