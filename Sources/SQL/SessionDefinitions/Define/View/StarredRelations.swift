// A dataset can be replaced by one with other columns, or with the same ones in another order, and no view is told.
// So a new view names the columns of each dataset that one of its stars reads:
//
//   SELECT * FROM public.west
//   SELECT * FROM (SELECT lbx_star."customer", lbx_star."shop" FROM public.west AS lbx_star) AS "west"
//
// The star itself stays, so this also holds for EXCLUDE, COLUMNS and the other forms that only DuckDB reads.
internal import Base
internal import SQLSyntax

/// The relations of a query whose columns are taken without being named.
struct StarredRelations {
    struct Use {
        /// The byte of the text where the relation's name begins.
        let location: Int
        let schema: String
        let name: String
        let hasAlias: Bool
    }

    private(set) var uses: [Use] = []
    private(set) var hasSetOperation: Bool = false

    /// `tree` is the engine's syntax tree of a query whose relations have their schemas.
    init(_ tree: JSON) {
        let root: JSON = tree["statements"]?.array?.first?["node"] ?? tree
        // The view takes the columns of its result by their names, which is enough for a star over one relation.
        let isPlain: Bool =
            root["from_table"]?["type"]?.string == "BASE_TABLE" && root["select_list"]?.array?.count == 1
            && ["modifiers", "group_expressions"].allSatisfy { root[$0]?.array?.isEmpty != false }
        visit(root, ignoresStars: isPlain)
    }

    private mutating func visit(_ json: JSON, ignoresStars: Bool = false) {
        if json["type"]?.string == "SET_OPERATION_NODE" { hasSetOperation = true }
        if json["subquery_type"]?.string == "EXISTS", let node = json["subquery"]?["node"] {
            return visit(node, ignoresStars: true)
        }
        if let from = json["from_table"], let items = json["select_list"] {
            note(from, stars: ignoresStars ? [] : Self.stars(in: items))
        }
        for child in Self.children(of: json) { visit(child) }
    }

    /// `stars` has the relation's name before each star, or an empty text for a star over all relations.
    private mutating func note(_ table: JSON, stars: Set<String>) {
        let isByPosition: Bool = table["column_name_alias"]?.array?.isEmpty == false
        let stars: Set<String> = isByPosition || table["ref_type"]?.string == "NATURAL" ? [""] : stars
        for side in ["left", "right"].compactMap({ table[$0] }) { note(side, stars: stars) }
        guard let name = table["table_name"]?.string, let schema = table["schema_name"]?.string,
            let location = table["query_location"]?.integer
        else { return }
        let alias: String? = table["alias"]?.string
        guard stars.contains("") || stars.contains((alias ?? name).lowercased()),
            !uses.contains(where: { $0.location == location })
        else { return }
        uses.append(Use(location: Int(clamping: location), schema: schema, name: name, hasAlias: alias != nil))
    }

    private static func stars(in json: JSON) -> Set<String> {
        switch json["class"]?.string {
        case "STAR": [json["relation_name"]?.string?.lowercased() ?? ""]
        case "SUBQUERY": []
        // A relation's name alone is its whole row, as in `(w).*`.
        case "COLUMN_REF": Set((json["column_names"]?.array ?? []).suffix(1).compactMap { $0.string?.lowercased() })
        default: Set(children(of: json).flatMap(stars))
        }
    }

    private static func children(of json: JSON) -> [JSON] { json.array ?? json.members?.map(\.value) ?? [] }

    /// The names of the columns that `fixing` has put into a text.
    static func fixedColumns(in text: SQLText) -> Set<String> {
        let places: [Int] = text.tokens.indices.filter {
            text.isWord(text.tokens[$0], "lbx_star") && text.token(at: $0 + 1).kind == .dot
        }
        return Set(places.compactMap { text.name(text.token(at: $0 + 2)) })
    }

    /// The text with a subquery of these columns in the place of each use.
    static func fixing(_ fixed: [(use: Use, columns: [String])], in text: SQLText) -> String {
        var edits: TextEdits = TextEdits(text)
        for (use, columns) in fixed {
            var first: Int = text.firstToken(from: use.location)
            var last: Int = first
            while text.token(at: last + 1).kind == .dot { last += 2 }
            let relation: String = text.string(use.location..<text.token(at: last).end)
            let list: String = columns.map { "lbx_star." + sqlIdentifier($0) }.joined(separator: ", ")
            var source: String = "(SELECT \(list) FROM \(relation) AS lbx_star) "
            if !use.hasAlias { source += "AS \(sqlIdentifier(use.name)) " }
            if text.isWord(text.token(at: first - 1), "only") { first -= 1 }
            if text.isWord(text.token(at: first - 1), "table") {
                (first, source) = (first - 1, "SELECT * FROM " + source)
            }
            edits.replace(text.token(at: first).start..<text.token(at: last).end, source)
        }
        // A subquery is in no schema, so public.west.shop becomes west.shop.
        let names: Set<[String?]> = Set(fixed.map { [$0.use.schema.lowercased(), $0.use.name.lowercased()] })
        for place in text.tokens.indices.dropLast(4)
        where text.tokens[place + 1].kind == .dot && text.tokens[place + 3].kind == .dot {
            guard names.contains([place, place + 2].map { text.name(text.tokens[$0])?.lowercased() }) else { continue }
            edits.replace(text.tokens[place].start..<text.tokens[place + 2].start, " ")
        }
        return edits.sql
    }
}
