// What belongs to tables: constraints, indexes, defaults, sequences.
internal import Catalog
internal import Columnar

extension PostgresModel {
    func constraint(_ oid: UInt32) -> CatalogSnapshot.Constraint? {
        for relation in relations {
            if let found = relation.constraints.first(where: { $0.oid == oid }) { return found }
        }
        for check in snapshot.types.flatMap({ $0.domain?.checks ?? [] }) where check.id.rawValue == oid {
            return CatalogSnapshot.Constraint(oid: oid, name: check.name, kind: .check, columns: [], definition: check.shownSQL)
        }
        return nil
    }

    func tableObjectRows(_ shape: TableShape) -> [[Value]]? {
        switch shape.name {
        case "pg_constraint":
            relations.flatMap { relation in relation.constraints.map { constraintRow(shape, relation, $0) } } + snapshot.types.flatMap { domainRows(shape, $0) }
        case "pg_index": relations.flatMap { relation in relation.indexes.map { indexRow(shape, relation, $0) } }
        case "pg_indexes": relations.flatMap { relation in relation.indexes.map { indexesRow(shape, relation, $0) } }
        case "pg_attrdef": relations.filter { !$0.isSystem }.flatMap { defaultRows(shape, $0) }
        case "pg_sequence": relations.compactMap { relation in relation.sequence.map { sequenceRow(shape, relation, $0) } }
        case "pg_sequences": relations.compactMap { relation in relation.sequence.map { sequencesRow(shape, relation, $0) } }
        case "pg_depend": dependencyRows(shape)
        case "pg_init_privs": initialPrivilegeRows(shape)
        case "pg_rewrite": relations.filter(\.hasRule).map { ruleRow(shape, $0) }
        case "pg_inherits":
            relations.compactMap { relation in
                relation.partition.map { shape.row(["inhrelid": oid(relation.oid), "inhparent": oid($0.parent), "inhseqno": 1, "inhdetachpending": false]) }
            }
        case "pg_partitioned_table": relations.compactMap { relation in relation.division.map { divisionRow(shape, relation, $0) } }
        default: nil
        }
    }

    private func divisionRow(_ shape: TableShape, _ relation: DescribedRelation, _ division: CatalogSnapshot.Division) -> [Value] {
        let types = division.columns.map { relation.columns[max($0 - 1, 0)].typeOID }
        let rest = relations.first { $0.partition?.parent == relation.oid && $0.partition?.bound == "DEFAULT" }
        return shape.row([
            "partrelid": oid(relation.oid), "partstrat": .string(division.strategy), "partnatts": .integer(Int64(division.columns.count)),
            "partdefid": oid(rest?.oid ?? 0), "partattrs": numbers(division.columns), "partclass": numbers(types.map { Int(Self.operatorClass(of: $0)) }),
            "partcollation": numbers(types.map { Int(collation(of: $0)) }),
        ])
    }

    private func numbers(_ columns: [Int]) -> Value { .list(columns.map { .integer(Int64($0)) }) }

    private func constraintRow(_ shape: TableShape, _ relation: DescribedRelation, _ constraint: CatalogSnapshot.Constraint) -> [Value] {
        let isForeign = constraint.kind == .foreign
        return shape.row([
            "oid": oid(constraint.oid), "conname": .string(constraint.name), "connamespace": oid(relation.schemaOID),
            "contype": .string(constraint.kind.rawValue), "condeferrable": .boolean(constraint.isDeferrable),
            "condeferred": .boolean(constraint.isDeferred), "convalidated": .boolean(constraint.isValidated), "conrelid": oid(relation.oid), "conindid": oid(constraint.indexOID),
            "confrelid": oid(constraint.referencedOID), "confupdtype": isForeign ? .string(constraint.onUpdate) : " ",
            "confdeltype": isForeign ? .string(constraint.onDelete) : " ", "confmatchtype": constraint.isMatchFull ? "f" : isForeign ? "s" : " ", "conislocal": true,
            "connoinherit": .boolean(constraint.kind != .check), "conkey": numbers(constraint.columns),
            "confkey": isForeign ? numbers(constraint.referencedColumns) : .null, "conbin": .optional(constraint.expression),
        ])
    }

