// An evicted epoch stays in its dataset's snapshot as row groups without values. Pruning, count(*) and rollups work on
// it as on any other, and a scan that needs its values fails. So no statement can miss its rows unnoticed.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit

extension DatasetSpec {
    /// nil unless it is served as a date or timestamp.
    func timeColumnIndex(in columns: [ColumnDefinition]) -> Int? {
        columns.firstIndex { $0.foldedName == timeColumn.map(ColumnDefinition.folded) && TimeKind($0.type) != nil }
    }

    func mayEvict(_ columns: [ColumnDefinition]) -> Bool {
        fallback && sharding == nil && timeColumnIndex(in: columns) != nil
    }
}

extension ResidentEpoch {
    func evicted(from spec: DatasetSpec, version: Int64) -> ResidentEpoch {
        var stub = record
        let times = spec.timeColumnIndex(in: record.columns).flatMap {
            EpochValidation.bounds(segments, $0, record.columns[$0].type)
        }
        stub.eviction = Eviction(
            bytes: record.bytes, timesMicros: times.map { $0.min...$0.max }, checksums: record.segments.map(\.checksum),
            segmentRows: record.segments.map(\.rows))
        (stub.version, stub.segments, stub.bytes) = (version, [], 0)
        return ResidentEpoch(record: stub, machine: EpochMachine(recovered: .ready))
    }
}

extension EpochRecord {
    /// Empty unless it is evicted.
    func absentGroups(rows: Int64, in dataset: DatasetRecord) -> [RowGroup] {
        guard eviction != nil else { return [] }
        var statistics = dataset.columns.map { _ in ColumnStatistics(nullCount: ColumnStatistics.nullsUnknown) }
        if let time = dataset.spec.timeColumnIndex(in: dataset.columns) {
            describeTimes(of: dataset.columns[time].type, in: &statistics[time])
        }
        let error = LeibrixError.evicted(dataset: "\(dataset.spec.qualifiedName)")
        return stride(from: Int(rows), to: 0, by: -rowGroupRowsMax).map {
            RowGroup.absent(rows: min($0, rowGroupRowsMax), statistics: statistics, error: error)
        }
    }

    private func describeTimes(of type: DataType, in statistics: inout ColumnStatistics) {
        let tickNanos: Int128 =
            switch type.base {
            case .date: 86_400_000_000_000
            case .timestampSeconds: 1_000_000_000
            case .timestampMillis: 1_000_000
            case .timestampNanos: 1
            default: 1_000
            }
        if let times = eviction?.timesMicros {
            // A bound in microseconds is not exact for nanoseconds.
            let slack: Int128 = tickNanos == 1 ? 999 : 0
            statistics.min = .integer(Int128(times.lowerBound) * 1_000 / tickNanos - slack)
            statistics.max = .integer(Int128(times.upperBound) * 1_000 / tickNanos + slack)
            if slack == 0 { statistics.nullCount = 0 }
        } else if let timeBounds {
            statistics.min = .integer(Int128(timeBounds.minMS - 1) * 1_000_000 / tickNanos - 1)
            statistics.max = .integer(Int128(timeBounds.maxMS + 1) * 1_000_000 / tickNanos + 1)
        }
    }
}

extension TimeBounds {
    init(micros: ClosedRange<Int64>) {
        self.init(
            minMS: micros.lowerBound.flooredDivision(by: 1_000).quotient,
            maxMS: micros.upperBound.flooredDivision(by: 1_000).quotient)
    }
}
