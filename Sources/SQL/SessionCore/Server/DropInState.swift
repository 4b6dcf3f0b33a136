package import Base
package import Collations
internal import DuckDBKit
package import Platform

/// What a database that stands in for a source knows of it while it runs.
package final class DropInState: Sendable {
    /// nil unless `leibrix up --drop-in` runs.
    package let rightsCheck = Lock<RightsCheck?>(nil)
    private let current = Lock<DatabaseCollations?>(nil)
    private let database: Database

    init(_ database: Database) { self.database = database }

    /// nil where all text has the order of its bytes.
    package var collations: DatabaseCollations? { current.withLock { $0 } }

    /// Blocks. The engine has them as a macro, so a change ends every plan and result that was kept.
    package func use(_ collations: DatabaseCollations?) throws(LeibrixError) {
        guard collations != self.collations else { return }
        try database.connect().makeDialectMacro(collations?.engineMacro ?? "DROP MACRO lbx_collations")
        current.withLock { $0 = collations }
    }
}
