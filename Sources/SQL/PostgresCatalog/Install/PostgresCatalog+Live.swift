internal import Columnar

extension PostgresCatalog {
    /// Rows of the relations that show the running server; nil for all others.
    func liveRows(_ shape: TableShape, _ live: LiveState, _ model: PostgresModel) -> [[Value]]? {
        switch shape.name {
        case "pg_settings" where shape.schema == "pg_catalog": live.settings().map { settingRow(shape, $0) }
        case "pg_stat_activity" where shape.schema == "pg_catalog": live.activity().map { activityRow(shape, $0, model) }
        case "pg_locks" where shape.schema == "pg_catalog": live.locks().map { lockRow(shape, $0, model) }
        default: nil
        }
    }

    private func settingRow(_ shape: TableShape, _ setting: LiveState.Setting) -> [Value] {
        let value = Value.string(setting.value)
        return shape.row([
            "name": .string(setting.name), "setting": value, "unit": .optional(setting.unit), "category": .string(setting.category),
            "short_desc": .string(setting.summary), "context": setting.isSessionSetting ? "user" : "postmaster",
            "vartype": .string(setting.type), "source": "default", "boot_val": value, "reset_val": value, "pending_restart": false,
        ])
    }

    private func lockRow(_ shape: TableShape, _ lock: LiveState.Lock, _ model: PostgresModel) -> [Value] {
        let database = model.oid(model.databaseOID)
        let process = Value.integer(Int64(lock.processID))
        let (mode, granted) = (Value.string(lock.mode), Value.boolean(lock.isGranted))
        let virtual = Value.string("\(lock.processID)/1")
        switch lock.subject {
        case .relation(let id):
            return shape.row([
                "locktype": "relation", "database": database, "relation": model.oid(id), "pid": process, "mode": mode, "granted": granted,
                "virtualtransaction": virtual, "fastpath": false,
            ])
        case .transaction(let number):
            return shape.row([
                "locktype": "transactionid", "transactionid": .integer(number), "pid": process, "mode": mode, "granted": granted,
                "virtualtransaction": virtual, "fastpath": false,
            ])
        case .advisory(let first, let second):
            // A bigint is shown in two halves; pairs have a mark of their own.
            return shape.row([
                "locktype": "advisory", "database": database, "classid": .integer((second == nil ? first >> 32 : first) & 0xFFFF_FFFF),
                "objid": .integer((second ?? first) & 0xFFFF_FFFF), "objsubid": second == nil ? 1 : 2, "pid": process, "mode": mode, "granted": granted,
                "virtualtransaction": virtual, "fastpath": false,
            ])
        }
    }

    private func activityRow(_ shape: TableShape, _ activity: LiveState.Activity, _ model: PostgresModel) -> [Value] {
        let role = model.roles.first { $0.name == activity.user }
        let parts = activity.clientAddress?.split(separator: ":") ?? []
        let port = parts.last.flatMap { Int64($0) }
        let address = port.map { _ in parts.dropLast().joined(separator: ":").filter { $0 != "[" && $0 != "]" } }
        return shape.row([
            "datid": model.oid(model.databaseOID(activity.database)), "datname": .string(activity.database),
            "pid": .integer(Int64(activity.processID)), "usesysid": role.map { model.oid($0.oid) } ?? .null,
            "usename": .string(activity.user), "application_name": .string(activity.applicationName),
            "client_addr": .optional(address), "client_port": port.map { .integer($0) } ?? -1, "backend_start": .timestampTZ(activity.startedMicros),
            "query_start": .optional(micros: activity.queryStartedMicros), "state_change": .optional(micros: activity.queryStartedMicros), "state": .string(activity.state),
            "query": .string(activity.query), "backend_type": "client backend",
        ])
    }
}
