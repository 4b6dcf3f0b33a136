// SQL's aggregates as primitives and finals, with DuckDB's types.
internal import Base
internal import Columnar
internal import SQLPlanning

struct AggregateBinder {
    private(set) var arguments: [Scalar] = []
    private(set) var layout: AggregateLayout
    private(set) var resultTypes: [DataType] = []
    private var known: [Expression: Int] = [:]
    private let binder: Binder
    /// Rows may be taken back: values are kept where a result could not be without them.
    private let retracts: Bool
    /// Sums of DOUBLE recover from what is taken back.
    private let isExact: Bool
    /// The order of all calls that collect values and name none, so that their results pair up.
    var commonOrder: Expression?

    init(_ binder: Binder, keys: [Scalar], retracts: Bool = false, hasPlainSums: Bool = false) {
        self.binder = binder
        self.retracts = retracts
        isExact = retracts && !hasPlainSums
        layout = AggregateLayout(keyKinds: keys.map { $0.type.laneKind ?? .int }, argumentKinds: [])
        // The first primitive counts rows: whether a group is there is read from it.
        _ = layout.place(Primitive(operation: .rows, argument: -1))
    }

    static let names: Set<String> = Set(simple.keys).union([
        "count_star", "count", "sum", "avg", "mean", "min", "max", "first", "arbitrary", "any_value", "last", "first_value", "last_value",
        "arg_min", "min_by", "argmin", "arg_max", "max_by", "argmax", "approx_count_distinct", "count_if", "countif", "bool_and",
        "bool_or", "bit_and", "bit_or", "bit_xor", "product", "skewness", "kurtosis", "median", "quantile_cont", "quantile_disc", "quantile", "approx_quantile",
        "string_agg", "group_concat", "listagg", "list", "array_agg", "approx_distinct", "approx_percentile_cont", "approx_percentile",
    ])

    /// Statistics of one or two DOUBLEs.
    private static let simple: [String: (Final.Kind, pairs: Bool)] = [
        "stddev": (.deviationSamp, false), "stddev_samp": (.deviationSamp, false), "stddev_pop": (.deviationPop, false),
        "variance": (.varianceSamp, false), "var_samp": (.varianceSamp, false), "var_pop": (.variancePop, false),
        "sem": (.standardError, false),
        "covar_pop": (.covariancePop, true), "covar_samp": (.covarianceSamp, true), "corr": (.correlation, true),
        "regr_slope": (.slope, true), "regr_intercept": (.intercept, true), "regr_r2": (.rSquared, true),
        "regr_avgx": (.averageX, true), "regr_avgy": (.averageY, true), "regr_sxx": (.sumXX, true), "regr_syy": (.sumYY, true),
        "regr_sxy": (.sumXY, true), "regr_count": (.regressionCount, true),
    ]

    /// The number of the call's result, and its type. Equal calls have one.
    mutating func add(_ written: FunctionCall, _ expression: Expression) throws(LeibrixError) -> (index: Int, type: DataType) {
        let call = plain(withConstantFraction(written))
        var bare = expression
        bare.alias = nil
        bare.location = nil
        if let index = known[bare] { return (index, resultTypes[index]) }
        if Self.joins.contains(call.name) {
            var ordered: FunctionCall = call
            if let commonOrder, Self.collectsUnordered(call) {
                ordered.order = [OrderKey(commonOrder, direction: .ascending, nulls: .last)]
            }
            return try join(ordered, bare)
        }
        guard call.order.isEmpty else { throw Binder.unsupported("ORDER BY inside \(call.name)()", expression) }
        if let aggregate = binder.scope.library?.aggregate(named: call.name) {
            layout.add(try foreign(aggregate, call, expression))
            resultTypes.append(.blob)
            known[bare] = resultTypes.count - 1
            return (resultTypes.count - 1, .blob)
        }
        var bound: [Scalar] = []
        for argument in call.arguments { bound.append(try binder.bind(argument)) }
        if let filter = call.filter {
            let condition = try binder.boolean(filter)
            if bound.isEmpty { bound = [.constant(.boolean(true), .boolean)] }
            bound[0] = .choose([.init(condition, bound[0])], otherwise: .null(bound[0].type), bound[0].type)
        }
        let (final, type) = if let made = try keyed(call, bound, expression) { made } else { try make(call, bound, expression) }
        layout.add(final)
        resultTypes.append(type)
        known[bare] = resultTypes.count - 1
        return (resultTypes.count - 1, type)
    }

