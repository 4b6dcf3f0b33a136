internal import Base
internal import Mirrors
internal import Platform

/// A mirror's source: one connection for questions, which is opened when needed, and new ones for replication.
final class SourceServer {
    static let controlSilenceSeconds = 30
    /// A server that decodes a large transaction of other tables answers rarely.
    static let replicationSilenceSeconds = 120
    private static let controlLockWaitMS = 500

    let check: CancellationCheck
    private let address: PostgresAddress
    private var control: SourceConnection?

    init(_ address: PostgresAddress, check: @escaping CancellationCheck) {
        (self.address, self.check) = (address, check)
    }

    func withControl<T>(_ body: (SourceConnection) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        if control == nil {
            let new = try SourceConnection(
                address, isReplication: false, silenceSeconds: Self.controlSilenceSeconds, check: check)
            // The planner overestimates recursive queries, and would compile them each time.
            // Without a search path, expressions and views are written with the schemas of all that is not built in.
            try new.rows("SET lock_timeout = \(Self.controlLockWaitMS); SET jit = off; SET search_path = ''")
            control = new
        }
        // After an error the connection is not kept.
        guard let connection = control.take() else { throw LogReader.malformed }
        let result = try body(connection)
        control = connection
        return result
    }

    /// The first column of a result.
    @discardableResult
    func ask(_ sql: String) throws(LeibrixError) -> [String] {
        try withControl { (connection) throws(LeibrixError) in try connection.rows(sql).map { $0[0] } }
    }

    func connectForReplication(silenceSeconds: Int) throws(LeibrixError) -> SourceConnection {
        try SourceConnection(address, isReplication: true, silenceSeconds: silenceSeconds, check: check)
    }

    /// The server takes a moment to notice that the last connection is closed.
    func waitUntilInactive(_ slot: String) throws(LeibrixError) {
        for _ in 0..<250 {
            if try ask("SELECT 1 FROM pg_replication_slots WHERE slot_name = '\(slot)' AND active").isEmpty { return }
            Pause.milliseconds(20)
        }
        throw LeibrixError(.sourceUnavailable, "another process is using replication slot \(slot)")
    }

    func close() { control = nil }
}
