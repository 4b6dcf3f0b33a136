internal import Columnar
internal import DuckDBKit

extension RowGroup {
    /// A batch of plain columns as a row group: texts are copied, all other values stay where they are.
    convenience init(_ batch: Batch) {
        let memory = ColumnMemory()
        let layouts = batch.columns.map { column -> ColumnLayout in
            let nulls = column.hasNulls ? (0..<batch.rowCount).count { !column.isValid($0) } : 0
            let statistics = ColumnStatistics(nullCount: UInt64(nulls))
            if nulls == batch.rowCount { return unsafe ColumnLayout(encoding: .allNull, statistics: statistics) }
            if column.type.base == .varchar || column.type.base == .blob { return memory.layout(column, rows: batch.rowCount, statistics) }
            return unsafe ColumnLayout(
                encoding: .plain, width: UInt8(column.type.physicalWidth), validity: memory.validity(column, rows: batch.rowCount), data: column.rawData,
                statistics: statistics)
        }
        self.init(rows: batch.rowCount, columns: layouts, owner: Owner(batch, memory))
    }

    private final class Owner {
        private let batch: Batch
        private let memory: ColumnMemory

        init(_ batch: Batch, _ memory: ColumnMemory) { (self.batch, self.memory) = (batch, memory) }
    }
}

/// What a row group's columns need beside the batch: texts one behind the other, with offsets, and a bit a value.
@safe
private final class ColumnMemory {
    private var blocks: [UnsafeMutableRawPointer] = unsafe []

    deinit { for unsafe block in unsafe blocks { unsafe block.deallocate() } }

    private func block(_ bytes: Int) -> UnsafeMutableRawPointer {
        let made = UnsafeMutableRawPointer.allocate(byteCount: max(bytes, 16), alignment: 64)
        unsafe blocks.append(made)
        return unsafe made
    }

    /// nil where all are valid.
    func validity(_ column: Column, rows: Int) -> UnsafePointer<UInt64>? {
        guard column.hasNulls else { return nil }
        let count = (rows + 63) / 64
        let words = unsafe block(count * 8).assumingMemoryBound(to: UInt64.self)
        for word in 0..<count { unsafe words[word] = 0 }
        for row in 0..<rows where column.isValid(row) { unsafe words[row / 64] |= 1 << UInt64(row % 64) }
        return unsafe UnsafePointer(words)
    }

    func layout(_ column: Column, rows: Int, _ statistics: ColumnStatistics) -> ColumnLayout {
        let offsets = unsafe block((rows + 1) * 4).assumingMemoryBound(to: UInt32.self)
        unsafe offsets[0] = 0
        var total = 0
        for row in 0..<rows {
            if column.isValid(row) { total += column.bytes(at: row).count }
            unsafe offsets[row + 1] = UInt32(truncatingIfNeeded: total)
        }
        let heap = unsafe block(total)
        for row in 0..<rows where column.isValid(row) {
            let text = column.bytes(at: row)
            unsafe text.withUnsafeBufferPointer { source in
                if let base = source.baseAddress { unsafe (heap + Int(offsets[row])).copyMemory(from: base, byteCount: source.count) }
            }
        }
        return unsafe ColumnLayout(
            encoding: .strings, validity: validity(column, rows: rows), data: UnsafeRawPointer(offsets), heap: UnsafePointer(heap.assumingMemoryBound(to: UInt8.self)),
            statistics: statistics)
    }
}
