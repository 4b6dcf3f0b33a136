// EXPLAIN of a point statement: the index, what is asked of it, and its shape; ANALYZE runs it and tells what it met.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLPlanning
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension ExplainHandler {
    /// nil when the rows are too many for the index, so that the columns answer.
    func explainPoint(_ statement: PointStatement, _ parameters: [Value], _ options: ExplainStatement) throws(LeibrixError) -> SQLExecution? {
        guard case .select(let plan) = statement.plan, statement.version == context.planVersion, let table = plan.source.table,
            !statement.readsAllRows || context.readsFewRows
        else { return nil }
        try context.privileges.requirePrivileges(statement)
        guard let scalars = statement.scalars(parameters) else { return nil }
        let values = ScalarContext(parameters: scalars, nowMicros: context.moment())
        let tables = try context.tableTransaction()
        tables.beginStatement()
        var run = PointRun(tables, values)
        let begun = context.server.clock.monotonicNanos()
        guard let batch = try run.select(plan, statement.layout) else { return nil }
        let milliseconds = Double(context.server.clock.monotonicNanos() - begun) / 1_000_000
        let root = try run.node(plan, table, rows: batch.rowCount, options)
        return ExplainReport(roots: [root], options: options, executionMS: milliseconds).execution()
    }
}

extension PointRun {
    mutating func node(_ plan: PointSelect, _ table: TableDefinition, rows: Int, _ options: ExplainStatement) throws(LeibrixError) -> PlanNode {
        let first = plan.join?.outer ?? plan.source
        var node = try node(first, first.table ?? table) ?? PlanNode(name: "Result")
        node.rowsPlanned = Int64(rows)
        if options.analyze {
            if node.name != Self.rowScan { node.details.append(.init("Probes", "\(probes)")) }
            if first.filter != nil { node.details.append(.init("Rows Removed by Filter", "\(filtered)")) }
        }
        if plan.join != nil, let inner = try self.node(plan.source, table, isInner: true) {
            node.rowsPlanned = Int64(probes - filtered)
            node = PlanNode(name: "Nested Loop", rowsPlanned: Int64(rows), children: [node, inner])
        }
        if plan.isCount { node = PlanNode(name: "Aggregate", rowsPlanned: 1, children: [node]) }
        if !plan.order.isEmpty { node = PlanNode(name: "Sort", rowsPlanned: Int64(rows), children: [node]) }
        if plan.limit != nil || plan.offset != nil { node = PlanNode(name: "Limit", rowsPlanned: Int64(rows), children: [node]) }
        return node
    }

    private static let rowScan = "Seq Scan"

    /// How the rows are found; nil without a table. The inner side of a join has other keys for each outer row.
    mutating func node(_ source: PointSource, _ table: TableDefinition, isInner: Bool = false) throws(LeibrixError)
        -> PlanNode?
    {
        let filter = source.filter.map { [PlanNode.Detail("Filter", "on \($0.columns.map { table.columns[$0].name }.joined(separator: ", "))")] } ?? []
        if case .all = source.access {
            var node = PlanNode(name: Self.rowScan, target: "on \(table.name)")
            (node.properties, node.details) = ([.init("Relation Name", table.name)], filter)
            return node
        }
        let (id, condition) = try condition(source.access, table, isInner: isInner)
        guard let id, let index = table.index(id) else { return nil }
        let backward = if case .range(let range) = source.access, range.isReverse { " Backward" } else { "" }
        var node = PlanNode(name: "Learned Index Scan\(backward)", target: "using \(index.name) on \(table.name)")
        node.properties = [.init("Index Name", index.name), .init("Relation Name", table.name)]
        if !condition.isEmpty { node.details.append(.init("Index Cond", "(\(condition))")) }
        node.details += filter
        let shape = try tables.index(index.id, of: table.id).index.shape
        let place = "depth \(shape.depth), layers \(shape.layers), model error mean \(Self.rounded(shape.meanError)) max \(shape.maxError), keys \(shape.keys)"
        node.details.append(.init("Index", place))
        return node
    }

    private static func rounded(_ number: Double) -> String {
        let hundredths = Int((number * 100).rounded())
        return "\(hundredths / 100).\(padded(hundredths % 100, 2))"
    }

    /// The index, and its columns with the values they are looked up with.
    private mutating func condition(_ access: PointAccess, _ table: TableDefinition, isInner: Bool) throws(LeibrixError)
        -> (TableID?, String)
    {
        switch access {
        case .nothing, .all: return (nil, "")
        case .keys(let keys) where isInner:
            return (keys.index, names(keys.index, table).joined(separator: ", ") + " for each outer row")
        case .keys(let keys):
            let names = names(keys.index, table)
            var parts: [String] = []
            var given = keys.columns[...]
            for (place, name) in names.enumerated() {
                if keys.list?.place == place {
                    parts.append("\(name) = ANY (\(probes) keys)")
                } else if let part = given.popFirst() {
                    parts.append("\(name) = \(try shown(part))")
                }
            }
            return (keys.index, parts.joined(separator: ") AND ("))
        case .range(let range):
            let names = names(range.index, table)
            var parts: [String] = []
            for (name, part) in zip(names, range.prefix) { parts.append("\(name) = \(try shown(part))") }
            if range.prefix.count < names.count {
                let name = names[range.prefix.count]
                if let lower = range.lower { parts.append("\(name) \(lower.isInclusive ? ">=" : ">") \(try shown(lower.part))") }
                if let upper = range.upper { parts.append("\(name) \(upper.isInclusive ? "<=" : "<") \(try shown(upper.part))") }
            }
            return (range.index, parts.joined(separator: ") AND ("))
        }
    }

    private func names(_ index: TableID, _ table: TableDefinition) -> [String] {
        (table.index(index)?.keys ?? []).map { key in
            switch key.part {
            case .column(let number): table.columnNames([number]).first ?? ""
            case .expression(let sql): sql
            }
        }
    }

    private mutating func shown(_ part: KeyPart) throws(LeibrixError) -> String {
        let value = try value(part.program).value(part.type)
        if case .string(let text) = value { return "'\(text)'" }
        return value.shownText
    }
}