    private func domainRows(_ shape: TableShape, _ type: TypeDefinition) -> [[Value]] {
        (type.domain?.checks ?? []).map { check in
            shape.row([
                "oid": oid(check.id.rawValue), "conname": .string(check.name), "connamespace": oid(SystemOID.schema(type.schema)), "contype": "c",
                "convalidated": true, "contypid": oid(type.id.rawValue), "conislocal": true, "confupdtype": " ", "confdeltype": " ", "confmatchtype": " ",
                "conbin": .string(check.sql),
            ])
        }
    }

    private func indexRow(_ shape: TableShape, _ relation: DescribedRelation, _ index: CatalogSnapshot.Index) -> [Value] {
        let keys = index.parts.prefix(index.keyCount)
        let expressions = keys.filter { $0.column == 0 }.map(\.sql)
        return shape.row([
            "indexrelid": oid(index.oid), "indrelid": oid(relation.oid), "indnatts": .integer(Int64(index.parts.count)),
            "indnkeyatts": .integer(Int64(index.keyCount)), "indisunique": .boolean(index.isUnique),
            "indnullsnotdistinct": .boolean(index.nullsNotDistinct), "indisprimary": .boolean(index.isPrimary), "indimmediate": .boolean(index.isImmediate),
            "indisvalid": true, "indisready": true, "indislive": true, "indkey": numbers(index.parts.map(\.column)),
            "indcollation": numbers(keys.map { Int(collation(of: typeOID($0, relation))) }),
            "indclass": numbers(keys.map { Int(Self.operatorClass(named: $0.operatorClass) ?? Self.operatorClass(of: typeOID($0, relation))) }),
            "indoption": numbers(keys.map(\.options)),
            "indexprs": expressions.isEmpty ? .null : .string(expressions.joined(separator: ", ")),
            "indpred": .optional(index.condition),
        ])
    }

    private func typeOID(_ part: CatalogSnapshot.Index.Part, _ relation: DescribedRelation) -> UInt32 {
        part.column == 0 ? part.type.postgres.oid : relation.columns[part.column - 1].typeOID
    }

    private func indexesRow(_ shape: TableShape, _ relation: DescribedRelation, _ index: CatalogSnapshot.Index) -> [Value] {
        shape.row([
            "schemaname": .string(relation.schema), "tablename": .string(relation.name), "indexname": .string(index.name),
            "indexdef": .string(index.definition),
        ])
    }

    private func defaultRows(_ shape: TableShape, _ relation: DescribedRelation) -> [[Value]] {
        relation.columns.enumerated().compactMap { index, column in
            guard let sql = column.defaultSQL, relation.isTable else { return nil }
            return shape.row([
                "oid": oid(relation.defaultOID(of: column)), "adrelid": oid(relation.oid),
                "adnum": .integer(Int64(index + 1)), "adbin": .string(sql),
            ])
        }
    }

    private func sequenceRow(_ shape: TableShape, _ relation: DescribedRelation, _ sequence: CatalogSnapshot.Sequence) -> [Value] {
        shape.row([
            "seqrelid": oid(relation.oid), "seqtypid": oid(sequence.type.postgres.oid), "seqstart": .integer(sequence.start),
            "seqincrement": .integer(sequence.increment), "seqmax": .integer(sequence.maximum), "seqmin": .integer(sequence.minimum),
            "seqcache": .integer(sequence.cache), "seqcycle": .boolean(sequence.cycles),
        ])
    }

    private func sequencesRow(_ shape: TableShape, _ relation: DescribedRelation, _ sequence: CatalogSnapshot.Sequence) -> [Value] {
        shape.row([
            "schemaname": .string(relation.schema), "sequencename": .string(relation.name), "sequenceowner": .string(relation.owner ?? snapshot.owner),
            "data_type": oid(sequence.type.postgres.oid), "start_value": .integer(sequence.start), "min_value": .integer(sequence.minimum),
            "max_value": .integer(sequence.maximum), "increment_by": .integer(sequence.increment), "cycle": .boolean(sequence.cycles),
            "cache_size": .integer(sequence.cache),
        ])
    }

    // MARK: information_schema

