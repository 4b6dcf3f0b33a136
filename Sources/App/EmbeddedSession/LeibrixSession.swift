public import Base
public import Columnar
internal import Platform
internal import PostgresInput
package import Session
internal import Synchronization

/// One conversation with a database: a transaction lasts from its BEGIN to its COMMIT here. Calls come one at a time.
public final class LeibrixSession: Sendable {
    private let session: SQLSession
    private let servers: TenantServers
    private let isOpen = Atomic<Bool>(true)
    private let zone = Lock(TimeZone(offset: 0))
    private let lastWarnings = Lock<[LeibrixError]>([])

    package init(_ session: SQLSession, _ servers: TenantServers) {
        self.session = session
        self.servers = servers
    }

    /// Those of the last `execute` or `query`, such as that of a stale dataset.
    public var warnings: [LeibrixError] { lastWarnings.withLock { $0 } }

    /// Ends what the session runs just now; it fails with `cancelled`. Any thread.
    public func cancel() { servers.cancel(session.cancelKey) }

    public func close() async {
        if isOpen.exchange(false, ordering: .sequentiallyConsistent) { await session.close() }
    }

    @discardableResult
    public func execute(_ sql: String, _ parameters: Value...) async throws(LeibrixError) -> String { try await execute(sql, parameters) }

    public func query(_ sql: String, _ parameters: Value...) async throws(LeibrixError) -> QueryRows {
        try await query(sql, parameters, closesSession: false)
    }

    package func execute(_ sql: String, _ values: [Value]) async throws(LeibrixError) -> String {
        try await execute(sql, bound: values.map { .value($0, Self.type($0)) })
    }

    package func query(_ sql: String, _ values: [Value], closesSession: Bool) async throws(LeibrixError) -> QueryRows {
        try await query(sql, bound: values.map { .value($0, Self.type($0)) }, closesSession: closesSession)
    }

    package func execute(_ sql: String, bound parameters: [Parameter]) async throws(LeibrixError) -> String {
        lastWarnings.withLock { $0 = [] }
        let texts = try session.split(sql)
        guard texts.count == 1 || parameters.isEmpty else {
            throw LeibrixError(.syntax, "parameters go with one statement, not \(texts.count)", hint: "Execute them one by one.")
        }
        session.commitStatementsSingly()
        var tag = ""
        for (place, text) in texts.enumerated() {
            let rows = try await start(text, parameters, closesSession: false)
            rows.isLastOfScript = place == texts.count - 1
            while try await rows.nextBatch() != nil {}
            tag = rows.tag
        }
        return tag
    }

    package func query(_ sql: String, bound parameters: [Parameter], closesSession: Bool) async throws(LeibrixError)
        -> QueryRows
    {
        lastWarnings.withLock { $0 = [] }
        let texts = try session.split(sql)
        guard texts.count == 1 else {
            throw LeibrixError(.syntax, "a query is one statement, not \(texts.count)", hint: "execute(…) runs several.")
        }
        return try await start(texts[0], parameters, closesSession: closesSession)
    }

    private func start(_ text: StatementText, _ parameters: [Parameter], closesSession: Bool) async throws(LeibrixError)
        -> QueryRows
    {
        do throws(LeibrixError) {
            let types = parameters.map(\.declaredType)
            let statement = try await session.prepare(text, parameterTypes: types)
            guard statement.parameterTypes.count == parameters.count else {
                throw LeibrixError(
                    .protocolViolation, "the statement has \(statement.parameterTypes.count) parameters but \(parameters.count) were given",
                    hint: "Give one value for each of $1, $2 ….")
            }
            switch statement.outcome {
            case .rows, .empty, .command: break
            case .copyOut, .copyIn: throw LeibrixError(.notSupported, "COPY needs the PostgreSQL protocol", hint: "Push into a source, or INSERT.")
            }
            let zone = currentZone()
            let values = try zip(parameters, statement.parameterTypes).map { parameter, type throws(LeibrixError) in
                try parameter.value(as: type, in: zone) { session.transactionStartMicros() }
            }
            let (executed, execution) = try await session.executeFollowingColumns(
                statement, declaredTypes: types, parameters: values)
            let fields = executed.rowColumns.map { DataType.Field($0.name, $0.type) }
            let rows = QueryRows(fields, execution, session, closesSession ? self : nil)
            lastWarnings.withLock { $0 += rows.warnings }
            return rows
        } catch {
            try? await session.endImplicitTransaction(failed: true).finished()
            throw error
        }
    }

