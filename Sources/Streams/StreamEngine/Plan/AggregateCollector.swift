// Binds expressions over an aggregation's results: aggregates, keys, the window's bounds, and what is computed from them.
internal import Base
internal import Columnar
internal import SQLPlanning

final class AggregateCollector {
    private(set) var builder: AggregateBinder
    private let input: Binder
    private let keys: [Scalar]
    private let window: WindowCallPlan?
    private let resultStart: Int
    private let planner: StreamPlanner
    private let relation: PlannedRelation
    /// Keys of other grouping sets: NULL in this one.
    var absent: [Scalar] = []
    /// Calls that see finite values alone.
    private var guarded: Set<FunctionCall> = []
    /// Where subqueries' answers will be found.
    var answers: [Subquery: Scalar] = [:]

    init(_ input: Binder, keys: [Scalar], window: WindowCallPlan?, planner: StreamPlanner, relation: PlannedRelation) {
        self.input = input
        self.keys = keys
        self.window = window
        self.planner = planner
        self.relation = relation
        builder = AggregateBinder(input, keys: keys, retracts: relation.changes == .retract, hasPlainSums: planner.options.hasPlainSums)
        resultStart = keys.count + (window == nil ? 0 : 2)
    }

    /// DuckDB's aggregates that keep all values of a group.
    private static let unbounded: Set<String> = [
        "mode", "histogram", "mad", "entropy", "approx_top_k", "reservoir_quantile", "bitstring_agg",
    ]

    private var binder: Binder {
        var scope = Scope([])
        scope.library = relation.library
        var binder = Binder(scope)
        binder.special = { [self] (expression: Expression) throws(LeibrixError) in try self.special(expression) }
        return binder
    }

    /// Before they are bound.
    func expect(_ expressions: [Expression]) {
        guard input.scope.planVersion.isAtLeast(.sixth) else { return }
        builder.commonOrder = AggregateBinder.commonOrder(of: expressions)
    }

    func bind(_ expression: Expression) throws(LeibrixError) -> Scalar { try binder.bind(expression) }
    func boolean(_ expression: Expression) throws(LeibrixError) -> Scalar { try binder.boolean(expression) }

    private func special(_ expression: Expression) throws(LeibrixError) -> Scalar? {
        if case .call(let call) = expression.kind, planner.aggregateFinder.isAggregate(call.name) {
            if let guarded = try finite(call) { return guarded }
            if let composed = try exact(call) { return composed }
            let (index, type) = try builder.add(call, expression)
            return input.scope.aggregateResult(call.name, .column(resultStart + index, type))
        }
        if case .call(let call) = expression.kind, Self.unbounded.contains(call.name) {
            throw Binder.unsupported(
                "\(call.name)()", expression, hint: "approx_count_distinct, min, max, first, last, arg_max, median and quantile_cont are there.")
        }
        if case .subquery(let subquery) = expression.kind, let answer = answers[subquery] { return answer }
        if case .grouping(let asked) = expression.kind { return try grouping(asked) }
        if let window, !window.isInstant, let bound = WindowFunctions.bound(expression) {
            if case .call(let call) = expression.kind, !call.arguments.isEmpty {
                var same = call
                if let cut = call.name.firstIndex(of: "_") { same.name = String(call.name[..<cut]) }
                let other = try planner.windowPlan(Expression(.call(same), location: expression.location), relation)
                guard other == nil || other?.spec == window.spec else {
                    throw LeibrixError(.streamWindow, "\(call.name)() is not the window of GROUP BY", position: expression.location.map { $0 + 1 })
                }
            }
            return .column(keys.count + (bound == .start ? 0 : 1), window.type)
        }
        // A key is whatever binds to the same scalar; what names input columns and is none, is not grouped.
        if planner.aggregateFinder.contains(expression) { return nil }
        if let scalar = try? input.bind(expression) {
            if let index = keys.firstIndex(of: scalar) { return .column(index, keys[index].type) }
            if input.scope.needsKey(scalar.type), keys.contains(try input.scope.key(scalar)) {
                return try bind(Expression(.call(FunctionCall("any_value", [expression]))))
            }
            if absent.contains(scalar) { return .null(scalar.type) }
        }
        if case .column(let names) = expression.kind {
            _ = try input.bind(expression)
            throw LeibrixError(
                .grouping, "column \"\(names.joined(separator: "."))\" must appear in the GROUP BY clause or must be part of an aggregate function",
                hint: "Add it to GROUP BY, or use any_value(…).", position: expression.location.map { $0 + 1 })
        }
        return nil
    }

