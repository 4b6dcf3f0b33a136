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
    var mayBePooled: Bool = false
    private let address: PostgresAddress
    private let fence: SlotFence?
    private var control: SourceConnection?

    init(_ address: PostgresAddress, fence: SlotFence? = nil, check: @escaping CancellationCheck) {
        (self.address, self.fence, self.check) = (address, fence, check)
    }

    func withControl<T>(_ body: (SourceConnection) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        if control == nil {
            // The planner overestimates recursive queries, and would compile them each time.
            // Without a search path, expressions and views are written with the schemas of all that is not built in.
            let settings: String = "SET lock_timeout = \(Self.controlLockWaitMS); SET jit = off; SET search_path = ''"
            let new = try SourceConnection(
                address, isReplication: false, silenceSeconds: Self.controlSilenceSeconds,
                localSettings: mayBePooled ? settings : nil, check: check)
            if !mayBePooled { try new.rows(settings) }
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
        let connection = try SourceConnection(
            address, isReplication: true, silenceSeconds: silenceSeconds, check: check)
        try fence?.mark(connection)
        return connection
    }

    /// The server takes a moment to notice that the last connection is closed.
    func waitUntilInactive(_ slot: String) throws(LeibrixError) {
        try fence?.endPredecessor(using: slot, at: self)
        if try becomesEmpty("SELECT 1 FROM pg_replication_slots WHERE slot_name = '\(slot)' AND active") { return }
        throw LeibrixError(.sourceUnavailable, "another process is using replication slot \(slot)")
    }

    /// The log has a commit before queries see it, and for long if it waits for a synchronous standby. Until then the
    /// catalog would confirm the old columns for rows that have the new ones. Locks are released only after that.
    /// Does not wait where this reader is listed as such a standby, since each would wait for the other.
    func waitForDDL(on table: SourceTable, by transactionID: UInt64) throws(LeibrixError) {
        let locks: String = """
            WITH held AS (SELECT * FROM pg_locks WHERE granted)
            SELECT 1 FROM held t JOIN held r USING (virtualtransaction)
            WHERE t.transactionid = '\(transactionID)' AND r.relation = \(table.oid) AND r.mode = 'AccessExclusiveLock'
            AND lower(current_setting('application_name'))
              <> ALL (regexp_split_to_array(lower(current_setting('synchronous_standby_names')), '[ ,()"]+'))
            """
        if try becomesEmpty(locks) { return }
        throw LeibrixError(
            .sourceUnavailable, "a transaction that changes \(table.text) is logged, but has not finished its commit",
            hint: "It may be waiting for a synchronous standby: see pg_stat_replication at the source.")
    }

    /// Asks again for about five seconds.
    private func becomesEmpty(_ query: String) throws(LeibrixError) -> Bool {
        for _ in 0..<250 {
            if try ask(query).isEmpty { return true }
            Pause.milliseconds(20)
        }
        return false
    }

    func close() { control = nil }
}
