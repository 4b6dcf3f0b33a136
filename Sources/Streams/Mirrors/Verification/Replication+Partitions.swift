// A table that is attached as a partition brings rows that are not in the log. All later changes of it are, so the mirror
// goes on, and lacks at most those rows. If the log changes one of them meanwhile, the mirror takes a new snapshot.
// Otherwise they are still as a snapshot of the source shows them, and are added:
//
// 1. The mirror and a snapshot of the source are aligned, as for a verification.
// 2. The new partitions are read. The rows whose keys the mirror lacks are committed in parts, with the log held.
// 3. The partitions are struck off. After a crash the steps start again, and find fewer rows.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

extension Replication {
    /// Expects `shared.task` to be held.
    func loadNewPartitions(of id: TableID) throws {
        defer { source.endSnapshot() }
        let aligned = try withLog { try align(id, waitMS: MirrorLimits.verifyWaitsMS[1]) }
        guard let (mirror, local) = aligned else { throw LeibrixError.scanYielded }
        defer { local.rollback() }
        let changes = try TableChanges(mirror, computing: nil)
        var (missing, bytes) = ([[Value]](), 0)
        for partition in mirror.state.newPartitions {
            try source.scan(partition: partition, of: mirror.source) { (values) throws(LeibrixError) in
                try check()
                guard let row = try changes.mapping.row(values), try !changes.hasKey(of: row, local) else { return }
                missing.append(row)
                bytes += TableChanges.size(of: .list(row))
                guard bytes >= MirrorLimits.partitionBytesMax else { return }
                try add(exchange(&missing, with: []), to: mirror, isLast: false)
                bytes = 0
            }
        }
        try add(missing, to: mirror, isLast: true)
        shared.failures.withLock { $0[id] = nil }
    }

    private func add(_ rows: [[Value]], to mirror: MirroredTable, isLast: Bool) throws(LeibrixError) {
        do {
            try withLog {
                let current = try stored(mirror.id)
                guard current.isFollowed, current.source == mirror.source else { throw LeibrixError.scanYielded }
                let transaction = try MirrorTransaction(engine)
                // With a filter, the change of a missing row goes unnoticed.
                let isCertain = mirror.state.filter == nil && current.state.doubt == nil
                if isCertain { try transaction.insert(rows, into: mirror.id) }
                try transaction.update(mirror.id) {
                    if !isCertain, !rows.isEmpty { $0.state.raiseDoubt("its table has a new partition with rows") }
                    if isLast { $0.state.newPartitions = [] }
                }
                try transaction.commit()
            }
        } catch {
            throw error as? LeibrixError ?? LeibrixError(.internal, "\(error)")
        }
    }
}
