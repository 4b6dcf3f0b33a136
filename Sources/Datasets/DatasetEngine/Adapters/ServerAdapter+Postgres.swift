// How PostgreSQL's tables are marked, and what becomes of their types.
//
// The scanner reads most types as they are. It does not for these:
//   numeric that no DECIMAL matches   DOUBLE where that keeps every digit, else numeric(38, the largest scale)
//   domains                           the type below them, where the scanner reads text
//   inet                              without the /32 that only a cast to text adds
// Values that it would change are refused: see PostgresValueCheck.
// A dataset in PostgreSQL's dialect keeps more: see PostgresColumn+Dialect.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// A column as pg_attribute has it, behind its domains and arrays.
struct PostgresColumn {
    let name: String
    let type: String
    let isArray: Bool
    let isDomain: Bool
    let modifier: Int32
    /// By the catalog's user.
    var isReadable: Bool = true
    /// pg_attribute's attrelid and attnum.
    var origin: (table: String, number: String) = ("", "")
    var element = Element()
    /// Whether its dataset has the option `keep_types`.
    var keepsTypes: Bool = false
    /// pg_attribute's attcollation; nil for a type without one.
    var collation: String?

    /// Of a numeric: the same type as in a mirror.
    private var numericType: DataType { ImportedTypes.stored(oid: element.oid, modifier: Int(modifier)) }

    /// numeric without a precision, of more than 38 digits, or with a scale that is negative or beyond its precision.
    var isLoose: Bool { type == "numeric" && numericType == .numeric }

    /// What DuckDB has for the type below a domain; nil where text is right.
    var base: DataType? {
        let type: DataType? =
            switch type {
            case "smallint": .smallInt
            case "integer": .integer
            case "bigint": .bigInt
            case "real": .real
            case "double precision": .double
            case "boolean": .boolean
            case "date": .date
            case "timestamp without time zone": .timestamp
            case "timestamp with time zone": .timestampTZ
            case "uuid": .uuid
            case "numeric": isLoose ? .double : numericType
            default: nil
            }
        return isArray ? type.map { .list($0) } : type
    }

    /// The type that a domain's text is cast to. A dataset keeps the type that it has.
    func unwrappedType(served: DataType?) -> DataType? { isDomain && (served == nil || served == base) ? base : nil }

    /// The type that its values must fit. A domain comes as text or as its base type, depending on the other columns.
    func checkedType(_ scanned: DataType) -> DataType {
        isDomain ? base ?? ImportedTypes.stored(oid: element.oid, arrays: isArray ? 1 : 0) : readType(scanned)
    }

    /// Whether the server must make the DOUBLE of a loose numeric. A query gives the scanner a domain's base type.
    func isMisread(as scanned: DataType, served: DataType?, isLong: Bool) -> Bool {
        guard isDomain else { return isLong || readType(scanned) != scanned }
        return isLoose && unwrappedType(served: served) != nil && (isLong || modifier >= 0)
    }

    var itemAsDouble: String { "\(sqlIdentifier(name))::float8\(isArray ? "[]" : "") AS \(sqlIdentifier(name))" }

    /// The server's select item for a `"char"`. The scanner takes its byte for UTF-8, also the zero of an empty one.
    var byteAsText: String? {
        guard type == "\"char\"", !(isDomain && isArray) else { return nil }
        return "\(sqlIdentifier(name))::text\(isArray ? "[]" : "") AS \(sqlIdentifier(name))"
    }

    /// The scanner takes any precision and scale for a DECIMAL's, also those that none can have.
    func readType(_ scanned: DataType) -> DataType {
        if isLoose, case .decimal = scanned.listDimensions.element { scanned.withElements(.double) } else { scanned }
    }
}

/// What one scan at the server says of a loose numeric column's values.
private struct NumberFacts {
    /// NaN, infinite, or larger than 38 digits hold.
    var isUnfit = false
    /// DOUBLE would change some.
    var losesDigits = false
    /// The scanner's own conversion to DOUBLE might round some wrongly.
    var isLong: Bool = false
    var scale: Int64 = 0
    var digits: Int64 = 0
}

