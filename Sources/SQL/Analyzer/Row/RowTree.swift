// Syntax as the tree that one row's evaluator binds, with the casts that the analysis has found. nil is for what the tree would not say whole, so that
// nothing is dropped on the way.
internal import Catalog
internal import Columnar
internal import SQLPlanning
internal import SQLSyntax

struct RowTree {
    var meanings: [Int: TokenMeaning] = [:]

    /// A SELECT of one table, or of none.
    func query(_ syntax: QuerySyntax) -> Query? {
        guard let select = syntax.ungroupedSelect, let from = Self.table(select.from),
            var query = query(select.targets, from: from, where: select.filter),
            let count = optional(syntax.limit), let offset = optional(syntax.offset)
        else { return nil }
        // In ORDER BY the name that an item has by itself comes before a column's.
        let implied = select.targets.filter(\.name.isEmpty).map(\.computedName)
        for case .column(let names) in syntax.order.map(\.value.kind) where names.count == 1 && implied.contains(names[0]) { return nil }
        if count != nil || offset != nil { query.limit = Limit(count: count, offset: offset) }
        query.order = syntax.order.compactMap(key)
        return query.order.count == syntax.order.count ? query : nil
    }

    func query(_ targets: [TargetSyntax], from: TableReference, where condition: ExpressionSyntax?) -> Query? {
        guard let list = labelled(targets), let filter = optional(condition) else { return nil }
        var select = Select(list, from: from)
        select.filter = filter
        return Query(.select(select))
    }

    static func table(_ sources: [SourceSyntax]) -> TableReference? {
        guard let source = sources.first else { return TableReference(.none) }
        guard sources.count == 1, case .relation(let relation) = source.kind, !relation.hasOptions, source.alias?.columns.isEmpty ?? true else { return nil }
        var reference = TableReference(.table(TableName(schema: relation.schema, name: relation.name)))
        reference.alias = relation.alias
        return reference
    }

    private func key(_ order: OrderSyntax) -> OrderKey? {
        var key = order.value
        switch meanings[key.position] {
        case .item(let place)?: key.kind = .integer(Int64(place))
        case .twin(let path)?: key.kind = .column(path)
        default: break
        }
        guard order.direction != .byOperator, let value = expression(key) else { return nil }
        let nulls: OrderKey.Nulls = order.nulls == .first ? .first : order.nulls == .last ? .last : .unspecified
        return OrderKey(value, direction: order.direction == .descending ? .descending : .ascending, nulls: nulls)
    }

    func labelled(_ targets: [TargetSyntax]) -> [Expression]? {
        guard var list = expressions(targets.map(\.value)), !targets.contains(where: \.isPart) else { return nil }
        for (place, target) in targets.enumerated() where !target.name.isEmpty { list[place].alias = target.name }
        return list
    }

    // MARK: Expressions

    /// `.some(nil)` for none.
    func optional(_ syntax: ExpressionSyntax?) -> Expression?? {
        guard let syntax else { return .some(nil) }
        return expression(syntax).map { $0 }
    }

    func expressions(_ items: [ExpressionSyntax]) -> [Expression]? {
        var made: [Expression] = []
        for item in items {
            guard let expression = expression(item) else { return nil }
            made.append(expression)
        }
        return made
    }

    func expression(_ syntax: ExpressionSyntax) -> Expression? {
        if let constant = Self.constant(syntax.kind) {
            guard case .cast(let name)? = meanings[syntax.position] else { return Expression(constant) }
            return Self.type(TypeSyntax(names: [name])).map { Expression(.cast(Expression(constant), $0, isTry: false)) }
        }
        // No instruction trims a value that meets a char(n), or compares a citext by its case.
        if case .cast(let type)? = meanings[syntax.position], type.hasPrefix("lbx_") || type.hasPrefix("text") {
            return nil
        }
        var kind = syntax.trimmed(by: meanings).kind
        // A point plan leaves parameters with trailing blanks to the engine.
        if case .quantified(_, _, let array, _) = syntax.kind, case .parameter = array.kind,
            meanings[syntax.position] == .trimmed(operands: [1])
        {
            kind = syntax.kind
        }
        return (operand(kind) ?? predicate(kind) ?? computation(kind)).map { Expression($0) }
    }

    private static func constant(_ kind: ExpressionSyntax.Kind) -> Expression.Kind? {
        switch kind {
        case .null: .constant(.null, .null)
        case .boolean(let flag): .constant(.boolean(flag), .boolean)
        case .integer(let number): .constant(.integer(number), .integer)
        case .decimal(let text): number(text)
        case .string(let text): .constant(.string(text), .varchar)
        default: nil
        }
    }

    /// A decimal is as wide as the digits that are written, as it is in the engine.
    private static func number(_ text: String) -> Expression.Kind? {
        if let whole = Int64(text) { return .constant(.integer(whole), Int32(exactly: whole) == nil ? .bigInt : .integer) }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let width = text.utf8.count { (0x30...0x39).contains($0) }
        guard parts.count == 2, width <= 38, let digits = Int128(parts[0] + parts[1]) else { return nil }
        let (precision, scale) = (UInt8(width), UInt8(parts[1].utf8.count))
        return .constant(.decimal(digits, width: precision, scale: scale), .decimal(width: precision, scale: scale))
    }

    private func operand(_ kind: ExpressionSyntax.Kind) -> Expression.Kind? {
        switch kind {
        case .defaultValue: .defaultValue
        case .parameter(let number): .parameter(String(number))
        case .column(let names): .column(names)
        case .star(let names, _) where names.count <= 1: .star(Star(of: names.first))
        case .session(let value) where [.currentDate, .currentTimestamp, .localTimestamp].contains(value): .call(FunctionCall(value.names.column, []))
        default: nil
        }
    }

