// Chunks whose `data` is a buffer of CPacking.h. Like any other array, it may be read only after the scan was entered.
internal import CPacking
internal import Platform

/// Memory for the texts of packed chunks, in one run. Those that are decoded into some `Values` stay valid until the
/// next ones are, as those of an expression do.
final class UnpackedTexts: Sendable {
    /// By the address of the values.
    private let memory: Lock<[Int: Storage<UInt8>]> = Lock([:])

    fileprivate func room(bytes: Int, for values: Buffer<Text>) -> Buffer<UInt8> {
        let key = unsafe Int(bitPattern: values.base)
        return memory.withLock { memory in
            if let known = memory[key], known.buffer.count >= bytes { return known }
            let larger = Storage<UInt8>(count: bytes + bytes / 4)
            memory[key] = larger
            return larger
        }.buffer
    }
}

extension Chunk {
    /// Values of the type's own width, or Int64 for any integers of up to 64 bits.
    func unpack<Value>(_ block: Block, into result: Buffer<Value>) {
        assert(block.count <= result.count)
        unsafe lbx_unpack_values(
            data.base, block.start, block.list?.base, block.count, MemoryLayout<Value>.stride, result.base)
    }

    /// A few rows at a time, through memory on the stack.
    @inline(__always)
    func mapUnpacked<Value: BitwiseCopyable, Result>(
        _ block: Block, into result: Buffer<Result>, _ map: (Value) -> Result
    ) {
        let step = 128
        unsafe withUnsafeTemporaryAllocation(of: Value.self, capacity: step) { memory in
            for start in stride(from: 0, to: block.count, by: step) {
                let part = result.slice(start, count: min(step, block.count - start))
                let values = unsafe Buffer<Value>(memory.baseAddress, count: part.count)
                unpack(block.slice(start, count: part.count), into: values)
                for index in part.indices { part[index] = map(values[index]) }
            }
        }
    }

    func unpackReals(_ block: Block, into result: Buffer<Double>) {
        guard header.value_width == 4 else { return unpack(block, into: result) }
        mapUnpacked(block, into: result) { (value: Float) in Double(value) }
    }

    func unpackTexts(_ block: Block, into result: Buffer<Text>) {
        guard let unpackedTexts else { preconditionFailure("a packed chunk without memory for its texts") }
        let room = unsafe lbx_unpacked_text_room(data.base, block.start, block.list?.base, block.count)
        let offsetBytes = (block.count + 1) * 4
        let memory = unpackedTexts.room(bytes: offsetBytes + room, for: result)
        let (offsets, heap) = (
            memory.prefix(offsetBytes).viewed(as: UInt32.self), memory.slice(offsetBytes, count: room)
        )
        unsafe lbx_unpack_texts(data.base, block.start, block.list?.base, block.count, heap.base, room, offsets.base)
        for index in 0..<block.count {
            result[index] = heap.slice(Int(offsets[index]), count: Int(offsets[index &+ 1] &- offsets[index]))
        }
    }

    /// Of a packed dictionary: each row's code of `width` bytes, and the bytes of the distinct values.
    var packedDictionary: (codes: Buffer<UInt8>, width: Int, values: Buffer<UInt8>)? {
        guard encoding == .packed, case let header = header, header.packing == LBX_PACKING_VALUES.rawValue else {
            return nil
        }
        let layout = lbx_packed_layout_of(header)
        let whole = unsafe Buffer<UInt8>(data.base, count: layout.end)
        return (
            whole.slice(Int(LBX_PACKED_HEADER_BYTES), count: Int(header.rows) * Int(header.width)), Int(header.width),
            whole.slice(layout.table, count: Int(header.count) * Int(header.value_width))
        )
    }

    private var header: lbx_packed { unsafe UnsafeRawPointer(data.base).load(as: lbx_packed.self) }
}
