// The engine's plan, which it gives as JSON, as nodes with PostgreSQL's words. The engine's texts name the columns of the operator
// below by number (#2): they are replaced by what stands there, as far as the operators below say it. Projections that only
// rename or pack values are left out unless VERBOSE asks for them.
internal import Base

struct EnginePlanReader {
    let isVerbose: Bool
    /// Where a policy or a view hides rows. A join's dynamic filters list values of its input, and what a scan skips for
    /// a condition tells the ranges of all rows.
    let hidesValues: Bool
    /// Key sets pass a policy, so the counts below one would tell which keys the hidden rows have.
    let hidesCounts: Bool
    private static let counts: Set<String> = [
        "Key Sets", "Rows Found by Index", "Row Groups Read", "Row Groups Skipped", "Versions Skipped",
    ]

    /// A node, and what its columns are, where that is known.
    private typealias Read = (node: PlanNode, columns: [String]?)

    /// The operators of EXPLAIN's answer; empty where it is not of the form that is known.
    func nodes(_ json: JSON) -> [PlanNode] {
        if case .array(let roots) = json { return roots.map { read($0).node } }
        return (json["children"]?.array ?? []).flatMap { child in
            ["EXPLAIN_ANALYZE", "RESULT_COLLECTOR", "QUERY"].contains(child["operator_type"]?.string) ? nodes(child) : [read(child).node]
        }
    }

    private func read(_ json: JSON) -> Read {
        let children = (json["children"]?.array ?? []).map(read)
        let below = children.count == 1 ? children[0].columns : nil
        var facts: [(name: String, values: [String])] = []
        for member in json["extra_info"]?.members ?? [] where !hidesValues || member.name != "Dynamic Filters" {
            if hidesValues, Self.counts.contains(member.name) { continue }
            let values = member.value.array?.compactMap(\.string) ?? [member.value.string ?? ""]
            facts.append((member.name, values.map { Self.resolved($0, below) }))
        }
        func fact(_ name: String) -> [String]? { facts.first { $0.name == name }?.values }
        let kind = json["name"]?.string ?? json[json["operator_type"]?.string == "EXTENSION" ? "operator_name" : "operator_type"]?.string ?? ""
        let projections = fact("Projections")
        if kind == "PROJECTION", !isVerbose, let child = children.first, children.count == 1 { return (child.node, projections) }
        var node = PlanNode(name: EngineOperators.name(kind, fact("Join Type")?.first), children: children.map(\.node))
        node.rowsPlanned = fact("Estimated Cardinality")?.first.flatMap { Int64($0) }
        node.rowsActual = hidesCounts ? nil : json["operator_cardinality"]?.integer
        node.actualMS = json["operator_timing"]?.double.map { $0 * 1_000 }
        if let relation = fact("Relation")?.first {
            let parts = relation.split(separator: ".", maxSplits: 1).map(String.init)
            (node.name, node.target) = ("Columnar Scan", "on \(parts.last ?? relation)")
            node.properties = [.init("Relation Name", parts.last ?? relation), .init("Schema", parts.first ?? "")]
        } else if let function = fact("Function")?.first {
            (node.name, node.target) = ("Function Scan", "on \(function.lowercased())")
        }
        node.output = kind == "PROJECTION" || fact("Relation") != nil ? projections ?? [] : []
        node.details = facts.compactMap { EngineOperators.detail(kind, $0.name, $0.values) }
        return (node, columns(kind, facts.map { ($0.name, $0.values) }, projections, children))
    }

    private func columns(_ kind: String, _ facts: [(String, [String])], _ projections: [String]?, _ children: [Read]) -> [String]? {
        if kind.hasSuffix("GROUP_BY") || kind == "UNGROUPED_AGGREGATE" {
            return facts.filter { $0.0 == "Groups" || $0.0 == "Aggregates" }.flatMap(\.1)
        }
        if let projections { return projections }
        return children.count == 1 ? children[0].columns : nil
    }

    /// `text` with #n replaced and without the engine's packing of values.
    static func resolved(_ text: String, _ columns: [String]?) -> String {
        guard text.contains("#") || text.contains("__internal_") else { return text }
        var out = ""
        var rest = text[...]
        while let character = rest.first {
            if character == "#", let columns {
                let digits = rest.dropFirst().prefix { $0.isASCII && $0.isNumber }
                if let place = Int(digits), columns.indices.contains(place) {
                    out += columns[place]
                    rest = rest.dropFirst(1 + digits.count)
                    continue
                }
            }
            if rest.hasPrefix("__internal_"), let call = packed(rest) {
                out += resolved(call.argument, columns)
                rest = call.rest
                continue
            }
            out.append(character)
            rest = rest.dropFirst()
        }
        return out
    }

    /// The first argument of the call at the start of `text`, and what comes behind the call.
    private static func packed(_ text: Substring) -> (argument: String, rest: Substring)? {
        guard let opening = text.firstIndex(of: "(") else { return nil }
        var depth = 0
        var end: Substring.Index?
        var index = opening
        while index < text.endIndex {
            switch text[index] {
            case "(": depth += 1
            case ")":
                depth -= 1
                if depth == 0 { return (String(text[text.index(after: opening)..<(end ?? index)]), text[text.index(after: index)...]) }
            case "," where depth == 1 && end == nil: end = index
            default: break
            }
            index = text.index(after: index)
        }
        return nil
    }
}
