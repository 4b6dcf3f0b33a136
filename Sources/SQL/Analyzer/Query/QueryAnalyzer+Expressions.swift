internal import Catalog
internal import SQLSyntax

extension QueryAnalyzer {
    private mutating func refuseIfHiddenByTwin(relation: String, _ scope: Scope) {
        guard scope.hidesByTwin(relation: relation) else { return }
        refuse("a subquery's relation differs from \"\(relation)\" only in case", hint: "Give it another alias.")
    }

    mutating func expression(_ expression: ExpressionSyntax, _ scope: Scope) -> Typed {
        switch expression.kind {
        case .null: return Typed(.null(expression.position))
        case .string(let text):
            var value = Typed(.text(expression.position))
            value.text = text
            return value
        case .parameter(let number):
            // A jsonb is bound as a text, and would stay one wherever nothing beside it says more.
            if given[number]??.oid == PostgresOID.jsonb, expression.position >= 0 { analysis.meanings[expression.position] = .cast("jsonb") }
            var value: Typed = parameter(number)
            value.parameter = expression.position
            if placedParameters != nil { value.openParameters = [number] }
            return value
        case .boolean: return Typed(oid: PostgresOID.bool)
        case .integer:
            var value = Typed(oid: PostgresOID.int4)
            value.constant = expression.position
            return value
        case .decimal(let text): return Typed(oid: Int32(text) != nil ? PostgresOID.int4 : Int64(text) != nil ? PostgresOID.int8 : PostgresOID.numeric)
        case .session(let value):
            if value == .user, affords(scope.size), scope.lacks("user") { require(.user, at: expression.position) }
            return Typed(oid: PostgresType[value.names.type]?.oid, .own(value.names.column))
        case .column(let names):
            guard affords(scope.size) else { return Typed(nil, .own(nil)) }
            if names.count == 1, expression.position >= 0, let owner = scope.owner(ofLured: names[0]) { analysis.meanings[expression.position] = .column(of: owner) }
            uses?.note(names, at: expression.position, scope)
            if names.count == 1, scope.relation(names)?.hasHidden == true, scope.lacks(names[0]) {
                wholeRow(names, at: expression.position, scope)
                return Typed(nil, .own(names[0]))
            }
            if let name = names.last, scope.hasTwin(of: name) { separateTwin(names, at: expression.position, scope) }
            if names.count == 2 { refuseIfHiddenByTwin(relation: names[0], scope) }
            let found = scope.column(names)
            if found == nil { noteElementField(names, at: expression.position, scope) }
            if let cast = found?.cast, expression.position >= 0 { analysis.meanings[expression.position] = .cast(cast) }
            var value: Typed = found.map { Typed($0) } ?? Typed(nil, names.last.map { .written($0) } ?? .own(nil))
            value.reference = expression.position
            return value
        case .star(let names, _):
            if names.count == 1 { wholeRow(names, at: expression.position, scope) }
            return Typed(nil, .own(nil))
        case .cast(let operand, let type): return cast(operand, type, scope).computed(by: expression)
        case .operation(let name, let left, let right):
            let values = expressions([left, right], scope)
            if Self.comparisons.contains(name) { ignoreBlanks([left, right], values, at: expression.position) }
            if Self.matches.contains(name) { pad(matched: left, values[0], by: right, at: expression.position) }
            return operation(name, values).computed(by: expression)
        case .prefix(let name, let operand): return operation(name, [self.expression(operand, scope)])
        case .call(let names, let arguments, let clauses):
            return call(names, arguments, clauses, scope, at: expression.position).computed(by: expression)
        case .subquery(let use, let query): return subquery(use, query, scope, at: expression.position)
        case .bits: return Typed(oid: nil)
        case .defaultValue, .other:
            uses?.isWhole = false
            return Typed(oid: nil)
        case .collated(let operand, _): return self.expression(operand, scope)
        case .quantified, .among, .distinct, .between, .and, .or, .not, .nullTest, .truthTest:
            predicate(expression.kind, scope, at: expression.position)
            return Typed(oid: PostgresOID.bool)
        case .choice, .cases:
            var value: Typed = choice(expression.kind, scope, at: expression.position)
            value.isChoice = true
            return value
        case .nullIf, .grouping: return choice(expression.kind, scope, at: expression.position)
        case .array, .row, .groupingSet, .element, .field, .fields: return container(expression.kind, scope)
        }
    }

    mutating func expressions(_ items: [ExpressionSyntax], _ scope: Scope) -> [Typed] { items.map { expression($0, scope) } }

    /// `t` or `t.*` as one value.
    private mutating func wholeRow(_ names: [String], at position: Int, _ scope: Scope) {
        guard position >= 0, let relation = scope.relation(names), let columns = relation.columns else { return }
        // By its name alone the engine knows when an outer join has no row of it.
        let isNamed = !relation.hasHidden && (scope.lacks(names[0]) || columns.count == 1)
        analysis.meanings[position] = .row(columns: isNamed ? nil : columns.compactMap(\.name))
        if relation.hasHidden { analysis.required.insert(position) }
    }

