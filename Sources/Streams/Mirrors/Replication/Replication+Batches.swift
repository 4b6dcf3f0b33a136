internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

extension Replication {
    /// Loads a whole table column by column, which is several times faster than by rows. Returns false, having read
    /// nothing, for a mirror with a filter, and where the source cannot do that.
    func insertBatches(of mirror: MirroredTable, _ mapping: RowMapping, _ transaction: MirrorTransaction)
        throws(LeibrixError) -> Bool
    {
        let places = mapping.sources.compactMap(\.self)
        let types: [DataType] = places.map { mirror.source.columns[$0].storedType }
        guard mapping.filter == nil, types == mirror.table.storedTypes else { return false }
        return try source.scanBatches(mirror.source, places: places) { (batch) throws(LeibrixError) in
            try check()
            shared.progress.withLock { [rows = batch.rowCount] in $0?.rows += rows }
            try transaction.statement { (base) throws(LeibrixError) in
                if case .done = try base.insert(mirror.id, batch) { .done } else { .changed }
            }
        }
    }
}
