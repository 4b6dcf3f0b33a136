internal import Base
internal import Catalog
internal import TableEngine

/// An IMPORT MIRRORS that is repeated for the tables that its source gains.
struct FollowedSchema: Equatable {
    /// Empty for the whole catalog.
    var namespace: [String]
    /// INTO
    var schema: String?
    var owner: String
    /// As a WITH list.
    var options: String
    var importsViews: Bool

    func covers(_ path: [String]) -> Bool { path.starts(with: namespace) }

    /// The name that an import gives a view of PostgreSQL.
    func name(ofView path: [String]) -> DatasetName {
        let target = schema ?? (namespace.isEmpty ? path[0] : TableCatalog.publicSchema)
        return DatasetName(schema: target == "main" ? TableCatalog.publicSchema : target, name: path[1])
    }

    func statement(importing paths: [[String]], from catalog: String) -> String {
        func name(_ parts: [String]) -> String { parts.map(sqlIdentifier).joined(separator: ".") }
        let target = schema.map { " INTO " + sqlIdentifier($0) } ?? ""
        return
            "IMPORT MIRRORS FROM \(name([catalog] + namespace)) LIMIT TO (\(paths.map(name).joined(separator: ", ")))"
            + "\(target) WITH (\(options))"
    }
}

/// A catalog's followed schemas. They are stored as the name of a sink epoch, like its positions, so that they
/// replicate and restore with its mirrors.
struct SchemaFollowing: Equatable {
    private static let prefix = "mirror-schemas/"
    /// In `known`, in the place of a mirror.
    static let excepted: UInt32 = 0

    let catalog: String
    var schemas: [FollowedSchema] = []
    /// The tables that are not imported again, each with the mirror or view that it has or had.
    var known: [[String]: UInt32] = [:]
    private var storedName: String?

    init(of catalog: String, in engine: TableEngine) {
        self = Self.all(in: engine).first { $0.catalog == catalog } ?? SchemaFollowing(catalog: catalog)
    }

    private init(catalog: String) { self.catalog = catalog }

    static func all(in engine: TableEngine) -> [SchemaFollowing] {
        engine.sinkNames.filter { $0.hasPrefix(prefix) }.compactMap { name in
            guard let json = try? JSON.parse(String(name.dropFirst(prefix.count))),
                let catalog = json["catalog"]?.string
            else { return nil }
            var following = SchemaFollowing(catalog: catalog)
            following.storedName = name
            following.schemas = (json["schemas"]?.array ?? []).map {
                FollowedSchema(
                    namespace: $0["namespace"]?.names ?? [], schema: $0["into"]?.string,
                    owner: $0["owner"]?.string ?? "", options: $0["options"]?.string ?? "",
                    importsViews: $0["views"]?.bool ?? false)
            }
            for entry in json["known"]?.array ?? [] {
                following.known[entry["path"]?.names ?? []] = UInt32(truncatingIfNeeded: entry["id"]?.integer ?? 0)
            }
            return following
        }
    }

    /// The narrowest one that has a table.
    func schema(of path: [String]) -> FollowedSchema? {
        schemas.filter { $0.covers(path) }.max { $0.namespace.count < $1.namespace.count }
    }

    /// Notes the mirrors' tables. One that its mirror has left for a namesake counts as new again.
    mutating func note(_ mirrors: [MirroredTable], _ views: [ImportedView]) {
        let living = Set(mirrors.map(\.id.rawValue))
        known = known.filter { schema(of: $0.key) != nil && !living.contains($0.value) }
        for mirror in mirrors {
            for path in mirror.source.paths where schema(of: path) != nil { known[path] = mirror.id.rawValue }
        }
        for view in views where schema(of: view.path) != nil { known[view.path] = view.definition.id.rawValue }
    }

    /// Commits it, if it has changed.
    func store(in engine: TableEngine) throws(LeibrixError) {
        let entries: [JSON] = known.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map {
            ["path": JSON(names: $0.key), "id": .integer(Int64($0.value))]
        }
        let coded: [JSON] = schemas.map {
            [
                "namespace": JSON(names: $0.namespace), "into": .optional($0.schema), "owner": .string($0.owner),
                "options": .string($0.options), "views": .bool($0.importsViews),
            ]
        }
        let json: JSON = ["catalog": .string(catalog), "schemas": .array(coded), "known": .array(entries)]
        let name = schemas.isEmpty ? nil : Self.prefix + json.text()
        guard name != storedName else { return }
        let transaction = try MirrorTransaction(engine)
        if let storedName { try transaction.base.dropSinkEpoch(storedName) }
        if let name { try transaction.base.setSinkEpoch(name, 1) }
        try transaction.commit()
    }
}
