// A plan's JSON in EXPLAIN's other formats.
internal import Base
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension ExplainStatement.Format {
    /// Drivers decode the plan by this type.
    var field: DataType.Field { DataType.Field("QUERY PLAN", self == .json ? .json : .varchar) }
    var columns: [ResultColumn] { [ResultColumn(field.name, field.type)] }

    func written(_ plan: JSON) -> String {
        switch self {
        case .text, .json: plan.text(indent: true)
        case .yaml: Self.yaml(plan).joined(separator: "\n")
        case .xml:
            (["<explain xmlns=\"http://www.postgresql.org/2009/explain\">"] + Self.indented((plan.array ?? [plan]).flatMap { Self.xml("Query", $0) }) + ["</explain>"])
                .joined(separator: "\n")
        }
    }

    private static func indented(_ lines: [String]) -> [String] { lines.map { "  " + $0 } }

    /// Values are written as in JSON, which YAML reads.
    private static func yaml(_ value: JSON) -> [String] {
        if let items = value.array, !items.isEmpty {
            return items.map(yaml).flatMap { lines in lines.prefix(1).map { "- " + $0 } + indented(Array(lines.dropFirst())) }
        }
        guard let members = value.members, !members.isEmpty else { return [value.text()] }
        return members.flatMap { member in
            let isNested = member.value.array?.isEmpty == false || member.value.members?.isEmpty == false
            return isNested ? ["\(member.name): "] + indented(yaml(member.value)) : ["\(member.name): \(member.value.text())"]
        }
    }

    private static func xml(_ name: String, _ value: JSON) -> [String] {
        let tag = String(name.map { $0.isLetter || $0.isNumber ? $0 : "-" })
        guard let inner = value.array?.flatMap({ xml(name == "Plans" ? "Plan" : "Item", $0) }) ?? value.members?.flatMap({ xml($0.name, $0.value) }) else {
            let escapes: [Character: String] = ["&": "&amp;", "<": "&lt;", ">": "&gt;"]
            return ["<\(tag)>\((value.string ?? value.text()).map { escapes[$0] ?? String($0) }.joined())</\(tag)>"]
        }
        return ["<\(tag)>"] + indented(inner) + ["</\(tag)>"]
    }
}
