// Fills ArrowSchema and ArrowArray. Every node owns its memory, since a consumer may move a child out and release the
// parent.
public import CLeibrix
internal import Glibc
internal import ValueFormats

/// ValueFormats has another type of this name.
public typealias ArrowArray = CLeibrix.ArrowArray

extension ArrowSchema {
    init(exporting field: ArrowFormat) {
        unsafe self.init()
        unsafe format = UnsafePointer(strdup(field.format))
        unsafe name = UnsafePointer(strdup(field.name))
        unsafe flags = field.isNullable ? Int64(ARROW_FLAG_NULLABLE) : 0
        unsafe n_children = Int64(field.children.count)
        unsafe children = allocated(field.children.map { unsafe allocated([ArrowSchema(exporting: $0)]) })
        unsafe release = releaseSchema
    }
}

extension ArrowArray {
    init(exporting column: ArrowColumns) {
        unsafe self.init()
        unsafe length = Int64(column.rows)
        unsafe null_count = Int64(column.nulls)
        unsafe n_buffers = Int64(column.buffers.count)
        unsafe buffers = allocated(column.buffers.map { unsafe UnsafeRawPointer(bitPattern: $0) })
        unsafe n_children = Int64(column.children.count)
        unsafe children = allocated(column.children.map { unsafe allocated([ArrowArray(exporting: $0)]) })
        unsafe private_data = Unmanaged.passRetained(column.owner).toOpaque()
        unsafe release = releaseArray
    }
}

private func allocated<T>(_ values: [T]) -> UnsafeMutablePointer<T> {
    let memory = UnsafeMutablePointer<T>.allocate(capacity: values.count)
    for (index, value) in values.enumerated() { unsafe (memory + index).initialize(to: value) }
    return unsafe memory
}

private func releaseSchema(_ pointer: UnsafeMutablePointer<ArrowSchema>?) {
    guard let schema = unsafe pointer?.pointee else { return }
    for index in unsafe 0..<Int(schema.n_children) {
        unsafe schema.children[index]?.pointee.release?(schema.children[index])
        unsafe schema.children[index]?.deallocate()
    }
    unsafe schema.children.deallocate()
    unsafe free(UnsafeMutablePointer(mutating: schema.format))
    unsafe free(UnsafeMutablePointer(mutating: schema.name))
    unsafe pointer?.pointee.release = nil
}

private func releaseArray(_ pointer: UnsafeMutablePointer<ArrowArray>?) {
    guard let array = unsafe pointer?.pointee else { return }
    for index in unsafe 0..<Int(array.n_children) {
        unsafe array.children[index]?.pointee.release?(array.children[index])
        unsafe array.children[index]?.deallocate()
    }
    unsafe array.children.deallocate()
    unsafe array.buffers.deallocate()
    unsafe Unmanaged<AnyObject>.fromOpaque(array.private_data).release()
    unsafe pointer?.pointee.release = nil
}
