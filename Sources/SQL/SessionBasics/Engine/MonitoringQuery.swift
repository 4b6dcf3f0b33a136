internal import DuckDBKit
package import SQLSyntax

/// Recognizes the queries for which an administrator may use the engine's reserve: those that list sessions and
/// statements, or cancel them. The text decides whether a query is planned there, and its plan whether it runs there.
package enum MonitoringQuery {
    private static let systemTables: Set<String> = ["sessions", "queries", "locks"]
    private static let subjects: Set<String> = systemTables.union([
        "pg_stat_activity", "pg_locks", "pg_cancel_backend", "pg_terminate_backend",
    ])
    /// With these a query can take any time without reading a relation.
    private static let unbounded: Set<String> = [
        "recursive", "generate_series", "range", "repeat", "pg_sleep", "pg_sleep_for", "pg_sleep_until", "sleep_ms",
    ]

    package static func mayBe(_ text: SQLText) -> Bool {
        let names: [String] = text.tokens.compactMap { $0.isName ? text.name($0) : nil }
        return names.contains(where: subjects.contains) && !names.contains(where: unbounded.contains)
    }

    /// `names` are those that binding the text has looked up. Joins with pg_catalog give names to numbers.
    static func matches(_ text: SQLText, _ names: ReferencedObjects, _ references: some Sequence<SessionReference>)
        -> Bool
    {
        // Of the functions that the session serves, such as nextval and the advisory locks, only two belong here.
        for case .sequence(let function) in references where !subjects.contains(function) { return false }
        let readsNothingElse: Bool = names.relations.allSatisfy {
            $0.schema == "pg_catalog" || ($0.schema == "leibrix" && systemTables.contains($0.name.lowercased()))
        }
        return readsNothingElse && names.functions.isEmpty && mayBe(text)
    }
}
