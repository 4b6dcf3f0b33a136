internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import Platform
internal import SQLPlanning
internal import StreamEngine
internal import TableEngine

/// What a sink with a key knows of its input, which may have several rows for one key of the target.
struct SinkInput {
    /// Whether a retraction names the very row that was added. Otherwise it only names the key.
    let retracts: Bool
    /// The input's rows: a view's own, or a copy that is kept under the sink's name. Streams of events have no copy,
    /// since it would grow for ever.
    private(set) var rows: StreamView?

    /// Between two records.
    init(_ sink: StreamObject, _ changes: RowChanges, _ host: StreamHost) {
        retracts = changes == .retract
        guard retracts else { return }
        let inputs = host.inputs(of: sink)
        rows = host.state.withLock { state in
            if let view = state.views[sink.readsFrom] { return view }
            let readsTables = !sink.tables.isEmpty || inputs.contains { state.roots[$0]?.isEmpty == false }
            guard sink.delivery.mayCopyInput, readsTables, let output = state.outputs[sink.readsFrom] else {
                return nil
            }
            let copy = StreamView(
                output.buffer.columns, output.buffer, position: sink.createdAt, account: output.account)
            state.views[sink.name] = copy
            return copy
        }
    }

    /// The input's rows for keys that these entries would delete at the target. The input may be ahead of the entries:
    /// a row that is written early is written or retracted again later.
    func remainingRows(after entries: [OutputEntry], key: [Int]) throws(LeibrixError) -> Batch? {
        guard let rows, entries.contains(where: { !$0.weights.isEmpty }) else { return nil }
        var changes = NetChanges<[Value], [Value]>()
        for entry in entries {
            for number in 0..<entry.batch.rowCount {
                let row = entry.batch.row(number)
                changes.add(row, key: key.map { row[$0] }, isDelete: entry.weight(number) < 0)
            }
        }
        let deleted = changes.all.filter { $0.after == nil }.map { change in key.map { change.last[$0] } }
        let found = try rows.rows(withKeys: deleted, in: key)
        return found.isEmpty ? nil : Batch.rows(found, rows.columns)
    }

    /// Whether a connector's sink selects plain columns of one table, and its key includes that table's primary key.
    /// Then no key has two rows, and a copy of the input would only cost memory.
    static func hasUniqueKey(_ sink: StreamObject, _ host: StreamHost) -> Bool {
        guard sink.query != nil, sink.tables.count == 1, let query = try? host.parser.read(sink),
            case .select(let select) = query.body, case .table(let name) = select.from.kind,
            name.name == sink.tables[0].name, query.relations.count == 1,
            let table = host.tables?.catalog.table(schema: sink.tables[0].schema, name: name.name),
            let primaryKey = table.primaryKey, case let key = keyNames(of: sink, host), !key.isEmpty
        else { return false }
        let isPlain = select.list.allSatisfy { item in
            switch item.kind {
            case .star(let star): star.replaced.isEmpty && star.renamed.isEmpty && !star.isColumns
            case .column(let names): item.alias == nil || item.alias == names.last
            default: false
            }
        }
        return isPlain
            && table.columns.allSatisfy { !primaryKey.columns.contains($0.attributeNumber) || key.contains($0.name) }
    }

    /// The target's key, before there is a writer to ask.
    private static func keyNames(of sink: StreamObject, _ host: StreamHost) -> [String] {
        if let path = sink.table {
            guard let table = host.tables?.catalog.table(schema: path[0], name: path[1]) else { return [] }
            return table.columns.filter { table.primaryKey?.columns.contains($0.attributeNumber) == true }.map(\.name)
        }
        let option = sink.options.first { $0.name == "primary_key" } ?? sink.options.first { $0.name == "key" }
        guard case .string(let text)? = option?.value else { return [] }
        return text.split(separator: ",").map { $0.split(separator: " ").joined(separator: " ") }
    }

