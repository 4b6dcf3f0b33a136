internal import Base
internal import Catalog
internal import Columnar
internal import Doorway
internal import Reactor
internal import ValueFormats

/// A session of this process, called directly: a cached result costs no system call and no thread hop.
final class LocalSession<Session: DoorSession>: TextSession {
    let rows = ByteBuffer()
    var warnings: [LeibrixError] = []
    private let session: Session
    private var context = FormatContext()
    private var execution: Session.Execution?
    private var encoder: RowEncoder?
    private var pending: (batch: Batch, row: Int)?

    init(_ session: Session) { self.session = session }

    var key: CancelKey { session.cancelKey }

    var idleTimeoutMS: Int {
        session.transactionStatus == .idle ? session.idleTimeoutMS.session : session.idleTimeoutMS.inTransaction
    }

    func whenTerminated(_ body: @escaping @Sendable () -> Void) {
        session.whenNotified { [weak session] in if session?.isTerminated == true { body() } }
    }

    func columns(of sql: String) async throws(LeibrixError) -> [ColumnDescription] {
        do throws(LeibrixError) {
            let statement = try await session.prepare(StatementText(sql: sql), parameterTypes: [])
            try await finish(failed: false)
            return Self.columns(statement)
        } catch { throw await failed(error) }
    }

    func start(_ sql: String) async throws(LeibrixError) -> [ColumnDescription] {
        for (name, value) in session.takeParameterStatus() { context.apply(name, value) }
        do throws(LeibrixError) {
            let statement = try await session.prepare(StatementText(sql: sql), parameterTypes: [])
            let started = try await session.executeFollowingColumns(statement, parameters: [])
            execution = started.execution
            return Self.columns(started.statement)
        } catch { throw await failed(error) }
    }

    private static func columns(_ statement: PreparedStatement) -> [ColumnDescription] {
        guard case .rows(let columns) = statement.outcome else { return [] }
        return columns.map { column in
            let (oid, modifier) = column.declared.map { ($0.oid, $0.modifier) } ?? column.type.postgres
            return ColumnDescription(name: column.name, oid: oid, modifier: modifier)
        }
    }

    func fetch() async throws(LeibrixError) -> Bool {
        do throws(LeibrixError) {
            if pending == nil, let execution {
                switch try execution.poll() {
                case .batch(let batch): pending = (batch, 0)
                case .unknown: pending = try await execution.next().map { ($0, 0) }
                case .end: break
                }
            }
            guard let (batch, row) = pending.take() else {
                try await finish(failed: false)
                return false
            }
            try encode(batch, from: row)
            return true
        } catch { throw await failed(error) }
    }

    private func encode(_ batch: Batch, from row: Int) throws(LeibrixError) {
        let formats = [WireFormat](repeating: .text, count: batch.columns.count)
        if batch.rowCount <= DirectRows.rowsMax, row == 0, DirectRows.append(batch, formats, to: rows) { return }
        if encoder?.suits(batch.rowCount) != true {
            encoder = RowEncoder(formats: formats, layout: .dataRows, rows: batch.rowCount, context: context)
        }
        if let next = try encoder?.encode(batch, from: row, to: batch.rowCount, into: rows), next < batch.rowCount {
            pending = (batch, next)
        }
    }

    private func failed(_ error: LeibrixError) async -> LeibrixError {
        rows.discard()
        _ = session.takeFunctionNotices()
        try? await finish(failed: true)
        return error
    }

    private func finish(failed: Bool) async throws(LeibrixError) {
        (pending, encoder) = (nil, nil)
        if let execution { note(warnings: execution.takeWarnings()) }
        await execution.take()?.close().finished()
        try await session.endImplicitTransaction(failed: failed).finished()
    }

    func close() async {
        await execution.take()?.close().finished()
        await session.close()
    }
}
