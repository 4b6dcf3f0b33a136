internal import CPostgresGrammar

extension GrammarNode {
    var statement: StatementSyntax? {
        switch kind {
        case LBX_NODE_SELECT, LBX_NODE_VALUES, LBX_NODE_COMBINATION: return .query(query)
        case LBX_NODE_INSERT:
            let own = ActionSyntax(targets: self[1].targets, source: self[2].present?.query ?? QuerySyntax(body: .other))
            return .insert(change([own] + self[3].items.map(\.action), others: []))
        case LBX_NODE_UPDATE, LBX_NODE_DELETE, LBX_NODE_MERGE:
            let isMerge = kind == LBX_NODE_MERGE
            let own = ActionSyntax(targets: isMerge ? [] : self[1].targets, condition: self[2].present?.expression)
            let change = change([own] + (isMerge ? self[1].items.map(\.action) : []), others: self[3].items.map(\.source))
            return isMerge ? .merge(change) : kind == LBX_NODE_UPDATE ? .update(change) : .delete(change)
        default: return nil
        }
    }

    private func change(_ actions: [ActionSyntax], others: [SourceSyntax]) -> ChangeSyntax {
        ChangeSyntax(
            relation: self[0].relation, with: self[5].with, others: others, actions: actions, returning: self[4].targets,
            hasOptions: number != 0 || self[0].number != 0)
    }

    private var action: ActionSyntax {
        ActionSyntax(targets: self[0].targets, source: number == 0 ? nil : QuerySyntax(body: .values([self[2].expressions])), condition: self[1].present?.expression)
    }

    private var targets: [TargetSyntax] { items.map { TargetSyntax(name: $0.text, value: $0[0].expression, isPart: $0.number != 0, position: $0.position) } }

    // MARK: Queries

    var query: QuerySyntax {
        let body: QuerySyntax.Body
        switch kind {
        case LBX_NODE_VALUES: body = .values(self[4].items.map(\.expressions))
        case LBX_NODE_COMBINATION:
            let words = self[4].items.reversed().map { ([1: "UNION", 2: "INTERSECT"][$0.number / 2] ?? "EXCEPT") + ($0.number % 2 == 1 ? " ALL" : "") }
            body = .combination(self[5].items.map(\.query), operators: words)
        case LBX_NODE_SELECT:
            body = .select(
                SelectSyntax(
                    targets: self[4].targets, from: self[5].items.map(\.source), filter: self[6].present?.expression, having: self[8].present?.expression,
                    groups: self[7].expressions, distinct: self[10].present?.items.compactMap { $0.present?.expression }, windows: self[9].items.map(\.window)))
        default: return QuerySyntax(body: .other)
        }
        return QuerySyntax(
            body: body, with: self[0].with, order: self[1].orders, offset: self[2].present?.expression, limit: self[3].present?.expression,
            locks: number & 2 != 0, hasTies: number & 4 != 0, isWhole: number & 1 == 0)
    }

    var orders: [OrderSyntax] { items.map(\.order) }

    private var order: OrderSyntax {
        let using: OrderSyntax.Direction? = self[1].names.last.flatMap { ["<": .ascending, "~<~": .ascending, ">": .descending, "~>~": .descending][$0] }
        return OrderSyntax(value: expression, direction: using ?? .init(rawValue: number & 3) ?? .byOperator, nulls: .init(rawValue: number >> 2) ?? .unspecified)
    }

    private var with: WithSyntax {
        guard kind == LBX_NODE_WITH else { return WithSyntax() }
        return WithSyntax(items: self[0].items.map(\.common), isRecursive: number != 0)
    }

    private var common: WithSyntax.Item {
        let walks = (self[2].items + self[3].items).map {
            WithSyntax.Walk(kind: $0.text, columns: $0[0].names, added: $0[1].names + $0[2].names, marks: $0[3].expressions + $0[4].expressions)
        }
        return WithSyntax.Item(alias: alias, statement: self[1].statement, isMaterialized: number == 0 ? nil : number == 1, walks: walks)
    }

    private var alias: AliasSyntax { AliasSyntax(name: text, columns: self[0].names) }

    private var relation: RelationSyntax {
        RelationSyntax(
            schema: self[1].present?.text, name: text, alias: self[0].present?.text, position: position, hasOptions: number != 0, database: self[2].present?.text,
            sample: self[3].names.last.map { ($0, self[4].expressions, self[5].present?.expression) })
    }

    private var source: SourceSyntax {
        let own: SourceSyntax.Kind
        switch kind {
        case LBX_NODE_RELATION: own = .relation(relation)
        case LBX_NODE_SUBQUERY: own = .query(self[1].query, isLateral: number != 0)
        case LBX_NODE_FUNCTIONS where self[1].items.count == 1 || self[1].items.allSatisfy({ $0[1].present == nil }):
            let columns = (self[2].items + self[1][0][1].items).map { ($0.text, $0[0].type) }
            own = .functions(self[1].items.map { $0[0].expression }, columns: columns, hasOrdinality: number != 0)
        case LBX_NODE_JOIN where self[5].present == nil:
            own = .join(
                JoinSyntax(
                    kind: JoinSyntax.Kind(rawValue: number / 2) ?? .inner, left: self[1].source, right: self[2].source, using: self[3].names, isNatural: number % 2 == 1,
                    condition: self[4].present?.expression))
        default: return SourceSyntax(kind: .other)
        }
        return SourceSyntax(kind: own, alias: self[0].text == GrammarText.unnamed ? nil : self[0].present?.alias)
    }
}
