internal import Analyzer
internal import DuckDBKit
internal import SQLSyntax
internal import SessionAdministration
internal import StreamHost
internal import TableEngine

extension SQLServer {
    /// Views over tables that were stored without a meaning get that of their SELECT, in UTC as before. Before the streams start; blocks.
    package func renewViews() {
        streams?.renewViews { query in
            guard var text = try? SQLText(query), let catalog = tables?.catalog else { return nil }
            let namespace = Namespace(catalog, searchPath: ["public"]) { _, _ in nil }
            var analysis: Analysis? = StatementSyntax(query).map { QueryAnalyzer.analyze($0, in: namespace) }
            analysis?.forgetShownPadding()
            text.notes.meanings = analysis?.meanings ?? [:]
            // Their columns keep their places.
            text.notes.meanings = text.notes.meanings.filter { if case .columns = $0.value { false } else { true } }
            text = text.spellingOutEnumerations(of: catalog)
            return (try? StreamText(text, [.source(0..<text.bytes.count)], nil, isPostgres: true)).map {
                QueryMeaning(text: $0.engineText, dialect: .postgres, dayOrder: .monthFirst, timeZone: "UTC", searchPath: ["public"])
            }
        }
    }
}
