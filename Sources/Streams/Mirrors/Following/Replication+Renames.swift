// A server that stands in for its source answers by the source's names, so a mirror takes its table's new one.
//
//   1. An ordinary statement renames the mirror, with its owner's rights.
//   2. The mirror gives up its claim to the old name. A table that gets it later is a new one.
//
// Each step is found again at the next check, so a crash between them does no harm.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

extension Replication {
    /// Leaves a mirror alone that a user has given a name of their own.
    func followRenames(of mirrors: [MirroredTable]) throws(LeibrixError) {
        guard let server = statements.base, server.standsInForSource else { return }
        for mirror in mirrors where mirror.isRunning {
            guard let former = mirror.source.firstPath else { continue }
            let (local, wanted): ([String], [String]) = ([mirror.table.schema, mirror.table.name], mirror.source.path)
            if local == wanted {
                let transaction = try MirrorTransaction(engine)
                try transaction.update(mirror.id) { $0.source.firstPath = nil }
                try transaction.commit()
            } else if local == former, engine.catalog.lookup(schema: wanted[0], name: wanted[1]) == nil {
                rename(mirror, to: wanted, server)
            }
        }
    }

    /// The statement may wait for locks, which the log must not. New tables are not imported meanwhile.
    private func rename(_ mirror: MirroredTable, to path: [String], _ server: any MirrorStatements) {
        guard shared.discovery.withLock({ $0.importing.isEmpty }) else { return }
        shared.discovery.withLock { $0.importing = [path] }
        let (schema, table): (String, TableDefinition) = (sqlIdentifier(path[0]), mirror.table)
        var steps: [String] = []
        if !engine.catalog.hasSchema(path[0]) {
            steps = ["CREATE SCHEMA \(schema)", "GRANT USAGE ON SCHEMA \(schema) TO PUBLIC"]
        }
        if table.schema != path[0] {
            steps.append("ALTER TABLE \(DatasetName(schema: table.schema, name: table.name).sql) SET SCHEMA \(schema)")
        }
        if table.name != path[1] {
            steps.append("ALTER TABLE \(schema).\(sqlIdentifier(table.name)) RENAME TO \(sqlIdentifier(path[1]))")
        }
        Task { [shared, steps] in
            defer { shared.discovery.withLock { $0.importing = [] } }
            do throws(LeibrixError) { _ = try await server.run(steps, as: table.owner) } catch {
                Log.warning("mirror.rename", .text("mirror", table.name), .text("error", error.description))
            }
        }
    }
}
