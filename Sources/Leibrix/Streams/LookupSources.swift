// Lookup tables out of PostgreSQL and of files, read by the engine that connectors' Parquet files are read by.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import Platform

enum LookupSources {
    private static let formats = ["parquet": "read_parquet", "csv": "read_csv", "json": "read_json"]

    /// POSTGRES, FILES, and files by their format's name. `extensions` is the folder of DuckDB's.
    static func add(to registry: ConnectorRegistry, extensions: String?) {
        for kind in ["postgres", "postgresql"] {
            registry.addLookup(kind, options: PostgresLookup.options) { (spec, _, options) throws(LeibrixError) in
                if let format = spec.format { throw refusal("a table of PostgreSQL has no format", "Leave FORMAT \(format) out.") }
                return try PostgresLookup(spec, &options, extensions)
            }
        }
        for kind in ["files", "file"] + formats.keys {
            registry.addLookup(kind, options: ["path"], isWhole: true) { (spec, context, options) throws(LeibrixError) in
                guard let path = try options.text("path"), !path.isEmpty else { throw refusal("a lookup table of files needs a path", "Say path = '/folder/name.parquet'.") }
                let ending = path.split(separator: ".").last.map { $0.lowercased() } ?? ""
                let format = spec.format?.lowercased() ?? (formats[kind] != nil ? kind : ["jsonl", "ndjson"].contains(ending) ? "json" : ending)
                guard let function = formats[format] else { throw refusal("a lookup table reads no format \"\(format)\"", "FORMAT PARQUET, CSV or JSON.") }
                return FileLookup(spec.columns, "\(function)(\(Value.string(path).duckDBLiteral))", path, context.checkPlace)
            }
        }
    }

    static func refusal(_ message: String, _ hint: String) -> LeibrixError { LeibrixError(.streamConnector, message, hint: hint) }

    static func list(_ columns: [DataType.Field]) -> String {
        columns.map { "CAST(t.\(sqlIdentifier($0.name)) AS \($0.type.base)) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
    }

    /// What a source says is wrong, without the statement that we wrote.
    static func told(_ error: LeibrixError, _ what: String) -> LeibrixError {
        let isMissing = [.undefinedColumn, .undefinedRelation, .typeMismatch, .invalidValue].contains(error.code)
        return LeibrixError(
            isMissing ? .streamSchema : .streamSourceFailed, "\(what) cannot be read: \(error.message)", detail: error.detail,
            hint: isMissing ? "Compare the columns with those that are there." : "Look whether it is there and may be read.")
    }
}

/// Connections that take turns.
final class ConnectionPool: Sendable {
    private let idle = Lock<[Connection]>([])

    func run<T>(_ body: (Connection) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let free = idle.withLock { $0.popLast() }
        let connection: Connection
        if let free { connection = free } else { connection = try ParquetFiles.shared.connect() }
        let result = try body(connection)
        idle.withLock { $0.append(connection) }
        return result
    }
}

final class FileLookup: LookupConnector {
    private let columns: [DataType.Field]
    private let relation: String
    private let path: String
    private let checkPlace: PlaceCheck?
    private let pool = ConnectionPool()

    init(_ columns: [DataType.Field], _ relation: String, _ path: String, _ checkPlace: PlaceCheck?) {
        (self.columns, self.relation, self.path, self.checkPlace) = (columns, relation, path, checkPlace)
    }

    /// A pattern may meet links that lead elsewhere.
    private func checkFiles(_ connection: Connection) throws(LeibrixError) {
        guard let checkPlace, case .file = Place(path) else { return }
        for row in try connection.rows("SELECT file FROM glob(\(Value.string(path).duckDBLiteral))") {
            if case .string(let file)? = row.first { try checkPlace(.file(file)) }
        }
    }

    func rows(columns wanted: [Int], keys: [[Value]]?) throws(LeibrixError) -> [[Value]] {
        var sql = "SELECT * FROM (SELECT \(LookupSources.list(columns)) FROM \(relation) t) t"
        if let keys {
            let names = wanted.map { "t.\(sqlIdentifier(columns[$0].name))" }
            let rows = keys.map { "(\($0.map(\.duckDBLiteral).joined(separator: ", ")))" }
            sql += keys.isEmpty ? " WHERE false" : " WHERE (\(names.joined(separator: ", "))) IN (\(rows.joined(separator: ", ")))"
        }
        do throws(LeibrixError) {
            return try pool.run { (connection) throws(LeibrixError) in
                try checkFiles(connection)
                return try connection.rows(sql)
            }
        } catch { throw error.code == .permissionDenied ? error : LookupSources.told(error, relation) }
    }
}

/// A table of a PostgreSQL server. Keys are asked by a query that the server runs, so that its indexes serve it.
final class PostgresLookup: LookupConnector {
    static let options = ["host", "port", "user", "username", "password", "database", "dbname", "sslmode", "uri", "connection", "schema", "table"]

