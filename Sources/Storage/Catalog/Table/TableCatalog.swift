// The definitions of all tables, views, sequences and schemas at one moment.
//
// Names: one name space a schema for tables, views, sequences and indexes, as PostgreSQL's pg_class. "A" and a are two names; where only one of
// them is there, a finds "A", too, as it did when names were compared without regard to case. Schemas and types still are.
internal import Synchronization

/// An immutable value; copies are one reference. Putting a table copies a small part of the maps; other changes read all.
public struct TableCatalog: Sendable {
    public static let publicSchema = "public"

    private var storage: Storage

    /// Grows with every committed change; two catalogs of one engine with the same version are the same.
    public var version: UInt64

    public init() {
        storage = Storage()
        version = 0
    }

    fileprivate typealias Tables = ShardedDictionary<TableID, TableDefinition>
    fileprivate typealias Names = ShardedDictionary<RelationName, NamedRelation>

    /// Everything, for schemas and relations that are there.
    fileprivate final class Storage: Sendable {
        let schemas: [String: SchemaDefinition]
        let tables: Tables
        let views: [TableID: ViewDefinition]
        let sequences: [TableID: SequenceDefinition]
        let names: Names
        let types: [TableID: TypeDefinition]
        let functions: [TableID: FunctionDefinition]
        /// Relations with capitals in their names, by what is left without them.
        let alike: Names
        let namesakes: Set<String>
        let secured: [TableID]
        private let twins = AtomicLazyReference<Box<TwinNames>>()
        private let lowercased = AtomicLazyReference<Box<Set<String>>>()

        private final class Box<Value: Sendable>: Sendable {
            let names: Value
            init(_ names: Value) { self.names = names }
        }

        func lowercasedNames() -> Set<String> {
            if let known = lowercased.load() { return known.names }
            let all: [String] = tables.entries.map { $0.value.name } + views.values.map { $0.name }
            return lowercased.storeIfNil(Box(Set(all.map { $0.lowercased() }))).names
        }

        func twinNames() -> TwinNames {
            if let known = twins.load() { return known.names }
            var found = TwinNames()
            if !alike.isEmpty {
                for (_, relations) in Dictionary(grouping: names.keys, by: \.schema) { found.add(among: relations.map(\.name)) }
            }
            for (_, table) in tables.entries { found.add(among: table.columns.map(\.name)) }
            return twins.storeIfNil(Box(found)).names
        }

        init(
            schemas: [String: SchemaDefinition] = [:], tables: Tables = Tables(),
            views: [TableID: ViewDefinition] = [:], sequences: [TableID: SequenceDefinition] = [:],
            names: Names = Names(), types: [TableID: TypeDefinition] = [:],
            functions: [TableID: FunctionDefinition] = [:]
        ) {
            self.types = types
            self.functions = functions
            namesakes = Set(types.values.filter(\.isNamesake).map(\.name) + functions.values.filter(\.isNamesake).map(\.name))
            let securedTables = tables.entries.compactMap { $1.rowSecurity.isEmpty ? nil : $0 }
            secured = (securedTables + views.compactMap { $1.rowSecurity.isEmpty ? nil : $0 }).sorted()
            self.schemas = schemas
            self.tables = tables
            self.views = views
            self.sequences = sequences
            self.names = names
            alike = Self.adding(names.entries, toAlike: Names())
        }

        /// `old` with a table that is new, or keeps all its names.
        init(_ old: Storage, putting table: TableDefinition, newNames: [RelationName: NamedRelation]) {
            (schemas, views, sequences, types) = (old.schemas, old.views, old.sequences, old.types)
            (functions, namesakes) = (old.functions, old.namesakes)
            var (tables, names) = (old.tables, old.names)
            tables[table.id] = table
            for (name, relation) in newNames { names[name] = relation }
            (self.tables, self.names, alike) = (tables, names, Self.adding(newNames, toAlike: old.alike))
            let others = old.secured.filter { $0 != table.id }
            secured = table.rowSecurity.isEmpty ? others : (others + [table.id]).sorted()
        }

        private static func adding(
            _ names: some Sequence<(key: RelationName, value: NamedRelation)>, toAlike known: Names
        ) -> Names {
            var alike = known
            for (name, relation) in names {
                let folded = TableCatalog.folded(name.name)
                if folded != name.name { alike[RelationName(schema: name.schema, name: folded)] = relation }
            }
            return alike
        }
    }

    var storedTwins: TwinNames { storage.twinNames() }

    struct RelationName: Hashable {
        let schema: String
        let name: String
    }

