internal import SQLSyntax

extension EngineWriter {
    /// What the engine's grammar makes of the same words, where that has another name.
    private static let ofWords = ["extract": "date_part", "btrim": "trim"]

    func call(_ written: [String], _ arguments: [ExpressionSyntax], _ clauses: CallClauses?) -> Phrase {
        var names = written.dropFirst(written.count > 2 && written[0] == database ? 1 : 0)
        if names.count == 2, ["pg_catalog", "information_schema", "pg_temp"].contains(names.first) { names.removeFirst() }
        guard let function = names.last, function != "grouping_id", !EngineWords.takesLambda.contains(function) else { return decline() }
        var values = arguments.map(expression)
        guard names.count == 1 else { return applied(path(names), values, clauses) }
        if EngineWords.ofRelations.contains(function), case .string(let relation)? = arguments.first?.kind { values[0] = "\(session: .relation(relation))" }
        if let asked = sessionCall(function, arguments, values) { return asked }
        // The engine's function of this name takes only addresses.
        if function == "text", values.count == 1, clauses == nil { return "CAST(\(values[0]) AS text)" }
        if let list = EngineWords.sets[function] { return "unnest(\(sql: list)(\(values)))" }
        guard let clauses else { return "\(name(EngineWords.renamed[function] ?? function))(\(values))" }
        if clauses.isOfWords, function == "overlaps" { return "((\(Array(values.prefix(2)))) OVERLAPS (\(Array(values.dropFirst(2)))))" }
        if clauses.isOfWords { return "main.\(name(Self.ofWords[function] ?? function))(\(values))" }
        return hypothetical(function, values, clauses) ?? applied(name(EngineWords.renamed[function] ?? function), values, clauses)
    }

    func labelled(_ arguments: [Phrase], _ clauses: CallClauses) -> [Phrase] {
        var values = arguments
        // CDuckDB spreads an argument of this name.
        let labels = clauses.isVariadic ? clauses.names.dropLast() + ["lbx_variadic"] : clauses.names
        for (place, label) in zip(values.indices.suffix(labels.count), labels) { values[place] = "\(name(label)) := \(values[place])" }
        return values
    }

    private func applied(_ function: Phrase, _ arguments: [Phrase], _ clauses: CallClauses?) -> Phrase {
        guard let clauses else { return "\(function)(\(arguments))" }
        var phrase: Phrase = "\(function)(\("DISTINCT ", if: clauses.isDistinct)\("*", if: clauses.hasStar)\(labelled(arguments, clauses))"
        phrase += "\(") WITHIN GROUP (", if: clauses.isWithinGroup)\(" ORDER BY ", clauses.order.map(order)))\(" FILTER (WHERE ", expressions(clauses.filter), ")")"
        if let over = clauses.window { phrase += " OVER \(over.name.isEmpty ? window(over) : windowName(over.name))" }
        return phrase
    }

    /// The engine lets no subquery use the name of a window of a query around it.
    func windowName(_ own: String) -> Phrase { name(scopes.count > 1 ? "\(own) \(scopes.count)" : own) }

    func window(_ window: WindowSyntax) -> Phrase {
        var phrase: Phrase = "(\(window.extended.map(windowName) ?? "")\(" PARTITION BY ", window.partition.map(expression))\(" ORDER BY ", window.order.map(order))"
        if let frame = window.frame {
            let bounds: [Phrase] = [frame.start, frame.end].map { "\("", expressions($0.offset), " ")\(sql: $0.words)" }
            phrase += " \(sql: frame.unit) BETWEEN \(bounds, between: " AND ")\(sql: frame.exclusion.map { " EXCLUDE " + $0 } ?? "")"
        }
        return "\(phrase))"
    }

    /// rank(x) WITHIN GROUP (ORDER BY y) and its kin count the rows that one with these values would come behind.
    private func hypothetical(_ function: String, _ values: [Phrase], _ clauses: CallClauses) -> Phrase? {
        guard clauses.isWithinGroup, clauses.window == nil, values.count == clauses.order.count, function.hasSuffix("rank") || function == "cume_dist" else { return nil }
        // In a grouping set a value may be NULL for the group and not for its rows.
        if text.tokens.contains(where: { token in ["rollup", "cube", "sets"].contains { text.isWord(token, $0) } }) { return decline() }
        let keys = clauses.order.map { expression($0.value) }
        var isBefore: Phrase = "CASE"
        for (order, (key, value)) in zip(clauses.order, zip(keys, values)) {
            let isDescending = order.direction == .descending
            let missing = order.nulls == .first || order.nulls == .unspecified && isDescending ? key : value
            isBefore += " WHEN \(key) IS DISTINCT FROM \(value) THEN coalesce(\(key) \(sql: isDescending ? ">" : "<") \(value), \(missing) IS NULL)"
        }
        isBefore += " ELSE \(sql: String(function == "cume_dist")) END"
        let filter = expressions(clauses.filter)
        let counted: Phrase = function == "dense_rank" ? "DISTINCT ROW(\(keys))" : "*"
        let before = bounded("count(\(counted)) FILTER (WHERE \(filter + [isBefore], between: " AND "))")
        let all: Phrase = "CAST(count(*)\(" FILTER (WHERE ", filter, ")") AS DOUBLE)"
        switch function {
        case "rank", "dense_rank": return "(\(before) + 1)"
        case "percent_rank": return "(\(before) / greatest(\(all), 1))"
        case "cume_dist": return "((\(before) + 1) / (\(all) + 1))"
        default: return decline()
        }
    }
}
