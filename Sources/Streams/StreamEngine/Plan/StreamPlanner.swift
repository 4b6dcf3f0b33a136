// From a query tree to a plan. Whatever the engine cannot do, or could not do within bounds, is refused here, with a code,
// a hint and where possible the place in the text.
internal import Base
internal import Columnar
internal import Platform
internal import SQLPlanning

/// How a stream's results leave: its EMIT clause and what goes with it.
public struct StreamOptions: Sendable, Hashable {
    /// nil: `onWindowClose` for windows, `onUpdate` for other groups.
    public var emit: EmitMode?
    /// Without EMIT, of groups that have no window.
    public var groupEmit = EmitMode.onUpdate
    public var latenessMicros: Int64
    /// Keys that get no row for so long are forgotten; nil: they stay.
    public var stateTTLMicros: Int64?
    /// Groups each operator may hold.
    public var keysMax: Int
    /// State is kept as checkpoints of older releases have it: what is taken back of a NaN or a large number spoils sums of DOUBLE, and rows do not go by the clock.
    public var hasPlainSums = false
    /// Its rows are kept and looked at: an aggregate without GROUP BY has a row before the first that it reads.
    public var isView = false
    /// Numerics of any size are read as DECIMAL(38,10).
    package var roundsNumerics = false
    /// Set where only a part of the query runs here.
    package var split: QuerySplit?

    public init(emit: EmitMode? = nil, latenessMicros: Int64 = 0, keysMax: Int = StreamLimits.keysMax) {
        self.emit = emit
        self.latenessMicros = latenessMicros
        self.keysMax = keysMax
    }
}

struct StreamPlanner {
    /// What a name in FROM stands for.
    let lookUp: (String) -> PlannedRelation?
    let names: [String]
    /// What evaluates expressions that the engine has no instructions for.
    var library: (any FunctionLibrary)?
    var clock = Clock.system
    var options: StreamOptions
    /// What is planned is read by a stateful operator of the same stream: it leaves so that rows can be taken back.
    var isInner = false
    /// How many rows the query around asks for, by the names of the columns that number them.
    var rankLimits: [String: Int64] = [:]
    /// What is planned is a side of a join.
    var isInJoin = false

    /// The planner of what a stateful operator reads.
    var inner: StreamPlanner {
        var copy = self
        copy.isInner = true
        copy.rankLimits = [:]
        copy.isInJoin = false
        return copy
    }

    /// How an aggregation's results leave.
    func mode(window: Bool) -> EmitMode {
        guard isInner else { return options.emit ?? (window ? .onWindowClose : options.groupEmit) }
        switch options.emit {
        case .final: return .final
        case .onWindowClose where window, .onWatermark where window: return options.emit ?? .onWindowClose
        case nil where window: return .onWindowClose
        default: return .changes
        }
    }

    func plan(_ query: Query) throws(LeibrixError) -> PlannedRelation {
        var planned = try plan(query, [:])
        try checkPaddedNumbers(planned.node)
        (planned.node, planned.keyedTime) = try withKeyedTime(planned.node)
        try checkEmit(planned)
        try checkRetractedCalls(planned.node)
        try checkStateTTL(planned.node)
        return try options.split?.applied(to: planned) ?? planned
    }

    /// An EMIT clause that nothing in the query heeds is refused.
    private func checkEmit(_ planned: PlannedRelation) throws(LeibrixError) {
        if options.emit == .onWindowClose || options.emit == .onWatermark, Self.numbersAtOnce(planned.node) {
            throw LeibrixError(
                .streamEmitMode, "EMIT ON WINDOW CLOSE and ON WATERMARK need a window",
                hint: "Number the rows of a query with GROUP BY tumble(ts, INTERVAL '…'), or leave the clause out: first rows come and go as they are known.")
        }
        guard options.emit != nil || options.latenessMicros != 0, !Self.aggregates(planned.node) else { return }
        throw LeibrixError(
            .streamEmitMode, "EMIT and ALLOW LATENESS need an aggregation to act on",
            hint: "Rows of a query without GROUP BY leave as they come: leave the clause out.")
    }

    /// Whether first rows are all that could wait, and have no window that closes.
    private static func numbersAtOnce(_ node: PlanNode) -> Bool {
        switch node.kind {
        case .top(let child, let plan): plan.timeKey == nil && !aggregates(child)
        case .filter(let child, _), .project(let child, _), .arrival(let child, _), .lookup(let child, _): numbersAtOnce(child)
        default: false
        }
    }

    private static func aggregates(_ node: PlanNode) -> Bool {
        switch node.kind {
        case .input: false
        case .filter(let child, _), .project(let child, _), .lookup(let child, _), .over(let child, _), .arrival(let child, _): aggregates(child)
        case .group, .window, .top: true
        case .union(let children): children.contains(where: aggregates)
        case .join(let left, let right, _): aggregates(left) || aggregates(right)
        }
    }