extension ServerAdapter {
    /// Files, sizes, columns, enum labels and counters of each table and all its partitions and children, by its place. A view, a replica, or a server that does not count has
    /// none that tell: then the position of the write-ahead log, which moves with any change. What is unlogged or lies on another server has nothing at all.
    func postgresPolls(_ tables: [(schema: String, name: String)], _ connection: Connection) throws(LeibrixError) -> [Int64: SourcePoll] {
        let asked = tables.enumerated().map { "(\($0), \(sqlString($1.schema))::name, \(sqlString($1.name))::name)" }
        let rows = try remote(
            """
            WITH RECURSIVE t(place, oid, kind) AS (
              SELECT a.place, c.oid, c.relkind FROM (VALUES \(asked.joined(separator: ", "))) a(place, space, name)
              JOIN pg_namespace n ON n.nspname = a.space JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = a.name AND c.relkind IN ('r', 'p', 'm', 'v', 'f')
              UNION SELECT t.place, c.oid, c.relkind FROM t JOIN pg_inherits i ON i.inhparent = t.oid JOIN pg_class c ON c.oid = i.inhrelid),
            m AS (
              SELECT place, string_agg(concat_ws('/', pg_relation_filenode(t.oid), pg_relation_size(t.oid), s.n_tup_ins, s.n_tup_upd, s.n_tup_del,
                  (SELECT sum(xmin::text::bigint) FROM pg_attribute WHERE attrelid = t.oid),
                  (SELECT sum(e.xmin::text::bigint) FROM pg_attribute a JOIN pg_type y ON y.oid = a.atttypid
                    JOIN pg_enum e ON e.enumtypid = coalesce(nullif(y.typelem, 0), nullif(y.typbasetype, 0), y.oid)
                    WHERE a.attrelid = t.oid AND a.atttypid >= 16384)), ',' ORDER BY t.oid) AS mark,
                string_agg(concat_ws('/', t.oid, pg_relation_filenode(t.oid),
                  (SELECT string_agg(attnum || quote_ident(attname), ' ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = t.oid AND attnum > 0),
                  CASE WHEN row_security_active(t.oid)
                    THEN (SELECT coalesce(sum(xmin::text::bigint), 0) FROM pg_policy WHERE polrelid = t.oid) END,
                  (SELECT min(xmin::text) FROM pg_rewrite WHERE ev_class = t.oid)), ',' ORDER BY t.oid) AS storage,
                bool_or(kind = 'v') OR NOT current_setting('track_counts')::boolean AS is_uncounted, bool_or(kind = 'f') AS is_far
              FROM t LEFT JOIN pg_stat_all_tables s ON s.relid = t.oid GROUP BY place)
            SELECT place::bigint AS place, mark::text AS mark, (is_uncounted OR is_far OR pg_is_in_recovery())::boolean AS is_blind,
              CASE WHEN is_far OR is_uncounted AND EXISTS (SELECT 1 FROM pg_class WHERE relkind = 'f' OR relpersistence = 'u') THEN clock_timestamp()::text
                WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()::text WHEN is_uncounted THEN pg_current_wal_lsn()::text
                  || coalesce((SELECT ' rows ' || pg_stat_get_db_tuples_inserted(oid) + pg_stat_get_db_tuples_updated(oid)
                      + pg_stat_get_db_tuples_deleted(oid) || ';'
                    FROM pg_database WHERE datname = current_database() AND current_setting('track_counts')::boolean), '')
                END AS log,
              storage::text AS storage,
              (SELECT extract(epoch FROM greatest(stats_reset, (SELECT stats_reset FROM pg_stat_database WHERE datname = current_database())))::text
                FROM pg_stat_bgwriter) AS reset
            FROM m
            """, connection)
        var polls: [Int64: SourcePoll] = [:]
        for row in rows {
            let isBlind = row[2] == .boolean(true)
            // After a crash or a reset the counters begin again, and may reach their old values.
            let changes: String =
                (row[1].text ?? "") + (isBlind ? "/\(row[3].text ?? "")" : " reset \(row[5].text ?? "");")
            polls[row[0].int64 ?? 0] = SourcePoll(
                mark: Self.mark(storage: row[4].text ?? "", changes: changes), isCertain: !isBlind)
        }
        return polls
    }

