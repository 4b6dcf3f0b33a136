internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

/// A mirror: a table here, and the source table that it copies.
struct MirroredTable: Sendable {
    var table: TableDefinition
    /// Its layout is `source` and `state`, as they were last stored.
    var origin: MirrorOrigin
    var source: SourceTable
    var state: MirrorState

    var id: TableID { table.id }
    var isRunning: Bool { origin.failure == nil }
    /// Whether the log is applied to it.
    var isFollowed: Bool { isRunning && state.staleReason == nil }
    var mark: SlotMark { SlotMark(slot: origin.slot, catalog: origin.catalog) }

    /// The source's generated columns, unless a column list has left them out anyway.
    var omittedColumns: [(name: String, reason: String)] {
        if source.hasColumnList { return [] }
        let names = (source.generatedColumns ?? [:]).sorted { $0.key < $1.key }.map(\.value)
        return names.map { ($0, source.omissions[$0] ?? "the source's log omits it") }
    }

    var layout: String {
        JSON.object((source.coded.members ?? []) + [JSON.Member("state", state.coded)]).text()
    }

    static func all(in catalog: TableCatalog) -> [MirroredTable] {
        catalog.tables.compactMap { MirroredTable($0) }.sorted { $0.id.rawValue < $1.id.rawValue }
    }
}

extension MirroredTable {
    init?(_ table: TableDefinition) {
        guard let origin = table.mirror, let json = try? JSON.parse(origin.layout),
            let source = SourceTable(coded: json)
        else { return nil }
        self.init(table: table, origin: origin, source: source, state: MirrorState(coded: json["state"] ?? .null))
    }

    /// A mirror that is yet to be created. `empty` has its name and owner.
    init(
        _ empty: TableDefinition, of described: SourceTable, _ options: MirrorOptions, catalog: String,
        _ engine: TableEngine
    )
        throws(LeibrixError)
    {
        var source = described
        source.setOrderedEnums(options.hasOrderedEnums)
        let columns = try source.select(options.columns)
        try source.requireMirrorable()
        self.init(
            table: empty, origin: MirrorOrigin(catalog: catalog, slot: "", layout: ""), source: source,
            state: MirrorState(filter: options.filter, settings: options.settings))
        for column in columns { table.append(column) }
        _ = try RowFilter(state.filter, columns: columns)
        try RowFilter.requireComparableBytes(state.filter, columns: columns)
        origin.layout = layout
        table.mirror = origin
        table.addIndexes(of: source, engine)
    }
}

extension SourceTable {
    /// Applies a column list. Returns the mirrored columns, in its order.
    fileprivate mutating func select(_ names: [String]?) throws(LeibrixError) -> [Column] {
        guard let names else { return columns }
        var places: [Int] = []
        for name in names {
            let found = columns.firstIndex { $0.name == name } ?? columns.firstIndex { $0.name.lowercased() == name }
            guard let found, !places.contains(found) else {
                throw LeibrixError(
                    .undefinedColumn, "column \"\(name)\" is listed twice, or \(text) does not have it",
                    hint: "Its columns are " + columns.map(\.name).joined(separator: ", ") + ".")
            }
            places.append(found)
        }
        hasColumnList = true
        for place in columns.indices { columns[place].isMirrored = places.contains(place) }
        if let missing = columns.first(where: { !$0.isMirrored && key.contains($0.name) }) {
            throw LeibrixError(
                .invalidOption, "the column list lacks \"\(missing.name)\", which is part of the key of \(text)",
                hint: "Changes name their row by its key: list all of it.")
        }
        return places.map { columns[$0] }
    }

    func requireMirrorable() throws(LeibrixError) {
        let mirrored = mirroredColumns
        guard !mirrored.isEmpty, Set(mirrored.map { $0.name.lowercased() }).count == mirrored.count else {
            throw LeibrixError(.incompatibleSchema, "\(text) has no columns, or names that differ only in case")
        }
        for column in columns where key.contains(column.name) {
            guard case .list = column.type else { continue }
            throw LeibrixError(
                .incompatibleSchema, "the key of \(text) has the array \"\(column.name)\", which cannot be indexed",
                hint: "CREATE DATASET reads any table.")
        }
        for column in mirrored {
            guard let input = inputs(of: column).first(where: { !$0.isMirrored }) else { continue }
            throw LeibrixError(
                .incompatibleSchema, "generated column \"\(column.name)\" of \(text) reads \"\(input.name)\"",
                hint: "List both, or neither.")
        }
        guard let refusal = mirrored.compactMap(\.refusal).first else { return }
        throw LeibrixError(
            .incompatibleSchema, refusal, hint: "Leave it out with a column list. CREATE DATASET reads any table.")
    }
}