    /// Under ON UPDATE a row replaces or deletes that of its group. With another key at the target, as `id` under
    /// `GROUP BY id, name`, it would hit another group's row or miss its own. So a new sink gets retractions then.
    static func chooseEmit(for sink: inout StreamObject, _ host: StreamHost) {
        guard sink.kind == .sink, sink.query != nil, sink.emit == nil, sink.stateTTLMicros == nil,
            case let names = keyNames(of: sink, host), !names.isEmpty,
            let plan = try? host.explainUnmade(sink).explanation,
            plan.filtersUpdates || !sink.tables.isEmpty
                || plan.inputs.contains(where: { host.engine.changes(of: $0) == .retract })
        else { return }
        let key: [Int] = names.compactMap { name in
            plan.columns.firstIndex { [$0.name, $0.name.lowercased()].contains(name) }
        }
        // EMIT CHANGES would also make a window in a subquery emit before it closes.
        guard key.count == names.count, !plan.hasWindow, plan.replacesByOtherKey(than: key) else { return }
        var retracting: StreamObject = sink
        retracting.emit = .changes
        if (try? host.explainUnmade(retracting).explanation.retracts) == true { sink = retracting }
    }

    /// A stream's subscribers get no deletes for the updates that it filters, so a new sink reads it by its own query.
    static func addQueryForDeletes(to sink: inout StreamObject, _ host: StreamHost) {
        guard sink.kind == .sink, sink.query == nil, let input = sink.input, host.engine.filtersUpdates(of: input)
        else { return }
        let query: String = "SELECT * FROM \(sqlIdentifier(input))"
        sink.query = query
        sink.meaning = QueryMeaning(
            text: query, dialect: .postgres, dayOrder: .monthFirst, timeZone: "UTC", searchPath: ["public"])
    }

    /// The notice for a new sink that reads only the changes of a view, which has rows already.
    static func skippedRows(of sink: StreamObject, _ host: StreamHost) -> LeibrixError? {
        guard sink.kind == .sink, sink.query == nil, let name = sink.input,
            let count = host.state.withLock({ $0.views[name] })?.rowCount, count > 0
        else { return nil }
        return LeibrixError(
            .streamConnector,
            "sink \"\(sink.name)\" writes only later changes of \"\(name)\", not the \(count) rows that it has now",
            hint: "CREATE OR REPLACE SINK … AS SELECT * FROM \(sqlIdentifier(name)) INTO … writes those too.")
    }

    /// For `replace_rows`: a sink that starts without rows would empty its target.
    static func requireFirstRows(of sink: StreamObject, _ host: StreamHost) throws(LeibrixError) {
        let hasRows = sink.tables.isEmpty ? try host.beginsWithRows(sink) : true
        let inputs = try sink.query == nil ? [] : host.parser.read(sink).relations.filter(\.isInPublic).map(\.name)
        let kinds = inputs.compactMap { (host.object($0) ?? host.object($0.lowercased()))?.kind }
        let readsEvents = kinds.contains { [.source, .stream, .late].contains($0) }
        if hasRows, !readsEvents, sink.sharding == nil, sink.emitsAtOnce { return }
        throw LeibrixError(
            .streamConnector, "replace_rows needs a sink that starts with the rows of a table or a materialized view",
            hint: "Write CREATE SINK … AS SELECT … FROM those alone, without EMIT EVERY or windows.")
    }

    /// Whether a new sink copies a table into one with the same primary key: then no key has two rows.
    static func isMirror(_ sink: StreamObject, _ catalog: TableCatalog) -> Bool {
        func key(_ schema: String, _ name: String) -> [String]? {
            guard let table = catalog.table(schema: schema, name: name), let key = table.primaryKey else { return nil }
            return table.columns.filter { key.columns.contains($0.attributeNumber) }.map(\.name).sorted()
        }
        guard let input = sink.input, let target = sink.table, let own = key("public", input) else { return false }
        return own == key(target[0], target[1])
    }
}
