// Whether a stored query or expression can have other results here because of a collation. PostgreSQL has resolved the
// collation of each call and of each sort key in the tree, except for the texts inside jsonb and records. Where a sort may
// decide more than the order of the final rows, it counts as deciding them.
internal import Mirrors

struct CollationAnalysis {
    private static let callFields = ["opfuncid", "funcid", "aggfnoid", "winfnoid"]
    /// Their results are the same under every collation.
    private static let indifferent: Set = [
        "array_agg", "array_to_string", "bpchar", "btrim", "char_length", "concat", "concat_ws", "count", "first_value",
        "format", "json_agg", "jsonb_agg", "jsonb_object_field_text", "lag", "last_value", "lead", "left", "length",
        "ltrim", "md5", "right", "rtrim", "string_agg", "substr", "text", "textcat", "varchar",
    ]
    private static let ordering: Set = ["min", "max", "array_sort"]
    private static let orderingTypes = ["text", "bpchar", "name", "array", "citext", "bttext", "btname", "btarray"]
    private static let orderingSuffixes = ["lt", "le", "gt", "ge", "cmp", "larger", "smaller"]
    /// With DISTINCT they sort their values, and show that order.
    private static let collecting: Set = ["array_agg", "json_agg", "jsonb_agg", "string_agg"]
    /// The OIDs of `<` and `>`.
    private static let sortedTypes = ["3242": "jsonb", "3243": "jsonb", "2990": "record", "2991": "record"]
    /// The OIDs of `<` and `>` of text and char(n), of their `min` and `max`, and of the types of single texts.
    private static let textOperators: Set<String> = ["664", "666", "1058", "1060"]
    private static let textExtremes: Set<String> = ["2129", "2145", "2244", "2245"]
    private static let textTypes: Set<String> = ["25", "1042", "1043"]
    private static let textComparisons: Set<String> = Set(
        ["lt", "le", "gt", "ge"].flatMap { ["text_" + $0, "bpchar" + $0] })
    /// The functions behind `=` and `<>` of text and char(n).
    private static let textEqualities: Set<String> = ["texteq", "textne", "bpchareq", "bpcharne"]
    /// The default, C and POSIX.
    private static let builtInCollations: Set<String> = ["100", "950", "951"]
    private static let defaultCollation = "100"
    private static let caseless = ["iclike", "icnlike", "icregex"]
    private static let characterClasses = ["\\w", "\\W", "\\m", "\\M", "\\y", "\\Y", "[:"]

    private let collations: [String: SourceCollation]
    private let functions: [String: String]
    private(set) var use = CollationUse()
    /// Whether single texts are taken to compare here as at the source. `needed` gets the OIDs that this relies on.
    var ordersTexts: Bool = false
    private(set) var needed: Set<String> = []

    /// Collations and the names of functions are by OID.
    init(collations: [String: SourceCollation], functions: [String: String]) {
        (self.collations, self.functions) = (collations, functions)
    }

    static func functions(in tree: NodeTree) -> [String] {
        tree.nodes.flatMap { node in callFields.compactMap { node.words[$0]?.first } }
    }

    static func collations(in tree: NodeTree) -> [String] {
        tree.nodes.flatMap { node in node.words.filter { $0.key.lowercased().contains("coll") }.values.joined() }
    }

