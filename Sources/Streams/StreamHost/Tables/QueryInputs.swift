internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLPlanning
internal import StreamEngine

/// Decides how a new query reads its inputs: which columns of its tables, and with how many digits.
struct QueryInputs {
    private let host: StreamHost
    private let query: Query
    private let serialized: String
    private let followed: [TableDefinition]

    init(_ host: StreamHost, _ query: Query, serialized: String, followed: [TableDefinition]) {
        (self.host, self.query, self.serialized, self.followed) = (host, query, serialized, followed)
    }

    func resolve(_ object: inout StreamObject, _ catalog: TableCatalog) throws(LeibrixError) {
        if let function = catalog.functions(calledBy: object.query ?? "").first(where: \.runsStatements) {
            throw LeibrixError(
                .streamNotSupported, "function \(function.name)() runs statements, which a stream cannot",
                hint: "Write it in LANGUAGE sql, as one expression.")
        }
        let streams = query.relations.filter(\.isInPublic).compactMap {
            host.object($0.name) ?? host.object($0.name.lowercased())
        }
        if let backing = streams.first(where: { $0.backing != nil }) {
            throw LeibrixError(.streamUndefined, "source or stream \"\(backing.name)\" does not exist")
        }
        if object.kind == .view, query.hasBareOrder, streams.contains(where: { $0.kind != .view }) {
            object.meaning?.ignoresOrder = true
        }
        if SinkInput.isMirror(object, catalog) { object.delivery.mayCopyInput = false }
        let words = try MentionedNames(serialized: serialized)
        let roots = host.state.withLock { $0.roots }
        let isPostgres = object.meaning?.dialect == .postgres
        let isOfTables =
            isPostgres && (object.kind == .view && !followed.isEmpty || object.backing != nil)
            || streams.contains { $0.isExact && roots[$0.name.lowercased()]?.isEmpty == false }
        // Such a view is computed instead.
        if isOfTables, streams.isEmpty { try PaddingUse.refuse(in: serialized, over: followed) }
        if isOfTables, object.meaning?.hasDuckDBAccessors != nil {
            let events = streams.filter { !$0.isExact || roots[$0.name.lowercased()]?.isEmpty != false }
            let readsEvents = !events.isEmpty && object.backing == nil
            object.meaning?.hasDuckDBAccessors = readsEvents
        }
        let columns = streams.flatMap { host.columns(of: $0.name) ?? [] }
        let readsNumerics = columns.contains { $0.type == .numeric && words.contains($0.name) }
        try follow(&object, words, isExact: isOfTables || readsNumerics)
        guard readsNumerics, !isOfTables else { return }
        // Joins of events test one pair at a time, which is too slow with numerics of any size.
        if isPostgres, !serialized.contains("\"join_type\""), (try? host.explainUnmade(object)) != nil { return }
        try follow(&object, words, isExact: false)
        object.meaning?.roundsNumerics = true
    }

    private func follow(_ object: inout StreamObject, _ words: MentionedNames, isExact: Bool) throws(LeibrixError) {
        object.meaning?.isExact = isExact
        object.meaning?.roundsNumerics = false
        object.tables = []
        for var table in followed {
            var words = words
            for place in table.columns.indices where object.carriesEnums {
                table.columns[place].type = table.columns[place].type.enumAsText ?? table.columns[place].type
            }
            if query.relations.contains(where: { $0.at != nil }) {
                // Each row keeps the answers it got, so rows must be told apart.
                let key = table.columns.filter { table.primaryKey?.columns.contains($0.attributeNumber) ?? true }
                words.add(key.filter(\.type.canStream).map(\.name))
            }
            object.tables.append(try Self.input(table, words, pinned: object.pinnedColumns, isExact: isExact))
        }
    }

    private static func input(_ table: TableDefinition, _ mentioned: MentionedNames, pinned: [String]?, isExact: Bool)
        throws(LeibrixError) -> TableInput
    {
        var input = TableInput(id: table.id.rawValue, schema: table.schema, name: table.name, columns: [], places: [])
        func add(_ place: Int) {
            let column = table.columns[place]
            input.columns.append(DataType.Field(column.name, isExact ? column.type : column.type.followed))
            input.places.append(place)
        }
        for (place, column) in table.columns.enumerated() where mentioned.contains(column.name) {
            if pinned?.contains("\(table.id.rawValue).\(column.name)") == false { continue }
            guard column.type.canStream else {
                throw LeibrixError(
                    .streamNotSupported,
                    "a stream cannot read column \"\(column.name)\" of table \"\(table.name)\", which is of type \(column.type)",
                    hint: "Name the other columns.")
            }
            add(place)
        }
        // count(*) wants rows, whatever is in them.
        if input.places.isEmpty, let place = table.columns.firstIndex(where: { $0.type.canStream }) { add(place) }
        guard !input.places.isEmpty else {
            throw LeibrixError(
                .streamNotSupported, "table \"\(table.name)\" has no column that a stream can read", hint: "Add one.")
        }
        return input
    }
}

extension TableName {
    var isInPublic: Bool { [nil, "public", "main"].contains(schema) }
}
