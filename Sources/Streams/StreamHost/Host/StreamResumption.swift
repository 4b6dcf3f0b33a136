// Lets paused streams go on without a restart, by doing what a restart does:
//
//   1. connectors, sinks, the tables' feed, pushes and definitions rest
//   2. a new engine gets the last checkpoint and the log behind it, which have all that the paused streams missed
//   3. everything goes on; sinks skip what they have written, and subscriptions are ended
//
// A stream that still does not fit is paused again during step 2. Nothing on disk changes.
internal import Base
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

struct StreamResumption {
    private let host: StreamHost

    init(_ host: StreamHost) { self.host = host }

    /// Throws `streamRejected` while a sink's target does not answer: its writer cannot be replaced then. Blocks.
    func run() throws(LeibrixError) {
        guard SinkProgress(host).drain(host.objects.map(\.name)) else {
            throw LeibrixError(
                .streamRejected, "paused streams cannot go on while the target of a sink does not answer",
                hint: "leibrix.sinks shows the sinks' backlog; DROP SINK ends one.")
        }
        try host.follower.making.withLock { _ in
            Result { () throws(LeibrixError) in try host.defining(restart) }
        }.get()
    }

    private func restart() throws(LeibrixError) {
        guard host.engine.budget.hasStopped, host.log != nil, !host.state.withLock({ $0.isClosed }) else { return }
        host.stopRunners()
        host.closeSinks()
        let known = host.objects
        try host.follower.feeding.withLock { _ in
            Result { () throws(LeibrixError) in try host.atRest { () throws(LeibrixError) in try replay(known) } }
        }.get()
        host.rememberFailures(known)
        for object in host.objects { host.startSink(object) }
        host.startRunners()
    }

    /// Between two records.
    private func replay(_ objects: [StreamObject]) throws(LeibrixError) {
        guard let store = host.checkpointStore, let directory = host.configuration.directory else { return }
        let (position, logEnd, following, voided, views) = host.state.withLock {
            ($0.position, $0.logEnd, $0.following, $0.voided, Array($0.views.values))
        }
        host.isRecovering = true
        defer { host.isRecovering = false }
        // Tables go on meanwhile, so their views are outdated at once. Views over sources stay right until the end.
        for view in views where view.versions != nil { view.supersede() }
        defer { for view in views { view.supersede() } }
        do throws(LeibrixError) {
            host.engine.drainLanes()
            try host.settle(position, logEnd)
            host.closeReaders()
            host.startAgain(keepingObjects: true)
            let restored = try host.restoreNewest(host.state.withLock { $0.checkpoints }, objects, store, directory)
            var replay = LogReplay(host, after: restored, objects)
            try replay.read(through: position)
            try host.goOn(from: position)
        } catch {
            host.rest(objects, error)
            throw error
        }
        host.state.withLock { ($0.logEnd, $0.following, $0.voided) = (logEnd, following, voided) }
        host.becameDurable(position)
        // A checkpoint has no history, so older snapshots cannot be read.
        for view in host.state.withLock({ Array($0.views.values) }) { view.begin(at: following.commit) }
        try host.publishViews()
    }
}
