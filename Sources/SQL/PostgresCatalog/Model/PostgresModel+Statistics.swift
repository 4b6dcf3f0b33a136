// The statistics views: a row for each relation where PostgreSQL has one, with the counts that are known.
internal import Catalog
internal import Columnar

extension PostgresModel {
    func statisticsRows(_ shape: TableShape) -> [[Value]]? {
        switch shape.name {
        case "pg_stat_all_tables", "pg_stat_user_tables", "pg_stat_sys_tables", "pg_stat_xact_all_tables", "pg_stat_xact_user_tables",
            "pg_stat_xact_sys_tables", "pg_statio_all_tables", "pg_statio_user_tables", "pg_statio_sys_tables":
            tables(for: shape.name).map { tableStatistics(shape, $0) }
        case "pg_stat_all_indexes", "pg_stat_user_indexes", "pg_statio_all_indexes", "pg_statio_user_indexes":
            tables(for: shape.name).flatMap { table in
                table.indexes.map {
                    shape.row([
                        "relid": oid(table.oid), "indexrelid": oid($0.oid), "schemaname": .string(table.schema), "relname": .string(table.name),
                        "indexrelname": .string($0.name),
                    ])
                }
            }
        case "pg_stat_database", "pg_stat_database_conflicts": [databaseStatistics(shape)]
        case "pg_available_extensions": []
        case "pg_extension": extensionRows(shape)
        case "pg_timezone_abbrevs": [shape.row(["abbrev": "UTC", "utc_offset": .interval(months: 0, days: 0, micros: 0), "is_dst": false])]
        default: nil
        }
    }

    /// What the schema leibrix holds is the server's own, as an extension's objects are: pg_dump leaves it out. The others are PostgreSQL's
    /// whose functions are there.
    private func extensionRows(_ shape: TableShape) -> [[Value]] {
        let all = [
            ("leibrix", "leibrix", "1.0"), ("plpgsql", "pg_catalog", "1.0"), ("uuid-ossp", "pg_catalog", "1.1"), ("pgcrypto", "pg_catalog", "1.3"),
            ("hstore", "pg_catalog", "1.8"), ("citext", "pg_catalog", "1.6"), ("pg_trgm", "pg_catalog", "1.6"),
        ]
        return all.enumerated().map { place, known in
            shape.row([
                "oid": oid(isUsed(known.0) ? SystemOID.derived("extension", known.0) : SystemOID.ownExtension + UInt32(place)),
                "extname": .string(known.0), "extowner": oid(SystemOID.owner),
                "extnamespace": oid(SystemOID.schema(known.1)), "extrelocatable": false, "extversion": .string(known.2),
            ])
        }
    }

    /// Whether a table needs an extension, which then has a number among those of users: pg_dump writes CREATE EXTENSION for these.
    private func isUsed(_ name: String) -> Bool {
        let types = [PostgresType[name], PostgresType["_" + name]].compactMap { $0?.oid }
        return relations.contains { relation in
            relation.columns.contains { types.contains(base($0).oid) || name == "uuid-ossp" && $0.defaultSQL?.contains("uuid_generate_") == true }
                || name == "pg_trgm" && relation.indexes.contains { $0.parts.contains { $0.operatorClass == "gin_trgm_ops" } }
        }
    }

    private func tables(for name: String) -> [DescribedRelation] {
        relations.filter { relation in
            relation.isTable && (name.contains("_all_") || relation.isSystem == name.contains("_sys_"))
        }
    }

    private func tableStatistics(_ shape: TableShape, _ relation: DescribedRelation) -> [Value] {
        var row = shape.row(["relid": oid(relation.oid), "schemaname": .string(relation.schema), "relname": .string(relation.name)])
        for (index, column) in shape.columns.enumerated() where row[index].isNull && column.typeName == "int8" {
            row[index] = column.name == "n_live_tup" ? .integer(max(relation.rows, 0)) : column.name.hasPrefix("idx") ? .null : 0
        }
        return row
    }

    private func databaseStatistics(_ shape: TableShape) -> [Value] {
        shape.row(["datid": oid(databaseOID), "datname": .string(snapshot.database)])
    }
}