    /// A variance and its like over rows that may be taken back: values that are not finite are counted, and kept out of its sums. nil where none can be.
    private func finite(_ call: FunctionCall) throws(LeibrixError) -> Scalar? {
        guard relation.changes == .retract, !planner.options.hasPlainSums, AggregateBinder.isStatistic(call.name), !guarded.contains(call) else { return nil }
        var tests: [Expression] = []
        for argument in call.arguments where try input.bind(argument).type.isFloating { tests.append(Expression(.call(FunctionCall("isfinite", [argument])))) }
        guard !tests.isEmpty else { return nil }
        let isFinite = tests.count == 1 ? tests[0] : Expression(.and(tests))
        let all = { (test: Expression) in call.filter.map { Expression(.and([$0, test])) } ?? test }
        var inner = call
        inner.filter = all(isFinite)
        guarded.insert(inner)
        var others = FunctionCall("count_star", [])
        others.filter = all(Expression(.not(isFinite)))
        let isSpoilt = Expression(.comparison(.greater, Expression(.call(others)), Expression(.constant(.integer(0), .integer))))
        let branch = Expression.Branch(condition: isSpoilt, result: Expression(.constant(.double(.nan), .double)))
        return try binder.bind(Expression(.conditional([branch], otherwise: Expression(.call(inner)))))
    }

    /// Whether a spread is a sample's, and whether it is the root.
    private static let spreads = [
        "stddev": "true, true", "stddev_samp": "true, true", "stddev_pop": "false, true", "variance": "true, false", "var_samp": "true, false", "var_pop": "false, false",
    ]

    /// Means, spreads and distinct sums of exact numbers with PostgreSQL's digits: the library computes them from counts and sums. nil for other calls.
    private func exact(_ call: FunctionCall) throws(LeibrixError) -> Scalar? {
        let spread = call.isDistinct ? nil : Self.spreads[call.name]
        guard input.scope.isExact, call.isPostgres, call.arguments.count == 1, call.name == "avg" || spread != nil || call.name == "sum" && call.isDistinct,
            case let type = try input.bind(call.arguments[0]).type, type == .numeric || type.isFixedPoint && call.name != "sum"
        else { return nil }
        func part(_ name: String, _ argument: Expression, ofAll: Bool = false) throws(LeibrixError) -> Scalar {
            var other = call
            (other.name, other.arguments, other.isDistinct) = (name, [argument], call.isDistinct && !ofAll)
            // The engine's own sum of distinct numerics, which has no zeros at its end.
            if other.isDistinct, type == .numeric { other.schema = nil }
            return try bind(Expression(.call(other)))
        }
        if call.name == "sum" {
            return try input.scope.computed("system.pg_catalog.lbx_rescaled(c0, c1)", [part("sum", call.arguments[0]), part("sum", call.arguments[0], ofAll: true)])
        }
        let parts = [try part("sum", call.arguments[0]), try part("count", call.arguments[0])]
        let sum = "CAST(c0 AS \(DataType.numeric))"
        guard let spread else { return try input.scope.computed("system.pg_catalog.\"/\"(\(sum), CAST(nullif(c1, 0) AS \(DataType.numeric)))", parts) }
        let number = Expression(.cast(call.arguments[0], .numeric, isTry: false))
        var square = FunctionCall("*", [number, number])
        square.schema = call.schema
        return try input.scope.computed("system.pg_catalog.lbx_spread(c1, \(sum), c2, \(spread))", parts + [try part("sum", Expression(.call(square)))])
    }

    /// GROUPING(a, b): a bit a key, 1 where it is not in the set.
    private func grouping(_ asked: [Expression]) throws(LeibrixError) -> Scalar {
        var bits: Int64 = 0
        for key in asked {
            let scalar = try input.bind(key)
            let isPresent = keys.contains(try input.scope.key(scalar))
            guard isPresent || absent.contains(scalar) else {
                throw LeibrixError(.grouping, "the arguments of GROUPING are keys of GROUP BY", hint: "Add it to GROUP BY.", position: key.location.map { $0 + 1 })
            }
            bits = bits << 1 | (isPresent ? 0 : 1)
        }
        return .constant(.integer(bits), .bigInt)
    }
}

extension StreamPlanner {
    var aggregateFinder: AggregateFinder { AggregateFinder(library: library) }
}

struct AggregateFinder {
    let library: (any FunctionLibrary)?

    func isAggregate(_ name: String) -> Bool {
        AggregateBinder.names.contains(name) || library?.aggregate(named: name) != nil
    }

    /// Whether an aggregate is called anywhere in it.
    func contains(_ expression: Expression) -> Bool {
        if case .call(let call) = expression.kind, isAggregate(call.name) { return true }
        if case .window = expression.kind { return false }
        return expression.children.contains(where: contains)
    }
}
