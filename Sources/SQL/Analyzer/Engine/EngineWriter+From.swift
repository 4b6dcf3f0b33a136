internal import Base
internal import SQLSyntax

extension EngineWriter {
    func source(_ item: SourceSyntax) -> Phrase {
        switch item.kind {
        case .relation(let relation): return self.relation(relation, item.alias)
        case .query(let syntax, let isLateral):
            var alias = item.alias
            if case .values(let rows) = syntax.body, let given = alias?.columns.count { alias?.columns += rows[0].indices.dropFirst(given).map { "column\($0 + 1)" } }
            return "\("LATERAL ", if: isLateral)(\(query(syntax)))\(called(alias))"
        case .functions(let calls, let columns, let isCounted):
            return calls.count == 1 ? rows(of: calls[0], item.alias, columns, isCounted) : "\(rows(of: calls, isCounted))\(called(item.alias))"
        // The engine loses the name of a join with USING.
        case .join(let join): return "(\("SELECT * FROM ", if: item.alias != nil)\(self.join(join)))\(called(item.alias))"
        case .other: return decline()
        }
    }

    func alias(_ alias: AliasSyntax) -> Phrase { "\(name(alias.name))\("(", alias.columns.map(name), ")")" }
    private func called(_ alias: AliasSyntax?) -> Phrase { alias.map { " AS \(self.alias($0))" } ?? "" }

    private func join(_ join: JoinSyntax) -> Phrase {
        let isCross = !join.isNatural && join.using.isEmpty && join.condition == nil
        let kind = isCross ? "CROSS" : ["INNER", "LEFT", "FULL", "RIGHT"][Int(join.kind.rawValue)]
        let sides: Phrase = "\(source(join.left)) \("NATURAL ", if: join.isNatural)\(sql: kind) JOIN \(source(join.right))"
        return "\(sides)\(" USING (", join.using.map(name), ")")\(" ON ", expressions(join.condition))"
    }

    private func relation(_ relation: RelationSyntax, _ alias: AliasSyntax?) -> Phrase {
        guard relation.database ?? database == database else { return decline() }
        if relation.schema ?? "pg_catalog" == "pg_catalog", let rows = EngineWords.sessionRelations[relation.name] {
            return "\(session: rows)\(called(alias ?? AliasSyntax(name: relation.name)))"
        }
        if relation.schema == nil { named.append(relation.name) }
        // A session's temporary schema comes first in its search_path.
        var names = [relation.schema == "pg_temp" ? nil : relation.schema, relation.name].compactMap(\.self)
        if case .twin(let whole)? = text.notes.meanings[relation.position] { names = whole }
        var phrase: Phrase = "\(at: relation.position)\(path(names))\(called(alias))"
        if let (method, arguments, seed) = relation.sample {
            phrase += " TABLESAMPLE \(name(method))(\(arguments.map(expression))\(" PERCENT", if: method != "reservoir"))\(" REPEATABLE (", expressions(seed), ")")"
        }
        return phrase
    }

    // MARK: Functions

    private func rows(of value: ExpressionSyntax, _ given: AliasSyntax?, _ columns: [(name: String, type: TypeSyntax)], _ isCounted: Bool) -> Phrase {
        guard case .call(let names, let arguments, _) = value.kind, let function = names.last, !Self.asksSession(function) else {
            guard columns.isEmpty else { return decline() }
            let own = given ?? AliasSyntax(name: lostName(of: value) ?? text.lowered(token(at: value.position)))
            return "(SELECT \(expression(value)) AS \(name(own.name))\(", CAST(1 AS BIGINT) AS ordinality", if: isCounted))\(called(own))"
        }
        var alias = given ?? AliasSyntax(name: function)
        if let kind = EngineWords.records[function], !columns.isEmpty { return "\(records(arguments.map(expression), kind, columns, isCounted))\(called(alias))" }
        alias.columns += columns.map(\.name)
        if function == "unnest", arguments.count > 1 || !columns.isEmpty || text.notes.meanings[value.position] == .fields {
            return "\(unnested(arguments.map(expression), isCounted))\(called(alias))"
        }
        // The alias of a function of plain values names its column, too.
        if alias.columns.isEmpty, EngineWords.sets[function] != nil {
            alias.columns = [function == "pg_partition_ancestors" && given == nil ? "relid" : alias.name] + (isCounted ? ["ordinality"] : [])
        } else if alias.columns.isEmpty, given != nil, !isCounted, EngineWords.setFunctions.contains(function), !namedColumns.contains(function) {
            alias.columns = [alias.name]
        }
        let isNamed = given != nil || !alias.columns.isEmpty || qualifiers.contains(function)
        return "\(expression(value))\(" WITH ORDINALITY", if: isCounted)\(called(isNamed ? alias : nil))"
    }

    /// ROWS FROM: the numbered rows of each, in a full join by their numbers.
    private func rows(of calls: [ExpressionSyntax], _ isCounted: Bool) -> Phrase {
        let sides = calls.enumerated().map { number, call -> Phrase in
            "(SELECT *, row_number() OVER () AS lbx_place FROM \(rows(of: call, nil, [], false))) AS lbx_rows_\(number)\(" USING (lbx_place)", if: number > 0)"
        }
        return "(SELECT * EXCLUDE (lbx_place)\(", lbx_place AS ordinality", if: isCounted) FROM \(sides, between: " FULL JOIN ") ORDER BY lbx_place)"
    }

    /// Several arrays side by side, numbered by the longest; or the fields of the rows of one.
    private func unnested(_ arrays: [Phrase], _ isCounted: Bool) -> Phrase {
        let items: [Phrase] = arrays.map { "unnest(\($0)\(", max_depth := 2", if: arrays.count == 1))" }
        let lengths: [Phrase] = isCounted ? arrays.map { "coalesce(len(\($0)), 0)" } : []
        return "(SELECT \(items)\(", unnest(range(1, greatest(", lengths, ") + 1)) AS ordinality"))"
    }

    /// json_to_recordset(x) AS t(a int, b text)
    private func records(_ arguments: [Phrase], _ kind: (isSet: Bool, type: String), _ columns: [(name: String, type: TypeSyntax)], _ isCounted: Bool) -> Phrase {
        let items = columns.map { column -> Phrase in
            let isJSON = column.type.dimensions == 0 && ["json", "jsonb"].contains(column.type.names.last)
            return "CAST(lbx_record `->\(">", if: !isJSON) \(sql: sqlString(column.name)) AS \(type(column.type))) AS \(name(column.name))"
        }
        let record: Phrase = kind.isSet ? "unnest(lbx_\(sql: kind.type)_elements(\(arguments)))" : "CAST((\(arguments)) AS \(sql: kind.type))"
        return "(SELECT \(items)\(", row_number() OVER () AS ordinality", if: isCounted) FROM (SELECT \(record) AS lbx_record))"
    }
}
