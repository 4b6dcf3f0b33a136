// Parquet for connectors: read and written by an engine that has nothing else to do and sees no relation of anybody's.
package import Base
package import Columnar
package import Connectors
package import DuckDBKit
internal import Platform

package final class ParquetFiles: TableFileFormat {
    /// Of the whole process; the engine is made when a file is first opened.
    package static let shared = ParquetFiles()
    private let database = Lock<Database?>(nil)

    package func connect() throws(LeibrixError) -> Connection {
        let made = database.withLock { database -> Result<Database, LeibrixError> in
            if let database { return .success(database) }
            do throws(LeibrixError) {
                // One thread: rows come in the file's order.
                let made = try Database(DatabaseConfiguration(threads: 1, memoryLimit: 256 << 20))
                database = made
                return .success(made)
            } catch { return .failure(error) }
        }
        let connection = try made.get().connect()
        // As in JSON and CSV, a time without a zone is UTC's, wherever the machine stands.
        try connection.execute("SET TimeZone = 'UTC'")
        return connection
    }

    package func open(_ path: String, columns: [DataType.Field], skip: Int) throws(LeibrixError) -> any TableFileReader {
        let connection = try connect()
        let list = columns.map { "CAST(file.\(sqlIdentifier($0.name)) AS \($0.type == .json ? .json : $0.type.base)) AS \(sqlIdentifier($0.name))" }.joined(
            separator: ", ")
        // A pattern's characters in a file's name stand for themselves: the file is there under exactly this name.
        let names = "[\(sqlString(Self.escaped(path)))]"
        do throws(LeibrixError) {
            let result = try connection.query("SELECT \(list) FROM read_parquet(\(names)) file OFFSET \(skip)", streaming: true)
            return Reader(connection, result)
        } catch {
            if error.code == .undefinedColumn {
                throw LeibrixError(.streamSchema, "\(path) lacks a column of the source", detail: error.message, hint: "DESCRIBE the source, and compare.")
            }
            throw error
        }
    }

    private static func escaped(_ path: String) -> String {
        var result = ""
        for character in path { result += "*?[".contains(character) ? "[\(character)]" : String(character) }
        return result
    }

    package func write(_ path: String, columns: [DataType.Field], _ batches: [Batch]) throws(LeibrixError) {
        let connection = try connect()
        let name = "w" + String(Random.integer(UInt64.self), radix: 16)
        let relations = try RelationCatalog(attachingTo: connection, name: name)
        let rows = batches.flatMap { batch in (0..<batch.rowCount).map { batch.row($0) } }
        let relation = columns.map { RelationColumn($0.name, $0.type.base) }
        try relations.publish([.virtual(schema: "public", name: "rows", columns: relation, rows: { () throws(LeibrixError) in rows })])
        try connection.execute("COPY (SELECT * FROM \(name).public.rows) TO \(sqlString(path)) (FORMAT parquet)")
        let file = try File(path, .write)
        try file.sync()
    }

    private final class Reader: TableFileReader {
        private let connection: Connection
        private var result: QueryResult

        init(_ connection: Connection, _ result: consuming QueryResult) {
            self.connection = connection
            self.result = result
        }

        func next() throws(LeibrixError) -> Batch? { try result.next() }
    }
}