    private func currentZone() -> TimeZone {
        let changed = session.takeParameterStatus().last { $0.name.lowercased() == "timezone" }
        if let named = changed.flatMap({ TimeZone(named: $0.value) }) { zone.withLock { $0 = named } }
        return zone.withLock { $0 }
    }

    /// The type a value has by itself; nil leaves it to the statement.
    private static func type(_ value: Value) -> DataType? {
        switch value {
        case .boolean: .boolean
        case .double: .double
        case .timestamp: .timestamp
        case .timestampTZ: .timestampTZ
        case .date: .date
        case .blob: .blob
        case .decimal(_, let width, let scale): .decimal(width: width, scale: scale)
        default: nil
        }
    }
}

/// Rows of a statement, pulled from the engine as they are asked for. Iterated once, by one task at a time; rows left over end
/// with `close`, or with the last reference.
public final class QueryRows: AsyncSequence, AsyncIteratorProtocol, @unchecked Sendable {
    public typealias Element = Row
    public typealias Failure = LeibrixError

    public let columns: [DataType.Field]
    /// The command's tag, when all rows were taken.
    public private(set) var tag = ""
    package let names: ColumnIndex
    var isLastOfScript: Bool = true
    private let execution: SQLExecution
    private let session: SQLSession
    private let owner: LeibrixSession?
    private var batch: Batch?
    private var row = 0
    private var count = 0
    private var isOver = false
    /// Those of the statement, such as that of a stale dataset.
    public let warnings: [LeibrixError]

    package init(_ columns: [DataType.Field], _ execution: SQLExecution, _ session: SQLSession, _ owner: LeibrixSession?) {
        self.columns = columns
        names = ColumnIndex(columns)
        self.execution = execution
        self.session = session
        self.owner = owner
        warnings = execution.takeNotices().filter { $0.level == .warning }
    }

    deinit {
        guard !isOver else { return }
        let (execution, session, owner) = (execution, session, owner)
        Task {
            await execution.close().finished()
            try? await session.endImplicitTransaction(failed: true).finished()
            await owner?.close()
        }
    }

    public func makeAsyncIterator() -> QueryRows { self }

    /// The next batch of columns, for those who work on columns.
    public func nextBatch() async throws(LeibrixError) -> Batch? {
        if isOver { return nil }
        do throws(LeibrixError) {
            if let batch = try await execution.next() {
                count += batch.rowCount
                return batch
            }
            tag = execution.commandTag(rows: count)
            await execution.close().finished()
            // A script's statements commit one by one, but SET LOCAL and SET TRANSACTION are meant for the rest of it.
            if isLastOfScript || !session.hasLocalState {
                try await session.endImplicitTransaction(failed: false).finished()
            }
        } catch {
            await end(failed: true)
            throw error
        }
        isOver = true
        await owner?.close()
        return nil
    }

    public func next() async throws(LeibrixError) -> Row? {
        while batch == nil || row >= batch!.rowCount {
            guard let next = try await nextBatch() else { return nil }
            batch = next
            row = 0
        }
        row += 1
        return Row(batch: batch!, index: row - 1, names: names)
    }

    public func next(isolation actor: isolated (any Actor)?) async throws(LeibrixError) -> Row? { try await next() }

    /// All rows that are left.
    public func collect() async throws(LeibrixError) -> [Row] {
        var rows: [Row] = []
        while let row = try await next() { rows.append(row) }
        return rows
    }

    /// Stops: rows that were not asked for are never made.
    public func close() async { await end(failed: false) }

    private func end(failed: Bool) async {
        if isOver { return }
        isOver = true
        batch = nil
        await execution.close().finished()
        try? await session.endImplicitTransaction(failed: failed).finished()
        await owner?.close()
    }
}
