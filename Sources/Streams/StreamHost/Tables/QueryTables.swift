// The tables in a query. A name is a common table's, a source's or stream's, else a table's; tables become sources of changes.
public import Base
public import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLPlanning
internal import StreamEngine
internal import TableEngine

extension Query {
    /// The query with other names for the tables that `rename` gives one for; columns are qualified as before. `common` are names that
    /// an outer WITH defines, in lower case.
    func renamingTables(
        _ common: Set<String> = [], _ rename: (TableName) throws(LeibrixError) -> String?
    ) throws(LeibrixError) -> Query {
        var query = self
        var common = common
        for index in query.commonTables.indices {
            query.commonTables[index].query = try query.commonTables[index].query.renamingTables(common, rename)
            common.insert(query.commonTables[index].name.lowercased())
        }
        switch query.body {
        case .select(var select):
            let inside = { (query: Query) throws(LeibrixError) in try query.renamingTables(common, rename) }
            select.from = try select.from.renamingTables(common, rename)
            for index in select.list.indices { select.list[index] = try select.list[index].mappingSubqueries(inside) }
            if let filter = select.filter { select.filter = try filter.mappingSubqueries(inside) }
            if let having = select.having { select.having = try having.mappingSubqueries(inside) }
            query.body = .select(select)
        case .setOperation(var operation):
            operation.left = try operation.left.renamingTables(common, rename)
            operation.right = try operation.right.renamingTables(common, rename)
            query.body = .setOperation(operation)
        case .recursive, .other: break
        }
        return query
    }
}

extension TableReference {
    fileprivate func renamingTables(
        _ common: Set<String>, _ rename: (TableName) throws(LeibrixError) -> String?
    ) throws(LeibrixError) -> TableReference {
        var reference = self
        switch kind {
        case .table(var table):
            if table.schema == nil, common.contains(table.name.lowercased()) { break }
            do throws(LeibrixError) {
                guard let name = try rename(table) else { break }
                reference.alias = alias ?? table.name
                (table.catalog, table.schema, table.name) = (nil, nil, name)
                reference.kind = .table(table)
            } catch {
                var error = error
                error.position = error.position ?? location.map { $0 + 1 }
                throw error
            }
        case .join(var join):
            join.left = try join.left.renamingTables(common, rename)
            join.right = try join.right.renamingTables(common, rename)
            reference.kind = .join(join)
        case .subquery(let query): reference.kind = .subquery(try query.renamingTables(common, rename))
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
        case .object(let members): for member in members { collect(member.value) }
        case .null, .bool, .integer, .number: break
        }
    }

    func contains(_ column: String) -> Bool { hasStar || words.contains(column.lowercased()) }
}

extension StreamHost {
    /// The tables that a stream's query reads, as they are now. Blocks. Throws `undefinedRelation` for none of that name where
    /// there is no stream either, `notSupported` for views.
    public func tables(in object: StreamObject) throws(LeibrixError) -> [TableDefinition] {
        guard tables != nil else { return [] }
        return try mentioned(parser.read(object), object.searchPath).tables.map(\.table)
    }

