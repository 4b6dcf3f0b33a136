internal import Base
package import Catalog
internal import Columnar
internal import TableEngine

/// A dataset of the catalog whose definitions are imported.
package struct LocalDataset: Sendable {
    let record: DatasetRecord
    /// Its first load has neither ended nor failed, so its columns are not known yet.
    let isLoading: Bool

    package init(_ record: DatasetRecord, isLoading: Bool) { (self.record, self.isLoading) = (record, isLoading) }

    /// Why a view over it would answer differently than at the source.
    fileprivate var obstacle: String? {
        let spec: DatasetSpec = record.spec
        if spec.dialect != .postgres { return "is not in PostgreSQL's dialect" }
        let isWhole: Bool =
            spec.selection.filter == nil && spec.retain == nil && spec.filter.isOpen && spec.dimensions.isEmpty
        return isWhole ? nil : "has only some of the rows"
    }
}

/// What stands here for the source's relations and types, during one import of definitions.
final class ImportScope {
    struct Relation {
        let name: DatasetName
        /// A dataset's is derived from its source.
        let id: TableID
        var dataset: DatasetRecord?
        var obstacle: String?
        /// What its columns' names stood for at the source when it got them.
        var origins = ColumnOrigins()
    }

    /// The views that are imported so far.
    var views: [[String]: DatasetName] = [:]
    /// The OIDs of the source's collations that this server has.
    let collations: Set<String>
    private let replication: Replication
    private let types: SourceTypeNames
    private let datasets: [[String]: [LocalDataset]]
    private var mirrors: [[String]: Relation] = [:]
    private var catalog: TableCatalog { replication.engine.catalog }

    init(_ replication: Replication) throws(LeibrixError) {
        (self.replication, types) = (replication, try replication.source.types())
        collations = replication.statements.base?.collations(of: replication.catalog) ?? []
        let loaded: [LocalDataset] = replication.datasets.filter { !$0.record.columns.isEmpty }
        datasets = Dictionary(grouping: loaded, by: \.record.spec.postgresPath)
        for mirror in replication.mirrors where !mirror.isDroppedAtSource {
            var relation: Relation = Relation(
                name: DatasetName(schema: mirror.table.schema, name: mirror.table.name), id: mirror.id)
            if mirror.state.filter != nil {
                relation.obstacle = "mirror has a WHERE clause"
            } else if !mirror.source.keepsDefinitions {
                relation.obstacle = "mirror was created without keep_definitions"
            }
            relation.origins.table = String(mirror.source.identity.prefix { $0 != " " })
            for column in mirror.source.columns {
                relation.origins.ids[ColumnDefinition.folded(column.name)] = column.number.map { String($0) }
            }
            mirrors[mirror.source.path] = relation
        }
    }

    /// A table may have several datasets. The one in `schema` is preferred, and then the one under the source's name.
    func relation(_ path: [String], _ base: ImportBase, near schema: String) -> Relation? {
        if let name = views[path], let id = catalog.lookup(schema: name.schema, exactly: name.name)?.id {
            return Relation(name: name, id: id)
        }
        if base == .mirrors || base == .mirrorsOrDatasets && mirrors[path] != nil { return mirrors[path] }
        func rank(_ dataset: LocalDataset) -> (Int, Int, Int64) {
            let name: DatasetName = dataset.record.spec.qualifiedName
            let distance: Int = [schema, path[0]].firstIndex(of: name.schema) ?? 2
            return (name.name == path[1] ? 0 : 1, distance, dataset.record.createdMicros)
        }
        return datasets[path]?.min { rank($0) < rank($1) }.map {
            Relation(
                name: $0.record.spec.qualifiedName, id: TableID(TableID.derived(from: ["dataset"] + path)),
                dataset: $0.record, obstacle: $0.obstacle.map { "dataset " + $0 }, origins: $0.record.origins)
        }
    }

    /// Throws `notSupported` with the reason why a definition cannot read it.
    func require(_ path: [String], _ base: ImportBase, near schema: String) throws(LeibrixError) -> Relation {
        let subject: String = "it reads \(path.joined(separator: "."))"
        guard let relation = relation(path, base, near: schema) else {
            throw LeibrixError(.notSupported, "\(subject), which is not \(base == .mirrors ? "mirrored" : "imported")")
        }
        if let obstacle = relation.obstacle { throw LeibrixError(.notSupported, "\(subject), whose \(obstacle)") }
        return relation
    }

    /// Throws `notSupported` while a name in the source's query means another column here.
    func requireSameColumns(_ view: SourceView, _ base: ImportBase, near schema: String) throws(LeibrixError) {
        for column in view.columnNumbers {
            guard let origins = relation(Array(column[..<2]), base, near: schema)?.origins, origins.table == column[3],
                let number = origins.ids[ColumnDefinition.folded(column[2])], number != column[4]
            else { continue }
            throw LeibrixError(
                .notSupported, "it reads \(column[..<3].joined(separator: ".")), which is still another column here")
        }
    }

    /// What a definition that reads it was bound to.
    func shape(of relation: Relation) -> [String] {
        let columns: [ColumnDefinition] = relation.dataset?.columns ?? catalog.columns(of: relation.id) ?? []
        let ids: [String] = columns.compactMap { column in
            relation.dataset.map { $0.lineage.id(of: column.name) }.flatMap {
                $0 == ColumnLineage.firstID(of: column.name) ? nil : $0
            }
        }
        return [String(relation.id.rawValue)] + ids + columns.map { "\($0.name) \($0.type)" }
            + (catalog.table(relation.id)?.columns ?? []).map { String($0.userType?.rawValue ?? 0) }
    }

    /// As SQL. The enums that come with datasets are ordinary types, which may lack the source's newest labels.
    func type(_ path: [String]) -> String? {
        var found: TypeDefinition? = catalog.importedType(path, of: replication.catalog)
        if found == nil, let labels = types.enums[path] {
            let alike: [TypeDefinition] = catalog.types.filter {
                $0.name == path[1] && !$0.labels.isEmpty && labels.filter($0.labels.contains) == $0.labels
                    && replication.statements.base?.isAdministrator($0.owner) == true
            }
            found = alike.first { $0.schema == path[0] } ?? alike.first
        }
        return found.map { DatasetName(schema: $0.schema, name: $0.name).sql } ?? types.domains[path]
    }

    /// For a signature: what a COLLATE clause is stored as depends on the collations that the server has.
    func collationMark(of sql: String) -> [String] { sql.lowercased().contains("collate") ? collations.sorted() : [] }

    static func signature(of parts: [String]) -> String {
        "\(TableID.derived(from: parts)) \(TableID.derived(from: parts.reversed()))"
    }

    /// The objects' own grants decide who uses them.
    func createSchema(_ name: String, owner: String) throws(LeibrixError) {
        guard !catalog.hasSchema(name) else { return }
        let schema: String = sqlIdentifier(name)
        try replication.statements.wait { (server) async throws(LeibrixError) in
            _ = try await server.run(
                ["CREATE SCHEMA IF NOT EXISTS \(schema)", "GRANT USAGE ON SCHEMA \(schema) TO PUBLIC"], as: owner)
        }
    }
}

extension MirrorOrigin {
    /// Of an imported view or function.
    var base: ImportBase { (try? JSON.parse(layout))?["base"]?.string.flatMap { ImportBase(rawValue: $0) } ?? .mirrors }
}
