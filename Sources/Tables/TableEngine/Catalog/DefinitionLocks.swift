// Who changes which definitions. A transaction has what it defines, changes or drops to itself until its end, and holds what that stands on
// together with others: the schema of a new table, the table that a foreign key references. Whoever is in nobody's way waits for nobody.
//
// A lock alone is not enough: a definition is made by looking at others, and what was looked at may have changed before the lock was taken.
// So an object remembers the version of the catalog that changed it last, or the last thing that came to stand on it, and who looked at an
// older one is told to look again.
internal import Base
internal import Catalog
internal import Platform

/// What a lock is about. Names are folded as the catalog folds them.
enum DefinitionKey: Hashable, Sendable {
    /// A table, view, sequence or type.
    case object(TableID)
    /// A relation's name, taken or given up.
    case relation(schema: String, name: String)
    /// A type's: the engine has one name space of them.
    case type(name: String)
    /// A function's, likewise.
    case function(name: String)
    /// That there is such a schema.
    case schema(String)
    /// Its owner, privileges and comment.
    case schemaDefinition(String)
}

/// What a change of definitions needs.
struct DefinitionNeeds {
    /// For the transaction alone.
    var changed: Set<DefinitionKey> = []
    /// Together with others who stand on it, too.
    var used: Set<DefinitionKey> = []
}

final class DefinitionLocks: Sendable {
    private struct Holders {
        var owner: TransactionID?
        var users: Set<TransactionID> = []
    }

    /// Versions of the catalog.
    private struct Past {
        var changed: UInt64 = 0
        var used: UInt64 = 0
    }

    private struct State {
        var holders: [DefinitionKey: Holders] = [:]
        var keys: [TransactionID: Set<DefinitionKey>] = [:]
        var past: [DefinitionKey: Past] = [:]
        /// Nothing is known of what happened up to this version.
        var forgotten: UInt64 = 0
    }

    private static let pastMax = 20_000
    private let state = Lock(State())

    /// Takes all or nothing. `changed` when something is not as it was at `version`.
    func take(_ needs: DefinitionNeeds, by id: TransactionID, asOf version: UInt64) -> WriteOutcome {
        state.withLock { state in
            for key in needs.changed {
                guard let holders = state.holders[key] else { continue }
                if let other = holders.owner, other != id { return .blocked(by: other) }
                if let other = holders.users.first(where: { $0 != id }) { return .blocked(by: other) }
            }
            for key in needs.used {
                if let other = state.holders[key]?.owner, other != id { return .blocked(by: other) }
            }
            guard version >= state.forgotten else { return .changed }
            for key in needs.changed {
                if let past = state.past[key], max(past.changed, past.used) > version { return .changed }
            }
            for key in needs.used {
                if let past = state.past[key], past.changed > version { return .changed }
            }
            for key in needs.changed { state.holders[key, default: Holders()].owner = id }
            for key in needs.used { state.holders[key, default: Holders()].users.insert(id) }
            state.keys[id, default: []].formUnion(needs.changed.union(needs.used))
            return .done
        }
    }

    /// The transaction has ended; `version` is the catalog that it has made, if it has.
    func release(_ id: TransactionID, published version: UInt64?) {
        state.withLock { state in
            for key in state.keys.removeValue(forKey: id) ?? [] {
                var holders = state.holders[key] ?? Holders()
                let isOwner = holders.owner == id
                if isOwner { holders.owner = nil }
                holders.users.remove(id)
                state.holders[key] = holders.owner == nil && holders.users.isEmpty ? nil : holders
                guard let version else { continue }
                if isOwner { state.past[key, default: Past()].changed = version } else { state.past[key, default: Past()].used = version }
            }
            guard state.past.count > Self.pastMax else { return }
            state.forgotten = state.past.values.reduce(0) { max($0, $1.changed, $1.used) }
            state.past = [:]
        }
    }

    /// What is held of relations: by whom, and whether by one alone.
    var all: [(object: TableID, holder: TransactionID, isAlone: Bool)] {
        state.withLock { state in
            state.holders.flatMap { key, holders -> [(object: TableID, holder: TransactionID, isAlone: Bool)] in
                guard case .object(let id) = key else { return [] }
                return (holders.owner.map { [(id, $0, true)] } ?? []) + holders.users.filter { $0 != holders.owner }.map { (id, $0, false) }
            }
        }
    }
}

