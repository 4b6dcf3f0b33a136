package import Analyzer
package import Base
internal import DuckDBKit

/// The columns of a query that could not be analyzed before the engine saw it: it may have DuckDB's meaning, or needs DuckDB's grammar. Asked at most once a
/// shape of query: constants change neither names nor origins.
package struct OutputQuestion: Sendable {
    /// The client's text.
    package let text: String
    package let namespace: Namespace
    package let cache: StatementCache
    /// nil: not worth keeping.
    package let key: StatementCache.Key?
    let versions: StatementCache.Versions
    package let isPostgres: Bool

    package init(
        text: String, namespace: Namespace, cache: StatementCache, key: StatementCache.Key?,
        versions: StatementCache.Versions, isPostgres: Bool
    ) {
        self.versions = versions
        (self.text, self.namespace, self.cache, self.key, self.isPostgres) = (text, namespace, cache, key, isPostgres)
    }

    /// On a pool thread. `engineText` is what is asked when no parser reads the client's text; its casts are not the client's. nil where the engine's
    /// names are to stay.
    func ask(_ connection: Connection, engineText: String) -> [AnalyzedColumn]? {
        cache.analysis(key, at: versions) {
            if let own = StatementSyntax(text) ?? Self.syntax(text, connection) { return QueryAnalyzer.analyze(own, in: namespace, isPostgres: isPostgres) }
            var analysis = Self.syntax(engineText, connection).map { QueryAnalyzer.analyze($0, in: namespace, isPostgres: isPostgres) }
            let columns = analysis?.columns?.map(\.inDuckDB)
            analysis?.columns = columns
            return analysis
        }?.columns
    }

    private static func syntax(_ sql: String, _ connection: Connection) -> StatementSyntax? {
        let sql = AbridgedText(sql)?.sql ?? sql
        return connection.syntaxTree(of: sql).flatMap { StatementSyntax(engineTree: $0, of: sql) }
    }
}

extension Connection {
    /// A query as the engine's parser sees it; nil when it cannot read it.
    package func syntaxTree(of sql: String) -> JSON? { tree(of: sql, .sparse).flatMap { try? JSON.parse($0) } }
}