    private static let comparisons: [String: Comparison] = ["=": .equal, "<>": .notEqual, "<": .less, "<=": .lessOrEqual, ">": .greater, ">=": .greaterOrEqual]

    private func predicate(_ kind: ExpressionSyntax.Kind) -> Expression.Kind? {
        switch kind {
        case .and(let items): expressions(items).map { .and($0) }
        case .or(let items): expressions(items).map { .or($0) }
        case .not(let operand): expression(operand).map { .not($0) }
        case .nullTest(let operand, let isNegated): expression(operand).map { isNegated ? .isNotNull($0) : .isNull($0) }
        case .truthTest(let operand, let truth?, let isNegated):
            expression(operand).map { .comparison(isNegated ? .distinct : .notDistinct, $0, Expression(.constant(.boolean(truth), .boolean))) }
        case .distinct(let left, let right, let isNegated): expressions([left, right]).map { .comparison(isNegated ? .notDistinct : .distinct, $0[0], $0[1]) }
        case .among(let left, let items, let isNegated): expressions([left] + items).map { .inList($0[0], Array($0.dropFirst()), isNegated: isNegated) }
        case .quantified("=", let left, let array, isAll: false): expressions([left, array]).map { .among($0[0], elementsOf: $0[1]) }
        case .between(let operand, let bounds, let isNegated, isSymmetric: false) where bounds.count == 2:
            expressions([operand] + bounds).map { values in
                let between = Expression.Kind.between(values[0], lower: values[1], upper: values[2])
                return isNegated ? .not(Expression(between)) : between
            }
        default: nil
        }
    }

    private func computation(_ kind: ExpressionSyntax.Kind) -> Expression.Kind? {
        func call(_ name: String, _ arguments: [ExpressionSyntax]) -> Expression.Kind? { expressions(arguments).map { .call(FunctionCall(name, $0)) } }
        switch kind {
        // The engine's own division binds more tightly than PostgreSQL's grammar takes it.
        case .operation(let name, let left, let right) where name != "//":
            guard let comparison = Self.comparisons[name] else { return call(name, [left, right]) }
            return expressions([left, right]).map { .comparison(comparison, $0[0], $0[1]) }
        case .prefix(let name, let operand): return call(name, [operand])
        case .nullIf(let left, let right): return call("nullif", [left, right])
        case .choice("coalesce", let items): return expressions(items).map { .coalesce($0) }
        case .choice(let name, let items): return call(name, items)
        case .call(let names, let arguments, let clauses) where clauses?.isPlain ?? true:
            let name = names.drop { $0 == "pg_catalog" }.joined(separator: ".")
            return call(clauses?.hasStar == true ? name + "_star" : name, arguments)
        case .cast(let operand, let syntax): return Self.type(syntax).flatMap { type in expression(operand).map { .cast($0, type, isTry: false) } }
        case .cases(let subject, let branches, let otherwise): return conditional(subject, branches, otherwise ?? ExpressionSyntax(kind: .null))
        default: return nil
        }
    }

    private func conditional(
        _ subject: ExpressionSyntax?, _ branches: [(condition: ExpressionSyntax, value: ExpressionSyntax)], _ otherwise: ExpressionSyntax
    ) -> Expression.Kind? {
        guard let subject = optional(subject), let conditions = expressions(branches.map(\.condition)), let results = expressions(branches.map(\.value)),
            let otherwise = expression(otherwise)
        else { return nil }
        let tests = conditions.map { condition in subject.map { Expression(.comparison(.equal, $0, condition)) } ?? condition }
        return .conditional(zip(tests, results).map { Expression.Branch(condition: $0, result: $1) }, otherwise: otherwise)
    }

    // MARK: Types

    private static let plainTypes: [String: DataType] = [
        "bool": .boolean, "int2": .smallInt, "int4": .integer, "int8": .bigInt, "float4": .real, "float8": .double, "text": .varchar, "varchar": .varchar,
        "date": .date, "time": .time, "timestamp": .timestamp, "timestamptz": .timestampTZ, "interval": .interval, "uuid": .uuid,
    ]

    /// One that the evaluator does not compute with keeps its spelling: an index may be over the cast.
    private static func type(_ syntax: TypeSyntax) -> DataType? {
        let name = syntax.names.drop { $0 == "pg_catalog" }.joined(separator: ".")
        let numbers = syntax.modifiers.compactMap { if case .integer(let number) = $0.kind { number } else { nil } }
        guard numbers.count == syntax.modifiers.count else { return nil }
        if syntax.dimensions > 0 {
            return type(TypeSyntax(names: syntax.names, modifiers: syntax.modifiers, dimensions: syntax.dimensions - 1)).map { .list($0) }
        }
        if numbers.isEmpty, let type = plainTypes[name] { return type }
        if name == "numeric", let width = numbers.first, case let scale = numbers.dropFirst().first ?? 0, numbers.count <= 2, (1...38).contains(width),
            (0...width).contains(scale)
        {
            return .decimal(width: UInt8(width), scale: UInt8(scale))
        }
        return .other(name + numbers.map { " \($0)" }.joined())
    }
}

extension QuerySyntax {
    /// Its SELECT, where that has no WITH, groups, DISTINCT or windows.
    var ungroupedSelect: SelectSyntax? {
        guard case .select(let select) = body, !hasOptions, with.items.isEmpty, select.having == nil,
            select.groups.isEmpty, select.distinct == nil, select.windows.isEmpty, !select.targets.isEmpty
        else { return nil }
        return select
    }
}
