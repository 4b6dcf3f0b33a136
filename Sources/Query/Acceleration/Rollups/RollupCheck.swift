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
        guard let place = use.rollup.places[epoch.id],
            aggregate.terms.indices.allSatisfy({ aggregate.stored(term: $0) != nil })
        else { return nil }
        (rollup, self.aggregate, self.place, rows, range) = (use.rollup, aggregate, place, epoch.rows, epoch.range)
    }

    /// Throws where there is no verdict, as after the epoch has retired.
    func agrees(_ builder: RollupBuilder) throws(LeibrixError) -> Bool {
        let found = groups(try builder.rows(.rollup(place.snapshot, rows: place.rows, range), of: aggregate))
        let start = Clock.system.monotonicNanos()
        let scanned = try builder.rows(.scan(rows: rows, range), of: aggregate)
        let nanos = Clock.system.monotonicNanos() - start
        rollup.usage.counts.withLock { $0.nanosPerRow = Double(nanos) / Double(rows.count) }
        let expected = groups(scanned)
        return found.count == expected.count
            && expected.allSatisfy { found[$0.key]?.elementsEqual($0.value, by: Self.agree) == true }
    }

    private func groups(_ batch: Batch) -> [[UInt8]: [Value]] {
        let keys = aggregate.terms.count { $0.role == .key }
        var groups: [[UInt8]: [Value]] = [:]
        for index in 0..<batch.rowCount {
            let row = batch.row(index)
            // By their text, in which NaN equals itself.
            groups[row[..<keys].flatMap { ($0.isNull ? [0] : Array("\($0)".utf8)) + [255] }] = Array(row[keys...])
        }
        return groups
    }

    /// Sums of floats depend on the order of their rows.
    private static func agree(_ a: Value, _ b: Value) -> Bool {
        guard case .double(let x) = a, case .double(let y) = b, x.isFinite, y.isFinite else {
            return a == b || "\(a)" == "\(b)"
        }
        return abs(x - y) <= 1e-6 * max(abs(x), abs(y), 1)
    }
}
