// A view is a text, and a column that its table gets later could change what that means: a star would grow, and a name find the new column. Before that
// happens the view is written anew with these stars and names spelled out.
internal import Analyzer
internal import Base
internal import Catalog
internal import ColumnBinding
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension ViewHandler {
    /// Before a table or view gets columns of these names. `grows` is false where they take the place of others.
    func pinReaders(of relation: TableID, against names: Set<String>, grows: Bool = true, _ control: StatementControl) async throws(LeibrixError) {
        guard !names.isEmpty else { return }
        let changed = context.tableCatalog.withPartitions(relation)
        for var view in context.tableCatalog.views where view.partition == nil && !changed.isDisjoint(with: view.reads) {
            view.definition = context.boundDefinitions.definition(of: view)
            let text = try SQLText(view.definition)
            try refuseNaturalJoin(view, text, names, beside: changed)
            guard let definition = uses(view)?.pinning(names, stars: grows, in: text), definition != view.definition else { continue }
            let (whole, columns) = (context.tableCatalog.qualified(definition, of: view), view.columns)
            let isMaterialized: Bool = view.isMaterialized
            view.sql = try await context.planner.correcting(try context.server.parsed.parse(whole)) { (parsed) async throws(LeibrixError) in
                try await viewText(
                    try await context.planner.enginePlan(parsed, [], range: 0..<whole.utf8.count, tag: "SELECT"),
                    columns, nil, isMaterialized: isMaterialized
                ).sql
            }
            view.definition = definition
            let pinned = view
            try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(pinned) }
            context.noteDefinitions()
        }
    }

    /// The engine's text of a view, with the columns that its datasets have now. See `StarredRelations`.
    func fixingDatasetColumns(in sql: String, isMaterialized: Bool) async throws(LeibrixError) -> String {
        let (text, resolver): (SQLText, RelationResolver) = (try SQLText(sql), RelationResolver(context))
        guard !resolver.datasets(readBy: text).isEmpty, let tree = try await syntaxTree(of: sql) else { return sql }
        let starred: StarredRelations = StarredRelations(tree)
        // A join is maintained incrementally only if it names its dataset directly.
        guard !isMaterialized || starred.hasSetOperation else { return sql }
        var fixed: [(use: StarredRelations.Use, columns: [String])] = []
        for use in starred.uses {
            guard case .dataset(let record)? = resolver.resolve(use.schema, use.name) else { continue }
            fixed.append((use, try await context.columnNames(of: record.spec)))
        }
        return StarredRelations.fixing(fixed, in: text)
    }

    /// The definition with the same columns in the place of those stars, since dumps and `pinReaders` start from it.
    func spellingOutDatasetStars(of view: ViewDefinition) throws(LeibrixError) -> String {
        let fixed: Set<String> = StarredRelations.fixedColumns(in: try SQLText(view.sql))
        guard !fixed.isEmpty, var uses = uses(view) else { return view.definition }
        // The dialects name computed columns differently, so a star over any of those stays.
        uses.stars = uses.stars.filter { $0.value.columns?.allSatisfy { fixed.contains($0.path?.last ?? "") } == true }
        return uses.pinning([], stars: true, in: try SQLText(view.definition))
    }

    private func refuseNaturalJoin(_ view: ViewDefinition, _ text: SQLText, _ names: Set<String>, beside changed: Set<TableID>) throws(LeibrixError) {
        guard text.tokens.contains(where: { text.isWord($0, "natural") }) else { return }
        let others = view.reads.filter { !changed.contains($0) }.compactMap(context.tableCatalog.asTable).flatMap { $0.columns.map(\.name) }
        guard let name = (others + text.tokens.compactMap(text.name)).first(where: names.contains) else { return }
        throw LeibrixError(
            .notSupported, "a column \"\(name)\" would change the NATURAL JOIN of view \"\(view.name)\"", hint: "CREATE OR REPLACE the view with JOIN … USING first.")
    }

    /// Views that need a column of a table. In doubt they do.
    func views(reading column: String, of table: TableDefinition) -> [ViewDefinition] {
        guard let stored = context.tableCatalog.asTable(table.id), let place = stored.position(ofColumn: column) else { return [] }
        let own = context.tableCatalog.withPartitions(table.id)
        return context.tableCatalog.views.filter { view in
            guard view.partition == nil, !own.isDisjoint(with: view.reads), let text = try? SQLText(view.definition) else { return false }
            if text.tokens.contains(where: { text.isWord($0, "natural") }) { return true }
            let uses = uses(view)
            func isOther(_ used: ColumnUses.Column) -> Bool {
                used.origin.map { !own.contains(TableID($0.relation)) || $0.attribute != place + 1 } ?? (used.path != nil)
            }
            var others = Set(uses?.labels.keys.map { text.firstToken(from: $0) } ?? [])
            for (start, reference) in uses?.references ?? [:] where reference.column.path != nil {
                guard isOther(reference.column) else { return true }
                others.insert(text.firstToken(from: start) + 2 * (reference.names.count - 1))
            }
            if uses?.stars.values.contains(where: { $0.columns?.allSatisfy(isOther) == false }) == true { return true }
            let mayHaveStar = uses?.isWhole != true || uses?.stars.values.contains { $0.columns == nil } == true
            if mayHaveStar, view.columns.contains(where: { $0.name.lowercased() == column.lowercased() }) { return true }
            return text.tokens.indices.contains { text.name(text.tokens[$0])?.lowercased() == column.lowercased() && text.mayBeColumn($0) && !others.contains($0) }
        }
    }

    private func uses(_ view: ViewDefinition) -> ColumnUses? { ColumnUses.of(view.definition, in: context.planner.namespace(context.tableCatalog.path(of: view))) }
}

extension ColumnUses {
    /// The text with relations before these names, and with columns in the place of stars.
    fileprivate func pinning(_ names: Set<String>, stars expands: Bool, in text: SQLText) -> String {
        func spelled(_ path: [String]) -> String { path.map(sqlIdentifierIfNeeded).joined(separator: ".") }
        func range(_ start: Int, qualifiers: Int = 0) -> Range<Int> { start..<text.token(at: text.firstToken(from: start) + 2 * qualifiers).end }
        var edits = TextEdits(text)
        for (start, reference) in references where start >= 0 && reference.names.count == 1 && names.contains(reference.names[0]) {
            if let path = reference.column.path { edits.replace(range(start), spelled(path)) }
        }
        for (start, label) in labels where start >= 0 && names.contains(label.name) { edits.replace(range(start), String(label.item)) }
        for (start, star) in stars where expands && start >= 0 {
            guard let paths = star.columns?.compactMap(\.path), paths.count == star.columns?.count else { continue }
            // SELECT*FROM needs no blanks, and names do.
            let place = range(start, qualifiers: star.names.count)
            let (before, behind) = (text.token(at: text.firstToken(from: start) - 1), text.token(at: text.firstToken(from: place.upperBound)))
            let list = paths.map(spelled).joined(separator: ", ")
            edits.replace(place, (before.end == start ? " " : "") + list + (behind.isName && behind.start == place.upperBound ? " " : ""))
        }
        return edits.sql
    }
}

extension TableCatalog {
    fileprivate func withPartitions(_ id: TableID) -> Set<TableID> { Set([id] + views.filter { $0.partition?.table == id }.map(\.id)) }
}
