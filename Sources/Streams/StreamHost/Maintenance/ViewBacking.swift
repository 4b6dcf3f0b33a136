internal import Base
package import Catalog
internal import Columnar
internal import TableEngine

/// What a stream that keeps the rows of a materialized view of the tables' catalog was made from. The stream is valid
/// for as long as the catalog gives an equal value.
struct ViewBacking: Sendable, Hashable {
    let view: TableID
    /// The engine's texts of the views that it reads, directly or not, by `key`.
    private(set) var views: [String: String] = [:]
    /// Its own text, and the shapes of the tables, functions and types that it uses.
    private var signature: [String] = []

    static func key(_ schema: String, _ name: String) -> String {
        "\(sqlIdentifier(schema == "main" ? "public" : schema)).\(sqlIdentifier(name))".lowercased()
    }

    /// The name of the stream, which stays when the view is renamed.
    static func streamName(_ view: TableID) -> String { "lbx_view_\(view.rawValue)" }

    /// For catalogs that lack the view: whether what it may use differs between them.
    func mayBeChanged(from old: TableCatalog, to new: TableCatalog) -> Bool {
        let read = old.tables.filter { table in signature.contains { $0.hasPrefix("\(table.id.rawValue) [") } }
        let viewed = old.views.filter { views[Self.key($0.schema, $0.name)] != nil }
        return read.contains { new.table($0.id) != $0 }
            || viewed.contains { new.view($0.id)?.expandedSQL != $0.expandedSQL }
            || old.functions.contains { new.function($0.id)?.behaviour != $0.behaviour }
            || old.types.contains { type in !new.types.contains { $0.storedType == type.storedType } }
    }

    /// nil where the catalog has no such materialized view.
    init?(_ id: TableID, in catalog: TableCatalog) {
        guard let own = catalog.view(id), own.isMaterialized else { return nil }
        view = id
        signature = [own.sql]
        for read in catalog.relations(behind: own) {
            if let other = catalog.view(read) { views[Self.key(other.schema, other.name)] = other.expandedSQL }
            guard let table = catalog.table(read) else { continue }
            let columns = table.columns.map { "\($0.attributeNumber) \($0.name) \($0.type)" }
            signature.append("\(read.rawValue) \(columns) \(table.derived.map(\.type))")
        }
        let text = catalog.definitions(behind: own)
        signature += catalog.functions(calledBy: text).map { "\($0.volatility) \($0.behaviour)" }
        signature += catalog.types.filter { text.lowercased().contains($0.name.lowercased()) }.map {
            "\($0.storedType)"
        }.sorted()
    }

    var json: JSON {
        [
            "view": .integer(Int64(view.rawValue)), "views": JSON(texts: views),
            "signature": .array(signature.map(JSON.string)),
        ]
    }

    init?(json: JSON) {
        guard let id = json["view"]?.integer else { return nil }
        view = TableID(UInt32(truncatingIfNeeded: id))
        views = json["views"]?.texts ?? [:]
        signature = json["signature"]?.array?.compactMap(\.string) ?? []
    }
}

extension StreamObject {
    /// The materialized view of the catalog whose rows it keeps.
    package var backedView: TableID? { backing?.view }

    /// Only a stream that is made again after ALTER TYPE may hold the labels of an enumeration.
    var carriesEnums: Bool { backing != nil && isExact }
}

extension TableCatalog {
    /// The tables and views that a view reads, directly or not.
    func relations(behind first: ViewDefinition) -> [TableID] {
        var (open, seen) = (first.reads, Set(first.reads))
        while let next = open.popLast() { open += (view(next)?.reads ?? []).filter { seen.insert($0).inserted } }
        return seen.sorted()
    }

    /// The queries of a view and of those views, as their authors wrote them.
    func definitions(behind first: ViewDefinition) -> String {
        ([first] + relations(behind: first).compactMap(view)).map(\.definition).joined(separator: "\n;")
    }
}
