internal import Catalog

extension QueryAnalyzer {
    static let comparisons: Set<String> = ["=", "<>", "<", "<=", ">", ">="]

    mutating func operation(_ name: String, _ operands: [Typed]) -> Typed {
        let isComparison = operands.count == 2 && Self.comparisons.contains(name)
        if isComparison, let left = operands[0].fields, let right = operands[1].fields {
            for (own, other) in zip(left, right) {
                let types: Set<UInt32?> = [own.type?.oid, other.type?.oid]
                if types.contains(PostgresOID.bpchar), !types.contains(PostgresOID.text) {
                    trimBlanks(of: [own, other])
                }
                let positions: [Int] = [own, other].map { $0.reference ?? $0.computed ?? $0.parameter ?? -1 }
                compareCitextAsText([own, other], at: positions)
                _ = operation(name, [own, other])
            }
            return Typed(oid: PostgresOID.bool)
        }
        if name == "||", operands.contains(where: { $0.type.map { "SX".contains(rules.category($0.oid)) } == true }),
            operands.allSatisfy({ $0.type.map { rules.category($0.oid) != "A" && $0.oid != PostgresOID.bytea } ?? true }
            )
        {
            convertToText(operands)
        }
        let found = overload(name, operands)
        if name == "@@",
            operands.allSatisfy({ $0.parameter != nil && $0.type?.oid ?? PostgresOID.unknown == PostgresOID.unknown })
        {
            refuse(
                "@@ of two parameters without types is not supported",
                hint: "Cast them, as in $1::tsvector @@ $2::tsquery.")
        }
        // The engine would take a parameter there for a tsquery.
        if name == "@@", operands[0].type?.oid == PostgresOID.jsonb, let position = operands.last?.parameter {
            _ = writeCast(to: "jsonpath", at: position)
        }
        return Typed(oid: isComparison ? PostgresOID.bool : found?.actual.result)
    }

    /// The operator for these operands, which get its types.
    mutating func overload(_ name: String, _ operands: [Typed]) -> Overload? {
        if Self.comparisons.contains(name) { notePlaced(compared: operands, by: name) }
        // An object's key, although an array's index may stand there too.
        if name == "->" || name == "->>" { notePlaced(operands.suffix(1)) }
        guard let types = Self.types(operands), let found = rules.operation(name, types).overload else { return nil }
        pass(operands, to: found, isWritten: !Self.comparisons.contains(name))
        if Self.comparisons.contains(name) {
            for (value, other) in zip(operands, operands.reversed()) where value.isRounded(beside: other) { coerce(value, to: PostgresOID.numeric, writing: .texts) }
        }
        return found
    }

    mutating func call(
        _ names: [String], _ arguments: [ExpressionSyntax], _ clauses: CallClauses?, _ scope: Scope, at position: Int
    ) -> Typed {
        let scope = clauses?.window == nil ? scope : scope.namingOwners
        var values = expressions(arguments, scope)
        if let clauses {
            let ordered = expressions(clauses.order.map(\.value), scope)
            if clauses.isWithinGroup { values += ordered }
            if let filter = clauses.filter { conditions([filter], scope) }
            if let own = clauses.window { window(own, scope) }
        }
        let name = names.last ?? ""
        pad(argumentsOf: name, values, clauses, at: position)
        checkStyles(ofCall: name, values)
        if name.contains("json") { refuseRepeatedKeys(arguments, scope) }
        if name == "text", values.count == 1, values[0].untyped != nil {
            coerce(values[0], to: PostgresOID.text)
            return Typed(oid: PostgresOID.text, .own(name))
        }
        if name == "set_config" || name == "current_setting" { notePlaced(values) }
        let candidates = clauses?.isVariadic == true ? [] : signatures(names).compactMap { $0.taking(values.count, named: clauses?.names ?? []) }
        guard let types = Self.types(values), let found = rules.choose(candidates, types).overload else {
            var result = Typed(nil, .own(name))
            if name == "unnest" { result.openParameters = values.flatMap(\.openParameters) }
            return result
        }
        // cidr('…') is a cast of the constant, which is not read as an inet first.
        if values.count == 1, case .string? = arguments.first?.kind, PostgresType[found.actual.result]?.name == name {
            return Typed(oid: found.actual.result, .own(name))
        }
        pass(values, to: found, isWritten: true)
        var result = Typed(oid: found.actual.result, .own(name))
        if !found.actual.columns.isEmpty { result.fields = found.actual.columns.map { Typed(oid: $0.type, .own($0.name.isEmpty ? nil : $0.name)) } }
        if found.actual.result == PostgresOID.bpchar {
            // max() and lag() give one of their values, with its blanks.
            result.type?.modifier = Self.modifier(of: zip(values, found.actual.arguments).filter { $1 == PostgresOID.bpchar }.map(\.0), as: PostgresOID.bpchar)
            if name == "unnest" { result.type?.modifier = values[0].type?.modifier ?? -1 }
        }
        let isOneOfThem: Bool = name == "min" || name == "max" || TypeRules.isPolymorphic(found.declared.result)
        if isOneOfThem, values.first?.type?.hasNanoseconds == true { result.type = result.type?.withNanoseconds }
        if name == "unnest" { result.openParameters = values.flatMap(\.openParameters) }
        return result
    }

