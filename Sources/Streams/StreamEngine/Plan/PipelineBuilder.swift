// Plans into operators, from the end to the inputs.
internal import Base
internal import Columnar
internal import Platform

struct PipelineBuilder {
    /// Where rows come in: the input's name and the operator that takes its rows.
    private(set) var heads: [(input: String, head: Operator)] = []
    /// All operators, from the end to the inputs: the order of their state in a checkpoint.
    private(set) var operators: [Operator] = []
    let keysMax: Int
    let lateOutput: Operator?
    private let watch: Stopwatch
    private var shared: SharedParts?
    /// Tells keyed windows when rows come.
    var clock = Clock.system
    /// Of the keyed window whose filters and projections are being built: their operator comes before those.
    private var pendingWatermarks: KeyWatermarks?

    /// With `shared` what stands in the plan twice is built once; for plans that are not spread over cores.
    init(keysMax: Int, lateOutput: Operator?, shared: SharedParts? = nil, account: StateAccount? = nil) {
        watch = Stopwatch(account)
        self.keysMax = keysMax
        self.lateOutput = lateOutput
        self.shared = shared
    }

    /// Builds what a node does, handing rows to `next`, which reads the columns `needed`.
    mutating func build(_ node: PlanNode, next reader: Operator, needed: Set<Int>) {
        if !node.isRowByRow, let watermarks = pendingWatermarks.take() {
            let next = Meter(watch, before: reader, isFirst: false)
            let made = KeyWatermarkOperator(watermarks, kinds: node.kinds, needed: needed, next: next)
            return build(
                node, next: add(made), needed: needed.union(watermarks.plan.time.keys + watermarks.plan.time.times))
        }
        if case .input(let name) = node.kind { return heads.append((name, Meter(watch, before: reader, isFirst: true))) }
        if case .project(let child, let scalars) = node.kind, isIdentity(scalars, child) { return build(child, next: reader, needed: needed) }
        if let (branches, isNew) = shared?.branches(node) {
            branches.add(Meter(watch, before: reader, isFirst: false))
            return isNew ? make(node, next: branches, needed: Set(node.types.indices)) : ()
        }
        make(node, next: Meter(watch, before: reader, isFirst: false), needed: needed)
    }

    /// Builds a task's part of a query.
    mutating func buildCut(_ node: PlanNode, next: Operator) {
        build(node, next: add(CutOperator(next: next)), needed: Set(node.types.indices))
    }

    private mutating func make(_ node: PlanNode, next: Operator, needed: Set<Int>) {
        switch node.kind {
        case .input: break
        case .filter(let child, let predicate):
            let program = ProgramCompiler.compile([predicate], inputTypes: child.types)
            let filter: FilterOperator = FilterOperator(program, kinds: child.kinds, needed: needed, next: next)
            filter.updatedColumns = node.filteredKey.map { needed.subtracting($0.columns) }
            build(child, next: add(filter), needed: needed.union(columns([predicate])))
        case .project(let child, let scalars):
            let program = ProgramCompiler.compile(scalars, inputTypes: child.types)
            let keys: KeyProjection? = node.upsertKey.map { KeyProjection(scalars, key: $0, inputTypes: child.types) }
            build(child, next: add(ProjectOperator(program, keys: keys, next: next)), needed: columns(scalars))
        case .group(let child, let plan, let mode): buildGroup(child, plan, mode, next)
        case .window(let child, let plan, let window, let mode): buildWindow(child, plan, window, mode, next)
        case .union(let children):
            let union = UnionOperator(inputs: children.count, next: next)
            operators.append(union)
            for (index, child) in children.enumerated() { build(child, next: UnionPort(union, index), needed: Set(child.types.indices)) }
        case .over(let child, let plan): build(child, next: add(OverOperator(plan, child: child, limit: keysMax, next: next)), needed: Set(child.types.indices))
        case .arrival(let child, let plan) where plan.validity != nil:
            let made = ValidityOperator(plan.validity ?? ValidityPlan(), clock: plan.clock, child: child, limit: keysMax, next: next)
            build(child, next: add(made), needed: Set(child.types.indices))
        case .arrival(let child, let plan): build(child, next: add(ArrivalOperator(plan, child: child, next: next)), needed: Set(child.types.indices))
        case .lookup(let child, let plan): build(child, next: add(LookupJoin(plan, child: child, next: next)), needed: Set(child.types.indices))
        case .top(let child, let plan) where plan.rank != nil:
            build(child, next: add(RankOperator(plan, plan.rank ?? .rowNumber, child: child, limit: keysMax, next: next)), needed: Set(child.types.indices))
        case .top(let child, let plan) where plan.retracts:
            build(child, next: add(RetractingTop(plan, child: child, limit: keysMax, next: next)), needed: Set(child.types.indices))
        case .top(let child, let plan): build(child, next: add(TopOperator(plan, child: child, needed: needed, limit: keysMax, next: next)), needed: Set(child.types.indices))
        case .join(let left, let right, let plan) where plan.isOfChanges:
            let made = add(ChangesJoin(plan, left: left, right: right, limit: keysMax, watch: watch, next: next))
            build(left, next: ChangesPort(made, isLeft: true), needed: Set(left.types.indices))
            build(right, next: ChangesPort(made, isLeft: false), needed: Set(right.types.indices))
        case .join(let left, let right, let plan):
            let made: JoinOperator = plan.asof != nil
                ? ASOFJoin("asof join", plan, left: left, right: right, needed: needed, limit: keysMax, next: next)
                : IntervalJoin("interval join", plan, left: left, right: right, needed: needed, limit: keysMax, next: next)
            operators.append(made)
            build(left, next: JoinPort(made, isLeft: true), needed: Set(left.types.indices))
            build(right, next: JoinPort(made, isLeft: false), needed: Set(right.types.indices))
        }
    }

