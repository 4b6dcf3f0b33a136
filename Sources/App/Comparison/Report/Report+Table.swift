extension Report {
    /// For a terminal. The caller escapes control characters.
    package var lines: [String] {
        let found: [String] = counts.filter { $0.count > 0 }.map { "\($1) \($0.rawValue)" }
        let summary: [String] = ["Shapes: \(found.isEmpty ? "none" : found.joined(separator: ", "))."]
        let details: [[String]] = gravestFirst.filter { $0.finding.outcome != .equal }.map(Self.details)
        let blocks: [[String]] = [table] + details + [notes, summary + speedSummary + skipSummary]
        return Array(blocks.filter { !$0.isEmpty }.joined(separator: [""]))
    }

    private var table: [String] {
        if shapes.isEmpty { return [] }
        var rows: [[String]] = [
            ["", "", "", "first ms:", "", "later ms:", "", "", ""],
            ["#", "outcome", "calls", "PostgreSQL", "Leibrix", "PostgreSQL", "Leibrix", "Leibrix is", "query"],
        ]
        for shape in gravestFirst {
            let start: [String] = [String(shape.number), shape.finding.outcome.rawValue, String(shape.calls)]
            rows.append(start + shape.shownTimes + [shape.learned?.change ?? "", Self.shortened(shape.title, to: 40)])
        }
        return Self.aligned(rows, right: [0, 2, 3, 4, 5, 6, 7])
    }

    private static func details(_ shape: ShapeResult) -> [String] {
        let finding: Finding = shape.finding
        var lines: [String] = ([shape.title] + shape.context).map { shortened($0) }
        if let row = finding.row {
            func cells(_ values: [String?]?) -> [String] { values?.map { shortened($0) } ?? ["(no such row)"] }
            lines += aligned([
                ["row \(row.number)"] + row.names, ["PostgreSQL"] + cells(row.postgres),
                ["Leibrix"] + cells(row.leibrix),
            ])
        }
        if let cure = finding.cure { lines.append(cure) }
        return ["#\(shape.number) \(finding.outcome.rawValue): \(finding.explanation ?? "")"]
            + lines.map { "    " + $0 }
    }

    private static func aligned(_ rows: [[String]], right: Set<Int> = []) -> [String] {
        let widths: [Int: Int] = Dictionary(
            rows.flatMap { $0.enumerated().map { ($0, $1.count) } }, uniquingKeysWith: max)
        return rows.map { row in
            let cells: [String] = row.enumerated().map { place, cell in
                let space = String(repeating: " ", count: widths[place, default: 0] - cell.count)
                return right.contains(place) ? space + cell : cell + space
            }
            return String(cells.joined(separator: "  ").reversed().drop { $0 == " " }.reversed())
        }
    }
}
