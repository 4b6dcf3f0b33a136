// Expressions of streams that their engine has no instructions for: DuckDB's functions and those of the program, over a chunk's rows in one query.
//
// Only functions whose result follows from their arguments: the log is told again after a crash, and must make the same rows.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import StreamEngine
internal import Platform

final class EngineFunctions: FunctionLibrary {
    private let engine: Engine
    private let refusals: FunctionRefusals
    let isExact: Bool
    private let carriesEnums: Bool
    /// False while stored streams are planned again, which must not be refused for a function that was replaced.
    private let isCreating: @Sendable () -> Bool
    private let isUserDefined: @Sendable (String) -> Bool

    init(
        _ database: Database, _ refusals: FunctionRefusals, _ meaning: QueryMeaning? = nil, carriesEnums: Bool = false,
        isUserDefined: @escaping @Sendable (String) -> Bool = { _ in false },
        isCreating: @escaping @Sendable () -> Bool = { false }
    ) {
        self.carriesEnums = carriesEnums
        self.isCreating = isCreating
        self.isUserDefined = isUserDefined
        (engine, self.refusals, isExact) = (Engine(database: database, meaning: meaning), refusals, meaning?.isExact ?? false)
    }

    private let last = Lock<String?>(nil)
    /// Why the last row failed for which an expression had no value.
    var lastFailure: String? { last.withLock { $0 } }

    private let hasRounded = Lock(false)
    /// Whether one of its expressions so far is a quotient that lacks some of a SELECT's digits.
    var roundsQuotients: Bool { hasRounded.withLock { $0 } }

    var hasDuckDBAccessors: Bool? { engine.meaning?.hasDuckDBAccessors }
    var isPostgres: Bool { engine.meaning?.dialect == .postgres }
    var provesDigits: Bool { isExact && engine.meaning?.provesDigits == true }
    var planVersion: StreamPlanVersion { engine.meaning?.planVersion ?? .first }

    /// The engine's own instructions know UTC alone.
    var hasOwnZone: Bool { engine.meaning.map { !["UTC", "Etc/UTC"].contains($0.timeZone) } ?? false }

    func expression(_ sql: String, _ types: [DataType], functions: [String]) throws(LeibrixError) -> any ForeignExpression {
        try refusals.check(functions)
        // No session would answer it, so every row would be dropped.
        if isCreating(), functions.contains("lbx_current_setting") { throw .varying("the session's settings") }
        let dependency: String? = functions.isEmpty ? nil : self.dependency(of: sql, types)
        func queried(_ sql: String, _ types: [DataType], as type: DataType? = nil) throws(LeibrixError)
            -> QueriedExpression
        {
            try self.queried(sql, types, as: type, dependency: dependency)
        }
        let made = try queried(sql, types)
        // A macro may hide an aggregate, which would be computed of each row by itself.
        if !functions.isEmpty, isCreating(), try made.aggregates() {
            throw LeibrixError(
                .streamNotSupported, "a function that aggregates is not for streams", hint: "Write out its aggregates.")
        }
        if made.type == .numeric, !isExact, sql.contains("/") { hasRounded.withLock { $0 = true } }
        // Other streams compute with decimals. Checkpoints hold quotients with 16 digits behind the point.
        if made.type == .numeric, !isExact { return try queried("CAST(\(sql) AS \(sql.contains("/") ? .decimal(width: 38, scale: 16) : made.type.followed))", types) }
        if carriesEnums, let type = made.type.enumAsText {
            return try queried("CAST(\(sql) AS VARCHAR)", types, as: type)
        }
        // A list goes as JSON.
        return made.type.isList ? try queried("CAST(to_json(\(sql)) AS VARCHAR)", types, as: isExact ? made.type : made.type.followed) : made
    }

