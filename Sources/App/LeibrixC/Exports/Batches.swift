// swift-format-ignore-file: AlwaysUseLowerCamelCase
internal import Base
public import CLeibrix
internal import Columnar
internal import Reactor
internal import ValueFormats

@c @implementation
public func leibrix_batch_create(_ values: UnsafePointer<CText>?, _ rows: Int32, _ columns: Int32, _ out: HandleOutput)
    -> Int32
{
    unsafe status(handle: out) {
        guard rows >= 0, columns >= 0 else {
            throw LeibrixError(.outOfRange, "the size of a batch is negative", hint: "Give its rows and columns.")
        }
        let fields = Array(repeating: DataType.Field("", .varchar), count: Int(columns))
        let texts = try unsafe required(values, "the array of values")
        let table = try (0..<Int(rows)).map { row in
            try fields.indices.map { Value.optional(try unsafe optionalString(texts[row * fields.count + $0])) }
        }
        return BatchHandle(fields, Batch.rows(table, fields))
    }
}

@c @implementation
public func leibrix_batch_import(
    _ array: UnsafeMutablePointer<ArrowArray>?, _ schema: UnsafeMutablePointer<ArrowSchema>?, _ out: HandleOutput
) -> Int32 {
    let imported = unsafe array.map { unsafe ImportedArray(moving: $0) }
    defer { unsafe schema?.pointee.release?(schema) }
    return unsafe status(handle: out) {
        let fields = try unsafe ImportedField.columns(of: required(schema, "the schema").pointee)
        return try required(imported, "the array").batch(fields)
    }
}

@c @implementation
public func leibrix_batch_export(
    _ batch: OpaquePointer?, _ array: UnsafeMutablePointer<ArrowArray>?, _ schema: UnsafeMutablePointer<ArrowSchema>?
) -> Int32 {
    status {
        let batch = try unsafe BatchHandle.from(batch)
        try unsafe required(array, "the array").initialize(to: ArrowArray(exporting: .copy(batch.rows, batch.fields)))
        unsafe schema?.initialize(to: ArrowSchema(exporting: ArrowFormat("", .structure(batch.fields))))
    }
}

@c @implementation
public func leibrix_batch_export_column(
    _ batch: OpaquePointer?, _ column: Int64, _ array: UnsafeMutablePointer<ArrowArray>?,
    _ schema: UnsafeMutablePointer<ArrowSchema>?
) -> Int32 {
    status {
        let batch = try unsafe BatchHandle.from(batch)
        let field = try batch.fields.element(at: column)
        let rows = Batch(rowCount: batch.rows.rowCount, columns: [batch.rows.columns[Int(column)]], owner: batch)
        let copy = try ArrowColumns.copy(rows, [field]).children[0]
        try unsafe required(array, "the array").initialize(to: ArrowArray(exporting: copy))
        unsafe schema?.initialize(to: ArrowSchema(exporting: ArrowFormat(field.name, field.type)))
    }
}

@c @implementation
public func leibrix_batch_text(_ batch: OpaquePointer?, _ row: Int64, _ column: Int64, _ out: TextOutput) -> Int32 {
    unsafe status(text: out) {
        let rows = try unsafe BatchHandle.from(batch).rows
        let (column, row) = try (rows.columns.element(at: column), (0..<rows.rowCount).element(at: row))
        guard column.isValid(row) else { return nil }
        let text = ByteBuffer()
        ValueText(context: FormatContext()).append(column, row, to: text)
        return text.isEmpty ? "" : String(decoding: text.bytes(at: 0, count: text.count), as: UTF8.self)
    }
}

@c @implementation
public func leibrix_batch_num_rows(_ batch: OpaquePointer?) -> Int64 {
    Int64((try? unsafe BatchHandle.from(batch))?.rows.rowCount ?? 0)
}

@c @implementation
public func leibrix_batch_num_columns(_ batch: OpaquePointer?) -> Int64 {
    Int64((try? unsafe BatchHandle.from(batch))?.fields.count ?? 0)
}

@c @implementation
public func leibrix_batch_free(_ batch: OpaquePointer?) { unsafe BatchHandle.consume(batch) }
