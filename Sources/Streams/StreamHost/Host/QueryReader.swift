internal import Base
internal import Columnar
internal import DuckDBKit
internal import SQLPlanning
internal import Platform
internal import StreamEngine

/// Texts of queries into trees, by DuckDB's parser.
final class QueryReader: Sendable {
    private let connection: Lock<Connection>
    /// Has the dialect of what it read last.
    private let translating: Lock<Connection>

    init(_ database: Database) throws(LeibrixError) {
        connection = Lock(try database.connect())
        translating = Lock(try database.connect())
    }

    /// One query. Errors have positions in the text. Blocks.
    func read(_ text: String) throws(LeibrixError) -> Query { try parse(text).query }

    /// The query of a stream, view or sink, as a SELECT of the session that made it would mean it.
    func read(_ object: StreamObject) throws(LeibrixError) -> Query { try parse(object).query }

    func parse(_ object: StreamObject) throws(LeibrixError) -> (query: Query, serialized: String) {
        guard let meaning = object.meaning else { return try parse(object.query ?? "") }
        var (query, serialized) = try parse(meaning)
        if meaning.ignoresOrder { query.order = [] }
        guard let backing = object.backing else { return (query, serialized) }
        var trees = [serialized]
        query = try expanded(ViewOrder(query).query, backing, meaning, &trees)
        return (query, "[\(trees.joined(separator: ","))]")
    }

    /// With subqueries in the place of views. Their serializations are added to `trees`.
    private func expanded(
        _ query: Query, _ backing: ViewBacking, _ meaning: QueryMeaning, _ trees: inout [String]
    ) throws(LeibrixError) -> Query {
        try query.replacingTables { (name) throws(LeibrixError) in
            guard let sql = backing.views[ViewBacking.key(name.schema ?? "", name.name)] else { return nil }
            guard trees.count <= StreamHostLimits.expandedViewsMax else {
                throw LeibrixError(.streamNotSupported, "it reads more than \(StreamHostLimits.expandedViewsMax) views")
            }
            var inner = meaning
            inner.text = sql
            let view = try parse(inner)
            trees.append(view.serialized)
            return .subquery(try expanded(view.query, backing, meaning, &trees))
        }
    }

    func parse(_ meaning: QueryMeaning) throws(LeibrixError) -> (query: Query, serialized: String) {
        let tree = translating.withLock { connection in
            connection.setDialect(meaning.dialect, meaning.dayOrder)
            return meaning.isExact && meaning.gathersScales ? connection.exactTree(of: meaning.text) : connection.tree(of: meaning.text)
        }
        if let tree { return try decode(tree) }
        // The parser says what is wrong, and where.
        _ = try parse(meaning.text)
        throw LeibrixError(.streamNotSupported, "a stream's query is a SELECT", hint: "CREATE STREAM name AS SELECT … FROM source")
    }

    /// As `read`, with DuckDB's serialization of the tree.
    func parse(_ text: String) throws(LeibrixError) -> (query: Query, serialized: String) {
        let answer = connection.withLock { connection -> Result<[[Value]], LeibrixError> in
            do throws(LeibrixError) {
                return .success(try connection.rows("SELECT json_serialize_sql(CAST($1 AS VARCHAR))", [.string(text)]))
            } catch { return .failure(error) }
        }
        guard case .string(let serialized)? = try answer.get().first?.first else {
            throw LeibrixError(.internal, "a query was not serialized")
        }
        return try decode(serialized)
    }

    private func decode(_ serialized: String) throws(LeibrixError) -> (query: Query, serialized: String) {
        let queries = try Query.decode(serialized: serialized)
        guard queries.count == 1 else {
            throw LeibrixError(.syntax, "a stream has one query, not \(queries.count)", hint: "Leave the semicolon out.")
        }
        return (queries[0].withGroupedWindows, serialized)
    }

    /// The columns of a relation in the catalog; nil where there is none of that name. Blocks.
    func columns(of relation: String) -> [DataType.Field]? {
        connection.withLock { connection in
            guard let result = try? connection.query("SELECT * FROM \(relation) LIMIT 0") else { return nil }
            return result.columns.map { DataType.Field($0.name, $0.type) }
        }
    }
}
