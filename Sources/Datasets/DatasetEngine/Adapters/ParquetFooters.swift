// What Parquet footers say: rows, bounds of the time column, and the values of all columns. Footers are read once.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// The footers of some files, as a temporary table of the connection. The instance keeps what it has read: a file is another one when its mark is.
struct ParquetFooters {
    /// How a file is written.
    struct Form {
        var path: String
        /// Equal for files of the same columns and types.
        var schema: String
        var needsRewrite: Bool
        /// Lists or maps whose inner levels have other names than the format gives them today.
        var hasLegacyLists: Bool
    }

    private static let table = "temp.main.__lbx_footers"
    private static let wanted = "temp.main.__lbx_wanted"
    private static let known = "memory.main.__lbx_known_footers"
    private static let knownForms = "memory.main.__lbx_known_forms"
    private static let schemaEntry: String =
        "json_array(column_id, name, type, repetition_type, num_children, converted_type, logical_type, duckdb_type)::VARCHAR"

    private let connection: Connection
    /// By `bytewise` path.
    private(set) var forms: [String: Form] = [:]

    init(_ files: [SourceFile], _ connection: Connection) throws(LeibrixError) {
        self.connection = connection
        try connection.execute(
            """
            CREATE TABLE IF NOT EXISTS \(Self.known) (mark VARCHAR, file_name VARCHAR, column_id BIGINT, "column" VARCHAR, "rows" BIGINT, nulls BIGINT,
              low VARCHAR, high VARCHAR, is_cut BOOLEAN, size BIGINT, needs_rewrite BOOLEAN);
            CREATE TABLE IF NOT EXISTS \(Self.knownForms) (mark VARCHAR, "schema" VARCHAR, needs_rewrite BOOLEAN, has_legacy_lists BOOLEAN);
            CREATE OR REPLACE TEMPORARY TABLE __lbx_wanted AS SELECT \(SQLText.unnested(files.map(\.uri), "file_name")), \(SQLText.unnested(files.map(\.mark), "mark"))
            """)
        let missing = try connection.rows("SELECT file_name FROM \(Self.wanted) ANTI JOIN \(Self.knownForms) USING (mark)").compactMap { $0[0].text }
        if !missing.isEmpty { try read(missing) }
        try connection.execute("CREATE OR REPLACE TEMPORARY TABLE __lbx_footers AS SELECT k.* FROM \(Self.known) k SEMI JOIN \(Self.wanted) w USING (mark)")
        for row in try connection.rows("SELECT file_name, \"schema\", needs_rewrite, has_legacy_lists FROM \(Self.wanted) JOIN \(Self.knownForms) USING (mark)") {
            let path: String = row[0].text ?? ""
            forms[path.bytewise] = Form(
                path: path, schema: row[1].text ?? "", needsRewrite: row[2] == .boolean(true),
                hasLegacyLists: row[3] == .boolean(true))
        }
        if let count = try connection.rows("SELECT count(*) FROM \(Self.known)").first?.first?.int64, count > DatasetLimits.footerRowsMax {
            try connection.execute("DROP TABLE \(Self.known); DROP TABLE \(Self.knownForms)")
        }
    }

    /// The files, with copies in the place of those that DuckDB does not read as they are.
    func readable(_ paths: [String]) throws(LeibrixError) -> [String] {
        try paths.map { path throws(LeibrixError) in
            forms[path.bytewise]?.needsRewrite == true ? try ParquetRewrite.copy(path, connection) : path
        }
    }

    /// Of a file that has a map without values DuckDB does not even show the footer, nor say which file it is: halving finds it.
    private func read(_ paths: [String]) throws(LeibrixError) {
        do throws(LeibrixError) {
            try read(paths, original: nil)
        } catch  where error.shows(.mapWithoutValues) {
            guard paths.count > 1 else { return try read([ParquetRewrite.copy(paths[0], connection)], original: paths[0]) }
            try read(Array(paths[..<(paths.count / 2)]))
            try read(Array(paths[(paths.count / 2)...]))
        }
    }

