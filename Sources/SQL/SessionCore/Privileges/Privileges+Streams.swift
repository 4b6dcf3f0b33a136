// Who may read a stream, view or source, and insert into a source: its owner, administrators, and those whom GRANT names. What a stream reads
// it reads by the right of who made it, as a view does.
package import Base
internal import Catalog
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
package import StreamHost

extension Privileges {
    func require(_ privilege: TablePrivilege, on object: StreamObject) throws(LeibrixError) {
        if object.owner != context.user.name { try requireUsage(of: TableCatalog.publicSchema) }
        guard !mayUse(privilege, object.privileges, owner: object.owner) else { return }
        throw denied(object.kind.rawValue.lowercased(), object.name, privilege, object.owner)
    }

    /// The right to read what a stream's query names: tables, sources, streams and views.
    package func requireReadableInputs(_ stream: StreamObject, _ host: StreamHost) async throws(LeibrixError) {
        guard !context.user.isAdministrator else { return }
        let (tables, names) = try await host.pool.run { () throws(LeibrixError) in
            (try host.tables(in: stream), try host.relations(in: stream))
        }
        for table in tables {
            try require(.select, on: table)
            try requireUnrestricted(table.id, for: "streams, sinks and materialized views over it")
        }
        let resolver = RelationResolver(context)
        for (schema, name) in try SQLText(stream.query ?? "").relations(named: {
            context.rightsDirectory.has(name: $0)
        }) {
            if case .dataset(let record)? = resolver.resolve(schema, name) {
                try requireUsage(ofSchemaOf: record.spec)
            }
        }
        for spec in context.rightsDirectory.restricted
        where names.contains(where: { $0.lowercased() == spec.relationPath.name.lowercased() }) {
            try requireWhole(spec, for: "it in a stream")
        }
        for name in names { try requireReadable(stream: name, host) }
    }

    package func requireReadable(stream name: String, _ host: StreamHost) throws(LeibrixError) {
        if let object = host.object(name) ?? host.object(name.lowercased()) { try requireUnrestricted(object) }
        if let view = host.object(name)?.backedView.flatMap(context.tableCatalog.view) {
            try require(.select, on: view)
            return context.user.isAdministrator ? () : try requireOwnersRights(behind: view, ReferencedObjects())
        }
        if let object = host.object(name) ?? host.object(name.lowercased()) { try require(.select, on: object) }
    }

    /// Streams cannot be rolled back, and neither can what is granted on them.
    package func requireNoBlock(forGrantsOn streams: [StreamObject], _ tag: String, _ position: Int)
        throws(LeibrixError)
    {
        guard let first = streams.first, context.transaction.isBlock else { return }
        throw LeibrixError(
            .failedTransaction,
            "\(tag) on \(first.kind.rawValue.lowercased()) \(first.name) cannot run inside a transaction block",
            hint: "It cannot be rolled back: COMMIT first, or name tables alone.", position: position, sqlState: "25001"
        )
    }
}
