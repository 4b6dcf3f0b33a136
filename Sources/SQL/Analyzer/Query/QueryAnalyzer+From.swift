internal import SQLSyntax

extension QueryAnalyzer {
    mutating func from(_ items: [SourceSyntax], _ outer: Scope, beside first: Sources = Sources()) -> Sources {
        var sources = first
        for item in items { sources += source(item, outer, left: sources) }
        return sources
    }

    /// `left` is what LATERAL sees.
    private mutating func source(_ item: SourceSyntax, _ outer: Scope, left: Sources) -> Sources {
        guard affords(left.size) else { return Sources(name: nil, columns: nil) }
        let columns: [AnalyzedColumn]?
        var name = item.alias?.name
        switch item.kind {
        case .relation(let syntax):
            let common = syntax.schema == nil ? outer.common[syntax.name.lowercased()] : nil
            let isTwin = syntax.position >= 0 && !outer.commonNames.contains(syntax.name)
            let found = common == nil || isTwin ? namespace.relation(schema: syntax.schema, name: syntax.name) : nil
            if common != nil, let found { require(.twin([found.schema, syntax.name]), at: syntax.position) }
            if let found { checkStyles(ofRelation: syntax.name, in: found.schema) }
            columns = found?.columns ?? common ?? nil
            if item.alias == nil { return Sources(schema: found?.schema, name: syntax.name, columns: columns) }
        case .query(let syntax, let isLateral):
            var hidden = Sources()
            hidden.lures = Set(left.columns.compactMap { $0.name?.lowercased() })
            columns = self.columns(of: query(syntax, outer.adding(isLateral ? left : hidden)))
        case .functions(let calls, let defined, let hasOrdinality):
            let scope = outer.adding(left)
            let values = calls.map { expression($0, scope) }
            if case .call(let names, _, nil)? = calls.first?.kind, names.last == "unnest", fields(of: values[0]) != nil { analysis.meanings[calls[0].position] = .fields }
            name = name ?? values.first?.column.name
            let own = defined.isEmpty ? rows(of: values, alias: item.alias?.name) : defined.map { AnalyzedColumn(name: $0.name, type: namespace.type($0.type)) }
            columns = own.map { $0 + (hasOrdinality ? [AnalyzedColumn(name: "ordinality", type: SQLType(PostgresOID.int8))] : []) }
            if own == nil, Self.offersFields(calls, alias: item.alias) {
                var elements = Sources(name: name ?? "unnest", columns: nil)
                elements.relations[0].offersFields = true
                return elements
            }
        case .join(let syntax):
            let joined = join(syntax, outer, left: left)
            if item.alias == nil { return joined }
            var named = Sources(name: name, columns: joined.all?.renamed(item.alias?.columns ?? []))
            named.moved = joined.moved
            return named
        case .other:
            uses?.isWhole = false
            columns = nil
        }
        var sources: Sources = Sources(name: name, columns: columns?.renamed(item.alias?.columns ?? []))
        // It carries the ids of the rows to lock, which are no part of its whole row.
        if name != nil, item.hasLateralLocks { sources.relations[0].hasHidden = true }
        return sources
    }

    /// A function of plain values has one column, which the alias names.
    private func rows(of values: [Typed], alias: String?) -> [AnalyzedColumn]? {
        guard isPostgres, values.count == 1, let type = values[0].type else { return nil }
        if let fields = fields(of: values[0]) { return fields.map(\.column) }
        return type.oid == PostgresOID.record ? nil : [AnalyzedColumn(name: alias ?? values[0].column.name, type: type)]
    }

    private mutating func join(_ join: JoinSyntax, _ outer: Scope, left before: Sources) -> Sources {
        let left = source(join.left, outer, left: before)
        var beside = before
        beside += left
        let right = source(join.right, outer, left: beside)
        var joined = left
        joined += right
        if let condition = join.condition { conditions([condition], join.kind == .left ? outer.adding(joined).namingOwners : outer.adding(joined)) }
        guard !join.isNatural && join.using.isEmpty || affords(joined.size * (join.isNatural ? joined.size : join.using.count)) else {
            return Sources(name: nil, columns: nil)
        }
        let using = join.isNatural ? left.columns.compactMap(\.name).filter { right.columns.column(named: $0) != nil } : join.using
        guard !using.isEmpty else { return joined }
        let pairs = using.map { (left.columns.places(of: $0, \.name), right.columns.places(of: $0, \.name)) }
        guard pairs.allSatisfy({ $0.0.count == 1 && $0.1.count == 1 }) else {
            (joined.columns, joined.isOpen) = ([], true)
            return joined
        }
        for (own, other) in pairs {
            checkJoined(left.columns[own[0]], right.columns[other[0]], isNatural: join.isNatural)
        }
        joined.columns = left.columns
        for (own, other) in pairs { joined.columns[own[0]] = merged(left.columns[own[0]], right.columns[other[0]], join.kind) }
        if isPostgres {
            // What USING names comes first.
            joined.moved.formUnion(using)
            let first = pairs.map { $0.0[0] }
            joined.columns = (first + left.columns.indices.filter { !first.contains($0) }).map { joined.columns[$0] }
        }
        joined.columns += right.columns.indices.filter { place in !pairs.contains { $0.1[0] == place } }.map { right.columns[$0] }
        return joined
    }

    /// The one column that USING makes of two: it is that of the side which every row has.
    private mutating func merged(_ left: AnalyzedColumn, _ right: AnalyzedColumn, _ kind: JoinSyntax.Kind) -> AnalyzedColumn {
        let type = unify([Typed(left), Typed(right)])
        var own = kind == .right ? right : left
        own.name = left.name
        guard kind == .full || type != nil && own.type != type else { return own }
        var common = AnalyzedColumn(name: left.name, type: type)
        common.cast = own.type?.oid == type?.oid ? own.cast : type?.castName
        return common
    }
}
