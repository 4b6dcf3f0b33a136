internal import SQLSyntax

extension EngineWriter {
    func query(_ query: QuerySyntax) -> Phrase {
        let select: SelectSyntax? = if case .select(let select) = query.body { select } else { nil }
        guard query.isWhole, !isDeclined, !query.locks || select?.from.isEmpty == true else { return decline() }
        var phrase = with(query.with)
        scopes.append(select?.from.flatMap(\.relations) ?? [])
        defer { scopes.removeLast() }
        if query.hasTies {
            phrase += ranked(query, select)
        } else {
            phrase += "\(body(query.body))\(" ORDER BY ", query.order.map(order))\(" LIMIT ", expressions(query.limit))"
        }
        phrase += "\(" OFFSET ", expressions(query.offset))"
        return bounded(phrase)
    }

    private func body(_ body: QuerySyntax.Body) -> Phrase {
        switch body {
        case .select(let select): return self.select(select)
        case .values(let rows): return "VALUES \(rows.map { row -> Phrase in "(\(row.map(expression)))" })"
        case .other: return decline()
        case .combination(let branches, let operators):
            var phrase: Phrase = "(\(query(branches[0])))"
            for (place, (words, branch)) in zip(operators, branches.dropFirst()).enumerated() {
                // It binds tighter than the others.
                if place > 0, words.hasPrefix("INTERSECT"), words != operators[place - 1] { phrase = "(\(phrase))" }
                phrase += " \(sql: words) (\(query(branch)))"
            }
            return phrase
        }
    }

    private func select(_ select: SelectSyntax) -> Phrase {
        var phrase: Phrase = "SELECT \("DISTINCT ", if: select.distinct != nil)\("ON (", (select.distinct ?? []).map(value), ") ")"
        let targets = text.notes.labelsItems && !text.notes.keepsCapitals ? select.labelledTargets : select.targets
        phrase += "\(targets.map(target))\("1", if: select.targets.isEmpty)\(" FROM ", select.from.map(source))\(" WHERE ", expressions(select.filter))"
        phrase += "\(" GROUP BY ", select.groups.map(expression) + determined(select))\(" HAVING ", expressions(select.having))"
        phrase += "\(" WINDOW ", select.windows.map { "\(windowName($0.name)) AS \(window($0))" })"
        return phrase
    }

    func order(_ key: OrderSyntax) -> Phrase { order(value(key.value), key) }

    private func order(_ value: Phrase, _ key: OrderSyntax) -> Phrase {
        guard key.direction != .byOperator else { return decline() }
        return "\(value)\(" DESC", if: key.direction == .descending)\(" NULLS FIRST", if: key.nulls == .first)\(" NULLS LAST", if: key.nulls == .last)"
    }

    // MARK: Select lists

    private func target(_ target: TargetSyntax) -> Phrase {
        guard let label = target.name.isEmpty ? lostName(of: target.value) : label(of: target) else { return item(target.value) }
        return "\(item(target.value)) AS \(name(label))"
    }

    /// As it was written: it is the item's last token.
    private func label(of target: TargetSyntax) -> String {
        guard text.notes.keepsCapitals else { return target.name }
        var place = text.firstToken(from: target.position)
        while text.token(at: place).kind != .end {
            let (token, next) = (text.token(at: place), text.token(at: place + 1))
            let isLast = [.comma, .rightParen, .end].contains(next.kind) || ["from", "union", "intersect", "except"].contains { text.isWord(next, $0) }
            if isLast, text.name(token) == target.name { return spelled(target.name, token) }
            place = token.kind == .leftParen || token.kind == .leftBracket ? text.afterBracket(place) : place + 1
        }
        return target.name
    }

    /// An expression that is no part of a query: a value of a change, or an item of RETURNING.
    func returned(_ target: TargetSyntax) -> Phrase {
        // A query's regclass is named when its answer is made; RETURNING has no such step.
        if case .cast(let operand, let type) = target.value.kind, type.names.last == "regclass", lostName(of: operand) == "tableoid" {
            return "CAST(\(expression(target.value)) AS VARCHAR)\(" AS ", target.name.isEmpty ? [] : [name(target.name)])"
        }
        return target.name.isEmpty ? expression(target.value) : self.target(target)
    }

    private func item(_ item: ExpressionSyntax) -> Phrase {
        guard case .star(let names, let changes) = item.kind else { return value(item) }
        guard case .columns(let columns)? = text.notes.meanings[item.position] else {
            let excluded: Phrase = "\(" EXCLUDE (", changes.excluded.sorted().map(name), ")")"
            return "\(at: item.position)\("", names.suffix(1).map(name), ".")*\(excluded)"
        }
        if !changes.excluded.isEmpty, columns.contains(where: { if case .rest = $0 { true } else { false } }) {
            return decline()
        }
        return "\(columns.map(part))"
    }

    private func part(_ part: TokenMeaning.StarPart) -> Phrase {
        switch part {
        case .column(let names, nil): path(names)
        case .column(let names, let type?): "CAST(\(path(names)) AS \(sql: type))"
        case .rest(let relation, let others): "\(name(relation)).*\(" EXCLUDE (", others.map(name), ")")"
        }
    }

    /// Where a function may make several rows of one.
    private func value(_ value: ExpressionSyntax) -> Phrase {
        if case .call(let names, _, _) = value.kind, names.last == "generate_series" { "unnest(\(expression(value)))" } else { expression(value) }
    }