    /// The views that a view reads are added before it.
    mutating func add(_ tree: NodeTree) {
        let ranksRows = tree.nodes.contains { node in
            ["AGGREF", "WINDOWFUNC", "SUBLINK"].contains(node.kind) || Self.isLimited(node)
                || node["hasDistinctOn"] == "true"
        }
        if ranksRows, let order = use.order { use.rows = use.rows ?? order }
        // ALL and ANY over a subquery, unless they only test for equality.
        let hasAny: Bool = tree.nodes.contains { node in
            node.kind == "SUBLINK"
                && tree.children("testexpr", of: node).contains {
                    Self.textComparisons.contains(functions[$0["opfuncid"]] ?? "")
                }
        }
        var foldings: [SourceCollation?] = []
        var grouped: [Int: Set<String>] = [:]
        for (place, node) in tree.nodes.enumerated() {
            switch node.kind {
            case "QUERY":
                addQuery(node, isOutermost: place == 0, groupedAbove: grouped[place] ?? [], tree)
                if let (subquery, references) = Self.groupedKeys(of: node, tree) { grouped[subquery] = references }
            case "AGGREF":
                let arguments = tree.children("args", of: node)
                let showsOrder = Self.collecting.contains(functions[node["aggfnoid"]] ?? "")
                for key in keys("aggorder", of: node, among: arguments, tree) {
                    noteOrder(key.collation, isOfText: key.isOfText && showsOrder)
                }
                for key in keys("aggdistinct", of: node, among: arguments, tree) {
                    if showsOrder {
                        noteOrder(key.collation, isOfText: key.isOfText)
                    } else {
                        noteEquality(key.collation)
                    }
                }
            case "MINMAXEXPR", "ROWCOMPAREEXPR":
                for id in (node.words["inputcollid"] ?? []) + (node.words["inputcollids"] ?? []) {
                    noteOrder(collations[id], isOfText: Self.textTypes.contains(node["minmaxtype"]))
                }
            case "COLLATEEXPR" where !Self.builtInCollations.contains(node["collOid"]): needed.insert(node["collOid"])
            case "SETOPERATIONSTMT" where node.children["groupClauses"] != nil:
                for id in node.words["colCollations"] ?? [] { noteEquality(collations[id]) }
            default: break
            }
            guard let name = Self.callFields.compactMap({ functions[node[$0]] }).first else { continue }
            let collation = collations[node["inputcollid"]]
            if case let parts = name.split(separator: "_").map({ String($0) }), parts.count == 2 {
                let inner = innerCollation(ofType: parts[0])
                if Self.orderingSuffixes.contains(parts[1]) { noteOrder(inner) }
                if parts[1] == "eq" || parts[1] == "ne" { noteEquality(inner) }
            }
            if name == "lower" || name == "upper" { foldings.append(collation) }
            guard let collation else { continue }
            let isComparison: Bool = node.kind == "OPEXPR" && Self.textComparisons.contains(name) && !hasAny
            if isComparison || Self.textExtremes.contains(node["aggfnoid"] + node["winfnoid"]) {
                noteOrder(collation, isOfText: true)
            } else if Self.textEqualities.contains(name) {
                noteEquality(collation, isOfText: true)
            } else {
                addCall(name, collation, constants: tree.constantArguments(of: node))
            }
        }
        // The calls are rewritten by their names, which those for ranges and for other collations share.
        let ascii = foldings.compactMap(\.self).filter { $0.letterCase == .ascii }
        use.foldsASCIIOnly = !ascii.isEmpty && ascii.count == foldings.count
        if let first = ascii.first, !use.foldsASCIIOnly { note("changes or ignores letter case", first) }
    }

    /// Where a query groups the rows of one subquery: its place, and the references of its columns that are group keys.
    /// They are equal within a group, so sorting by them cannot change the order in which an aggregate gets its rows.
    private static func groupedKeys(of query: NodeTree.Node, _ tree: NodeTree) -> (Int, Set<String>)? {
        let from: [NodeTree.Node] = tree.children("jointree", of: query).flatMap { tree.children("fromlist", of: $0) }
        let entries: [NodeTree.Node] = tree.children("rtable", of: query)
        guard from.count == 1, let number = Int(from[0]["rtindex"]), entries.indices.contains(number - 1),
            let place = entries[number - 1].children["subquery"]?.first, query.children["groupingSets"] == nil,
            !isLimited(query), !isLimited(tree.nodes[place]), tree.nodes[place]["hasDistinctOn"] != "true"
        else { return nil }
        let references: [String] = tree.children("groupClause", of: query).map { $0["tleSortGroupRef"] }
        let targets: [NodeTree.Node] = tree.children("targetList", of: query).filter {
            references.contains($0["ressortgroupref"])
        }
        // From version 18 on, the keys are in an entry of their own.
        let keys: [NodeTree.Node] =
            targets.flatMap { tree.children("expr", of: $0) } + entries.flatMap { tree.children("groupexprs", of: $0) }
        let columns: [String] = keys.filter { $0["varno"] == String(number) && $0["varlevelsup"] == "0" }
            .map { $0["varattno"] }
        let inner: [NodeTree.Node] = tree.children("targetList", of: tree.nodes[place])
        return (place, Set(inner.filter { columns.contains($0["resno"]) }.map { $0["ressortgroupref"] }))
    }

    private mutating func addQuery(
        _ query: NodeTree.Node, isOutermost: Bool, groupedAbove: Set<String>, _ tree: NodeTree
    ) {
        let targets = tree.children("targetList", of: query)
        let distinct = keys("distinctClause", of: query, among: targets, tree)
        for key in distinct + keys("groupClause", of: query, among: targets, tree) {
            noteEquality(key.collation, isOfText: key.isOfText)
        }
        for window in tree.children("windowClause", of: query) {
            for key in keys("partitionClause", of: window, among: targets, tree) {
                noteEquality(key.collation, isOfText: key.isOfText)
            }
            for key in keys("orderClause", of: window, among: targets, tree) {
                noteOrder(key.collation, isOfText: key.isOfText)
            }
        }
        for key in keys("sortClause", of: query, among: targets, tree) where !groupedAbove.contains(key.reference) {
            guard let collation = key.collation, !collation.ordersBytes, !isOrdered(collation, isOfText: key.isOfText)
            else { continue }
            // DISTINCT ON chooses each group's row by the other keys.
            let choosesRow = query["hasDistinctOn"] == "true" && !distinct.contains { $0.reference == key.reference }
            if isOutermost, !choosesRow, !Self.isLimited(query) {
                use.order = use.order ?? Self.describe("orders text", collation)
            } else {
                noteOrder(collation)
            }
        }
    }

