// A home that hangs keeps its replication connection, and with it the slot that its successor needs. So each such
// connection of a home takes two shared advisory locks, which block nothing and which pg_locks shows to every user: one
// says whose home it is, the other which opening of that home. The name of the application would not do, since
// synchronous_standby_names and users' URIs rely on it.
//
// A sender is ended only if all of this holds, in this order:
//
// 1. It uses this mirror's slot, has this home's lock, and lacks this opening's.
// 2. The cluster's store names this copy as the primary. The sender was there before, so it is a fenced predecessor's,
//    and never a successor's.
// 3. The same process still satisfies 1.
internal import Base
package import Mirrors
internal import Platform

package struct SlotFence: Sendable {
    private let home: UInt64
    private let opening: UInt64 = Random.integer(UInt64.self) >> 1
    private let confirmPrimary: CancellationCheck

    /// `home` is the same at all workers of one cluster, for one tenant.
    package init(home: UInt64, confirmPrimary: @escaping CancellationCheck) {
        (self.home, self.confirmPrimary) = (home >> 1, confirmPrimary)
    }

    /// A connection whose user may take no advisory lock stays unmarked, and is only waited for.
    func mark(_ connection: SourceConnection) throws(LeibrixError) {
        let lock: String = "pg_catalog.pg_try_advisory_lock_shared"
        let right: String = "SELECT pg_catalog.has_function_privilege('\(lock)(bigint)', 'EXECUTE')"
        guard try connection.rows(right) == [["t"]] else { return }
        try connection.rows("SELECT \(lock)(\(opening)) AND \(lock)(\(home))")
    }

    func endPredecessor(using slot: String, at server: SourceServer) throws(LeibrixError) {
        func holds(_ key: UInt64) -> String {
            """
            EXISTS (SELECT FROM pg_locks l WHERE l.pid = s.active_pid AND l.locktype = 'advisory' AND l.objsubid = 1
            AND l.classid::bigint = \(key >> 32) AND l.objid::bigint = \(key & 0xFFFF_FFFF))
            """
        }
        let sender: String =
            "FROM pg_replication_slots s WHERE slot_name = '\(slot)' AND \(holds(home)) AND NOT \(holds(opening))"
        guard let process = try server.ask("SELECT active_pid \(sender)").first.flatMap({ Int($0) }) else { return }
        try confirmPrimary()
        guard try server.ask("SELECT pg_terminate_backend(active_pid) \(sender) AND active_pid = \(process)") == ["t"]
        else {
            return
        }
        Log.warning("mirrors.predecessor_ended", .text("slot", slot), .number("pid", process))
    }
}
