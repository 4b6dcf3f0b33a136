// What a query's result columns are called, and which relation's columns they are, as PostgreSQL tells its clients.
//
// The engine names a column without an alias by its expression's text (`count_star()`, `(a + b)`); PostgreSQL by a rule
// (count, ?column?), and clients show and look for those names. And a column that is a relation's own, perhaps through
// sub-selects, tells the relation's and the column's number. Both are read off the syntax tree that the engine's parser
// gives as JSON. Only what leaves the server is renamed: inside a query the engine's names stay what they are.
//
// A tree is followed as far as it is understood. Where it is not (COLUMNS(…), a table function whose columns nobody
// knows behind a star), the answer is nil, and the engine's names go out as they are.
internal import Base

/// Numbers of a relation and its columns, the first column being 1.
public struct RelationNumbers: Sendable {
    public var oid: UInt32
    public var columns: [String]
    /// As they were declared, where the stored type does not say it; empty where that is so of none.
    public var declared: [DeclaredType?]
    public init(oid: UInt32, columns: [String], declared: [DeclaredType?] = []) {
        self.oid = oid
        self.columns = columns
        self.declared = declared
    }
}

/// A relation of the catalog by schema and name.
public typealias RelationLookup = @Sendable (_ schema: String, _ name: String) -> RelationNumbers?

struct OutputColumn: Sendable, Equatable {
    struct Origin: Sendable, Equatable {
        var table: UInt32
        var attribute: Int16
        var declared: DeclaredType?
    }

    /// nil leaves the engine's.
    var name: String?
    var origin: Origin?
    /// NULL and nothing more: the engine takes it for a number.
    var isNull = false
}

struct OutputColumns {
    /// A column as the queries around it see it.
    struct Source {
        /// nil where the engine makes a name of an expression: then nobody is known to refer to it.
        var name: String?
        /// What it is called on the wire if a star lets it through; nil leaves the engine's name.
        var wire: String?
        var origin: OutputColumn.Origin?
        var isNull = false
        /// Joined by USING with a column to its left, which stands for both where no relation is named.
        var isMerged = false
    }

    /// An item of FROM.
    struct Item {
        var schema: String?
        var name: String?
        /// nil where they are not known.
        var columns: [Source]?
    }

    /// The text that was parsed: some of its forms are told apart by how they begin.
    let text: [UInt8]
    /// Schemas to look in for a name without one, in order.
    let searchPath: [String]
    let lookup: RelationLookup
    /// A subquery is read for its name, too: reading those inside it twice would double the work with each level.
    var isInSubquery = false

    /// The columns of the one statement in `tree`, DuckDB's json_serialize_sql.
    func columns(of tree: JSON) -> [OutputColumn]? {
        guard let statements = tree["statements"]?.array, statements.count == 1, let node = statements[0]["node"] else { return nil }
        return sources(of: node, [:])?.map { OutputColumn(name: $0.wire, origin: $0.origin, isNull: $0.isNull) }
    }

    /// Common table expressions in sight, by name in lower case.
    typealias Common = [String: [Source]?]

    func sources(of node: JSON, _ outer: Common) -> [Source]? {
        let common = common(node, outer)
        switch node["type"]?.string {
        case "SELECT_NODE": return selected(node, common)
        case "SET_OPERATION_NODE", "RECURSIVE_CTE_NODE":
            guard let left = node["left"] ?? node["children"]?.array?.first, node["setop_type"]?.string != "UNION_BY_NAME" else { return nil }
            // Rows of several relations: the names are the first one's, and no column is any relation's.
            guard let first = sources(of: left, common) else { return nil }
            let hasFixed = first.contains { $0.origin?.declared?.oid == 1_042 }
            let others = hasFixed ? (node["right"].map { [$0] } ?? Array((node["children"]?.array ?? []).dropFirst())).map { sources(of: $0, common) } : []
            return first.enumerated().map { place, source in
                let values = ([first] + others).map { $0?.dropFirst(place).first }.filter { $0?.isNull != true }
                return Source(name: source.name, wire: source.wire, origin: Self.shared(values.map { $0?.origin?.declared }).map(OutputColumn.Origin.init))
            }
        default: return nil
        }
    }

    private func common(_ node: JSON, _ outer: Common) -> Common {
        var common = outer
        for entry in node["cte_map"]?["map"]?.array ?? [] {
            guard let name = entry["key"]?.string, let query = entry["value"]?["query"]?["node"] else { continue }
            common[name.lowercased()] = .some(renamed(sources(of: query, common), entry["value"]?["aliases"]))
        }
        return common
    }

    private func selected(_ node: JSON, _ common: Common) -> [Source]? {
        guard let list = node["select_list"]?.array else { return nil }
        let items = node["from_table"].map { self.items($0, common) } ?? []
        var sources: [Source] = []
        for expression in list {
            if expression["class"]?.string == "STAR" {
                guard let expanded = star(expression, items) else { return nil }
                sources += expanded
            } else {
                var source = source(expression, items)
                source.isNull = expression["class"]?.string == "CONSTANT" && expression["value"]?["is_null"]?.bool == true
                sources.append(source)
            }
        }
        return sources
    }

    private func source(_ expression: JSON, _ items: [Item]) -> Source {
        let column = column(expression, items)
        let computed = declared(expression, items).map(OutputColumn.Origin.init)
        if let alias = expression["alias"]?.string, !alias.isEmpty { return Source(name: alias, wire: folded(alias), origin: column?.origin ?? computed) }
        if let parts = parts(expression) {
            // The engine calls it as the relation does; a column that lost its engine's name below keeps what it has.
            return Source(name: column?.name ?? parts.last, wire: column?.name == nil ? nil : column?.wire, origin: column?.origin)
        }
        if expression["class"]?.string == "POSITIONAL_REFERENCE" { return Source(name: nil, wire: nil, origin: nil) }
        return Source(name: nil, wire: figured(expression, items).name, origin: computed)
    }

    /// A name that was written without quotes is in lower case; the engine keeps it as it was written. nil where both are the same.
    private func folded(_ name: String) -> String? {
        guard name.utf8.contains(where: { (0x41...0x5A).contains($0) }) else { return nil }
        let quoted = Array("\"\(name)\"".utf8)
        let isQuoted = text.indices.contains { start in text[start] == 0x22 && text[start...].starts(with: quoted) }
        return isQuoted ? nil : String(decoding: name.utf8.map { (0x41...0x5A).contains($0) ? $0 | 0x20 : $0 }, as: UTF8.self)
    }

    /// The names of a plain column reference.
    func parts(_ expression: JSON) -> [String]? {
        guard expression["class"]?.string == "COLUMN_REF" else { return nil }
        return expression["column_names"]?.array?.compactMap(\.string)
    }

    /// The column that a reference means, if it is one of the items'.
    func column(_ expression: JSON, _ items: [Item]) -> Source? {
        guard let parts = parts(expression)?.map({ $0.lowercased() }), let last = parts.last else { return nil }
        func find(_ items: [Item]) -> Source? {
            let found = items.flatMap { $0.columns ?? [] }.filter { $0.name?.lowercased() == last && (parts.count > 1 || !$0.isMerged) }
            return found.count == 1 ? found[0] : nil
        }
        switch parts.count {
        case 1: return find(items)
        case 2: return find(items.filter { $0.name?.lowercased() == parts[0] })
        case 3, 4:
            return find(items.filter { $0.name?.lowercased() == parts[parts.count - 2] && $0.schema?.lowercased() == parts[parts.count - 3] })
        default: return nil
        }
    }
}