    func plan(_ written: Query, _ outer: [String: PlannedRelation]) throws(LeibrixError) -> PlannedRelation {
        var tables = outer
        var query = written
        let body = query.distinct == nil && query.limit == nil ? self : inner
        let reader = if case .select(let select) = query.body { keepsRows(select) ? inner : body } else { body }
        for table in query.commonTables {
            var planner = reader
            planner.rankLimits = Self.limits(on: table.name, query)
            tables[table.name.lowercased()] = renamed(try planner.plan(table.query, tables), table.name, table.columns)
        }
        var planned: PlannedRelation
        var hidden = 0
        switch query.body {
        case .select(let select): (planned, hidden) = try body.sorted(select, &query, tables)
        case .setOperation(let operation): planned = try (operation.keepsDuplicates ? body : inner).union(operation, tables)
        case .recursive: throw refusal("WITH RECURSIVE", "Streams have no recursion.")
        case .other(let kind): throw refusal(kind, nil)
        }
        if let distinct = query.distinct {
            guard case .on(let keys) = distinct else { return try limited(try self.distinct(planned), query) }
            planned = try self.distinct(planned, on: keys, query)
            if query.limit == nil { return shown(planned, without: hidden) }
        }
        return shown(try limited(planned, query), without: hidden)
    }

    /// What a query says of the numbers of rows of a common table that nothing else reads.
    private static func limits(on name: String, _ query: Query) -> [String: Int64] {
        guard case .select(let select) = query.body, case .table(let table) = select.from.kind, table.name.lowercased() == name.lowercased(),
            !query.commonTables.contains(where: { $0.query.relations.contains { $0.name.lowercased() == name.lowercased() } }), !conjuncts(select.filter).contains(where: hasSubquery)
        else { return [:] }
        return limits(conjuncts(select.filter), select.from.name)
    }

    /// Whether a SELECT does more with its rows than pass them on one by one.
    func keepsRows(_ select: Select) -> Bool {
        if select.grouping != .none || select.having != nil || select.qualify != nil
            || select.list.contains(where: aggregateFinder.contains)
        {
            return true
        }
        if select.list.contains(where: Self.hasWindow) { return true }
        if case .join = select.from.kind { return true }
        if let filter = select.filter, Self.hasSubquery(filter) { return true }
        return select.list.contains(where: Self.hasSubquery)
    }

    func refusal(_ what: String, _ hint: String?, code: ErrorCode = .streamNotSupported, _ location: Int? = nil) -> LeibrixError {
        LeibrixError(code, "\(what) is not supported in a stream", hint: hint, position: location.map { $0 + 1 })
    }

    func renamed(_ relation: PlannedRelation, _ name: String?, _ columns: [String]) -> PlannedRelation {
        var copy = relation
        for index in copy.columns.indices {
            copy.columns[index].relation = name
            if index < columns.count { copy.columns[index].name = columns[index] }
        }
        return copy
    }

    // MARK: FROM

    /// `filters` are conditions of WHERE: an inner join takes those that are about it.
    func from(
        _ reference: TableReference, _ tables: [String: PlannedRelation], _ filters: inout [Expression]
    ) throws(LeibrixError) -> PlannedRelation {
        guard reference.sample == nil else { throw refusal("TABLESAMPLE", nil, reference.location) }
        switch reference.kind {
        case .table(let table):
            guard table.at == nil else { throw refusal("AT", nil, reference.location) }
            // Sources and streams are in the schema public; what is elsewhere is known with its schema, if at all.
            let isPublic = table.schema.map { ["public", "main"].contains($0.lowercased()) } ?? true
            let name = isPublic ? table.name : "\(table.schema ?? "").\(table.name)"
            guard let relation = (table.schema == nil ? tables[name.lowercased()] : nil) ?? lookUp(name.lowercased()) else {
                throw LeibrixError(
                    .streamUndefined, "source or stream \"\(name)\" does not exist", detail: "There are: \(names.sorted().joined(separator: ", ")).",
                    hint: "CREATE SOURCE it first.", position: reference.location.map { $0 + 1 })
            }
            guard relation.lookup == nil else {
                throw LeibrixError(
                    .streamJoin, "\"\(reference.name ?? table.name)\" is a lookup, which only a join's right side may be",
                    hint: "FROM stream s JOIN \(reference.name ?? table.name) l ON s.key = l.key",
                    position: reference.location.map { $0 + 1 })
            }
            var found = renamed(relation, reference.name, reference.columnAliases)
            found.library = library
            if options.roundsNumerics {
                let columns = found.node.types.enumerated().map { place, type -> Scalar in
                    type == .numeric
                        ? .cast(.column(place, .varchar), type.followed, isTry: false) : .column(place, type)
                }
                found.node = PlanNode(kind: .project(found.node, columns), types: columns.map(\.type))
                for place in columns.indices { found.columns[place].type = columns[place].type }
            }
            return found
        case .subquery(let query):
            var planner = self
            planner.isInJoin = false
            planner.rankLimits = isInJoin ? [:] : Self.limits(filters, reference.name)
            return renamed(try planner.plan(query, tables), reference.name, reference.columnAliases)
        case .none: throw refusal("a SELECT without FROM", "Select from a source or a stream.")
        case .join(let join): return try self.join(join, reference, tables, &filters)
        case .function(let call, _): throw refusal("\(call.name)() in FROM", "Windows are written in GROUP BY.", reference.location)
        case .values: throw refusal("VALUES", nil, reference.location)
        case .other(let kind): throw refusal(kind, nil, reference.location)
        }
    }

