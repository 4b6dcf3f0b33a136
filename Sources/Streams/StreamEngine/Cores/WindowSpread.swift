// A window aggregation over several cores. Its results leave only when event time passes the end of a window, so until then nobody waits for
// anybody: chunks lie pinned where they came (`HeldChunks`), and each core takes them as it can, in one of two ways.
//
//   whole    few groups: a chunk is one core's, whichever has time. A group may be on every core; before a window closes its groups are merged
//            into core 0's, which goes on as if it had done all.
//   by key   many groups, or aggregates that depend on the order of rows: each core picks its keys' rows from every chunk, and closes its windows itself.
//
// Core 0 is the pusher. A window is looked at, saved or counted only after `gather`.
internal import Base

final class WindowSpread: Operator {
    /// Groups of a window beyond which merging costs more than picking rows.
    private static let wholeGroupsMax = 16_384
    /// Chunks a worker has waiting before the pusher works itself.
    private static let backlogMax = 4

    private let inputs: [CoreInput]
    private let windows: [WindowOperator]
    private let workers: [CoreWorker]
    private let direct: DirectOutput
    private let outlet: Outlet
    private let plan: Plan
    private var isByKey: Bool
    /// A chunk without a pin is on its way.
    private var isLoose = false

    init(_ plan: Plan, _ pipelines: CorePipelines, outlet: Outlet) {
        self.plan = plan
        inputs = pipelines.inputs.map { $0[0] }
        windows = pipelines.built.compactMap { $0.operators.firstNonNil { $0 as? WindowOperator } }
        direct = pipelines.direct
        self.outlet = outlet
        isByKey = !plan.isMergeable
        workers = pipelines.workers
        for (worker, window) in zip(workers, windows.dropFirst()) { worker.window = window }
        super.init("router", next: nil)
    }

    deinit { for worker in workers { worker.stop() } }

    override var chunksHeldMax: Int { max(workers.count * (Self.backlogMax + 1) + 4, CoreWorker.slots) }

    override func push(_ chunk: Chunk) {
        if isByKey { return pushByKey(chunk) }
        if chunk.pin != nil, let worker = leastBusy {
            worker.push(0, chunk, isWhole: true)
        } else {
            inputs[0].head.push(chunk)
        }
        if plan.isSplit && groupsMax > Self.wholeGroupsMax { splitByKey() }
    }

    /// A worker that has not enough to do.
    private var leastBusy: CoreWorker? {
        var index = 0
        while index < workers.count {
            if workers[index].backlog < Self.backlogMax { return workers[index] }
            index += 1
        }
        return nil
    }

    private var groupsMax: Int {
        var most = windows[0].groupsMax
        var index = 0
        while index < workers.count {
            most = max(most, workers[index].groupCount)
            index += 1
        }
        return most
    }

    private func pushByKey(_ chunk: Chunk) {
        if chunk.count <= CoreGroup.fewRows {
            join()
            for input in inputs { input.push(chunk) }
            return
        }
        for worker in workers { worker.push(0, chunk) }
        inputs[0].push(chunk)
        if chunk.pin == nil { isLoose = true }
    }

    override func rest() { if isLoose { join() } }

    private func join() {
        var index = 0
        while index < workers.count {
            workers[index].join()
            index += 1
        }
        isLoose = false
    }

    // MARK: time

    override func advance(_ watermark: Int64) {
        if windows[0].isDue(watermark) { close(watermark) } else { inputs[0].head.advance(watermark) }
        pass()
    }

    /// Event time goes on: between two ends of windows no row is on its way to the outlet.
    private func pass() { if direct.watermark > outlet.watermark { outlet.advance(direct.watermark) } }

    private func close(_ watermark: Int64) {
        join()
        if !isByKey {
            for other in windows.dropFirst() { windows[0].absorb(other, through: watermark) }
            return inputs[0].head.advance(watermark)
        }
        for window in windows { window.groupsClosed = 0 }
        for worker in workers { worker.advance(0, watermark) }
        inputs[0].head.advance(watermark)
        join()
        drain()
        let closed = windows.reduce(0) { $0 + $1.groupsClosed }
        if plan.isMergeable && closed > 0 && closed <= Self.wholeGroupsMax / 4 { isByKey = false }
    }

    private func drain() { for worker in workers { worker.output.drain(into: outlet, mark: outlet.watermark) } }

    /// The state was read from a checkpoint, each core's keys by it.
    func hasLoaded() { isByKey = plan.isSplit || isByKey }

    private func splitByKey() {
        gather()
        for (index, worker) in workers.enumerated() {
            worker.perform { [windows] in windows[0].scatter(to: index + 1, of: windows) }
        }
        isByKey = true
    }

    /// Nothing is on its way, and no group is on two cores.
    func gather() {
        join()
        if isByKey { return }
        for other in windows.dropFirst() { windows[0].absorb(other) }
    }

    override func settle() { outlet.settle() }
    override func tick(_ now: Int64) { outlet.tick(now) }
    override func idle(_ isIdle: Bool) { outlet.idle(isIdle) }

    override func finish() {
        gather()
        for input in inputs { input.head.finish() }
        drain()
        pass()
        outlet.finish()
    }
}

extension WindowSpread {
    /// What may be spread this way: windows over rows of one input, results changed row by row at most.
    struct Plan {
        let node: PlanNode
        let input: String
        let columns: [Int]
        /// Whether a group's rows may be added up in parts, in any order, to the same result.
        let isMergeable: Bool
        /// Whether a column decides a group's core.
        let isSplit: Bool

        init?(_ node: PlanNode, _ split: Partitioning.Split?) {
            guard let (layout, input) = Self.window(node) else { return nil }
            isMergeable = layout.primitives.allSatisfy(\.isMergeable)
            isSplit = split != nil
            guard isSplit || isMergeable else { return nil }
            self.node = split.map { Partitioning.marked(node, $0) } ?? node
            self.input = input
            columns = split?.columns[0] ?? []
        }

        private static func window(_ node: PlanNode) -> (AggregateLayout, String)? {
            switch node.kind {
            case .filter(let child, _), .project(let child, _): return window(child)
            case .window(let child, let plan, let window, let mode):
                guard mode == .onWindowClose || mode == .final, window.spec.kind != .session, window.spec.size % window.spec.step == 0 || window.spec.kind == .hop,
                    !plan.retracts, window.keyed == nil, let input = input(child)
                else { return nil }
                return (plan.layout, input)
            default: return nil
            }
        }

        private static func input(_ node: PlanNode) -> String? {
            switch node.kind {
            case .input(let name): name
            case .filter(let child, _), .project(let child, _): input(child)
            default: nil
            }
        }
    }
}

extension Primitive {
    /// Whether states of parts of the rows, in any order, add up to that of all, to the last bit.
    fileprivate var isMergeable: Bool {
        if distinctSet >= 0 { return false }
        switch operation {
        case .rows, .count, .sumInt, .sumHuge, .allTrue, .anyTrue, .bitAnd, .bitOr, .bitXor, .distinctSketch: return true
        case .least(let kind), .greatest(let kind): return kind != .double
        default: return false
        }
    }
}
