// What only DuckDB's grammar reads (QUALIFY, EXCLUDE, a subquery without a name), from its parser's tree into the same syntax. That tree has lost quotes
// and lengths, and says some things in other words: they are looked up in the text. Only what decides a result's names and types is read.
package import Base
internal import SQLSyntax

extension StatementSyntax {
    /// `tree` is DuckDB's json_serialize_sql of `sql`.
    package init?(engineTree tree: JSON, of sql: String) {
        guard let statements = tree["statements"]?.array, statements.count == 1, let node = statements[0]["node"] else { return nil }
        self = .query(EngineSyntax(text: Array(sql.utf8)).query(node))
    }
}

struct EngineSyntax {
    let text: [UInt8]

    func query(_ node: JSON?) -> QuerySyntax {
        var query = QuerySyntax(body: .other)
        query.with.items = (node?["cte_map"]?["map"]?.array ?? []).map { entry in
            .init(
                alias: AliasSyntax(name: entry["key"]?.string ?? "", columns: names(entry["value"]?["aliases"])),
                statement: .query(self.query(entry["value"]?["query"]?["node"])))
        }
        switch node?["type"]?.string {
        case "SELECT_NODE":
            let targets = (node?["select_list"]?.array ?? []).map { TargetSyntax(name: folded($0["alias"]?.string ?? ""), value: expression($0)) }
            query.body = .select(SelectSyntax(targets: targets, from: source(node?["from_table"]).map { [$0] } ?? []))
        case "SET_OPERATION_NODE" where node?["setop_type"]?.string != "UNION_BY_NAME", "RECURSIVE_CTE_NODE":
            query.body = .combination((node?["children"]?.array ?? [node?["left"], node?["right"]].compactMap(\.self)).map { self.query($0) })
        default: break
        }
        return query
    }

    private func source(_ table: JSON?) -> SourceSyntax? {
        guard let table, table["type"]?.string != "EMPTY" else { return nil }
        let alias = table["alias"]?.string.flatMap { $0.isEmpty ? nil : AliasSyntax(name: $0, columns: names(table["column_name_alias"])) }
        switch table["type"]?.string {
        case "BASE_TABLE":
            let schema = table["schema_name"]?.string.flatMap { $0.isEmpty ? nil : folded($0) }
            return SourceSyntax(kind: .relation(RelationSyntax(schema: schema, name: folded(table["table_name"]?.string ?? ""))), alias: alias)
        case "SUBQUERY": return SourceSyntax(kind: .query(query(table["subquery"]?["node"]), isLateral: false), alias: alias)
        case "EXPRESSION_LIST":
            let rows = (table["values"]?.array ?? []).map { ($0.array ?? []).map(expression) }
            return SourceSyntax(kind: .query(QuerySyntax(body: .values(rows)), isLateral: false), alias: alias)
        case "JOIN":
            guard let left = source(table["left"]), let right = source(table["right"]) else { break }
            let kind = table["join_type"]?.string ?? ""
            if kind == "SEMI" || kind == "ANTI" { return left }
            let join = JoinSyntax(
                kind: ["RIGHT": .right, "FULL": .full, "OUTER": .full][kind] ?? .inner, left: left, right: right, using: names(table["using_columns"]),
                isNatural: table["ref_type"]?.string == "NATURAL")
            return SourceSyntax(kind: .join(join))
        default: break
        }
        return SourceSyntax(kind: .other, alias: alias)
    }

    func names(_ list: JSON?) -> [String] { (list?.array ?? []).compactMap(\.string).map(folded) }

    /// A name that was written without quotes is in lower case.
    private func folded(_ name: String) -> String {
        guard name.utf8.contains(where: { (0x41...0x5A).contains($0) }) else { return name }
        let quoted = Array("\"\(name)\"".utf8)
        let isQuoted = text.indices.contains { start in text[start] == 0x22 && text[start...].starts(with: quoted) }
        return isQuoted ? name : String(decoding: name.utf8.map { (0x41...0x5A).contains($0) ? $0 | 0x20 : $0 }, as: UTF8.self)
    }
}

// MARK: Expressions

extension EngineSyntax {
    private func expression(_ node: JSON?) -> ExpressionSyntax { ExpressionSyntax(kind: node.flatMap(kind) ?? .other) }

    private func kind(_ node: JSON) -> ExpressionSyntax.Kind? {
        switch node["class"]?.string {
        case "CONSTANT": return node["value"]?["is_null"]?.bool == true ? .null : nil
        case "COLUMN_REF": return .column(names(node["column_names"]))
        case "POSITIONAL_REFERENCE": return .column([])
        case "STAR": return star(node)
        case "FUNCTION", "WINDOW": return call(node)
        case "CAST": return cast(node)
        case "COLLATE": return expression(node["child"]).kind
        case "CASE":
            let branches = (node["case_checks"]?.array ?? []).map { (ExpressionSyntax(kind: .other), expression($0["then_expr"])) }
            return .cases(subject: nil, branches, otherwise: expression(node["else_expr"]))
        case "SUBQUERY":
            let use: SubqueryUse? = node["subquery_type"]?.string == "SCALAR" ? .value : node["subquery_type"]?.string == "EXISTS" ? .exists : nil
            return isArrayQuery(node) ? .array([]) : use.map { .subquery($0, query(node["subquery"]?["node"])) }
        case "OPERATOR": return operation(node, node["children"]?.array ?? [])
        default: return nil
        }
    }

