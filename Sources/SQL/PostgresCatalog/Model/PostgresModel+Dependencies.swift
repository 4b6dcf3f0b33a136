// pg_depend and pg_rewrite: what belongs to what, and what cannot be without what. Tools find the objects behind a view there, and
// pg_dump the order in which it writes them.
internal import Catalog
internal import Columnar

extension PostgresModel {
    /// An object, or a column of one.
    private struct Address {
        let kind: UInt32
        let oid: UInt32
        var column = 0

        static func relation(_ oid: UInt32, _ column: Int = 0) -> Address { Address(kind: SystemOID.classes.relation, oid: oid, column: column) }
        static func constraint(_ oid: UInt32) -> Address { Address(kind: SystemOID.constraintClass, oid: oid) }
        static func schema(_ oid: UInt32) -> Address { Address(kind: SystemOID.classes.namespace, oid: oid) }
        static func type(_ oid: UInt32) -> Address { Address(kind: SystemOID.classes.type, oid: oid) }
    }

    /// n: the first needs the second; a: it goes with it; i: it is a part of it; e: it came with an extension.
    private typealias Dependency = (object: Address, needs: Address, kind: String)

    func dependencyRows(_ shape: TableShape) -> [[Value]] {
        let all = relations.filter { !$0.isSystem }.flatMap(dependencies) + typeDependencies + routineDependencies + ownDependencies
        return all.map { object, needs, kind in
            shape.row([
                "classid": oid(object.kind), "objid": oid(object.oid), "objsubid": .integer(Int64(object.column)), "refclassid": oid(needs.kind),
                "refobjid": oid(needs.oid), "refobjsubid": .integer(Int64(needs.column)), "deptype": .string(kind),
            ])
        }
    }

    private func dependencies(_ relation: DescribedRelation) -> [Dependency] {
        if relation.kind == "i" { return [] }
        let own = Address.relation(relation.oid)
        var found: [Dependency] = relation.schema == "leibrix" ? [] : [(own, .schema(relation.schemaOID), "n")]
        if relation.kind == "c" {
            found = [(own, .type(relation.rowTypeOID), "i")]
        } else if relation.rowTypeOID != 0 {
            found.append((.type(relation.rowTypeOID), own, "i"))
        }
        // A sequence goes with its column: automatically (serial) or as a part of it (identity).
        if let sequence = relation.sequence, let owner = sequence.ownerOID {
            found.append((own, .relation(owner, sequence.ownerColumn), sequence.isInternal ? "i" : "a"))
        }
        if relation.hasRule {
            let rule = Address(kind: SystemOID.ruleClass, oid: relation.ruleOID)
            found.append((rule, own, "i"))
            found += relation.reads.map { (rule, .relation($0), "n") }
        }
        for (place, column) in relation.columns.enumerated() {
            if column.typeOID >= SystemOID.userFirst { found.append((.relation(relation.oid, place + 1), .type(column.typeOID), "n")) }
            guard let sql = column.defaultSQL, relation.isTable else { continue }
            let value = Address(kind: SystemOID.defaultClass, oid: relation.defaultOID(of: column))
            found.append((value, .relation(relation.oid, place + 1), "a"))
            found += sequences(in: sql).map { (value, .relation($0.relation.oid), "n") }
        }
        return found + relation.constraints.flatMap { dependencies($0, relation) } + relation.indexes.flatMap { dependencies($0, relation) }
    }

    private func dependencies(_ constraint: CatalogSnapshot.Constraint, _ relation: DescribedRelation) -> [Dependency] {
        let own = Address.constraint(constraint.oid)
        let columns = constraint.columns.isEmpty ? [0] : constraint.columns
        var found: [Dependency] = columns.map { (own, .relation(relation.oid, $0), "a") }
        if constraint.kind == .check { found += constraint.columns.map { (own, .relation(relation.oid, $0), "n") } }
        guard constraint.kind == .foreign else { return found }
        found += constraint.referencedColumns.map { (own, .relation(constraint.referencedOID, $0), "n") }
        if constraint.indexOID != 0 { found.append((own, .relation(constraint.indexOID), "n")) }
        return found
    }

    private func dependencies(_ index: CatalogSnapshot.Index, _ relation: DescribedRelation) -> [Dependency] {
        let own = Address.relation(index.oid)
        if let key = relation.constraints.first(where: { $0.indexOID == index.oid && $0.kind != .foreign }) { return [(own, .constraint(key.oid), "i")] }
        let columns = index.parts.map(\.column).filter { $0 > 0 }
        return (columns.isEmpty ? [0] : columns).map { (own, .relation(relation.oid, $0), "a") }
    }

