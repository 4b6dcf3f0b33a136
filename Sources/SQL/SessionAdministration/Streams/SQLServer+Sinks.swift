// A sink's rows as DELETE and INSERT, so that a table's rules hold for them as for anybody's. They run as the table's owner: its defaults and triggers
// are the owner's code, and must not get the rights of who made the sink.
package import Base
internal import Catalog
package import Columnar
internal import ControlStore
internal import Platform
package import SessionCore
package import StreamHost
internal import Synchronization
internal import TableEngine

extension SQLServer: SinkStatements {
    private static let sinkSessions = Atomic<UInt16>(0)
    /// Whatever the owner's own settings are. A sink that waits for a lock must still come to an end when it is dropped.
    private static let sinkSettings: [(name: String, value: String)] = [
        ("synchronous_commit", "on"), ("default_transaction_read_only", "off"), ("default_transaction_isolation", "read committed"), ("lock_timeout", "5s"),
        ("statement_timeout", "0"), ("sql_dialect", "postgres"),
    ]

    package func commit(_ change: SinkChange, types: [DataType], mark: String, position: UInt64) async throws(LeibrixError) {
        let session = try sinkSession(mark, of: change.table.owner)
        do throws(LeibrixError) {
            let text = SinkText(change: change, types: types)
            if !change.removed.isEmpty { try await session.run(text.delete, change.removed, change.key.map(text.parameterType)) }
            if !change.rows.isEmpty { try await session.run(text.insert, change.rows, types.indices.map(text.parameterType)) }
            try session.tableTransaction().setSinkEpoch(mark, position)
            try await session.commitTables()
        } catch {
            await session.close()
            throw error
        }
        await session.close()
    }

    /// Runs the server's own statements in one transaction, in a session like a sink's, which `interrupt(sink:)` ends.
    /// Returns the first row of the last one.
    @discardableResult
    package func runInBackground(_ statements: [String], as user: String, named name: String) async throws(LeibrixError)
        -> [Value]
    {
        let session = try sinkSession(name, of: user)
        var row: [Value] = []
        do throws(LeibrixError) {
            for sql in statements { row = try await session.answer(to: sql).rows.first ?? [] }
            try await session.commitTables()
        } catch {
            await session.close()
            throw error
        }
        await session.close()
        return row
    }

    package func interrupt(sink mark: String) {
        for session in registry.all where session.server === self && session.isOfSink && session.peer == mark { session.abandon() }
    }

    /// Also when clients have taken all places, and while the server stops: its last checkpoint waits for the sinks. Clients' numbers count up from 1.
    package func sinkSession(_ mark: String, of owner: String) throws(LeibrixError) -> SQLSession {
        guard let user = principals.user(owner) else { throw Self.unknownUser(owner) }
        let number = Int32.max - Int32(Self.sinkSessions.wrappingAdd(1, ordering: .relaxed).newValue)
        let key = CancelKey(processID: number, secret: Int32(bitPattern: Random.integer(UInt32.self)))
        let opening = SessionOpening(user: owner, database: configuration.database, settings: Self.sinkSettings, peer: mark, door: "sink")
        return try registry.open(key) { (key) throws(LeibrixError) in try SQLSession(server: self, opening: opening, user: user, key: key) }
    }
}

extension SQLSession {
    /// With an array of each column's values as its parameters.
    fileprivate func run(_ sql: String, _ rows: [[Value]], _ types: [DataType]) async throws(LeibrixError) {
        let statement = try await prepare(StatementText(sql: sql), parameterTypes: types)
        let execution = try await execute(statement, parameters: types.indices.map { column in .list(rows.map { $0[column] }) }).finished()
        while try await execution.next() != nil {}
        await execution.close().finished()
    }
}

private struct SinkText {
    let change: SinkChange
    let types: [DataType]

    func parameterType(_ column: Int) -> DataType { .list(types[column].base) }

    var delete: String { "DELETE FROM \(table) WHERE (\(names(change.key))) IN (\(select(change.key)))" }

    var insert: String {
        let all = Array(types.indices)
        let added = "INSERT INTO \(table) (\(names(all))) OVERRIDING SYSTEM VALUE \(select(all))"
        if change.key.isEmpty { return added }
        let assignments = all.filter { !change.key.contains($0) }.map { "\(names([$0])) = excluded.\(names([$0]))" }
        return added + " ON CONFLICT (\(names(change.key))) DO " + (assignments.isEmpty ? "NOTHING" : "UPDATE SET " + assignments.joined(separator: ", "))
    }

    private var table: String { "\(sqlIdentifier(change.table.schema)).\(sqlIdentifier(change.table.name))" }

    private func names(_ columns: [Int]) -> String { columns.map { sqlIdentifier(change.table.columns[change.places[$0]].name) }.joined(separator: ", ") }

    private func select(_ columns: [Int]) -> String {
        let parameters = columns.indices.map { "$\($0 + 1)" }.joined(separator: ", ")
        return "SELECT \(columns.map(value).joined(separator: ", ")) FROM unnest(\(parameters)) AS given(\(columns.map { "c\($0)" }.joined(separator: ", ")))"
    }

    /// What is held as text comes as text, and is read as the column's type reads it.
    private func value(_ column: Int) -> String {
        let wanted = change.table.columns[change.places[column]].type
        if types[column] == .numeric && wanted != .varchar || wanted == .numeric { return "CAST(c\(column) AS numeric)" }
        guard case .alias(let name, .varchar) = wanted else { return "c\(column)" }
        return "CAST(c\(column) AS \(name))"
    }
}