    /// What the functions in an expression have declared, through their bodies.
    private func dependency(of sql: String, _ types: [DataType]) -> String? {
        guard planVersion.isAtLeast(.fourth), isCreating() else { return nil }
        let columns: [String] = ["0 AS i"] + types.enumerated().map { "CAST(NULL AS \(name($1))) AS c\($0)" }
        // What cannot be bound is refused when it is prepared.
        guard
            let found = try? connect().stateDependencies(
                of: "SELECT \(sql) FROM (SELECT \(columns.joined(separator: ", ")))"),
            !found.isSubset(of: [.opaque, .undeclared])
        else { return nil }
        if !found.isDisjoint(with: [.clock, .minute]) { return "the clock" }
        return found.contains(.chance) ? "chance" : "the state of the session or the server"
    }

    private func queried(_ sql: String, _ types: [DataType], as type: DataType? = nil, dependency: String? = nil)
        throws(LeibrixError) -> QueriedExpression
    {
        try QueriedExpression(engine, "SELECT \(sql) AS v FROM \(rows(types))", types, as: type, dependency: dependency)
        { [weak self] error in
            self?.last.withLock { $0 = error.message }
        }
    }

    private let literalReaders: Lock<[DataType: QueriedExpression]> = Lock([:])

    func value(of literal: String, as type: DataType) throws(LeibrixError) -> Value? {
        let reader: QueriedExpression
        if let known = literalReaders.withLock({ $0[type] }) {
            reader = known
        } else {
            // Only the connections of an exact stream cast by the rules of the dialect.
            var meaning: QueryMeaning? = engine.meaning
            meaning?.isExact = true
            reader = try QueriedExpression(
                Engine(database: engine.database, meaning: meaning),
                "SELECT CAST(c0 AS \(type)) FROM \(rows([.varchar]))", [.varchar])
            literalReaders.withLock { $0[type] = reader }
        }
        return try reader.values(Batch.rows([[.string(literal)]], [DataType.Field("c0", .varchar)])).row(0)[0]
    }

    func isReplaceable(_ function: String) -> Bool { isUserDefined(function) }

    /// Has its expressions prepared again, since a plan keeps the functions and types that it was bound with.
    func replan(with growth: EnumGrowth) { engine.revisions.all.withLock { $0.append(growth) } }

    /// A connection with the stream's time zone and dialect.
    func connect() throws(LeibrixError) -> Connection { try engine.connect() }

    func aggregate(named name: String) -> (any ForeignAggregate)? {
        guard let function = engine.database.aggregate(named: name) else { return nil }
        return StreamAggregate(function) { [weak self] error in self?.last.withLock { $0 = error.message } }
    }

    /// What reads JSON as a list of this type.
    func lists(_ type: DataType) throws(LeibrixError) -> ListReader {
        ListReader(try queried(type.list(fromJSON: "c0"), [.varchar]))
    }

    func elements(_ sql: [String], _ types: [DataType], functions: [String]) throws(LeibrixError) -> (columns: [DataType], source: any LookupSource) {
        try refusals.check(functions)
        let list = sql.enumerated().map { "unnest(\($0.element)) AS u\($0.offset)" }.joined(separator: ", ")
        if let dependency = dependency(of: list, types) { throw .varying(dependency) }
        let made = try QueriedExpression(engine, "SELECT i, \(list) FROM \(rows(types))", types)
        return (Array(made.columns.dropFirst()), QueriedElements(made))
    }

    /// One row for each of the parameter's elements, in their order.
    private func rows(_ types: [DataType]) -> String {
        let columns = types.enumerated().map { place, type in
            let values = "unnest(CAST($\(place + 2) AS \(name(type.carried))[]))"
            return (type.isList ? type.list(fromJSON: values) : values) + " AS c\(place)"
        }
        return "(SELECT " + (["unnest(range(CAST($1 AS BIGINT))) AS i"] + columns).joined(separator: ", ") + ")"
    }
}

extension EngineFunctions {
    /// JSON has functions of its own. Other names of types are known where they come from tables.
    private func name(_ type: DataType) -> DataType {
        if case .alias(let name, _) = type, isExact || ["json", "jsonb"].contains(name.lowercased()) { return type }
        return type.base
    }
}

