internal import CPacking

/// Reads single rows of a packed column that has been verified, or was written by this process.
@safe
package struct PackedColumn {
    private let start: UnsafeRawPointer

    package init(_ start: UnsafeRawPointer) { unsafe self.start = unsafe start }

    /// The bits of a value. `width` is that of the column's type.
    package func bits(_ row: Int, width: Int) -> UInt128 {
        var bits: UInt128 = 0
        unsafe lbx_unpack_values(start, row, nil, 1, width, &bits)
        return bits
    }

    /// The bytes are valid during the call.
    package func withText<Result, Failure: Error>(
        _ row: Int, _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let room = unsafe lbx_unpacked_text_room(start, row, nil, 1)
        let memory = UnsafeMutablePointer<UInt32>.allocate(capacity: room / 4 + 3)
        defer { unsafe memory.deallocate() }
        let text = unsafe UnsafeMutableRawPointer(memory + 2).assumingMemoryBound(to: UInt8.self)
        unsafe lbx_unpack_texts(start, row, nil, 1, text, room, memory)
        return try unsafe body(UnsafeRawBufferPointer(start: text, count: Int(memory[1])))
    }
}
