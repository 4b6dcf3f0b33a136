internal import Base
internal import CDecompress
internal import DuckDBKit

/// The bytes of a file, unpacked and a chunk at a time.
final class ByteInput {
    enum Codec: Int32 {
        case gzip = 1
        case zstd
    }

    let codec: Codec?
    private let file: ReadableFile
    private var unread: Range<Int>
    private var packed: [UInt8]
    private var taken = 0
    private let decompressor: Decompressor?

    /// The content tells how it is compressed: names are often wrong.
    init(_ file: ReadableFile) throws(LeibrixError) {
        let head = try file.read(TextFileLimits.chunkBytes, at: 0)
        let isZstd = head.starts(with: [0x28, 0xB5, 0x2F, 0xFD]) || head.starts(with: [0x50, 0x2A, 0x4D, 0x18])
        let codec: Codec? = head.starts(with: [0x1F, 0x8B]) ? .gzip : isZstd ? .zstd : nil
        self.file = file
        self.codec = codec
        unread = head.count..<file.size
        packed = head
        decompressor = try codec.map { codec throws(LeibrixError) in try Decompressor(codec) }
    }

    /// nil at the end. Throws `invalidValue` for a compressed stream that is cut or damaged.
    func next() throws(LeibrixError) -> [UInt8]? {
        while true {
            if taken == packed.count {
                packed = try file.read(min(unread.count, TextFileLimits.chunkBytes), at: unread.lowerBound)
                (unread, taken) = (unread.dropFirst(packed.count), 0)
            }
            guard let decompressor else {
                defer { packed = [] }
                return packed.isEmpty ? nil : packed
            }
            let bytes = try decompressor.run(packed, taken: &taken)
            if !bytes.isEmpty { return bytes }
            guard packed.isEmpty else { continue }
            if decompressor.isComplete { return nil }
            throw LeibrixError(
                .invalidValue, "the file is cut: its compressed data ends too early",
                hint: "Copy it again. If it is still being written, it is loaded when it is complete.")
        }
    }
}

@safe
private final class Decompressor {
    private let handle: OpaquePointer

    init(_ codec: ByteInput.Codec) throws(LeibrixError) {
        guard let made = unsafe lbx_decompressor_new(codec.rawValue) else {
            throw LeibrixError(.io, "there is no memory to unpack the file")
        }
        unsafe handle = made
    }

    deinit { unsafe lbx_decompressor_free(handle) }

    var isComplete: Bool { unsafe lbx_decompressor_is_complete(handle) }

    func run(_ input: [UInt8], taken: inout Int) throws(LeibrixError) -> [UInt8] {
        let capacity = TextFileLimits.chunkBytes
        var written: Int64 = 0
        let output = unsafe [UInt8](unsafeUninitializedCapacity: capacity) { buffer, filled in
            written = unsafe lbx_decompressor_run(handle, input, input.count, &taken, buffer.baseAddress, capacity)
            filled = max(Int(written), 0)
        }
        guard written >= 0 else {
            throw LeibrixError(.invalidValue, "the file's compressed data is damaged", hint: "Copy it again.")
        }
        return output
    }
}
