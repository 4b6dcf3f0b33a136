internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax

/// What a stored query makes of a relation's columns, by the analyzer's resolution of its names. Where that is
/// incomplete, a column counts as read if the text may name it.
struct ColumnReads {
    private let query: String
    private let searchPath: [String]
    private let catalog: TableCatalog
    /// nil where a name or a star could not be resolved.
    private let origins: (named: [AnalyzedColumn.Origin], starred: [AnalyzedColumn.Origin])?

    init(_ query: String, searchPath: [String], in catalog: TableCatalog) {
        (self.query, self.searchPath, self.catalog) = (query, searchPath, catalog)
        guard let uses = ColumnUses.of(query, in: Namespace(catalog, searchPath: searchPath) { _, _ in nil }),
            uses.isWhole, !query.mayName("natural"), !query.mayName("using"),
            uses.references.values.allSatisfy({ $0.column.path != nil }),
            uses.stars.values.allSatisfy({ $0.columns != nil })
        else {
            origins = nil
            return
        }
        let starred = uses.stars.values.flatMap { $0.columns ?? [] }
        origins = (uses.references.values.compactMap(\.column.origin), starred.compactMap(\.origin))
    }

    init(_ view: ViewDefinition, in catalog: TableCatalog) {
        let schemas = view.reads.compactMap { catalog.table($0)?.schema ?? catalog.view($0)?.schema }
        let path = schemas.filter { $0 == TableCatalog.publicSchema } + schemas + [TableCatalog.publicSchema]
        self.init(view.definition, searchPath: path, in: catalog)
    }

    /// `place` counts from 0. A view has `width` columns, although its star may have grown since.
    func reads(_ name: String, at place: Int, of relation: TableID, width: Int = .max) -> Bool {
        guard let origins else { return query.mayRead(column: name) }
        if origins.named.contains(where: { $0.isColumn(place, of: relation) }) { return true }
        guard origins.starred.contains(where: { $0.isColumn(place, of: relation) }) else { return false }
        let shown = analysis(in: catalog)?.columns?.firstIndex { $0.origin?.isColumn(place, of: relation) == true }
        return shown ?? 0 < width
    }

    /// Whether its names find columns of the same names in a later catalog. A list of aliases goes by places.
    func keepsNames(in later: TableCatalog) -> Bool {
        func names(in catalog: TableCatalog) -> [Int: String]? {
            let uses = ColumnUses.of(query, in: Namespace(catalog, searchPath: searchPath) { _, _ in nil })
            return uses?.references.compactMapValues { reference in
                reference.column.origin.flatMap {
                    catalog.columns(of: TableID($0.relation))?[Int($0.attribute) - 1].name
                }
            }
        }
        return origins == nil || names(in: catalog) == names(in: later)
    }

    /// Whether the text that the engine was given still means what was written, once a column has another type.
    func survives(_ change: ColumnChange, of relation: TableID, in later: TableCatalog) -> Bool {
        guard let new = change.new else { return false }
        if change.old.isNarrowerInteger(than: new) { return true }
        if case .enumeration(let old) = change.old {
            guard case .enumeration(let labels) = new else { return false }
            return Set(old).subtracting(labels).allSatisfy { !query.contains(sqlString($0)) }
        }
        guard let origins, let before = analysis(in: catalog), before.meanings == analysis(in: later)?.meanings else {
            return false
        }
        if change.old.widens(to: new) { return true }
        // Any type will do for a column that is only passed on.
        let selected = before.columns?.count { $0.origin?.isColumn(change.place, of: relation) == true } ?? 0
        return origins.named.count { $0.isColumn(change.place, of: relation) } <= selected
    }

    /// A view's columns with the types that its query has in a later catalog. nil where one is not known.
    func retyped(_ columns: [ColumnDefinition], after changes: [ColumnChange], in later: TableCatalog)
        -> [ColumnDefinition]?
    {
        let hasOtherScales = changes.contains { change in
            if case .decimal? = change.new { true } else { change.new == .numeric }
        }
        guard let before = analysis(in: catalog)?.columns, let after = analysis(in: later)?.columns,
            before.count >= columns.count
        else { return nil }
        var columns = columns
        for (place, column) in columns.enumerated() {
            // A star has grown since the view was created.
            let isSamePlace = place < after.count && after[place].name == before[place].name
            guard let new = isSamePlace ? after[place] : after.first(where: { $0.name == before[place].name }) else {
                return nil
            }
            if new.type == before[place].type {
                // The analyzer knows neither the labels of an enum nor the scale of a computed number.
                if case .enumeration = column.type, let type = changes.first(where: { $0.old == column.type })?.new {
                    columns[place].type = type
                }
                if hasOtherScales, new.origin == nil, case .decimal = column.type { columns[place].type = .numeric }
                continue
            }
            let stored = new.origin.flatMap { later.columns(of: TableID($0.relation))?[Int($0.attribute) - 1].type }
            guard let type = stored ?? new.type.flatMap({ PostgresType[$0.oid]?.dataType }) else { return nil }
            columns[place] = ColumnDefinition(column.name, type)
        }
        return columns
    }

    private func analysis(in catalog: TableCatalog) -> Analysis? {
        let namespace = Namespace(catalog, searchPath: searchPath) { _, _ in nil }
        return StatementSyntax(query).map { QueryAnalyzer.analyze($0, in: namespace) }
    }
}

/// A column's name is gone, or stands for another type.
struct ColumnChange {
    let name: String
    let place: Int
    let old: DataType
    let new: DataType?

    static func all(from old: [ColumnDefinition], to new: [ColumnDefinition]) -> [ColumnChange] {
        old.enumerated().compactMap { place, column in
            let type = new.first { $0.name == column.name }?.type
            return type == column.type
                ? nil : ColumnChange(name: column.name, place: place, old: column.type, new: type)
        }
    }
}

extension AnalyzedColumn.Origin {
    fileprivate func isColumn(_ place: Int, of id: TableID) -> Bool {
        relation == id.rawValue && attribute == place + 1
    }
}

extension TableCatalog {
    /// Of a table or view.
    func columns(of relation: TableID) -> [ColumnDefinition]? {
        table(relation)?.columns.map(\.definition) ?? view(relation)?.columns
    }
}

extension String {
    /// Whether this SQL has all words of a name.
    package func mayName(_ name: String) -> Bool {
        func words(_ text: String) -> Set<Substring> {
            Set(text.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" })
        }
        return words(name).isSubset(of: words(self))
    }

    /// Whether this SQL may read a column: by its name, by TABLE or NATURAL, or by a star in a select list.
    package func mayRead(column: String) -> Bool {
        guard let text = try? SQLText(self) else { return true }
        let words = text.tokens.map { text.string($0).lowercased() }
        let hasStar = words.indices.dropFirst().contains { place in
            words[place] == "*"
                && (["select", "distinct", "all", ",", "."].contains(words[place - 1])
                    || ["from", ","].contains(words.dropFirst(place + 1).first ?? ""))
        }
        return hasStar || mayName(column) || mayName("table") || mayName("natural") || mayName("columns")
    }
}