    func sequenceRow(_ shape: TableShape, _ relation: DescribedRelation) -> [Value]? {
        guard let sequence = relation.sequence, !sequence.isInternal else { return nil }
        let bits: Int64 = sequence.type == .smallInt ? 16 : sequence.type == .integer ? 32 : 64
        return shape.row([
            "sequence_catalog": catalog, "sequence_schema": .string(relation.schema), "sequence_name": .string(relation.name),
            "data_type": .string(TypeNames.sqlName(sequence.type.postgres.oid, modifier: nil, self)), "numeric_precision": .integer(bits),
            "numeric_precision_radix": 2, "numeric_scale": 0, "start_value": .string(String(sequence.start)),
            "minimum_value": .string(String(sequence.minimum)), "maximum_value": .string(String(sequence.maximum)),
            "increment": .string(String(sequence.increment)), "cycle_option": yes(sequence.cycles),
        ])
    }

    func constraintRows(_ shape: TableShape, _ relations: [DescribedRelation]) -> [[Value]] {
        relations.flatMap { relation in relation.constraints.flatMap { constraintRows(shape, relation, $0) } }
    }

    private func constraintRows(_ shape: TableShape, _ relation: DescribedRelation, _ constraint: CatalogSnapshot.Constraint) -> [[Value]] {
        let schema = Value.string(relation.schema)
        let name = Value.string(constraint.name)
        switch shape.name {
        case "table_constraints":
            let types: [CatalogSnapshot.Constraint.Kind: Value] = [
                .primary: "PRIMARY KEY", .unique: "UNIQUE", .check: "CHECK", .foreign: "FOREIGN KEY",
            ]
            return [
                shape.row([
                    "constraint_catalog": catalog, "constraint_schema": schema, "constraint_name": name, "table_catalog": catalog,
                    "table_schema": schema, "table_name": .string(relation.name), "constraint_type": types[constraint.kind] ?? .null,
                    "is_deferrable": yes(constraint.isDeferrable), "initially_deferred": yes(constraint.isDeferred), "enforced": "YES",
                ])
            ]
        case "check_constraints":
            guard let expression = constraint.expression else { return [] }
            return [
                shape.row([
                    "constraint_catalog": catalog, "constraint_schema": schema, "constraint_name": name, "check_clause": .string("(\(expression))"),
                ])
            ]
        case "key_column_usage":
            guard constraint.kind != .check else { return [] }
            return constraint.columns.enumerated().map { index, place in
                shape.row([
                    "constraint_catalog": catalog, "constraint_schema": schema, "constraint_name": name, "table_catalog": catalog,
                    "table_schema": schema, "table_name": .string(relation.name), "column_name": .string(relation.columns[place - 1].name),
                    "ordinal_position": .integer(Int64(index + 1)),
                    "position_in_unique_constraint": constraint.kind == .foreign ? .integer(Int64(index + 1)) : .null,
                ])
            }
        case "referential_constraints":
            guard constraint.kind == .foreign, let parent = self.relation(oid: constraint.referencedOID) else { return [] }
            let rules = ["a": "NO ACTION", "r": "RESTRICT", "c": "CASCADE", "n": "SET NULL", "d": "SET DEFAULT"]
            let unique = parent.constraints.first { $0.indexOID == constraint.indexOID && $0.kind != .foreign }
            return [
                shape.row([
                    "constraint_catalog": catalog, "constraint_schema": schema, "constraint_name": name, "unique_constraint_catalog": catalog,
                    "unique_constraint_schema": .string(parent.schema), "unique_constraint_name": .optional(unique?.name),
                    "match_option": constraint.isMatchFull ? "FULL" : "NONE",
                    "update_rule": .optional(rules[constraint.onUpdate]), "delete_rule": .optional(rules[constraint.onDelete]),
                ])
            ]
        default:
            let target = constraint.kind == .foreign ? self.relation(oid: constraint.referencedOID) : relation
            let places = constraint.kind == .foreign ? constraint.referencedColumns : constraint.columns
            guard let target else { return [] }
            return places.map { place in
                shape.row([
                    "table_catalog": catalog, "table_schema": .string(target.schema), "table_name": .string(target.name),
                    "column_name": .string(target.columns[place - 1].name), "constraint_catalog": catalog, "constraint_schema": schema,
                    "constraint_name": name,
                ])
            }
        }
    }
}
