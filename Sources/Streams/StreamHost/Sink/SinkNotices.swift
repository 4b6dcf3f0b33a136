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
        if let column = narrowedColumn {
            notices.append(
                LeibrixError(
                    .streamConnector,
                    "sink \"\(sink.name)\" stops at a value of \"\(column)\" that does not fit numeric(38, 10)",
                    hint: "Give the column a scale, as numeric(p, s).", sqlState: "00000"))
        }
        return notices
    }

    /// A numeric without a scale, for a target that needs one.
    private var narrowedColumn: String? {
        guard sink.connector != nil, !sink.writesAnyDigits else { return nil }
        return host.state.withLock { $0.buffers[sink.readsFrom] }?.columns.first { $0.type != $0.type.followed }?.name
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
