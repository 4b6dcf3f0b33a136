internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import Platform
internal import ServerConfiguration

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

    /// `usesServerIdentity`: whether libpq may sign in with the server's PGPASSWORD, password file and certificate.
    init(_ spec: ConnectorSpec, _ options: inout OptionReader, _ extensions: String?, usesServerIdentity: Bool)
        throws(LeibrixError)
    {
        columns = spec.columns
        self.extensions = extensions
        attached = "lookup_" + String(Random.integer(UInt64.self), radix: 16)
        var parts = (try options.text("table") ?? spec.name).split(separator: ".", maxSplits: 1).map(String.init)
        if let schema = try options.text("schema") { parts = [schema, parts[parts.count - 1]] }
        table = (parts.count == 1 ? ["public"] + parts : parts).map(sqlIdentifier).joined(separator: ".")
        var words: [String] = []
        for (names, word) in [
            (["host"], "host"), (["port"], "port"), (["user", "username"], "user"), (["password"], "password"), (["database", "dbname"], "dbname"),
            (["sslmode"], "sslmode"),
        ] {
            for name in names { if let text = try options.text(name) { words.append("\(word)=\(Self.quoted(text))") } }
        }
        let uri = try options.text("uri")
        let connection = try options.text("connection")
        guard let whole = uri ?? connection else {
            guard !words.isEmpty else {
                throw LookupSources.refusal("a lookup table of PostgreSQL needs its server", "Say host = '…', database = '…', user = '…', or uri = 'postgres://…'.")
            }
            connectionText = Self.completed(words.joined(separator: " "), usesServerIdentity)
            return
        }
        guard words.isEmpty, uri == nil || connection == nil else {
            throw LookupSources.refusal("the server is named twice", "Give uri, or host, port, user and the like.")
        }
        connectionText = Self.completed(whole, usesServerIdentity)
    }

    deinit {
        if isAttached.withLock({ $0 }) { try? pool.run { [attached] (connection) throws(LeibrixError) in try connection.execute("DETACH \(attached)") } }
    }

    /// With timeouts for a server that is gone. libpq takes nothing from the environment for a parameter that is given.
    private static func completed(_ text: String, _ usesServerIdentity: Bool) -> String {
        guard var parameters = PostgresParameters(text) else { return text }
        var defaults = ["connect_timeout": "10", "keepalives_idle": "10", "tcp_user_timeout": "30000"]
        if !usesServerIdentity {
            defaults["password"] = ""
            for name in ["passfile", "sslcert", "sslkey"] {
                defaults[name] = "/nonexistent"
                if parameters.values[name] == "" { parameters.values[name] = nil }
            }
        }
        parameters.values.merge(defaults) { given, _ in given }
        return parameters.text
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
        // No text of PostgreSQL has a byte 0.
        let written = keys?.map { "(" + $0.map(Self.literal).joined(separator: ", ") + ")" }.filter { !$0.utf8.contains(0) }
        do throws(LeibrixError) {
            return try pool.run { (connection) throws(LeibrixError) in
                try attach(connection)
                do throws(LeibrixError) { return try rows(wanted, written?[...], connection) } catch {
                    // The server may have started anew since: once more, on another connection to it.
                    detach(connection)
                    try attach(connection)
                    return try rows(wanted, written?[...], connection)
                }
            }
        } catch { throw LookupSources.told(error, "table \(table) of PostgreSQL") }
    }

    func keys(columns wanted: [Int], limit: Int) throws(LeibrixError) -> [[Value]] {
        try pool.run { (connection) throws(LeibrixError) in
            try attach(connection)
            return try connection.rows(select(wanted.map { columns[$0] }, " LIMIT \(limit)"))
        }
    }

    /// A key that the server's column cannot hold has no row, and must not cost the other keys theirs: the server refuses the whole question for it,
    /// so the keys are asked for in halves until it stands alone.
    private func rows(_ wanted: [Int], _ keys: ArraySlice<String>?, _ connection: Connection) throws(LeibrixError) -> [[Value]] {
        do throws(LeibrixError) { return try connection.rows(query(wanted, keys)) } catch {
            guard let keys, !keys.isEmpty, Self.isUnread(error) else { throw error }
            if keys.count > 1 { return try rows(wanted, keys.prefix(keys.count / 2), connection) + rows(wanted, keys.dropFirst(keys.count / 2), connection) }
            // The key is at fault if the question is answered without it, and then fails with it once more.
            _ = try connection.rows(query(wanted, ["(" + wanted.map { _ in "NULL" }.joined(separator: ", ") + ")"]))
            do throws(LeibrixError) { return try connection.rows(query(wanted, keys)) } catch {
                guard Self.isUnread(error) else { throw error }
                return []
            }
        }
    }

    /// Whether the server failed at the question's text, before it looked at any row.
    private static func isUnread(_ error: LeibrixError) -> Bool { error.shows(.queryRejected) }

    private func query(_ wanted: [Int], _ keys: ArraySlice<String>?) -> String {
        guard let keys else { return select(columns, "") }
        let names = wanted.map { sqlIdentifier(columns[$0].name) }.joined(separator: ", ")
        return select(columns, keys.isEmpty ? " WHERE false" : " WHERE (\(names)) IN (\(keys.joined(separator: ", ")))")
    }

    private func select(_ columns: [DataType.Field], _ clauses: String) -> String {
        let asked = "SELECT \(columns.map(Self.item).joined(separator: ", ")) FROM \(table)\(clauses)"
        return "SELECT \(LookupSources.list(columns)) FROM postgres_query('\(attached)', \(Value.string(asked).duckDBLiteral)) t"
    }

    /// As text where the scanner would change the value: it reads a numeric without a precision as a double, and gives every address a mask.
    private static func item(_ column: DataType.Field) -> String {
        let name = sqlIdentifier(column.name)
        switch column.type {
        case .json: return name
        case .decimal, .bigInt, .hugeInt, .alias(_, .varchar): return "CASE WHEN \(name) IS NOT NULL THEN concat(\(name)) END AS \(name)"
        default: return name
        }
    }

    /// Without a type, so that it takes the column's, and the same whatever the server makes of backslashes.
    private static func literal(_ value: Value) -> String {
        let text =
            switch value {
            case .blob, .date, .timestamp, .timestampTZ: value.shownText
            default: value.plainText
            }
        return text.map { "E" + quoted($0) } ?? "NULL"
    }
}
