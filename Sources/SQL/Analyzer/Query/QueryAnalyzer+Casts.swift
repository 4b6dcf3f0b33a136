// Casts that the engine would carry out otherwise than PostgreSQL.
internal import Catalog
internal import Columnar
internal import SQLSyntax

extension QueryAnalyzer {
    /// The setting by which PostgreSQL writes each of these types.
    private static let styleSettings: [String: String] = [
        "date": "datestyle", "timestamp": "datestyle", "timestamptz": "datestyle", "daterange": "datestyle",
        "tsrange": "datestyle", "tstzrange": "datestyle", "interval": "intervalstyle", "bytea": "bytea_output",
        "float4": "extra_float_digits", "float8": "extra_float_digits",
    ]

    mutating func check(cast operand: ExpressionSyntax, _ value: Typed, to syntax: TypeSyntax, _ type: SQLType?) {
        guard let type else { return }
        if rules.category(type.oid) == "S" { refuseStyledText(of: [value]) }
        if case .row(let items) = operand.kind, let fields = rules.fields(of: type.oid) { cut(items, to: fields) }
        // The engine's BIT has any length, and the grammar's has one bit.
        guard syntax.names.last == "bit", syntax.dimensions == 0, syntax.modifiers.first?.position == -1,
            value.text.map({ $0.utf8.count > 1 }) ?? value.type.map({ "SV".contains(rules.category($0.oid)) }) == true
        else { return }
        refuse("a cast to bit without a length keeps only the first bit", hint: "Cast to varbit, or to bit(n).")
    }

    /// For values that become text. The engine writes them in the default styles.
    mutating func refuseStyledText(of values: [Typed]) {
        guard !namespace.changedStyles.isEmpty else { return }
        for case let type? in values.map(\.type) {
            guard let name = PostgresType[rules.element(of: type.oid) ?? type.oid]?.name,
                let setting = Self.styleSettings[name], namespace.changedStyles.contains(setting)
            else { continue }
            refuse(
                "a value of type \(name) cannot be converted to text under this session's \(setting)",
                hint: "Select the value itself, format it with to_char or encode, or RESET \(setting).")
        }
    }

    /// The engine's composite type does not know the lengths of its fields.
    private mutating func cut(_ items: [ExpressionSyntax], to fields: [TableColumn]) {
        for (item, field) in zip(items, fields) where field.type == .varchar && field.modifier != .anyLength {
            guard case .length(let length)? = field.modifier else { continue }
            if case .null = item.kind { continue }
            if case .string(let text) = item.kind, text.unicodeScalars.count <= length { continue }
            if writeCast(to: "lbx_varchar(\(length))", at: item.castPosition) { continue }
            refuse("field \"\(field.name)\" cannot be cut to its length here", hint: "Cast it to varchar(\(length)).")
        }
    }
}
