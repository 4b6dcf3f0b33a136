internal import CPacking
internal import Columnar

extension ColumnNode {
    private static let verifiedTextsMax: Int = 2_048

    /// What the decoder relies on, that the buffer is of this node, and that its texts are ones of the type.
    func verifyPacked(_ start: UnsafeRawPointer, bytes: Int, type: DataType) throws(FormatFault) {
        if let fault = unsafe lbx_packed_fault(start, bytes) { throw FormatFault(unsafe String(cString: fault)) }
        let header = unsafe start.load(as: lbx_packed.self)
        guard header.packing == packing?.rawValue, header.rows == rows,
            Int(header.value_width) == type.physicalForm?.width
        else { throw FormatFault("a packed column whose header is of another column") }
        guard header.value_width == 0 else { return }
        guard header.count <= statistics.lengthMax ?? .max else {
            throw FormatFault("a packed string longer than statistics say")
        }
        if packing == .symbols { try unsafe verifySymbols(start, longest: header.count, isText: type.isText) }
    }

    private func verifySymbols(_ start: UnsafeRawPointer, longest: UInt32, isText: Bool) throws(FormatFault) {
        var heap = AlignedBuffer()
        let ends = AlignedBuffer(capacity: (Self.verifiedTextsMax + 1) * 4)
        defer { extendLifetime(ends) }
        let offsets = unsafe ends.elements(UInt32.self)
        for first in stride(from: 0, to: rows, by: Self.verifiedTextsMax) {
            let count = min(Self.verifiedTextsMax, rows - first)
            let room = unsafe lbx_unpacked_text_room(start, first, nil, count)
            heap.reserve(room, keeping: 0)
            unsafe lbx_unpack_texts(start, first, nil, count, heap.elements(UInt8.self), room, offsets)
            for index in 0..<count where unsafe offsets[index + 1] - offsets[index] > longest {
                throw FormatFault("a packed string longer than the \(longest) bytes that its header says")
            }
            if isText { try unsafe verifyText(heap.base, Int(offsets[count]), offsets, count) }
            extendLifetime(heap)
        }
    }
}
