// pg_stat_activity, pg_cancel_backend and pg_terminate_backend across workers.
//
// One connection to a gateway may have sessions at several workers: its own, those that it has left for the moment, and
// those at replicas. They are shown as one and ended together. Otherwise a busy client would also look idle, and the
// gateway would run a terminated query again elsewhere.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Columnar
internal import Coordination
internal import DuckDBKit
internal import RelationDescriptions
internal import Session

struct ClusterSessions {
    /// How long a signal waits for its receipts. It still reaches a worker that takes longer.
    private static let receiptMS: Int = 1_000

    let tables: ClusterTables
    let sql: SQLServer
    /// `SQLServer.connectionsTable` of this worker, as far as the tenant sees it.
    let local: SystemTable

    /// Like leibrix.sessions, with one row for each connection at any worker that answers.
    var activity: SystemTable {
        SystemTable(schema: local.schema, name: "sessions", columns: local.columns) { () throws(LeibrixError) in
            let rows: [[Value]] = try local.rows() + remoteRows(at: otherWorkers)
            let connections = Dictionary(grouping: rows) { (row: [Value]) -> [String] in
                let connection: String = local.text("connection", in: row)
                return [local.text("user", in: row), connection, connection.isEmpty ? String(number(row)) : ""]
            }
            return connections.values.compactMap(merged).sorted { number($0) < number($1) }
        }
    }

    /// See `SessionSignals`.
    func end(_ what: RemoteSession.End, of wanted: Int32, authorize: (String, String?) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    {
        guard let row = try find(wanted) else { return false }
        let (user, connection): (String, String?) = (local.text("user", in: row), value("connection", row).asText)
        try authorize(user, value("subject", row).asText)
        let request: JSON = [
            "kind": "signal", "tenant": .string(local.text("tenant", in: row)), "user": .string(user),
            "session": .integer(Int64(wanted)), "connection": .optional(connection), "what": .string(what.rawValue),
        ]
        var workers: [WorkerReport] = connection == nil ? owners(of: wanted) : otherWorkers
        // This worker's link leads to its other processes.
        if !Self.apply(request, to: sql), let own = tables.homes.view.map.workers[tables.homes.member.name] {
            workers.append(own)
        }
        _ = tables.homes.ask(workers, request, withinMS: Self.receiptMS)
        return true
    }

    /// Serves a request of kind "signal". False if this process has none of its sessions.
    static func apply(_ request: JSON, to sql: SQLServer) -> Bool {
        guard let what = RemoteSession.End(rawValue: request["what"]?.string ?? "") else { return false }
        let (user, connection): (String?, String?) = (request["user"]?.string, request["connection"]?.string)
        let number: Int64? = request["session"]?.integer
        let sessions: [SQLSession] = sql.registry.all.filter { session in
            guard session.identity.user == user, session.identity.connection == connection else { return false }
            return connection != nil || Int64(session.cancelKey.processID) == number
        }
        for session in sessions { sql.end(session.cancelKey.processID, what) }
        return !sessions.isEmpty
    }

    private var otherWorkers: [WorkerReport] {
        tables.homes.view.workers.filter { $0.name != tables.homes.member.name }
    }

    private func owners(of number: Int32) -> [WorkerReport] {
        otherWorkers.filter { $0.sessionBlock == SessionNumbers.block(of: number) }
    }

    private func find(_ wanted: Int32) throws(LeibrixError) -> [Value]? {
        guard let owner = owners(of: wanted).first else { return try local.rows().first { number($0) == wanted } }
        guard let answer = tables.ask([owner], for: local.name)[owner.name] else {
            throw LeibrixError(
                .notReady, "worker \(owner.name), which has process \(wanted), does not answer", hint: "Try again.")
        }
        return local.rows(coded: answer).first { number($0) == wanted }
    }

    /// Without the workers' own sessions, such as those of sinks, whose numbers are not unique.
    private func remoteRows(at workers: [WorkerReport]) -> [[Value]] {
        tables.rows(of: local, at: workers).map(\.row).filter {
            SessionNumbers.blocks.contains(SessionNumbers.block(of: number($0)))
        }
    }

    /// What the connection does now, under the number that its pg_backend_pid() has.
    private func merged(_ sessions: [[Value]]) -> [Value]? {
        let ranked: [[Value]] = sessions.sorted { rank($0) > rank($1) }
        guard var row = ranked.first else { return nil }
        let reader: [Value]? = ranked.first { number($0) == ScanningSession.number }
        let anchor: [Value] = reader ?? ranked.first { value("is_replica", $0) == .boolean(false) } ?? row
        for column in ["session", "peer", "opened_at"].compactMap(local.position(of:)) { row[column] = anchor[column] }
        return row
    }

    private func rank(_ row: [Value]) -> (Int, Int64) {
        let state: String = local.text("state", in: row)
        let changed: Int64 = if case .timestampTZ(let micros) = value("state_changed_at", row) { micros } else { 0 }
        return (state == "active" ? 2 : state == "idle" ? 0 : 1, changed)
    }

    private func value(_ column: String, _ row: [Value]) -> Value {
        local.position(of: column).map { row[$0] } ?? .null
    }

    private func number(_ row: [Value]) -> Int32 {
        if case .integer(let number) = value("session", row) { Int32(clamping: number) } else { 0 }
    }
}
