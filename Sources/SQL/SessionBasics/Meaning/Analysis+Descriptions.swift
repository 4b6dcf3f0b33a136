// What clients and the engine are told of an analysis. The engine's types stay what values are held in; the analyzer's tell those apart that are held alike.
package import Analyzer
package import Catalog
package import Columnar
internal import Doorway

extension Analysis {
    /// The types that the engine is to give parameters. One that is written to a column has that column's.
    package var wantedTypes: [Int: DataType] {
        parameters.filter { !assigned.contains($0.key) }.compactMapValues(\.parameterType)
    }

    /// pg_type's numbers for parameters that the engine holds in these types.
    package func declaredParameters(_ types: [DataType]) -> [Int: UInt32] {
        parameters.filter { number, type in
            guard types.indices.contains(number - 1) else { return false }
            if case .enumeration = types[number - 1] { return PostgresType[type.oid] == nil }
            return type.refines(types[number - 1])
        }.mapValues(\.oid)
    }
}

extension SQLType {
    fileprivate func refines(_ held: DataType) -> Bool {
        if held == .numeric { return oid == PostgresOID.numeric && modifier >> 16 > 38 }
        return held == .varchar
            ? [PostgresOID.varchar, PostgresOID.bpchar, PostgresOID.name, PostgresOID.void].contains(oid) : held == .list(.varchar) && oid == PostgresOID.varcharArray
    }
}

extension ResultColumn {
    /// The engine's columns with the analyzer's names, origins and types, where both have the same columns.
    package static func all(_ fields: [DataType.Field], _ analyzed: [AnalyzedColumn]?, _ types: [TypeDefinition])
        -> [ResultColumn]
    {
        let known = analyzed.flatMap { $0.count == fields.count && !isInOtherOrder($0, fields) ? $0 : nil }
        return fields.enumerated().map { place, field in
            let column = ResultColumn(known?[place].name ?? TwinNames.shown(field.name), field.type, declared: declared(field.type, types))
            return column.withOrigin(known?[place], types)
        }
    }

    /// The same with an origin and a declared type.
    package func withOrigin(_ analyzed: AnalyzedColumn?, _ types: [TypeDefinition] = []) -> ResultColumn {
        guard let analyzed else { return self }
        let own = analyzed.type.flatMap { own in
            let isLabel = types.contains { $0.id.rawValue == own.oid && !$0.labels.isEmpty && (type == .varchar || type == $0.storedType) }
            return analyzed.origin?.isDeclared == true || own.refines(type) || isLabel ? DeclaredType(oid: own.oid, modifier: own.modifier) : nil
        }
        return ResultColumn(name, type, tableOID: analyzed.origin?.relation ?? 0, attributeNumber: analyzed.origin?.attribute ?? 0, declared: own ?? declared)
    }

    /// A name on another column's values would be a wrong answer.
    private static func isInOtherOrder(_ analyzed: [AnalyzedColumn], _ fields: [DataType.Field]) -> Bool {
        zip(analyzed, fields).contains { column, field in
            guard column.origin != nil, let name = column.name, !field.name.hasPrefix(name) else { return false }
            return fields.contains { $0.name == name } && analyzed.contains { $0.name == field.name }
        }
    }

    /// The engine knows an enumeration by its labels alone, and a composite type by its fields.
    private static func declared(_ type: DataType, _ types: [TypeDefinition]) -> DeclaredType? {
        for own in types where own.domain == nil {
            if type == own.storedType { return DeclaredType(oid: own.id.rawValue, modifier: -1) }
            if type == .list(own.storedType) { return DeclaredType(oid: own.arrayOID, modifier: -1) }
        }
        return nil
    }
}