    private mutating func add<T: Operator>(_ made: T) -> T {
        operators.append(made)
        return made
    }

    private func isIdentity(_ scalars: [Scalar], _ child: PlanNode) -> Bool {
        scalars.count == child.types.count && scalars.enumerated().allSatisfy { $0.element == .column($0.offset, child.types[$0.offset]) }
    }

    private func columns(_ scalars: [Scalar]) -> Set<Int> {
        var found: Set<Int> = []
        for scalar in scalars { scalar.eachColumn { found.insert($0) } }
        return found
    }

    private mutating func buildGroup(_ child: PlanNode, _ plan: AggregatePlan, _ mode: EmitMode, _ next: Operator) {
        let scalars = plan.keys + plan.arguments
        let input = AggregateInput(ProgramCompiler.compile(scalars, inputTypes: child.types), keyCount: plan.keys.count, argumentCount: plan.arguments.count)
        if plan.isPartial {
            let made = PartialOperator(input, layout: plan.layout, next: next)
            return build(child, next: add(made), needed: columns(scalars))
        }
        if let ttl = plan.ttl {
            let made = ExpiringGroupOperator(input, plan, ttl, mode: mode, limit: keysMax, next: next)
            input.mergeCounts = made.counts
            return build(child, next: add(made), needed: columns(scalars))
        }
        let made = GroupOperator(input, layout: plan.layout, resultKinds: plan.resultTypes.map { $0.laneKind ?? .int }, mode: mode, retracts: plan.retracts, isWhole: plan.isWhole, limit: keysMax, next: next)
        input.mergeCounts = made.counts
        build(child, next: add(made), needed: columns(scalars))
    }

    private mutating func buildWindow(_ child: PlanNode, _ plan: AggregatePlan, _ window: WindowPlan, _ mode: EmitMode, _ next: Operator) {
        let scalars = plan.keys + plan.arguments + [window.time]
        let input = AggregateInput(ProgramCompiler.compile(scalars, inputTypes: child.types), keyCount: plan.keys.count, argumentCount: plan.arguments.count)
        let settings = WindowOperator.Settings(
            spec: window.spec, lateness: window.lateness, mode: mode, limit: keysMax, inputLag: window.lag, inputKinds: child.kinds,
            resultKinds: plan.resultTypes.map { $0.laneKind ?? .int })
        let keyed = window.keyed.map {
            KeyWatermarks(
                $0, kind: plan.layout.keyKinds[$0.groupKey], lateness: window.lateness, clock: clock, limit: keysMax)
        }
        let made: Operator =
            if window.spec.kind == .session {
                SessionOperator(input, layout: plan.layout, settings, keyed: keyed, late: lateOutput, next: next)
            } else if let keyed {
                KeyedWindowOperator(
                    input, layout: plan.layout, settings, watermarks: keyed, late: lateOutput, next: next)
            } else {
                WindowOperator(input, layout: plan.layout, settings, late: lateOutput, next: next)
            }
        (pendingWatermarks, input.mergeCounts) = (keyed, made.counts)
        build(child, next: add(made), needed: lateOutput == nil ? columns(scalars) : Set(child.types.indices))
    }
}
