// The operators of a stream that is in a lane belong to the lane's thread. Whatever else wants them drains the lane,
// queues an action, or reads the lane's last snapshot.
internal import Platform
internal import Synchronization

extension StreamEngine {
    /// Gives task budgets to the streams that are made from now on. The caller must put all pushes and definitions
    /// into one order, and tell the scheduler where records begin and end.
    package func schedule(by scheduler: TaskScheduler?) {
        self.scheduler = scheduler
        scheduler?.engine = self
    }

    /// Registers what takes the rows, or the late rows, of a stream that has just been made.
    package func addOutput(_ output: any TaskOutput, of stream: String) {
        enter { streams[stream.lowercased()]?.task?.outputs.append(output) }
    }

    /// Waits for all backlogs. Between two records.
    package func drainLanes() { enter { scheduler?.drainAll() } }

    /// The stream whose rows, or late rows, have this name.
    func producer(of input: String) -> StreamPipeline? { streams[lates[input]?.stream ?? input] }

    /// Moves a stream and all its readers to a lane, before a call into it. It stays where it is if one of them asks
    /// lookups, or if they are in two lanes already, whose queues have no common order.
    func moveToLane(_ name: String) {
        guard let scheduler else { return }
        var outputs: Set<String> = []
        var group: [TaskLane.Member] = []
        for key in order {
            guard let pipeline = streams[key], let task = pipeline.task,
                key == name || pipeline.heads.contains(where: { outputs.contains($0.input) })
            else { continue }
            if task.asksLookups { return }
            group.append(TaskLane.Member(pipeline: pipeline, task: task))
            outputs.formUnion([key] + lates.filter { $0.value.stream == key }.keys)
        }
        let known = group.compactMap(\.task.lane)
        guard !group.isEmpty, known.allSatisfy({ $0 === known[0] }) else { return }
        let lane = known.first ?? TaskLane(scheduler)
        if known.isEmpty { scheduler.add(lane) }
        let joining = group.filter { $0.task.lane == nil }
        for member in group {
            for inlet in member.pipeline.inlets where member.task.lane == nil || inlet.isQueued {
                // Its other cores may still be at a chunk that is gone when this call returns.
                if member.task.lane == nil { inlet.next?.rest() }
                inlet.reroute(isQueued: !outputs.contains(inlet.input))
            }
        }
        for member in joining {
            member.takeSnapshot()
            member.task.lane = lane
            for output in member.task.outputs { output.limit(to: scheduler.record - 1) }
            if member.task.budget.isSlow { lane.detach() }
        }
        lane.admit(joining, sources: sourcesFeeding(joining.map(\.pipeline)))
    }

    private func sourcesFeeding(_ pipelines: [StreamPipeline]) -> Set<String> {
        var (pending, seen) = (pipelines.flatMap { $0.heads.map(\.input) }, Set<String>())
        var found: Set<String> = []
        while let input = pending.popLast() {
            guard seen.insert(input).inserted else { continue }
            if let source = sources[input] { found.insert(source.definition.isChanges ? TaskScheduler.tables : input) }
            pending += producer(of: input)?.heads.map(\.input) ?? []
        }
        return found
    }

    /// Discards the backlog of a stream that gets no more rows. A turn that is running ends after its current chunk.
    func abandonBacklog(of pipeline: StreamPipeline) {
        guard let task = pipeline.task, let lane = task.lane else { return }
        task.isDropped.store(true, ordering: .releasing)
        pipeline.account.isAbandoned.store(true, ordering: .relaxed)
        lane.remove(task)
        for output in task.outputs { output.abandon() }
    }
}

extension StreamPipeline {
    var inlets: [TaskInlet] { heads.compactMap { $0.head as? TaskInlet } }

    /// Its counters and event time. Under the gate.
    var snapshot: StreamTask.Snapshot {
        guard let task, let lane = task.lane else {
            return StreamTask.Snapshot(operators: statistics, watermark: outlet.watermark)
        }
        var snapshot = task.snapshot.withLock { $0 }
        if !snapshot.operators.isEmpty { snapshot.operators[0].backlogRows = lane.backlogRows }
        return snapshot
    }
}
