// Subqueries as joins. IN and EXISTS, joined by AND in WHERE, are semi joins, their NOT anti joins; the value of one aggregate is a
// column of a left join with the one row, or the one row a key, that it has. What a subquery says of the query around it is a
// condition of the join, so that rows of streams without changes need a bound in time there, as in any join.
//
// NOT IN is unknown, and no row leaves, where the operand is NULL and the subquery has rows, or has a NULL among them. That is two more anti
// joins, over a constant that only those rows have for a key.
internal import Base
internal import Columnar
internal import SQLPlanning

extension StreamPlanner {
    static func hasSubquery(_ expression: Expression) -> Bool {
        expression.contains { if case .subquery(let subquery) = $0.kind { subquery.anyElement == nil } else { false } }
    }

    /// The rows for which conditions with subqueries are true.
    func matching(_ relation: PlannedRelation, _ conditions: [Expression], _ tables: [String: PlannedRelation]) throws(LeibrixError) -> PlannedRelation {
        var result = relation
        for condition in conditions {
            let (inner, isNegated) = if case .not(let operand) = condition.kind { (operand, true) } else { (condition, false) }
            if case .subquery(let subquery) = inner.kind, subquery.kind != .scalar {
                result = try half(result, subquery, isNegated, tables, inner.location)
                continue
            }
            result = try answered(result, [condition], tables)
            let predicate = try Binder(result.scope).boolean(condition)
            result.node = PlanNode(kind: .filter(result.node, predicate), types: result.node.types)
        }
        return result
    }

    // MARK: IN and EXISTS

    /// The rows of a subquery, and what it says of the query around it.
    private struct Asked {
        var relation: PlannedRelation
        var conditions: [Expression] = []
        var outputs: [Scalar]
    }

    private func half(
        _ left: PlannedRelation, _ subquery: Subquery, _ isNegated: Bool, _ tables: [String: PlannedRelation], _ location: Int?
    ) throws(LeibrixError) -> PlannedRelation {
        let isExists = subquery.kind == .exists
        let asked = try asked(subquery.query, isExists: isExists, tables)
        for side in [left, asked.relation] where side.changes == .upsert { throw overUpdates("IN or EXISTS", side.columns.first?.relation) }
        let kind: JoinPlan.Kind = isNegated ? .anti : .semi
        guard !isExists else { return try joined(left, asked, kind, location) { (_) throws(LeibrixError) in } }
        guard case .any(let operand, let comparison) = subquery.kind else { throw refusal("this subquery", "IN, EXISTS and their NOT.", location) }
        if !isNegated, comparison == .equal, case .call(let row) = operand.kind, row.name == "row", row.arguments.count == asked.outputs.count {
            return try joined(left, asked, kind, location) { (parts) throws(LeibrixError) in
                for (argument, output) in zip(row.arguments, asked.outputs) {
                    guard let (a, b) = try left.scope.keys(try Binder(left.scope).bind(argument), output) else {
                        throw LeibrixError(.typeMismatch, "\(output.type) of the subquery cannot be compared", hint: "CAST one of them.", position: location.map { $0 + 1 })
                    }
                    parts.addKeys(a, b)
                }
            }
        }
        guard asked.outputs.count == 1 else {
            throw LeibrixError(.syntax, "a subquery behind IN has one column, not \(asked.outputs.count)", hint: "Name one.", position: location.map { $0 + 1 })
        }
        let (value, boundary) = (asked.outputs[0], left.columns.count)
        let subject = try Binder(left.scope).bind(operand)
        let mismatch = LeibrixError(
            .typeMismatch, "\(subject.type) and \(value.type) of the subquery cannot be compared", hint: "CAST one of them.", position: location.map { $0 + 1 })
        guard let (a, b) = try left.scope.keys(subject, value) else { throw mismatch }
        guard comparison == .equal else {
            guard let test = Typing.comparison(Binder.comparisons[comparison]!, a, b.moved { $0 + boundary }) else { throw mismatch }
            // ALL fails by a comparison that is not true, be it unknown.
            let failing = Scalar.choose([.init(.call(.isNotNull, [test], .boolean), test)], otherwise: .constant(.boolean(true), .boolean), .boolean)
            return try joined(left, asked, kind, location) { (parts) throws(LeibrixError) in parts.addPart(isNegated ? failing : test) }
        }
        let result = try joined(left, asked, kind, location) { (parts) throws(LeibrixError) in parts.addKeys(a, b) }
        guard isNegated else { return result }
        let one = Scalar.constant(.integer(1), .bigInt)
        let whereNull = { (scalar: Scalar) in Scalar.choose([.init(.call(.isNull, [scalar], .boolean), one)], otherwise: .null(.bigInt), .bigInt) }
        let known = try joined(result, asked, kind, location) { (parts) throws(LeibrixError) in parts.addKeys(one, whereNull(b)) }
        return try joined(known, asked, kind, location) { (parts) throws(LeibrixError) in parts.addKeys(whereNull(a), one) }
    }

