// Tables, their indexes, constraints and sequences as pg_catalog describes them. Columns are numbered by their place, from 1.
internal import Base
package import Catalog
package import ColumnBinding
internal import Columnar
internal import Doorway
internal import DuckDBKit
internal import Mirrors
package import PostgresCatalog
internal import SQLSyntax
internal import Session

package struct TableDescription {
    private let catalog: TableCatalog
    private let mirroredKeys: [TableID: [ForeignKey]]
    private let bound: BoundDefinitions

    package init(_ catalog: TableCatalog, _ bound: BoundDefinitions) {
        self.bound = bound
        (self.catalog, mirroredKeys) = (catalog, MirrorForeignKeys.all(in: catalog))
    }

    package var relations: [CatalogSnapshot.Relation] {
        catalog.tables.map(relation) + catalog.sequences.map(relation) + catalog.views.map(relation) + catalog.types.filter { !$0.fields.isEmpty }.map(relation)
    }

    package var schemaAccess: [String: CatalogSnapshot.Access] {
        Dictionary(catalog.schemas.map { ($0.name, .init(owner: $0.owner, privileges: $0.shownPrivileges, defaults: $0.defaults, comment: $0.comment)) }) { $1 }
    }

    package func assignableColumns(schema: String, view name: String) -> [String]? {
        guard case .view(let id)? = catalog.lookup(schema: schema, exactly: name) else { return nil }
        return catalog.view(id).flatMap { SimpleView($0, in: catalog)?.assignable }
    }

    private func relation(_ table: TableDefinition) -> CatalogSnapshot.Relation {
        var relation = CatalogSnapshot.Relation(
            schema: table.schema, name: table.name, columns: table.columns.map { column($0) }, comment: table.comment)
        relation.oid = table.id.rawValue
        relation.owner = table.owner
        relation.privileges = table.privileges
        relation.rules = .init(table.rowSecurity.shown(catalog, bound.directory))
        relation.isWritable = true
        relation.indexes = table.indexes.map { index($0, table) }
        relation.constraints = constraints(table)
        if let retention = table.retention, let column = table.columnNames([retention.column]).first {
            relation.options = ["time_column=\(column)", "retain=\(retention.duration)"]
        }
        relation.division = table.partitioning.map { division($0, table) }
        if relation.division != nil { relation.kind = .partitioned }
        relation.triggers = table.triggers.map { trigger in
            var shown = trigger
            shown.columns = places(trigger.columns, table).map { Int16($0) }
            return shown
        }
        return relation
    }

    private func relation(_ composite: TypeDefinition) -> CatalogSnapshot.Relation {
        var relation = CatalogSnapshot.Relation(schema: composite.schema, name: composite.name, kind: .composite, columns: composite.fields.map(column))
        relation.owner = composite.owner
        return relation
    }

    private func division(_ partitioning: Partitioning, _ table: TableDefinition) -> CatalogSnapshot.Division {
        let keys = partitioning.keys(of: table, quoted: sqlIdentifierIfNeeded).map(\.sql).joined(separator: ", ")
        return CatalogSnapshot.Division(
            strategy: String(partitioning.strategy.rawValue.prefix(1)), columns: partitioning.columns.map { places([$0], table).first ?? 0 },
            definition: "\(partitioning.strategy.rawValue.uppercased()) (\(keys))")
    }

    private func relation(_ view: ViewDefinition, _ partition: PartitionDefinition, of table: TableDefinition) -> CatalogSnapshot.Relation {
        var relation = CatalogSnapshot.Relation(
            schema: view.schema, name: view.name, kind: partition.partitioning == nil ? .table : .partitioned, columns: table.columns.map { column($0) },
            comment: view.comment)
        relation.oid = view.id.rawValue
        relation.owner = view.owner
        relation.privileges = view.privileges
        relation.isWritable = true
        relation.division = partition.partitioning.map { division($0, table) }
        relation.constraints = checks(table, of: view.id)
        relation.partition = .init(parent: partition.parent.rawValue, bound: partition.bound.shown)
        return relation
    }

    private func relation(_ view: ViewDefinition) -> CatalogSnapshot.Relation {
        if let partition = view.partition, let table = catalog.table(partition.table) { return relation(view, partition, of: table) }
        var relation = CatalogSnapshot.Relation(
            schema: view.schema, name: view.name, kind: view.isMaterialized ? .materialized : .view, columns: view.columns.map { .init($0) },
            comment: view.comment,
            definition: " \(bound.definition(of: view));")
        relation.oid = view.id.rawValue
        relation.owner = view.owner
        relation.privileges = view.privileges
        relation.reads = view.reads.map(\.rawValue)
        relation.triggers = view.triggers
        relation.rules = .init(view.rowSecurity.shown(catalog, bound.directory))
        relation.checkOption = view.checkOption
        if view.isInvoker { relation.options = ["security_invoker=true"] }
        if view.isBarrier { relation.options.append("security_barrier=true") }
        relation.comment(columns: view.columnComments)
        return relation
    }

    private func relation(_ sequence: SequenceDefinition) -> CatalogSnapshot.Relation {
        var relation = CatalogSnapshot.Relation(
            schema: sequence.schema, name: sequence.name, kind: .sequence,
            columns: [
                .init("last_value", .bigInt, isNotNull: true), .init("log_cnt", .bigInt, isNotNull: true), .init("is_called", .boolean, isNotNull: true),
            ], comment: sequence.comment)
        relation.oid = sequence.id.rawValue
        relation.owner = sequence.owner
        relation.privileges = sequence.privileges
        var described = CatalogSnapshot.Sequence(
            type: sequence.type, start: sequence.start, increment: sequence.increment, minimum: sequence.minimum, maximum: sequence.maximum,
            cache: sequence.cache, cycles: sequence.cycles)
        if let owner = sequence.ownedBy, let table = catalog.table(owner.table), let place = table.position(ofAttribute: owner.attributeNumber) {
            described.ownerOID = owner.table.rawValue
            described.ownerColumn = place + 1
            described.isInternal = table.columns[place].identity != nil
        }
        relation.sequence = described
        return relation
    }

    private func column(_ column: TableColumn) -> CatalogSnapshot.Column {
        var described = CatalogSnapshot.Column(column.name, column.type, isNotNull: column.isNotNull, comment: column.comment)
        described.declared = column.declared
        if case .list(let element) = column.type, case .structure = element, let type = catalog.types.first(where: { $0.storedType == element }) {
            described.declared = (type.arrayOID, -1)
        }
        if let domain = column.elementType.flatMap(catalog.type) { described.declared = (domain.arrayOID, -1) }
        described.defaultSQL = column.generatedSQL ?? column.defaultSQL
        described.isGenerated = column.generatedSQL != nil
        described.collation = column.collation
        described.identity = column.identity.map { $0.kind == .always ? "a" : "d" } ?? ""
        return described
    }

    private func places(_ numbers: [Int16], _ table: TableDefinition) -> [Int] {
        numbers.compactMap { number in table.position(ofAttribute: number).map { $0 + 1 } }
    }

    private func list(_ numbers: [Int16], _ table: TableDefinition) -> String {
        table.columnNames(numbers).map(sqlIdentifierIfNeeded).joined(separator: ", ")
    }

    private func index(_ index: IndexDefinition, _ table: TableDefinition) -> CatalogSnapshot.Index {
        var parts = index.keys.map { part($0, table) } + index.included.map { part(.init(.column($0)), table) }
        for (place, key) in index.keys.enumerated() { parts[place].operatorClass = key.operatorClass }
        // The index of a DEFERRABLE key bears two rows for a while, and is unique to whoever looks.
        let key = table.keys.first { $0.index == index.id }
        let isUnique = index.isUnique || key != nil
        let definition: String = index.createStatement(on: table)
        var described = CatalogSnapshot.Index(
            oid: index.id.rawValue, name: index.name, parts: parts, isUnique: isUnique, isPrimary: table.primaryKey?.index == index.id,
            nullsNotDistinct: index.nullsNotDistinct, definition: definition, comment: index.comment)
        described.keyCount = index.keys.count
        described.condition = index.condition.map { "(\($0))" }
        described.method = index.method
        described.isImmediate = key?.isDeferrable != true
        return described
    }

    private func part(_ key: IndexDefinition.Key, _ table: TableDefinition) -> CatalogSnapshot.Index.Part {
        let options = (key.isDescending ? 1 : 0) + (key.nullsFirst ? 2 : 0)
        let sql: String = table.sql(of: key.part)
        switch table.shown(key.part) {
        case .column(let number): return .init(column: places([number], table).first ?? 0, sql: sql, options: options)
        case .expression(let text):
            let type = table.derived.first { $0.sql == text }?.type
            return .init(column: 0, sql: sql, type: type ?? .varchar, options: options)
        }
    }

    /// The columns that an expression names, each once.
    private func attributes(in sql: String, _ table: TableDefinition) -> [Int16] {
        guard let text = try? SQLText(sql) else { return [] }
        var numbers: [Int16] = []
        for (token, next) in zip(text.tokens, text.tokens.dropFirst()) where next.kind != .leftParen {
            guard let number = table.columns.first(where: { $0.name == text.name(token) })?.attributeNumber, !numbers.contains(number) else { continue }
            numbers.append(number)
        }
        return numbers
    }

    private func constraints(_ table: TableDefinition) -> [CatalogSnapshot.Constraint] {
        var constraints = table.keys.map { key in
            let words = key.kind == .primary ? "PRIMARY KEY" : key.nullsNotDistinct ? "UNIQUE NULLS NOT DISTINCT" : "UNIQUE"
            let include = table.index(key.index).flatMap { $0.included.isEmpty ? nil : " INCLUDE (\(list($0.included, table)))" } ?? ""
            var constraint = CatalogSnapshot.Constraint(
                oid: key.id.rawValue, name: key.name, kind: key.kind == .primary ? .primary : .unique, columns: places(key.columns, table),
                definition: "\(words) (\(list(key.columns, table)))\(include)" + (key.isDeferrable ? " DEFERRABLE" : "") + (key.isDeferred ? " INITIALLY DEFERRED" : ""))
            (constraint.isDeferrable, constraint.isDeferred) = (key.isDeferrable, key.isDeferred)
            constraint.indexOID = key.index.rawValue
            return constraint
        }
        constraints += checks(table, of: nil)
        constraints += (table.foreignKeys + mirroredKeys[table.id, default: []]).compactMap { foreignKey($0, table) }
        for place in constraints.indices { constraints[place].comment = table.constraintComments[TableID(constraints[place].oid)] }
        return constraints
    }

    private func checks(_ table: TableDefinition, of partition: TableID?) -> [CatalogSnapshot.Constraint] {
        table.checks.filter { $0.partition == partition }.map { check in
            var constraint = CatalogSnapshot.Constraint(
                oid: check.id.rawValue, name: check.name, kind: .check, columns: places(attributes(in: check.sql, table), table),
                definition: check.shownSQL + (check.isValidated ? "" : " NOT VALID"))
            constraint.isValidated = check.isValidated
            constraint.expression = check.sql
            return constraint
        }
    }

    private func foreignKey(_ key: ForeignKey, _ table: TableDefinition) -> CatalogSnapshot.Constraint? {
        guard let parent = catalog.table(key.referencedTable) else { return nil }
        let actions: [ForeignKey.Action: (letter: String, words: String)] = [
            .noAction: ("a", ""), .restrict: ("r", "RESTRICT"), .cascade: ("c", "CASCADE"), .setNull: ("n", "SET NULL"), .setDefault: ("d", "SET DEFAULT"),
        ]
        let (onUpdate, onDelete) = (actions[key.onUpdate]!, actions[key.onDelete]!)
        let parentName = parent.schema == "public" ? sqlIdentifierIfNeeded(parent.name) : sqlIdentifierIfNeeded(parent.schema) + "." + sqlIdentifierIfNeeded(parent.name)
        let set = key.setColumns.isEmpty ? "" : " (\(list(key.setColumns, table)))"
        let definition =
            "FOREIGN KEY (\(list(key.columns, table))) REFERENCES \(parentName)(\(list(key.referencedColumns, parent)))"
            + (key.isMatchFull ? " MATCH FULL" : "")
            + (onUpdate.words.isEmpty ? "" : " ON UPDATE " + onUpdate.words) + (onDelete.words.isEmpty ? "" : " ON DELETE \(onDelete.words)\(set)")
            + (key.isDeferrable ? " DEFERRABLE" : "") + (key.isDeferred ? " INITIALLY DEFERRED" : "") + (key.isValidated ? "" : " NOT VALID")
        var constraint = CatalogSnapshot.Constraint(
            oid: key.id.rawValue, name: key.name, kind: .foreign, columns: places(key.columns, table), definition: definition)
        constraint.referencedOID = key.referencedTable.rawValue
        constraint.referencedColumns = places(key.referencedColumns, parent)
        constraint.isValidated = key.isValidated
        constraint.isDeferrable = key.isDeferrable
        constraint.isDeferred = key.isDeferred
        constraint.onUpdate = onUpdate.letter
        constraint.onDelete = onDelete.letter
        constraint.isMatchFull = key.isMatchFull
        constraint.indexOID = parent.indexes.first { $0.isWholeKey && $0.columns.map(Set.init) == Set(key.referencedColumns) }?.id.rawValue ?? 0
        return constraint
    }
}

extension CatalogSnapshot.Relation {
    package mutating func comment(columns comments: [String: String]) {
        for place in columns.indices { columns[place].comment = comments[columns[place].name] }
    }
}