    private mutating func cast(_ operand: ExpressionSyntax, _ syntax: TypeSyntax, _ scope: Scope) -> Typed {
        var type = namespace.type(syntax)
        let value: Typed
        if case .array = operand.kind {
            cast(operand, toArrayOf: type.flatMap { rules.element(of: $0.oid) }, scope)
            value = Typed(nil, .own("array"))
        } else {
            value = expression(operand, scope)
            coerce(value, to: type?.oid)
            check(cast: operand, value, to: syntax, type)
            if value.parameter != nil { notePlaced([value]) }
            if type == SQLType(PostgresOID.bpchar), value.type?.oid == PostgresOID.bpchar { type = value.type }
        }
        let name = syntax.names.last ?? ""
        return Typed(type, value.name(or: type == nil ? TypeSyntax.engineNames[name] ?? name : name))
    }

    /// The elements of an ARRAY under a cast are cast one by one: they need no common type.
    private mutating func cast(_ item: ExpressionSyntax, toArrayOf element: UInt32?, _ scope: Scope) {
        if let element { cut(fieldsOf: item, as: element) }
        guard case .array(let items) = item.kind else { return coerce(expression(item, scope), to: element) }
        for inner in items { cast(inner, toArrayOf: element, scope) }
    }

    private mutating func predicate(_ kind: ExpressionSyntax.Kind, _ scope: Scope, at position: Int) {
        switch kind {
        case .quantified(let name, let left, let right, _):
            let (value, array) = (expression(left, scope), expression(right, scope))
            let element = array.untyped == nil ? array.type.flatMap { rules.element(of: $0.oid) } : PostgresOID.unknown
            if Self.comparisons.contains(name) {
                ignoreBlanks([left, right], [value, Typed(oid: element)], at: position, as: .array)
                notePlaced(compared: [value, array.openParameters.isEmpty ? Typed(oid: element) : array], by: name)
            }
            if Self.matches.contains(name) { pad(matched: left, value, by: right, at: position) }
            guard let own = value.type, let element, let found = rules.operation(name, [own.oid, element]).overload else { return }
            coerce(value, to: found.actual.arguments[0])
            coerce(array, to: rules.array(of: found.actual.arguments[1]))
            keepNanoseconds([value, array])
            // The engine would round the elements to the scale of the value.
            if case .text(let position)? = array.untyped, found.actual.arguments[1] == PostgresOID.numeric {
                analysis.meanings[position] = .cast("numeric[]")
            }
        case .among(let left, let others, _):
            let value = expression(left, scope)
            if Self.needNoCasts(others, beside: value.type) { return }
            let values = [value] + expressions(others, scope)
            ignoreBlanks([left] + others, values, at: position, as: .list)
            notePlaced(compared: values, by: "=")
            let hasCommonType = others.count > 1 && values[0].fields == nil && unify(values, writing: .none) != nil
            for other in values.dropFirst() where !hasCommonType || other.isRounded(beside: values[0]) { _ = operation("=", [values[0], other]) }
        case .distinct(let left, let right, _):
            let values = expressions([left, right], scope)
            ignoreBlanks([left, right], values, at: position)
            _ = operation("=", values)
        case .between(let left, let bounds, _, _):
            var values = [expression(left, scope)]
            for bound in bounds {
                values.append(expression(bound, scope))
                _ = operation("<=", [values[0], values[values.count - 1]])
            }
            ignoreBlanks([left] + bounds, values, at: position)
        case .and(let items), .or(let items): conditions(items, scope)
        case .not(let operand), .truthTest(let operand, _, _): conditions([operand], scope)
        case .nullTest(let operand, _): _ = expression(operand, scope)
        default: break
        }
    }

    /// Constants of the value's own kind, of which a list may have many thousands.
    private static func needNoCasts(_ items: [ExpressionSyntax], beside type: SQLType?) -> Bool {
        let isInteger = type?.oid == PostgresOID.int4 || type?.oid == PostgresOID.int8
        let isText = type?.oid == PostgresOID.text || type?.oid == PostgresOID.varchar
        return items.count > 1
            && items.allSatisfy {
                switch $0.kind {
                case .integer: isInteger
                case .string: isText
                default: false
                }
            }
    }

