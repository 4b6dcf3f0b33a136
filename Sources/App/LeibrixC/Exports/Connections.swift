// swift-format-ignore-file: AlwaysUseLowerCamelCase
internal import Base
internal import CLeibrix
internal import Leibrix
internal import StreamHost

@c @implementation
public func leibrix_open(_ directory: CText, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) {
        let connection = try ConnectionHandle(directory: unsafe optionalString(directory))
        try connection.start()
        return connection
    }
}

@c @implementation
public func leibrix_create(_ directory: CText, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) { try ConnectionHandle(directory: unsafe optionalString(directory)) }
}

@c @implementation
public func leibrix_set_option(_ connection: OpaquePointer?, _ name: CText, _ value: CText) -> Int32 {
    status { try unsafe ConnectionHandle.from(connection).setOption(string(name), string(value)) }
}

@c @implementation
public func leibrix_start(_ connection: OpaquePointer?) -> Int32 {
    status { try unsafe ConnectionHandle.from(connection).start() }
}

@c @implementation
public func leibrix_close(_ connection: OpaquePointer?) -> Int32 {
    status { try unsafe ConnectionHandle.from(connection).close() }
}

@c @implementation
public func leibrix_is_closed(_ connection: OpaquePointer?) -> Bool {
    (try? unsafe ConnectionHandle.from(connection).isClosed) ?? true
}

@c @implementation
public func leibrix_connection_free(_ connection: OpaquePointer?) {
    try? unsafe ConnectionHandle.consume(connection)?.close()
}

@c @implementation
public func leibrix_interrupt(_ connection: OpaquePointer?) -> Int32 {
    status { try unsafe ConnectionHandle.from(connection).interrupt() }
}

@c @implementation
public func leibrix_checkpoint(_ connection: OpaquePointer?) -> Int32 {
    status { _ = try unsafe ConnectionHandle.from(connection).withDatabase { try $0.streams.checkpoint() } }
}

@c @implementation
public func leibrix_list_sources(_ connection: OpaquePointer?, _ out: TextOutput) -> Int32 {
    unsafe status(text: out) {
        let nodes = try unsafe ConnectionHandle.from(connection).withDatabase { $0.topology() }
        return JSON.array(nodes.filter { $0.kind == .source }.map { .string($0.name) }).text()
    }
}

@c @implementation
public func leibrix_get_schema(_ connection: OpaquePointer?, _ name: CText, _ out: HandleOutput) -> Int32 {
    unsafe status(handle: out) {
        let name = Leibrix.folded(try unsafe string(name))
        return try unsafe ConnectionHandle.from(connection).withDatabase { database in
            if let object = database.streams.object(name), object.kind == .source {
                return SchemaHandle(object.columns)
            }
            if let columns = database.streams.subscribedColumns(of: name) { return SchemaHandle(columns) }
            throw LeibrixError(
                .streamUndefined, "there is no source, stream or materialized view \"\(name)\"",
                hint: "For a table or dataset, take the schema of a query with LIMIT 0.")
        }
    }
}
