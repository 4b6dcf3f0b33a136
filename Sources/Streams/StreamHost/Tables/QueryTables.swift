// The tables in a query. A name is a common table's, a source's or stream's, else a table's; tables become sources of changes.
public import Base
public import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLPlanning
internal import StreamEngine
internal import TableEngine

extension Query {
    /// The query with other names for the tables that `rename` gives one for; columns are qualified as before.
    func renamingTables(_ rename: (TableName) throws(LeibrixError) -> String?) throws(LeibrixError) -> Query {
        try replacingTables { (table) throws(LeibrixError) in
            try rename(table).map { .table(TableName(name: $0, at: table.at)) }
        }
    }

    /// The same with anything in their places. `common` are names that an outer WITH defines, in lower case.
    func replacingTables(
        _ common: Set<String> = [], _ replace: (TableName) throws(LeibrixError) -> TableReference.Kind?
    ) throws(LeibrixError) -> Query {
        var query = self
        var common = common
        for index in query.commonTables.indices {
            query.commonTables[index].query = try query.commonTables[index].query.replacingTables(common, replace)
            common.insert(query.commonTables[index].name.lowercased())
        }
        switch query.body {
        case .select(var select):
            let inside = { (query: Query) throws(LeibrixError) in try query.replacingTables(common, replace) }
            select.from = try select.from.replacingTables(common, replace)
            for index in select.list.indices { select.list[index] = try select.list[index].mappingSubqueries(inside) }
            if let filter = select.filter { select.filter = try filter.mappingSubqueries(inside) }
            if let having = select.having { select.having = try having.mappingSubqueries(inside) }
            query.body = .select(select)
        case .setOperation(var operation):
            operation.left = try operation.left.replacingTables(common, replace)
            operation.right = try operation.right.replacingTables(common, replace)
            query.body = .setOperation(operation)
        case .recursive, .other: break
        }
        return query
    }
}

extension TableReference {
    fileprivate func replacingTables(
        _ common: Set<String>, _ replace: (TableName) throws(LeibrixError) -> Kind?
    ) throws(LeibrixError) -> TableReference {
        var reference = self
        switch kind {
        case .table(let table):
            if table.schema == nil, common.contains(table.name.lowercased()) { break }
            do throws(LeibrixError) {
                guard let other = try replace(table) else { break }
                reference.alias = alias ?? table.name
                reference.kind = other
            } catch {
                var error = error
                error.position = error.position ?? location.map { $0 + 1 }
                throw error
            }
        case .join(var join):
            join.left = try join.left.replacingTables(common, replace)
            join.right = try join.right.replacingTables(common, replace)
            reference.kind = .join(join)
        case .subquery(let query): reference.kind = .subquery(try query.replacingTables(common, replace))
        case .none, .function, .values, .other: break
        }
        return reference
    }
}

/// What a query's text mentions: which of a table's columns a stream has to be told of.
struct MentionedNames {
    private var words: Set<String> = []
    private var hasStar = false

    /// From DuckDB's serialization: every word in it counts as a name, which keeps a column too many rather than one too few.
    init(serialized: String) throws(LeibrixError) { collect(try JSON.parse(serialized)) }

    private mutating func collect(_ json: JSON) {
        switch json {
        case .string(let word):
            if word == "STAR" || word == "NATURAL" { hasStar = true }
            words.insert(word.lowercased())
        case .array(let elements): for element in elements { collect(element) }
        case .object(let members):
            // The star round a view's query selects that query's columns, not a table's.
            let isWrapper = json["from_table"]?["alias"]?.string == ViewOrder.wrapperAlias
            for member in members where !isWrapper || member.name != "select_list" { collect(member.value) }
        case .null, .bool, .integer, .number, .decimal: break
        }
    }

    mutating func add(_ columns: [String]) { words.formUnion(columns.map { $0.lowercased() }) }

    func contains(_ column: String) -> Bool { hasStar || words.contains(column.lowercased()) }
}

extension TableDefinition {
    /// What a lookup join can read of it.
    var lookupColumns: [DataType.Field] {
        columns.map { DataType.Field($0.name, (mirror == nil ? $0.type : $0.type.mirroredText).followed) }
            .filter { $0.type.canStream && !$0.type.isList }
    }
}

extension StreamHost {
    /// The tables that a stream's query reads, as they are now. Blocks. Throws `undefinedRelation` for none of that name where
    /// there is no stream either, `notSupported` for views.
    public func tables(in object: StreamObject) throws(LeibrixError) -> [TableDefinition] {
        guard tables != nil else { return [] }
        return try mentioned(parser.read(object), object).tables.map(\.table)
    }

