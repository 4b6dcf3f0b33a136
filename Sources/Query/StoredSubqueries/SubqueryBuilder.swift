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

    /// Applies the statement's settings and row policies, and binds it. Calls `start` with the facts of that plan, then
    /// runs it, and gives each batch to `consume`.
    func run(
        on connection: Connection, admission: AggregateAdmission, start: (QueryFacts) throws(LeibrixError) -> Void,
        consume: (Batch, [DataType.Field]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> [DataType.Field]
}

struct BuiltRows {
    let snapshot: RelationSnapshot
    let facts: QueryFacts
    let bytes: Int
    let unpackedBytes: Int
}

/// Why there are no rows. It has no value of a row in it, since the statement's user may not be allowed to see that row.
struct BuildFailure: Error {
    let reason: String
}

struct SubqueryBuilder {
    let connection: Connection
    let options: PlannerOptions
    /// By the size of its datasets, and by the memory that is spare.
    let bytesMax: Int
    let spareBytes: Int

    /// Each row group is an epoch: the rows are sorted by the time that statements filter, and none ever changes.
    func build(_ extraction: Extraction, from statement: any SampleStatement, id: String) throws(BuildFailure)
        -> BuiltRows
    {
        var (facts, obstacle): (QueryFacts?, String?) = (nil, nil)
        var groups = RowGroups()
        let damageBefore = MappedFile.damageCount
        do throws(LeibrixError) {
            connection.collectFacts()
            connection.holdSnapshot(true)
            connection.extract(extraction)
            let admission = AggregateAdmission(options: options) { _ in "its rows are being stored" }
            let columns = try statement.run(on: connection, admission: admission) { (bound) throws(LeibrixError) in
                facts = bound
                obstacle =
                    !bound.isExtracted
                    ? "its statement no longer has it" : bound.volatility != .immutable ? "it reads the clock" : nil
                if obstacle != nil { throw Self.stopped }
            } consume: { (batch, columns) throws(LeibrixError) in
                try groups.append(batch, columns)
                guard groups.bytes > min(bytesMax, spareBytes) else { return }
                obstacle = groups.bytes > bytesMax ? "it is much larger than its datasets" : "there is no room for it"
                throw Self.stopped
            }
            groups.seal()
            guard let facts, MappedFile.damageCount == damageBefore else { throw Self.stopped }
            // A text that a cast has read from a row may have been 'today'.
            guard !connection.hasReadClock else {
                obstacle = "it reads the clock"
                throw Self.stopped
            }
            let snapshot = try RelationSnapshot(
                columns: columns.map { RelationColumn($0.name, $0.type) },
                rowGroups: groups.images.map { $0.rowGroup() })
            var identity = DatasetIdentity(id: id, timeColumn: extraction.isSorted ? columns.first?.name : nil)
            identity.epochs = groups.images.indices.map { (UInt64($0 + 1), 1) }
            snapshot.identify(as: identity)
            return BuiltRows(snapshot: snapshot, facts: facts, bytes: groups.bytes, unpackedBytes: groups.unpackedBytes)
        } catch {
            throw BuildFailure(reason: obstacle ?? "computing it for all rows failed with SQLSTATE \(error.sqlState)")
        }
    }

    private static let stopped: LeibrixError = LeibrixError(.cancelled, "the build of a stored subquery was stopped")
}

private struct RowGroups {
    private var builder: RowGroupBuilder?
    private(set) var images: [RowGroupImage] = []
    private(set) var bytes: Int = 0
    private(set) var unpackedBytes: Int = 0

    mutating func append(_ batch: Batch, _ columns: [DataType.Field]) throws(LeibrixError) {
        let builder = if let builder { builder } else { try RowGroupBuilder(types: columns.map(\.type), packs: true) }
        self.builder = builder
        var row = 0
        while row < batch.rowCount {
            row += try builder.append(batch, from: row)
            if builder.isFull { seal() }
        }
    }

    mutating func seal() {
        guard let image = builder?.seal() else { return }
        images.append(image)
        bytes += image.bytes
        unpackedBytes += image.bytes + image.bytesSavedByPacking
    }
}
