internal import Base

/// Which columns of which tables a query may read, from DuckDB's serialization. Unlike `MentionedNames` it takes no
/// constant or alias for a column, and applies a qualified name or a star only to the tables that it can mean.
struct ColumnReferences {
    /// All names are in lower case.
    private var tablesByAlias: [String: Set<String>] = [:]
    private var references: Set<[String]> = []
    private var starredAliases: Set<String> = []
    private var hasTableFunction = false
    private var hasStar = false
    /// By NATURAL, or by the places of columns.
    private var hasUnnamedReads = false

    init(serialized: String) throws(LeibrixError) {
        var open: [(node: JSON, scope: [String])] = [(try JSON.parse(serialized), [])]
        while let (node, outer) = open.popLast() {
            let scope = node["from_table"].map(Self.aliases) ?? outer
            note(node, scope: scope)
            let children: [JSON] = node.array ?? node.members?.map(\.value) ?? []
            for child in children { open.append((child, scope)) }
        }
    }

    /// Those of the tables that a FROM clause names itself.
    private static func aliases(in from: JSON) -> [String] {
        if let name = from["table_name"]?.string {
            let alias = from["alias"]?.string ?? ""
            return [(alias.isEmpty ? name : alias).lowercased()]
        }
        return [from["left"], from["right"]].compactMap(\.self).flatMap(aliases)
    }

    private mutating func note(_ node: JSON, scope: [String]) {
        func names(_ member: String) -> [String] { (node[member]?.array ?? []).compactMap { $0.string?.lowercased() } }
        switch node["type"]?.string ?? "" {
        case "BASE_TABLE":
            let table = (node["table_name"]?.string ?? "").lowercased()
            for alias in Self.aliases(in: node) { tablesByAlias[alias, default: []].insert(table) }
            if !names("column_name_alias").isEmpty { hasUnnamedReads = true }
        case "COLUMN_REF": references.insert(names("column_names"))
        case "STAR":
            let relation = (node["relation_name"]?.string ?? "").lowercased()
            starredAliases.formUnion(relation.isEmpty ? scope : [relation])
            hasStar = true
        case "JOIN":
            references.formUnion(names("using_columns").map { [$0] })
            if node["ref_type"]?.string == "NATURAL" { hasUnnamedReads = true }
        case "TABLE_FUNCTION": hasTableFunction = true
        case "POSITIONAL_REFERENCE": hasUnnamedReads = true
        default: break
        }
    }

    func mayRead(_ column: String, of table: String) -> Bool {
        let (column, table) = (column.lowercased(), table.lowercased())
        // A window function passes its table's columns on.
        if hasUnnamedReads || hasStar && hasTableFunction { return true }
        if starredAliases.contains(where: { tablesByAlias[$0]?.contains(table) == true }) { return true }
        return references.contains { names in
            // An alias alone stands for a whole row.
            if names.count == 1, tablesByAlias[names[0]]?.contains(table) == true { return true }
            guard names.count == 2, names[0] != column, let tables = tablesByAlias[names[0]] else {
                return names.contains(column)
            }
            return names[1] == column && tables.contains(table)
        }
    }
}
