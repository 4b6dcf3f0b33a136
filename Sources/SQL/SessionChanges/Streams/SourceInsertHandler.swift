// INSERT and COPY into a source. The engine computes the rows as it does a table's; they are pushed when the transaction
// commits, so that a statement or block that fails has pushed nothing.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import StreamHost

struct SourceInsertHandler: StatementWork {
    let context: StatementContext

    /// The source that a change names, as a table; nil where it names none. Streams and views cannot be changed.
    func changedSource(_ name: SQLSyntax.ObjectName, _ command: String) throws(LeibrixError) -> TableDefinition? {
        guard let object = context.names.streamObject(name), (try? context.names.lookup(name)) == nil else { return nil }
        guard object.kind == .source else {
            throw LeibrixError(
                .streamNotSupported, "cannot change \(object.kind.rawValue.lowercased()) \"\(object.name)\"",
                hint: object.kind == .lookup ? "Its rows are elsewhere: change them there." : "Its rows follow from its sources: INSERT INTO those.", position: name.position, sqlState: "55000")
        }
        guard command == "INSERT" else {
            throw LeibrixError(
                .streamNotSupported, "\(command) is not supported on source \"\(object.name)\"", hint: "Rows of a source can be inserted only.",
                position: name.position)
        }
        return TableDefinition(source: object)
    }

    /// Parts of INSERT that only tables have.
    func checkSourceInsert(_ change: ChangeStatement) throws(LeibrixError) {
        guard case .insert(let insert) = change else { return }
        let position = insert.target.name.position
        if insert.conflict != nil {
            throw LeibrixError(.streamNotSupported, "a source has no keys: ON CONFLICT is not supported", hint: "Leave it out.", position: position)
        }
        if insert.returning != nil {
            throw LeibrixError(.streamNotSupported, "RETURNING is not supported on a source", hint: "SUBSCRIBE reads a stream over it.", position: position)
        }
    }

    /// Runs INSERT into a source.
    func insertRows(_ plan: ChangePlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        let name = plan.table.name
        let host = try context.requireStreams()
        guard let object = host.object(name), TableDefinition(source: object).columns == plan.table.columns else {
            throw .columnsChanged(of: "The source")
        }
        try context.privileges.requirePrivileges(plan)
        let earlier = context.work.pendingRows.count
        let count = try await context.recorded(plan.parsed, route: "stream") { (control) async throws(LeibrixError) -> Int in
            var count = 0
            for step in plan.steps {
                let batches = try await context.rows(of: step.plan, parameters, control)
                count += batches.reduce(0) { $0 + $1.rowCount }
                try keep(batches, for: name)
            }
            return count
        }
        let warning = SourceScreen(host, object).warning(
            for: context.work.pendingRows.dropFirst(earlier).flatMap(\.batches))
        return SQLExecution(tag: .fixed("INSERT 0 \(count)"), notices: warning.map { context.wanted([$0]) } ?? [])
    }

    /// Remembers rows for the commit.
    func keep(_ batches: [Batch], for source: String) throws(LeibrixError) {
        for batch in batches { try context.server.streams?.object(source)?.checkConstraints(batch) }
        let bytes = batches.reduce(0) { $0 + $1.compactBytes }
        let waiting = context.work.pendingRows.reduce(0) { $0 + $1.bytes }
        guard waiting + bytes <= SessionLimits.changeBytesMax / 4 else {
            throw LeibrixError(.limitExceeded, "a transaction has more rows for sources than it may keep", hint: "Insert fewer at once.")
        }
        context.work.pendingRows.append(PendingRows(source: source, batches: batches, bytes: bytes))
    }
}
