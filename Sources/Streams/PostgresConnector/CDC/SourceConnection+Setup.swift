// What a server and its user need before a mirror can be created. These queries change nothing.
internal import Base
internal import Catalog
internal import Mirrors

/// Names are quoted for SQL.
struct PostgresSetup {
    let user: String
    let walLevel: String
    let isStandby: Bool
    let mayReplicate: Bool
    let mayCreate: Bool
    let slotsMax: Int
    let slots: Int
    let sendersMax: Int
    let senders: Int

    /// `replicationRefusal` is why a replication connection failed.
    func missing(needsPublication: Bool, replicationRefusal: LeibrixError?) -> [String] {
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
        if needsPublication, !mayCreate {
            missing.append(
                "User \(user) may not create a publication. As the tables' owner, run there: "
                    + OwnersPublication.createStatement(OwnersPublication.defaultName))
        }
        return missing
    }
}

extension SourceConnection {
    func tables() throws(LeibrixError) -> [ListedTable] {
        try rows(
            """
            SELECT nspname, relname, CASE WHEN relispartition THEN 'partition' WHEN relkind IN ('r', 'p') THEN 'table'
              WHEN relkind = 'f' THEN 'other'
              WHEN EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
              THEN 'extensionView' WHEN relkind = 'v' THEN 'view' ELSE 'materializedView' END
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^pg_' AND nspname <> 'information_schema'
            ORDER BY 1, 2
            """, width: 3
        ).map { ListedTable(path: [$0[0], $0[1]], kind: ListedTable.Kind(rawValue: $0[2]) ?? .other) }
    }

    func setup() throws(LeibrixError) -> PostgresSetup {
        let found = try rows(
            """
            SELECT quote_ident(current_user), current_setting('wal_level'),
              pg_is_in_recovery(), rolreplication OR rolsuper, has_database_privilege(current_database(), 'CREATE'),
              current_setting('max_replication_slots'), (SELECT count(*) FROM pg_replication_slots WHERE NOT temporary),
              current_setting('max_wal_senders'), (SELECT count(*) FROM pg_stat_replication)
            FROM pg_roles WHERE rolname = current_user
            """, width: 9)
        guard let row = found.first else { throw LogReader.malformed }
        let counts = row[5...].map { Int($0) ?? 0 }
        return PostgresSetup(
            user: row[0], walLevel: row[1], isStandby: row[2] == "t", mayReplicate: row[3] == "t",
            mayCreate: row[4] == "t", slotsMax: counts[0], slots: counts[1], sendersMax: counts[2], senders: counts[3])
    }

    /// The statements that let the user read a table.
    func missingGrants(on oid: UInt64) throws(LeibrixError) -> [String] {
        try rows(
            """
            SELECT format('GRANT USAGE ON SCHEMA %s TO %I;', relnamespace::regnamespace, current_user) FROM pg_class
            WHERE oid = \(oid) AND NOT has_schema_privilege(relnamespace, 'USAGE')
            UNION ALL SELECT format('GRANT SELECT ON %s TO %I;', oid::regclass, current_user) FROM pg_class
            WHERE oid = \(oid) AND NOT has_table_privilege(oid, 'SELECT')
            """
        ).map { $0[0] }
    }

    /// `publishes`: the table is to be added to the slot's own publication, which only its owner can do.
    func requirePrivileges(on table: SourceTable, publishes: Bool, isFirst: Bool) throws(LeibrixError) {
        let found = try rows(
            """
            SELECT quote_ident(current_user), relowner::regrole, pg_has_role(relowner, 'USAGE'), row_security_active(oid),
              CASE relkind WHEN 'p' THEN '' ELSE 'ONLY ' END || oid::regclass
            FROM pg_class WHERE oid = \(table.oid)
            """, width: 5)
        guard let row = found.first else { return }
        let (user, grants) = (row[0], try missingGrants(on: table.oid))
        if publishes, row[2] != "t" {
            let name = OwnersPublication.defaultName
            let publish =
                try OwnersPublication(name, self).exists()
                ? "ALTER PUBLICATION \(name) ADD TABLE \(row[4]);"
                : OwnersPublication.createStatement(name, for: row[4])
            let catalog = isFirst ? "" : "This catalog has a publication of its own, so mirror the table in a new one. "
            throw LeibrixError(
                .permissionDenied, "user \(user) does not own \(table.text), so it cannot publish its changes",
                hint: "\(catalog)As \(row[1]), run there: " + (grants + [publish]).joined(separator: " "))
        }
        guard grants.isEmpty else {
            throw LeibrixError(
                .permissionDenied, "user \(user) may not read \(table.text)",
                hint: "Run there: " + grants.joined(separator: " "))
        }
        if row[3] == "t" {
            throw LeibrixError(
                .permissionDenied, "row-level security hides rows of \(table.text) from user \(user)",
                hint: "Run there: ALTER ROLE \(user) BYPASSRLS;")
        }
    }
}
