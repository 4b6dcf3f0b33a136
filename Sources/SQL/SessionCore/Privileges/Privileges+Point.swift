package import Base
internal import Catalog
internal import SQLPlanning

extension Privileges {
    /// What a point statement needs: its general form's, and the sequences that it asks for numbers.
    package func requirePrivileges(_ statement: PointStatement) throws(LeibrixError) {
        for table in statement.tables {
            for privilege in statement.privileges { try require(privilege, on: table.definition) }
        }
        if case .change(let change) = statement.general { try change.requirePrivileges(self) }
        guard case .insert(let insert) = statement.plan, let row = insert.rows.first else { return }
        for case .next(let id) in row where !insert.table.columns.contains(where: { $0.identity?.sequence == id }) {
            if let sequence = context.tableCatalog.sequence(id) { try require(oneOf: [.usage, .update], on: sequence) }
        }
    }
}