    /// What a query reads beside sources and streams: tables, followed or asked by key, and datasets, which are asked.
    private func mentioned(_ query: Query, _ reader: StreamObject, _ catalog: TableCatalog? = nil) throws(LeibrixError)
        -> (
            tables: [(table: TableDefinition, isAsked: Bool)], datasets: [TableName]
        )
    {
        guard let catalog = catalog ?? tables?.catalog else { return ([], []) }
        var found: [(table: TableDefinition, isAsked: Bool)] = []
        var datasets: [TableName] = []
        _ = try query.renamingTables { (name) throws(LeibrixError) -> String? in
            // Sources and streams are in the schema public.
            let isStream = Self.schema(name) == "public" && (object(name.name.lowercased()) != nil || object(name.name) != nil)
            var named: NamedRelation?
            for schema in Self.schemas(name, reader.searchPath(for: name.name)) where named == nil {
                if isStream, schema == "public" { return nil }
                named = catalog.lookup(schema: schema, engineName: name.name)
            }
            switch named {
            case .table(let id)?:
                if let table = catalog.table(id), !found.contains(where: { $0.table.id == id && $0.isAsked == (name.at != nil) }) {
                    found.append((table, name.at != nil))
                }
            case nil: if !isStream, !datasets.contains(name) { datasets.append(name) }
            default:
                throw LeibrixError(
                    .streamNotSupported, "\"\(name.name)\" is not a table", hint: "A stream reads tables, sources and streams: write the view's query in its place.")
            }
            return nil
        }
        return (found, datasets)
    }

    private static func schema(_ name: TableName) -> String { name.schema.map { $0 == "main" ? "public" : $0 } ?? "public" }

    /// Where a name may be: in its schema, or in those of the search path.
    private static func schemas(_ name: TableName, _ path: [String]) -> [String] { name.schema == nil ? path : [schema(name)] }

    /// Gives an object what its query follows and asks, and decides whose meaning it has: DuckDB's where it reads a dataset.
    func resolveInputs(of object: inout StreamObject, in catalog: TableCatalog? = nil) throws(LeibrixError) {
        guard object.query != nil else { return }
        let isUndecided = object.meaning?.dialect == .automatic
        if isUndecided { object.meaning?.dialect = .postgres }
        var (parsed, serialized) = try parser.parse(object)
        for name in parsed.relations.map(\.name) { if let read = self.object(name) ?? self.object(name.lowercased()), read.failure != nil { throw Self.failed(read) } }
        let named = Set(parsed.relations.filter { Self.schema($0) == "public" }.map { $0.name.lowercased() })
        object.asked = objects.filter { $0.kind == .lookup }.map { $0.name.lowercased() }.filter(named.contains)
        guard self.tables != nil else { return }
        let (tables, datasets) = try mentioned(parsed, object, catalog)
        let earlier: StreamObject = object
        object.lookups = tables.filter(\.isAsked).map { Self.lookup($0.table) }
        for name in datasets {
            let schemas =
                name.schema.map { [$0 == "main" ? "public" : $0] } ?? earlier.searchPath(for: name.name) + ["public"]
            if let input = schemas.compactMap({ dataset(name.name, in: $0) }).first { object.lookups.append(input) }
        }
        if isUndecided, object.lookups.contains(where: { $0.table == nil }) {
            object.meaning?.dialect = .duckDB
            (parsed, serialized) = try parser.parse(object)
        }
        let inputs = QueryInputs(
            self, parsed, serialized: serialized, followed: tables.filter { !$0.isAsked }.map(\.table))
        try inputs.resolve(&object, catalog ?? self.tables?.catalog ?? TableCatalog())
        let streams: [[String]] = objects.filter { named.contains($0.name.lowercased()) }.map { ["public", $0.name] }
        let relations: [[String]] =
            object.tables.map { [$0.schema, $0.name] } + object.lookups.map { [$0.schema, $0.name] }
        object.meaning?.relations = relations + streams
    }

    private static func lookup(_ table: TableDefinition) -> LookupInput {
        LookupInput(schema: table.schema, name: table.name, table: table.id.rawValue, columns: table.lookupColumns)
    }

    /// nil where there is none: the engine says so, with what there is.
    private func dataset(_ name: String, in schema: String) -> LookupInput? {
        guard !["leibrix", "pg_catalog", "information_schema"].contains(schema) else { return nil }
        guard let columns = parser.columns(of: "lbx." + DatasetName(schema: schema, name: name).sql) else { return nil }
        return LookupInput(
            schema: schema, name: name, table: nil, columns: columns.filter { $0.type.canStream && !$0.type.isList })
    }

    /// A query with the object's own sources and lookups in its tables' places.
    func following(_ object: StreamObject, _ query: Query) throws(LeibrixError) -> Query {
        if object.tables.isEmpty, object.lookups.isEmpty { return query }
        return try query.renamingTables { (name) throws(LeibrixError) in
            let table = name.name.lowercased()
            for schema in Self.schemas(name, object.searchPath).map({ $0.lowercased() }) {
                if name.at == nil, let input = object.tables.first(where: { $0.schema.lowercased() == schema && $0.name.lowercased() == table }) {
                    return input.source(of: object.name)
                }
                if let input = object.lookups.first(where: { $0.schema.lowercased() == schema && $0.name.lowercased() == table }) { return input.source(of: object.name) }
            }
            return nil
        }
    }
}
