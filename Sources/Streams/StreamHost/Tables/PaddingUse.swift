internal import Base
internal import Catalog
internal import Columnar

/// A char(n) is stored without its trailing blanks, and some functions of a SELECT restore them. Streams cannot, since
/// they carry it as plain text.
enum PaddingUse {
    private static let functions = ["json", "array_agg", "list", "concat", "format", "octet_length"]

    /// Throws `streamNotSupported` where a query, in DuckDB's serialized form, passes such a column to such a function.
    static func refuse(in serialized: String, over tables: [TableDefinition]) throws(LeibrixError) {
        let padded = tables.flatMap(\.columns).filter { column in
            if case .fixedLength? = column.modifier { column.type == .varchar } else { false }
        }
        guard !padded.isEmpty else { return }
        let names = Set(padded.map { $0.name.lowercased() })
        var open = [try JSON.parse(serialized)]
        while let node = open.popLast() {
            open += node.array ?? node.members?.map(\.value) ?? []
            let function = node["function_name"]?.string?.lowercased() ?? ""
            guard node["type"] == "ARRAY_CONSTRUCTOR" || functions.contains(where: { function.contains($0) }),
                let name = node["children"]?.array?.compactMap(column).first(where: names.contains)
            else { continue }
            throw LeibrixError(
                .streamNotSupported, "a stream does not keep the trailing blanks of the char(n) column \"\(name)\"",
                hint: "Cast it to text, which drops them in a SELECT too.")
        }
    }

    /// The column that an argument is, also inside the dialect's markers.
    private static func column(_ argument: JSON) -> String? {
        if let name = argument["column_names"]?.array?.last?.string { return name.lowercased() }
        guard ["lbx_gathered", "lbx_distinct"].contains(argument["function_name"]?.string) else { return nil }
        return argument["children"]?.array?.first.flatMap(column)
    }
}
