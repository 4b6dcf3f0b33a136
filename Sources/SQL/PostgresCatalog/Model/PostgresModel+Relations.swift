// pg_class, pg_attribute and what hangs on them.
internal import Catalog
internal import Columnar

extension PostgresModel {
    /// Rows of the relations of pg_catalog; those without a case have none.
    func catalogRows(_ shape: TableShape) -> [[Value]] {
        switch shape.name {
        case "pg_class": classRows(shape)
        case "pg_attribute": relations.flatMap { attributeRows(shape, $0) }
        case "pg_namespace": schemas.map { schemaRow(shape, $0.oid, $0.name) }
        case "pg_default_acl":
            databaseDefaultRows(shape) + schemas.flatMap { defaultAccessRows(shape, $0.oid, $0.name) }
        case "pg_description": descriptionRows(shape) + routineCommentRows(shape) + triggerCommentRows(shape) + schemaCommentRows(shape)
        case "pg_trigger": triggers.map { triggerRow(shape, $0) }
        case "pg_policy", "pg_policies": policyRows(shape)
        case "pg_tables": tableRows(shape)
        case "pg_views": viewRows(shape)
        case "pg_matviews": materializedViewRows(shape)
        default: tableObjectRows(shape) ?? typeRows(shape) ?? functionRows(shape) ?? databaseRows(shape) ?? statisticsRows(shape) ?? []
        }
    }

    private func classRows(_ shape: TableShape) -> [[Value]] {
        // PostgreSQL keeps foreign keys by triggers on both tables: psql and pg_dump look for keys where there are some.
        let keys = relations.flatMap { relation in relation.constraints.filter { $0.kind == .foreign }.map { (relation.oid, $0.referencedOID) } }
        let bound = Set(keys.flatMap { [$0.0, $0.1] })
        return relations.map { classRow(shape, $0, hasTriggers: bound.contains($0.oid) || !$0.triggers.isEmpty) }
    }

    private func classRow(_ shape: TableShape, _ relation: DescribedRelation, hasTriggers: Bool) -> [Value] {
        let isTable = relation.kind == "r"
        let parents = relation.division == nil ? [] : relations.filter { $0.partition?.parent == relation.oid }
        let hasFile = (isTable || relation.kind == "i" || relation.kind == "S") && !relation.isSystem
        return shape.row([
            "oid": oid(relation.oid), "relname": .string(relation.name), "relnamespace": oid(relation.schemaOID),
            "reltype": oid(relation.rowTypeOID), "relowner": oid(ownerOID(relation)),
            "relam": oid(isTable ? SystemOID.heap : relation.kind == "i" ? relation.accessMethod : 0),
            "relfilenode": oid(hasFile ? relation.oid : 0),
            "reltablespace": oid(relation.isShared ? SystemOID.globalTablespace : 0),
            // Clients split a relation with pages into ranges of ctid. Each range would be a whole scan here, and
            // replicas, shards and sources do not number rows alike.
            "relpages": 0,
            "reltuples": .real(Float(relation.rows)), "relisshared": .boolean(relation.isShared),
            "relpersistence": relation.schema.hasPrefix("pg_temp_") ? "t" : "p",
            "relkind": .string(relation.kind), "relnatts": .integer(Int64(relation.columns.count)), "relispopulated": true,
            "relreplident": .string((relation.isTable || relation.kind == "m") && !relation.isSystem ? "d" : "n"), "relhasrules": .boolean(relation.hasRule),
            "relhasindex": .boolean(!relation.indexes.isEmpty), "relhastriggers": .boolean(hasTriggers),
            "relacl": accessList(relation.owner, relation.privileges, relation.kind == "S" ? TablePrivilege.ofSequences : TablePrivilege.ofTables),
            "relispartition": .boolean(relation.partition != nil), "relpartbound": .optional(relation.partition?.bound), "relhassubclass": .boolean(!parents.isEmpty),
            "reloptions": relation.checkOption.map {
                .list((relation.options + ["check_option=" + $0]).map(Value.string))
            }
                ?? (relation.options.isEmpty ? .null : .list(relation.options.map { .string($0) })),
            "relrowsecurity": .boolean(relation.rules.security.isEnabled),
            "relforcerowsecurity": .boolean(relation.rules.security.isForced),
            "relchecks": .integer(Int64(relation.constraints.count { $0.kind == .check })),
        ])
    }

    private func schemaRow(_ shape: TableShape, _ number: UInt32, _ name: String) -> [Value] {
        let access = snapshot.schemaAccess[name]
        return shape.row([
            "oid": oid(number), "nspname": .string(name), "nspowner": oid(access.flatMap { access in roles.first { $0.name == access.owner }?.oid } ?? SystemOID.owner),
            "nspacl": accessList(access?.owner, access?.privileges, TablePrivilege.ofSchemas),
        ])
    }