    private let columns: [DataType.Field]
    private let connectionText: String
    private let table: String
    private let attached: String
    private let extensions: String?
    private let pool = ConnectionPool()
    private let isAttached = Lock(false)

    init(_ spec: ConnectorSpec, _ options: inout OptionReader, _ extensions: String?) throws(LeibrixError) {
        columns = spec.columns
        self.extensions = extensions
        attached = "lookup_" + String(Random.integer(UInt64.self), radix: 16)
        var parts = (try options.text("table") ?? spec.name).split(separator: ".", maxSplits: 1).map(String.init)
        if let schema = try options.text("schema") { parts = [schema, parts[parts.count - 1]] }
        table = (parts.count == 1 ? ["public"] + parts : parts).map(sqlIdentifier).joined(separator: ".")
        var words: [String] = []
        for (names, word) in [
            (["host"], "host"), (["port"], "port"), (["user", "username"], "user"), (["password"], "password"), (["database", "dbname"], "dbname"), (["sslmode"], "sslmode"),
        ] {
            for name in names { if let text = try options.text(name) { words.append("\(word)=\(Self.quoted(text))") } }
        }
        let uri = try options.text("uri")
        let connection = try options.text("connection")
        guard let whole = uri ?? connection else {
            guard !words.isEmpty else { throw LookupSources.refusal("a lookup table of PostgreSQL needs its server", "Say host = '…', database = '…', user = '…', or uri = 'postgres://…'.") }
            connectionText = words.joined(separator: " ")
            return
        }
        guard words.isEmpty, uri == nil || connection == nil else { throw LookupSources.refusal("the server is named twice", "Give uri, or host, port, user and the like.") }
        connectionText = whole
    }

    deinit {
        if isAttached.withLock({ $0 }) { try? pool.run { [attached] (connection) throws(LeibrixError) in try connection.execute("DETACH \(attached)") } }
    }

    /// libpq reads single quotes and a backslash before one.
    private static func quoted(_ text: String) -> String { text.enclosedWithBackslashes(in: "'") }

    private func attach(_ connection: Connection) throws(LeibrixError) {
        let result = isAttached.withLock { isAttached -> Result<Void, LeibrixError> in
            if isAttached { return .success(()) }
            do throws(LeibrixError) {
                try connection.loadExtension(try ExtensionFolder.require(extensions) + "/postgres_scanner.duckdb_extension")
                try connection.execute("ATTACH \(Value.string(connectionText).duckDBLiteral) AS \(attached) (TYPE postgres, READ_ONLY)")
                isAttached = true
                return .success(())
            } catch { return .failure(error) }
        }
        try result.get()
    }

    private func detach(_ connection: Connection) {
        isAttached.withLock { isAttached in
            if isAttached { try? connection.execute("DETACH \(attached)") }
            isAttached = false
        }
    }

    func rows(columns wanted: [Int], keys: [[Value]]?) throws(LeibrixError) -> [[Value]] {
        var asked = "SELECT \(columns.map { sqlIdentifier($0.name) }.joined(separator: ", ")) FROM \(table)"
        if let keys {
            // Literals without a type take the column's.
            let names = wanted.map { sqlIdentifier(columns[$0].name) }.joined(separator: ", ")
            let rows = keys.map { key in "(" + key.map { ($0.plainText.map { Value.string($0).duckDBLiteral }) ?? "NULL" }.joined(separator: ", ") + ")" }
            asked += keys.isEmpty ? " WHERE false" : " WHERE (\(names)) IN (\(rows.joined(separator: ", ")))"
        }
        let sql = "SELECT \(LookupSources.list(columns)) FROM postgres_query('\(attached)', \(Value.string(asked).duckDBLiteral)) t"
        do throws(LeibrixError) {
            return try pool.run { (connection) throws(LeibrixError) in
                try attach(connection)
                do throws(LeibrixError) { return try connection.rows(sql) } catch {
                    // The server may have started anew since: once more, on another connection to it.
                    detach(connection)
                    try attach(connection)
                    return try connection.rows(sql)
                }
            }
        } catch { throw LookupSources.told(error, "table \(table) of PostgreSQL") }
    }
}