    private mutating func addCall(_ name: String, _ collation: SourceCollation, constants: [String]) {
        if Self.indifferent.contains(name) { return }
        let bare = name.hasSuffix("name") || name.hasSuffix("text") ? String(name.dropLast(4)) : name
        let compares = Self.orderingTypes.contains(where: name.hasPrefix) && !name.contains("pattern")
        if Self.ordering.contains(name) || compares && Self.orderingSuffixes.contains(where: bare.hasSuffix) {
            return noteOrder(collation)
        }
        if name == "lower" || name == "upper" {
            if collation.letterCase == .other { note("changes letter case", collation) }
            return
        }
        if name == "initcap" || name == "casefold" || Self.caseless.contains(where: { name.contains($0) }) {
            if collation.letterCase != .unicode { note("changes or ignores letter case", collation) }
        }
        let isPattern = name.contains("regex") || name == "substring"
        // Here they have ASCII's letters only.
        let hasClasses = constants.contains { text in Self.characterClasses.contains { text.contains($0) } }
        if isPattern, hasClasses, collation.letterCase != .ascii { note("matches classes of characters", collation) }
        noteEquality(collation)
    }

    private static func isLimited(_ query: NodeTree.Node) -> Bool {
        query.children["limitCount"] != nil || query.children["limitOffset"] != nil
    }

    /// The entries of a sort or grouping clause, which refer to a list of targets.
    private func keys(_ clause: String, of node: NodeTree.Node, among targets: [NodeTree.Node], _ tree: NodeTree)
        -> [(reference: String, collation: SourceCollation?, isOfText: Bool)]
    {
        tree.children(clause, of: node).map { key in
            let reference = key["tleSortGroupRef"]
            let own = targets.first { $0["ressortgroupref"] == reference }.flatMap { collation(of: $0, tree) }
            return (
                reference, own ?? innerCollation(ofType: Self.sortedTypes[key["sortop"]]),
                Self.textOperators.contains(key["sortop"])
            )
        }
    }

    /// Of the texts inside a value. A record's fields are not looked at: it is the most different one that is known.
    private func innerCollation(ofType type: String?) -> SourceCollation? {
        if type == "jsonb" { return collations[Self.defaultCollation] }
        guard type == "record" else { return nil }
        let known = collations.values.sorted { $0.name < $1.name }
        return known.first { !$0.equatesBytes } ?? known.first { !$0.ordersBytes }
    }

    /// Each kind of expression has its own name for the collation of its result.
    private func collation(of target: NodeTree.Node, _ tree: NodeTree) -> SourceCollation? {
        var next = tree.children("expr", of: target).first
        while let node = next, node.kind == "SUBLINK" {
            let query = tree.children("subselect", of: node).first
            next = query.flatMap { tree.children("targetList", of: $0).first }.flatMap {
                tree.children("expr", of: $0).first
            }
        }
        let field = next?.words.first { name, _ in
            name != "inputcollid" && (name.hasSuffix("collid") || name == "collOid" || name == "collation")
        }
        return field?.value.first.flatMap { collations[$0] }
    }

    private mutating func noteOrder(_ collation: SourceCollation?, isOfText: Bool = false) {
        guard let collation, !collation.ordersBytes, !isOrdered(collation, isOfText: isOfText) else { return }
        note("orders text", collation)
    }

    private mutating func isOrdered(_ collation: SourceCollation, isOfText: Bool) -> Bool {
        guard ordersTexts, isOfText else { return false }
        needed.insert(collation.oid)
        return true
    }

    private mutating func noteEquality(_ collation: SourceCollation?, isOfText: Bool = false) {
        guard let collation, !collation.equatesBytes, !isOrdered(collation, isOfText: isOfText) else { return }
        note("compares text", collation)
    }

    private mutating func note(_ action: String, _ collation: SourceCollation) {
        use.rows = use.rows ?? Self.describe(action, collation)
    }

    private static func describe(_ action: String, _ collation: SourceCollation) -> String {
        "\(action) by the collation \(collation.name), which Leibrix lacks"
    }
}
