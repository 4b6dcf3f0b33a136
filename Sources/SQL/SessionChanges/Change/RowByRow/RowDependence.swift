internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

/// Says that a change's rows may depend on its earlier rows, as `max(no) + 1` in a volatile function does.
/// It is judged by the names in the texts; a false positive costs only time.
struct RowDependence: Sendable {
    /// Functions that the engine would inline, and so compute from the statement's snapshot.
    private let inlined: Set<String>

    private static let sequenceReaders: Set = ["currval", "lastval"]

    /// nil where the rows can be computed in batches.
    init?(_ change: ChangeStatement, _ text: SQLText, _ table: TableDefinition, _ catalog: TableCatalog) {
        var (end, omitted) = (text.bytes.count, table.columns)
        switch change {
        case .delete: return nil
        case .update(let update): (end, omitted) = (update.condition?.lowerBound ?? end, [])
        case .merge: break
        case .insert(let insert):
            if case .defaults = insert.source { return nil }
            if case .values(let rows, _) = insert.source, rows.count == 1 { return nil }
            omitted.removeAll { column in insert.columns.contains { $0.name == column.name } }
        }
        let names = Set(text.tokens(in: 0..<end).lazy.filter(\.isName).compactMap(text.name))
        let defaulted = names.contains("default") ? table.columns : omitted
        let returned = change.returning.map { text.tokens(in: $0.range).compactMap(text.name) } ?? []
        self.init(names: names, returned: returned, defaulted: defaulted, table, catalog)
    }

    init?(
        names: Set<String> = [], returned: [String] = [], defaulted: [TableColumn], _ table: TableDefinition,
        _ catalog: TableCatalog
    ) {
        guard !table.isSource else { return nil }
        let defaults = Set(defaulted.compactMap(\.defaultSQL).flatMap(TableCatalog.names))
        // The engine keeps the calls of one select list in row order itself; these are in different ones.
        let draws = names.contains("nextval") || names.contains("default")
        let triggers = table.triggers("BEFORE", "INSERT", isOfRows: true).compactMap { catalog.function($0.function) }
        let later = returned + (draws ? defaults : []) + triggers.map(\.body).flatMap(TableCatalog.names)
        let readers = Self.readers(of: table, among: names.union(defaults), or: Self.sequenceReaders, catalog)
        guard !readers.isEmpty || !Self.sequenceReaders.isDisjoint(with: later) else { return nil }
        // Where several schemas have a name, the text does not tell which of them has the other macro.
        inlined = Set(readers.filter(\.isInlinedVolatile).map(\.name)).filter { name in
            !catalog.namesakes.contains(name)
                || catalog.functions.allSatisfy { $0.name != name || $0.isInlinedVolatile }
        }
    }

    /// The VOLATILE functions of these names that may read the table, or call one of the `others`.
    static func readers(
        of table: TableDefinition, among names: Set<String>, or others: Set<String> = [], _ catalog: TableCatalog
    ) -> [FunctionDefinition] {
        let ownTable = catalog.view(table.id)?.partition.flatMap { catalog.table($0.table) } ?? table
        let state: Set<String> = others.union([table.name, ownTable.name, "execute"])
        return catalog.functions.filter { function in
            function.volatility == "VOLATILE" && !function.returnsSet && names.contains(function.name)
                && catalog.reaches(state, from: function.body)
        }
    }

    /// The query with calls to the session in the place of inlined functions.
    func callingSession(_ query: RewrittenSQL, of text: SQLText) -> RewrittenSQL {
        guard !inlined.isEmpty else { return query }
        let pieces = query.pieces.map { piece -> RewrittenSQL.Piece in
            guard case .replacement(let sql, let origin) = piece, let part = try? SQLText(sql) else { return piece }
            var edits = TextEdits(part)
            for (token, next) in zip(part.tokens, part.tokens.dropFirst()) where next.kind == .leftParen {
                guard let name = part.name(token), inlined.contains(name) else { continue }
                edits.replace(token.range, sqlIdentifier(name + FunctionMacros.calledSuffix))
            }
            return .replacement(edits.sql, origin: origin)
        }
        return RewrittenSQL(bytes: text.bytes, pieces: pieces)
    }
}