    /// The state of a user-defined aggregate. `Scope.aggregateResult` turns it into the result.
    private mutating func foreign(
        _ aggregate: any ForeignAggregate, _ call: FunctionCall, _ expression: Expression
    ) throws(LeibrixError) -> Final {
        guard call.arguments.count == aggregate.parameters.count else {
            throw binder.mismatch("\(call.name)()", try call.arguments.map(binder.bind).map(\.type), expression)
        }
        if call.isDistinct && call.arguments.count > 1 {
            throw Binder.unsupported("DISTINCT over several arguments of \(call.name)()", expression)
        }
        guard !retracts || aggregate.canRetract else {
            throw LeibrixError(
                .streamOverChanges, "\(call.name)() cannot retract rows, and its input does",
                hint: "Make its accumulator a RetractableAccumulator.", position: expression.location.map { $0 + 1 })
        }
        var bound: [Scalar] = []
        for (given, type) in zip(call.arguments, aggregate.parameters) {
            bound.append(try binder.bind(Expression(.cast(given, type, isTry: false))))
        }
        if let filter = call.filter {
            let type = bound[0].type
            bound[0] = .choose([.init(try binder.boolean(filter), bound[0])], otherwise: .null(type), type)
        }
        let made = ForeignAggregateCall(name: call.name, aggregate: aggregate, arguments: bound.map { argument($0) })
        return Final(.value, place(.foreign(made), bound[0], distinct: call.isDistinct), lane: .text)
    }

    /// The number of a result that is one of the values of a group.
    mutating func addAny(of scalar: Scalar) -> Int {
        let lane = scalar.type.laneKind ?? .int
        layout.add(retracts ? ofTree(.treeLeast, scalar) : Final(.value, place(.first(lane), scalar), lane: lane))
        resultTypes.append(scalar.type)
        return resultTypes.count - 1
    }

    private static let joins: Set<String> = ["string_agg", "group_concat", "listagg", "list", "array_agg"]

    private static func collectsUnordered(_ call: FunctionCall) -> Bool {
        joins.contains(call.name) && call.order.isEmpty && !call.isDistinct && !call.arguments.isEmpty
    }

    /// A text of all that the expressions collect in no order. Rows that it does not tell apart give equal values to
    /// each call. nil where they collect one value at most, which is then its own order.
    static func commonOrder(of expressions: [Expression]) -> Expression? {
        var values: [Expression] = []
        var open: [Expression] = expressions.reversed()
        while let expression = open.popLast() {
            if case .call(let call) = expression.kind, collectsUnordered(call) {
                if !values.contains(call.arguments[0]) { values.append(call.arguments[0]) }
            } else if case .window = expression.kind {
                continue
            } else {
                open += expression.children.reversed()
            }
        }
        guard values.count > 1 else { return nil }
        return Expression(.cast(Expression(.call(FunctionCall("json_array", values))), .varchar, isTry: false))
    }

