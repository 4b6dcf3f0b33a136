// A table that aggregates have read. Queries accelerate it at their own snapshots. The accelerator also takes one of
// its own now and then, to build rollups from, and to learn which row groups are gone.
internal import DuckDBKit

struct FollowedTable: Sendable {
    private weak var relation: (any AcceleratedRelation)?
    private(set) var status: DatasetStatus
    /// The status holds it weakly.
    private var snapshot: RelationSnapshot?
    private var takenAt: Double = -.infinity
    var usedAt: Double

    init(_ relation: any AcceleratedRelation, tenant: String, name: String, now: Double) {
        (self.relation, usedAt) = (relation, now)
        status = DatasetStatus(id: relation.accelerationID, tenant: tenant, name: name)
        status.sourceIndexes = relation.sourceIndexes
    }

    /// With a newer snapshot if one is due; nil once the table is gone, or no longer queried.
    func refreshed(at now: Double) -> FollowedTable? {
        guard now - takenAt >= AccelerationLimits.tableSnapshotSeconds else { return self }
        guard now - usedAt < AccelerationLimits.tableIdleSeconds, let (latest, bytes) = relation?.latest() else {
            return nil
        }
        var next = self
        let settled = Set(latest.epochIDs.filter(TableEpoch.identifiesRows)).intersection(snapshot?.epochIDs ?? [])
        next.status.isChurning = snapshot != nil && settled.count * 2 < latest.epochIDs.count - 1
        (next.snapshot, next.takenAt) = (latest, now)
        (next.status.snapshot, next.status.bytes, next.status.settledEpochs) = (latest, bytes, settled)
        return next
    }
}
