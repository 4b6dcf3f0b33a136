internal import Base
internal import CLeibrix
internal import Columnar

/// Owns a producer's struct array, and the memory of what had to be converted.
@safe
final class ImportedArray {
    private var root: ArrowArray
    private var blocks: [UnsafeMutableRawPointer] = unsafe []

    init(moving array: UnsafeMutablePointer<ArrowArray>) {
        unsafe root = array.pointee
        unsafe array.pointee.release = nil
    }

    deinit {
        if let release = unsafe root.release { unsafe release(&root) }
        while let block = unsafe blocks.popLast() { unsafe block.deallocate() }
    }

    /// Zeroed, and aligned for every type.
    func allocate(bytes: Int) -> UnsafeMutableRawPointer {
        let block = UnsafeMutableRawPointer.allocate(byteCount: bytes, alignment: 16)
        unsafe block.initializeMemory(as: UInt8.self, repeating: 0, count: bytes)
        unsafe blocks.append(block)
        return unsafe block
    }

    func batch(_ fields: [ImportedField]) throws(LeibrixError) -> BatchHandle {
        guard unsafe root.release != nil, unsafe root.n_children == fields.count else {
            throw .malformedArrow("the array is released, or has other columns than its schema")
        }
        let table = try unsafe ColumnImport(root, owner: self)
        guard !table.hasNulls || (0..<table.count).allSatisfy(table.isValid) else {
            throw .malformedArrow("a whole row is null")
        }
        let columns = try fields.enumerated().map { index, field throws(LeibrixError) in
            do throws(LeibrixError) {
                return try table.child(index, rows: table.start..<table.start + table.count).column(field)
            } catch var error {
                error.detail = "column \"\(field.name)\""
                throw error
            }
        }
        let rows = Batch(rowCount: table.count, columns: columns, owner: self)
        return BatchHandle(fields.map { DataType.Field($0.name, $0.type) }, rows)
    }

    /// Calls `body` with each batch of an Arrow stream.
    static func read(_ stream: UnsafeMutablePointer<ArrowArrayStream>, _ body: (BatchHandle) throws -> Void) throws {
        guard unsafe stream.pointee.release != nil else { throw LeibrixError.malformedArrow("the stream is released") }
        func check(_ code: Int32?) throws {
            if code == 0 { return }
            throw LeibrixError(
                .io, "the Arrow stream failed", detail: try? unsafe string(stream.pointee.get_last_error?(stream)),
                hint: "Correct its producer, and push the remaining rows.")
        }
        var schema = unsafe ArrowSchema()
        try unsafe check(stream.pointee.get_schema?(stream, &schema))
        defer { if let release = unsafe schema.release { unsafe release(&schema) } }
        let fields = try unsafe ImportedField.columns(of: schema)
        while true {
            var array = unsafe ArrowArray()
            try unsafe check(stream.pointee.get_next?(stream, &array))
            if unsafe array.release == nil { return }
            try body(unsafe ImportedArray(moving: &array).batch(fields))
        }
    }
}
