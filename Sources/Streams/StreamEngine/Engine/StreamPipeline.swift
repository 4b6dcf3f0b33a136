internal import Base
internal import Columnar
internal import Platform
internal import SQLPlanning

/// One stream: its plan, its operators on each core, and where its rows leave.
final class StreamPipeline {
    let name: String
    let query: Query
    let options: StreamOptions
    let relation: PlannedRelation
    let outlet: Outlet
    let account: StateAccount
    /// Whether LATE DATA TO receives its late rows.
    let hasLateOutput: Bool
    var restoredDrops: DroppedRows = DroppedRows()
    /// Whether it took the place of a stopped pipeline, and gets no rows.
    private(set) var isUnloaded = false
    private var closesAccount = true
    private(set) var heads: [(input: String, head: Operator)]
    /// Set where it has a task budget.
    private(set) var task: StreamTask?
    /// Set where rows may still be on their way when a push has returned.
    private let spread: WindowSpread?
    /// A core's operators, from the end to the inputs.
    let cores: [[Operator]]
    /// The threads of cores 1 and up.
    private var workers: [CoreWorker] = []

    deinit { if closesAccount { account.budget.close(account) } }

    init(
        _ name: String, _ query: Query, _ options: StreamOptions, _ relation: PlannedRelation, late: Operator?,
        cores coreCount: Int, budget: StateBudget = StateBudget(), lateName: String? = nil,
        account existing: StateAccount? = nil, clock: Clock = .system
    ) {
        let inputs = StreamEngine.inputs(relation.node)
        let account = existing ?? budget.open(name.lowercased(), inputs: inputs, late: lateName?.lowercased())
        self.account = account
        hasLateOutput = late != nil
        self.name = name
        self.query = query
        self.options = options
        self.relation = relation
        outlet = Outlet(name, types: relation.node.types)
        // What operators there are does not depend on the number of cores: a checkpoint is read with another.
        let isSpread = late == nil && Partitioning.split(relation.node) != nil
        let split = coreCount > 1 && late == nil ? Partitioning.split(relation.node) : nil
        let make: (PlanNode, Operator) -> PipelineBuilder = { Self.build($0, options, account, nil, $1) }
        if coreCount > 1, late == nil, let plan = WindowSpread.Plan(relation.node, split) {
            let pipelines = CorePipelines(plan.node, keys: [plan.columns], cores: coreCount, outlet: outlet, make: make)
            let spread: WindowSpread = WindowSpread(plan, pipelines, outlet: outlet)
            self.spread = spread
            heads = [(plan.input, spread)]
            cores = pipelines.built.map(\.operators)
            workers = pipelines.workers
            return
        }
        spread = nil
        guard let split else {
            let end = if let late { LateTail(outlet, late: late) } else { outlet as Operator }
            let builder = Self.build(
                relation.node, options, account, late, end, clock: clock,
                shared: isSpread || late != nil ? nil : SharedParts(relation.node))
            heads = builder.heads
            cores = [builder.operators]
            return
        }
        let node = Partitioning.marked(relation.node, split)
        let pipelines = CorePipelines(node, keys: split.columns, cores: coreCount, outlet: outlet, make: make)
        let group: CoreGroup = CoreGroup(pipelines, outlet: outlet)
        heads = pipelines.built[0].heads.enumerated().map { ($0.element.input, Router(group, $0.offset)) }
        cores = pipelines.built.map(\.operators)
        workers = pipelines.workers
    }

    /// Gives it a task budget, before it is attached to its inputs. `kinds` are those of an input's columns.
    func schedule(as task: StreamTask, kinds: (String) -> [LaneKind]) {
        self.task = task
        task.prepare(for: relation.node)
        heads = heads.map { ($0.input, TaskInlet(task, input: $0.input, kinds: kinds($0.input), before: $0.head)) }
    }

    /// The same stream without its state. It takes over the account.
    func unloaded() -> StreamPipeline {
        let empty = StreamPipeline(name, query, options, relation, late: nil, cores: 1, account: account)
        (empty.isUnloaded, closesAccount) = (true, false)
        return empty
    }

    /// Runs `body` on the thread that owns a core's state, and waits for it.
    func perform(on core: Int, _ body: @escaping () throws(LeibrixError) -> Void) throws(LeibrixError) {
        if core == 0 { return try body() }
        var result: Result<Void, LeibrixError> = .success(())
        workers[core - 1].perform { result = Result(catching: body) }
        try result.get()
    }

    private static func build(
        _ node: PlanNode, _ options: StreamOptions, _ account: StateAccount, _ late: Operator?, _ next: Operator,
        clock: Clock = .system, shared: SharedParts? = nil
    ) -> PipelineBuilder {
        var builder = PipelineBuilder(keysMax: options.keysMax, lateOutput: late, shared: shared, account: account)
        builder.clock = clock
        if options.split?.isInTask == true {
            builder.buildCut(node, next: next)
        } else {
            builder.build(node, next: next, needed: Set(node.types.indices))
        }
        return builder
    }

    /// The kinds of each input's columns, in the inputs' order.
    static func inputKinds(_ node: PlanNode) -> [[LaneKind]] {
        switch node.kind {
        case .input: [node.kinds]
        case .filter(let child, _), .project(let child, _), .group(let child, _, _), .window(let child, _, _, _), .top(let child, _), .lookup(let child, _), .over(let child, _), .arrival(let child, _):
            inputKinds(child)
        case .union(let children): children.flatMap(inputKinds)
        case .join(let left, let right, _): inputKinds(left) + inputKinds(right)
        }
    }

    /// Nothing is on its way any longer, and no group is in two places.
    func gather() { spread?.gather() }

    /// Its operators have the state of a checkpoint.
    func hasLoaded() { spread?.hasLoaded() }

    /// The stream as another query reads it.
    var asInput: PlannedRelation {
        var input = relation
        input.node = PlanNode(kind: .input(name.lowercased()), types: relation.node.types)
        input.node.inputKey = relation.node.upsertKey
        return input
    }

    /// Each operator's counters over all cores, from the input on.
    var statistics: [OperatorStatistics] {
        cores[0].indices.reversed().enumerated().map { position, index in
            var sum = cores[0][index].statistics(name, position)
            for other in cores.dropFirst() { sum.add(other[index].statistics(name, position)) }
            if position == 0 { sum.overruns = task?.budget.overruns ?? 0 }
            return sum
        }
    }
}
