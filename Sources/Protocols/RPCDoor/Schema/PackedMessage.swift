internal import Base

/// A google.protobuf.Any of a message that proto/ does not describe.
public struct PackedMessage {
    /// With its package.
    public let name: String
    /// Its fields of bytes or text, by number.
    public let fields: [Int: ArraySlice<UInt8>]

    /// nil for bytes that are none.
    public init?(_ bytes: [UInt8]) {
        let prefix = "type.googleapis.com/".utf8
        guard let outer = try? Self.fields(bytes[...]), let url = outer[1], url.starts(with: prefix), let inner = try? Self.fields(outer[2] ?? []) else { return nil }
        (name, fields) = (String(decoding: url.dropFirst(prefix.count), as: UTF8.self), inner)
    }

    private static func fields(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) -> [Int: ArraySlice<UInt8>] {
        var (reader, fields) = (WireReader(bytes), [Int: ArraySlice<UInt8>]())
        while let (number, value) = try reader.next() { if case .bytes(let bytes) = value { fields[number] = bytes } }
        return fields
    }
}
