// What a server and its user need before a mirror can be created. These queries change nothing.
internal import Base
internal import Mirrors

/// Names are quoted for SQL.
struct PostgresSetup {
    let user: String
    let database: String
    let walLevel: String
    let isStandby: Bool
    let mayReplicate: Bool
    let mayCreate: Bool
    let slotsMax: Int
    let slots: Int
    let sendersMax: Int
    let senders: Int

    /// `replicationRefusal` is why a replication connection failed.
    func missing(needsSlot: Bool, replicationRefusal: LeibrixError?) -> [String] {
        if isStandby { return ["The server is a standby, where no publication can be created. Name its primary."] }
        func setting(_ assignment: String) -> String {
            "Run there as a superuser, then restart the server: ALTER SYSTEM SET \(assignment);"
        }
        var missing: [String] = []
        if walLevel != "logical" {
            missing.append(
                "wal_level is \(walLevel). \(setting("wal_level = logical")) "
                    + "A hosted service has a parameter for it, such as rds.logical_replication.")
        }
        if slots >= slotsMax {
            missing.append(
                "\(slots) of \(slotsMax) replication slots are in use. "
                    + setting("max_replication_slots = \(slots + 10)"))
        }
        if let replicationRefusal {
            let known = missing.count
            if !mayReplicate {
                missing.append("User \(user) may not replicate. Run there: ALTER ROLE \(user) REPLICATION;")
            }
            if senders >= sendersMax {
                missing.append(
                    "\(senders) of \(sendersMax) WAL senders are in use. \(setting("max_wal_senders = \(senders + 10)"))"
                )
            }
            if missing.count == known {
                missing.append(
                    "A replication connection failed (\(replicationRefusal.message)). "
                        + "Connect to the server itself, not through a pooler.")
            }
        }
        if needsSlot, !mayCreate {
            missing.append(
                "User \(user) may not create a publication. Run there: GRANT CREATE ON DATABASE \(database) TO \(user);"
            )
        }
        return missing
    }
}

extension SourceConnection {
    func tables() throws(LeibrixError) -> [ListedTable] {
        try rows(
            """
            SELECT nspname, relname, relkind IN ('r', 'p') AND NOT relispartition,
              CASE WHEN relkind IN ('v', 'm') THEN NOT EXISTS (
                SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e') END
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^pg_' AND nspname <> 'information_schema'
            ORDER BY 1, 2
            """, width: 4
        ).map { ListedTable(path: [$0[0], $0[1]], isImplied: $0[2] == "t", isView: $0[3] == "t") }
    }

    func setup() throws(LeibrixError) -> PostgresSetup {
        let found = try rows(
            """
            SELECT quote_ident(current_user), quote_ident(current_database()), current_setting('wal_level'),
              pg_is_in_recovery(), rolreplication OR rolsuper, has_database_privilege(current_database(), 'CREATE'),
              current_setting('max_replication_slots'), (SELECT count(*) FROM pg_replication_slots WHERE NOT temporary),
              current_setting('max_wal_senders'), (SELECT count(*) FROM pg_stat_replication)
            FROM pg_roles WHERE rolname = current_user
            """, width: 10)
        guard let row = found.first else { throw LogReader.malformed }
        let counts = row[6...].map { Int($0) ?? 0 }
        return PostgresSetup(
            user: row[0], database: row[1], walLevel: row[2], isStandby: row[3] == "t", mayReplicate: row[4] == "t",
            mayCreate: row[5] == "t", slotsMax: counts[0], slots: counts[1], sendersMax: counts[2], senders: counts[3])
    }

    /// Only its owner can add a table to a publication.
    func requirePrivileges(on table: SourceTable) throws(LeibrixError) {
        let found = try rows(
            """
            SELECT quote_ident(current_user), relowner::regrole, relnamespace::regnamespace, quote_ident(relname),
              pg_has_role(relowner, 'USAGE'), has_schema_privilege(relnamespace, 'USAGE'), row_security_active(oid)
            FROM pg_class WHERE oid = \(table.oid)
            """, width: 7)
        guard let row = found.first else { return }
        let (user, name) = (row[0], "\(row[2]).\(row[3])")
        let usage = row[5] == "t" ? "" : "GRANT USAGE ON SCHEMA \(row[2]) TO \(user); "
        if row[4] != "t" {
            throw LeibrixError(
                .permissionDenied, "user \(user) does not own \(table.text), so it cannot publish its changes",
                hint: "Connect as \(row[1]), or run there: \(usage)ALTER TABLE \(name) OWNER TO \(user);")
        }
        if !usage.isEmpty {
            throw LeibrixError(
                .permissionDenied, "user \(user) may not read \(table.text)", hint: "Run there: \(usage.dropLast())")
        }
        if row[6] == "t" {
            throw LeibrixError(
                .permissionDenied, "row-level security hides rows of \(table.text) from user \(user)",
                hint: "Run there: ALTER ROLE \(user) BYPASSRLS;")
        }
    }
}
