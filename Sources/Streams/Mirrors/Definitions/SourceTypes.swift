// The source's enums and domains as types here, so that queries can cast to them. A type is committed before the column
// that has it, and dropped when nothing has it any more. Domains have no constraints here: the source enforces them.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

/// Its methods expect `shared.log` to be held.
struct SourceTypes {
    private let replication: Replication

    init(_ replication: Replication) { self.replication = replication }

    /// Creates or updates the types of a description's columns. One whose name is taken is left out: its columns still
    /// have its labels or its base type.
    func define(for table: TableDefinition, _ source: SourceTable) throws(LeibrixError) {
        let columns = source.mirroredColumns.filter { $0.userType != nil }
        if columns.isEmpty { return }
        let old = replication.engine.catalog
        var new = old
        for column in columns {
            guard let userType = column.userType else { continue }
            let schema =
                userType.path[0] != source.schema && old.hasSchema(userType.path[0]) ? userType.path[0] : table.schema
            let known = new.importedType(userType.path, of: replication.catalog)
            guard var type = known ?? make(userType.path, in: schema, owner: table.owner, beside: new) else { continue }
            type.labels = userType.isDomain ? [] : column.labels ?? []
            type.domain = userType.isDomain ? TypeDefinition.Domain(type: column.type, modifier: column.modifier) : nil
            if type != known, type.domain != nil || !type.labels.isEmpty { new.put(type) }
        }
        try commit(new, after: old)
    }

    private func make(_ path: [String], in schema: String, owner: String, beside catalog: TableCatalog)
        -> TypeDefinition?
    {
        guard catalog.type(schema: schema, name: path[1]) == nil else { return nil }
        var type = TypeDefinition(id: replication.engine.makeID(), schema: schema, name: path[1], owner: owner)
        let name = path[1].lowercased()
        type.isNamesake =
            PostgresType[name] != nil || catalog.types.contains { !$0.isNamesake && $0.name.lowercased() == name }
        type.mirror = MirrorOrigin(catalog: replication.catalog, slot: "", layout: JSON(names: path).text())
        return type
    }

    /// Not while a mirror is about to get other columns.
    func dropUnused() throws(LeibrixError) {
        let old = replication.engine.catalog
        let own = old.types.filter { $0.mirror?.catalog == replication.catalog }
        if own.isEmpty { return }
        var used = Set(old.tables.flatMap { $0.columns.compactMap(\.namedType) })
        for type in old.types {
            used.formUnion(type.fields.compactMap(\.namedType) + [type.domain?.base].compactMap(\.self))
        }
        let unused = own.filter { !used.contains($0.id) }
        // A stopped mirror creates its next types again at each check.
        if unused.isEmpty || replication.mirrors.contains(where: { !$0.isRunning && !$0.isDroppedAtSource }) { return }
        var texts = old.views.map(\.definition) + old.functions.map(\.macro)
        for table in old.tables {
            texts += table.checks.map(\.sql) + table.derived.map(\.sql)
            texts += table.columns.compactMap { $0.defaultSQL ?? $0.generatedSQL }
        }
        var new = old
        for type in unused where !texts.contains(where: { $0.mayName(type.name) }) { new.remove(type.id) }
        try commit(new, after: old)
    }

    private func commit(_ new: TableCatalog, after old: TableCatalog) throws(LeibrixError) {
        guard new.types != old.types else { return }
        let transaction = try MirrorTransaction(replication.engine)
        for type in old.types where new.type(type.id) == nil {
            try transaction.statement { (base) throws(LeibrixError) in try base.drop(type.id) }
        }
        for type in new.types where old.type(type.id) != type {
            try transaction.statement { (base) throws(LeibrixError) in try base.put(type) }
        }
        // First, so that whoever sees a type can cast to it.
        try replication.statements.required().announceTypes(of: new, after: old)
        try transaction.commit()
    }
}

extension TableCatalog {
    func importedType(_ path: [String], of catalog: String) -> TypeDefinition? {
        let layout = JSON(names: path).text()
        return types.first { $0.mirror?.catalog == catalog && $0.mirror?.layout == layout }
    }
}

extension TableDefinition {
    /// Declares a mirror's columns with the types that `SourceTypes` has created.
    mutating func setUserTypes(of described: [SourceTable.Column], in catalog: TableCatalog) {
        let sourceCatalog = mirror?.catalog ?? ""
        for (place, column) in columns.enumerated() {
            let path = described.first { $0.name == column.name }?.userType?.path
            guard let path, let type = catalog.importedType(path, of: sourceCatalog) else {
                columns[place].userType = nil
                continue
            }
            // Stored rows may have other labels until they are loaded again.
            let isEnum = if case .enumeration = column.type { type.domain == nil } else { false }
            columns[place].userType = isEnum || type.storedType == column.type ? type.id : nil
        }
    }
}
