internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// DROP of relations with what depends on them.
struct DropHandler: StatementWork {
    let context: StatementContext

    func dropRelations(_ drop: DropRelations, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if drop.kind == .type || drop.kind == .domain { return try await TypeHandler(context).dropTypes(drop, control) }
        var notices: [LeibrixError] = []
        var found: [(NamedRelation, SQLSyntax.ObjectName)] = []
        for name in drop.names {
            if let relation = try context.names.lookup(name), (context.tableCatalog.view(relation.id)?.partition == nil ? relation.kind : .table) == drop.kind {
                try requireOwner(of: relation, name)
                found.append((relation, name))
            } else if drop.ifExists, try context.names.lookup(name) == nil {
                notices.append(LeibrixError(.undefinedRelation, "\(drop.kind.rawValue.lowercased()) \"\(name.text)\" does not exist, skipping", sqlState: "00000"))
            } else {
                throw try context.names.missing(name, wanted: drop.kind.rawValue.lowercased())
            }
        }
        guard !found.isEmpty else { return Defined(notices: notices) }
        let (relations, names) = (found, drop.ifExists ? [] : found.map(\.1))
        let catalog = context.tableCatalog
        try PolicyGuard(context).refuse(dropOf: found.map(\.0.id))
        for (relation, name) in found {
            guard case .table(let id) = relation, let table = catalog.table(id) else { continue }
            try await StreamDependents(context).dropStreams(on: [table], cascade: drop.cascade, name.position)
        }
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            // Whom it has waited for may have been quicker.
            for name in names where try context.names.lookup(name) == nil { throw try context.names.missing(name, wanted: drop.kind.rawValue.lowercased()) }
            let outcome = try self.drop(relations.map(\.0), cascade: drop.cascade, tables)
            if outcome != .done { return outcome }
            for id in Set(relations.compactMap { catalog.view($0.0.id)?.partition?.table }) {
                let renewed = try PartitionHandler(context).renewPartitions(of: id, tables)
                if renewed != .done { return renewed }
            }
            return .done
        }
        return Defined(notices: notices)
    }

    private func requireOwner(of relation: NamedRelation, _ name: SQLSyntax.ObjectName) throws(LeibrixError) {
        let catalog = context.tableCatalog
        let owner: String? =
            switch relation {
            case .table(let id): catalog.table(id)?.owner
            case .view(let id): catalog.view(id)?.owner
            case .sequence(let id): catalog.sequence(id)?.owner
            case .index(_, let table): catalog.table(table)?.owner
            }
        try context.privileges.requireOwner(owner ?? context.user.name, relation.kind.rawValue.lowercased(), name.text)
    }

    /// Drops relations and what belongs to them. What depends on them goes, too, or stops it.
    func drop(_ relations: [NamedRelation], cascade: Bool, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        let dropped = Set(relations.map(\.id))
        for relation in relations {
            let outcome: WriteOutcome
            switch relation {
            case .table(let id): outcome = try drop(table: id, among: dropped, cascade: cascade, tables)
            case .sequence(let id): outcome = try drop(sequence: id, among: dropped, cascade: cascade, tables)
            case .index(let id, let table): outcome = try drop(index: id, of: table, cascade: cascade, tables)
            case .view(let id): outcome = try drop(view: id, among: dropped, cascade: cascade, tables)
            }
            if outcome != .done { return outcome }
        }
        return .done
    }

    private func drop(table id: TableID, among dropped: Set<TableID>, cascade: Bool, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard let table = tables.catalog.table(id) else { return .done }
        try StreamDependents(context).refuseStreams(on: table)
        for (child, key) in tables.catalog.foreignKeys(referencing: id) where child.id != id && !dropped.contains(child.id) {
            guard cascade else { throw Self.depended("table \(table.name)", "constraint \(key.name) on table \(child.name)") }
            var altered = tables.catalog.table(child.id) ?? child
            altered.foreignKeys.removeAll { $0.id == key.id }
            let outcome = try tables.alterTable(altered)
            if outcome != .done { return outcome }
        }
        let outcome = try dropViews(reading: id, "table \(table.name)", among: dropped, cascade: cascade, tables)
        if outcome != .done { return outcome }
        for sequence in tables.catalog.sequences where sequence.ownedBy?.table == id {
            let outcome = try drop(sequence: sequence.id, among: dropped, cascade: cascade, tables)
            if outcome != .done { return outcome }
        }
        return try tables.drop(id)
    }

    private func dropViews(
        reading id: TableID, _ what: String, among dropped: Set<TableID>, cascade: Bool, _ tables: TableTransaction
    ) throws(LeibrixError) -> WriteOutcome {
        for view in tables.catalog.views where view.reads.contains(id) && !dropped.contains(view.id) {
            guard cascade || view.partition != nil else { throw Self.depended(what, "view \(view.name)") }
            let outcome = try drop(view: view.id, among: dropped, cascade: cascade, tables)
            if outcome != .done { return outcome }
        }
        return .done
    }

    private func drop(view id: TableID, among dropped: Set<TableID>, cascade: Bool, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard let view = tables.catalog.view(id) else { return .done }
        for part in tables.catalog.partitions(of: id) {
            let outcome = try drop(view: part.id, among: dropped, cascade: cascade, tables)
            if outcome != .done { return outcome }
        }
        let outcome = try dropViews(reading: id, "view \(view.name)", among: dropped, cascade: cascade, tables)
        return outcome == .done ? try tables.drop(id) : outcome
    }

    private func drop(sequence id: TableID, among dropped: Set<TableID>, cascade: Bool, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard let sequence = tables.catalog.sequence(id) else { return .done }
        let what = "sequence \(sequence.name)"
        if let table = sequence.ownedBy.flatMap({ tables.catalog.table($0.table) }), !dropped.contains(table.id) {
            try table.columns.filter { $0.identity?.sequence == id }.map { Dependent($0, of: table) }.refuse(dropOf: what)
        }
        for (user, place) in tables.catalog.defaults(from: sequence) where !dropped.contains(user.id) {
            var table = tables.catalog.table(user.id) ?? user
            guard cascade else { throw Self.depended(what, Dependent(defaultOf: table.columns[place], of: table).name) }
            table.columns[place].defaultSQL = nil
            let outcome = try tables.alterTable(table)
            if outcome != .done { return outcome }
        }
        return try tables.drop(id)
    }

    private func drop(index id: TableID, of table: TableID, cascade: Bool, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard let definition = tables.catalog.table(table) else { return .done }
        if let key = definition.keys.first(where: { $0.index == id }) {
            throw LeibrixError(
                .syntax, "cannot drop index \(key.name) because constraint \(key.name) on table \(definition.name) requires it",
                hint: "You can drop constraint \(key.name) on table \(definition.name) instead.", sqlState: "2BP01")
        }
        try Dependents(context).of(index: id, in: definition).refuse(dropOf: "index \(definition.index(id)?.name ?? "")")
        return try tables.dropIndex(id, of: table)
    }

    static func depended(_ what: String, _ by: String) -> LeibrixError {
        LeibrixError(
            .objectInUse, "cannot drop \(what) because other objects depend on it", detail: "\(by) depends on \(what)",
            hint: "Use DROP ... CASCADE to drop the dependent objects too.", sqlState: "2BP01")
    }

    static func relations(in schema: String, _ catalog: TableCatalog) -> [(relation: NamedRelation, what: String)] {
        catalog.views.filter { $0.schema == schema }.map { (.view($0.id), "view \($0.name)") }
            + catalog.tables.filter { $0.schema == schema }.map { (.table($0.id), "table \($0.name)") }
            + catalog.sequences.filter { $0.schema == schema && $0.ownedBy == nil }.map { (.sequence($0.id), "sequence \($0.name)") }
    }
}

extension NamedRelation {
    var kind: RelationKind {
        switch self {
        case .table: .table
        case .view: .view
        case .sequence: .sequence
        case .index: .index
        }
    }
}
