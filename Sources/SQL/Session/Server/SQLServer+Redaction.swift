internal import Base
package import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit

extension SQLServer {
    /// A system table whose statement texts and errors, which both hold constants, are shown only to administrators and
    /// to members of the role that ran them. Rows are redacted before the engine has them, so no filter can probe them.
    package func redacting(_ table: SystemTable) -> SystemTable {
        let hidden = table.columns.indices.filter { ["query", "error"].contains(table.columns[$0].name) }
        guard !hidden.isEmpty, let user = table.columns.firstIndex(where: { $0.name == "user" }) else { return table }
        var redacted = table
        redacted.rows = { [registry] () throws(LeibrixError) in
            var rows = try table.rows()
            guard let number = ScanningSession.number else { return rows }
            let reader = registry.session(number: number)
            if reader?.user.isAdministrator == true { return rows }
            let roles = reader?.context.privileges.roles ?? []
            for row in rows.indices where !roles.contains(rows[row][user].asText ?? "") {
                for column in hidden where !rows[row][column].isNull { rows[row][column] = "<insufficient privilege>" }
            }
            return rows
        }
        return redacted
    }
}
