// swift-format-ignore-file: AlwaysUseLowerCamelCase
internal import Base
internal import CLeibrix
internal import Columnar
internal import Glibc
internal import Leibrix

@c @implementation
public func leibrix_execute(_ connection: OpaquePointer?, _ sql: CText, _ parameters: OpaquePointer?, _ tag: TextOutput)
    -> Int32
{
    status {
        unsafe tag?.pointee = nil
        let (sql, values) = try unsafe (string(sql), BatchHandle.parameters(parameters))
        let last = try unsafe ConnectionHandle.from(connection).withSession { try await $0.execute(sql, bound: values) }
        unsafe tag?.pointee = strdup(last)
    }
}

@c @implementation
public func leibrix_query(_ connection: OpaquePointer?, _ sql: CText, _ parameters: OpaquePointer?, _ out: HandleOutput)
    -> Int32
{
    unsafe status(handle: out) {
        let (sql, values) = try unsafe (string(sql), BatchHandle.parameters(parameters))
        return try unsafe ConnectionHandle.from(connection).withSession { session -> ResultHandle in
            let rows = try await session.query(sql, bound: values, closesSession: false)
            var batches: [Batch] = []
            while let batch = try await rows.nextBatch() { batches.append(batch) }
            return ResultHandle(rows.columns, batches)
        }
    }
}

@c @implementation
public func leibrix_warnings(_ connection: OpaquePointer?, _ out: TextOutput) -> Int32 {
    unsafe status(text: out) { try unsafe ConnectionHandle.from(connection).warnings().messagesAsJSON }
}

@c @implementation
public func leibrix_stream_warnings(_ stream: OpaquePointer?, _ out: TextOutput) -> Int32 {
    unsafe status(text: out) { try unsafe StreamHandle.from(stream).source.warnings.messagesAsJSON }
}

extension [LeibrixError] {
    fileprivate var messagesAsJSON: String { JSON.array(map { .string($0.message) }).text() }
}

@c @implementation
public func leibrix_result_num_rows(_ result: OpaquePointer?) -> Int64 {
    (try? unsafe ResultHandle.from(result))?.batches.reduce(0) { $0 + Int64($1.rowCount) } ?? 0
}

@c @implementation
public func leibrix_result_num_batches(_ result: OpaquePointer?) -> Int64 {
    Int64((try? unsafe ResultHandle.from(result))?.batches.count ?? 0)
}

@c @implementation
public func leibrix_result_get_batch(_ result: OpaquePointer?, _ index: Int64, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) {
        let result = try unsafe ResultHandle.from(result)
        return BatchHandle(result.fields, try result.batches.element(at: index))
    }
}

@c @implementation
public func leibrix_result_schema(_ result: OpaquePointer?, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) { SchemaHandle(try unsafe ResultHandle.from(result).fields) }
}

@c @implementation
public func leibrix_result_free(_ result: OpaquePointer?) { unsafe ResultHandle.consume(result) }
