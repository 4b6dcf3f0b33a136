internal import Base
internal import Columnar
internal import SQLSyntax
internal import SessionCore

/// What EXPLAIN answers: operators as an indented tree, or as PostgreSQL's JSON, YAML or XML, which plan viewers read.
struct ExplainReport {
    let roots: [PlanNode]
    let options: ExplainStatement
    var executionMS: Double?
    /// Bytes: the most that the engine's buffers held at a time, and what went to temporary files.
    var memory: (peak: Int64, temporary: Int64)?
    var fastPaths: FastPaths?
    /// The age of the stale stored subqueries that the plan reads.
    var stalenessMS: Int64?

    private var showsSummary: Bool { options.analyze && options.summary ?? true }
    private var showsBuffers: Bool { options.analyze && options.buffers }

    func execution() -> SQLExecution {
        let field: DataType.Field = options.format.field
        let lines = options.format == .text ? text : [options.format.written(json)]
        return SQLExecution(columns: [ResultColumn(field.name, field.type)], batches: [Batch.rows(lines.map { [.string($0)] }, [field])], tag: .fixed("EXPLAIN"))
    }

    // MARK: Text

    var text: [String] {
        var lines: [String] = []
        for root in roots { write(root, arrow: "", indent: "", into: &lines) }
        if let taken = fastPaths?.taken, !taken.isEmpty { lines.append("Fast Paths: " + taken.joined(separator: ", ")) }
        if let stalenessMS { lines.append("Staleness: \(stalenessMS) ms") }
        lines += (fastPaths?.declined ?? []).map { "No \($0.name): \($0.obstacle)" }
        if showsBuffers, let memory { lines.append("Buffers: memory=\(memory.peak / 1024)kB temporary=\(memory.temporary / 1024)kB") }
        if showsSummary, let executionMS { lines.append("Execution Time: \(Self.milliseconds(executionMS)) ms") }
        return lines
    }

    private func write(_ node: PlanNode, arrow: String, indent: String, into lines: inout [String]) {
        var line = indent + arrow + node.name + (node.target.isEmpty ? "" : " " + node.target)
        if options.costs, let rows = node.rowsPlanned { line += "  (rows=\(rows))" }
        if options.analyze, let rows = node.rowsActual {
            line += options.timing ? "  (actual rows=\(rows)\(node.actualMS.map { " time=\(Self.milliseconds($0))" } ?? ""))" : "  (actual rows=\(rows))"
        }
        lines.append(line)
        let inner = indent + String(repeating: " ", count: arrow.isEmpty ? 2 : arrow.count + 2)
        if options.verbose, !node.output.isEmpty { lines.append("\(inner)Output: \(node.output.joined(separator: ", "))") }
        for detail in node.details { lines.append("\(inner)\(detail.name): \(Self.shown(detail))") }
        for child in node.children { write(child, arrow: "->  ", indent: inner, into: &lines) }
    }

    private static func shown(_ detail: PlanNode.Detail) -> String {
        guard ["Filter", "Hash Cond", "Join Filter", "Index Cond"].contains(detail.name) else { return detail.values.joined(separator: ", ") }
        return detail.values.map { $0.hasPrefix("(") && $0.hasSuffix(")") ? $0 : "(\($0))" }.joined(separator: " AND ")
    }

    static func milliseconds(_ number: Double) -> String {
        let micros = Int((number * 1_000).rounded())
        return "\(micros / 1_000).\(padded(micros % 1_000, 3))"
    }

    // MARK: JSON

    var json: JSON {
        .array(
            roots.enumerated().map { index, root in
                .object([JSON.Member("Plan", json(root))] + (index == roots.count - 1 ? summaryMembers : []))
            })
    }

    private var summaryMembers: [JSON.Member] {
        var members: [JSON.Member] = fastPathMembers
        if showsBuffers, let memory {
            members.append(.init("Peak Memory Bytes", .integer(memory.peak)))
            members.append(.init("Temporary Bytes", .integer(memory.temporary)))
        }
        if showsSummary, let executionMS { members.append(.init("Execution Time", .number(executionMS))) }
        return members
    }

    private var fastPathMembers: [JSON.Member] {
        guard let fastPaths, !fastPaths.taken.isEmpty || !fastPaths.declined.isEmpty else { return [] }
        let declined: [JSON] = fastPaths.declined.map {
            .object([.init("Fast Path", .string($0.name)), .init("Obstacle", .string($0.obstacle))])
        }
        let taken: [JSON] = fastPaths.taken.map { .string($0) }
        let age: [JSON.Member] = stalenessMS.map { [.init("Staleness", .integer($0))] } ?? []
        return [.init("Fast Paths", .array(taken)), .init("Declined", .array(declined))] + age
    }

    private func json(_ node: PlanNode) -> JSON {
        var members: [JSON.Member] = [.init("Node Type", .string(node.name))]
        members += node.properties.map { .init($0.name, .string($0.values.joined(separator: ", "))) }
        if options.costs, let rows = node.rowsPlanned { members.append(.init("Plan Rows", .integer(rows))) }
        if options.analyze, let rows = node.rowsActual {
            members += [.init("Actual Rows", .integer(rows)), .init("Actual Loops", 1)]
            if options.timing, let time = node.actualMS { members.append(.init("Actual Total Time", .number(time))) }
        }
        if options.verbose, !node.output.isEmpty { members.append(.init("Output", .array(node.output.map { .string($0) }))) }
        for detail in node.details {
            let isList = detail.name.hasSuffix("Key") || detail.name == "Aggregates"
            members.append(.init(detail.name, isList ? .array(detail.values.map { .string($0) }) : .string(Self.shown(detail))))
        }
        if !node.children.isEmpty { members.append(.init("Plans", .array(node.children.map(json)))) }
        return .object(members)
    }
}
