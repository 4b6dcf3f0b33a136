internal import Catalog

extension QueryAnalyzer {
    /// Its columns. Constants and parameters that stand there by themselves have no type yet: a UNION or an INSERT around it may give them one.
    /// `recursing` is the name by which its later branches read the first.
    mutating func query(_ query: QuerySyntax, _ outer: Scope, recursing: AliasSyntax? = nil) -> [Typed]? {
        let scope = with(query.with, outer)
        let values: [Typed]?
        switch query.body {
        case .select(let select): values = self.select(select, order: query.order.map(\.value), scope)
        case .values(let rows): values = merged(rows.map { items($0, scope) }) { .own("column\($0 + 1)") }
        case .combination(let branches, _):
            values = combination(branches, scope, recursing)
            separateTwins(keys: query.order.map(\.value), groups: [], among: values ?? [], Scope())
        case .other:
            uses?.isWhole = false
            values = nil
        }
        for case let count? in [query.offset, query.limit] { coerce(expression(count, scope), to: PostgresOID.int8) }
        return values
    }

    /// The columns as a query around it has them: what has no type by then is a text.
    func columns(of values: [Typed]?) -> [AnalyzedColumn]? {
        values?.map { value in
            var column = value.column
            if value.untyped != nil { column.type = SQLType(PostgresOID.text) }
            return column
        }
    }

    mutating func with(_ with: WithSyntax, _ outer: Scope) -> Scope {
        var scope = outer
        scope.commonNames.formUnion(with.items.map(\.alias.name))
        // They may read each other in any order.
        if with.isRecursive { for item in with.items { scope.common[item.alias.name.lowercased()] = .some(nil) } }
        for (alias, statement) in with.items.map({ ($0.alias, $0.statement) }) {
            let own = if with.isRecursive, case .query(let syntax)? = statement { query(syntax, scope, recursing: alias) } else { values(of: statement, scope) }
            scope.common[alias.name.lowercased()] = .some(columns(of: own)?.renamed(alias.columns))
        }
        return scope
    }

    private mutating func combination(_ branches: [QuerySyntax], _ outer: Scope, _ recursing: AliasSyntax?) -> [Typed]? {
        var scope = outer
        var rows: [[Typed]?] = []
        for branch in branches {
            rows.append(query(branch, scope))
            if let recursing, rows.count == 1 { scope.common[recursing.name.lowercased()] = .some(columns(of: rows[0])?.renamed(recursing.columns)) }
        }
        // The names are the first branch's, and no column is any relation's.
        guard case let first?? = rows.first else { return nil }
        guard let columns = merged(rows, name: { first[$0].name }) else { return first.map { Typed(nil, $0.name) } }
        for place in columns.indices where recursing == nil && columns[place].type == SQLType(PostgresOID.numeric) {
            mixedScales += rows.compactMap { $0?[place].reference ?? $0?[place].computed }
        }
        return columns
    }

    /// The columns of rows that stand below each other.
    private mutating func merged(_ rows: [[Typed]?], name: (_ place: Int) -> Typed.Name) -> [Typed]? {
        let known = rows.compactMap(\.self)
        guard let first = known.first, known.count == rows.count, known.allSatisfy({ $0.count == first.count }) else { return nil }
        return first.indices.map { place in
            let values: [Typed] = known.map { $0[place] }
            let result: Typed = unified(values, name(place))
            if result.type?.oid == PostgresOID.bpchar { refuseUntrimmed(values) }
            return result
        }
    }

    // MARK: SELECT

    private mutating func select(_ select: SelectSyntax, order: [ExpressionSyntax], _ outer: Scope) -> [Typed]? {
        var sources = from(select.from, outer)
        sources.lures = Set(select.targets.compactMap { $0.computedName?.lowercased() })
        let scope = outer.adding(sources)
        let values = targets(select.targets, scope)
        if let filter = select.filter { conditions([filter], scope) }
        sources.isOfHaving = !select.groups.isEmpty
        if let having = select.having { conditions([having], outer.adding(sources)) }
        for key in order + select.groups + (select.distinct ?? []) {
            if case .column(let names) = key.kind,
                !select.targets.contains(where: { [$0.name] == names || [$0.computedName] == names })
            {
                noteElementField(names, at: key.position, scope)
            }
            // A name by itself may be a label.
            if case .column(let names) = key.kind { uses?.note(key: names, at: key.position, among: values, scope) } else { _ = expression(key, scope) }
        }
        separateTwins(keys: order + (select.distinct ?? []), groups: select.groups, among: values ?? [], scope)
        for window in select.windows { self.window(window, scope.namingOwners) }
        return values
    }

    mutating func conditions(_ conditions: [ExpressionSyntax], _ scope: Scope) {
        for condition in conditions {
            let value = expression(condition, scope)
            coerce(value, to: PostgresOID.bool)
            guard let type = value.type.flatMap({ PostgresType[$0.oid] }), type.category == "N" else { continue }
            analysis.numericCondition = analysis.numericCondition ?? (type.name, condition.position)
        }
    }

    mutating func items(_ items: [ExpressionSyntax], _ scope: Scope) -> [Typed]? { targets(items.map { TargetSyntax(name: "", value: $0) }, scope) }

    /// A value a column, with those that stars stand for. nil where these are not known; all items are looked at nevertheless.
    mutating func targets(_ targets: [TargetSyntax], _ scope: Scope) -> [Typed]? {
        var values: [Typed]? = []
        for target in targets {
            var found: [Typed]?
            switch target.value.kind {
            case .star(let names, let changes):
                uses?.note(star: names, at: target.value.position, scope)
                if names.isEmpty, target.value.position >= 0, scope.isReordered, affords(scope.size * scope.size / 8) {
                    analysis.meanings[target.value.position] = scope.starMeaning
                }
                found = affords(scope.size) ? scope.star(names)?.compactMap(changes.applied) : nil
            case .fields(let row): found = fields(of: expression(row, scope))
            default:
                var value = expression(target.value, scope)
                if !target.name.isEmpty { value.name = .own(target.name) }
                found = [value]
            }
            if let found, found.count + (values?.count ?? 0) <= AnalysisLimits.columnsMax { values? += found } else { values = nil }
        }
        return values
    }
}

extension StarChanges {
    fileprivate func applied(to column: AnalyzedColumn) -> Typed? {
        guard !excluded.isEmpty || !replaced.isEmpty || !renamed.isEmpty, let name = column.name?.lowercased() else { return Typed(column) }
        if excluded.contains(name) { return nil }
        var value = replaced.contains(name) ? Typed(nil, .own(column.name)) : Typed(column)
        if let other = renamed[name] { value.name = .own(other) }
        return value
    }
}
