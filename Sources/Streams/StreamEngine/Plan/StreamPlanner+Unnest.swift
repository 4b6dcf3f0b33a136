// unnest(list), in a select list or behind a comma in FROM: a row for each element, NULLs and empty lists for none. The lists themselves never enter a
// stream: the library makes them of the row's columns and hands on their elements.
internal import Base
internal import Columnar
internal import SQLPlanning

extension StreamPlanner {
    private static func isUnnest(_ expression: Expression) -> Bool { if case .call(let call) = expression.kind { call.name == "unnest" } else { false } }

    private static func unnests(_ expression: Expression) -> [Expression] {
        isUnnest(expression) ? [expression] : expression.children.flatMap(unnests)
    }

    /// The relation with the elements that a select list asks for behind its columns.
    func unnested(_ relation: PlannedRelation, _ list: [Expression]) throws(LeibrixError) -> PlannedRelation {
        let asked = list.flatMap(Self.unnests)
        guard !asked.isEmpty else { return relation }
        var (result, elements) = try elements(of: asked, relation, isLeft: false)
        for (expression, scalar) in zip(asked, elements) { result.elements[expression] = scalar }
        return result
    }

    /// FROM s, unnest(s.list) AS t(element); nil for other joins.
    func unnested(_ join: Join, _ tables: [String: PlannedRelation], _ position: Int?) throws(LeibrixError) -> PlannedRelation? {
        guard case .function(let call, let withOrdinality) = join.right.kind, call.name == "unnest" else { return nil }
        let isPlain =
            switch join.condition {
            case .none: true
            case .on(let condition): condition.kind == .constant(.boolean(true), .boolean)
            default: false
            }
        guard isPlain, !withOrdinality, join.kind == .inner || join.kind == .left else {
            throw LeibrixError(.streamJoin, "unnest() in FROM stands behind a comma, or LEFT JOIN … ON true", hint: "FROM s, unnest(s.list) AS t(element)", position: position)
        }
        var sides = self
        sides.isInJoin = true
        var none: [Expression] = []
        let left = try sides.from(join.left, tables, &none)
        var (result, _) = try elements(of: [Expression(.call(call), location: join.right.location)], left, isLeft: join.kind == .left)
        let place = result.columns.count - 1
        result.columns[place] = Scope.Column(relation: join.right.name, name: join.right.columnAliases.first ?? "unnest", type: result.columns[place].type)
        return result
    }

    private func elements(of calls: [Expression], _ relation: PlannedRelation, isLeft: Bool) throws(LeibrixError) -> (PlannedRelation, [Scalar]) {
        guard relation.changes != .upsert else { throw overUpdates("unnest()") }
        guard let library else { throw refusal("unnest()", "Unnest before rows are pushed.", calls[0].location) }
        var text = ForeignText(Binder(relation.scope))
        var lists: [String] = []
        for expression in calls {
            guard case .call(let call) = expression.kind, call.arguments.count == 1, call.isPlain else { throw refusal("unnest() so", "unnest(list)", expression.location) }
            lists.append(try text.sql(call.arguments[0]))
        }
        let (types, source): ([DataType], any LookupSource)
        do throws(LeibrixError) { (types, source) = try library.elements(lists, text.arguments.map(\.type), functions: text.functions) } catch {
            var error = error
            error.position = calls[0].location.map { $0 + 1 }
            throw error
        }
        for type in types where type.laneKind == nil || type.isList { throw refusal("unnest() of a list of \(type)", "Unnest the inner lists with flatten(…), or take a part of each element.", calls[0].location) }
        let columns = types.map { DataType.Field("unnest", $0) }
        let plan = LookupPlan(
            definition: LookupDefinition(name: "unnest", columns: columns, source: source), keys: text.arguments,
            columns: text.arguments.indices.map { LookupColumn(column: $0) }, isLeft: isLeft, residual: nil,
            asksNulls: true)
        var result = relation
        let boundary = relation.columns.count
        result.node = PlanNode(kind: .lookup(relation.node, plan), types: relation.node.types + types)
        result.columns += types.map { Scope.Column(relation: "\u{1}", name: "unnest", type: $0, isHidden: true) }
        return (result, types.enumerated().map { .column(boundary + $0.offset, $0.element) })
    }
}
