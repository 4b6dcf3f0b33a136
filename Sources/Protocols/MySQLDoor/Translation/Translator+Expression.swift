internal import Base

extension Aggregate {
    fileprivate static let statistics = [
        "STD": "stddev_pop", "STDDEV": "stddev_pop", "STDDEV_POP": "stddev_pop", "STDDEV_SAMP": "stddev_samp",
        "VARIANCE": "var_pop", "VAR_POP": "var_pop", "VAR_SAMP": "var_samp",
    ]
    static let names = Parser.words(
        """
        COUNT SUM AVG MIN MAX GROUP_CONCAT ANY_VALUE GROUPING ROW_NUMBER RANK DENSE_RANK NTILE PERCENT_RANK CUME_DIST
        LAG LEAD FIRST_VALUE LAST_VALUE NTH_VALUE
        """
    ).union(statistics.keys)
}

extension Translator {
    mutating func terms(_ expressions: [Expression]) throws(LeibrixError) -> [Term] {
        try expressions.map { item throws(LeibrixError) in try term(item) }
    }

    /// With `prefersAggregates`, the alias of an aggregate hides a column of the same name, as in ORDER BY.
    mutating func term(_ expression: Expression, prefersAggregates: Bool = true) throws(LeibrixError) -> Term {
        depth += 1
        defer { depth -= 1 }
        try charge(32)
        let result: Term
        switch expression {
        case .null: result = .null
        case .number(let text): result = Term(number: text)
        case .string(let text): result = Term(string: text)
        case .parameter(let index):
            guard index < parameters.count else {
                throw LeibrixError(.syntax, "? has no value", hint: "Prepare the statement.")
            }
            result = try term(parameters[index])
        case .variable(let name): result = try state.term(ofVariable: name)
        case .column(let path): result = try column(path, prefersAggregates)
        case .call(let name, let arguments): result = try call(name, arguments)
        case .aggregate(let call): result = try aggregate(call)
        case .cast(let value, let type, let sizes): result = try Functions.cast(term(value), to: type, sizes)
        case .interval: throw .unsupported("INTERVAL outside date arithmetic")
        case .subquery(let inner, let quantifier):
            let (sql, columns) = try query(inner)
            result = Term(
                "\(quantifier)(\(sql))",
                quantifier == "EXISTS" ? .boolean : quantifier.isEmpty ? columns.first?.type ?? .other : .other)
        }
        try charge(result.sql.utf8.count + (result.exactSQL?.utf8.count ?? 0))
        return result
    }

    private mutating func column(_ path: [String], _ prefersAggregates: Bool) throws(LeibrixError) -> Term {
        let (name, alias) = (path[path.count - 1].lowercased(), path.dropLast().last?.lowercased())
        let output = alias == nil ? scope.outputs[name] : nil
        if let output, !scope.isInAggregate {
            // In HAVING every alias hides a column, unless the query is grouped by that column.
            let hides: Bool = scope.groupedNames.map { !$0.contains(name) } ?? (output.isAggregate && prefersAggregates)
            if hides { return output.term }
        }
        var term = Term(path.suffix(2).map(sqlIdentifier).joined(separator: "."), .other)
        if alias == nil, scope.aliases.contains(name) {
            let owners = scope.relations.filter { $0.columns.contains { $0.name == name } }
            // The engine ignores the case of ASCII letters alone.
            if owners.count == 1, owners[0].alias.allSatisfy(\.isASCII) {
                term.sql = sqlIdentifier(owners[0].alias) + "." + term.sql
            }
        }
        for visible in [scope] + outerScopes.reversed() {
            try charge(visible.relations.reduce(1) { $0 + 1 + $1.columns.count })
            for relation in visible.relations where alias == nil || relation.alias == alias {
                guard let column = relation.columns.first(where: { $0.name == name }) else { continue }
                (term.type, term.isColumn) = (column.type, true)
                term.ignoresCase = relation.isCatalog && InformationSchema.keywordColumns.contains(name)
                return term
            }
            if let output { return output.term }
        }
        return term
    }

