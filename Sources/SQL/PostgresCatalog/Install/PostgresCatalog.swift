// pg_catalog and information_schema in a DuckDB instance: relations whose rows come from the model, views that give
// them their names in DuckDB's system catalog, and the types, casts, functions and macros that queries over them use.
public import Base
internal import Columnar
public import DuckDBKit
internal import Platform

public final class PostgresCatalog: Sendable {
    private struct Current {
        /// Grows when there is an engine whose functions can be told.
        var installs: UInt64 = 0
        var version: UInt64?
        var model: PostgresModel?
    }

    /// The engine's own functions, which are the same in every instance of a process.
    private static let engineFunctions = Lock<[DescribedFunction]?>(nil)

    private struct Draft: Sendable {
        let token: UInt64
        let snapshot: @Sendable () -> CatalogSnapshot
        let model: @Sendable () -> PostgresModel
    }

    private let version: @Sendable () -> UInt64
    private let snapshot: @Sendable () -> CatalogSnapshot
    private let live: LiveState
    private let current = Lock(Current())
    /// What transactions have defined and perhaps not committed, the last ones.
    private let drafts = Lock<[Draft]>([])
    private static let draftsMax = 64
    /// Whose rows are made for each statement.
    static let liveRelations: Set<String> = ["pg_settings", "pg_stat_activity", "pg_locks"]

    /// The rows of the system's own objects, which are most of some relations and the same whatever users define.
    private let fixed: [String: FixedRows]

    /// `snapshot` is asked again when `version` has changed, from whatever thread reads the catalog.
    public init(
        version: @escaping @Sendable () -> UInt64, snapshot: @escaping @Sendable () -> CatalogSnapshot, live: LiveState
    ) {
        self.version = version
        self.snapshot = snapshot
        self.live = live
        let own = KeptModel()
        let model = { @Sendable () -> PostgresModel in
            own.model {
                var system = snapshot()
                (system.relations, system.types, system.functions) = ([], [], [])
                return PostgresModel(system, functions: Self.engineFunctions.withLock { $0 ?? [] })
            }
        }
        let shapes = TableShape.all.filter { PostgresModel.fixedRelations.contains("\($0.schema).\($0.name)") }
        fixed = Dictionary(uniqueKeysWithValues: shapes.map { shape in ("\(shape.schema).\(shape.name)", FixedRows { () throws(LeibrixError) in model().rows(shape) }) })
    }

    private func fixed(_ shape: TableShape) -> FixedRows? { fixed["\(shape.schema).\(shape.name)"] }

    /// The model of this moment.
    public var model: PostgresModel {
        let now = version()
        let (known, installs) = current.withLock { ($0.version == now ? $0.model : nil, $0.installs) }
        if let known { return known }
        let made = PostgresModel(snapshot(), functions: engineFunctions)
        current.withLock { state in
            guard state.installs == installs else { return }
            state.version = now
            state.model = made
        }
        return made
    }

    /// Reads the engine's functions for pg_proc, unless another instance did: once all are registered, and before somebody asks with a connection in hand.
    public func readFunctions(of connection: Connection) throws(LeibrixError) {
        guard Self.engineFunctions.withLock({ $0 == nil }) else { return }
        let read = try EngineFunctions.read(connection)
        Self.engineFunctions.withLock { $0 = read }
        current.withLock { $0.version = nil }
    }

    private var engineFunctions: [DescribedFunction] { Self.engineFunctions.withLock { $0 ?? [] } }

    /// Puts everything into an instance, once: relations in schemas pg_catalog and information_schema of `relations`,
    /// and the rest in DuckDB's system catalog. `connection` may be any one of the instance.
    public func install(into connection: Connection, relations: RelationCatalog) throws(LeibrixError) {
        try relations.publish(changes)
        try installTypes(connection)
        try installCasts(connection)
        let functions = CatalogFunctions(
            model: { [self] in callersModel }, published: { [self] in model(knowing: $0) },
            definer: { [self] oid in
                let likely = callersModel
                return likely.defines(oid) ? likely : model(knowing: oid)
            }, databaseBytes: live.databaseBytes)
        for function in functions.all { try connection.register(function) }
        for macro in CatalogMacros.statements(relations.name) { try connection.makeSystemMacro(macro) }
        // A name with its schema is looked for in the system catalog, and one without among the relations.
        let views = CatalogMacros.views.mapValues { $0(relations.name) }
        try relations.publish(views.map { .view(schema: "pg_catalog", name: $0, query: $1) })
        for shape in TableShape.all {
            let query = views[shape.name] ?? "SELECT * FROM \(relations.name).\(shape.schema).\(shape.name)"
            try connection.makeSystemView(schema: shape.schema, name: shape.name, query: query)
        }
        current.withLock { state in
            state.version = nil
            state.installs += 1
        }
    }

    /// The relations that describe another state than the published one, for an overlay: what a transaction has defined and not
    /// committed. Its model is made when one of them is read.
    public func overlay(token: UInt64, _ snapshot: @escaping @Sendable () -> CatalogSnapshot) -> [RelationChange] {
        let kept = KeptModel()
        let model = { @Sendable [self] in kept.model { PostgresModel(snapshot(), functions: engineFunctions) } }
        drafts.withLock { drafts in
            drafts.removeAll { $0.token == token }
            if drafts.count == Self.draftsMax { drafts.removeFirst() }
            drafts.append(Draft(token: token, snapshot: snapshot, model: model))
        }
        return TableShape.all.filter { !Self.liveRelations.contains($0.name) }.map { shape in
            let columns = shape.columns.map { RelationColumn($0.name, $0.type, notNull: $0.isNotNull) }
            return .virtual(schema: shape.schema, name: shape.nameOfRows, columns: columns, fixed: fixed(shape)) {
                [self] () throws(LeibrixError) in rows(shape, model())
            }
        }
    }