    package static func folded(_ name: String) -> String {
        name.utf8.contains { $0 >= 65 && $0 <= 90 } ? String(decoding: name.utf8.map { $0 >= 65 && $0 <= 90 ? $0 | 32 : $0 }, as: UTF8.self) : name
    }
}

/// What a name stands for.
public enum NamedRelation: Sendable, Hashable {
    case table(TableID)
    case view(TableID)
    case sequence(TableID)
    case index(TableID, of: TableID)

    public var id: TableID {
        switch self {
        case .table(let id), .view(let id), .sequence(let id), .index(let id, _): id
        }
    }
}

// MARK: Looking up

extension TableCatalog {
    /// What a name stands for in a schema; nil for none. O(1).
    public func lookup(schema: String, name: String) -> NamedRelation? {
        let key = RelationName(schema: Self.folded(schema), name: name)
        return storage.names[key] ?? storage.alike[key]
    }

    /// The same for a new name, which must differ from every one there is.
    public func lookup(schema: String, exactly name: String) -> NamedRelation? { storage.names[RelationName(schema: Self.folded(schema), name: name)] }

    /// The same for a name as the engine has it, which may be written in any case.
    public func lookup(schema: String, engineName: String) -> NamedRelation? {
        let name = TwinNames.shown(engineName)
        return lookup(schema: schema, name: name == engineName ? Self.folded(name) : name)
    }

    public func table(schema: String, name: String) -> TableDefinition? {
        guard case .table(let id) = lookup(schema: schema, name: name) else { return nil }
        return storage.tables[id]
    }

    public func table(_ id: TableID) -> TableDefinition? { storage.tables[id] }
    public func view(_ id: TableID) -> ViewDefinition? { storage.views[id] }
    public func sequence(_ id: TableID) -> SequenceDefinition? { storage.sequences[id] }
    public func type(_ id: TableID) -> TypeDefinition? { storage.types[id] }
    /// Names of types and functions that the engine finds only with their schemas.
    public var namesakes: Set<String> { storage.namesakes }
    /// Of tables and views, without their schemas. O(1) after the first call.
    package var lowercasedNames: Set<String> { storage.lowercasedNames() }
    /// The tables and views that have policies or a setting of row security. O(1).
    package var securedRelations: [TableID] { storage.secured }
    public func function(_ id: TableID) -> FunctionDefinition? { storage.functions[id] }
    /// O(types).
    public func type(schema: String, name: String) -> TypeDefinition? {
        storage.types.values.first { Self.folded($0.schema) == Self.folded(schema) && Self.folded($0.name) == Self.folded(name) }
    }
    public func schema(_ name: String) -> SchemaDefinition? { storage.schemas[Self.folded(name)] }

    /// `public` is there without a definition of its own until somebody comments on it or grants in it.
    public func hasSchema(_ name: String) -> Bool { Self.folded(name) == Self.publicSchema || schema(name) != nil }

    /// By id, ascending: the order in which they were made.
    public var tables: [TableDefinition] { storage.tables.values.sorted { $0.id < $1.id } }
    public var views: [ViewDefinition] { storage.views.keys.sorted().compactMap { storage.views[$0] } }
    public var sequences: [SequenceDefinition] { storage.sequences.values.sorted { $0.id < $1.id } }
    public var types: [TypeDefinition] { storage.types.values.sorted { $0.id < $1.id } }
    public var functions: [FunctionDefinition] { storage.functions.values.sorted { $0.id < $1.id } }
    public var schemas: [SchemaDefinition] { storage.schemas.values.sorted { $0.id < $1.id } }

    /// The table that an index belongs to. O(tables).
    public func table(ofIndex id: TableID) -> TableDefinition? {
        storage.tables.entries.first { $0.value.index(id) != nil }?.value
    }

    /// The foreign keys of other tables (and its own) that reference a table. O(tables).
    public func foreignKeys(referencing id: TableID) -> [(table: TableDefinition, key: ForeignKey)] {
        tables.flatMap { table in table.foreignKeys.filter { $0.referencedTable == id }.map { (table, $0) } }
    }

    public var isEmpty: Bool { storage.tables.isEmpty && storage.views.isEmpty && storage.sequences.isEmpty }
}

// MARK: Changing a copy