    /// Nested columns go by a path with commas; the first column of a row group stands for its rows. `original`: of the one file, which is a copy.
    private func read(_ paths: [String], original: String?) throws(LeibrixError) {
        let joined = "m JOIN \(Self.wanted) w ON w.file_name = \(original.map(sqlString) ?? "m.file_name")"
        try connection.execute("CREATE OR REPLACE TEMPORARY TABLE __lbx_schemas AS FROM parquet_schema(\(SQLText.files(paths)))")
        try refuseWideDecimals()
        try connection.execute(
            """
            INSERT INTO \(Self.known)
            SELECT mark, w.file_name, column_id, path_in_schema, row_group_num_rows, stats_null_count, stats_min_value, stats_max_value,
              NOT coalesce(min_is_exact AND max_is_exact, strlen(stats_min_value) < 32 AND strlen(stats_max_value) < 32), total_uncompressed_size,
              \(ParquetRewrite.condition)
            FROM parquet_metadata(\(SQLText.files(paths))) \(joined) WHERE column_id = 0 OR NOT contains(path_in_schema, ', ') OR \(ParquetRewrite.condition);
            INSERT INTO \(Self.knownForms)
            SELECT mark, \(RowDigest.sum(of: Self.schemaEntry)),
              \(original != nil) OR mark IN (SELECT mark FROM \(Self.known) WHERE needs_rewrite),
              bool_or(column_id > 0 AND repetition_type = 'REPEATED' AND name NOT IN ('list', 'key_value'))
            FROM temp.main.__lbx_schemas \(joined) GROUP BY mark
            """)
    }

    /// DuckDB reads decimals of more than 38 digits as DOUBLE, and wrongly unless they lie in whole words.
    private func refuseWideDecimals() throws(LeibrixError) {
        let rows = try connection.rows(
            """
            SELECT file_name, name, "precision" FROM temp.main.__lbx_schemas
            WHERE converted_type = 'DECIMAL' AND "precision" > 38 AND (type <> 'FIXED_LEN_BYTE_ARRAY' OR type_length::INTEGER % 8 <> 0) LIMIT 1
            """)
        guard let found = rows.first else { return }
        throw LeibrixError(
            .notSupported, "column \"\(found[1].text ?? "")\" of \(found[0].text ?? "") is a decimal of \(found[2].int64 ?? 0) digits",
            hint: "38 digits are read. Write it with fewer, or as DOUBLE or text.")
    }

    /// The names of each file's columns, by path; none for a file that only a copy makes readable.
    func columnNames() -> [String: [String]] {
        var bySchema: [String: [String]] = [:]
        for form in forms.values where bySchema[form.schema] == nil {
            bySchema[form.schema] = columns(of: form.path).map(\.name)
        }
        return forms.compactMapValues { bySchema[$0.schema] }.filter { !$0.value.isEmpty }
    }

    private func columns(of path: String) -> [ColumnDefinition] {
        let relation = "read_parquet(\(SQLText.files([path])), hive_partitioning = false)"
        return (try? SourceAdapters.columns(of: relation, connection)) ?? []
    }

    /// Throws where a column is floating-point because of one file, and another has integers that this would round.
    func refuseRounding(to columns: [ColumnDefinition]) throws(LeibrixError) {
        let floats = columns.filter { $0.type == .double || $0.type == .real }
        let types = Dictionary(floats.map { ($0.foldedName, $0.type) }) { first, _ in first }
        guard !types.isEmpty else { return }
        let integers: [DataType] = [.integer, .unsignedInteger, .bigInt, .unsignedBigInt]
        for paths in Dictionary(grouping: forms.values.map(\.path).sorted(), by: { forms[$0.bytewise]?.schema }).values
        {
            for column in self.columns(of: paths[0]) where integers.contains(column.type) {
                guard let type = types[column.foldedName] else { continue }
                let (cell, exact) = (sqlIdentifier(column.name), 1 << (type == .double ? 53 : 24))
                let rows = try connection.rows(
                    """
                    SELECT __lbx_file, \(cell)::VARCHAR
                    FROM read_parquet(\(SQLText.files(try readable(paths))), filename = '__lbx_file', hive_partitioning = false)
                    WHERE \(cell) NOT BETWEEN -\(exact) AND \(exact) AND \(cell)::\(type)::HUGEINT <> \(cell) LIMIT 1
                    """)
                guard let found = rows.first?.map({ $0.text ?? "" }) else { continue }
                throw LeibrixError(
                    .incompatibleSchema,
                    "\(found[0]): \(found[1]) in column \(cell) would lose digits as \(type), "
                        + "its type in another file", hint: "Write the column with one type in all files.")
            }
        }
    }

    /// Rows, and time bounds, of each file. With `readsFolders`, a folder's name may tell the time.
    func fill(_ files: inout [SourceFile], timeColumn: String?, readsFolders: Bool = true) throws(LeibrixError) {
        var rows: [String: Int64] = [:]
        for row in try connection.rows("SELECT file_name, sum(\"rows\")::BIGINT FROM \(Self.table) WHERE column_id = 0 GROUP BY 1") {
            if let name = row[0].text { rows[name.bytewise] = row[1].int64 }
        }
        let bounds = try timeColumn.map { column throws(LeibrixError) in try self.bounds(column) } ?? [:]
        for index in files.indices {
            files[index].rows = rows[files[index].uri.bytewise] ?? 0
            var found: Bounds? = bounds[files[index].uri.bytewise]
            if readsFolders, let timeColumn { found = Self.widened(found, byFolderOf: files[index].uri, timeColumn) }
            guard let found else { continue }
            files[index].timeBounds = found.bounds
            files[index].mayHaveNullTimes = found.nulls
            files[index].times = found.nulls ? nil : found.times
        }
    }

