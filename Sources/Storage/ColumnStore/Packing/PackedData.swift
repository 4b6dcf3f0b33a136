internal import CPacking

/// The encodings that CPacking.h decodes, by their ids in a segment.
enum Packing: UInt8, Sendable, CaseIterable {
    case values = 10
    case blocks, decimals, hex, symbols
}

/// A packed column's buffer while it is written. It starts as its header and zeroes.
final class PackedData {
    let packing: Packing
    let memory: AlignedBuffer
    private let layout: lbx_packed_layout

    init(_ packing: Packing, _ header: lbx_packed) {
        var header = header
        header.packing = packing.rawValue
        self.packing = packing
        layout = lbx_packed_layout_of(header)
        memory = AlignedBuffer(capacity: layout.end)
        unsafe memory.base.initializeMemory(as: UInt8.self, repeating: 0, count: layout.end)
        unsafe memory.base.storeBytes(of: header, as: lbx_packed.self)
    }

    var bytes: Int { layout.end }
    var stored: UnsafeMutableRawPointer { unsafe memory.base + Int(LBX_PACKED_HEADER_BYTES) }
    var table: UnsafeMutableRawPointer { unsafe memory.base + layout.table }
    var symbols: UnsafeMutableRawPointer { unsafe memory.base + layout.symbols }
    var codes: UnsafeMutableRawPointer { unsafe memory.base + layout.codes }
}

extension lbx_packed {
    init(rows: Int, width: Int, valueWidth: Int = 0, shift: Int = 0, count: Int = 0) {
        self.init(
            packing: 0, width: UInt8(width), value_width: UInt8(valueWidth), shift: UInt8(shift), rows: UInt32(rows),
            count: UInt32(count), code_bytes: 0, factor: 0)
    }
}