    /// What a key of ORDER BY or GROUP BY stands for, where it is the place or the label of an item.
    private func selected(_ key: ExpressionSyntax, in select: SelectSyntax) -> ExpressionSyntax? {
        switch key.kind {
        case .integer(let place) where place > 0:
            // Behind a star nobody knows the places.
            select.targets.prefix { if case .star = $0.value.kind { false } else { true } }.dropFirst(Int(place) - 1).first?.value
        case .column(let names): select.targets.first { [$0.computedName] == names }?.value
        default: nil
        }
    }

    /// The columns that a primary key in GROUP BY stands for: the engine wants them there, too.
    private func determined(_ select: SelectSyntax) -> [Phrase] {
        guard let tables = text.notes.tables, !select.groups.isEmpty else { return [] }
        let keys = (select.groups + select.groups.compactMap { selected($0, in: select) }).compactMap { if case .column(let names) = $0.kind { names } else { nil } }
        let known = select.from.flatMap(\.relations).compactMap { relation in tables(relation.schema, relation.name).map { (name: relation.reference, columns: $0) } }
        return known.flatMap { relation, columns -> [Phrase] in
            // A name that several have is that of USING.
            let given = keys.filter { key in (key.dropLast().last ?? known.first { $0.columns.all.contains(key[0]) }?.name) == relation }.compactMap(\.last)
            guard !columns.key.isEmpty, columns.key.allSatisfy(given.contains) else { return [] }
            return columns.all.filter { !given.contains($0) && mayRead($0, of: relation, in: select) }.map {
                path([relation, $0])
            }
        }
    }

    /// Each further key of a GROUP BY costs a fetch and a comparison for every row, so those that nothing names stay out.
    private func mayRead(_ column: String, of relation: String, in select: SelectSyntax) -> Bool {
        let hasStar = select.targets.contains { if case .star = $0.value.kind { true } else { false } }
        // Beyond its place in FROM, the relation's name stands for its whole row.
        let hasWholeRow =
            finalNames[relation.lowercased(), default: 0] > 1 || finalNames["*"] != nil || finalNames["columns"] != nil
        return hasStar || hasWholeRow || text.renames != nil || finalNames[column.lowercased()] != nil
            || qualifiers.contains(column)
    }

    /// WITH TIES: the rows up to the rank of the last one. Where DISTINCT or a set operation makes them, they are ranked by a query around it.
    private func ranked(_ query: QuerySyntax, _ select: SelectSyntax?) -> Phrase {
        var query = query
        for index in query.order.indices {
            if case .item(let place)? = text.notes.meanings[query.order[index].value.position] { query.order[index].value.kind = .integer(Int64(place)) }
        }
        func isPlace(_ key: ExpressionSyntax) -> Bool { if case .integer = key.kind { true } else { false } }
        let last: Phrase = "\(expressions(query.limit) + expressions(query.offset), between: " + ")"
        if let select, select.distinct == nil, case let values = query.order.map({ selected($0.value, in: select) ?? $0.value }), !values.contains(where: isPlace) {
            let keys = zip(values.map(expression), query.order).map(order)
            return "\(self.select(select)) QUALIFY rank() OVER (ORDER BY \(keys)) <= \(last) ORDER BY \(query.order.map(order))"
        }
        let keys = query.order.map { key in
            if case .column(let names) = key.value.kind {
                order(path(names.suffix(1)), key)
            } else {
                order("\("#", if: isPlace(key.value))\(expression(key.value))", key)
            }
        }
        return "SELECT * FROM (\(body(query.body)) ORDER BY \(query.order.map(order))) QUALIFY rank() OVER (ORDER BY \(keys)) <= \(last) ORDER BY \(keys)"
    }

    // MARK: WITH

    func with(_ with: WithSyntax) -> Phrase {
        var items = with.items.enumerated().map { place, item in
            let first = named.count
            return (name: item.alias.name, phrase: common(item, place), reads: Set(named[first...]).subtracting([item.alias.name]))
        }
        guard with.isRecursive else { return "\("WITH ", items.map(\.phrase), " ")" }
        // They may read each other in any order; the engine knows those before.
        var (ordered, open) = ([Phrase](), Set(items.map(\.name)))
        while let next = items.prefix(AnalysisLimits.reorderedMax).firstIndex(where: { $0.reads.isDisjoint(with: open) }), ordered.count < AnalysisLimits.reorderedMax {
            open.remove(items[next].name)
            ordered.append(items.remove(at: next).phrase)
        }
        return "WITH RECURSIVE \(ordered + items.map(\.phrase)) "
    }

    /// SEARCH and CYCLE follow as items of their own, of which CDuckDB's `walks` makes columns.
    private func common(_ item: WithSyntax.Item, _ place: Int) -> Phrase {
        guard case .query(let syntax)? = item.statement else { return decline() }
        var phrase: Phrase = "\(alias(item.alias)) AS \("NOT ", if: item.isMaterialized == false)\("MATERIALIZED ", if: item.isMaterialized != nil)(\(query(syntax)))"
        for walk in item.walks {
            phrase += ", lbx_\(sql: walk.kind)_\(place)(\(walk.added.map(name))) AS (SELECT \(walk.marks.map(expression) + walk.columns.map(name)))"
        }
        return phrase
    }
}
