internal import Catalog
internal import Columnar
internal import Platform
internal import StreamEngine
internal import TableEngine

/// What a sink into a table knows of its input, which may have several rows for one key of the table.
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
            guard sink.mayCopyInput, readsTables, let output = state.outputs[sink.readsFrom] else { return nil }
            let copy = StreamView(
                output.buffer.columns, output.buffer, position: sink.createdAt, account: output.account)
            state.views[sink.name] = copy
            return copy
        }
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
