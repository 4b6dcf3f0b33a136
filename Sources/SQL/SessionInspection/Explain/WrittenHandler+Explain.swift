internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore

extension WrittenHandler {
    func explain(_ statement: WrittenStatement, _ options: ExplainStatement) async throws(LeibrixError) -> SQLExecution
    {
        for privilege in statement.privileges { try context.privileges.require(privilege, on: statement.table) }
        let words = ["INSERT": "Insert", "UPDATE": "Update", "DELETE": "Delete"]
        var root = PlanNode(name: words[statement.command] ?? "", target: "on \(statement.table.name)")
        root.properties = [.init("Relation Name", statement.table.name)]
        switch statement.change {
        case .insert(let rows): root.children = [PlanNode(name: "Constants", rowsPlanned: Int64(rows.rows.count))]
        case .update(let update): root.children = [node(update.key, statement.table)]
        case .delete(let key): root.children = [node(key, statement.table)]
        }
        var executionMS: Double?
        if options.analyze {
            let begun = context.server.clock.monotonicNanos()
            let execution = try await context.enclosing { () async throws(LeibrixError) in try await write(statement) }
            executionMS = Double(context.server.clock.monotonicNanos() - begun) / 1_000_000
            root.details.append(.init("Rows", String(execution.commandTag(rows: 0).split(separator: " ").last ?? "0")))
        }
        return ExplainReport(roots: [root], options: options, executionMS: executionMS).execution()
    }

    private func node(_ key: WrittenKey, _ table: TableDefinition) -> PlanNode {
        guard let values = key.values, let index = table.index(key.index) else {
            return PlanNode(name: "Result", details: [.init("One-Time Filter", "false")])
        }
        let names = table.columnNames(index.columns ?? [])
        let condition = zip(names, values).map { name, value in
            if case .string(let text) = value { "\(name) = '\(text)'" } else { "\(name) = \(value.shownText)" }
        }
        return PlanNode(
            name: "Learned Index Scan", target: "using \(index.name) on \(table.name)",
            details: [.init("Index Cond", "(\(condition.joined(separator: ") AND (")))")],
            properties: [.init("Index Name", index.name), .init("Relation Name", table.name)])
    }
}
