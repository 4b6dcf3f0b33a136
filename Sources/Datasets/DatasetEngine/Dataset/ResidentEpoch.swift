internal import Catalog
internal import ColumnStore
internal import DuckDBKit

/// One version of an epoch in this process: its record, its machine, and the segments that are mapped.
struct ResidentEpoch: Sendable {
    var record: EpochRecord
    var machine: EpochMachine
    var segments: [MappedSegment] = []
    /// Published snapshots that hold it.
    var pins = 0

    var bytes: Int64 { segments.isEmpty ? 0 : record.bytes }
}

struct EpochVersion: Sendable, Hashable {
    var epochID: String
    var version: Int64
}

extension EpochRecord {
    var versionKey: EpochVersion { EpochVersion(epochID: epochID, version: version) }
}

/// Sums over the epochs of one dataset.
struct EpochTotals: Sendable {
    private(set) var readyCount: Int = 0
    private(set) var segmentCount: Int = 0
    private(set) var residentBytes: Int64 = 0
    private(set) var bytesSavedByPacking: Int = 0
    private(set) var hasEvictions: Bool = false

    init(_ epochs: some Sequence<ResidentEpoch>) {
        for epoch in epochs {
            if epoch.machine.state == .ready { readyCount += 1 }
            segmentCount += epoch.segments.count
            residentBytes += epoch.bytes
            for segment in epoch.segments { bytesSavedByPacking += segment.bytesSavedByPacking }
            if epoch.record.eviction != nil { hasEvictions = true }
        }
    }
}