    /// For whole rows that become JSON. The engine renames the second column of a name to `name_1`.
    private mutating func refuseRepeatedKeys(_ arguments: [ExpressionSyntax], _ scope: Scope) {
        for argument in arguments {
            let row: [String] =
                switch argument.kind {
                case .star(let names, _): names
                case .column(let names) where names.count == 1 && scope.lacks(names[0]): names
                default: []
                }
            var seen: Set<String> = []
            for name in scope.relation(row)?.columns?.compactMap(\.name) ?? [] {
                guard !seen.insert(name.lowercased()).inserted, !namespace.keepsApart(name) else { continue }
                refuse("a row with two columns \"\(name)\" cannot become JSON", hint: "Give one of them an alias.")
            }
        }
    }

    mutating func window(_ window: WindowSyntax, _ scope: Scope) {
        let key = expressions(window.order.map(\.value), scope).first?.type?.oid
        _ = expressions(window.partition, scope)
        // A range of numbers is measured in numbers, and one of times in intervals.
        let measure = key.flatMap { rules.category($0) == "N" ? $0 : "DT".contains(rules.category($0)) ? PostgresOID.interval : nil }
        for case let offset? in [window.frame?.start.offset, window.frame?.end.offset] {
            coerce(expression(offset, scope), to: window.frame?.unit == "RANGE" ? measure : PostgresOID.int8, writing: .texts)
        }
    }

    /// None where one of that name has a type that is not known here: another might be taken for it.
    private mutating func signatures(_ names: [String]) -> [Signature] {
        guard let name = names.last else { return [] }
        let schema = names.dropLast().last
        // A namesake is called with its schema.
        guard let own = functions[name]?.filter({ $0.schema == schema ?? ($0.isNamesake ? nil : $0.schema) }), !own.isEmpty else {
            return names.count == 1 || names[0] == "pg_catalog" ? Signature.builtIn(name) : []
        }
        let known = own.compactMap(namespace.signature)
        return known.count == own.count ? known : []
    }

    private static func types(_ values: [Typed]) -> [UInt32]? {
        let types = values.compactMap { $0.type?.oid }
        return types.count == values.count ? types : nil
    }

    /// A NULL that stands for any type stays as it is: as a numeric it would take the values beside it out of the engine's fast decimals.
    private mutating func pass(_ values: [Typed], to overload: Overload, isWritten: Bool) {
        if isWritten, overload.actual.result == PostgresOID.int4 { keepIntegers(values) }
        for (place, value) in values.enumerated() {
            coerce(value, to: overload.actual.arguments[place], writing: !isWritten ? .none : TypeRules.isPolymorphic(overload.declared.arguments[place]) ? .texts : .all)
        }
        if !isWritten || overload.declared.arguments.contains(where: TypeRules.isPolymorphic) {
            keepNanoseconds(values)
        }
    }
}