    private mutating func choice(_ kind: ExpressionSyntax.Kind, _ scope: Scope, at position: Int) -> Typed {
        switch kind {
        case .nullIf(let left, let right):
            let values = expressions([left, right], scope)
            ignoreBlanks([left, right], values, at: position)
            notePlaced(values)
            // It has the type that the comparison makes of the first.
            let compared = overload("=", values)?.actual.arguments[0]
            // A jsonb is bound as a text, which would be the result.
            if compared == PostgresOID.jsonb, let start = values[0].parameter, start >= 0 {
                analysis.meanings[start] = .cast("jsonb")
            }
            return Typed(compared == nil || compared == values[0].type?.oid ? values[0].type : compared.map { SQLType($0) }, .own("nullif"))
        case .choice(let name, let items):
            let values: [Typed] = expressions(items, scope)
            return chosen(unified(values, .own(name)), of: values, at: position)
        case .grouping(let items):
            _ = expressions(items, scope)
            return Typed(oid: PostgresOID.int4, .own("grouping"))
        case .cases(let subject, let branches, let otherwise):
            let compared = subject.map { expression($0, scope) }
            var (values, tests): ([Typed], [Typed]) = ([], [])
            for (condition, value) in branches {
                if let compared {
                    tests.append(expression(condition, scope))
                    _ = operation("=", [compared, tests[tests.count - 1]])
                } else {
                    conditions([condition], scope)
                }
                values.append(expression(value, scope))
            }
            if let subject, let compared {
                ignoreBlanks([subject] + branches.map(\.condition), [compared] + tests, at: position)
            }
            // ELSE is asked first for the type.
            let last = otherwise.map { expression($0, scope) } ?? Typed(.null(-1))
            if ([last] + values).contains(where: { $0.text != nil }) { notePlaced([last] + values) }
            return chosen(unified([last] + values, last.name(or: "case")), of: values + [last], at: position)
        default: return Typed(oid: nil)
        }
    }

    private mutating func chosen(_ result: Typed, of values: [Typed], at position: Int) -> Typed {
        if result.type == SQLType(PostgresOID.bpchar) { unpaddedChoices[position] = values }
        return result
    }

    // MARK: Arrays and rows

    private mutating func container(_ kind: ExpressionSyntax.Kind, _ scope: Scope) -> Typed {
        switch kind {
        case .array(let items):
            var value = unified(expressions(items, scope), .own("array"))
            value.type = items.isEmpty ? nil : array(of: value.type)
            return value
        case .row(let items), .groupingSet(_, let items):
            var row = Typed(oid: PostgresOID.record, .own("row"))
            row.fields = self.items(items, scope)?.enumerated().map { place, field in
                var named = field
                named.name = .own("f\(place + 1)")
                return named
            }
            return row
        case .element(let operand, let places):
            let value = expression(operand, scope)
            let element = value.type.flatMap { type in rules.element(of: type.oid).map { SQLType($0, modifier: type.modifier) } }
            for case let place? in places.flatMap({ [$0.lower, $0.upper] }) { coerce(expression(place, scope), to: element == nil ? nil : PostgresOID.int4) }
            return Typed(value.type?.oid == PostgresOID.jsonb || places.contains(where: \.isSlice) && element != nil ? value.type : element, value.name)
        case .field(let operand, let name): return Typed(fields(of: expression(operand, scope))?.map(\.column).column(named: name)?.type, .own(name))
        case .fields(let operand):
            _ = expression(operand, scope)
            return Typed(nil, .own(nil))
        default: return Typed(oid: nil)
        }
    }

    /// An array of arrays has their type.
    private func array(of element: SQLType?) -> SQLType? {
        element.flatMap { type in rules.category(type.oid) == "A" ? type : rules.array(of: type.oid).map { SQLType($0, modifier: type.modifier) } }
    }

    func fields(of row: Typed) -> [Typed]? {
        row.fields ?? row.type.flatMap { rules.fields(of: $0.oid) }?.map { Typed(namespace.type(of: $0), .own($0.name)) }
    }

    private mutating func subquery(_ use: SubqueryUse, _ query: QuerySyntax, _ scope: Scope, at position: Int) -> Typed
    {
        let columns = columns(of: self.query(query, scope))
        switch use {
        case .exists: return Typed(oid: PostgresOID.bool, .own("exists"))
        case .array: return Typed(array(of: columns?.first?.type), .own("array"))
        case .value:
            guard let columns, let first = columns.first else { return Typed(nil, .own(nil)) }
            var value = Typed(columns.count == 1 ? first.type : nil, first.name == AnalyzedColumn.unnamed ? .none : .own(first.name))
            value.openParameters = first.openParameters
            if columns.count > 1 { value.fields = columns.map { Typed($0) } }
            return value
        case .compared(let left, _, _):
            let value = expression(left, scope)
            if let column = columns?.first {
                var item = query.onlyItem ?? ExpressionSyntax(kind: .other)
                // A literal there is a text, and keeps its blanks.
                if case .string = item.kind { item.kind = .other }
                ignoreBlanks([left, item], [value, Typed(column)], at: position)
            }
            for (own, other) in zip(value.fields ?? [value], columns ?? []) { _ = operation("=", [own, Typed(other)]) }
            return Typed(oid: PostgresOID.bool)
        }
    }
}
