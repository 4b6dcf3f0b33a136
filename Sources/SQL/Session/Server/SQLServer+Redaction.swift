internal import Base
package import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit

extension SQLServer {
    /// A system table whose readers see what `SystemColumns` declares. Rows are redacted before the engine has them, so
    /// no filter can probe them. Outside a scan, as for another process or for /metrics, they are whole.
    package func redacting(_ table: SystemTable) -> SystemTable {
        var redacted = table
        redacted.rows = { [registry] () throws(LeibrixError) in
            guard let number = ScanningSession.number else { return try table.rows() }
            let reader = registry.session(number: number)
            return reader?.user.isAdministrator == true ? try table.rows() : try Self.rows(of: table, for: reader)
        }
        return redacted
    }

    /// The user whose statement scans a system relation; nil outside a scan. A connection without a session has no roles.
    package var scanningUser: (roles: Set<String>, isAdministrator: Bool, temporarySchema: String?)? {
        guard let number = ScanningSession.number else { return nil }
        guard let context = registry.session(number: number)?.context else { return ([], false, nil) }
        let temporary: String? = context.work.hasTemporary ? context.names.temporarySchema : nil
        return (context.privileges.roles, context.user.isAdministrator, temporary)
    }

    /// leibrix.visibility: the declaration of each column of these tables, and of its own.
    package static func visibilityTable(of tables: [SystemTable]) -> SystemTable {
        let columns = ["relation", "column", "visible_to"].map { DataType.Field($0, .varchar) }
        let shapes = tables.map { ($0.name, $0.columns) } + [("visibility", columns)]
        return SystemTable(schema: "leibrix", name: "visibility", columns: columns) { () throws(LeibrixError) in
            shapes.flatMap { name, columns -> [[Value]] in
                let declared = SystemColumns(of: name)
                return columns.map {
                    [.string(name), .string($0.name), .optional(declared.audience(of: $0.name)?.rawValue)]
                }
            }
        }
    }

    private static func rows(of table: SystemTable, for reader: SQLSession?) throws(LeibrixError) -> [[Value]] {
        let declared = SystemColumns(of: table.name)
        let learned: LearnedVisibility = LearnedVisibility(of: table, reader: reader?.context)
        let audiences: [SystemColumns.Audience] = table.columns.map {
            learned.hidesAllColumns ? .administrators : declared.audience(of: $0.name) ?? .administrators
        }
        let restricted = audiences.indices.filter { audiences[$0] != .all }
        var rows = try table.rows().filter(learned.shows)
        // The default tenant's tables have all tenants' rows, which are for the server's administrators.
        if reader?.login.tenant == TenantRecord.defaultName,
            let column = table.columns.firstIndex(where: { $0.name == (table.name == "tenants" ? "name" : "tenant") })
        {
            rows.removeAll { !$0[column].isNull && $0[column].asText != TenantRecord.defaultName }
        }
        guard !restricted.isEmpty else { return rows }
        let owns = reader?.ownership(declared.owner, in: table)
        for row in rows.indices where restricted.contains(where: { !rows[row][$0].isNull }) {
            let isOwn = owns?(rows[row]) == true
            for column in restricted where !rows[row][column].isNull && !(isOwn && audiences[column] == .owner) {
                rows[row][column] = table.columns[column].type == .varchar ? "<insufficient privilege>" : .null
            }
        }
        return rows
    }
}

extension SQLSession {
    /// Tells whether a row of the table is this session's user's.
    fileprivate func ownership(_ owner: SystemColumns.Owner, in table: SystemTable) -> ([Value]) -> Bool {
        let places = Dictionary(zip(table.columns.map(\.name), table.columns.indices)) { first, _ in first }
        func text(_ column: String, _ row: [Value]) -> String? { places[column].flatMap { row[$0].asText } }
        let (privileges, tenant, subject) = (context.privileges, login.tenant, identity.subject)
        let roles = privileges.roles
        switch owner {
        case .nobody: return { _ in false }
        case .session: return { roles.contains(text("user", $0) ?? "") && text("subject", $0) == subject }
        case .role: return { roles.contains(text("owner", $0) ?? "") }
        case .tenant: return { text("name", $0) == tenant }
        case .mirror:
            let catalog = tableCatalog
            return { row in
                roles.contains(
                    catalog.table(schema: text("schema", row) ?? "", name: text("mirror", row) ?? "")?.owner ?? "")
            }
        case .dataset:
            let readable = context.datasetDirectory.all.filter {
                (try? privileges.requireWhole($0.spec, for: "")) != nil
            }
            let names = Set(readable.flatMap { [$0.spec.name, $0.spec.qualifiedName.description] })
            let all: Set<String> = Set(context.datasetDirectory.all.map(\.spec.qualifiedName.description))
            return { row in
                let label: String = text("dataset", row) ?? ""
                // A shard has its dataset's name and a suffix.
                let end: String.Index? = all.contains(label) ? nil : label.lastIndex(of: "#")
                return text("tenant", row) == tenant && names.contains(String(label[..<(end ?? label.endIndex)]))
            }
        }
    }
}
