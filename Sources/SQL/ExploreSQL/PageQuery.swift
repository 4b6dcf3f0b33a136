public import Base
internal import SQLSyntax

/// A visitor's statement that has passed the restricted grammar.
public struct PageQuery {
    /// A name in the innermost query, and the column that it stands for.
    struct Reference {
        let written: RestrictedParser.ColumnReference
        /// nil for the page's relation.
        let join: String?
        let column: String

        /// Its name in pages and models.
        var field: String { join.map { "\($0).\(column)" } ?? column }
    }

    let page: PageRelations
    let parser: RestrictedParser
    let columns: [String?: [String]]
    /// By their first tokens. nil unless the innermost query reads the page's relations as the console does, and each
    /// of its names is certainly one column.
    let references: [Int: Reference]?

    /// `columns` are those of each join by its alias, and under nil those of the page's relation. Throws
    /// `permissionDenied` for a statement that is not of the page's grammar.
    public init(_ sql: String, of page: PageRelations, columns: [String?: [String]]) throws(LeibrixError) {
        let parser: RestrictedParser = try page.parse(sql)
        self.page = page
        self.parser = parser
        self.columns = columns
        references = Self.resolve(parser, page, columns)
    }

    /// Whether `rewritten` casts each use of an enum that needs it. Otherwise the sources must give enums as text.
    public var castsEnums: Bool { references != nil }

    /// The statement with a subquery in the place of each relation. `enums` are the fields that are enums in those.
    /// Throws `permissionDenied` if the visitor compares one by its order.
    public func rewritten(enums: Set<String>, published: PublishedTerms, source: (PageRelations.Read) -> String)
        throws(LeibrixError) -> String
    {
        var edits: TextEdits = TextEdits(parser.text)
        for (use, read) in zip(parser.relations, page.reads(parser, columns: columns)) {
            edits.replace(
                use.range, " " + source(read) + (use.hasAlias ? "" : " AS \(sqlIdentifier(use.relation.name)) "))
        }
        try castEnums(enums, published, in: &edits)
        return edits.sql
    }

    private static func resolve(_ parser: RestrictedParser, _ page: PageRelations, _ columns: [String?: [String]])
        -> [Int: Reference]?
    {
        let innermost: Range<Int> = parser.innermost
        let end: Int = parser.text.token(at: innermost.upperBound - 1).end
        let joins: [String] = parser.relations.compactMap { $0.join }
        let names: Set<String> = Set((joins + [page.root.name]).map { $0.lowercased() })
        guard let first = parser.relations.first, first.relation == page.root, !first.hasAlias,
            names.count == joins.count + 1, parser.relations.allSatisfy({ $0.range.upperBound <= end }),
            parser.queries == 1 || !parser.terms.contains(where: { $0.kind == .star && innermost.overlaps($0.places) })
        else { return nil }
        // The engine ignores the case of names.
        var byName: [String: [(join: String?, column: String)]] = [:]
        for join in [nil] + joins.map({ Optional($0) }) {
            for column in columns[join] ?? [] { byName[column.lowercased(), default: []].append((join, column)) }
        }
        var references: [Int: Reference] = [:]
        for written in parser.columns where innermost.overlaps(written.places) {
            let name: String = written.path[written.path.count - 1]
            let found: [(join: String?, column: String)] = (byName[name.lowercased()] ?? []).filter {
                written.path.count == 1 || written.path[0] == ($0.join ?? page.root.name)
            }
            guard found.count == 1, found[0].column == name else { return nil }
            references[written.places.lowerBound] = Reference(written: written, join: found[0].join, column: name)
        }
        return references
    }
}