    /// What a query reads beside sources and streams: tables, followed or asked by key, and datasets, which are asked.
    private func mentioned(_ query: Query, _ path: [String]) throws(LeibrixError) -> (tables: [(table: TableDefinition, isAsked: Bool)], datasets: [TableName]) {
        guard let catalog = tables?.catalog else { return ([], []) }
        var found: [(table: TableDefinition, isAsked: Bool)] = []
        var datasets: [TableName] = []
        _ = try query.renamingTables { (name) throws(LeibrixError) -> String? in
            // Sources and streams are in the schema public.
            let isStream = Self.schema(name) == "public" && (object(name.name.lowercased()) != nil || object(name.name) != nil)
            var named: NamedRelation?
            for schema in Self.schemas(name, path) where named == nil {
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
    func resolveInputs(of object: inout StreamObject) throws(LeibrixError) {
        guard object.query != nil else { return }
        let isUndecided = object.meaning?.dialect == .automatic
        if isUndecided { object.meaning?.dialect = .postgres }
        var (parsed, serialized) = try parser.parse(object)
        for name in parsed.relations.map(\.name) { if let read = self.object(name) ?? self.object(name.lowercased()), read.failure != nil { throw Self.failed(read) } }
        let named = Set(parsed.relations.filter { Self.schema($0) == "public" }.map { $0.name.lowercased() })
        object.asked = objects.filter { $0.kind == .lookup }.map { $0.name.lowercased() }.filter(named.contains)
        guard self.tables != nil else { return }
        let (tables, datasets) = try mentioned(parsed, object.searchPath)
        object.lookups = tables.filter(\.isAsked).map { Self.lookup($0.table) }
        for name in datasets {
            let schemas = name.schema.map { [$0 == "main" ? "public" : $0] } ?? object.searchPath + ["public"]
            if let input = schemas.compactMap({ dataset(name.name, in: $0) }).first { object.lookups.append(input) }
        }
        if isUndecided, object.lookups.contains(where: { $0.table == nil }) {
            object.meaning?.dialect = .duckDB
            (parsed, serialized) = try parser.parse(object)
        }
        let follows = !tables.allSatisfy(\.isAsked)
        let isExact = object.meaning?.dialect == .postgres && object.kind == .view && follows || named.contains { self.object($0)?.isExact == true }
        object.meaning?.isExact = isExact
        if isExact, object.meaning?.hasDuckDBAccessors != nil {
            object.meaning?.hasDuckDBAccessors = named.contains { self.object($0)?.isExact == false }
        }
        guard follows else { return }
        let words = try MentionedNames(serialized: serialized)
        object.tables = try tables.filter { !$0.isAsked }.map { (made) throws(LeibrixError) in try Self.input(made.table, words, isExact: isExact) }
    }

    private static func lookup(_ table: TableDefinition) -> LookupInput {
        LookupInput(
            schema: table.schema, name: table.name, table: table.id.rawValue,
            columns: table.columns.filter { $0.type.canStream && !$0.type.isList }.map { DataType.Field($0.name, $0.type.followed) })
    }

    /// nil where there is none: the engine says so, with what there is.
    private func dataset(_ name: String, in schema: String) -> LookupInput? {
        guard !["leibrix", "pg_catalog", "information_schema"].contains(schema) else { return nil }
        guard let columns = parser.columns(of: "lbx." + DatasetName(schema: schema, name: name).sql) else { return nil }
        return LookupInput(
            schema: schema, name: name, table: nil, columns: columns.filter { $0.type.canStream && !$0.type.isList })
    }

    private static func input(_ table: TableDefinition, _ mentioned: MentionedNames, isExact: Bool) throws(LeibrixError) -> TableInput {
        var input = TableInput(id: table.id.rawValue, schema: table.schema, name: table.name, columns: [], places: [])
        func add(_ place: Int) {
            let column = table.columns[place]
            input.columns.append(DataType.Field(column.name, isExact ? column.type : column.type.followed))
            input.places.append(place)
        }
        for (place, column) in table.columns.enumerated() where mentioned.contains(column.name) {
            guard column.type.canStream else {
                throw LeibrixError(
                    .streamNotSupported, "a stream cannot read column \"\(column.name)\" of table \"\(table.name)\", which is of type \(column.type)",
                    hint: "Name the other columns.")
            }
            add(place)
        }
        // count(*) wants rows, whatever is in them.
        if input.places.isEmpty, let place = table.columns.firstIndex(where: { $0.type.canStream }) { add(place) }
        guard !input.places.isEmpty else {
            throw LeibrixError(.streamNotSupported, "table \"\(table.name)\" has no column that a stream can read", hint: "Add one.")
        }
        return input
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
