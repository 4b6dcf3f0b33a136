internal import Base

/// What is known of a READY epoch whose rows are only at the source.
package struct Eviction: Sendable, Hashable {
    /// What it took in memory, or an estimate if it was never loaded.
    package let bytes: Int64
    /// Its exact least and greatest time, where known.
    package let timesMicros: ClosedRange<Int64>?
    /// Of the segments that it had. They identify its rows to rollups.
    package let checksums: [UInt64]
    /// The rows of each of them. Releases before 0.7 did not store these.
    package let segmentRows: [Int64]

    package init(bytes: Int64, timesMicros: ClosedRange<Int64>?, checksums: [UInt64] = [], segmentRows: [Int64] = []) {
        (self.bytes, self.timesMicros, self.checksums) = (bytes, timesMicros, checksums)
        self.segmentRows = segmentRows
    }

    var json: JSON {
        [
            "bytes": .integer(bytes), "checksums": .array(checksums.map { .string(String($0)) }),
            "min_micros": .optional(timesMicros?.lowerBound), "max_micros": .optional(timesMicros?.upperBound),
            "segment_rows": .array(segmentRows.map { .integer($0) }),
        ]
    }

    init(json: JSON) {
        bytes = json["bytes"]?.integer ?? 0
        checksums = (json["checksums"]?.array ?? []).compactMap { $0.string.flatMap { UInt64($0) } }
        segmentRows = (json["segment_rows"]?.array ?? []).compactMap(\.integer)
        if let low = json["min_micros"]?.integer, let high = json["max_micros"]?.integer, low <= high {
            timesMicros = low...high
        } else {
            timesMicros = nil
        }
    }
}
