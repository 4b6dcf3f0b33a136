internal import Base
internal import Mirrors

struct SlotFacts {
    let confirmed: UInt64
    /// Of the server.
    let startTime: String
}

extension SourceConnection {
    /// nil unless the slot can send the log from the position on.
    func slot(_ name: String, having position: UInt64) throws(LeibrixError) -> SlotFacts? {
        try rows(
            """
            SELECT confirmed_flush_lsn - '0/0', pg_postmaster_start_time()
            FROM pg_replication_slots s WHERE slot_name = '\(name)' AND wal_status <> 'lost'
            AND \(position) BETWEEN confirmed_flush_lsn - '0/0' AND pg_current_wal_insert_lsn() - '0/0'
            """, width: 2
        ).first.map { SlotFacts(confirmed: UInt64($0[0]) ?? 0, startTime: $0[1]) }
    }
}
