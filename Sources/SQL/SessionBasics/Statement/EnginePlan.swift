package import Catalog
internal import Columnar
package import SQLSyntax

/// A query planned for the engine: its rewritten text and what was learned by describing it.
package final class EnginePlan: Sendable {
    package let parsed: ParsedQuery
    package let rewritten: RewrittenSQL
    /// Put in front and behind by the server.
    package let prefix: String
    package let suffix: String
    package let description: Description
    package let tag: String
    /// Datasets that were not READY when it was planned, with those beside them: their sources answer as long as that is so.
    package let sourceNames: [String]
    /// As clients see them; `description.columns` has the engine's names.
    package let columns: [ResultColumn]
    package let scope: RowScope
    /// The engine's text, where the session has no part in it.
    private let plainText: EngineText?

    package init(
        parsed: ParsedQuery, rewritten: RewrittenSQL, prefix: String, suffix: String, description: Description,
        tag: String,
        sourceNames: [String] = [], types: [TypeDefinition] = [], scope: RowScope = .reader
    ) {
        self.parsed = parsed
        self.rewritten = rewritten
        self.prefix = prefix
        self.suffix = suffix
        self.description = description
        self.tag = tag
        self.sourceNames = sourceNames
        self.scope = scope
        columns = ResultColumn.all(description.columns, description.output, types)
        plainText =
            rewritten.references.isEmpty
            ? Self.text(parsed, rewritten, prefix, suffix, description.casts) { _ in "NULL" } : nil
    }

    /// Whether the text asks nothing of the session, so that it is the same for all.
    package var isPlain: Bool { rewritten.references.isEmpty }

    package func text(session: (SessionReference) -> String) -> EngineText {
        plainText ?? Self.text(parsed, rewritten, prefix, suffix, description.casts, session)
    }

    private static func text(
        _ parsed: ParsedQuery, _ rewritten: RewrittenSQL, _ prefix: String, _ suffix: String, _ casts: [Int: DataType],
        _ session: (SessionReference) -> String
    ) -> EngineText {
        let assembled = rewritten.assemble(session: session) { number, name in
            casts[number].map { "CAST(\(name) AS \($0))" } ?? name
        }
        return EngineText(assembled, source: parsed.text, prefix: prefix, suffix: suffix)
    }
}

/// Which rows of tables with policies a query sees. It names no user, so a plan that has it can be shared.
package enum RowScope: Sendable {
    /// Those that the user may SELECT.
    case reader
    /// The scans that give the ids of rows to change or lock see those that all the commands allow.
    case target([TableID], [TablePolicy.Command])
    /// For constraints and rewrites: all rows of these tables, and of the user's own.
    case integrity([TableID])
}
