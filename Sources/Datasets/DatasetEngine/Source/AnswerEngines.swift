internal import Base
internal import DuckDBKit
internal import Platform

/// DuckDB instances in which a fallback statement is described and its answer is read. Making one takes longer than
/// many a query, so a few are kept, emptied.
final class AnswerEngines: Sendable {
    typealias Engine = (database: Database, relations: RelationCatalog)

    private static let idleMax = 2
    private let idle = Lock<[(tenant: String, engine: Engine)]>([])

    func take(for tenant: String) throws(LeibrixError) -> Engine {
        let kept = idle.withLock { idle in idle.lastIndex { $0.tenant == tenant }.map { idle.remove(at: $0).engine } }
        if let kept { return kept }
        // One thread: the rows of an answer have an order.
        let database = try Database(DatabaseConfiguration(threads: 1))
        let connection = try database.connect()
        try connection.installDialectForDatasets()
        let relations = try RelationCatalog(attachingTo: connection, name: "leibrix")
        try connection.execute("SET enable_external_access = false")
        return (database, relations)
    }

    func giveBack(_ engine: Engine, of tenant: String) {
        let surplus = idle.withLock { idle in
            idle.append((tenant, engine))
            return idle.count > Self.idleMax ? idle.removeFirst().engine : nil
        }
        withExtendedLifetime(surplus) {}
    }
}