// MARK: What a definition needs

extension TableCatalog {
    /// To put a table in the place of the one of its id, or to make it.
    func needs(toPut table: TableDefinition) -> DefinitionNeeds {
        let old = self.table(table.id)
        return needs(
            table.id, (table.schema, [table.name] + table.indexes.map(\.name)), old.map { ($0.schema, [$0.name] + $0.indexes.map(\.name)) },
            standingOn: Self.relations(under: table), before: old.map(Self.relations) ?? [])
    }

    func needs(toPut view: ViewDefinition) -> DefinitionNeeds {
        let old = self.view(view.id)
        return needs(view.id, (view.schema, [view.name]), old.map { ($0.schema, [$0.name]) }, standingOn: Set(view.reads), before: Set(old?.reads ?? []))
    }

    func needs(toPut sequence: SequenceDefinition) -> DefinitionNeeds {
        let old = self.sequence(sequence.id)
        return needs(
            sequence.id, (sequence.schema, [sequence.name]), old.map { ($0.schema, [$0.name]) },
            standingOn: Set([sequence.ownedBy?.table].compactMap { $0 }), before: Set([old?.ownedBy?.table].compactMap { $0 }))
    }

    func needs(toPut type: TypeDefinition) -> DefinitionNeeds {
        var needs = DefinitionNeeds(changed: [.object(type.id)])
        let old = self.type(type.id)
        if old?.name != type.name { needs.changed.formUnion([type.name, old?.name].compactMap { $0.map { .type(name: Self.folded($0)) } }) }
        if old == nil { needs.used.insert(.schema(Self.folded(type.schema))) }
        return needs
    }

    func needs(toPut function: FunctionDefinition) -> DefinitionNeeds {
        DefinitionNeeds(changed: [.object(function.id), .function(name: Self.folded(function.name))], used: [.schema(Self.folded(function.schema))])
    }

    func needs(toPut schema: SchemaDefinition) -> DefinitionNeeds {
        let name = Self.folded(schema.name)
        return DefinitionNeeds(changed: hasSchema(name) ? [.schemaDefinition(name)] : [.schema(name), .schemaDefinition(name)])
    }

    /// To drop a table, view, sequence or type.
    func needs(toDrop id: TableID) -> DefinitionNeeds {
        var needs = DefinitionNeeds(changed: [.object(id)])
        func add(_ schema: String, _ names: [String]) { needs.changed.formUnion(Self.keys(schema, names)) }
        if let table = table(id) { add(table.schema, [table.name] + table.indexes.map(\.name)) }
        if let view = view(id) { add(view.schema, [view.name]) }
        if let sequence = sequence(id) { add(sequence.schema, [sequence.name]) }
        if let type = type(id) { needs.changed.insert(.type(name: Self.folded(type.name))) }
        if let function = function(id) { needs.changed.insert(.function(name: Self.folded(function.name))) }
        return needs
    }

    private static func keys(_ schema: String, _ names: [String]) -> Set<DefinitionKey> {
        Set(names.map { .relation(schema: folded(schema), name: folded($0)) })
    }

    private static func relations(under table: TableDefinition) -> Set<TableID> {
        Set(table.foreignKeys.map(\.referencedTable) + table.columns.compactMap(\.namedType)).subtracting([table.id])
    }

    private func needs(
        _ id: TableID, _ names: (schema: String, names: [String]), _ old: (schema: String, names: [String])?, standingOn relations: Set<TableID>,
        before: Set<TableID>
    ) -> DefinitionNeeds {
        let (new, given) = (Self.keys(names.schema, names.names), old.map { Self.keys($0.schema, $0.names) } ?? [])
        var needs = DefinitionNeeds(changed: new.symmetricDifference(given).union([.object(id)]))
        needs.used = Set(relations.subtracting(before).map { .object($0) })
        if old?.schema != names.schema { needs.used.insert(.schema(Self.folded(names.schema))) }
        return needs
    }
}
