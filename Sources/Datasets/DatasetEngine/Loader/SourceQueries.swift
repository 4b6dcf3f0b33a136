internal import Base
internal import Catalog
internal import DuckDBKit
internal import Platform

/// A loader's queries that read whole datasets from lakes. While the source's mark is the same, fallback uses one again
/// without reading manifests and footers or counting rows.
final class SourceQueries: Sendable {
    struct Key: Hashable {
        let catalog: CatalogSpec
        let record: DatasetRecord
        let mark: String
        /// The folder of the instance that has the query's extensions, and reads its notes.
        let notes: String
    }

    struct Query {
        let sql: String
        let columns: [ColumnDefinition]
        private let timeColumn: String
        private let fileTimes: [(path: String, micros: ClosedRange<Int64>)]
        /// The files that it needs of those which go with a request, by path.
        fileprivate var notes: [String: [UInt8]] = [:]
        fileprivate var bytes: Int { notes.values.reduce(sql.utf8.count) { $0 + $1.count } }

        init(_ plan: LoadPlan) throws(LeibrixError) {
            (sql, columns, timeColumn) = (try plan.wholeQuery(), plan.columns, plan.table.prunedColumn ?? "")
            let files = plan.table.prunedColumn == nil ? [] : plan.table.files
            fileTimes = files.compactMap { file in file.times.map { (file.uri, $0) } }
        }

        func restoreNotes() throws(LeibrixError) {
            for (path, bytes) in notes { try SourceFiles.write(bytes, to: path) }
        }

        /// Its text, for a connection that from now on skips the files which a statement's time range excludes.
        func pruned(on connection: Connection) -> String {
            for (path, micros) in fileTimes { connection.promise(micros, ofColumn: timeColumn, inFile: path) }
            return sql
        }
    }

    /// A query may list every file.
    private static let bytesMax = 64 << 20
    private static let countMax = 64
    private let known = Lock<[(key: Key, query: Query)]>([])

    subscript(key: Key) -> Query? { known.withLock { $0.last { $0.key == key }?.query } }

    func keep(_ query: Query, for key: Key) throws(LeibrixError) {
        var query = query
        if query.sql.contains(key.notes) {
            let paths = try Files.list(key.notes).map { "\(key.notes)/\($0.name)" }
            guard paths.reduce(0, { $0 + (Files.status($1)?.size ?? 0) }) < Self.bytesMax else { return }
            for path in paths { query.notes[path] = try Files.read(path) }
        }
        known.withLock { [query] known in
            known.removeAll { $0.key.record.spec.key == key.record.spec.key }
            known.append((key, query))
            while known.count > Self.countMax || known.reduce(0, { $0 + $1.query.bytes }) > Self.bytesMax {
                known.removeFirst()
            }
        }
    }
}
