internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform

/// What one worker has of one state of a spread dataset. A period is here with all its epochs, or not at all.
final class HeldPeriods: Sendable {
    /// Of all periods that are here. It pins their files.
    private let snapshot: RelationSnapshot
    private let record: DatasetRecord
    private let resident: [Int64: [ResidentEpoch]]
    private let elsewhere: Set<Int64>
    /// Building a snapshot takes longer than most stages do.
    private let shares = Lock<[Set<Int64>: RelationSnapshot]>([:])

    init(_ snapshot: RelationSnapshot, _ record: DatasetRecord, _ epochs: [ResidentEpoch]) {
        (self.snapshot, self.record) = (snapshot, record)
        let filled = epochs.filter { $0.record.rows > 0 }
        resident = Dictionary(grouping: filled.filter { $0.record.eviction == nil }) {
            record.spec.period(of: $0.record.range)
        }
        elsewhere = Set(filled.filter { $0.record.eviction != nil }.map { record.spec.period(of: $0.record.range) })
    }

    /// Those of the periods that have rows at this state, but not here.
    func lacking(_ periods: Set<Int64>) -> Set<Int64> { periods.intersection(elsewhere) }

    /// The rows of these periods and no others. Its epochs have the ids of the whole, so derived data serves both.
    func rows(of periods: Set<Int64>) throws(LeibrixError) -> RelationSnapshot {
        let own = periods.intersection(resident.keys)
        if own.count == resident.count { return snapshot }
        if let known = shares.withLock({ $0[own] }) { return known }
        let made = try DatasetEngine.snapshot(record, own.flatMap { resident[$0] ?? [] }) { [snapshot] in
            extendLifetime(snapshot)
        }
        let before = shares.withLock { shares in
            let before = shares
            if shares.count >= DatasetLimits.sharesMax { shares = [:] }
            shares[own] = made
            return before
        }
        extendLifetime(before)
        return made
    }

    func summary(of periods: Set<Int64>) throws(LeibrixError) -> ShareSummary {
        let time = record.columns.firstIndex { $0.foldedName == record.spec.timeColumn.map(ColumnDefinition.folded) }
        let rows = try rows(of: periods)
        var all = ServedColumns(record.columns)
        var times: [Int64: ValueBounds] = [:]
        for (period, epochs) in resident where periods.contains(period) {
            var own = ServedColumns(time.map { [record.columns[$0]] } ?? [])
            for segment in epochs.flatMap(\.segments) {
                all.add(segment)
                own.add(segment)
            }
            times[period] = own.bounds.first ?? .unknown
        }
        return ShareSummary(
            columns: record.columns, rows: Int64(rows.rowCount), distinct: rows.distinct,
            bounds: all.bounds, times: times)
    }
}