    /// A view's mark has the position of the log, which all databases move, and the count of its own database's changed
    /// rows. This leaves the one that matters to a dataset.
    static func decisivePart(of mark: String, for spec: DatasetSpec) -> String {
        guard mark.contains(" rows ") else { return mark }
        return mark.replacing(#/([0-9A-F]+/[0-9A-F]+) rows (\d+);/#) { spec.dependsOnRowsOnly ? $0.2 : $0.1 }
    }

    /// The mark as the release that stored `earlier` would have made it. Those before 0.8 left out the last reset.
    static func mark(_ mark: String, spelledLike earlier: String?) -> String {
        guard mark.contains(" reset "), earlier?.contains(" reset ") == false else { return mark }
        return mark.replacing(#/[ ]reset [\d.]*;/#, with: "")
    }

    func describePostgres(
        _ table: inout SourceTable, _ schema: String, _ name: String, _ use: SourceUse, _ connection: Connection
    ) throws(LeibrixError) {
        table.fileNotes = try checkRowSecurity(schema, name, use, connection)
        let described: [PostgresColumn] = try postgresColumns(schema, name, use, connection)
        let columns: [PostgresColumn] = Self.keepGranted(described, of: &table, use)
        table.identity = columns.first?.origin.table ?? ""
        for column in columns { table.columnNumbers[ColumnDefinition.folded(column.name)] = column.origin.number }
        for column in columns { table.collations[ColumnDefinition.folded(column.name)] = column.collation }
        let read: [PostgresColumn] = columns.filter { use.mayRead($0.name) }
        let isDelegated = try use.delegates ? canDelegate(columns, table, connection) : false
        let hasISODates: Bool = try columns.contains(where: \.isRangeOfTimes) ? writesISODates(connection) : true
        let isQueried: Bool =
            columns.count < described.count
            || read.contains { use.keepsType(of: $0) && $0.itemAtServer(hasISODates: hasISODates) != nil }
        let plain: [PostgresColumn] = read.filter { !use.keepsType(of: $0) }
        var (numbers, stated): ([String: NumberFacts], Stated) = ([:], [:])
        // A delegated query needs no scan of the table, unless a column's type depends on its values.
        if !isDelegated || plain.contains(where: \.isLoose) {
            let check = try valueCheck(of: columns, scanned: table.columns, isQueried: isQueried, use, connection)
            (numbers, stated) = try postgresFacts(plain, check, schema, name, &table, connection)
        }
        let served = Dictionary(use.columns.map { ($0.foldedName, $0.type) }, uniquingKeysWith: { first, _ in first })
        var casts: [String: String] = [:]
        var expressions: [(column: String, sql: String)] = []
        for (column, scanned) in zip(columns, table.columns.map(\.type)) {
            let known = served[ColumnDefinition.folded(column.name)]
            if use.keepsType(of: column), let type = column.keptType {
                casts[column.name] = column.itemAtServer(hasISODates: hasISODates)
                expressions.append((column.name, column.cast(to: type, from: scanned)))
            } else if let facts = numbers[column.name], let scale = try Self.scale(column, facts, known) {
                casts[column.name] = "\(sqlIdentifier(column.name))::numeric(38, \(scale)) AS \(sqlIdentifier(column.name))"
            } else if column.isMisread(as: scanned, served: known, isLong: numbers[column.name]?.isLong == true) {
                casts[column.name] = column.itemAsDouble
            } else if let item = column.byteAsText, use.mayRead(column.name) {
                casts[column.name] = item
            } else if let sql = Self.expression(column, known, scanned: scanned) {
                expressions.append((column.name, sql))
            }
        }
        if !casts.isEmpty || columns.count < described.count {
            // Only the server itself has all digits, and the scanner needs a grant on the whole table.
            // Its query is read by one thread, and filters are not sent to it.
            let names = columns.map { casts[$0.name] ?? sqlIdentifier($0.name) }
            let query = "SELECT \(names.joined(separator: ", ")) FROM \(SQLText.names([schema, name]))"
            table.relation = "postgres_query(\(sqlString(attached)), \(sqlString(query)))"
            let known = Set(expressions.map(\.column))
            expressions += try restored(table, except: known, use, connection)
            table.server?.filtered = { [attached, expressions] condition in
                let part = "postgres_query(\(sqlString(attached)), \(sqlString("\(query) WHERE \(condition)")))"
                return Self.replacing(expressions, in: part)
            }
        }
        table.relation = Self.replacing(expressions, in: table.relation)
        if !casts.isEmpty || !expressions.isEmpty { table.columns = try SourceAdapters.columns(of: table.relation, connection) }
        for (place, column) in zip(table.columns.indices, columns) where use.dialect == .postgres {
            table.columns[place].declared = column.declared
        }
        table.fileNotes += zip(columns, table.columns).compactMap {
            use.mayRead($0.name) ? $0.note(servedAs: $1.type) : nil
        }
        if isDelegated { table.remote = try postgresRemote(schema, name, columns, table.columns, connection) }
        Self.note(stated, in: &table)
    }

    private static func note(_ stated: Stated, in table: inout SourceTable) {
        for column in table.columns where ColumnBound.isStated(for: column.type) {
            guard let found = stated[column.name], let rows = table.rowsTotal else { continue }
            let bound = { (text: String?) in text.flatMap { ColumnBound($0, column.type) } }
            table.ranges[column.foldedName] = SourceRange([
                .init(
                    rows: rows, nulls: rows - found.values, min: bound(found.low), max: bound(found.high), isExact: true
                )
            ])
        }
    }

    private func writesISODates(_ connection: Connection) throws(LeibrixError) -> Bool {
        try remote("SELECT current_setting('DateStyle') AS style", connection).first?[0].text?.hasPrefix("ISO") == true
    }

    /// Where the catalog's user has grants on some columns only, the table has those. A dataset that already has
    /// another one keeps it, and its refresh fails with the source's refusal.
    private static func keepGranted(_ columns: [PostgresColumn], of table: inout SourceTable, _ use: SourceUse)
        -> [PostgresColumn]
    {
        let denied: [String] = columns.filter { !$0.isReadable }.map(\.name)
        guard !denied.isEmpty, denied.count < columns.count, !use.columns.contains(where: { denied.contains($0.name) })
        else { return columns }
        table.columns.removeAll { denied.contains($0.name) }
        let text: String = "the catalog's user may not read these columns: \(denied.joined(separator: ", "))"
        table.fileNotes.append(FileNote(.warning, text))
        return columns.filter(\.isReadable)
    }

    /// A query gives enumerations as texts, and lists and structures of them too, which nothing turns back.
    private func restored(_ table: SourceTable, except known: Set<String>, _ use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> [(column: String, sql: String)]
    {
        var expressions: [(column: String, sql: String)] = []
        for (old, new) in zip(table.columns, try SourceAdapters.columns(of: table.relation, connection)) where old.type != new.type {
            if known.contains(old.name) || !use.mayRead(old.name) { continue }
            switch (old.type, new.type) {
            case (.enumeration, .varchar): expressions.append((old.name, "CAST(\(sqlIdentifier(old.name)) AS \(old.type))"))
            case (.other("GEOMETRY"), .varchar):
                expressions.append((old.name, "ST_GeomFromWKB(unhex(\(sqlIdentifier(old.name))))"))
            case (_, .varchar) where use.spec?.postgres.keepsTypes != true:
                throw Self.unfit(
                    old.name, "of type \(old.type) cannot be read beside a numeric column that has more digits than DOUBLE keeps",
                    hint: "Load a view without one of them, or with a cast of the numeric column, to numeric(38, 6) for instance.")
            default: continue
            }
        }
        return expressions
    }

    private func postgresColumns(_ schema: String, _ name: String, _ use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> [PostgresColumn]
    {
        let rows = try remote(
            """
            WITH RECURSIVE c(rel, num, name, type, mod, is_array, depth, is_readable) AS (
              SELECT a.attrelid, a.attnum, a.attname, a.atttypid, a.atttypmod, false, 0,
                has_column_privilege(r.oid, a.attnum, 'SELECT')
              FROM pg_attribute a JOIN pg_class r ON r.oid = a.attrelid JOIN pg_namespace n ON n.oid = r.relnamespace
              WHERE n.nspname = \(sqlString(schema)) AND r.relname = \(sqlString(name)) AND a.attnum > 0 AND NOT a.attisdropped
              UNION ALL
              SELECT c.rel, c.num, c.name, CASE WHEN t.typtype = 'd' THEN t.typbasetype ELSE t.typelem END,
                CASE WHEN t.typtype = 'd' THEN t.typtypmod ELSE c.mod END, c.is_array OR t.typtype <> 'd', c.depth + 1,
                c.is_readable
              FROM c JOIN pg_type t ON t.oid = c.type AND (t.typtype = 'd' OR (t.typcategory = 'A' AND t.typelem <> 0)))
            SELECT DISTINCT ON (num) name::text AS name, format_type(type, NULL) AS type, is_array, depth > is_array::int AS is_domain,
              mod::bigint AS modifier, is_readable, rel::text AS relation, num::text AS number,
              t.oid::bigint AS type_oid, typname::text AS type_name, t.oid < 16384 OR typtype = 'b' AS is_built_in,
              typcategory = 'G' OR typtype = 'b' AND typname = 'geometry' AS is_geometric, typtype = 'c' AS is_composite,
              (SELECT nullif(attcollation, 0)::text FROM pg_attribute WHERE attrelid = rel AND attnum = num) AS collated
            FROM c JOIN pg_type t ON t.oid = c.type ORDER BY num, depth DESC
            """, connection)
        return rows.compactMap { row -> PostgresColumn? in
            guard let name = row[0].text, let type = row[1].text else { return nil }
            return PostgresColumn(
                name: name, type: type, isArray: row[2] == .boolean(true), isDomain: row[3] == .boolean(true),
                modifier: Int32(clamping: row[4].int64 ?? -1),
                isReadable: row[5] == .boolean(true), origin: (row[6].text ?? "", row[7].text ?? ""),
                element: PostgresColumn.Element(
                    oid: UInt32(clamping: row[8].int64 ?? 0), name: row[9].text ?? "",
                    isBuiltIn: row[10] == .boolean(true), isGeometric: row[11] == .boolean(true),
                    isComposite: row[12] == .boolean(true)),
                keepsTypes: use.spec?.postgres.keepsTypes == true, collation: row[13].text)
        }
    }

    private typealias Stated = [String: (values: Int64, low: String?, high: String?)]

    /// One scan at the server, in the transaction that the load reads in: rows, and of each column its values and bounds.
    private func postgresFacts(
        _ columns: [PostgresColumn], _ check: PostgresValueCheck, _ schema: String, _ name: String,
        _ table: inout SourceTable, _ connection: Connection
    ) throws(LeibrixError) -> (numbers: [String: NumberFacts], stated: Stated) {
        let numeric = columns.filter(\.isLoose)
        let ranged = columns.filter { !$0.isArray && $0.base.map { ColumnBound.isStated(for: $0) } == true }.prefix(DatasetLimits.statedColumnsMax)
        var cells = ["count(*)", check.aggregate] + numeric.flatMap { Self.numberCells($0, sqlIdentifier($0.name)) }
        for column in ranged {
            let place = sqlIdentifier(column.name)
            let (low, high) = column.type == "boolean" ? ("bool_and", "bool_or") : ("min", "max")
            cells += ["count(\(place))", "\(low)(\(place))::text", "\(high)(\(place))::text"]
        }
        let names = cells.enumerated().map { "\($1) AS c\($0)" }
        var row = try remote("SELECT \(names.joined(separator: ", ")) FROM \(SQLText.names([schema, name]))", connection).first?[...] ?? []
        table.rowsTotal = row.popFirst()?.int64
        try check.requireFit(row.popFirst())
        var numbers: [String: NumberFacts] = [:]
        for column in numeric {
            numbers[column.name] = Self.facts(Array(row.prefix(5)))
            row = row.dropFirst(5)
        }
        var stated: Stated = [:]
        for column in ranged {
            let found = Array(row.prefix(3))
            row = row.dropFirst(3)
            if found.count == 3 { stated[column.name] = (found[0].int64 ?? 0, found[1].text, found[2].text) }
        }
        return (numbers, stated)
    }

    /// The expressions of `NumberFacts`, in its order. NaN is larger than all numbers.
    private static func numberCells(_ column: PostgresColumn, _ place: String) -> [String] {
        func any(_ test: (String) -> String) -> String {
            column.isArray ? "bool_or(EXISTS (SELECT 1 FROM unnest(\(place)) e WHERE \(test("e"))))" : "bool_or(\(test(place)))"
        }
        let tests: [String] = [
            any { "abs(\($0)) > 1e37" }, any(PostgresValueCheck.losesDigits), any(PostgresValueCheck.isLong),
        ]
        guard !column.isArray else { return tests + ["NULL::bigint", "NULL::bigint"] }
        return tests + ["max(scale(\(place)))::bigint", "max(length(trunc(abs(\(place)))::text))::bigint"]
    }

    private static func facts(_ cells: [Value]) -> NumberFacts {
        guard cells.count == 5 else { return NumberFacts() }
        return NumberFacts(
            isUnfit: cells[0] == .boolean(true), losesDigits: cells[1] == .boolean(true),
            isLong: cells[2] == .boolean(true),
            scale: cells[3].int64 ?? 0, digits: cells[4].int64 ?? 0)
    }

    /// The scale to read a numeric with; nil when what the scanner makes of it is right. Throws `notSupported` naming the column.
    private static func scale(_ column: PostgresColumn, _ facts: NumberFacts, _ served: DataType?) throws(LeibrixError) -> Int64? {
        let hint = "Load a view that casts it, to numeric(38, 6) for instance, or turns such numbers into NULL."
        guard !facts.isUnfit else { throw unfit(column.name, "has numbers that are not finite, or too large", hint: hint) }
        if case .decimal(38, let scale)? = served {
            guard facts.scale <= Int64(scale), facts.digits <= 38 - Int64(scale) else {
                throw unfit(column.name, "has numbers that DECIMAL(38,\(scale)) does not hold", hint: "Create the dataset anew, or load a view that casts it.")
            }
            return Int64(scale)
        }
        guard facts.losesDigits else { return nil }
        guard !column.isArray, served == nil, facts.scale + facts.digits <= 38 else {
            let again = served == .double ? "Create the dataset anew: it then keeps all digits." : hint
            throw unfit(column.name, "has numbers that would lose digits", hint: again)
        }
        return facts.scale
    }

    /// What stands in a column's place; nil for the column itself.
    private static func expression(_ column: PostgresColumn, _ served: DataType?, scanned: DataType) -> String? {
        let name = sqlIdentifier(column.name)
        if column.type == "inet" {
            func bare(_ text: String) -> String {
                "CASE WHEN contains(\(text), ':') THEN regexp_replace(\(text), '/128$', '') ELSE regexp_replace(\(text), '/32$', '') END"
            }
            return column.isArray ? "list_transform(\(name), lambda x: \(bare("x")))" : bare(name)
        }
        if let base = column.unwrappedType(served: served) {
            // DuckDB's cast wants the era behind the date.
            let text: String = #"regexp_replace(\#(name)::VARCHAR, '^(\S+)(.*) BC$', '\1 (BC)\2')"#
            return "CAST(\(base == .timestampTZ ? text : name) AS \(base))"
        }
        let isText: Bool = ["text", "character varying", "character"].contains(column.type)
        return scanned == .varchar && !isText ? SQLText.withoutPushdown(name) : nil
    }
}
