// Computes the rows of one subquery, by planning a statement that has it on a connection of its own.
package import Base
internal import ColumnStore
package import Columnar
package import DuckDBKit
internal import Platform

/// A client's statement, with all that is needed to plan it again.
package protocol SampleStatement: Sendable {
    var sql: String { get }
    var tenant: String { get }
    /// How old an answer it accepted.
    var maxStalenessSeconds: Double { get }

    /// Applies the statement's settings and row policies, and binds it. Calls `start` with the facts of that plan, then
    /// runs it, and gives each batch to `consume`.
    func run(
        on connection: Connection, admission: AggregateAdmission, start: (QueryFacts) throws(LeibrixError) -> Void,
        consume: (Batch, [DataType.Field]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> [DataType.Field]
}

extension SampleStatement {
    /// About what the record of a subquery takes with this statement in it.
    var keptBytes: Int { 2_048 + sql.utf8.count }
}

/// The row groups of a stored subquery. Each is an epoch, and keeps its number for as long as its part is kept.
struct StoredRows: Sendable {
    struct Group: Sendable {
        let epoch: UInt64
        let image: RowGroupImage
    }

    /// Rollups are kept on disk under it, and must not be found for other rows.
    let id: String
    /// By the ids of `ExtractedPlan.Part`.
    var parts: [UInt64: [Group]] = [:]
    var lastEpoch: UInt64 = 0

    var bytes: Int { parts.values.joined().reduce(0) { $0 + $1.image.bytes } }
    var unpackedBytes: Int { parts.values.joined().reduce(bytes) { $0 + $1.image.bytesSavedByPacking } }
}

struct BuiltRows {
    let rows: StoredRows
    let snapshot: RelationSnapshot
    let facts: QueryFacts
    /// No part was kept.
    let isWhole: Bool
}

/// Why there are no rows. It has no value of a row in it, since the statement's user may not be allowed to see that row.
struct BuildFailure: Error {
    let reason: String
}

struct SubqueryBuilder {
    let connection: Connection
    let options: PlannerOptions
    /// The planner finds the parts there that can be kept.
    let stored: StoredSet
    /// By the size of its inputs, and by the memory that is spare.
    let bytesMax: Int
    let spareBytes: Int
    /// It may block. DuckDB computes only a few batches ahead, and its workers are free meanwhile.
    let giveWay: () -> Void

    /// Within each part the rows are sorted by the time that statements filter. `id` is for rows that keep no part of
    /// `previous`. `didPlan` gets the subquery's text.
    func build(
        _ extraction: Extraction, from statement: any SampleStatement, previous: StoredRows?, id: String,
        didPlan: (String) -> Void
    ) throws(BuildFailure) -> BuiltRows {
        var (facts, obstacle): (QueryFacts?, String?) = (nil, nil)
        var groups = RowGroups(StoredRows(id: id), parts: [])
        let damageBefore = MappedFile.damageCount
        do throws(LeibrixError) {
            connection.extract(extraction)
            let admission = AggregateAdmission(options: options, stored: stored) { _ in "its rows are being stored" }
            let columns = try statement.run(on: connection, admission: admission) { (bound) throws(LeibrixError) in
                let plan = bound.extracted
                if let plan { didPlan(plan.sql) }
                (facts, obstacle) = (bound, self.obstacle(of: bound))
                guard obstacle == nil, let plan else { throw Self.stopped }
                groups = RowGroups(try Self.kept(of: previous, plan.parts) ?? StoredRows(id: id), parts: plan.parts)
            } consume: { (batch, columns) throws(LeibrixError) in
                giveWay()
                try groups.append(batch, columns)
                guard groups.bytes > min(bytesMax, spareBytes) else { return }
                obstacle = groups.bytes > bytesMax ? "it is much larger than its inputs" : "there is no room for it"
                throw Self.stopped
            }
            guard let facts, MappedFile.damageCount == damageBefore else { throw Self.stopped }
            // A text that a cast has read from a row may have been 'today'.
            guard !connection.hasReadClock else {
                obstacle = "it reads the clock"
                throw Self.stopped
            }
            let snapshot = try groups.finish(columns, isSorted: extraction.isSorted)
            return BuiltRows(rows: groups.rows, snapshot: snapshot, facts: facts, isWhole: groups.rows.id == id)
        } catch {
            throw BuildFailure(reason: obstacle ?? "computing it for all rows failed with SQLSTATE \(error.sqlState)")
        }
    }

    /// Pins its tables if there is none.
    private func obstacle(of facts: QueryFacts) -> String? {
        if !facts.isExtracted { return "its statement no longer has it" }
        if facts.volatility != .immutable { return "it reads the clock" }
        return connection.pinInputs(of: facts) ? nil : "a table that it reads changed as the build began"
    }

    /// nil if no part is kept.
    private static func kept(of previous: StoredRows?, _ parts: [ExtractedPlan.Part]) throws(LeibrixError)
        -> StoredRows?
    {
        let ids = Set(parts.filter(\.isKept).map(\.id))
        guard !ids.isEmpty else { return nil }
        guard var rows = previous, ids.isSubset(of: rows.parts.keys) else { throw stopped }
        rows.parts = rows.parts.filter { ids.contains($0.key) }
        return rows
    }

    private static let stopped: LeibrixError = LeibrixError(.cancelled, "the build of a stored subquery was stopped")
}

/// Packs a plan's rows. No row group has rows of two parts.
private struct RowGroups {
    private(set) var rows: StoredRows
    private(set) var bytes: Int
    /// A plan without parts has one.
    private let partIDs: [UInt64]
    private let hasPartColumn: Bool
    private var part: Int = 0
    private var builder: RowGroupBuilder?

    init(_ kept: StoredRows, parts: [ExtractedPlan.Part]) {
        (rows, bytes, hasPartColumn) = (kept, kept.bytes, !parts.isEmpty)
        partIDs = parts.isEmpty ? [0] : parts.map(\.id)
        for id in partIDs where rows.parts[id] == nil { rows.parts[id] = [] }
    }

    mutating func append(_ batch: Batch, _ columns: [DataType.Field]) throws(LeibrixError) {
        guard hasPartColumn, let indexes = batch.columns.last else { return try pack(batch, columns) }
        var start = 0
        while start < batch.rowCount {
            let index = indexes.load(start, as: Int64.self)
            let end = (start..<batch.rowCount).first { indexes.load($0, as: Int64.self) != index } ?? batch.rowCount
            guard index >= part, index < partIDs.count else { throw LeibrixError(.internal, "a row has no part") }
            if index > part { seal() }
            part = Int(index)
            try pack(batch.prefix(columnCount: columns.count - 1).slice(start..<end), columns.dropLast())
            start = end
        }
    }

    private mutating func pack(_ batch: Batch, _ columns: [DataType.Field]) throws(LeibrixError) {
        let builder = if let builder { builder } else { try RowGroupBuilder(types: columns.map(\.type), packs: true) }
        self.builder = builder
        var row = 0
        while row < batch.rowCount {
            row += try builder.append(batch, from: row)
            if builder.isFull { seal() }
        }
    }

    private mutating func seal() {
        guard let image = builder?.seal() else { return }
        rows.lastEpoch += 1
        rows.parts[partIDs[part], default: []].append(StoredRows.Group(epoch: rows.lastEpoch, image: image))
        bytes += image.bytes
    }

    mutating func finish(_ columns: [DataType.Field], isSorted: Bool) throws(LeibrixError) -> RelationSnapshot {
        seal()
        let groups = partIDs.flatMap { rows.parts[$0] ?? [] }
        let snapshot = try RelationSnapshot(
            columns: columns.dropLast(hasPartColumn ? 1 : 0).map { RelationColumn($0.name, $0.type) },
            rowGroups: groups.map { $0.image.rowGroup() })
        var identity = DatasetIdentity(id: rows.id, timeColumn: isSorted ? columns.first?.name : nil)
        identity.epochs = groups.map { ($0.epoch, 1) }
        snapshot.identify(as: identity)
        return snapshot
    }
}
