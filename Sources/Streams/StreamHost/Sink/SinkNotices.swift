internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLPlanning
internal import StreamEngine
internal import TableEngine

/// How a sink's target may differ from its input although nothing fails.
struct SinkNotices {
    private let sink: StreamObject
    private let host: StreamHost

    init(_ sink: StreamObject, _ host: StreamHost) { (self.sink, self.host) = (sink, host) }

    private var writer: TransactionalWriter? {
        host.state.withLock { $0.sinks[sink.name] }?.writer as? TransactionalWriter
    }

    /// For CREATE SINK, once it has reached its target.
    var atCreation: [LeibrixError] {
        var notices: [LeibrixError] = []
        if writer?.hasFoundOtherRows == true {
            var warning = LeibrixError(
                .streamConnector,
                "the target of sink \"\(sink.name)\" has rows that it did not write: those whose keys its input lacks stay",
                hint: "With replace_rows = true the sink replaces them.", sqlState: "01000")
            warning.level = .warning
            notices.append(warning)
        }
        if let column = roundedColumn {
            notices.append(
                LeibrixError(
                    .streamConnector,
                    "sink \"\(sink.name)\" rounds the numeric \"\(column)\" to 10 digits behind the point",
                    hint: "Give the column a scale, as numeric(p, s).", sqlState: "00000"))
        }
        return notices
    }

    /// A numeric without a scale, which connectors and most streams take as numeric(38, 10).
    private var roundedColumn: String? {
        guard sink.connector != nil, sink.meaning?.roundsNumerics != true else { return nil }
        let written = host.state.withLock { $0.buffers[sink.readsFrom] }?.columns ?? []
        if let column = written.first(where: { $0.type != $0.type.followed }) { return column.name }
        for input in sink.tables where !sink.isExact {
            let columns = host.tables?.catalog.table(input.tableID)?.columns ?? []
            let read = columns.filter { column in input.columns.contains { $0.name == column.name } }
            if let column = read.first(where: { $0.type != $0.type.followed }) { return column.name }
        }
        return nil
    }

    var selectsStar: Bool {
        guard sink.query?.contains("*") == true, case .select(let select)? = try? host.parser.read(sink).body else {
            return false
        }
        return select.list.contains { if case .star = $0.kind { true } else { false } }
    }

    /// Whether its query is `SELECT * FROM table` and no more.
    var copiesTable: Bool {
        guard selectsStar, sink.tables.count == 1, let query = try? host.parser.read(sink),
            case .select(let select) = query.body, select.list.count == 1, case .table = select.from.kind
        else { return false }
        return query == Query(.select(Select(select.list, from: select.from)))
    }

    /// Names a column that a mirror has gained since a sink of all its columns was created.
    var missedColumn: String? {
        guard sink.tables.count == 1, let table = host.tables?.catalog.table(sink.tables[0].tableID),
            table.mirror != nil || writer?.followsSchema == true,
            let added = table.columns.first(where: { column in
                !sink.tables[0].columns.contains { $0.name == column.name }
            }),
            selectsStar, let query = try? host.parser.read(sink), query.commonTables.isEmpty
        else { return nil }
        if case .subquery? = query.select?.from.kind { return nil }
        return "the new column \"\(added.name)\" of \"\(table.name)\" is not written until the sink is created again"
    }
}
