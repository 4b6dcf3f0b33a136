// swift-format-ignore-file: AlwaysUseLowerCamelCase
public import CLeibrix
internal import Columnar
internal import ValueFormats

@c @implementation
public func leibrix_schema_num_fields(_ schema: OpaquePointer?) -> Int64 {
    Int64((try? unsafe SchemaHandle.from(schema))?.fields.count ?? 0)
}

@c @implementation
public func leibrix_schema_field_name(_ schema: OpaquePointer?, _ index: Int64, _ out: TextOutput) -> Int32 {
    unsafe status(text: out) { try unsafe SchemaHandle.from(schema).fields.element(at: index).name }
}

@c @implementation
public func leibrix_schema_field_type(_ schema: OpaquePointer?, _ index: Int64, _ out: TextOutput) -> Int32 {
    unsafe status(text: out) {
        let type = try unsafe SchemaHandle.from(schema).fields.element(at: index).type
        return type == .numeric ? "NUMERIC" : type.description
    }
}

@c @implementation
public func leibrix_schema_export(_ schema: OpaquePointer?, _ out: UnsafeMutablePointer<ArrowSchema>?) -> Int32 {
    status {
        let format = ArrowFormat("", .structure(try unsafe SchemaHandle.from(schema).fields))
        try unsafe required(out, "the output pointer").initialize(to: ArrowSchema(exporting: format))
    }
}

@c @implementation
public func leibrix_schema_free(_ schema: OpaquePointer?) { unsafe SchemaHandle.consume(schema) }
