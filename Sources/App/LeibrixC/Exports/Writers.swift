// swift-format-ignore-file: AlwaysUseLowerCamelCase
public import CLeibrix
internal import Leibrix
internal import StreamHost

@c @implementation
public func leibrix_writer_create(_ connection: OpaquePointer?, _ source: CText, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) { try unsafe WriterHandle(.from(connection), source: string(source)) }
}

@c @implementation
public func leibrix_writer_write(_ writer: OpaquePointer?, _ batch: OpaquePointer?) -> Int32 {
    status { try unsafe WriterHandle.from(writer).write(.from(batch)) }
}

@c @implementation
public func leibrix_writer_flush(_ writer: OpaquePointer?) -> Int32 {
    status { try unsafe WriterHandle.from(writer).flush() }
}

@c @implementation
public func leibrix_writer_close(_ writer: OpaquePointer?) -> Int32 {
    status { try unsafe WriterHandle.consume(writer)?.flush() }
}

@c @implementation
public func leibrix_push(
    _ connection: OpaquePointer?, _ source: CText, _ stream: UnsafeMutablePointer<ArrowArrayStream>?,
    _ rows: UnsafeMutablePointer<Int64>?
) -> Int32 {
    status {
        defer { unsafe stream?.pointee.release?(stream) }
        unsafe rows?.pointee = 0
        let writer = try unsafe WriterHandle(.from(connection), source: string(source))
        defer { unsafe rows?.pointee = Int64(writer.pushedRows) }
        try unsafe ImportedArray.read(required(stream, "the Arrow stream"), writer.write)
        try writer.flush()
    }
}

@c @implementation
public func leibrix_advance_watermark(_ connection: OpaquePointer?, _ source: CText, _ time: Int64) -> Int32 {
    status {
        let name = Leibrix.folded(try unsafe string(source))
        _ = try unsafe ConnectionHandle.from(connection).withDatabase { try $0.streams.advance(name, to: time) }
    }
}
