internal import Base
internal import Mirrors

struct SlotFacts {
    let confirmed: UInt64
    /// Of the server.
    let startTime: String
    let followsFailover: Bool
    let encoding: String
}

extension SourceConnection {
    /// nil unless the slot can send the log from the position on.
    func slot(_ name: String, having position: UInt64) throws(LeibrixError) -> SlotFacts? {
        try rows(
            """
            SELECT confirmed_flush_lsn - '0/0', pg_postmaster_start_time(), to_jsonb(s) -> 'failover',
              current_setting('server_encoding')
            FROM pg_replication_slots s WHERE slot_name = '\(name)' AND wal_status <> 'lost'
            AND \(position) BETWEEN confirmed_flush_lsn - '0/0' AND pg_current_wal_insert_lsn() - '0/0'
            """, width: 4
        ).first.map {
            SlotFacts(
                confirmed: UInt64($0[0]) ?? 0, startTime: $0[1], followsFailover: $0[2] == "true", encoding: $0[3])
        }
    }

    /// Whether synchronous_standby_names has `*`, which matches every reader of the log.
    func takesAnyStandby() throws(LeibrixError) -> Bool {
        try rows("SHOW synchronous_standby_names").first?[0].contains("*") == true
    }
}
