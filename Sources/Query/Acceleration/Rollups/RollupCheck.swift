internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform

/// A real query over one of the epochs that a rollup provided for it, computed again from both sides.
struct RollupCheck: Sendable {
    let rollup: Rollup
    private let aggregate: EpochAggregate
    private let place: Rollup.Place
    private let rows: Range<Int>
    private let range: TickRange?

    /// nil if the query's terms cannot run on another connection.
    init?(_ use: AggregatePlan.Use, of aggregate: EpochAggregate) {
        let epoch = use.epochs[Int(Random.integer(UInt32.self)) % use.epochs.count]
        guard let place = use.rollup.places[epoch.id], aggregate.isPortable else { return nil }
        (rollup, self.aggregate, self.place, rows, range) = (use.rollup, aggregate, place, epoch.rows, epoch.range)
    }

    /// Throws where there is no verdict, as after the epoch has retired.
    func agrees(_ builder: RollupBuilder) throws(LeibrixError) -> Bool {
        let found = try builder.rows(.rollup(place.snapshot, rows: place.rows, range), of: aggregate)
        let start = CPUClock.threadNanos()
        let scanned = try builder.rows(.scan(rows: rows, range), of: aggregate)
        let nanos = CPUClock.threadNanos() - start
        rollup.usage.counts.withLock { $0.nanosPerRow = Double(nanos) / Double(rows.count) }
        return aggregate.hasSameGroups(found, scanned)
    }
}