    func ranges(_ columns: [ColumnDefinition], rowsTotal: Int64) throws(LeibrixError) -> [String: SourceRange] {
        let statistics = "SELECT \"column\", \"rows\", nulls, low, high, is_cut, size FROM \(Self.table)"
        return try StatedRanges(statistics: statistics, rowsTotal: rowsTotal, absentIsNull: true).read(columns, connection)
    }

    /// Of these folded names of folders' columns, those that some file has too, and perhaps with other values.
    func contradicted(_ folders: Set<String>) throws(LeibrixError) -> Set<String> {
        guard !folders.isEmpty else { return [] }
        let rows: [[Value]] = try connection.rows(
            """
            SELECT DISTINCT "column" FROM \(Self.table)
            WHERE (low = high AND nulls = 0 AND contains(file_name, '/' || "column" || '=' || low || '/')) IS NOT TRUE
            """)
        return folders.intersection(rows.compactMap { $0[0].text.map(ColumnDefinition.folded) })
    }

    /// Of a column that is a folder's name (`day=2024-02-29`): with a day to both sides, whatever the value's time zone.
    static func partition(_ path: String, _ column: String) -> Bounds? {
        let prefix = ColumnDefinition.folded(column) + "="
        guard let folder = path.split(separator: "/").dropLast().last(where: { ColumnDefinition.folded(String($0)).hasPrefix(prefix) }),
            let instant = Instant.parse(String(folder.dropFirst(prefix.count)))
        else { return nil }
        return (TimeBounds(minMS: instant - 86_400_000, maxMS: instant + 86_400_000), nil, false)
    }

    /// A folder's value may replace a file's own column of that name, so the file's bounds must cover it too.
    private static func widened(_ own: Bounds?, byFolderOf path: String, _ column: String) -> Bounds? {
        guard let own else { return partition(path, column) }
        guard path.utf8.contains(UInt8(ascii: "=")),
            ParquetAdapter.partitions(path[...]).contains(ColumnDefinition.folded(column))
        else { return own }
        guard let named = partition(path, column)?.bounds else { return nil }
        let (low, high): (Int64, Int64) = (own.bounds.minMS, own.bounds.maxMS)
        let value: Int64 = (named.minMS + named.maxMS) / 2
        if low < value, value < high { return own }
        return (TimeBounds(minMS: min(low, value - 1), maxMS: max(high, value + 1)), nil, own.nulls)
    }

    typealias Bounds = (bounds: TimeBounds, times: ClosedRange<Int64>?, nulls: Bool)

    /// A file whose row groups do not all have statistics has none, which is to say all time.
    private func bounds(_ column: String) throws(LeibrixError) -> [String: Bounds] {
        let sql = """
            SELECT file_name, min(epoch_ms(TRY_CAST(low AS TIMESTAMP))), max(epoch_ms(TRY_CAST(high AS TIMESTAMP))),
              count(*) = count(TRY_CAST(low AS TIMESTAMP)) AND count(*) = count(TRY_CAST(high AS TIMESTAMP)),
              coalesce(sum(coalesce(nulls, 1)), 1) > 0, epoch_us(min(TRY_CAST(low AS TIMESTAMP))), epoch_us(max(TRY_CAST(high AS TIMESTAMP)))
            FROM \(Self.table) WHERE "column" = \(sqlString(column)) GROUP BY file_name
            """
        var found: [String: Bounds] = [:]
        for row in try connection.rows(sql) {
            guard let name = row[0].text?.bytewise else { continue }
            guard let low = row[1].int64, let high = row[2].int64, row[3] == .boolean(true) else {
                found[name] = (TimeBounds(minMS: .min, maxMS: .max), nil, true)
                continue
            }
            var times: ClosedRange<Int64>?
            // Infinite times are in no epoch.
            if let first = row[5].int64, let last = row[6].int64, first <= last, max(first.magnitude, last.magnitude) < 1 << 62 { times = first...last }
            found[name] = (TimeBounds(minMS: low - 1, maxMS: high + 1), times, row[4] != .boolean(false))
        }
        return found
    }

    /// The sum of the footers' row counts.
    static func rows(_ paths: [String], _ connection: Connection) throws(LeibrixError) -> Int64 {
        guard !paths.isEmpty else { return 0 }
        let rows = try connection.rows("SELECT sum(num_rows) FROM parquet_file_metadata(\(SQLText.files(paths)))")
        return rows.first?.first?.int64 ?? 0
    }
}
