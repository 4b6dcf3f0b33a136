// swift-format-ignore-file: AlwaysUseLowerCamelCase
public import CLeibrix
internal import Leibrix
internal import StreamHost

@c @implementation
public func leibrix_query_stream(
    _ connection: OpaquePointer?, _ sql: CText, _ parameters: OpaquePointer?, _ out: HandleOutput
) -> Int32 {
    unsafe status(handle: out) {
        try unsafe ConnectionHandle.from(connection).queryStream(string(sql), BatchHandle.parameters(parameters))
    }
}

@c @implementation
public func leibrix_subscribe(
    _ connection: OpaquePointer?, _ name: CText, _ epoch: Int64, _ condition: CText, _ out: HandleOutput
) -> Int32 {
    unsafe status(handle: out) {
        let connection = try unsafe ConnectionHandle.from(connection)
        let (name, filter) = try unsafe (Leibrix.folded(string(name)), optionalString(condition))
        return try connection.withDatabase {
            connection.makeStream(try $0.streams.subscribe(name, after: epoch < 0 ? nil : epoch, filter: filter))
        }
    }
}

@c @implementation
public func leibrix_stream_next(_ stream: OpaquePointer?, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) { try unsafe StreamHandle.from(stream).next(timeoutMS: nil) }
}

@c @implementation
public func leibrix_stream_try_next(_ stream: OpaquePointer?, _ timeoutMS: Int32, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) { try unsafe StreamHandle.from(stream).next(timeoutMS: max(0, Int(timeoutMS))) }
}

@c @implementation
public func leibrix_stream_is_active(_ stream: OpaquePointer?) -> Bool {
    (try? unsafe StreamHandle.from(stream).isActive) ?? false
}

@c @implementation
public func leibrix_stream_schema(_ stream: OpaquePointer?, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) { SchemaHandle(try unsafe StreamHandle.from(stream).source.columns) }
}

@c @implementation
public func leibrix_stream_cancel(_ stream: OpaquePointer?) -> Int32 {
    status { try unsafe StreamHandle.from(stream).cancel() }
}

@c @implementation
public func leibrix_stream_free(_ stream: OpaquePointer?) { unsafe StreamHandle.consume(stream)?.cancel() }

@c @implementation
public func leibrix_subscribe_callback(
    _ stream: OpaquePointer?, _ onBatch: leibrix_batch_callback?, _ onEnd: leibrix_end_callback?,
    _ userData: UnsafeMutableRawPointer?, _ out: HandleOutput
) -> Int32 {
    let outcome = unsafe status(handle: out) {
        try unsafe CallbackSubscription(
            .from(stream), onBatch: required(onBatch, "on_batch"), onEnd: onEnd, userData: userData)
    }
    // The first callback may already need the handle, so it starts after `out` is set.
    if let subscription = try? unsafe CallbackSubscription.from(out?.pointee) {
        unsafe StreamHandle.consume(stream)
        subscription.start()
    }
    return outcome
}

@c @implementation
public func leibrix_subscription_cancel(_ subscription: OpaquePointer?) -> Int32 {
    status { try unsafe CallbackSubscription.from(subscription).cancel() }
}

@c @implementation
public func leibrix_subscription_is_active(_ subscription: OpaquePointer?) -> Bool {
    (try? unsafe CallbackSubscription.from(subscription).stream.isActive) ?? false
}

@c @implementation
public func leibrix_subscription_user_data(_ subscription: OpaquePointer?) -> UnsafeMutableRawPointer? {
    try? unsafe CallbackSubscription.from(subscription).userData
}

@c @implementation
public func leibrix_subscription_free(_ subscription: OpaquePointer?) {
    unsafe CallbackSubscription.consume(subscription)?.cancel()
}
