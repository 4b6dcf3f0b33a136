internal import Base
package import Catalog
internal import Columnar
internal import Session
package import StreamHost
package import TableEngine

/// Adds the policies of a tenant's tables and materialized views to leibrix.policies, which lists those of datasets.
package struct PolicyDescription: Sendable {
    let tenant: String
    let tables: TableEngine
    weak let streams: StreamHost?
    let datasets: @Sendable () -> DatasetDirectory

    package init(
        tenant: String, tables: TableEngine, streams: StreamHost?, datasets: @escaping @Sendable () -> DatasetDirectory
    ) {
        self.datasets = datasets
        self.tenant = tenant
        self.tables = tables
        self.streams = streams
    }

    package func extending(_ ofDatasets: SystemTable) -> SystemTable {
        let columns = ofDatasets.columns + [.init("command", .varchar), .init("with_check", .varchar)]
        return SystemTable(schema: ofDatasets.schema, name: ofDatasets.name, columns: columns) {
            () throws(LeibrixError) in
            try ofDatasets.rows().map { $0 + ["SELECT", .null] } + rows()
        }
    }

    private func rows() -> [[Value]] {
        let (catalog, directory) = (tables.catalog, datasets())
        var secured = catalog.tables.map { (DatasetName(schema: $0.schema, name: $0.name), $0.rowSecurity) }
        secured += catalog.views.map { (DatasetName(schema: $0.schema, name: $0.name), $0.rowSecurity) }
        for (name, security) in catalog.hostViewSecurity where streams?.object(name) != nil {
            secured.append((DatasetName(schema: TableCatalog.publicSchema, name: name), security))
        }
        return secured.sorted { $0.0.key < $1.0.key }.flatMap { relation, security in
            security.shown(catalog, directory).policies.sorted { $0.key < $1.key }.map { name, policy -> [Value] in
                [
                    .string(tenant), .string(relation.description), .string(name), .boolean(!policy.isRestrictive),
                    .list(policy.roles.sorted().map { .string($0) }), .optional(policy.using?.text),
                    .boolean(security.isEnabled), .string(policy.command.rawValue), .optional(policy.check?.text),
                ]
            }
        }
    }
}
