package import Base
package import Catalog
package import Columnar
internal import Platform

/// What mirrors need of the SQL layer above them.
package protocol MirrorStatements: Sendable {
    /// In one transaction. Returns the first row of the last statement.
    func run(_ statements: [String], as user: String) async throws(LeibrixError) -> [Value]
    /// Each parameter is an array of texts.
    func rows(of query: String, parameters: [[Value]], as user: String) async throws(LeibrixError) -> [[Value]]
    /// Runs a CREATE VIEW, and commits what `amend` makes of its view in the place of `old`.
    func createView(
        _ sql: String, named name: DatasetName, replacing old: TableID?, as user: String,
        amend: @Sendable (ViewDefinition) throws(LeibrixError) -> ViewDefinition
    ) async throws(LeibrixError)
    /// Runs statements that create all overloads of a function, gives those the origin, and drops the imported ones
    /// that they have not replaced.
    func replaceFunctions(
        named name: DatasetName, by statements: [String], origin: MirrorOrigin?, isPublic: Bool, as user: String
    ) async throws(LeibrixError)
    func datasets(of catalog: String) -> [LocalDataset]
    func isAdministrator(_ user: String) -> Bool
    /// Whether `leibrix up --drop-in` has set the database up.
    var standsInForSource: Bool { get }
    /// The OIDs of the source's collations that order text here as they do there.
    func collations(of catalog: String) -> Set<String>
    /// Lets queries cast to the types of a catalog that is about to be committed. Blocks.
    func announceTypes(of new: TableCatalog, after old: TableCatalog) throws(LeibrixError)
}

private final class Outcome<T: Sendable>: Sendable {
    let result = Lock<Result<T, LeibrixError>?>(nil)
    let done = Doorbell()
}

/// `MirrorStatements` for a thread that may block.
struct BlockingStatements: Sendable {
    /// nil until the server can run statements.
    let base: (any MirrorStatements)?
    let check: CancellationCheck

    func required() throws(LeibrixError) -> any MirrorStatements {
        guard let base else { throw LeibrixError(.shuttingDown, "the server runs no statements yet") }
        return base
    }

    func wait<T: Sendable>(for body: @escaping @Sendable (any MirrorStatements) async throws(LeibrixError) -> T)
        throws(LeibrixError) -> T
    {
        let (base, outcome) = (try required(), Outcome<T>())
        Task {
            do throws(LeibrixError) {
                let value = try await body(base)
                outcome.result.withLock { $0 = .success(value) }
            } catch { outcome.result.withLock { $0 = .failure(error) } }
            outcome.done.ring()
        }
        while true {
            if let result = outcome.result.withLock({ $0 }) { return try result.get() }
            try check()
            outcome.done.wait(milliseconds: 50)
        }
    }
}

extension LeibrixError {
    /// Whether the statement itself is at fault, so that running it again would not help. The other classes of
    /// SQLSTATE are of connections, conflicts, resources, locks, cancellation and I/O.
    var isOfStatement: Bool { !["08", "25", "40", "53", "55", "57", "58"].contains(String(sqlState.prefix(2))) }
}