    /// string_agg(text, separator) and array_agg(value): every value is kept, in its order.
    private mutating func join(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> (index: Int, type: DataType) {
        if call.name == "list" || call.name == "array_agg" { return try gather(call, expression) }
        guard let first = call.arguments.first, call.arguments.count <= 2, let value = Typing.cast(try binder.bind(first), to: .varchar) else {
            throw Binder.unsupported("\(call.name)() so", expression, hint: "\(call.name)(text, ',')")
        }
        var separator = ","
        if call.arguments.count == 2 {
            guard case .constant(.string(let text), _) = call.arguments[1].kind else { throw Binder.unsupported("\(call.name)() with a separator that is no constant", expression) }
            separator = text
        }
        let texts = JoinedTexts(separator: Array(separator.utf8), isDistinct: call.isDistinct, isDescending: call.order.first?.direction == .descending)
        return try keep(value, by: value, texts, .varchar, call, expression)
    }

    /// A list lies in the engine as JSON: an element is its own JSON, NULL too.
    private mutating func gather(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> (index: Int, type: DataType) {
        guard call.arguments.count == 1 else { throw Binder.unsupported("\(call.name)() so", expression, hint: "\(call.name)(value ORDER BY …)") }
        let value = try binder.bind(call.arguments[0])
        // A list has one scale, and DISTINCT would tell equal numbers apart by their texts.
        if value.isPadded(by: []) { throw .paddedNumbers }
        let json = Expression(.cast(Expression(.call(FunctionCall("to_json", [call.arguments[0]]))), .varchar, isTry: false))
        let written = value.type.integerRange != nil ? Typing.cast(value, to: .varchar) : try binder.bind(json)
        guard let written, !value.type.isOpaque || !call.isDistinct else { throw Binder.unsupported("\(call.name)() of a value of type \(value.type)", expression) }
        let element = Scalar.choose([.init(.call(.isNotNull, [value], .boolean), written)], otherwise: .constant(.string("null"), .varchar), .varchar)
        var texts = JoinedTexts(separator: Array(",".utf8), isDistinct: call.isDistinct, isDescending: call.order.first?.direction == .descending)
        (texts.opening, texts.closing) = (Array("[".utf8), Array("]".utf8))
        return try keep(element, by: value.type.isOpaque ? element : value, texts, .list(value.type), call, expression)
    }

    /// Keeps a text for each row, in the order of ORDER BY or else of a value.
    private mutating func keep(
        _ text: Scalar, by value: Scalar, _ texts: JoinedTexts, _ type: DataType, _ call: FunctionCall, _ expression: Expression
    ) throws(LeibrixError) -> (index: Int, type: DataType) {
        guard call.order.count <= 1 else { throw Binder.unsupported("\(call.name)() in the order of several values", expression, hint: "ORDER BY one of them.") }
        var kept = text
        if let filter = call.filter { kept = .choose([.init(try binder.boolean(filter), text)], otherwise: .null(.varchar), .varchar) }
        let value = try binder.scope.key(value)
        let order = try call.order.first.map { (key) throws(LeibrixError) in try binder.key(key.expression) } ?? value
        var final: Final
        if order == text {
            final = ofTree(.treeJoined, kept)
        } else {
            guard !call.isDistinct || order == value else {
                throw Binder.unsupported("\(call.name)(DISTINCT …) in the order of something else", expression, hint: "ORDER BY the value itself.")
            }
            let key = call.order.first
            guard let place = Self.orderKey(order, nullsFirst: key?.nulls == .first, isDescending: texts.isDescending) else {
                throw Binder.unsupported("\(call.name)() in the order of a value of type \(order.type)", expression)
            }
            let by = place.type.laneKind ?? .int
            final = Final(.treeJoined, self.place(.pairTree(by, .text), kept, second: place), lane: .text)
            final.valueOffset = Int32(Self.treeStart + max(by.width, 8))
        }
        layout.add(final, joined: texts)
        resultTypes.append(type)
        known[expression] = resultTypes.count - 1
        return (resultTypes.count - 1, type)
    }

    /// A value to order by that is never NULL: trees have no place for those. Where NULL stands is its greatest value, or its least.
    private static func orderKey(_ value: Scalar, nullsFirst: Bool, isDescending: Bool) -> Scalar? {
        if value.type.isOpaque { return nil }
        let isGreatest = nullsFirst == isDescending
        if value.type.base == .boolean { return Typing.cast(value, to: .bigInt).flatMap { orderKey($0, nullsFirst: nullsFirst, isDescending: isDescending) } }
        let end: Value
        switch (value.type.laneKind, value.type.base) {
        case (.double, _): end = .double(isGreatest ? .nan : -.infinity)
        case (.text, _): end = .string(isGreatest ? "\u{10FFFF}" : "")
        case (.huge, .decimal(let width, let scale)):
            let most = powerOfTen(Int(width)) - 1
            end = .decimal(isGreatest ? most : -most, width: width, scale: scale)
        case (.huge, .hugeInt): end = .hugeInt(isGreatest ? .max : .min)
        case (.int, _): end = .integer(isGreatest ? .max : .min)
        default: return nil
        }
        return .choose([.init(.call(.isNotNull, [value], .boolean), value)], otherwise: .constant(end, value.type), value.type)
    }

    /// Folds the fraction of a quantile, such as `1 - 0.25`, into a constant.
    private func withConstantFraction(_ written: FunctionCall) -> FunctionCall {
        guard written.name.contains("quantile") || written.name.contains("percentile"),
            let last = written.arguments.last, Self.constantFraction(last) == nil,
            case .constant(let value, _)? = try? binder.foreign(Expression(.cast(last, .double, isTry: false)))
        else { return written }
        var call = written
        call.arguments[call.arguments.count - 1].kind = .constant(value, .double)
        return call
    }

    private static let descendingQuantile: String = "quantile_disc DESC"

    /// quantile_cont(fraction) WITHIN GROUP (ORDER BY value) as quantile_cont(value, fraction); names that other engines have.
    private func plain(_ written: FunctionCall) -> FunctionCall {
        var call = written
        if call.name == "approx_distinct" { call.name = "approx_count_distinct" }
        if call.name == "approx_percentile_cont" || call.name == "approx_percentile" { call.name = "approx_quantile" }
        guard call.name.hasPrefix("quantile"), call.order.count == 1, call.arguments.count == 1 else { return call }
        if call.order[0].direction == .descending {
            guard let fraction = Self.constantFraction(call.arguments[0]) else { return call }
            // The complement of a discrete quantile's fraction would round to the other side.
            if call.name != "quantile_cont", fraction > 0, binder.scope.planVersion.isAtLeast(.fourth) {
                call.name = Self.descendingQuantile
            } else {
                call.arguments = [Expression(.constant(.double(1 - fraction), .double))]
            }
        }
        call.arguments = [call.order[0].expression] + call.arguments
        call.order = []
        return call
    }

    private static func constantFraction(_ expression: Expression) -> Double? {
        guard case .constant(let value, let type) = expression.kind else { return nil }
        return fraction(.constant(value, type))
    }

    private mutating func argument(_ scalar: Scalar) -> Int {
        if let index = arguments.firstIndex(of: scalar) { return index }
        arguments.append(scalar)
        layout.argumentKinds.append(scalar.type.laneKind ?? .int)
        return arguments.count - 1
    }

    private mutating func place(_ operation: Primitive.Operation, _ scalar: Scalar, second: Scalar? = nil, distinct: Bool = false) -> Int {
        let first = argument(scalar)
        var primitive = Primitive(operation: operation, argument: first)
        if let second { primitive.second = argument(second) }
        if distinct { primitive.distinctSet = layout.distinctSet(first) }
        return layout.place(primitive)
    }

    /// Aggregates of values that need a key; nil for others, and for those that do not look into a value.
    private mutating func keyed(_ call: FunctionCall, _ bound: [Scalar], _ expression: Expression) throws(LeibrixError) -> (Final, DataType)? {
        let scope = binder.scope
        guard let first = bound.first, bound.contains(where: { scope.needsKey($0.type) }) else { return nil }
        var byKey = call
        switch (call.name, bound.count) {
        case ("count", 1): return call.isDistinct ? number(call, [try scope.key(first)]) : nil
        case ("any_value", 1), ("first", 1), ("last", 1): return nil
        case ("sum", 1) where first.type == .numeric:
            let value = call.isDistinct ? try scope.computed("system.pg_catalog.lbx_alike(c0)", [first]) : first
            return (Final(.value, place(.sumOpen, value, distinct: call.isDistinct), lane: .text), .numeric)
        case ("min", 1), ("max", 1): byKey.name = "arg_" + call.name
        case ("arg_min", 2), ("min_by", 2), ("arg_max", 2), ("max_by", 2): break
        default: throw Binder.unsupported("\(call.name)() of a value of type \(first.type)", expression)
        }
        let pair = [first, try scope.key(bound[bound.count - 1])]
        return retracts ? try kept(byKey, pair, expression) : value(byKey, pair)
    }

    private mutating func make(
        _ call: FunctionCall, _ bound: [Scalar], _ expression: Expression
    ) throws(LeibrixError) -> (Final, DataType) {
        if call.name == "count_star" || call.name == "count" && call.arguments.isEmpty {
            if bound.isEmpty { return (Final(.count, layout.place(Primitive(operation: .rows, argument: -1))), .bigInt) }
            return (Final(.count, place(.count, bound[0])), .bigInt)
        }
        guard let first = bound.first, first.type.laneKind != nil else { throw binder.mismatch("\(call.name)()", bound.map(\.type), expression) }
        if bound.contains(where: \.type.isOpaque), !["count", "any_value", "first", "last", "first_value", "last_value"].contains(call.name) {
            throw Binder.unsupported("\(call.name)() of a value of type \(first.type)", expression)
        }
        if retracts && call.name == "approx_count_distinct" { return (Final(.count, place(.count, first, distinct: true)), .bigInt) }
        if call.isDistinct, !["count", "sum", "avg", "mean", "min", "max", "bool_and", "bool_or", "any_value"].contains(call.name) {
            throw Binder.unsupported("DISTINCT in \(call.name)()", expression)
        }
        if let made = number(call, bound) { return made }
        if let made = quantile(call, bound) { return made }
        if retracts, let made = try kept(call, bound, expression) { return made }
        if let made = value(call, bound) { return made }
        if let made = statistic(call, bound) { return made }
        throw binder.mismatch("\(call.name)()", bound.map(\.type), expression)
    }

    private mutating func number(_ call: FunctionCall, _ bound: [Scalar]) -> (Final, DataType)? {
        let first = bound[0]
        switch (call.name, bound.count) {
        case ("count", 1): return (Final(.count, place(.count, first, distinct: call.isDistinct)), .bigInt)
        case ("count_if", 1), ("countif", 1):
            // NULL conditions count for nothing; where all are NULL, so is the answer.
            guard first.type.base == .boolean, let flag = Typing.cast(first, to: .bigInt) else { return nil }
            return (Final(.sumInt, place(.sumInt, flag), count: place(.count, flag)), .hugeInt)
        case ("sum", 1): return call.isPostgres ? postgresSum(first, call.isDistinct) ?? sum(first, call.isDistinct) : sum(first, call.isDistinct)
        case ("avg", 1), ("mean", 1): return call.isPostgres ? postgresAverage(first, call.isDistinct) ?? average(first, call.isDistinct) : average(first, call.isDistinct)
        case ("product", 1):
            guard first.type.isNumeric, let value = Typing.cast(first, to: .double) else { return nil }
            return (Final(.product, place(.product, value)), .double)
        case ("approx_count_distinct", 1):
            let hashed = Scalar.choose(
                [.init(.call(.isNotNull, [first], .boolean), .call(.hash, [first], .bigInt))], otherwise: .null(.bigInt), .bigInt)
            return (Final(.sketch, place(.distinctSketch, hashed)), .bigInt)
        default: return nil
        }
    }

    private mutating func sum(_ first: Scalar, _ distinct: Bool) -> (Final, DataType)? {
        let counted = { (builder: inout AggregateBinder, value: Scalar) in builder.place(.count, value, distinct: distinct) }
        switch first.type.laneKind {
        case .bool:
            guard let value = Typing.cast(first, to: .bigInt) else { return nil }
            return (Final(.sumInt, place(.sumInt, value, distinct: distinct), count: counted(&self, value)), .hugeInt)
        case .int where first.type.isInteger:
            return (Final(.sumInt, place(.sumInt, first, distinct: distinct), count: counted(&self, first)), .hugeInt)
        case .huge where first.type.isNumeric:
            let scale = first.type.decimalShape?.scale ?? 0
            let isDecimal = if case .decimal = first.type.base { true } else { false }
            let type = isDecimal ? DataType.decimal(digits: 38, scale: scale) : .hugeInt
            return (Final(.sumHuge, place(.sumHuge, first, distinct: distinct), count: counted(&self, first)), type)
        case .double:
            return (Final(isExact ? .sumExact : .sumDouble, place(isExact ? .sumExact : .sumDouble, first, distinct: distinct), count: counted(&self, first)), .double)
        default: return nil
        }
    }

    private mutating func average(_ first: Scalar, _ distinct: Bool) -> (Final, DataType)? {
        guard first.type.isNumeric else { return nil }
        let count = place(.count, first, distinct: distinct)
        switch first.type.laneKind {
        case .int: return (Final(.averageInt, place(.sumInt, first, distinct: distinct), count: count), .double)
        case .huge:
            let scale = first.type.decimalShape?.scale ?? 0
            return (Final(.averageHuge, place(.sumHuge, first, distinct: distinct), count: count, scale: scale), .double)
        default: return (Final(isExact ? .averageExact : .averageDouble, place(isExact ? .sumExact : .sumDouble, first, distinct: distinct), count: count), .double)
        }
    }

    /// PostgreSQL's sum of smallint and integer is a bigint.
    private mutating func postgresSum(_ first: Scalar, _ distinct: Bool) -> (Final, DataType)? {
        guard [.tinyInt, .smallInt, .integer].contains(first.type.base) else { return nil }
        return (Final(.sumWhole, place(.sumInt, first, distinct: distinct), count: place(.count, first, distinct: distinct)), .bigInt)
    }

    /// Digits behind the point of PostgreSQL's averages of whole numbers.
    private static let averageScale = 16

    /// PostgreSQL's average of what is no floating number is a numeric.
    private mutating func postgresAverage(_ first: Scalar, _ distinct: Bool) -> (Final, DataType)? {
        guard !first.type.isFloating, let shape = first.type.decimalShape, first.type.laneKind == .int || first.type.laneKind == .huge else { return nil }
        let sum = place(first.type.laneKind == .int ? .sumInt : .sumHuge, first, distinct: distinct)
        let final = Final(.averageNumeric, sum, count: place(.count, first, distinct: distinct), scale: max(Self.averageScale - shape.scale, 0))
        return (final, .decimal(digits: 38, scale: max(Self.averageScale, shape.scale)))
    }

    /// Whether a value that is not finite would spoil its result for good.
    static func isStatistic(_ name: String) -> Bool { simple[name] != nil && name != "regr_count" || name == "skewness" || name == "kurtosis" }

    /// Where the values of a tree's rows begin.
    private static let treeStart = 40

    private mutating func ofTree(_ kind: Final.Kind, _ scalar: Scalar, fraction: Double = 0) -> Final {
        let lane = scalar.type.laneKind ?? .int
        var final = Final(kind, place(.tree(lane), scalar), lane: lane)
        final.valueOffset = Int32(Self.treeStart)
        final.fraction = fraction
        return final
    }

    /// What `value` computes from one value, from all of them: rows may be taken back.
    private mutating func kept(_ call: FunctionCall, _ bound: [Scalar], _ expression: Expression) throws(LeibrixError) -> (Final, DataType)? {
        let first = bound[0]
        switch (call.name, bound.count) {
        case ("min", 1), ("any_value", 1): return (ofTree(.treeLeast, first), first.type)
        case ("max", 1): return (ofTree(.treeGreatest, first), first.type)
        case ("bool_and", 1) where first.type.base == .boolean: return (ofTree(.treeLeast, first), .boolean)
        case ("bool_or", 1) where first.type.base == .boolean: return (ofTree(.treeGreatest, first), .boolean)
        case ("arg_min", 2), ("min_by", 2), ("argmin", 2), ("arg_max", 2), ("max_by", 2), ("argmax", 2):
            let (kind, by) = (first.type.laneKind ?? .int, bound[1].type.laneKind ?? .int)
            var final = Final(call.name.contains("min") ? .treeLeast : .treeGreatest, place(.pairTree(by, kind), first, second: bound[1]), lane: kind)
            final.valueOffset = Int32(Self.treeStart + max(by.width, 8))
            return (final, first.type)
        case ("count", _), ("sum", _), ("avg", _), ("mean", _): return nil
        case ("first", _), ("arbitrary", _), ("first_value", _), ("last", _), ("last_value", _), ("bit_and", _), ("bit_or", _), ("bit_xor", _), ("product", _):
            throw LeibrixError(
                .streamOverChanges, "\(call.name)() cannot take rows back, and its input does", hint: "min, max, any_value, arg_min, arg_max, count, sum, avg can.",
                position: expression.location.map { $0 + 1 })
        default: return nil
        }
    }

    /// median, quantile_cont and quantile_disc: every value is kept.
    private mutating func quantile(_ call: FunctionCall, _ bound: [Scalar]) -> (Final, DataType)? {
        let isMedian = call.name == "median" && bound.count == 1
        guard isMedian || (call.name.hasPrefix("quantile") || call.name == "approx_quantile") && bound.count == 2, !call.isDistinct else { return nil }
        var fraction = 0.5
        if !isMedian {
            guard let given = Self.fraction(bound[1]), (0...1).contains(given) else { return nil }
            fraction = given
        }
        if call.name == Self.descendingQuantile {
            return (ofTree(.treeDiscrete, bound[0], fraction: -fraction), bound[0].type)
        }
        // An approximate one is the exact one here.
        if call.name == "quantile" || call.name == "quantile_disc" || call.name == "approx_quantile" { return (ofTree(.treeDiscrete, bound[0], fraction: fraction), bound[0].type) }
        guard bound[0].type.isFloating || bound[0].type.integerRange != nil, let value = Typing.cast(bound[0], to: .double) else { return nil }
        return (ofTree(.treeContinuous, value, fraction: fraction), .double)
    }

    private static func fraction(_ scalar: Scalar) -> Double? {
        guard case .constant(let value, _) = scalar else { return nil }
        switch value {
        case .double(let number): return number
        case .integer(let number): return Double(number)
        case .decimal(let digits, _, let scale): return Double(digits) / Double(powerOfTen(Int(scale)))
        default: return nil
        }
    }

    private mutating func value(_ call: FunctionCall, _ bound: [Scalar]) -> (Final, DataType)? {
        let first = bound[0]
        let kind = first.type.laneKind ?? .int
        switch (call.name, bound.count) {
        case ("min", 1): return (Final(.value, place(.least(kind), first), lane: kind), first.type)
        case ("max", 1): return (Final(.value, place(.greatest(kind), first), lane: kind), first.type)
        case ("any_value", 1): return (Final(.value, place(.first(kind), first), lane: kind), first.type)
        case ("first", 1), ("arbitrary", 1), ("first_value", 1), ("last", 1), ("last_value", 1):
            let isLast = call.name.hasPrefix("last")
            var primitive = Primitive(operation: isLast ? .last(kind) : .first(kind), argument: argument(first))
            primitive.second = -2
            return (Final(.value, layout.place(primitive), lane: kind), first.type)
        case ("arg_min", 2), ("min_by", 2), ("argmin", 2), ("arg_max", 2), ("max_by", 2), ("argmax", 2):
            let by = bound[1].type.laneKind ?? .int
            let isLeast = call.name.contains("min")
            let offset = place(isLeast ? .atLeast(kind, by) : .atGreatest(kind, by), first, second: bound[1])
            return (Final(.value, offset, lane: kind), first.type)
        case ("bool_and", 1), ("bool_or", 1):
            guard first.type.base == .boolean else { return nil }
            return (Final(.flag, place(call.name == "bool_and" ? .allTrue : .anyTrue, first)), .boolean)
        case ("bit_and", 1), ("bit_or", 1), ("bit_xor", 1):
            guard first.type.integerRange != nil else { return nil }
            let operation: Primitive.Operation = call.name == "bit_and" ? .bitAnd : call.name == "bit_or" ? .bitOr : .bitXor
            return (Final(.bits, place(operation, first)), first.type)
        default: return nil
        }
    }

    private mutating func moments(_ kind: PowerSums.Kind, _ first: Scalar, second: Scalar? = nil) -> Int {
        let offset = place(kind.operation, first, second: second)
        if isExact, binder.scope.planVersion != .first { _ = place(.powerSums(kind), first, second: second) }
        return offset
    }

    private mutating func statistic(_ call: FunctionCall, _ bound: [Scalar]) -> (Final, DataType)? {
        guard bound.allSatisfy({ $0.type.isNumeric }), let first = Typing.cast(bound[0], to: .double) else { return nil }
        if call.name == "skewness" || call.name == "kurtosis" {
            guard bound.count == 1 else { return nil }
            return (Final(call.name == "skewness" ? .skewness : .kurtosis, moments(.powers, first)), .double)
        }
        guard let (kind, pairs) = Self.simple[call.name], bound.count == (pairs ? 2 : 1) else { return nil }
        if !pairs { return (Final(kind, moments(.moments, first)), .double) }
        guard let second = Typing.cast(bound[1], to: .double) else { return nil }
        let meant = call.isPostgres ? [.correlation: .correlationOrNull, .slope: .slopeOrNull][kind] ?? kind : kind
        return (
            Final(meant, moments(.comoments, first, second: second)),
            kind == .regressionCount ? .unsignedInteger : .double
        )
    }
}
