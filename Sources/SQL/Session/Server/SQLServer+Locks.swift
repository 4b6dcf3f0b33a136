internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

extension SQLServer {
    /// leibrix.locks: what sessions hold and wait for, of relations, of each other's transactions, and of advisory locks.
    var locksTable: SystemTable {
        let columns: [DataType.Field] = [
            .init("session", .bigInt), .init("kind", .varchar), .init("schema", .varchar), .init("relation", .varchar), .init("relation_id", .bigInt),
            .init("transaction", .bigInt), .init("key", .bigInt), .init("key2", .integer), .init("mode", .varchar), .init("granted", .boolean),
            .init("waits_for", .bigInt),
        ]
        return SystemTable(schema: "leibrix", name: "locks", columns: columns) { [self] () throws(LeibrixError) in
            let catalog = tables?.catalog ?? TableCatalog()
            return (tables?.locks ?? []).map { row($0, catalog) } + advisoryLocks.all.map(row)
        }
    }

    private func row(_ lock: TableLock, _ catalog: TableCatalog) -> [Value] {
        let name = lock.relation.flatMap { id in
            catalog.table(id).map { ($0.schema, $0.name) } ?? catalog.view(id).map { ($0.schema, $0.name) } ?? catalog.sequence(id).map { ($0.schema, $0.name) }
        }
        return [
            .integer(Int64(lock.waiter ?? lock.owner)), .string(lock.relation == nil ? "transaction" : "relation"), .optional(name?.0), .optional(name?.1),
            .optional(lock.relation.map { Int64($0.rawValue) }), .integer(Int64(clamping: lock.transaction)), .null, .null, .string(lock.mode.rawValue),
            .boolean(lock.waiter == nil), .optional(lock.waiter.map { _ in Int64(lock.owner) }),
        ]
    }

    private func row(_ lock: (key: AdvisoryKey, session: Int32, isShared: Bool, isGranted: Bool)) -> [Value] {
        [
            .integer(Int64(lock.session)), "advisory", .null, .null, .null, .null, .integer(lock.key.first), .optional(lock.key.second.map { Int64($0) }),
            .string(lock.isShared ? "ShareLock" : "ExclusiveLock"), .boolean(lock.isGranted), .null,
        ]
    }
}
