// A view's rows in incremental checkpoints. A segment is batches, each after a byte: 0 for rows that are there, 1 for
// rows that were taken back before they were.
internal import Base
internal import Columnar
internal import Platform
internal import StreamEngine

extension StreamView {
    struct SavedSegments: Sendable {
        var position: Int64
        var distinctRows: Int
        /// nil for one that is as the last checkpoint has it.
        var segments: [[UInt8]?] = []
    }

    /// `canKeep` says whether the last checkpoint's copy of a segment may be used.
    func saveSegments(canKeep: (Int) -> Bool) -> SavedSegments {
        state.withLock { state in
            var saved = SavedSegments(position: state.position, distinctRows: state.rows.distinctCount)
            for segment in 0..<state.rows.segmentCount {
                guard state.rows.takeUnsavedChange(segment: segment) || !canKeep(segment) else {
                    saved.segments.append(nil)
                    continue
                }
                var bytes: [UInt8] = []
                for isOwed in [false, true] {
                    for batch in state.rows.batches(segment: segment, isOwed: isOwed) {
                        bytes.append(isOwed ? 1 : 0)
                        BatchCoding.append(batch, to: &bytes)
                    }
                }
                saved.segments.append(bytes)
            }
            return saved
        }
    }

    func loadSegment(_ bytes: [UInt8], into rows: RowSet) throws(LeibrixError) {
        var offset = 0
        while offset < bytes.count {
            let weight = bytes[offset] == 0 ? 1 : -1
            offset += 1
            rows.change(try BatchCoding.read(bytes, at: &offset, types: columns.map(\.type))) { _ in weight }
        }
    }
}