/// Functions that may not be called in streams, with the reason; found out when somebody asks.
final class FunctionRefusals: Sendable {
    private let database: Database
    private let known = Lock<[String: String]?>(nil)

    init(_ database: Database) { self.database = database }

    func check(_ functions: [String]) throws(LeibrixError) {
        let refused: [String: String]
        // Nothing is locked while the engine is asked: it may call functions of the program.
        if let known = known.withLock({ $0 }) { refused = known } else { refused = try read() }
        for name in functions {
            guard let reason = refused[name.lowercased()] else { continue }
            throw LeibrixError(.streamNotSupported, "the function \(name)() is not for streams: it \(reason)", hint: "PROCTIME() is the time at which a row came.")
        }
    }

    private func read() throws(LeibrixError) -> [String: String] {
        let rows = try database.connect().rows(
            """
            SELECT function_name, CASE WHEN bool_or(function_type = 'aggregate') THEN 'keeps all its rows' WHEN bool_or(function_type LIKE '%table%') THEN 'makes a table'
              ELSE 'answers otherwise at another time' END
            FROM duckdb_functions() GROUP BY function_name HAVING bool_or(function_type NOT IN ('scalar', 'macro') OR stability IN ('VOLATILE', 'CONSISTENT_WITHIN_QUERY'))
            """)
        var found: [String: String] = [:]
        for row in rows { if case .string(let name) = row[0], case .string(let reason) = row[1] { found[name.lowercased()] = reason } }
        // A table function shares the name of the text function, and cannot be called in an expression.
        found["repeat"] = nil
        let made = found
        known.withLock { $0 = made }
        return found
    }
}

/// Where expressions are evaluated: connections are alike.
private struct Engine: Sendable {
    /// One entry for each commit that has changed functions or types.
    final class Revisions: Sendable { let all: Lock<[EnumGrowth]> = Lock([]) }

    let revisions: Revisions = Revisions()
    let database: Database
    /// nil: the instance's own time zone and casts.
    let meaning: QueryMeaning?

    func connect() throws(LeibrixError) -> Connection {
        let connection = try database.connect()
        guard let meaning else { return connection }
        try connection.execute("SET TimeZone = \(Value.string(meaning.timeZone).duckDBLiteral)")
        if meaning.isExact, meaning.dialect == .postgres { connection.setTranslated(meaning.dayOrder) }
        return connection
    }
}

/// Lists out of the texts that streams have in their place.
final class ListReader: Sendable {
    private let made: QueriedExpression

    fileprivate init(_ made: QueriedExpression) { self.made = made }

    func read(_ texts: [Value]) throws(LeibrixError) -> [Value] {
        let batches = try made.answer(Batch.rows(texts.map { [$0] }, [DataType.Field("c0", .varchar)]))
        return batches.flatMap { batch in (0..<batch.rowCount).map { batch.columns[0].value(at: $0) } }
    }
}

/// A query over a chunk's rows, planned once a connection.
private final class QueriedExpression: ForeignExpression {
    /// Used by one thread at a time.
    private final class Prepared: @unchecked Sendable {
        let query: PreparedQuery
        var revision: Int
        private let connection: Connection

        init(_ engine: Engine, _ sql: String) throws(LeibrixError) {
            let revisions: [EnumGrowth] = engine.revisions.all.withLock { $0 }
            revision = revisions.count
            connection = try engine.connect()
            query = try connection.prepare(revisions.reduce(sql) { $1.applied(to: $0) })
        }
    }

    private let engine: Engine
    private let sql: String
    private let types: [DataType]
    let columns: [DataType]
    let type: DataType
    let dependency: String?
    private let idle: Lock<[Prepared]>
    /// Told why there is no value for a single row.
    private let failed: @Sendable (LeibrixError) -> Void