    private func joined(
        _ left: PlannedRelation, _ asked: Asked, _ kind: JoinPlan.Kind, _ location: Int?, _ add: (inout JoinConditions) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> PlannedRelation {
        let isOfChanges = left.changes == .retract || asked.relation.changes == .retract
        var parts = JoinConditions(left, asked.relation, findsTimes: !isOfChanges, isSubquery: true)
        for condition in asked.conditions { try parts.add(condition) }
        try add(&parts)
        return try joined(left, asked.relation, kind, isASOF: false, parts, location.map { $0 + 1 })
    }

    /// A subquery without grouping may speak of the query around it; others are planned as they are.
    private func asked(_ query: Query, isExists: Bool, _ tables: [String: PlannedRelation]) throws(LeibrixError) -> Asked {
        var query = query
        // One row is enough to exist.
        if isExists, query.limit?.offset == nil, case .constant(.integer(1...), _)? = query.limit?.count?.kind { (query.limit, query.order) = (nil, []) }
        guard case .select(let select) = query.body, query.distinct == nil || isExists, query.limit == nil, query.commonTables.isEmpty, select.grouping == .none,
            select.having == nil, select.qualify == nil,
            !select.list.contains(where: { aggregateFinder.contains($0) || Self.hasWindow($0) })
        else {
            let relation = try inner.plan(query, tables)
            return Asked(relation: relation, outputs: relation.columns.enumerated().map { .column($0.offset, $0.element.type) })
        }
        var filters = Self.conjuncts(select.filter)
        let nested = filters.filter(Self.hasSubquery)
        filters.removeAll(where: Self.hasSubquery)
        var asked = Asked(relation: try inner.from(select.from, tables, &filters), outputs: [])
        for filter in filters {
            do throws(LeibrixError) {
                let predicate = try Binder(asked.relation.scope).boolean(filter)
                asked.relation.node = PlanNode(kind: .filter(asked.relation.node, predicate), types: asked.relation.node.types)
            } catch {
                guard error.code == .undefinedColumn else { throw error }
                asked.conditions.append(filter)
            }
        }
        asked.relation = try inner.matching(asked.relation, nested, tables)
        guard !isExists else { return asked }
        let binder = Binder(asked.relation.scope)
        for item in try expand(select.list, asked.relation) { asked.outputs.append(try binder.bind(item)) }
        return asked
    }

    // MARK: values

    /// The rows that hold a subquery's value: one, or one a key.
    struct Answer {
        var right: PlannedRelation
        /// Over the columns of the query around it, and over the subquery's.
        var keys: [(outer: Scalar, inner: Scalar)]
        /// Over the subquery's columns.
        var value: Scalar
    }

    private static func scalars(_ expression: Expression) -> [(subquery: Subquery, location: Int?)] {
        if case .subquery(let subquery) = expression.kind, subquery.kind == .scalar { return [(subquery, expression.location)] }
        return expression.children.flatMap(scalars)
    }

    /// The relation with columns for the subqueries' values.
    func answered(_ relation: PlannedRelation, _ expressions: [Expression], _ tables: [String: PlannedRelation]) throws(LeibrixError) -> PlannedRelation {
        var result = relation
        for (subquery, location) in expressions.flatMap(Self.scalars) where result.answers[subquery] == nil {
            let answer = try answer(subquery, result, tables, location)
            let boundary = result.columns.count
            result = try joined(result, answer)
            result.answers[subquery] = answer.value.moved { $0 + boundary }
        }
        return result
    }

    private func joined(_ left: PlannedRelation, _ answer: Answer) throws(LeibrixError) -> PlannedRelation {
        guard left.changes != .upsert else { throw overUpdates("a subquery") }
        var right = answer.right
        right.columns = right.columns.map { Scope.Column(relation: "\u{1}", name: "\u{1}", type: $0.type, isHidden: true) }
        var parts = JoinConditions(left, right, findsTimes: false)
        for key in answer.keys {
            guard let (a, b) = try left.scope.keys(key.outer, key.inner) else {
                throw LeibrixError(.typeMismatch, "\(key.outer.type) and \(key.inner.type) cannot be compared", hint: "CAST one of them.")
            }
            parts.addKeys(a, b)
        }
        return try joined(left, right, .left, isASOF: false, parts, nil)
    }

    /// `outer` is what the subquery may name beside its own; nil where it may not.
    private func answer(
        _ subquery: Subquery, _ outer: PlannedRelation?, _ tables: [String: PlannedRelation], _ location: Int?
    ) throws(LeibrixError) -> Answer {
        guard case .select(var select) = subquery.query.body, subquery.query.limit == nil, subquery.query.distinct == nil, select.grouping == .none, select.having == nil,
            select.qualify == nil, select.list.count == 1, aggregateFinder.contains(select.list[0])
        else {
            throw refusal("a subquery that may have several rows", "Make it one aggregate, like (SELECT max(v) FROM t WHERE …), or LEFT JOIN it.", location)
        }
        var planner = inner
        planner.options.emit = nil
        planner.options.latenessMicros = 0
        var query = subquery.query
        var keys: [(outer: Scalar, expression: Expression)] = []
        if let outer, query.commonTables.isEmpty {
            var none: [Expression] = []
            let binder = Binder(try planner.from(select.from, tables, &none).scope)
            var own: [Expression] = []
            for part in Self.conjuncts(select.filter) {
                if let key = Self.hasSubquery(part) ? nil : Self.correlation(part, binder, Binder(outer.scope)) { keys.append(key) } else { own.append(part) }
            }
            select.filter = Self.all(own)
        }
        let isCount = if case .call(let call) = select.list[0].kind { call.name.hasPrefix("count") || call.name == "approx_count_distinct" } else { false }
        if !keys.isEmpty {
            guard isCount || !select.list[0].contains(where: { if case .call(let call) = $0.kind { call.name.hasPrefix("count") } else { false } }) else {
                throw refusal("a count within an expression of a subquery that names the query around it", "Select the count alone.", location)
            }
            select.list += keys.map(\.expression)
            select.grouping = .keys(keys.map(\.expression))
        }
        query.body = .select(select)
        let right = try planner.plan(query, tables)
        let columns = right.columns.enumerated().map { Scalar.column($0.offset, $0.element.type) }
        let value = isCount ? Scalar.choose([.init(.call(.isNotNull, [columns[0]], .boolean), columns[0])], otherwise: .constant(.integer(0), columns[0].type), columns[0].type) : columns[0]
        return Answer(right: right, keys: keys.enumerated().map { ($0.element.outer, columns[$0.offset + 1]) }, value: value)
    }

    /// `inner = outer`, either way around; nil for a condition that is the subquery's own, or none.
    private static func correlation(_ part: Expression, _ inner: Binder, _ outer: Binder) -> (outer: Scalar, expression: Expression)? {
        guard case .comparison(.equal, let a, let b) = part.kind, (try? inner.boolean(part)) == nil else { return nil }
        if (try? inner.bind(a)) != nil, let scalar = try? outer.bind(b) { return (scalar, a) }
        if (try? inner.bind(b)) != nil, let scalar = try? outer.bind(a) { return (scalar, b) }
        return nil
    }

    // MARK: behind GROUP BY

    /// Where the columns of subqueries stand until the group has its own.
    private static var answerStart: Int { 1 << 20 }

    /// Subqueries in the list and HAVING of an aggregation are joined to its results.
    func answers(_ expressions: [Expression], _ tables: [String: PlannedRelation], behind collector: AggregateCollector) throws(LeibrixError) -> [Answer] {
        var answers: [Answer] = []
        var place = Self.answerStart
        for (subquery, location) in expressions.flatMap(Self.scalars) where collector.answers[subquery] == nil {
            let answer = try answer(subquery, nil, tables, location)
            collector.answers[subquery] = answer.value.moved { [place] in $0 + place }
            place += answer.right.columns.count
            answers.append(answer)
        }
        return answers
    }

    /// Joins them, and says where columns are then.
    func join(_ answers: [Answer], to grouped: inout PlannedRelation) throws(LeibrixError) -> (Int) -> Int {
        let boundary = grouped.columns.count
        for answer in answers { grouped = try joined(grouped, answer) }
        return { $0 >= Self.answerStart ? $0 - Self.answerStart + boundary : $0 }
    }
}
