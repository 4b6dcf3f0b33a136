// varchar(n) and char(n) are plain texts to the engine. Which of them a cast names is read where the cast stands, and a char(n) stays one, with its
// blanks, through what only chooses among values.
internal import Base
internal import Catalog
internal import Doorway
internal import SQLSyntax

extension OutputColumns {
    private static let castBytesMax = 2_048
    private static let choosers: Set<String> = ["min", "max", "greatest", "least", "lag", "lead", "first_value", "last_value", "nth_value", "nullif"]

    /// Of an expression that is no column.
    func declared(_ expression: JSON, _ items: [Item]) -> DeclaredType? {
        var values = expression["children"]?.array ?? []
        let name = expression["function_name"]?.string ?? ""
        switch expression["class"]?.string {
        case "CAST": return declared(byCast: expression)
        case "SUBQUERY" where expression["subquery_type"]?.string == "SCALAR" && !isInSubquery:
            var inner = self
            inner.isInSubquery = true
            return Self.shared([expression["subquery"]?["node"].flatMap { inner.sources(of: $0, [:]) }?.first?.origin?.declared])
        case "CASE": values = ((expression["case_checks"]?.array ?? []).map { $0["then_expr"] } + [expression["else_expr"]]).compactMap { $0 }
        case "OPERATOR" where expression["type"]?.string == "OPERATOR_COALESCE": break
        case "FUNCTION", "WINDOW":
            guard Self.choosers.contains(name) else { return nil }
            if name == "nullif" || name == "nth_value" { values = Array(values.prefix(1)) }
            values += [expression["default_expr"]].compactMap { $0 }
        default: return nil
        }
        return Self.shared(values.filter { $0["value"]?["is_null"] != .bool(true) }.map { column($0, items)?.origin?.declared ?? declared($0, items) })
    }

    /// The char(n) that all are.
    static func shared(_ types: [DeclaredType?]) -> DeclaredType? {
        guard case let first?? = types.first, first.oid == 1_042, types.allSatisfy({ $0 == first }) else { return nil }
        return first
    }

    func declared(byCast expression: JSON) -> DeclaredType? {
        guard expression["class"]?.string == "CAST", expression["cast_type"]?["id"]?.string == "VARCHAR", let location = expression["query_location"]?.integer,
            let start = Int(exactly: location), text.indices.contains(start), let rest = try? SQLText(bytes: Array(text[start...].prefix(Self.castBytesMax))),
            let name = rest.typeOfCast
        else { return nil }
        switch (try? ColumnType(name))?.modifier {
        case TypeModifier.anyLength?: return DeclaredType(oid: 1_043, modifier: -1)
        case .length(let length)?: return DeclaredType(oid: 1_043, modifier: Int32(length + 4))
        case .fixedLength(let length)? where !name.modifiers.isEmpty: return DeclaredType(oid: 1_042, modifier: Int32(length + 4))
        default: return nil
        }
    }
}

extension OutputColumn.Origin {
    /// Of a column that is no relation's.
    init(declared: DeclaredType) { self.init(table: 0, attribute: 0, declared: declared) }
}

extension OutputColumn {
    /// For casts that are not the client's, or not PostgreSQL's.
    var withoutCast: OutputColumn {
        var column = self
        if origin?.table == 0 { column.origin = nil }
        return column
    }
}
