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
        try resolveColumns(&object, catalog)
        if object.backing == nil { try leaveOutUnread(&object, catalog) }
    }

    /// A mirror's column cannot change while an input has it, so inputs get only those that the query needs.
    private func leaveOutUnread(_ object: inout StreamObject, _ catalog: TableCatalog) throws(LeibrixError) {
        func mirror(_ id: UInt32?) -> TableDefinition? {
            id.flatMap { catalog.table(TableID($0)) }.flatMap { $0.mirror == nil ? nil : $0 }
        }
        let ids: [UInt32?] = object.tables.map { $0.id } + object.lookups.map(\.table)
        guard ids.contains(where: { mirror($0) != nil }) else { return }
        let references = try ColumnReferences(serialized: serialized)
        let needsKeys = query.relations.contains { $0.at != nil }
        var narrow = object
        for (place, input) in object.tables.enumerated() {
            guard let table = mirror(input.id), let attributes = input.attributes else { continue }
            let key = table.primaryKey?.columns ?? attributes
            let kept = attributes.indices.filter { column in
                references.mayRead(input.columns[column].name, of: table.name)
                    || needsKeys && key.contains(attributes[column])
            }
            guard !kept.isEmpty else { continue }
            narrow.tables[place].columns = kept.map { input.columns[$0] }
            narrow.tables[place].places = kept.map { input.places[$0] }
            narrow.tables[place].attributes = kept.map { attributes[$0] }
        }
        for (place, input) in object.lookups.enumerated() where mirror(input.table) != nil {
            let kept = input.columns.filter { references.mayRead($0.name, of: input.name) }
            if !kept.isEmpty { narrow.lookups[place].columns = kept }
        }
        // The planner has the last word on what a query needs.
        guard narrow != object, let columns = try? host.explainUnmade(narrow).explanation.columns,
            columns == (try? host.explainUnmade(object).explanation.columns)
        else { return }
        object = narrow
    }

    private func resolveColumns(_ object: inout StreamObject, _ catalog: TableCatalog) throws(LeibrixError) {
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
        if isPostgres, !followed.isEmpty, object.number == 0 || object.backing != nil {
            try refusePaddedNumbers(object)
        }
        if isOfTables, object.meaning?.hasDuckDBAccessors != nil {
            let events = streams.filter { !$0.isExact || roots[$0.name.lowercased()]?.isEmpty != false }
            let readsEvents = !events.isEmpty && object.backing == nil
            object.meaning?.hasDuckDBAccessors = readsEvents
        }
        let columns = streams.flatMap { host.columns(of: $0.name) ?? [] }
        // A stored stream keeps its plan.
        let isCurrent: Bool = object.meaning?.planVersion.isAtLeast(.sixth) == true
        if isCurrent, object.kind != .view {
            let lookups: [TableDefinition] = object.lookups.compactMap {
                $0.table.flatMap { catalog.table(TableID($0)) }
            }
            try MirroredTextUse.refuse(in: serialized, over: followed + lookups)
        }
        let tableColumns: [TableColumn] = isCurrent ? followed.flatMap(\.columns) : []
        let readsNumerics: Bool =
            columns.contains { $0.type == .numeric && words.contains($0.name) }
            || tableColumns.contains { $0.type != $0.type.followed && words.contains($0.name) }
        // Other streams take a range, an inet or a citext for the text that it is held as.
        let readsOwnTypes: Bool = columns.contains { column in
            guard case .alias(let name, .varchar) = column.type, column.type != .numeric else { return false }
            return !name.lowercased().hasPrefix("json") && words.contains(column.name)
        }
        let mayBecomeExact: Bool = object.number == 0 || object.isExact
        let wasRounding: Bool = object.meaning?.roundsNumerics == true
        try follow(&object, words, isExact: isOfTables || readsNumerics || readsOwnTypes)
        // A lookup's server compares its keys itself, and is asked by the bare columns.
        let asksLookup: Bool = streams.contains { $0.kind == .lookup }
        if isOfTables || isPostgres && readsOwnTypes && !asksLookup { return }
        if readsNumerics || readsOwnTypes {
            let isExact: Bool = readsNumerics || !serialized.contains("\"join_type\"")
            if isPostgres, isExact, !wasRounding, (try? host.explainUnmade(object)) != nil { return }
            try follow(&object, words, isExact: false)
            object.meaning?.roundsNumerics = readsNumerics
            if readsNumerics, !wasRounding { try refuseRounding(object) }
        }
        // The planner refuses a cast to numeric that only an exact stream can hold.
        if isPostgres, serialized.contains("numeric"), refusal(of: object)?.code == .notSupported {
            try follow(&object, words, isExact: true)
        }
        if isPostgres, mayBecomeExact, !object.isExact, !asksLookup { try preferExact(&object, words) }
    }

    /// A SELECT is planned again where it would show `0` as `0.00`. A stream has no such plan.
    private func refusePaddedNumbers(_ object: StreamObject) throws(LeibrixError) {
        guard let meaning = object.meaning else { return }
        // The text of a catalog's view names its schemas, and those of its search path may be gone.
        let schemas: [String] = (object.backing == nil ? meaning.searchPath : []) + ["pg_catalog"]
        let path: String = schemas.map { "lbx.\(sqlIdentifier($0))" }.joined(separator: ",")
        // A running statement may wait for the parser's connection, so nothing may run under its lock.
        let connection: Connection = try host.database.connect()
        guard (try? connection.execute("SET search_path = \(sqlString(path))")) != nil else { return }
        connection.setDialect(meaning.dialect, meaning.dayOrder)
        if connection.showsPaddedNumber(meaning.text) { throw .paddedNumbers }
    }

    /// How a serialized query names the types that do not compare as their texts do, or the functions that make them.
    private static let orderedTypes: [String] =
        ["tsvector\"", "tsquery\""] + (["inet", "cidr", "citext"] + DataType.rangeElements.keys).map { "\"\($0)\"" }

    /// Only an exact stream has all digits of a quotient, the scale of each number that a CASE chooses, and the order
    /// of the types that it casts a text to.
    private func preferExact(_ object: inout StreamObject, _ words: MentionedNames) throws(LeibrixError) {
        let lowered: String = serialized.lowercased()
        let makesOwnTypes: Bool = Self.orderedTypes.contains { lowered.contains($0) }
        let chooses: Bool = ["coalesce", "case_expr", "greatest", "least"].contains { lowered.contains($0) }
        let padsNumbers: Bool = chooses && refusal(of: object) == .paddedNumbers
        guard makesOwnTypes || padsNumbers || roundsQuotients(object) else { return }
        var exact: StreamObject = object
        try follow(&exact, words, isExact: true)
        if (try? host.explainUnmade(exact)) != nil { object = exact }
    }

    private func roundsQuotients(_ object: StreamObject) -> Bool {
        // A target with a fixed scale would stop the sink at the first quotient that does not end.
        guard serialized.contains("/"), object.kind != .sink || object.connector == nil || object.writesAnyDigits else {
            return false
        }
        let functions = EngineFunctions(host.database, host.refusals, object.meaning)
        return (try? host.explainUnmade(object, with: functions)) != nil && functions.roundsQuotients
    }

    private func refuseRounding(_ object: StreamObject) throws(LeibrixError) {
        // What else is wrong with the query comes first.
        _ = try host.explainUnmade(object)
        throw LeibrixError(
            .streamNotSupported, "this query cannot keep all digits of a numeric without a precision",
            hint: "Declare the column as numeric(p, s), or cast it in a stream that this query reads.")
    }

    private func refusal(of object: StreamObject) -> LeibrixError? {
        do throws(LeibrixError) { _ = try host.explainUnmade(object) } catch { return error }
        return nil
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
            for place in table.columns.indices where table.mirror != nil {
                table.columns[place].type = table.columns[place].type.mirrored(for: object)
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
            guard table.mirror != nil else { return input.places.append(place) }
            input.places.append(TableInput.place(ofAttribute: column.attributeNumber))
            input.attributes = (input.attributes ?? []) + [column.attributeNumber]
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
        var streamable = table.columns.indices.filter { table.columns[$0].type.canStream }
        // A mirror's key is the column least likely to change.
        if table.mirror != nil { streamable = streamable.filter { table.columns[$0].isNotNull } + streamable }
        if input.places.isEmpty, let place = streamable.first { add(place) }
        guard !input.places.isEmpty else {
            throw LeibrixError(
                .streamNotSupported, "table \"\(table.name)\" has no column that a stream can read", hint: "Add one.")
        }
        return input
    }
}

extension DataType {
    /// A mirror's column as an object reads it. A materialized view has to mean what its SELECT does.
    func mirrored(for reader: StreamObject) -> DataType { reader.kind == .view ? self : mirroredText }
}

extension TableName {
    var isInPublic: Bool { [nil, "public", "main"].contains(schema) }
}
