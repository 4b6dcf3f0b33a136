// Casts that the engine would carry out otherwise than PostgreSQL.
internal import Base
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

    private static let textMakers: Set<String> = [
        "concat", "concat_ws", "format", "array_to_string", "text", "quote_literal", "quote_nullable",
    ]

    mutating func check(cast operand: ExpressionSyntax, _ value: Typed, to syntax: TypeSyntax, _ type: SQLType?) {
        guard let type else { return }
        if rules.category(type.oid) == "S" { convertToText([value]) }
        // The engine checks the range of an oid only where it knows what is cast.
        if type.oid == PostgresType["oid"]?.oid, case .parameter? = value.untyped {
            _ = writeCast(to: "int8", at: operand.position)
        }
        cut(fieldsOf: operand, as: type.oid)
        refuseUncut(operand, value, as: type.oid)
        // The engine's BIT has any length, and the grammar's has one bit.
        guard syntax.names.last == "bit", syntax.dimensions == 0, syntax.modifiers.first?.position == -1 else { return }
        if case .bits = operand.kind { return require(.cast(Self.firstBitType), at: operand.position) }
        guard value.text.map({ $0.utf8.count > 1 }) ?? value.type.map({ "SV".contains(rules.category($0.oid)) }) == true
        else { return }
        refuse("a cast to bit without a length keeps only the first bit", hint: "Cast to varbit, or to bit(n).")
    }

    /// Marks a constant of bits of which a cast keeps the first.
    static let firstBitType: String = "bit(1)"

    /// For values that an expression makes text of.
    mutating func convertToText(_ values: [Typed]) {
        refuseStyledText(of: values)
        // The engine gives the numbers of a set operation the largest scale. That is faster, until digits are shown.
        guard values.contains(where: { $0.type == SQLType(PostgresOID.numeric) && $0.origin == nil }) else { return }
        for position in mixedScales { _ = writeCast(to: "\(DataType.numeric)", at: position) }
        mixedScales = []
    }

    /// For values that become text. The engine writes them in the default styles.
    mutating func refuseStyledText(of values: [Typed]) {
        guard !namespace.changedStyles.isEmpty else { return }
        for case let type? in values.map(\.type) {
            guard let name = PostgresType[rules.element(of: type.oid) ?? type.oid]?.name,
                let setting = Self.styleSettings[name], namespace.changedStyles.contains(setting)
            else { continue }
            styleRefusal = LeibrixError(
                .notSupported, "a value of type \(name) cannot be converted to text under this session's \(setting)",
                hint: "Select the value itself, format it with to_char or encode, or RESET \(setting).")
            analysis.refusal = analysis.refusal ?? styleRefusal
        }
    }

    /// For a call of a function that makes text of its arguments, or in its body.
    mutating func checkStyles(ofCall name: String, _ arguments: [Typed]) {
        if Self.textMakers.contains(name) { convertToText(arguments) }
        guard !namespace.changedStyles.isEmpty else { return }
        // One that runs statements has each of them analyzed.
        for function in functions[name] ?? [] where !function.runsStatements {
            let types: [SQLType?] = function.arguments.map { namespace.type(written: $0.type).map { SQLType($0) } }
            let named: [AnalyzedColumn] = zip(function.arguments, types).map { AnalyzedColumn(name: $0.name, type: $1) }
            checkStyles(
                in: function.body, of: function.id, Scope().adding(Sources(name: name, columns: named)),
                given: Dictionary(uniqueKeysWithValues: zip(1..., types)))
        }
    }

    mutating func checkStyles(ofRelation name: String, in schema: String) {
        guard !namespace.changedStyles.isEmpty, let view = namespace.plainView(schema, name) else { return }
        checkStyles(in: view.definition, of: view.id, Scope(), given: [:])
    }

    /// The engine expands views and functions itself, so their texts are analyzed only for this.
    private mutating func checkStyles(in sql: String, of id: TableID, _ scope: Scope, given: [Int: SQLType?]) {
        guard analysis.refusal == nil, checkedDefinitions.insert(id).inserted else { return }
        var inner = QueryAnalyzer(namespace: namespace, rules: rules, isPostgres: isPostgres, given: given)
        inner.checkedDefinitions = checkedDefinitions
        _ = inner.values(of: StatementSyntax(sql), scope)
        checkedDefinitions = inner.checkedDefinitions
        if let refusal = inner.styleRefusal { (analysis.refusal, styleRefusal) = (refusal, refusal) }
    }

    /// A row that is not written as ROW(…) has no text in which its fields could be cut.
    private mutating func refuseUncut(_ row: ExpressionSyntax, _ value: Typed, as type: UInt32) {
        if case .row = row.kind { return }
        // A relation's whole row has no type here.
        let isName: Bool = if case .column = row.kind { true } else { false }
        guard value.type.map({ $0.oid != type && "CP".contains(rules.category($0.oid)) }) ?? isName,
            let field = rules.fields(of: type)?.first(where: { Self.length(of: $0) != nil })
        else { return }
        refuse("field \"\(field.name)\" cannot be cut to its length here", hint: "List the fields in ROW(…).")
    }

    private static func length(of field: TableColumn) -> Int? {
        guard field.type == .varchar, field.modifier != .anyLength, case .length(let length)? = field.modifier
        else { return nil }
        return Int(length)
    }

    /// The engine's composite type does not know the lengths of its fields.
    mutating func cut(fieldsOf row: ExpressionSyntax, as type: UInt32) {
        guard case .row(let items) = row.kind, let fields = rules.fields(of: type) else { return }
        for (item, field) in zip(items, fields) {
            if let inner = field.userType { cut(fieldsOf: item, as: inner.rawValue) }
            guard let length = Self.length(of: field) else { continue }
            if case .null = item.kind { continue }
            if case .string(let text) = item.kind, text.unicodeScalars.count <= length { continue }
            if writeCast(to: "lbx_varchar(\(length))", at: item.castPosition) { continue }
            refuse("field \"\(field.name)\" cannot be cut to its length here", hint: "Cast it to varchar(\(length)).")
        }
    }
}
