internal import CDuckDB

/// Each row group of a table is an epoch. Its id tells its cells, and apart from them which of its rows are hidden.
package enum TableEpoch {
    private static let hiddenMask: UInt64 = UInt64(LBX_HIDDEN_ROWS_MASK)

    /// The largest `hidden` that an id can hold.
    package static let hiddenMax: Int = Int(hiddenMask) - 1

    /// Of a group that still takes rows.
    package static let open: UInt64 = 0

    /// `hidden` is nil where the number of hidden rows does not tell which they are.
    package static func id(group: Int, hidden: Int?) -> UInt64 {
        UInt64(group + 1) * (hiddenMask + 1) + UInt64(hidden.map { $0 + 1 } ?? 0)
    }

    package static func cells(of id: UInt64) -> UInt64 { id & ~hiddenMask }
    package static func identifiesRows(_ id: UInt64) -> Bool { id & hiddenMask != 0 }
}

/// What makes a snapshot a dataset's, or that of a table which is accelerated.
package struct DatasetIdentity: Sendable {
    /// The same over refreshes and restarts.
    package var id: String
    package var timeColumn: String?
    package var sourceSnapshot = ""
    package var loadedMicros: Int64 = 0
    /// In the order of the snapshot's row groups. Equal ids mean equal rows.
    package var epochs: [(id: UInt64, rowGroups: Int)] = []
    /// Each segment of a dataset is one of `epochs`. These are not the first of the epoch that users see.
    package var laterSegmentIDs: Set<UInt64> = []

    package init(id: String, timeColumn: String?) { (self.id, self.timeColumn) = (id, timeColumn) }
}

extension RelationSnapshot {
    /// Before the snapshot is published.
    package func identify(as dataset: DatasetIdentity) {
        epochIDs = dataset.epochs.filter { $0.rowGroups > 0 }.map(\.id)
        laterSegmentIDs = dataset.laterSegmentIDs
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