    /// `type` is what its values are told to be, where that is not the query's own.
    init(
        _ engine: Engine, _ sql: String, _ types: [DataType], as type: DataType? = nil, dependency: String? = nil,
        failed: @escaping @Sendable (LeibrixError) -> Void = { _ in }
    ) throws(LeibrixError) {
        self.failed = failed
        self.dependency = dependency
        (self.engine, self.sql, self.types) = (engine, sql, types)
        let prepared = try Prepared(engine, sql)
        columns = try Self.run(prepared, Batch(rowCount: 0, columns: [], owner: nil), types).columns.map(\.type)
        self.type = type ?? columns[0]
        idle = Lock([prepared])
    }

    private static func run(_ prepared: Prepared, _ rows: Batch, _ types: [DataType]) throws(LeibrixError) -> QueryResult {
        try prepared.query.bind(0, .integer(Int64(rows.rowCount)))
        for index in types.indices {
            try prepared.query.bind(index + 1, .list(rows.columns.isEmpty ? [] : (0..<rows.rowCount).map { rows.columns[index].value(at: $0) }), as: .list(types[index].carried.base))
        }
        return try prepared.query.execute()
    }

    /// All columns, in as many batches as there are.
    func answer(_ rows: Batch) throws(LeibrixError) -> [Batch] {
        let free = idle.withLock { $0.popLast() }
        var prepared: Prepared
        if let free { prepared = free } else { prepared = try Prepared(engine, sql) }
        if case let revision = engine.revisions.all.withLock({ $0.count }), revision != prepared.revision {
            // The old plan still works where a name that it uses is gone.
            prepared.revision = revision
            prepared = (try? Prepared(engine, sql)) ?? prepared
        }
        defer { idle.withLock { [prepared] in $0.append(prepared) } }
        var result = try Self.run(prepared, rows, types)
        var batches: [Batch] = []
        while let batch = try result.next() { batches.append(batch) }
        return batches
    }

    func values(_ rows: Batch) throws(LeibrixError) -> Batch {
        let batches: [Batch]
        do throws(LeibrixError) { batches = try answer(rows) } catch {
            if rows.rowCount == 1 { failed(error) }
            throw error
        }
        guard batches.count == 1, batches[0].rowCount == rows.rowCount else { throw LeibrixError(.internal, "an expression has not one value a row") }
        return batches[0]
    }

    /// Whether it has a value for no rows.
    func aggregates() throws(LeibrixError) -> Bool {
        try answer(Batch(rowCount: 0, columns: [], owner: nil)).contains { $0.rowCount > 0 }
    }

    func constant() throws(LeibrixError) -> Value {
        guard let batch = try answer(Batch(rowCount: 1, columns: [], owner: nil)).first, batch.rowCount == 1 else { throw LeibrixError(.internal, "an expression has no value") }
        return batch.row(0)[0]
    }
}

/// Elements of lists as a lookup's rows: the first column says which row they are of.
private final class QueriedElements: LookupSource {
    private let made: QueriedExpression

    init(_ made: QueriedExpression) { self.made = made }

    func lookUp(_ keys: Batch, columns: [Int]) throws(LeibrixError) -> LookupAnswer {
        let batches = try made.answer(keys)
        var keyRows: [Int32] = []
        for batch in batches { for row in 0..<batch.rowCount { keyRows.append(Int32(truncatingIfNeeded: batch.columns[0].load(row, as: Int64.self))) } }
        if batches.count == 1 { return LookupAnswer(rows: Batch(rowCount: batches[0].rowCount, columns: Array(batches[0].columns.dropFirst()), owner: batches[0]), keyRows: keyRows) }
        let fields = made.columns.dropFirst().map { DataType.Field("unnest", $0) }
        let rows = batches.flatMap { batch in (0..<batch.rowCount).map { Array(batch.row($0).dropFirst()) } }
        return LookupAnswer(rows: Batch.rows(rows, fields), keyRows: keyRows)
    }
}
