// A MySQL session on top of one of the engine: variables, transactions, and the caches of translation.
//
// Under READ COMMITTED a read-only transaction is no different from its statements, so the engine has none. From
// REPEATABLE READ up it has one, with a savepoint to return to: in MySQL an error does not end a transaction.
internal import Base
internal import Doorway
internal import Platform
internal import Reactor
internal import SessionLink

enum ServerStatus {
    static let inTransaction: UInt8 = 1
    static let autocommit: UInt8 = 2
    static let moreResults: UInt8 = 8
}

final class QuerySession {
    /// What the translator and `RowWriter` count on, whatever the user's defaults are.
    static let settings = [
        (name: "application_name", value: "mysql"), ("sql_dialect", "duckdb"), ("transaction_read_only", "on"),
        ("search_path", SessionState.defaultSchema), ("TimeZone", "UTC"), ("DateStyle", "ISO"), ("bytea_output", "hex"),
        ("extra_float_digits", "1"), ("standard_conforming_strings", "on"), ("client_encoding", "UTF8"),
        ("IntervalStyle", "postgres"),
    ]

    let engine: any TextSession
    var state = SessionState()
    private var nextIsolation: String?
    private var isInTransaction = false
    private var hasSnapshot = false
    private var translations: [[UInt8]: (translation: Translation, tables: [[String]: [ColumnDescription]])] = [:]
    private var tableColumns: [[String]: (columns: [ColumnDescription], expiresNanos: UInt64)] = [:]
    private var cachedBytes = 0

    init(_ opening: SessionOpening, id: UInt32, client: Socket, _ provider: any SessionProvider)
        async throws(LeibrixError)
    {
        if let local = try await provider.openLocal(opening) {
            engine = local
        } else {
            engine = try await RelayedSession(opening, client: client, provider)
        }
        (state.user, state.connectionID) = (opening.user, id)
    }

    var status: UInt8 {
        (isInTransaction ? ServerStatus.inTransaction : 0) | (state.isAutocommit ? ServerStatus.autocommit : 0)
    }

    func parser(_ sql: [UInt8]) throws(LeibrixError) -> Parser {
        try Parser(sql, schema: state.schema, hasANSIQuotes: state.hasANSIQuotes)
    }

    // MARK: Translation

    /// The earlier translation of a text, if its tables still have the same columns.
    func cachedTranslation(_ sql: [UInt8]) async throws(LeibrixError) -> Translation? {
        guard let (translation, tables) = translations[sql] else { return nil }
        for (path, known) in tables where try await columns(of: path) != known { return nil }
        return translation
    }

    func translate(_ parsed: ParsedQuery, parameters: [Expression] = [], cacheAs sql: [UInt8]? = nil)
        async throws(LeibrixError) -> Translation
    {
        var (query, tables) = (parsed.query, [[String]: [ColumnDescription]]())
        if let subject = parsed.subject {
            if subject.count == 1 { try await requireSchema(subject[0]) } else { _ = try await columns(of: subject) }
        }
        for path in parsed.tables { tables[path] = try await columns(of: path) }
        query.limit = query.limit ?? .variable("sql_select_limit")
        let translation = try Translator.translate(query, state, tables: tables, parameters: parameters)
        if let sql, !parsed.tables.contains(where: { InformationSchema.contains($0, state) }),
            makeRoom(sql.count + translation.sql.utf8.count)
        {
            translations[sql] = (translation, tables)
        }
        return translation
    }

    func columns(of path: [String]) async throws(LeibrixError) -> [ColumnDescription] {
        let (now, known) = (Clock.system.monotonicNanos(), tableColumns[path])
        if let known, now < known.expiresNanos { return known.columns }
        let source = try InformationSchema.source(path, state)
        var columns: [ColumnDescription]
        do throws(LeibrixError) { columns = try await engine.columns(of: "SELECT * FROM \(source) AS t") } catch {
            guard error.code == .permissionDenied else { throw error }
            // The user may have a right to some of the columns.
            await recover()
            let sql =
                "SELECT attname, atttypid, atttypmod FROM pg_attribute WHERE attnum > 0 AND attrelid = to_regclass"
            columns = try await engine.query("\(sql)(\(sqlString(source))) ORDER BY attnum").map {
                ColumnDescription(name: $0[0] ?? "", oid: UInt32($0[1] ?? "") ?? 0, modifier: Int32($0[2] ?? "") ?? -1)
            }
        }
        // Sharing the storage makes the comparison with a translation's columns one of pointers.
        if let known, known.columns == columns { columns = known.columns } else { _ = makeRoom(64 * columns.count) }
        tableColumns[path] = (
            columns, InformationSchema.contains(path, state) ? .max : now + MySQLLimits.columnsFreshNanos
        )
        return columns
    }

