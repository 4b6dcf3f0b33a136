// The columns that an expression can name: those of its own query's FROM, then those of the queries around it.
internal import SQLSyntax

/// What FROM, or a part of it, gives.
struct Sources {
    struct Relation {
        var schema: String?
        var name: String
        /// nil where they are not known.
        var columns: [AnalyzedColumn]?
        /// Of a change's table: the engine's relation has more columns than these.
        var hasHidden = false
        /// An unnest whose one column, of the same name, may be a struct.
        var offersFields: Bool = false
    }

    var relations: [Relation] = []
    /// What is found without a relation's name: USING makes one column of two.
    var columns: [AnalyzedColumn] = []
    /// Whether there are more columns than these.
    var isOpen = false
    /// The columns that USING has put first, which the engine leaves in their places.
    var moved: Set<String> = []
    /// Names that mean nothing here to PostgreSQL, and that the engine would find: the labels of the select list, and columns to the left of a subquery
    /// without LATERAL. In lower case.
    var lures: Set<String> = []
    /// In HAVING the engine takes a label before its own query's column, too.
    var isOfHaving = false

    init() {}

    init(schema: String? = nil, name: String?, columns: [AnalyzedColumn]?) {
        var columns = columns
        for place in columns?.indices ?? 0..<0 { columns?[place].owner = name }
        columns?.numberTwins()
        relations = name.map { [Relation(schema: schema, name: $0, columns: columns)] } ?? []
        self.columns = columns ?? []
        isOpen = columns == nil
    }

    /// How much there is to look through.
    var size: Int { columns.count + relations.count }

    /// What a star stands for.
    var all: [AnalyzedColumn]? { isOpen ? nil : columns }

    static func += (left: inout Sources, right: Sources) {
        left.relations += right.relations
        left.columns += right.columns
        left.isOpen = left.isOpen || right.isOpen
        left.moved.formUnion(right.moved)
    }
}

struct Scope {
    /// From the outermost query to the innermost.
    private var levels: [Sources] = []
    /// The items of WITH by their names in lower case, each with its columns where they are known.
    var common: [String: [AnalyzedColumn]?] = [:]
    /// Their names as they are.
    var commonNames: Set<String> = []
    private var namesOwners = false

    /// For windows and conditions of outer joins: CDuckDB has to know outer columns there, and knows them by their relation.
    var namingOwners: Scope {
        var scope = self
        scope.namesOwners = levels.count > 1
        return scope
    }

    var size: Int { levels.reduce(0) { $0 + $1.size } }

    func adding(_ sources: Sources) -> Scope {
        var scope = self
        scope.levels.append(sources)
        return scope
    }

    /// `t` or `schema.t`.
    func relation(_ names: some BidirectionalCollection<String>) -> Sources.Relation? {
        guard let name = names.last else { return nil }
        let schema = names.dropLast().last
        for level in levels.reversed() {
            let candidates = schema == nil ? level.relations : level.relations.filter { $0.schema == schema }
            if let place = candidates.places(of: name, \.name).first { return candidates[place] }
        }
        return nil
    }

    /// nil where there is none, or several, or where it may be one that is not known.
    func column(_ names: [String]) -> AnalyzedColumn? {
        guard let name = names.last else { return nil }
        guard names.count == 1 else { return relation(names.dropLast())?.columns?.column(named: name) }
        let level = levels.last { $0.isOpen || $0.columns.contains { $0.name == name } } ?? levels.last { !$0.columns.places(of: name, \.name).isEmpty }
        return level?.columns.column(named: name)
    }

    /// Whether the engine would find another relation before that of this name, since it ignores their case.
    func hidesByTwin(relation name: String) -> Bool {
        guard let depth = levels.lastIndex(where: { $0.relations.contains { $0.name == name } }) else { return false }
        return levels[(depth + 1)...].contains { $0.relations.contains { $0.name.isTwin(of: name) } }
    }

    func hasTwin(of name: String) -> Bool { levels.contains { $0.columns.contains { $0.name?.isTwin(of: name) == true || $0.engineName != nil && $0.name == name } } }

