internal import Base
internal import Caching
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

/// Prepared statements that ask nothing of their session, for all sessions: a text sent again is neither parsed nor planned again,
/// and where an index answers, nor is one that differs in its constants alone. A key holds everything a plan depends on.
final class StatementCache: Sendable {
    struct Key: Hashable {
        @Bytewise var sql: String
        var profile: ExecutionProfile
        var relations: UInt64
        var tables: PlanVersion
        var clientTypes: [DataType?]
        /// Sizes of the lifted constants; empty for a text as it was sent.
        var classes: [UInt16] = []

        fileprivate var unversioned: Key {
            var key = self
            (key.relations, key.tables) = (0, PlanVersion(catalog: 0, transaction: 0))
            return key
        }

        fileprivate var entryBytes: Int { KeptStatements.prepared.bytes(ofText: sql, settings: profile.key) }

        /// The text tells nearly all apart; the rest is compared.
        func hash(into hasher: inout Hasher) { hasher.combine(sql) }
    }

    /// What is known of a text without its constants.
    enum Shape: Sendable {
        /// Sent once.
        case seen
        /// Its constants have to stay.
        case whole
        case lifted(PreparedStatement)
    }

    private let statements: VersionedCache<Key, PreparedStatement> = KeptStatements.prepared.makeCache(
        countMax: SessionLimits.plansMax)
    private let overDatasets: VersionedCache<Key, PreparedStatement> = KeptStatements.overDatasets.makeCache(
        countMax: SessionLimits.plansMax)
    private let shapes: VersionedCache<Key, Shape> = KeptStatements.shapes.makeCache(countMax: SessionLimits.plansMax)

    var caches: [any MemoryHolder] { [statements, overDatasets, shapes] }

    func statement(_ key: Key) -> PreparedStatement? { statements.value(for: key, version: key.relations) }

    func keep(_ statement: PreparedStatement, for key: Key) {
        statements.insert(statement, for: key, version: key.relations, bytes: key.entryBytes)
        if Self.dependencies(of: statement) != nil {
            overDatasets.insert(statement, for: key.unversioned, bytes: key.entryBytes)
        }
    }

    /// A query over datasets from before a change of the catalog that did not touch it.
    func survivor(_ key: Key) -> PreparedStatement? {
        let known = overDatasets.value(for: key.unversioned)
        return known.flatMap(Self.dependencies)?.hold == true ? known : nil
    }

    private static func dependencies(of statement: PreparedStatement) -> Dependencies? {
        guard case .engine(let plan)? = statement.sessionPlan, plan.description.isCacheable,
            let facts = plan.description.datasetFacts
        else { return nil }
        // Its GROUP BY relies on a primary key, which may be dropped while the rows stay.
        guard plan.parsed.text.notes.tables == nil else { return nil }
        return facts.dependencies
    }

    func shape(_ key: Key) -> Shape? { shapes.value(for: key, version: key.relations) }
    func keep(_ shape: Shape, for key: Key) {
        shapes.insert(shape, for: key, version: key.relations, bytes: key.entryBytes)
    }
}
