// Rows of schema leibrix for an instance of the engine. The instance keeps what makes them for as long as it lives, and they are made by parts that keep the
// instance: `close` ends that circle, or nothing of a tenant that is given up would ever go.
internal import Columnar
internal import Platform
internal import Base
package import Catalog
package import DuckDBKit
internal import Synchronization

package final class SystemRows: Sendable {
    private let tables: Lock<[String: SystemTable]>

    package init(_ tables: [SystemTable]) {
        self.tables = Lock(Dictionary(tables.map { ("\($0.schema).\($0.name)", $0) }) { $1 })
    }

    package var relations: [RelationChange] {
        tables.withLock { Array($0.values) }.map { table in
            let name = "\(table.schema).\(table.name)"
            return .virtual(
                schema: table.schema, name: table.name, columns: table.columns.map { RelationColumn($0.name, $0.type) },
                rows: { [self] () throws(LeibrixError) in
                    guard let table = tables.withLock({ $0[name] }) else { return [] }
                    return try table.rows()
                })
        }
    }

    package func close() {
        // They end where nobody waits for the lock.
        let gone = tables.withLock { tables in
            defer { tables = [:] }
            return tables
        }
        _ = gone
    }
}