extension TableDefinition {
    mutating func append(_ column: SourceTable.Column) {
        columns.append(
            TableColumn(
                attributeNumber: nextAttributeNumber, name: column.name, type: column.storedType,
                modifier: column.modifier))
        nextAttributeNumber += 1
    }

    /// nil unless it has all of these columns.
    func attributeNumbers(_ names: [String]) -> [Int16]? {
        let numbers = names.compactMap { name in columns.first { $0.name == name }?.attributeNumber }
        return numbers.count == names.count ? numbers : nil
    }

    /// Gives a mirror its source's key, and an index for each cascade, which finds the rows of a parent.
    mutating func addIndexes(of source: SourceTable, _ engine: TableEngine) {
        if primaryKey == nil, let key = attributeNumbers(source.key), !key.isEmpty {
            let index = makeIndex("pkey", on: key, isUnique: true, engine)
            indexes.append(index)
            keys = [KeyConstraint(id: engine.makeID(), name: index.name, kind: .primary, columns: key, index: index.id)]
            for place in columns.indices { columns[place].isNotNull = key.contains(columns[place].attributeNumber) }
        }
        for cascade in source.cascades {
            guard let numbers = attributeNumbers(cascade.columns), !indexes.contains(where: { $0.columns == numbers })
            else { continue }
            let suffix = cascade.columns.joined(separator: "_") + "_idx"
            indexes.append(makeIndex(suffix, on: numbers, isUnique: false, engine))
        }
    }

    private func makeIndex(_ suffix: String, on columns: [Int16], isUnique: Bool, _ engine: TableEngine)
        -> IndexDefinition
    {
        var wanted = "\(name)_\(suffix)"
        let former = engine.catalog.table(id)?.indexes.map(\.name) ?? []
        while indexes.contains(where: { $0.name == wanted })
            || !former.contains(wanted) && engine.catalog.lookup(schema: schema, name: wanted) != nil
        {
            wanted += "1"
        }
        return IndexDefinition(
            id: engine.makeID(), name: wanted, keys: columns.map { .init(.column($0)) }, isUnique: isUnique)
    }
}

extension SourceTable.Column {
    /// Without a modifier, some decimals would be taken for an unconstrained numeric.
    var modifier: TypeModifier? {
        paddedLength.map(TypeModifier.fixedLength) ?? (type.isEarlierNumeric ? .length(38) : nil)
    }
}

/// The names under which a slot's progress is committed in the tables' log.
struct SlotMark: Equatable {
    var slot: String
    var catalog: String

    var name: String { "mirror/\(slot)/\(catalog)" }
    /// Exists in the log while the slot's mirrors are paused.
    var pauseName: String { "mirror-paused/\(slot)/\(catalog)" }
    var anchorName: String { "mirror-anchor/\(slot)/\(catalog)" }
    /// An epoch has to grow, so the anchor's digest is stored below a counter.
    var digestName: String { "mirror-digest/\(slot)/\(catalog)" }

    /// Followed by the origin of the last applied transaction, whose number is the epoch.
    private var transactionPrefix: String { "mirror-gtid/\(slot)/" }

    static func all(in engine: TableEngine) -> [SlotMark] {
        engine.sinkNames.filter { $0.hasPrefix("mirror/") }.compactMap { name in
            let parts = name.unicodeScalars.split(separator: "/", maxSplits: 2).map { String($0) }
            return parts.count == 3 && parts[0] == "mirror" ? SlotMark(slot: parts[1], catalog: parts[2]) : nil
        }
    }

    func position(in engine: TableEngine) -> UInt64 { engine.sinkEpoch(name) ?? 0 }

    func anchor(in engine: TableEngine) -> LogAnchor? {
        guard let position = engine.sinkEpoch(anchorName), let digest = engine.sinkEpoch(digestName) else { return nil }
        return LogAnchor(position: position, digest: digest)
    }

    func advance(to position: UInt64, _ anchor: LogAnchor?, in engine: TableEngine, _ transaction: MirrorTransaction)
        throws(LeibrixError)
    {
        if position > self.position(in: engine) { try transaction.base.setSinkEpoch(name, position) }
        guard let anchor, anchor.position > engine.sinkEpoch(anchorName) ?? 0 else { return }
        let counter = ((engine.sinkEpoch(digestName) ?? 0) >> LogAnchor.digestBits) + 1
        try transaction.base.setSinkEpoch(anchorName, anchor.position)
        try transaction.base.setSinkEpoch(digestName, counter << LogAnchor.digestBits | anchor.digest)
    }

    /// In the transaction that applies logged DDL.
    func skipStatement(endingAt position: UInt64, in engine: TableEngine, _ transaction: MirrorTransaction)
        throws(LeibrixError)
    {
        try advance(to: position, nil, in: engine, transaction)
        try setLastTransaction(nil, in: engine, transaction)
    }