    /// The relation to write before a column's name, where the engine would find something nearer by that name.
    func owner(ofLured name: String) -> String? {
        let folded = name.lowercased()
        func lures(_ level: Sources) -> Bool { namesOwners || level.lures.contains(folded) || level.relations.contains { $0.name == name } }
        guard levels.contains(where: lures), let depth = levels.lastIndex(where: { $0.isOpen || !$0.columns.places(of: name, \.name).isEmpty }) else { return nil }
        let (nearer, merged) = (levels[(depth + 1)...], levels[depth].moved.contains(name) ? levels[depth].columns.column(named: name)?.owner : nil)
        let owners = levels[depth].relations.filter { $0.columns?.column(named: name) != nil && $0.name == merged ?? $0.name }
        let isLured = !nearer.isEmpty && levels[depth...].contains(where: lures) || levels[depth].isOfHaving && lures(levels[depth])
        guard owners.count == 1, isLured, !nearer.contains(where: { $0.relations.contains { $0.name == owners[0].name } }) else { return nil }
        return owners[0].name
    }

    /// The nearest unnest of which a name may be a field. nil if it may be anything else, or a field of several.
    func element(offering name: String) -> String? {
        let nearest = levels.last { $0.relations.contains(where: \.offersFields) }?.relations.filter(\.offersFields)
        guard let nearest, nearest.count == 1, name != "ordinality", relation([name]) == nil else { return nil }
        let isNoColumn = levels.allSatisfy { level in
            level.columns.places(of: name, \.name).isEmpty
                && level.relations.allSatisfy { $0.columns != nil || $0.offersFields }
        }
        return isNoColumn ? nearest[0].name : nil
    }

    /// The nearest unnest whose field of this name would come before a column of a query around it.
    func element(hidingOuter name: String) -> String? {
        guard let depth = levels.lastIndex(where: { $0.relations.contains(where: \.offersFields) }),
            levels[depth...].allSatisfy({ $0.columns.places(of: name, \.name).isEmpty }),
            levels[..<depth].contains(where: { !$0.columns.places(of: name, \.name).isEmpty })
        else { return nil }
        return levels[depth].relations.first(where: \.offersFields)?.name
    }

    /// Whether a name by itself is no column for certain.
    func lacks(_ name: String) -> Bool { levels.allSatisfy { !$0.isOpen && $0.columns.places(of: name, \.name).isEmpty } }

    /// The names that find a column here, with its relation's where that is not hidden by a nearer one; nil where none do.
    func path(to column: AnalyzedColumn) -> [String]? {
        guard let name = column.name else { return nil }
        return ((column.owner.map { [[$0, name]] } ?? []) + [[name]]).first { self.column($0) == column }
    }

    var isReordered: Bool { levels.last?.moved.isEmpty == false }

    /// `*` in its parts; nil where no name finds one of them.
    var starMeaning: TokenMeaning? {
        guard let own = levels.last, var rest = own.all?[...] else { return nil }
        var parts: [TokenMeaning.StarPart] = []
        while let first = rest.first {
            let run = rest.prefix { $0.owner == first.owner && !own.moved.contains($0.name ?? "") }
            // The engine may have other names for what is computed.
            if run.contains(where: { $0.origin == nil }), case let owners = own.relations.filter({ $0.name == first.owner }), owners.count == 1 {
                parts.append(.rest(of: owners[0].name, without: owners[0].columns?.filter { !run.contains($0) }.compactMap(\.name) ?? []))
                rest.removeFirst(run.count)
            } else {
                guard let names = path(to: rest.removeFirst()) else { return nil }
                parts.append(.column(names, cast: first.cast))
            }
        }
        return .columns(parts)
    }

    /// What `*` or `t.*` stands for.
    func star(_ names: [String]) -> [AnalyzedColumn]? { names.isEmpty ? levels.last?.all : relation(names)?.columns }
}

extension Array {
    /// Of those that have the name. Datasets keep their sources' spelling and the engine finds it in any case, so that counts where none has it exactly.
    func places(of name: String, _ own: (Element) -> String?) -> [Int] {
        let exact = indices.filter { own(self[$0]) == name }
        return exact.isEmpty ? indices.filter { own(self[$0])?.isTwin(of: name) == true } : exact
    }
}

extension [AnalyzedColumn] {
    func column(named name: String) -> AnalyzedColumn? {
        let found = places(of: name, \.name)
        return found.count == 1 ? self[found[0]] : nil
    }

    /// `AS t(a, b)`: the first columns have other names.
    func renamed(_ names: [String]) -> [AnalyzedColumn] {
        var columns = self
        for (place, name) in zip(indices, names) { columns[place].name = name }
        return columns
    }
}
