package import Columnar

extension BatchBuilder {
    /// Copies a row of another builder's batch. `order` names the batch's column for each of this builder's.
    package func append(row: Int, of batch: Batch, order: [Int]) {
        precondition(count < capacity)
        for index in columns.indices {
            let (target, source) = (columns[index], batch.columns[order[index]])
            guard source.isValid(row) else {
                target.setNull(count)
                continue
            }
            switch (target.type, target.width) {
            // Up to 12 bytes are inline, and are copied with their 16-byte entry.
            case (.varchar, _) where source.bytes(at: row).count > 12, (.blob, _):
                let bytes = unsafe source.bytes(at: row).withUnsafeBufferPointer { unsafe Array($0) }
                target.store(bytes, bytes.indices, count)
            case (_, 1): target.store(source.load(row, as: UInt8.self), count)
            case (_, 2): target.store(source.load(row, as: UInt16.self), count)
            case (_, 4): target.store(source.load(row, as: UInt32.self), count)
            case (_, 8): target.store(source.load(row, as: UInt64.self), count)
            default: target.store(source.load(row, as: UInt128.self), count)
            }
        }
        endRow()
    }

    /// Overwrites a BIGINT of the row that was ended last.
    package func replaceLast(_ column: Int, with value: Int64) {
        precondition(count > 0 && columns[column].type == .bigInt)
        columns[column].store(value, count - 1)
    }
}
