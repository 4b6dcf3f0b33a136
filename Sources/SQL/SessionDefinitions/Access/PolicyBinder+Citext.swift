internal import Analyzer
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

extension PolicyBinder {
    /// A condition is enforced without the analyzer's casts. Beside a text, a citext would ignore the case that
    /// PostgreSQL sees, and show more rows.
    func requireWrittenCasts(in written: String, on relation: DatasetName) throws(LeibrixError) {
        guard let syntax = StatementSyntax("SELECT 1 FROM \(relation.sql) WHERE (\(written)\n)") else { return }
        let analysis: Analysis = QueryAnalyzer.analyze(syntax, in: context.planner.namespace)
        let casts: [TokenMeaning?] = analysis.required.map { analysis.meanings[$0] }
        guard casts.contains(.cast("text")) || casts.contains(.cast("text[]")) else { return }
        throw LeibrixError(
            .notSupported, "a policy cannot compare a citext with a text without a cast",
            hint: "Cast the text to citext to ignore the case, or the citext to text to see it.")
    }
}
