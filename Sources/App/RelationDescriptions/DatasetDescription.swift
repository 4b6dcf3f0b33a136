// What pg_catalog tells of datasets beyond their columns: their keys, and who may read them.
internal import Base
package import Catalog
package import ControlStore
package import PostgresCatalog
internal import Session

package struct DatasetDescription {
    /// What a foreign key references.
    private struct Target {
        let path: [String]
        let oid: UInt32
        let indexOID: UInt32
        let columns: [String]
        /// Of `columns`, counted from 1.
        let places: [Int]
    }

    /// Those with a primary key, by their table in its catalog and by their own schema and name.
    private let bySource: [[String]: DatasetRecord]
    private let byName: [[String]: DatasetRecord]
    private let principals: PrincipalDirectory
    private let catalog: TableCatalog
    private let directory: DatasetDirectory

    package init(_ datasets: [DatasetRecord], _ principals: PrincipalDirectory, _ catalog: TableCatalog) {
        (self.catalog, directory) = (catalog, DatasetDirectory(datasets))
        let keyed = datasets.filter { $0.primaryKey != nil }.sorted {
            $0.createdMicros < $1.createdMicros
        }
        bySource = Dictionary(keyed.map { (Self.qualified($0.spec.source), $0) }) { first, _ in first }
        byName = Dictionary(keyed.map { (Self.path($0), $0) }) { first, _ in first }
        self.principals = principals
    }

    package func complete(_ relation: CatalogSnapshot.Relation, _ dataset: DatasetRecord) -> CatalogSnapshot.Relation {
        var relation = relation
        if let key = dataset.primaryKey { addPrimary(key, dataset, to: &relation) }
        let declared = dataset.spec.constraints.map { ($0, declaredTarget($0)) }
        let imported = dataset.spec.importedConstraints.map { ($0, importedTarget($0, of: dataset)) }
        for case (let key, let target?) in declared + imported where !key.isPrimary {
            if let key = key.resolved(in: dataset.knownColumns) {
                relation.constraints.append(foreign(key, dataset, target))
            }
        }
        var security: RowSecurity = dataset.spec.access.rowSecurity
        for (name, condition) in dataset.spec.access.conditions {
            security.policies[name]?.using?.text = PolicyText(condition, on: dataset.spec.qualifiedName, catalog).shown(
                directory)
        }
        relation.rules = .init(security)
        (relation.rules.isDataset, relation.privileges) = (true, [])
        for (role, columns) in grants(on: dataset.spec).sorted(by: { $0.key < $1.key }) {
            if columns == .all {
                relation.privileges?.append(.init(grantee: role, privileges: [.select], grantor: UserRecord.adminName))
                continue
            }
            for column in relation.columns where columns.allows(column.name) {
                relation.rules.columnReaders[column.name, default: []].append(role)
            }
        }
        return relation
    }

    /// An access list cannot say "everybody but these", so that is shown as a grant to each remaining user.
    private func grants(on spec: DatasetSpec) -> [String: ColumnSet] {
        var grants: [String: ColumnSet] = [:]
        for grant in spec.access.explicitGrants { grants[grant.grantee] = grant.columns }
        if let open = spec.access.defaultGrant, open.exceptions.isEmpty {
            grants[PrivilegeGrant.everybody] = .all
        } else if let open = spec.access.defaultGrant {
            for user in principals.users
            where user.tenant == spec.tenant && user.mayLogIn
                && [open].allows(.select, to: principals.roles(of: user.name))
            {
                grants[user.name] = .all
            }
        }
        return grants.filter { $0.key != UserRecord.adminName }
    }

    private func addPrimary(
        _ key: DatasetConstraint, _ dataset: DatasetRecord, to relation: inout CatalogSnapshot.Relation
    ) {
        let (name, list, places) = (key.name, Self.list(key.columns), Self.places(key.columns, dataset))
        var constraint = CatalogSnapshot.Constraint(
            oid: Self.oid("key", dataset), name: name, kind: .primary, columns: places, definition: key.definition)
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

    private func foreign(_ key: DatasetConstraint, _ dataset: DatasetRecord, _ target: Target)
        -> CatalogSnapshot.Constraint
    {
        var shown = key
        (shown.referencedTable, shown.referencedColumns) = (target.path, target.columns)
        var constraint = CatalogSnapshot.Constraint(
            oid: Self.oid("foreign key " + key.name, dataset), name: key.name, kind: .foreign,
            columns: Self.places(key.columns, dataset), definition: shown.definition)
        (constraint.referencedOID, constraint.referencedColumns) = (target.oid, target.places)
        constraint.indexOID = target.indexOID
        return constraint
    }

    /// nil while no dataset or table of that name has the referenced key.
    private func declaredTarget(_ key: DatasetConstraint) -> Target? {
        if let parent = byName[key.referencedTable] {
            return target(key, parent).flatMap { $0.indexOID == 0 ? nil : $0 }
        }
        guard key.referencedTable.count == 2,
            let table = catalog.table(schema: key.referencedTable[0], name: key.referencedTable[1]),
            let unique = table.key(on: key.referencedColumns)
        else { return nil }
        return Target(
            path: key.referencedTable, oid: table.id.rawValue, indexOID: unique.index.rawValue,
            columns: key.referencedColumns,
            places: key.referencedColumns.compactMap { table.position(ofColumn: $0, isExact: true).map { $0 + 1 } })
    }

    /// nil where no dataset has the referenced table.
    private func importedTarget(_ key: DatasetConstraint, of dataset: DatasetRecord) -> Target? {
        bySource[Self.qualified([dataset.spec.source[0]] + key.referencedTable)].flatMap { target(key, $0) }
    }

    private func target(_ key: DatasetConstraint, _ parent: DatasetRecord) -> Target? {
        let referenced = DatasetConstraint(name: key.name, columns: key.referencedColumns)
        guard let columns = referenced.resolved(in: parent.knownColumns)?.columns else { return nil }
        let isPrimary = parent.primaryKey?.columns.sorted() == columns.sorted()
        return Target(
            path: Self.path(parent), oid: Self.oid("relation", parent),
            indexOID: isPrimary ? Self.oid("index", parent) : 0, columns: columns, places: Self.places(columns, parent))
    }

    private static func qualified(_ source: [String]) -> [String] {
        source.count == 2 ? [source[0], "public", source[1]] : source
    }

    private static func path(_ dataset: DatasetRecord) -> [String] {
        [dataset.spec.relationPath.schema, dataset.spec.relationPath.name]
    }

    private static func oid(_ kind: String, _ dataset: DatasetRecord) -> UInt32 {
        TableID.derived(from: [kind, dataset.spec.relationPath.schema, dataset.spec.relationPath.name])
    }

    private static func list(_ names: [String]) -> String { names.map(sqlIdentifierIfNeeded).joined(separator: ", ") }

    /// Counted from 1.
    private static func places(_ names: [String], _ dataset: DatasetRecord) -> [Int] {
        names.compactMap { name in dataset.knownColumns.firstIndex { $0.name == name }.map { $0 + 1 } }
    }
}
