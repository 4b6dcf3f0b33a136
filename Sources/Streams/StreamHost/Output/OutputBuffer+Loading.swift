// A buffer's rows as checkpoints store them.
internal import Base
internal import Columnar
internal import StreamEngine

extension OutputBuffer {
    /// Rows with their epochs and weights behind them.
    func loadRows(_ bytes: [UInt8], types: [DataType]) throws(LeibrixError) {
        var offset = 0
        load(lostThrough: Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset)))
        for _ in 0..<Int(try bytes.integer(UInt32.self, at: &offset)) { try loadBatch(bytes, &offset, types) }
    }

    /// One batch of the same.
    func loadPage(_ bytes: [UInt8]) throws(LeibrixError) {
        var offset = 0
        try loadBatch(bytes, &offset, columns.map(\.type.carried))
    }

    private func loadBatch(_ bytes: [UInt8], _ offset: inout Int, _ types: [DataType]) throws(LeibrixError) {
        let batch = try BatchCoding.read(bytes, at: &offset, types: types + [.bigInt, .integer])
        let (epochs, weights) = (batch.columns[types.count], batch.columns[types.count + 1])
        load(
            batch.prefix(columnCount: types.count), position: { epochs.load($0, as: Int64.self) },
            weight: { Int(weights.load($0, as: Int32.self)) })
    }

    /// One entry a record: position, whether there are weights, rows, weights.
    func loadEntries(_ bytes: [UInt8], types: [DataType]) throws(LeibrixError) {
        var offset = 0
        load(lostThrough: Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset)))
        for _ in 0..<Int(try bytes.integer(UInt32.self, at: &offset)) {
            let position = Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset))
            guard offset < bytes.count else { throw .damagedRows }
            let isWeighted = bytes[offset] == 1
            offset += 1
            let batch = try BatchCoding.read(bytes, at: &offset, types: types)
            let first = offset
            if isWeighted { offset += batch.rowCount }
            guard offset <= bytes.count else { throw .damagedRows }
            load(
                batch, position: { _ in position },
                weight: { isWeighted ? Int(Int8(bitPattern: bytes[first + $0])) : 1 })
        }
    }
}