    private var typeDependencies: [Dependency] {
        snapshot.types.flatMap { type -> [Dependency] in
            let own = Address.type(type.id.rawValue)
            let base = type.domain.map { $0.base?.rawValue ?? $0.postgres.oid }
            return [(own, .schema(SystemOID.schema(type.schema)), "n")] + (base.map { $0 >= SystemOID.userFirst ? [(own, .type($0), "n")] : [] } ?? [])
                + (type.domain?.checks ?? []).map { (.constraint($0.id.rawValue), own, "a") }
        }
    }

    private var routineDependencies: [Dependency] {
        let ofFunctions = snapshot.functions.flatMap { function -> [Dependency] in
            let own = Address(kind: SystemOID.classes.function, oid: function.id.rawValue)
            let types = Set((function.parameters + [function.result]).map(typeOID)).filter { $0 >= SystemOID.userFirst }.sorted()
            // A table's row comes with the table.
            let needed = types.map { type in relation(rowType: type).flatMap { $0.kind == "c" ? nil : Address.relation($0.oid) } ?? .type(type) }
            return ([.schema(SystemOID.schema(function.schema))] + needed).map { (own, $0, "n") }
        }
        return ofFunctions
            + triggers.flatMap { trigger -> [Dependency] in
                let own = Address(kind: SystemOID.triggerClass, oid: trigger.oid)
                return [
                    (own, .relation(trigger.relation.oid), "a"),
                    (own, Address(kind: SystemOID.classes.function, oid: trigger.definition.function.rawValue), "n"),
                ]
            }
    }

    /// The schema leibrix and its relations belong to the extension of that name. So does what comes from streams,
    /// which pg_dump therefore leaves out.
    private var ownDependencies: [Dependency] {
        let members: [DescribedRelation] = relations.filter { $0.schema == "leibrix" } + streamedRelations
        let own: [Address] = members.map { Address.relation($0.oid) }
        let product = Address(kind: SystemOID.extensionClass, oid: SystemOID.ownExtension)
        return ([.schema(SystemOID.schema("leibrix"))] + own).map { ($0, product, "e") }
    }

    private var streamedRelations: [DescribedRelation] {
        let streamed: Set<[String]> = Set(snapshot.relations.filter(\.isStreamed).map { [$0.schema, $0.name] })
        return relations.filter { $0.schema != "leibrix" && streamed.contains([$0.schema, $0.name]) }
    }

    /// pg_dump writes the grants on an extension's relation that differ from these, though it leaves the relation out.
    func initialPrivilegeRows(_ shape: TableShape) -> [[Value]] {
        streamedRelations.filter { $0.privileges?.isEmpty == false }.map { relation in
            shape.row([
                "objoid": oid(relation.oid), "classoid": oid(SystemOID.classes.relation), "objsubid": 0,
                "privtype": "e", "initprivs": accessList(relation.owner, relation.privileges, TablePrivilege.ofTables),
            ])
        }
    }

    /// The rule by which PostgreSQL has a view's query.
    func ruleRow(_ shape: TableShape, _ relation: DescribedRelation) -> [Value] {
        shape.row([
            "oid": oid(relation.ruleOID), "rulename": "_RETURN", "ev_class": oid(relation.oid), "ev_type": "1", "ev_enabled": "O", "is_instead": true,
            "ev_qual": "<>", "ev_action": .string(relation.definition ?? "<>"),
        ])
    }

    /// The default class of btree for a type's values; 0 where there is none.
    static func operatorClass(of type: UInt32) -> UInt32 { operatorClasses[PostgresType[type]?.isArray == true ? 2277 : type == 1043 ? 25 : type] ?? 0 }

    static func operatorClass(named name: String?) -> UInt32? {
        name.flatMap { name in SystemFacts.operatorClasses.first { $0[2] == name && $0[1] != "405" } }.flatMap { UInt32($0[0]) }
    }

    private static let operatorClasses: [UInt32: UInt32] = Dictionary(
        SystemFacts.operatorClasses.filter { $0[1] == "403" && $0[5] == "1" }.compactMap { cells in
            UInt32(cells[4]).flatMap { type in UInt32(cells[0]).map { (type, $0) } }
        }) { first, _ in first }
}

extension DescribedRelation {
    /// Whether it is a query.
    var hasRule: Bool { kind == "v" || kind == "m" }
    var ruleOID: UInt32 { SystemOID.derived("rule", schema, name) }
    func defaultOID(of column: Column) -> UInt32 { SystemOID.derived("default", schema, name, column.name) }
}