    private mutating func call(_ name: String, _ arguments: [Expression]) throws(LeibrixError) -> Term {
        if arguments.count == 2, let sign = DateFunctions.signs[name] {
            switch (arguments[0], arguments[1], name) {
            case (let moment, .interval(let count, let unit), _), (.interval(let count, let unit), let moment, "+"):
                return try DateFunctions.add(term(moment), sign, term(count), unit)
            case (let moment, let days, "ADDDATE"), (let moment, let days, "SUBDATE"):
                return try DateFunctions.add(term(moment), sign, term(days), "DAY")
            default: break
            }
        }
        if let expanded = Self.expandRows(name, arguments) { return try term(expanded) }
        if arguments.isEmpty, let value = state.term(ofFunction: name) { return value }
        return try Functions.call(name, terms(arguments))
    }

    /// `(a, b) IN ((1, 2))` is `a = 1 AND b = 2`: the engine's rows would take NULL as equal to NULL.
    private static func expandRows(_ name: String, _ arguments: [Expression]) -> Expression? {
        guard name == "IN" || name == "=", case .call("ROW", let left)? = arguments.first else { return nil }
        var alternatives: [Expression] = []
        for row in arguments.dropFirst() {
            guard case .call("ROW", let right) = row, right.count == left.count else { return nil }
            alternatives.append(.call("AND", zip(left, right).map { .call("=", [$0, $1]) }))
        }
        return .call("OR", alternatives)
    }

    private mutating func aggregate(_ call: Aggregate) throws(LeibrixError) -> Term {
        let wasInAggregate = scope.isInAggregate
        defer { scope.isInAggregate = wasInAggregate }
        if call.window == nil { (scope.aggregateCount, scope.isInAggregate) = (scope.aggregateCount + 1, true) }
        let values = try terms(call.arguments)
        let first = values.first ?? .null
        var (name, arguments, type) = (call.name.lowercased(), values.map(\.rounded.sql), first.type)
        var (isUnrounded, keys) = (false, call.order)
        switch call.name {
        case "COUNT":
            type = .integer
            if values.isEmpty { arguments = ["*"] }
            if values.count > 1 {
                arguments = [Functions.strict(arguments, "row(\(arguments.joined(separator: ", ")))")]
            }
        case "SUM", "AVG":
            arguments = values.map(\.asNumber.sql)
            type =
                first.asNumber.type.scale.map { .decimal(scale: $0 + (name == "avg" ? 4 : 0)) } ?? first.asNumber.type
            isUnrounded = first.isUnrounded || name == "avg"
        case "GROUP_CONCAT":
            (name, type) = ("string_agg", .text)
            arguments = [values.map(\.asText).joined(separator: " || "), sqlString(call.separator)]
            for (index, key) in keys.enumerated() {
                guard case .number(let text) = key.value, let place = Int(text), place > 0, place <= values.count else {
                    continue
                }
                keys[index] = OrderKey(value: call.arguments[place - 1], isDescending: key.isDescending)
            }
            if call.isDistinct, call.window == nil, values.count == 1, first.type.isNumber || first.type == .date {
                // The engine orders distinct values only by the argument itself, so they become texts afterwards.
                let list = "list(DISTINCT \(first.rounded.sql)\(Self.clause("ORDER BY", try order(keys))))"
                return Term("list_aggregate(\(list), 'string_agg', \(arguments[1]))", .text)
            }
        case "GROUPING", "ROW_NUMBER", "RANK", "DENSE_RANK", "NTILE": type = .integer
        case "PERCENT_RANK", "CUME_DIST": type = .double
        default:
            if let own = Aggregate.statistics[call.name] {
                (name, arguments, type) = (own, values.map(\.asDouble), .double)
            }
        }
        var sql = name + (call.isDistinct ? "(DISTINCT " : "(") + arguments.joined(separator: ", ")
        sql += Self.clause("ORDER BY", try order(keys)) + ")"
        if let over = call.window { sql += " OVER " + (try window(over)) }
        return Term(sql, type, isUnrounded: isUnrounded)
    }
}
