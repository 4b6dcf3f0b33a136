// What pg_catalog tells of datasets beyond their columns: the keys of their sources, and who may read them.
internal import Base
internal import Catalog
internal import ControlStore
internal import PostgresCatalog
internal import Session

struct DatasetDescription {
    private let bySource: [[String]: DatasetRecord]
    private let principals: PrincipalDirectory
    private let catalog: TableCatalog

    init(_ datasets: [DatasetRecord], _ principals: PrincipalDirectory, _ catalog: TableCatalog) {
        self.catalog = catalog
        let keyed = datasets.filter { $0.spec.sourceSchema?.primaryKey != nil }.sorted {
            $0.createdMicros < $1.createdMicros
        }
        let paths = keyed.map(\.spec.source).map { $0.count == 2 ? [$0[0], "public", $0[1]] : $0 }
        bySource = Dictionary(zip(paths, keyed)) { first, _ in first }
        self.principals = principals
    }

    func complete(_ relation: CatalogSnapshot.Relation, _ dataset: DatasetRecord) -> CatalogSnapshot.Relation {
        var relation = relation
        for key in dataset.spec.sourceSchema?.keys ?? [] {
            guard let places = Self.places(key.columns, dataset) else { continue }
            if key.referencedTable.isEmpty {
                addPrimary(key, places, dataset, to: &relation)
            } else if let constraint = foreign(key, places, dataset) {
                relation.constraints.append(constraint)
            }
        }
        let access = dataset.spec.access
        relation.rules.hasRowSecurity = access.filtersRows
        relation.rules.policies = access.policies.mapValues { policy in
            let condition = PolicyText(policy, on: dataset.spec.qualifiedName, catalog).shown
            return .init(roles: policy.roles, isRestrictive: policy.isRestrictive, condition: condition)
        }
        guard !access.revoked.isEmpty else { return relation }
        relation.privileges = []
        for user in principals.users
        where user.tenant == dataset.spec.tenant && (user.mayLogIn || access.grants[user.name] != nil) {
            let columns = access.columns(for: principals.roles(of: user.name, after: []))
            if columns == .all {
                relation.privileges?.append(
                    .init(grantee: user.name, privileges: [.select], grantor: UserRecord.adminName))
                continue
            }
            for column in relation.columns where columns.allows(column.name) {
                relation.rules.columnReaders[column.name, default: []].append(user.name)
            }
        }
        return relation
    }

    private func addPrimary(
        _ key: SourceSchema.Key, _ places: [Int], _ dataset: DatasetRecord, to relation: inout CatalogSnapshot.Relation
    ) {
        // Several datasets may come from one table, and an index's name is unique in its schema.
        let (name, list) = ("\(relation.name)_pkey", Self.list(key.columns))
        var constraint = CatalogSnapshot.Constraint(
            oid: Self.oid("key", dataset), name: name, kind: .primary, columns: places,
            definition: "PRIMARY KEY (\(list))")
        constraint.indexOID = Self.oid("index", dataset)
        relation.constraints.append(constraint)
        let table = [relation.schema, relation.name].map(sqlIdentifierIfNeeded).joined(separator: ".")
        relation.indexes.append(
            CatalogSnapshot.Index(
                oid: constraint.indexOID, name: name,
                parts: zip(places, key.columns).map { .init(column: $0, sql: sqlIdentifierIfNeeded($1)) },
                isUnique: true, isPrimary: true, nullsNotDistinct: false,
                definition: "CREATE UNIQUE INDEX \(sqlIdentifierIfNeeded(name)) ON \(table) USING btree (\(list))"))
        for place in places { relation.columns[place - 1].isNotNull = true }
    }

    /// nil where no dataset has the referenced table.
    private func foreign(_ key: SourceSchema.Key, _ places: [Int], _ dataset: DatasetRecord) -> CatalogSnapshot
        .Constraint?
    {
        guard let parent = bySource[[dataset.spec.source[0]] + key.referencedTable],
            let referenced = Self.places(key.referencedColumns, parent)
        else { return nil }
        let path = parent.spec.relationPath
        let table = (path.schema == "public" ? [path.name] : [path.schema, path.name]).map(sqlIdentifierIfNeeded)
            .joined(separator: ".")
        var constraint = CatalogSnapshot.Constraint(
            oid: Self.oid("foreign key " + key.name, dataset), name: key.name, kind: .foreign, columns: places,
            definition:
                "FOREIGN KEY (\(Self.list(key.columns))) REFERENCES \(table)(\(Self.list(key.referencedColumns)))")
        (constraint.referencedOID, constraint.referencedColumns) = (Self.oid("relation", parent), referenced)
        if parent.spec.sourceSchema?.primaryKey?.columns == key.referencedColumns {
            constraint.indexOID = Self.oid("index", parent)
        }
        return constraint
    }

    private static func oid(_ kind: String, _ dataset: DatasetRecord) -> UInt32 {
        TableID.derived(from: [kind, dataset.spec.relationPath.schema, dataset.spec.relationPath.name])
    }

    private static func list(_ names: [String]) -> String { names.map(sqlIdentifierIfNeeded).joined(separator: ", ") }

    /// Counted from 1; nil where one is missing.
    private static func places(_ names: [String], _ dataset: DatasetRecord) -> [Int]? {
        let places = names.compactMap { name in dataset.knownColumns.firstIndex { $0.name == name }.map { $0 + 1 } }
        return places.count == names.count ? places : nil
    }
}
