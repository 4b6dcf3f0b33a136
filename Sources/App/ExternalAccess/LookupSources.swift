// Lookup tables out of PostgreSQL and of files, read by the engine that connectors' Parquet files are read by.
internal import Base
internal import Catalog
package import Columnar
internal import Confinement
package import Connectors
internal import DuckDBKit
internal import Platform

package enum LookupSources {
    private static let formats = ["parquet": "read_parquet", "csv": "read_csv", "json": "read_json"]

    /// POSTGRES, FILES, and files by their format's name. `extensions` is the folder of DuckDB's.
    package static func add(to registry: ConnectorRegistry, extensions: String?) {
        for kind in ["postgres", "postgresql"] {
            registry.addLookup(kind, options: PostgresLookup.options + ["timeout"]) {
                (spec, context, options) throws(LeibrixError) in
                if let format = spec.format { throw refusal("a table of PostgreSQL has no format", "Leave FORMAT \(format) out.") }
                return try TimedLookup(&options) { (options) throws(LeibrixError) in
                    try PostgresLookup(spec, &options, extensions, usesServerIdentity: context.addressPolicy() == nil)
                }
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

    package static func list(_ columns: [DataType.Field]) -> String {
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

    /// A pattern may meet links that lead elsewhere, and so may a folder, which is read with all that is below it.
    private func checkFiles(_ connection: Connection) throws(LeibrixError) {
        guard let checkPlace, case .file(let local) = Place(path) else { return }
        let pattern = Files.status(local)?.isDirectory == true ? local + "/**/*" : path
        for row in try connection.rows("SELECT file FROM glob(\(Value.string(pattern).duckDBLiteral))") {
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
        return try run(sql)
    }

    func keys(columns wanted: [Int], limit: Int) throws(LeibrixError) -> [[Value]] {
        try run("SELECT \(LookupSources.list(wanted.map { columns[$0] })) FROM \(relation) t LIMIT \(limit)")
    }

    private func run(_ sql: String) throws(LeibrixError) -> [[Value]] {
        do throws(LeibrixError) {
            return try pool.run { (connection) throws(LeibrixError) in
                try checkFiles(connection)
                return try connection.rows(sql)
            }
        } catch { throw error.code == .permissionDenied ? error : LookupSources.told(error, relation) }
    }
}