    func lastTransaction(in engine: TableEngine) -> GlobalTransaction? {
        guard let name = engine.sinkNames.first(where: { $0.hasPrefix(transactionPrefix) }),
            let number = engine.sinkEpoch(name)
        else { return nil }
        return GlobalTransaction(origin: String(name.dropFirst(transactionPrefix.count)), number: number)
    }

    /// With each change of the position. nil where it is not known.
    func setLastTransaction(_ new: GlobalTransaction?, in engine: TableEngine, _ transaction: MirrorTransaction)
        throws(LeibrixError)
    {
        let old = lastTransaction(in: engine)
        if old == new { return }
        if let old, old.origin != new?.origin || old.number > new?.number ?? 0 {
            try transaction.base.dropSinkEpoch(transactionPrefix + old.origin)
            // An epoch cannot go back. The next transaction is stored again.
            if old.origin == new?.origin { return }
        }
        if let new { try transaction.base.setSinkEpoch(transactionPrefix + new.origin, new.number) }
    }

    func forget(in engine: TableEngine) throws(LeibrixError) {
        let transaction = try MirrorTransaction(engine)
        for name in [name, pauseName, anchorName, digestName] where engine.sinkEpoch(name) != nil {
            try transaction.base.dropSinkEpoch(name)
        }
        try setLastTransaction(nil, in: engine, transaction)
        try transaction.commit()
    }
}

enum MirrorLimits {
    /// Changes that are folded in memory before they go into the open transaction.
    static let pendingRowsMax = 4_096
    static let pendingBytesMax = 1 << 20
    /// While the log has more, source transactions share one commit for this long.
    static let groupCommitNanos: UInt64 = 25_000_000
    /// Between two checks of the source's schema, and between two commits of a position without rows.
    static let checkNanos: UInt64 = 2_000_000_000
    /// How long one check describes tables. The log is applied for as long before it goes on with the rest.
    static let describeNanos: UInt64 = 250_000_000
    /// So often one unchanged table is described, for what its version does not show.
    static let recheckNanos: UInt64 = 10_000_000_000
    /// A source that has sent nothing for this long is not shown as streaming.
    static let silenceNanos: UInt64 = 10_000_000_000
    /// A smaller transaction is not blamed when the tables' memory is full.
    static let largeTransactionBytes = 1 << 20
    /// One below a quarter of that memory is blamed only after so many failures: a checkpoint may make room.
    static let memoryFailuresMax = 7
    static let lockWaitMS = 10_000
    static let retryMS = 100...10_000
    static let idleMS = 200
    /// How long each attempt to open a snapshot waits for the source's transactions. An attempt that is abandoned
    /// occupies the source until then, so the waits start short.
    static let snapshotWaitsMS = [2_000, 4_000, 8_000, 16_000, 32_000, 64_000, 128_000]
    /// A snapshot starts again when its tables are altered meanwhile.
    static let snapshotAttemptsMax = 10
    /// After so many snapshots of its own accord within the period, a mirror rests before each further one.
    static let snapshotBurst = 5
    static let snapshotPeriodNanos: UInt64 = 600_000_000_000
    /// It rests at least this long, and four times as long as its last snapshot took.
    static let snapshotRestNanos: UInt64 = 2_000_000_000
    /// InnoDB's own limit is 15.
    static let cascadeDepthMax = 32
    /// A followed schema adds no mirror to a catalog that has so many.
    static let followedMirrorsMax = 2_000
    static let discoveredTablesMax = 100
    /// How long a refused table is left alone unless it changes. It doubles with each refusal.
    static let refusalRestNanos: ClosedRange<UInt64> = 30_000_000_000...86_400_000_000_000
    /// Followed schemas add no view to a catalog that has so many.
    static let followedViewsMax = 2_000
    /// Each check of the definitions over datasets costs the source a new session.
    static let refreshesPerDefinitionCheck: Int = 3
    /// The longest wait before a change of the datasets' `refresh` is noticed.
    static let definitionCheckMSMax: Int = 60_000
    /// Mirrors that get new columns in one commit, during which their rows are there twice.
    static let migratedTablesMax = 50
    /// The missing rows of a new partition are committed in parts of this size.
    static let partitionBytesMax = 16 << 20
    /// Rows of a source transaction that cascades have deleted, and that are remembered in case the log has them too.
    static let cascadedRowsMax = 100_000
    static let formerColumnsMax = 256
    static let filterBytesMax = 16 << 10
    /// The same for a verification, during which the catalog's log is not applied.
    static let verifyWaitsMS = [500, 1_000, 2_000, 4_000, 8_000]
    static let verifyIntervalMS: Int64 = 86_400_000
    static let verifyRanges = 65_536
    static let backgroundRowsPerSecond: UInt64 = 50_000
    /// Background verification of one mirror rests at least this long, and ten times as long as it took.
    static let verifyRestNanos: UInt64 = 5_000_000_000
}
