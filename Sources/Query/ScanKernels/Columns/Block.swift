/// Up to `KernelLimits.blockRows` rows of one row group, in ascending order.
struct Block {
    /// The first row, unless there is a list.
    var start: Int = 0
    var list: Buffer<UInt32>?
    var count: Int
    /// The number of selected rows before it.
    var position: Int = 0

    init(start: Int, count: Int, position: Int = 0) {
        (self.start, self.count, self.position) = (start, count, position)
    }

    init(list: Buffer<UInt32>, position: Int = 0) { (self.list, count, self.position) = (list, list.count, position) }

    @inline(__always)
    func row(_ index: Int) -> Int { list.map { Int($0[index]) } ?? start &+ index }

    func slice(_ first: Int, count: Int) -> Block {
        list.map { Block(list: $0.slice(first, count: count)) } ?? Block(start: start + first, count: count)
    }

    /// Sets each element of `result` to a function of its row's element of `source`.
    @inline(__always)
    func gather<Stored, Result>(_ source: Buffer<Stored>, into result: Buffer<Result>, _ map: (Stored) -> Result) {
        if let list {
            for index in list.indices { result[index] = map(source[id: list[index]]) }
        } else {
            let dense = source.slice(start, count: count)
            for index in dense.indices { result[index] = map(dense[index]) }
        }
    }
}

typealias Text = Buffer<UInt8>

enum ValueKind: UInt32, Sendable { case integer, wide, real, text, opaque }

/// The decoded values of a block. Those at NULLs may be anything, but a text can be read.
/// Texts of a packed chunk are valid only until others are decoded into the same memory.
struct Values {
    let memory: Buffer<Int128>
    let nulls: Buffer<Bool>
    var hasNulls: Bool = false

    var integers: Buffer<Int64> { memory.viewed() }
    var reals: Buffer<Double> { memory.viewed() }
    var texts: Buffer<Text> { memory.viewed() }

    func convertToSortKeys(count: Int) {
        let (bits, keys) = (integers.prefix(count), integers)
        for index in bits.indices { keys[index] = sortKey(Double(bitPattern: UInt64(bitPattern: bits[index]))) }
    }
}

/// The bits of a double as an integer of the same order, in which NaN is the greatest.
@inline(__always)
func sortKey(_ value: Double) -> Int64 {
    flipNegative(value.isNaN ? 0x7FF8_0000_0000_0000 : Int64(bitPattern: value.bitPattern))
}

/// Its own inverse: it also turns a sort key back into the bits of its double.
@inline(__always)
func flipNegative(_ bits: Int64) -> Int64 { bits ^ (bits >> 63 & .max) }
