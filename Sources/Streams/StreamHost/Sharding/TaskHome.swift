// The home's side of tasks: it answers their reports with definitions and event time, waits for them after DDL, and
// drops those whose sources are gone. What it knows of them is in memory alone.
package import Base
internal import Connectors
internal import Platform
internal import RemoteCalls
internal import StreamEngine
internal import TaskProtocol

/// What a home keeps for its tasks.
package final class TaskRegistry: Sendable {
    struct State {
        /// By the group's id.
        var progress: [String: TaskProgress] = [:]
        var definitions: [String: (objects: [StreamObject], version: String)] = [:]
        /// When a group was first found without a source.
        var orphanedMS: [String: Int64] = [:]
    }

    let cluster: any TaskCluster
    let state = Lock(State())
    /// Held from reading a cut's epochs until its next record is in the log.
    let deliveries = Lock(())
    fileprivate let ticker = Lock<Ticker?>(nil)

    package init(_ cluster: any TaskCluster) { self.cluster = cluster }

    static var nowMS: Int64 { Int64(Clock.system.monotonicNanos() / 1_000_000) }
}

package struct TaskHome: Sendable {
    private static let pool = BlockingPool(name: "task-waits", threads: StreamHostLimits.remoteCallsMax)
    private static let pollMS = 20
    private static let sweepMS = 1_000

    let host: StreamHost
    let registry: TaskRegistry

    /// nil for a host that is no home in a cluster.
    package init?(_ host: StreamHost) {
        guard let registry = host.configuration.taskRole?.registry else { return nil }
        (self.host, self.registry) = (host, registry)
    }

    /// Has tasks without a source dropped from now on.
    package static func start(_ host: StreamHost) {
        host.configuration.taskRole?.registry?.ticker.withLock {
            $0 = Ticker(name: "task-sweep", milliseconds: sweepMS) { [weak host] in host.flatMap(TaskHome.init)?.sweep()
            }
        }
    }

    /// Answers a task's call. Blocks.
    package func answer(_ bytes: [UInt8]) throws(LeibrixError) -> JSON {
        try requireDefinitions()
        let message = try TaskMessage(bytes)
        return switch message.kind {
        case .report: try answer(report: message.body)
        case .rows: try CutInbox(self).receive(message)
        case .lookup: try HomeLookup.answer(message, self)
        }
    }

    /// Tasks drop what the home does not have, so it must know all that it has.
    private func requireDefinitions() throws(LeibrixError) {
        try host.checkRunning()
        let (isClosed, unread) = host.state.withLock { ($0.isClosed, $0.objects.values.first { $0.number < 0 }) }
        if isClosed { throw LeibrixError(.notReady, "the home is closing", hint: "Try again.") }
        if let unread { throw StreamHost.failed(unread) }
    }

    /// The object that a message names, and has not failed.
    func object(_ origin: JSON?) throws(LeibrixError) -> StreamObject {
        let found = host.state.withLock { $0.objects.values.first { $0.origin == origin?.string } }
        guard let found else { throw LeibrixError(.notReady, "the home does not know the stream", hint: "Try again.") }
        if let failure = StreamHost.failure(of: found) { throw failure }
        return found
    }

    func progress(of group: ShardGroup) -> TaskProgress {
        registry.state.withLock { $0.progress[group.id] } ?? TaskProgress(count: group.count)
    }

    @discardableResult
    func changeProgress(of group: ShardGroup, _ change: (inout TaskProgress) -> Void) -> TaskProgress {
        registry.state.withLock { state in
            var progress = state.progress.removeValue(forKey: group.id) ?? TaskProgress(count: group.count)
            change(&progress)
            state.progress[group.id] = progress
            return progress
        }
    }

    // MARK: Reports

    private func answer(report json: JSON) throws(LeibrixError) -> JSON {
        guard let report = TaskReport(json: json) else { throw TaskMessage.unreadable }
        let (objects, version) = definitions(of: report.group)
        let known = objects.firstNonNil(\.sharding?.group)
        guard let group = known ?? registry.cluster.groups.first(where: { $0.id == report.group }) else { return [:] }
        let now = TaskRegistry.nowMS
        let progress = changeProgress(of: group) { $0.receive(report, nowMS: now) }
        var times: [JSON.Member] = []
        for object in objects {
            try CutInbox(self).advance(object, by: progress)
            guard object.kind == .source, let unit = object.timeColumn?.unit else { continue }
            let time = progress.sharedEventTime(
                of: object.origin, idleMicros: object.eventTime?.idleMicros, microsPerUnit: unit, nowMS: now)
            times.append(JSON.Member(object.origin, .optional(time)))
        }
        if report.version == version { return ["times": .object(times)] }
        // Read again under the lock: an object may be half made, or missing while the engine is rebuilt.
        let settled = try host.defining { () throws(LeibrixError) in
            try requireDefinitions()
            return definitions(of: group.id)
        }
        try registry.cluster.confirmHome()
        let copies = settled.objects.flatMap { TaskDefinitions.copies(of: $0, in: group, host) }
        return ["version": .string(settled.version), "definitions": .array(copies.map(\.json))]
    }

    /// What a group's tasks are to run, in the order of creation, and a version that changes with it.
    private func definitions(of group: String) -> (objects: [StreamObject], version: String) {
        // Read and numbered under one lock: a version never stands for an older state than an earlier one did.
        registry.state.withLock { state in
            let all = host.objects.filter { $0.failure == nil }
            let asked = Set(all.filter { $0.sharding?.group.id == group }.flatMap(\.asked))
            var objects = all.filter { $0.sharding?.group.id == group || asked.contains($0.name.lowercased()) }
            for index in objects.indices where objects[index].kind == .sink && objects[index].runsInTasks {
                // A sink whose owner lacks a privilege waits as if it were paused.
                if host.denial(of: objects[index].name) != nil { objects[index].delivery.isPaused = true }
            }
            if let known = state.definitions[group], known.objects == objects { return known }
            let made = (objects: objects, version: String(Random.integer(UInt64.self), radix: 36))
            state.definitions[group] = made
            state.progress[group]?.keepCuts(Set(objects.flatMap { $0.cutSources.indices.map($0.cutName) }))
            return made
        }
    }

    /// Whether every task that is up runs the present definitions.
    private func isApplied(in group: ShardGroup) -> Bool {
        let (version, progress, now) = (definitions(of: group.id).version, progress(of: group), TaskRegistry.nowMS)
        return (0..<group.count).allSatisfy { progress.report(of: $0, nowMS: now)?.version ?? version == version }
    }

    // MARK: After DDL

    /// Returns when every task runs a new object. Throws what one of them was refused with.
    func waitUntilRunning(_ object: StreamObject, check: @escaping StopCheck) async throws(LeibrixError) {
        guard let group = object.sharding?.group else { return }
        try await RemoteCall.run(on: Self.pool, check: check) { () throws(LeibrixError) in
            let deadline = TaskRegistry.nowMS + Int64(TaskLimits.createWaitMS)
            while host.object(object.name)?.origin == object.origin {
                let progress = progress(of: group)
                let statuses = (0..<group.count).map { progress.lastReport(of: $0)?.statuses[object.origin] }
                if let refusal = statuses.firstNonNil({ $0?.refusal }) { throw refusal }
                guard let missing = statuses.firstIndex(of: nil) else { return }
                guard TaskRegistry.nowMS < deadline else {
                    throw LeibrixError(
                        .notReady, "task \(missing) has not started \"\(object.name)\" in time",
                        hint: "leibrix.stream_tasks and leibrix.homes show where the tasks are. Try again.")
                }
                try check()
                Pause.milliseconds(Self.pollMS)
            }
        }
    }

    /// Returns when the tasks that are up have applied what was dropped or altered, or after a while. Others apply it
    /// when they are back.
    package func waitUntilApplied() async {
        guard !registry.cluster.groups.isEmpty else { return }
        try? await Self.pool.run { () throws(LeibrixError) in
            let deadline = TaskRegistry.nowMS + Int64(TaskLimits.changeWaitMS)
            while !registry.cluster.groups.allSatisfy(isApplied), TaskRegistry.nowMS < deadline {
                Pause.milliseconds(Self.pollMS)
            }
            sweep()
        }
    }

    /// Drops the tasks that have no source any more, once their sinks have had the time to write their last rows.
    private func sweep() {
        func isOrphan(_ group: ShardGroup) -> Bool { !host.objects.contains { $0.sharding?.group.id == group.id } }
        for group in registry.cluster.groups where isOrphan(group) {
            let now = TaskRegistry.nowMS
            let since = registry.state.withLock { state in
                state.orphanedMS[group.id] = state.orphanedMS[group.id] ?? now
                return state.orphanedMS[group.id] ?? now
            }
            guard isApplied(in: group) || now - since >= TaskLimits.changeWaitMS else { continue }
            // A failure is tried again with the next sweep. CREATE declares tasks under the same lock.
            try? host.defining { () throws(LeibrixError) in
                try requireDefinitions()
                guard isOrphan(group) else { return }
                try registry.cluster.confirmHome()
                try registry.cluster.drop(group)
                registry.state.withLock {
                    ($0.progress[group.id], $0.definitions[group.id], $0.orphanedMS[group.id]) = (nil, nil, nil)
                }
            }
        }
    }
}
