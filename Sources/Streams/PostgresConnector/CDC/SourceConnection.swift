internal import Base
internal import Mirrors
internal import Platform

/// A connection to a mirror's source that gives up when the server has been silent for too long. TCP keepalives do not
/// notice a server that is frozen.
final class SourceConnection {
    private final class Deadline: Sendable {
        let nanos = Lock<UInt64>(.max)
    }

    private let base: LibPQConnection
    private let deadline = Deadline()
    private let silenceNanos: UInt64
    /// Sent before each query, in its transaction.
    private let prefix: String

    /// With `localSettings`, which are SET statements, nothing outlasts a query: a pooler shares its sessions.
    init(
        _ address: PostgresAddress, isReplication: Bool, silenceSeconds: Int, localSettings: String? = nil,
        check: @escaping CancellationCheck
    ) throws(LeibrixError) {
        prefix =
            localSettings.map { "\(LibPQConnection.settings); \($0); ".replacing("SET ", with: "SET LOCAL ") } ?? ""
        let (deadline, silenceNanos) = (deadline, UInt64(silenceSeconds) * 1_000_000_000)
        self.silenceNanos = silenceNanos
        deadline.nanos.withLock { $0 = Clock.system.monotonicNanos() + silenceNanos }
        base = try LibPQConnection(address, isReplication: isReplication, appliesSettings: localSettings == nil) {
            () throws(LeibrixError) in
            try check()
            guard Clock.system.monotonicNanos() > deadline.nanos.withLock({ $0 }) else { return }
            throw LeibrixError(
                .sourceUnavailable, "PostgreSQL has not answered for \(silenceSeconds) s", hint: "Check the server.")
        }
    }

    var serverVersion: Int { base.serverVersion }

    private func renew() {
        deadline.nanos.withLock { [silenceNanos] in $0 = Clock.system.monotonicNanos() + silenceNanos }
    }

    /// NULL is the empty text. Every row has `width` values.
    @discardableResult
    func rows(_ sql: String, width: Int? = nil) throws(LeibrixError) -> [[String]] {
        var rows: [[String]] = []
        try query(sql) { rows.append($0.map { $0 ?? "" }) }
        guard rows.allSatisfy({ $0.count == width ?? max($0.count, 1) }) else { throw LogReader.malformed }
        return rows
    }

    /// After an error the connection is unusable.
    func query(_ sql: String, _ row: ([String?]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        renew()
        do throws(LeibrixError) {
            try base.query(prefix + sql) { (values) throws(LeibrixError) in
                try row(values)
                renew()
            }
        } catch {
            throw Self.explained(error)
        }
    }

    /// The same for a COPY … TO STDOUT.
    func copyOut(_ sql: String, _ message: (UnsafeRawBufferPointer) throws(LeibrixError) -> Void) throws(LeibrixError) {
        renew()
        do throws(LeibrixError) {
            try unsafe base.copyOut(sql) { (bytes) throws(LeibrixError) in
                try unsafe message(bytes)
                renew()
            }
        } catch {
            throw Self.explained(error)
        }
    }

    private static func explained(_ error: LeibrixError) -> LeibrixError {
        guard error.sqlState == "55P03" else { return error }
        return LeibrixError(
            .lockNotAvailable, "the source's open transactions have not ended in time: \(error.message)",
            hint: "pg_stat_activity there shows the oldest ones.")
    }

    func send(_ message: [UInt8]) throws(LeibrixError) { try base.putCopyData(message) }

    func receive(waits: Bool) throws(LeibrixError) -> [UInt8]? {
        let message = try base.copyData(waits: waits)
        if message != nil { renew() }
        return message
    }
}