    private func makeRoom(_ bytes: Int) -> Bool {
        guard bytes < MySQLLimits.cacheBytesMax else { return false }
        if cachedBytes + bytes > MySQLLimits.cacheBytesMax { clearCaches() }
        cachedBytes += bytes + 256
        return true
    }

    private func clearCaches() { (translations, tableColumns, cachedBytes) = ([:], [:], 0) }

    // MARK: Settings

    private func requireSchema(_ name: String) async throws(LeibrixError) {
        guard try await engine.query("SELECT 1 FROM pg_namespace WHERE nspname = \(sqlString(name))").isEmpty else {
            return
        }
        throw LeibrixError(.undefinedSchema, "Unknown database '\(name)'", hint: "SHOW DATABASES lists them.")
    }

    /// `leibrix` is the database in every other protocol's address, so it stands for the default schema.
    func use(_ name: String) async throws(LeibrixError) {
        let schema = name.isEmpty || name == "leibrix" ? SessionState.defaultSchema : name
        guard schema != state.schema else { return }
        try await requireSchema(schema)
        try await configure("SET search_path = \(sqlIdentifier(schema))")
        state.schema = schema
        clearCaches()
    }

    func set(_ name: String, to expression: Expression?) async throws(LeibrixError) {
        var value: String?
        switch expression {
        case nil, .null: break
        case .number(let text), .string(let text): value = text
        case let computed?:
            let query = Query(body: .select(Select(items: [.value(computed, label: "value")])), limit: .number("1"))
            value = try await engine.query(translate(ParsedQuery(query: query)).sql).first?[0]
        }
        var changed = state
        if let sql = try changed.set(name, to: value) { try await configure(sql) }
        if changed.isAutocommit, !state.isAutocommit { try await endTransaction() }
        if changed.variables != state.variables { translations = [:] }
        state = changed
    }

    func setNextIsolation(_ level: String) throws(LeibrixError) {
        var checked = state
        _ = try checked.set("transaction_isolation", to: level)
        nextIsolation = level
    }

    /// MySQL's settings outlast errors and ROLLBACK, so the savepoint moves behind them.
    private func configure(_ sql: String) async throws(LeibrixError) {
        for sql in [sql] + (hasSnapshot ? ["RELEASE recovery", "SAVEPOINT recovery"] : []) {
            try await engine.query(sql)
        }
    }

    func reset() async throws(LeibrixError) {
        try await endTransaction()
        nextIsolation = nil
        for (name, value) in SessionState().variables where state.variables[name] != value {
            try await set(name, to: nil)
        }
    }

    // MARK: Transactions

    func beginTransaction() async throws(LeibrixError) {
        try await endTransaction()
        isInTransaction = true
        guard (nextIsolation.take() ?? state.variables["transaction_isolation"])?.hasPrefix("READ") == false else {
            return
        }
        try await engine.query("BEGIN ISOLATION LEVEL REPEATABLE READ")
        hasSnapshot = true
        try await engine.query("SAVEPOINT recovery")
    }

    func endTransaction() async throws(LeibrixError) {
        defer { (isInTransaction, hasSnapshot) = (false, false) }
        if hasSnapshot { try await engine.query("COMMIT") }
    }

    func start(_ translation: Translation) async throws(LeibrixError) -> [ColumnDescription] {
        if !state.isAutocommit, !isInTransaction { try await beginTransaction() }
        return try await engine.start(translation.sql)
    }

    /// Call after an error.
    func recover() async { if hasSnapshot { _ = try? await engine.query("ROLLBACK TO recovery") } }
}
