// Batches from `COPY … TO STDOUT (FORMAT binary)`, which sends one message for each row:
//
//   before the first row   "PGCOPY\n\xFF\r\n\0" · u32 flags · u32 length of an extension · the extension
//   a row                  i16 fields, -1 behind the last row · for each: i32 length, -1 for NULL · its bytes
internal import Base
internal import Columnar
internal import Mirrors

@safe
final class SnapshotBatches {
    private static let rowsMax = 2_048
    private static let heapBytesMin = 4 << 20
    private static let signature = Array("PGCOPY\n".utf8) + [0xFF, 13, 10, 0]

    private let columns: [SnapshotColumn]
    private var rows = 0
    private var hasHeader = false
    /// Long texts of the rows at hand, up to `free`.
    private var heap: UnsafeMutableRawBufferPointer
    private var free: UnsafeMutableRawPointer

    /// nil if a column cannot be read this way.
    init?(_ sources: [SourceTable.Column]) {
        let columns = sources.compactMap { SnapshotColumn($0, capacity: Self.rowsMax) }
        guard columns.count == sources.count else { return nil }
        self.columns = columns
        unsafe free = .allocate(byteCount: Self.heapBytesMin, alignment: 16)
        unsafe heap = UnsafeMutableRawBufferPointer(start: free, count: Self.heapBytesMin)
    }

    deinit { unsafe heap.deallocate() }

    func statement(reading relation: String) -> String {
        "COPY (SELECT \(columns.map(\.expression).joined(separator: ", ")) FROM \(relation)) TO STDOUT (FORMAT binary)"
    }

    /// Calls `body` with the rows before this one when there is no room for it.
    func add(_ message: UnsafeRawBufferPointer, _ body: (Batch) throws(LeibrixError) -> Void) throws(LeibrixError) {
        var offset = 0
        func number<T: FixedWidthInteger & BitwiseCopyable>(_: T.Type) throws(LeibrixError) -> Int {
            guard message.count - offset >= MemoryLayout<T>.size else { throw LogReader.malformed }
            defer { offset += MemoryLayout<T>.size }
            return Int(T(bigEndian: unsafe message.loadUnaligned(fromByteOffset: offset, as: T.self)))
        }
        if !hasHeader {
            guard unsafe message.starts(with: Self.signature) else { throw LogReader.malformed }
            offset = Self.signature.count + 4
            let extensionBytes = try number(UInt32.self)
            (offset, hasHeader) = (offset + extensionBytes, true)
            if offset == message.count { return }
        }
        let fields = try number(Int16.self)
        if fields == -1 { return }
        guard fields == columns.count else { throw LogReader.malformed }
        try makeRoom(3 * message.count, body)
        var next = unsafe free
        for column in columns {
            let length = try number(Int32.self)
            guard length >= -1, length <= message.count - offset else { throw LogReader.malformed }
            if length == -1 {
                column.storeNull(at: rows)
            } else {
                let field = unsafe UnsafeRawBufferPointer(rebasing: message[offset..<offset + length])
                try unsafe column.store(field, at: rows, heap: &next)
                offset += length
            }
        }
        unsafe free = unsafe next
        rows += 1
    }

    private func makeRoom(_ bytes: Int, _ body: (Batch) throws(LeibrixError) -> Void) throws(LeibrixError) {
        if rows < Self.rowsMax, unsafe free - heap.baseAddress! + bytes <= heap.count { return }
        try flush(body)
        guard unsafe bytes > heap.count else { return }
        unsafe heap.deallocate()
        unsafe free = .allocate(byteCount: bytes, alignment: 16)
        unsafe heap = UnsafeMutableRawBufferPointer(start: free, count: bytes)
    }

    /// The batch is valid during the call.
    func flush(_ body: (Batch) throws(LeibrixError) -> Void) throws(LeibrixError) {
        guard rows > 0 else { return }
        try body(Batch(rowCount: rows, columns: columns.map { $0.column(rows: rows) }, owner: self))
        for column in columns { column.reset() }
        rows = 0
        unsafe free = unsafe heap.baseAddress!
    }
}
