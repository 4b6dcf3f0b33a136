internal import Base
internal import Catalog
internal import Columnar

/// Streams and sinks carry a mirror's enums, citexts, addresses, ranges and the like as text, whose order and equality
/// are not those of the types.
enum MirroredTextUse {
    private static let orderingFunctions: Set<String> = [
        "min", "max", "least", "greatest", "arg_min", "arg_max", "min_by", "max_by",
    ]
    /// The dialect's markers around an argument.
    private static let markers: Set<String> = ["lbx_gathered", "lbx_distinct", "lbx_scaled"]

    /// Throws `streamNotSupported` where a query, in DuckDB's serialized form, orders such a column, or compares or
    /// groups one whose equal values may be spelled differently.
    static func refuse(in serialized: String, over tables: [TableDefinition]) throws(LeibrixError) {
        let carried: [TableColumn] = tables.filter { $0.mirror != nil }.flatMap(\.columns).filter {
            $0.type.mirroredText != $0.type
        }
        guard !carried.isEmpty else { return }
        var open: [JSON] = [try JSON.parse(serialized)]
        while let node = open.popLast() {
            open += node.array ?? node.members?.map(\.value) ?? []
            guard node.members != nil else { continue }
            let (ordered, compared, grouped) = (
                names(ordered(by: node)), names(compared(by: node)), names(grouped(by: node))
            )
            let misread: TableColumn? = carried.first { column in
                let name: String = column.name.lowercased()
                return ordered.contains(name) || column.type.enumAsText == nil && compared.contains(name)
                    || column.type == .citext && grouped.contains(name)
            }
            guard let misread else { continue }
            throw LeibrixError(
                .streamNotSupported, "a stream or sink would compare the mirror's column \"\(misread.name)\" as text",
                hint: "Compare it in a materialized view, list an enum's labels with IN, or cast the column to text.")
        }
    }

    private static func ordered(by node: JSON) -> [JSON?] {
        let type: String = node["type"]?.string ?? ""
        let keys: [JSON?] = (node["orders"]?.array ?? []).map { $0["expression"] }
        if type.hasPrefix("COMPARE_"), ["LESS", "GREATER", "BETWEEN"].contains(where: { type.contains($0) }) {
            return operands(of: node)
        }
        return orderingFunctions.contains(node["function_name"]?.string ?? "") ? keys + operands(of: node) : keys
    }

    private static func compared(by node: JSON) -> [JSON?] {
        let function: String = node["function_name"]?.string ?? ""
        let isComparison: Bool = node["type"]?.string?.hasPrefix("COMPARE_") == true || function == "nullif"
        return isComparison || function.contains("~") ? operands(of: node) : node["using_columns"]?.array ?? []
    }

    private static func grouped(by node: JSON) -> [JSON?] {
        let items: [JSON] = node["select_list"]?.array ?? []
        var keys: [JSON] = (node["group_expressions"]?.array ?? []).map { key in
            guard let place = key["value"]?["value"]?.integer, items.indices.contains(Int(place) - 1) else {
                return key
            }
            return items[Int(place) - 1]
        }
        for modifier in node["modifiers"]?.array ?? [] where modifier["type"] == "DISTINCT_MODIFIER" {
            let targets: [JSON] = modifier["distinct_on_targets"]?.array ?? []
            keys += targets.isEmpty ? items : targets
        }
        return keys + (node["partitions"]?.array ?? []) + (node["distinct"] == .bool(true) ? operands(of: node) : [])
    }

    private static func operands(of node: JSON) -> [JSON?] {
        ["left", "right", "input", "lower", "upper", "child"].map { node[$0] } + (node["children"]?.array ?? [])
    }

    /// The columns that these expressions are, or choose among.
    private static func names(_ expressions: [JSON?]) -> Set<String> {
        var found: Set<String> = []
        for case let expression? in expressions {
            if let name = expression.string ?? expression["column_names"]?.array?.last?.string {
                found.insert(name.lowercased())
            } else if expression["type"] == "OPERATOR_COALESCE"
                || markers.contains(expression["function_name"]?.string ?? "")
            {
                found.formUnion(names(operands(of: expression)))
            }
        }
        return found
    }
}
