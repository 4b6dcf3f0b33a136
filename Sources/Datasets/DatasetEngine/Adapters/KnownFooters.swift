internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

/// The Parquet footers that one DuckDB instance has read. A file is another one when its mark is.
///
/// The statistics of row groups may be millions, so they stay in a table of the instance, which can spill. Here is the
/// id of each file's rows in that table, and what is needed of every file at every refresh.
final class KnownFooters: Sendable {
    /// How a file is written.
    struct Form {
        var id: Int64
        var path: String
        /// Equal for files of the same columns and types.
        var schema: String
        var needsRewrite: Bool
        /// Lists or maps whose inner levels have other names than the format gives them today.
        var hasLegacyLists: Bool
        var rows: Int64 = 0
    }

    private struct State {
        /// By `bytewise` mark. Each counts with its rows in the table, and one more.
        var forms = ReadCache<Form>()
        var nextID: Int64 = 0
    }

    static let table: String = "memory.main.__lbx_known_footers"
    private static let schemaEntry: String =
        "json_array(column_id, name, type, repetition_type, num_children, converted_type, logical_type, duckdb_type)"
        + "::VARCHAR"

    private let state: Lock<State> = Lock(State())

    /// One for each file. Only those that are not known are opened. Ids of earlier calls may become invalid.
    func forms(of files: [SourceFile], _ connection: Connection) throws(LeibrixError) -> [Form?] {
        if state.withLock({ $0.nextID == 0 }) {
            try connection.execute(
                """
                CREATE OR REPLACE TABLE \(Self.table) (id BIGINT, file_name VARCHAR, column_id BIGINT, "column" VARCHAR,
                  "rows" BIGINT, nulls BIGINT, low VARCHAR, high VARCHAR, is_cut BOOLEAN, size BIGINT,
                  needs_rewrite BOOLEAN)
                """)
        }
        let keys: [String] = files.map(\.mark.bytewise)
        let missing: [Int] = state.withLock { $0.forms.beginUse(of: keys) }
        if !missing.isEmpty { try read(SourceFiles.ordered(missing.map { files[$0] }), connection) }
        if case let evicted = state.withLock({ $0.forms.endUse() }), !evicted.isEmpty {
            let ids: String = SQLText.unnested(evicted.map { .integer($0.id) }, "BIGINT", "id")
            try connection.execute("DELETE FROM \(Self.table) WHERE id IN (SELECT \(ids))")
        }
        return state.withLock { state in keys.map { state.forms[$0] } }
    }

    /// Of a file that has a map without values DuckDB does not even show the footer, nor say which file it is: halving
    /// finds it.
    private func read(_ files: [SourceFile], _ connection: Connection) throws(LeibrixError) {
        do throws(LeibrixError) {
            try read(files, copy: nil, connection)
        } catch  where error.shows(.mapWithoutValues) {
            guard files.count > 1 else {
                return try read(files, copy: ParquetRewrite.copy(files[0].uri, connection), connection)
            }
            try read(Array(files[..<(files.count / 2)]), connection)
            try read(Array(files[(files.count / 2)...]), connection)
        }
    }

    /// A `copy` is read in the place of the one file.
    private func read(_ files: [SourceFile], copy: String?, _ connection: Connection) throws(LeibrixError) {
        let paths: [String] = copy.map { [$0] } ?? files.map(\.uri)
        let firstID: Int64 = state.withLock { state in
            defer { state.nextID += Int64(files.count) }
            return state.nextID
        }
        let schemas: [String: (digest: String, hasLegacyLists: Bool)] = try Self.schemas(paths, connection)
        var forms: [Form?] = paths.enumerated().map { place, path in
            schemas[path.bytewise].map {
                Form(
                    id: firstID + Int64(place), path: files[place].uri, schema: $0.digest, needsRewrite: copy != nil,
                    hasLegacyLists: $0.hasLegacyLists)
            }
        }
        let ids: String = "unnest(range(\(firstID), \(firstID + Int64(files.count)))) AS id"
        // Nested columns go by a path with commas; the first column of a row group stands for its rows.
        try connection.execute(
            """
            INSERT INTO \(Self.table)
            SELECT w.id, w.file_name, column_id, path_in_schema, row_group_num_rows, stats_null_count, stats_min_value,
              stats_max_value, NOT coalesce(
                min_is_exact AND max_is_exact, strlen(stats_min_value) < 32 AND strlen(stats_max_value) < 32),
              total_uncompressed_size, \(ParquetRewrite.condition)
            FROM parquet_metadata(\(SQLText.files(paths))) m
            JOIN (SELECT \(ids), \(SQLText.unnested(files.map(\.uri), "file_name"))) w
              ON \(copy == nil ? "w.file_name = m.file_name" : "true")
            WHERE column_id = 0 OR NOT contains(path_in_schema, ', ') OR \(ParquetRewrite.condition)
            """)
        let sums: [[Value]] = try connection.rows(
            """
            SELECT id, sum(CASE WHEN column_id = 0 THEN "rows" END)::BIGINT, bool_or(needs_rewrite), count(*)
            FROM \(Self.table) WHERE id >= \(firstID) GROUP BY id
            """)
        var counts: [Int64] = files.map { _ in 1 }
        for row in sums {
            guard let place = row[0].int64.map({ Int($0 - firstID) }) else { continue }
            forms[place]?.rows = row[1].int64 ?? 0
            counts[place] += row[3].int64 ?? 0
            if row[2] == .boolean(true) { forms[place]?.needsRewrite = true }
        }
        state.withLock { state in
            for case (let place, let form?) in forms.enumerated() {
                state.forms.insert(form, rows: counts[place], for: files[place].mark.bytewise)
            }
        }
    }

    /// By `bytewise` path. Throws for decimals of more than 38 digits, which DuckDB reads as DOUBLE, and wrongly unless
    /// they lie in whole words.
    private static func schemas(_ paths: [String], _ connection: Connection) throws(LeibrixError)
        -> [String: (digest: String, hasLegacyLists: Bool)]
    {
        let rows: [[Value]] = try connection.rows(
            """
            SELECT file_name, \(RowDigest.sum(of: schemaEntry)),
              bool_or(column_id > 0 AND repetition_type = 'REPEATED' AND name NOT IN ('list', 'key_value')),
              arg_min(name, too_wide), arg_min("precision", too_wide)
            FROM (
              SELECT *, CASE WHEN converted_type = 'DECIMAL' AND "precision" > 38
                AND (type <> 'FIXED_LEN_BYTE_ARRAY' OR type_length::INTEGER % 8 <> 0) THEN column_id END AS too_wide
              FROM parquet_schema(\(SQLText.files(paths))))
            GROUP BY file_name
            """)
        var schemas: [String: (digest: String, hasLegacyLists: Bool)] = [:]
        for row in rows {
            let path: String = row[0].text ?? ""
            if let column = row[3].text {
                throw LeibrixError(
                    .notSupported, "column \"\(column)\" of \(path) is a decimal of \(row[4].int64 ?? 0) digits",
                    hint: "38 digits are read. Write it with fewer, or as DOUBLE or text.")
            }
            schemas[path.bytewise] = (row[1].text ?? "", row[2] == .boolean(true))
        }
        return schemas
    }
}
