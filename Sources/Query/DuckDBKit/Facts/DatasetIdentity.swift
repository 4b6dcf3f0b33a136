internal import CDuckDB

/// What makes a snapshot a dataset's.
package struct DatasetIdentity: Sendable {
    /// The same over refreshes and restarts.
    package var id: String
    package var timeColumn: String?
    package var sourceSnapshot = ""
    package var loadedMicros: Int64 = 0
    /// In the order of the snapshot's row groups. Equal ids mean equal rows.
    package var epochs: [(id: UInt64, rowGroups: Int)] = []

    package init(id: String, timeColumn: String?) { (self.id, self.timeColumn) = (id, timeColumn) }
}

extension RelationSnapshot {
    /// Before the snapshot is published.
    package func identify(as dataset: DatasetIdentity) {
        epochIDs = dataset.epochs.filter { $0.rowGroups > 0 }.map(\.id)
        let epochs = dataset.epochs.map { lbx_epoch(id: $0.id, row_groups: UInt32($0.rowGroups)) }
        unsafe withCStrings([dataset.id, dataset.timeColumn ?? "", dataset.sourceSnapshot]) { texts in
            unsafe epochs.withUnsafeBufferPointer { epochs in
                var coded = unsafe lbx_dataset(
                    id: texts[0], time_column: texts[1], source_snapshot: texts[2], loaded_micros: dataset.loadedMicros,
                    epochs: epochs.baseAddress, epoch_count: epochs.count)
                unsafe lbx_snapshot_set_dataset(handle, &coded)
            }
        }
    }
}
