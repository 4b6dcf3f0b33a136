// Where the periods of datasets that are spread by date are. Every key here is that of the dataset's shard.
internal import Base
public import Catalog
public import Coordination

/// One worker's copy of one period.
public struct PeriodCopy: Sendable {
    public let dataset: TenantName
    public let worker: String
    /// nil for the rows without a time.
    public let range: TimeRange?
    /// It is loaded at the dataset's newest state.
    public let isServing: Bool

    /// Its first day, and for a part of a day the time too.
    public var label: String { Self.label(range) }

    fileprivate static func label(_ range: TimeRange?) -> String {
        guard let range else { return "no date" }
        let start = Instant.spelled(range.startMS)
        return (range.endMS - range.startMS).isMultiple(of: 86_400_000) ? String(start.prefix { $0 != " " }) : start
    }
}

extension ClusterView {
    public func isSpreadShard(_ dataset: TenantName) -> Bool { spreadGranularities[dataset] != nil }

    /// The periods that a worker is to hold; nil while the store has told nothing.
    public func periods(of shard: TenantName, at worker: String) -> Set<Int64>? {
        isKnown ? spreadPlacements[shard]?.periods(at: worker) ?? [] : nil
    }

    public func spread(_ shard: TenantName, shunning shunned: Set<String> = []) -> SpreadRead.Cluster {
        let name = LeaderRecords.name(shard)
        return SpreadRead.Cluster(
            placement: spreadPlacements[shard] ?? SpreadPlacement(),
            held: map.workers.mapValues { $0.periods[name] ?? [] }, shunned: shunned)
    }

    /// As `PeriodCopy.label`; nil for a dataset that is gone.
    public func label(ofPeriod period: Int64, of shard: TenantName) -> String? {
        spreadGranularities[shard].map {
            PeriodCopy.label(period == SpreadPlacement.undated ? nil : $0.range(ofPeriod: period))
        }
    }

    /// The newest period first.
    public func copies(ofSpread shard: TenantName) -> [PeriodCopy] {
        guard let placement = spreadPlacements[shard], let granularity = spreadGranularities[shard] else { return [] }
        let (name, current) = (LeaderRecords.name(shard), Set(holders(of: shard)))
        let dataset = TenantName(shard.tenant, String(label(shard).dropLast("#0".count)))
        return placement.holders.keys.sorted(by: >).flatMap { period in
            placement.copies(of: period).map { worker in
                PeriodCopy(
                    dataset: dataset, worker: worker,
                    range: period == SpreadPlacement.undated ? nil : granularity.range(ofPeriod: period),
                    isServing: current.contains(worker) && map.workers[worker]?.holds(period, of: name) == true)
            }
        }
    }

    /// Whether a period would have no copy without this worker, while another one could take it.
    func hasLastCopy(_ worker: String, ofSpread shard: TenantName) -> Bool {
        var held = spread(shard).held
        guard var own = held.removeValue(forKey: worker),
            held.keys.contains(where: { map.workers[$0].map { !$0.isDraining && !$0.isStopping } ?? false })
        else { return false }
        for other in holders(of: shard) { own.subtract(held[other] ?? []) }
        return !own.isEmpty
    }
}
