internal import CPostgresGrammar

extension GrammarNode {
    var expression: ExpressionSyntax {
        kind == LBX_NODE_NAMED || kind == LBX_NODE_SORT ? self[0].expression : ExpressionSyntax(kind: operand ?? operation ?? construction, position: position)
    }

    var expressions: [ExpressionSyntax] { items.map(\.expression) }
    var type: TypeSyntax {
        TypeSyntax(names: self[0].names, modifiers: self[1].expressions, dimensions: Int(number), bounds: self[2].items.map(\.number), position: position)
    }

    var window: WindowSyntax {
        WindowSyntax(name: text, extended: self[4].present?.text, partition: self[0].expressions, order: self[1].orders, frame: frame)
    }

    /// By the bits of PostgreSQL's frame options, in which each bound's end follows its start.
    private var frame: WindowSyntax.Frame? {
        func word(_ words: [String], from first: Int, by step: Int = 1) -> String? { words.indices.first { number >> (first + $0 * step) & 1 != 0 }.map { words[$0] } }
        guard number & 1 != 0 else { return nil }
        let bounds = ["UNBOUNDED PRECEDING", "UNBOUNDED FOLLOWING", "CURRENT ROW", "PRECEDING", "FOLLOWING"]
        return WindowSyntax.Frame(
            unit: word(["RANGE", "ROWS", "GROUPS"], from: 1) ?? "", start: (self[2].present?.expression, word(bounds, from: 5, by: 2) ?? ""),
            end: (self[3].present?.expression, word(bounds, from: 6, by: 2) ?? ""), exclusion: word(["CURRENT ROW", "GROUP", "TIES"], from: 15))
    }

    private var operand: ExpressionSyntax.Kind? {
        switch kind {
        case LBX_NODE_NULL: return .null
        case LBX_NODE_BOOLEAN: return .boolean(number != 0)
        case LBX_NODE_INTEGER: return .integer(number)
        case LBX_NODE_DECIMAL: return .decimal(text)
        case LBX_NODE_STRING: return .string(text)
        case LBX_NODE_BITS: return .bits
        case LBX_NODE_DEFAULT: return .defaultValue
        case LBX_NODE_PARAMETER: return .parameter(Int(number))
        case LBX_NODE_SESSION_VALUE: return SessionValue(rawValue: number).map { .session($0) }
        case LBX_NODE_COLUMN:
            let parts = self[0].items
            return parts.last?.kind == LBX_NODE_STAR ? .star(parts.dropLast().map(\.text)) : .column(parts.map(\.text))
        default: return nil
        }
    }

    private var operation: ExpressionSyntax.Kind? {
        switch kind {
        case LBX_NODE_CAST: .cast(self[0].expression, self[1].type)
        case LBX_NODE_OPERATION: self[0].present.map { .operation(text, $0.expression, self[1].expression) } ?? .prefix(text, self[1].expression)
        case LBX_NODE_QUANTIFIED: .quantified(text, self[0].expression, self[1].expression, isAll: number == 1)
        case LBX_NODE_AMONG where number & 2 != 0: .distinct(self[0].expression, self[1].expression, isNegated: number & 1 != 0)
        case LBX_NODE_AMONG: .among(self[0].expression, self[1].expressions, isNegated: number == 1)
        case LBX_NODE_BETWEEN: .between(self[0].expression, self[1].expressions, isNegated: number & 1 != 0, isSymmetric: number & 2 != 0)
        case LBX_NODE_NULLIF: .nullIf(self[0].expression, self[1].expression)
        case LBX_NODE_LOGIC: number == 0 ? .and(self[0].expressions) : number == 1 ? .or(self[0].expressions) : .not(self[0][0].expression)
        case LBX_NODE_NULL_TEST: .nullTest(self[0].expression, isNegated: number == 1)
        case LBX_NODE_TRUTH_TEST: .truthTest(self[0].expression, number < 4 ? number < 2 : nil, isNegated: number & 1 != 0)
        case LBX_NODE_COLLATE: .collated(self[0].expression, self[1].names)
        default: nil
        }
    }

    private var construction: ExpressionSyntax.Kind {
        switch kind {
        case LBX_NODE_CALL where self[1].items.drop(while: { $0.kind != LBX_NODE_NAMED }).allSatisfy({ $0.kind == LBX_NODE_NAMED }):
            .call(self[0].names, self[1].expressions, clauses)
        case LBX_NODE_CHOICE: .choice(text, self[0].expressions)
        case LBX_NODE_GROUPING: .grouping(self[0].expressions)
        case LBX_NODE_CASE:
            .cases(subject: self[0].present?.expression, self[1].items.map { ($0[0].expression, $0[1].expression) }, otherwise: self[2].present?.expression)
        case LBX_NODE_ARRAY: .array(self[0].expressions)
        case LBX_NODE_ROW: .row(self[0].expressions)
        case LBX_NODE_GROUPING_SET: .groupingSet([2: "ROLLUP", 3: "CUBE", 4: "GROUPING SETS"][number] ?? "", self[0].expressions)
        case LBX_NODE_SUBLINK: .subquery(use, self[1].query)
        case LBX_NODE_INDIRECTION: indirection
        default: .other
        }
    }

    private var clauses: CallClauses? {
        let names = self[1].items.filter { $0.kind == LBX_NODE_NAMED }.map(\.text)
        guard number != 0 || !names.isEmpty || (2...4).contains(where: { self[$0].present != nil }) else { return nil }
        return CallClauses(
            order: self[2].orders, filter: self[3].present?.expression, window: self[4].present?.window, isWithinGroup: number & 1 != 0,
            isVariadic: number & 2 != 0, isDistinct: number & 4 != 0, hasStar: number & 8 != 0, isOfWords: number & 16 != 0, names: names)
    }

    private var use: SubqueryUse {
        if let compared = self[0].present { return .compared(compared.expression, by: self[2].names.last ?? "=", isAll: number == 1) }
        return number == 0 ? .exists : number == 6 ? .array : .value
    }

    /// `x.a[1][2].b`: subscripts that follow each other are those of one array.
    private var indirection: ExpressionSyntax.Kind {
        let steps = self[1].items
        guard steps.count <= Self.stepsMax else { return .other }
        var value = self[0].expression
        var isSubscripted = false
        for step in steps {
            if step.kind != LBX_NODE_SUBSCRIPT {
                value = ExpressionSyntax(kind: step.kind == LBX_NODE_STAR ? .fields(of: value) : .field(of: value, step.text))
            } else if isSubscripted, case .element(let array, let places) = value.kind {
                value.kind = .element(of: array, at: places + [step.bounds])
            } else {
                value = ExpressionSyntax(kind: .element(of: value, at: [step.bounds]))
            }
            isSubscripted = step.kind == LBX_NODE_SUBSCRIPT
        }
        return value.kind
    }

    private var bounds: SubscriptSyntax { SubscriptSyntax(lower: self[0].present?.expression, upper: self[1].present?.expression, isSlice: number != 0) }

    /// Each is a level of the syntax, which the grammar's bound on depth does not count.
    private static let stepsMax = 8
}