    /// What the transaction sees whose statement calls a function.
    private var callersModel: PostgresModel {
        let token = FunctionCaller.scanToken
        return drafts.withLock { $0.last { $0.token == token } }?.model() ?? model
    }

    /// The model that knows a relation by its number: a transaction's own ones are not published yet.
    private func model(knowing oid: UInt32?) -> PostgresModel {
        let published = model
        guard let oid, oid >= SystemOID.userFirst, !published.defines(oid) else { return published }
        return drafts.withLock { $0 }.last { $0.snapshot().defines(oid) }?.model() ?? published
    }

    private func reader(of shape: TableShape) -> CatalogReader? {
        shape.schema == "information_schema" ? live.reader() : nil
    }

    private func rows(_ shape: TableShape, _ model: PostgresModel) -> [[Value]] {
        reader(of: shape).map { model.visibleRows(shape, to: $0) } ?? model.changingRows(shape)
    }

    /// Changes with the model, and with a reader who may see other rows.
    private func generation(of shape: TableShape) -> @Sendable () -> UInt64 {
        { [self] in
            var hasher = Hasher()
            hasher.combine([version(), current.withLock { $0.installs }])
            hasher.combine(reader(of: shape))
            return UInt64(truncatingIfNeeded: hasher.finalize())
        }
    }

    private var changes: [RelationChange] {
        TableShape.all.map { shape in
            let columns = shape.columns.map { RelationColumn($0.name, $0.type, notNull: $0.isNotNull) }
            let version = Self.liveRelations.contains(shape.name) ? nil : generation(of: shape)
            return .virtual(schema: shape.schema, name: shape.nameOfRows, columns: columns, version: version, fixed: fixed(shape)) { [self] () throws(LeibrixError) in
                let model = model
                return liveRows(shape, live, model) ?? rows(shape, model)
            }
        } + [keywords]
    }

    /// pg_get_keywords() reads it; it has no name of its own for clients.
    private var keywords: RelationChange {
        let names = ["word", "catcode", "barelabel", "catdesc", "baredesc"]
        let columns = names.map { name in
            RelationColumn(name, name == "barelabel" ? .boolean : name == "catcode" ? .alias("char", .varchar) : .varchar)
        }
        return .virtual(schema: "pg_catalog", name: "keywords", columns: columns, version: { 1 }) { () throws(LeibrixError) in Keywords.rows }
    }

    private func installTypes(_ connection: Connection) throws(LeibrixError) {
        for name in SystemType.numbers { try connection.makeSystemType(name, SystemType.number(name)) }
        // DuckDB's parser takes `oid` for BIGINT: texts of clients name ours so.
        try connection.makeSystemType("object_number", SystemType.oid)
        // `char` stays DuckDB's own: it is PostgreSQL's character(1), not "char".
        for name in SystemType.texts where name != "char" { try connection.makeSystemType(name, .alias(name, .varchar)) }
        try connection.makeSystemType("int2vector", SystemType.int2vector)
        try connection.makeSystemType("oidvector", SystemType.oidvector)
        try connection.makeSystemType("jsonb", .alias("jsonb", .varchar))
        try connection.makeSystemType("xid8", .unsignedBigInt)
        try connection.makeSystemType("money", .decimal(width: 18, scale: 2))
    }

    private func installCasts(_ connection: Connection) throws(LeibrixError) {
        let casts = CatalogCasts(model: { [self] in model(knowing: $0) }, callersModel: { [self] in callersModel })
        try casts.plain { (source, target, cost) throws(LeibrixError) in
            try connection.makeSystemCast(from: source, to: target, implicitCost: cost)
        }
        for cast in casts.named { try connection.register(cast) }
        try connection.makeSystemListCast(from: SystemType.int2vector)
        try connection.makeSystemListCast(from: SystemType.oidvector)
    }
}

/// A model that is made when it is first asked for.
private final class KeptModel: Sendable {
    private let made = Lock<PostgresModel?>(nil)

    func model(_ make: () -> PostgresModel) -> PostgresModel {
        if let model = made.withLock({ $0 }) { return model }
        // Without the lock: making one asks the engine. The first that is done is everybody's.
        let model = make()
        return made.withLock { known in
            let first = known ?? model
            known = first
            return first
        }
    }
}

extension PostgresModel {
    /// Whether a relation, index or constraint has the number. O(relations) for a constraint's.
    fileprivate func defines(_ oid: UInt32) -> Bool { relation(oid: oid) != nil || constraint(oid) != nil }
}

extension CatalogSnapshot {
    fileprivate func defines(_ oid: UInt32) -> Bool {
        relations.contains { relation in
            relation.oid == oid || relation.indexes.contains { $0.oid == oid } || relation.constraints.contains { $0.oid == oid }
        }
    }
}

extension TableShape {
    /// Where a view has its name, the model's rows have another.
    fileprivate var nameOfRows: String { CatalogMacros.views[name] == nil ? name : name + "_rows" }
}
