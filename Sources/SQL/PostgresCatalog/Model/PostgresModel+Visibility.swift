// What information_schema lists for one user: the objects that the user may do something with. pg_catalog describes
// everything to everybody, as in PostgreSQL.
internal import Catalog
internal import Columnar

package struct CatalogReader: Sendable, Hashable {
    /// The user, and all its roles.
    let roles: Set<String>
    let isSuperuser: Bool
    /// The schema of the session's temporary relations, if it has any.
    let temporarySchema: String?

    package init(roles: Set<String>, isSuperuser: Bool, temporarySchema: String?) {
        (self.roles, self.isSuperuser, self.temporarySchema) = (roles, isSuperuser, temporarySchema)
    }

    fileprivate var role: DescribedRole { DescribedRole(oid: 0, name: "", isSuperuser: isSuperuser, roles: roles) }
}

extension PostgresModel {
    /// The `changingRows` of a relation of information_schema that the reader sees.
    func visibleRows(_ shape: TableShape, to reader: CatalogReader) -> [[Value]] {
        let usable: Set<String> = Set(schemas.map(\.name).filter { mayUse(schema: $0, reader) })
        let role: DescribedRole = reader.role
        // The system's columns are fixed rows.
        let candidates: [DescribedRelation] = relations.filter {
            usable.contains($0.schema) && !($0.isSystem && shape.name == "columns")
        }
        var visible = VisibleObjects(self)
        visible.schemas = visible.schemas.filter(usable.contains)
        visible.roles = roles.map(\.name).filter { reader.isSuperuser || reader.roles.contains($0) }
        visible.functions = snapshot.functions.filter {
            usable.contains($0.schema) && allows(.execute, false, $0.owner, $0.grants, role)
        }
        var grantedColumns: [[Value]: Set<Value>] = [:]
        visible.relations = candidates.filter { relation in
            if TablePrivilege.allCases.contains(where: { allows($0.rawValue, mayGrant: false, on: relation, to: role) })
            {
                return true
            }
            let columns = relation.rules.columnReaders.filter {
                !reader.roles.union([PrivilegeGrant.everybody]).isDisjoint(with: $0.value)
            }
            grantedColumns[[.string(relation.schema), .string(relation.name)]] = Set(columns.keys.map { .string($0) })
            return !columns.isEmpty
        }
        let rows: [[Value]] = informationRows(shape, visible)
        return reader.isSuperuser ? rows : rows.filter(rowFilter(shape, grantedColumns, reader))
    }

    private func mayUse(schema: String, _ reader: CatalogReader) -> Bool {
        if schema.hasPrefix("pg_temp_") { return schema == reader.temporarySchema }
        return allows("usage", mayGrant: false, onSchema: schema, to: reader.role)
    }

    /// Leaves out the columns that were not granted, and grants that neither concern the reader nor come from it.
    private func rowFilter(_ shape: TableShape, _ grantedColumns: [[Value]: Set<Value>], _ reader: CatalogReader)
        -> ([Value]) -> Bool
    {
        func places(_ names: String...) -> [Int] {
            names.compactMap { name in shape.columns.firstIndex { $0.name == name } }
        }
        let (column, parties) = (places("table_schema", "table_name", "column_name"), places("grantor", "grantee"))
        let own: Set<Value> = Set(reader.roles.union(["PUBLIC"]).map { .string($0) })
        return { row in
            let granted: Set<Value>? = column.count == 3 ? grantedColumns[[row[column[0]], row[column[1]]]] : nil
            return granted?.contains(row[column[2]]) != false
                && (parties.isEmpty || parties.contains { own.contains(row[$0]) })
        }
    }
}

/// The objects from which rows of information_schema are made.
struct VisibleObjects {
    var schemas: [String]
    var relations: [DescribedRelation]
    var functions: [FunctionDefinition]
    var roles: [String]

    /// All of the model's.
    init(_ model: PostgresModel) {
        (schemas, relations) = (model.schemas.map(\.name), model.relations)
        (functions, roles) = (model.snapshot.functions, model.roles.map(\.name))
    }
}