extension TableCatalog {
    private mutating func change(
        schemas: [String: SchemaDefinition]? = nil, tables: Tables? = nil,
        views: [TableID: ViewDefinition]? = nil, sequences: [TableID: SequenceDefinition]? = nil,
        names: Names? = nil, types: [TableID: TypeDefinition]? = nil, functions: [TableID: FunctionDefinition]? = nil
    ) {
        storage = Storage(
            schemas: schemas ?? storage.schemas, tables: tables ?? storage.tables, views: views ?? storage.views,
            sequences: sequences ?? storage.sequences, names: names ?? storage.names, types: types ?? storage.types,
            functions: functions ?? storage.functions)
    }

    /// What made `mine` of `old`, done to this one.
    mutating func replaceStorage(merging mine: TableCatalog, from old: TableCatalog) {
        let (mine, old, own) = (mine.storage, old.storage, storage)
        change(
            schemas: merged(mine.schemas, from: old.schemas, onto: own.schemas, isSame: ==),
            tables: mine.tables.moved(from: old.tables, onto: own.tables),
            views: merged(mine.views, from: old.views, onto: own.views, isSame: ==),
            sequences: merged(mine.sequences, from: old.sequences, onto: own.sequences, isSame: ==),
            names: mine.names.moved(from: old.names, onto: own.names),
            types: merged(mine.types, from: old.types, onto: own.types, isSame: ==),
            functions: merged(mine.functions, from: old.functions, onto: own.functions, isSame: ==))
    }

    /// The names without those of one object (and of a table's indexes).
    private func names(without id: TableID) -> Names {
        storage.names.filter { relation in
            if case .index(_, let table) = relation { return table != id }
            return relation.id != id
        }
    }

    /// Adds a table or replaces the one of its id, names of its indexes included. Names must be free: the caller has asked.
    public mutating func put(_ table: TableDefinition) {
        let (before, after) = (storage.tables[table.id].map(Self.names) ?? [:], Self.names(of: table))
        if before.allSatisfy({ after[$0.key] == $0.value }) {
            storage = Storage(storage, putting: table, newNames: after.filter { storage.names[$0.key] != $0.value })
            return
        }
        var (tables, names) = (storage.tables, names(without: table.id))
        tables[table.id] = table
        for (name, relation) in after { names[name] = relation }
        change(tables: tables, names: names)
    }

    private static func names(of table: TableDefinition) -> [RelationName: NamedRelation] {
        let schema = folded(table.schema)
        var names = [RelationName(schema: schema, name: table.name): NamedRelation.table(table.id)]
        for index in table.indexes {
            names[RelationName(schema: schema, name: index.name)] = .index(index.id, of: table.id)
        }
        return names
    }

    public mutating func put(_ view: ViewDefinition) {
        var views = storage.views
        var names = views[view.id] == nil ? storage.names : names(without: view.id)
        views[view.id] = view
        names[RelationName(schema: Self.folded(view.schema), name: view.name)] = .view(view.id)
        change(views: views, names: names)
    }

    public mutating func put(_ sequence: SequenceDefinition) {
        var sequences = storage.sequences
        var names = sequences[sequence.id] == nil ? storage.names : names(without: sequence.id)
        sequences[sequence.id] = sequence
        names[RelationName(schema: Self.folded(sequence.schema), name: sequence.name)] = .sequence(sequence.id)
        change(sequences: sequences, names: names)
    }

    /// Adds a type or replaces the one of its id.
    public mutating func put(_ type: TypeDefinition) {
        var types = storage.types
        types[type.id] = type
        change(types: types)
    }

    /// Adds a function or replaces the one of its id.
    public mutating func put(_ function: FunctionDefinition) {
        var functions = storage.functions
        functions[function.id] = function
        change(functions: functions)
    }

    /// Adds a schema or replaces the one of its id, under a new name, too; what it holds is the caller's to rename.
    public mutating func put(_ schema: SchemaDefinition) {
        var schemas = storage.schemas.filter { $0.value.id != schema.id }
        schemas[Self.folded(schema.name)] = schema
        change(schemas: schemas)
    }

    /// Nothing happens when there is none.
    public mutating func removeSchema(_ name: String) {
        var schemas = storage.schemas
        schemas[Self.folded(name)] = nil
        change(schemas: schemas)
    }

    /// Removes a table, view, sequence, type or function, whichever has the id; nothing happens when none has.
    public mutating func remove(_ id: TableID) {
        var (tables, views, sequences) = (storage.tables, storage.views, storage.sequences)
        tables[id] = nil
        views[id] = nil
        sequences[id] = nil
        var types = storage.types
        types[id] = nil
        var functions = storage.functions
        functions[id] = nil
        change(tables: tables, views: views, sequences: sequences, names: names(without: id), types: types, functions: functions)
    }
}
