// One catalog of a Trino cluster. Its protocol tells of no changes and keeps no snapshot, so a load is one query, repeated at intervals.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

struct TrinoAdapter: SourceAdapter {
    let catalog: CatalogSpec

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { false }

    private var client: TrinoClient { TrinoClient(catalog: catalog) }
    private func name(_ path: [String]) -> String { SQLText.names([catalog["catalog_name"] ?? ""] + path) }

    func setup(table: [String]) -> [String] { [] }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        try client.rows("SELECT table_schema, table_name FROM \(name(["information_schema", "tables"])) WHERE table_schema <> 'information_schema' ORDER BY 1, 2")
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        try SourceAdapters.refuseSnapshot(pinned, catalog)
        return .uncertain(location: name(table))
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        let described: [[String]]
        do throws(LeibrixError) { described = try client.rows("DESCRIBE \(poll.location)").filter { $0.count > 1 } } catch {
            let known = try tables(connection)
            throw known.contains(table) ? error : SourceAdapters.noTable(table, catalog, known)
        }
        let cells = described.map { Self.cell(sqlIdentifier($0[0]), $0[1]) }
        let empty = zip(described, cells).map { "NULL::\($1.type) AS \(sqlIdentifier($0[0]))" }
        let columns = try SourceAdapters.columns(of: "(SELECT \(empty.joined(separator: ", ")))", connection)
        let remote = RemoteTable(catalog, dialect: "trino", name: poll.location, cells: cells.map(\.sql), columns: columns, read: read)
        return SourceTable(snapshotID: poll.snapshotID, mark: poll.mark, relation: remote.relation, columns: columns, sharedMark: poll.mark, remote: remote)
    }

    /// What is asked of Trino for a column, and its type here.
    private static func cell(_ name: String, _ type: String) -> (sql: String, type: String) {
        let (base, inside) = (type.prefix { $0 != "(" }, type.drop { $0 != "(" }.dropFirst())
        let digits = Int(inside.prefix(while: \.isNumber)) ?? 0
        let same: Set<Substring> = ["boolean", "tinyint", "smallint", "integer", "bigint", "real", "double", "varchar", "date", "uuid"]
        let isZoned = type.hasSuffix("with time zone")
        switch base {
        case "decimal": return (name, "DECIMAL(\(digits), \(Int(inside.drop { $0 != "," }.filter(\.isNumber)) ?? 0))")
        case "json": return ("json_format(\(name))", "JSON")
        case "varbinary": return (name, "BLOB")
        case "char": return ("rtrim(CAST(\(name) AS VARCHAR), ' ')", "VARCHAR")
        case "timestamp" where digits <= 6: return (name, isZoned ? "TIMESTAMPTZ" : "TIMESTAMP")
        case "timestamp" where digits <= 9 && !isZoned: return (name, "TIMESTAMP_NS")
        case "time" where digits <= 6 && !isZoned: return (name, "TIME")
        case "array" where same.contains(inside.prefix(while: \.isLetter)): return (name, inside.prefix(while: \.isLetter) + "[]")
        case "array", "map", "row": return ("json_format(\(TrinoJSON.sql(name, type: type[...])))", "JSON")
        default: return same.contains(base) ? (name, String(base)) : ("CAST(\(name) AS VARCHAR)", "VARCHAR")
        }
    }

    /// Pages are kept as they come, and DuckDB reads their values.
    @Sendable private func read(_ sql: String, _ types: [String], _ folder: String) throws(LeibrixError) -> String {
        // A zone's name does not tell which of the two hours is meant when clocks go back.
        let asked = types.enumerated().map { $1 == "TIMESTAMP WITH TIME ZONE" ? "at_timezone(c\($0), 'UTC')" : "c\($0)" }
        let path = "\(folder)/\(Random.integer(UInt64.self)).json"
        let file = try LinuxDisk().openFile(path, .createNew)
        var (size, pageBytesMax) = (0, 1 << 20)
        try client.run("SELECT \(asked.joined(separator: ", ")) FROM (\(sql)) t") { (_, page) throws(LeibrixError) in
            guard size < DatasetLimits.fetchedBytesMax else {
                throw LeibrixError(.outOfReach, "catalog \"\(catalog.name)\" answers more than \(size >> 30) GB", hint: "EXPLAIN ROUTE shows what it is asked.")
            }
            try unsafe file.write(page.span.bytes, at: size)
            (size, pageBytesMax) = (size + page.count, max(pageBytesMax, page.count))
        }
        let cells = zip(1..., types).map { $1 == "BLOB" ? "from_base64(r[\($0)])" : "CAST(r[\($0)]\($1.hasSuffix("]") ? "::JSON" : "") AS \($1))" }
        let pages = "read_json(\(SQLText.files([path])), format = 'unstructured', columns = {data: 'VARCHAR[][]'}, maximum_object_size = \(pageBytesMax))"
        return "SELECT \(cells.joined(separator: ", ")) FROM (SELECT unnest(data) AS r FROM \(pages))"
    }
}