    private func union(_ operation: SetOperation, _ tables: [String: PlannedRelation]) throws(LeibrixError) -> PlannedRelation {
        let left = try plan(operation.left, tables)
        let right = try plan(operation.right, tables)
        switch operation.kind {
        case .union: break
        case .unionByName:
            let names = left.columns.map(\.name) + right.columns.map(\.name).filter { name in !left.columns.contains { $0.name.lowercased() == name.lowercased() } }
            let all = try united(try ordered(left, names, right), try ordered(right, names, left))
            return operation.keepsDuplicates ? all : try distinct(all)
        case .intersect, .except:
            guard !operation.keepsDuplicates else { throw refusal("INTERSECT ALL and EXCEPT ALL", "Leave ALL out, or count rows with GROUP BY.") }
            return try compared(left, right, isExcept: operation.kind == .except)
        case .other(let kind): throw refusal(kind, nil)
        }
        let all = try united(left, right)
        return operation.keepsDuplicates ? all : try distinct(all)
    }

    /// A relation's columns under the names of both, NULL where it has none.
    private func ordered(_ relation: PlannedRelation, _ names: [String], _ other: PlannedRelation) throws(LeibrixError) -> PlannedRelation {
        var scalars: [Scalar] = []
        for name in names {
            if let index = relation.columns.firstIndex(where: { $0.name.lowercased() == name.lowercased() }) {
                scalars.append(.column(index, relation.columns[index].type))
            } else {
                scalars.append(.null(try other.columns[other.scope.find([name], nil)].type))
            }
        }
        return projected(scalars, names, relation)
    }

    /// All rows of both.
    func united(_ left: PlannedRelation, _ right: PlannedRelation) throws(LeibrixError) -> PlannedRelation {
        let types = try common(left, right)
        var result = left
        result.node = PlanNode(kind: .union([try cast(left, types), try cast(right, types)]), types: types)
        for index in types.indices { result.columns[index].type = types[index] }
        result.times = left.times.filter {
            right.times[$0.key] != nil && !left.scope.convertsInZone(left.node.types[$0.key], right.node.types[$0.key])
        }
        for (column, lag) in result.times { result.times[column] = max(lag, right.times[column] ?? 0) }
        guard left.changes == right.changes || left.changes != .upsert && right.changes != .upsert else {
            throw LeibrixError(.streamOverChanges, "UNION of a stream whose rows replace each other with one whose do not", hint: "Give both the same EMIT.")
        }
        if right.changes == .retract { result.changes = .retract }
        return result
    }

    /// The types that the columns of both meet in.
    func common(_ left: PlannedRelation, _ right: PlannedRelation) throws(LeibrixError) -> [DataType] {
        guard left.columns.count == right.columns.count else {
            throw LeibrixError(.syntax, "each side of UNION must have the same number of columns", hint: "Add NULLs for what one side has not.")
        }
        var types: [DataType] = []
        for (a, b) in zip(left.columns, right.columns) {
            guard let type = Typing.common(a.type, b.type) else {
                throw LeibrixError(.typeMismatch, "UNION types \(a.type) and \(b.type) cannot be matched", hint: "CAST one of them.")
            }
            types.append(type)
        }
        return types
    }

    func cast(_ relation: PlannedRelation, _ types: [DataType]) throws(LeibrixError) -> PlanNode {
        if relation.node.types == types { return relation.node }
        var scalars: [Scalar] = []
        for (index, type) in types.enumerated() {
            guard let cast = try relation.scope.cast(.column(index, relation.node.types[index]), to: type) else {
                throw LeibrixError(.typeMismatch, "UNION cannot cast \(relation.node.types[index]) to \(type)")
            }
            scalars.append(cast)
        }
        let padded: [Int] = types.indices.filter { place in
            relation.node.types[place].decimalShape.map { $0.scale < types[place].decimalShape?.scale ?? 0 } ?? false
        }
        return PlanNode(kind: .project(relation.node, scalars), types: types, paddedColumns: Set(padded))
    }

    func overUpdates(_ what: String, _ stream: String? = nil) -> LeibrixError {
        LeibrixError(
            .streamOverChanges, "\(what) over a stream that emits ON UPDATE: its rows replace each other", detail: stream,
            hint: "Give that stream EMIT CHANGES or a mode that emits final rows.")
    }
}