    func attributeRows(_ shape: TableShape, _ relation: DescribedRelation) -> [[Value]] {
        relation.columns.enumerated().map { index, column in
            let type = PostgresType[base(column).oid]
            let isEnumeration = type == nil && snapshot.types.contains { $0.id.rawValue == column.typeOID && $0.domain == nil && $0.fields.isEmpty }
            return shape.row([
                "attrelid": oid(relation.oid), "attname": .string(column.name), "atttypid": oid(column.shownTypeOID),
                "attstattarget": -1,
                "attlen": .integer(Int64(type?.length ?? (isEnumeration ? 4 : -1))), "attnum": .integer(Int64(index + 1)),
                "attndims": .integer(column.dimensions), "attcacheoff": -1, "atttypmod": .integer(Int64(column.modifier)),
                "attbyval": .boolean(type?.isByValue ?? isEnumeration), "attalign": .string(String(type?.alignment ?? "i")),
                "attstorage": .string(String(type?.storage ?? (isEnumeration ? "p" : "x"))), "attnotnull": .boolean(column.isNotNull),
                "attislocal": .boolean(relation.partition == nil), "attinhcount": relation.partition == nil ? 0 : 1,
                "atthasdef": .boolean(column.defaultSQL != nil), "attidentity": .string(column.identity),
                "attacl": accessList(ofColumn: column.name, in: relation),
                "attgenerated": .string(column.isGenerated ? "s" : ""),
                "attcollation": oid(
                    ["C": SystemOID.cCollation, "POSIX": 951][column.collation ?? ""] ?? collation(of: column.typeOID)),
            ])
        }
    }

    private func schemaCommentRows(_ shape: TableShape) -> [[Value]] {
        schemas.compactMap { schema in
            guard let comment = snapshot.schemaAccess[schema.name]?.comment else { return nil }
            return shape.row(["objoid": oid(schema.oid), "classoid": oid(SystemOID.classes.namespace), "objsubid": 0, "description": .string(comment)])
        }
    }

    private func descriptionRows(_ shape: TableShape) -> [[Value]] {
        relations.flatMap { relation in
            var rows: [[Value]] = []
            func add(_ comment: String?, _ position: Int) {
                guard let comment else { return }
                rows.append(
                    shape.row([
                        "objoid": oid(relation.oid), "classoid": oid(SystemOID.classes.relation), "objsubid": .integer(Int64(position)),
                        "description": .string(comment),
                    ]))
            }
            add(relation.comment, 0)
            for (index, column) in relation.columns.enumerated() { add(column.comment, index + 1) }
            for constraint in relation.constraints where constraint.comment != nil {
                rows.append(
                    shape.row([
                        "objoid": oid(constraint.oid), "classoid": oid(SystemOID.constraintClass), "objsubid": 0, "description": .optional(constraint.comment),
                    ]))
            }
            return rows
        }
    }

    private func tableRows(_ shape: TableShape) -> [[Value]] {
        relations.filter(\.isTable).map { relation in
            shape.row([
                "schemaname": .string(relation.schema), "tablename": .string(relation.name), "tableowner": .string(relation.owner ?? snapshot.owner),
                "tablespace": relation.isShared ? "pg_global" : .null, "hasindexes": .boolean(!relation.indexes.isEmpty), "hasrules": false,
                "hastriggers": .boolean(!relation.triggers.isEmpty),
                "rowsecurity": .boolean(relation.rules.security.isEnabled),
            ])
        }
    }

    private func viewRows(_ shape: TableShape) -> [[Value]] {
        relations.filter { $0.kind == "v" }.map { relation in
            shape.row([
                "schemaname": .string(relation.schema), "viewname": .string(relation.name), "viewowner": .string(relation.owner ?? snapshot.owner),
                "definition": .optional(relation.definition),
            ])
        }
    }

    private func materializedViewRows(_ shape: TableShape) -> [[Value]] {
        relations.filter { $0.kind == "m" }.map { relation in
            shape.row([
                "schemaname": .string(relation.schema), "matviewname": .string(relation.name), "matviewowner": .string(relation.owner ?? snapshot.owner),
                "hasindexes": false, "ispopulated": true, "definition": .optional(relation.definition),
            ])
        }
    }

    // MARK: Shorthands

    func ownerOID(_ relation: DescribedRelation) -> UInt32 {
        relation.owner.flatMap { name in roles.first { $0.name == name }?.oid } ?? SystemOID.owner
    }

    func oid(_ number: UInt32) -> Value { .integer(Int64(number)) }

    /// What a type's values are ordered by.
    func collation(of typeOID: UInt32) -> UInt32 {
        guard let type = PostgresType[typeOID] else { return 0 }
        switch type.name {
        case "name": return SystemOID.cCollation
        case "text", "bpchar", "varchar", "pg_node_tree", "pg_ndistinct", "pg_dependencies", "pg_mcv_list",
            "pg_brin_bloom_summary", "pg_brin_minmax_multi_summary":
            return SystemOID.defaultCollation
        default: return type.isArray ? collation(of: type.elementOID) : 0
        }
    }
}