    private func operation(_ node: JSON, _ children: [JSON]) -> ExpressionSyntax.Kind? {
        switch node["type"]?.string {
        case "OPERATOR_COALESCE": .choice("coalesce", children.map(expression))
        case "GROUPING_FUNCTION": .grouping([])
        case "ARRAY_CONSTRUCTOR": .array(children.map(expression))
        case "ARRAY_EXTRACT", "ARRAY_SLICE": .element(of: expression(children.first), at: [SubscriptSyntax(isSlice: node["type"]?.string == "ARRAY_SLICE")])
        case "STRUCT_EXTRACT": children.last?["value"]?["value"]?.string.map { .field(of: expression(children.first), $0) }
        default: nil
        }
    }

    /// Of `COLUMNS(…)` only the engine knows the columns.
    private func star(_ node: JSON) -> ExpressionSyntax.Kind {
        let excluded = (node["exclude_list"]?.array ?? []) + (node["qualified_exclude_list"]?.array ?? [])
        guard node["columns"] != .bool(true), node["expr"]?.isNull ?? true, excluded.allSatisfy({ $0.string != nil }) else { return .fields(of: expression(nil)) }
        var changes = StarChanges(excluded: Set(excluded.compactMap { $0.string?.lowercased() }))
        changes.replaced = Set((node["replace_list"]?.array ?? []).compactMap { $0["key"]?.string?.lowercased() })
        for entry in node["rename_list"]?.array ?? [] {
            changes.renamed[(entry["key"]?["column"]?.string ?? entry["key"]?.string ?? "").lowercased()] = entry["value"]?.string
        }
        return .star([node["relation_name"]?.string ?? ""].filter { !$0.isEmpty }, changes)
    }

    /// What the parser makes of words, in schema main.
    private static let made = ["list_value": "array", "date_part": "extract", "trim": "btrim", "struct_pack": "row"]
    /// What it calls otherwise than the text does; without a name, what it makes of operators.
    private static let renamed = [
        "count_star": "count", "json_group_array": "json_agg", "json_group_object": "json_object_agg", "quantile_cont": "percentile_cont",
        "quantile_disc": "percentile_disc", "regexp_full_match": "", "like_escape": "", "not_like_escape": "", "ilike_escape": "", "not_ilike_escape": "",
    ]

    private func call(_ node: JSON) -> ExpressionSyntax.Kind? {
        guard var name = node["function_name"]?.string?.lowercased(), node["is_operator"] != .bool(true), let first = name.utf8.first, first == 0x5F || first >= 0x61
        else { return nil }
        if node["schema"]?.string == "main", let other = Self.made[name] { name = other }
        if let other = Self.renamed[name], !text.indices.contains(where: { stands(name, at: $0) }) { name = other }
        let arguments = (node["children"]?.array ?? []).map(expression)
        if name == "nullif", arguments.count == 2 { return .nullIf(arguments[0], arguments[1]) }
        return name.isEmpty ? nil : name == "greatest" || name == "least" ? .choice(name, arguments) : .call([name], arguments)
    }

    private func cast(_ node: JSON) -> ExpressionSyntax.Kind? {
        // true and false are parsed as casts of a text.
        if let start = start(node["child"]), stands("true", at: start) || stands("false", at: start) { return nil }
        let written = start(node).flatMap { try? SQLText(bytes: Array(text[$0...].prefix(Self.castBytesMax))) }?.typeOfCast
        return .cast(expression(node["child"]), type(node["cast_type"], written))
    }

    private static let castBytesMax = 2_048

    private func type(_ node: JSON?, _ written: TypeName?) -> TypeSyntax {
        let (id, info) = (node?["id"]?.string ?? "", node?["type_info"])
        switch id {
        case "LIST", "ARRAY":
            var element = type(info?["child_type"], written)
            element.dimensions += 1
            return element
        case "VARCHAR":
            let name = written.flatMap { TypeSyntax.engineNames[$0.name] ?? ($0.name == "varchar" ? $0.name : nil) } ?? "text"
            return TypeSyntax(names: [name], modifiers: (written?.modifiers ?? []).map { ExpressionSyntax(kind: .integer(Int64($0))) })
        default: return TypeSyntax(names: [(info?["name"]?.string ?? info?["user_type_name"]?.string ?? id).lowercased()])
        }
    }

    private func start(_ node: JSON?) -> Int? { node?["query_location"]?.integer.flatMap { Int(exactly: $0) }.flatMap { text.indices.contains($0) ? $0 : nil } }

    private func stands(_ word: String, at start: Int) -> Bool { start >= 0 && text[start...].starts(with: word.utf8) { $0 | 0x20 == $1 | 0x20 } }

    private func isArrayQuery(_ node: JSON) -> Bool {
        guard let start = start(node), let last = text[..<start].lastIndex(where: { $0 > 0x20 }) else { return false }
        return stands("array", at: last - 4)
    }
}

extension TypeSyntax {
    /// The names that columns get from casts to types by DuckDB's names for them.
    static let engineNames = [
        "boolean": "bool", "tinyint": "int2", "smallint": "int2", "integer": "int4", "bigint": "int8", "hugeint": "numeric", "utinyint": "int2",
        "usmallint": "int4", "uinteger": "int8", "ubigint": "numeric", "uhugeint": "numeric", "float": "float4", "double": "float8", "decimal": "numeric",
        "time with time zone": "timetz", "timestamp with time zone": "timestamptz", "timestamp_s": "timestamp", "timestamp_ms": "timestamp",
        "timestamp_ns": "timestamp", "datetime": "timestamp", "blob": "bytea", "struct": "row", "string": "text", "character varying": "varchar",
        "character": "bpchar", "char": "bpchar", "bpchar": "bpchar",
    ]
}
