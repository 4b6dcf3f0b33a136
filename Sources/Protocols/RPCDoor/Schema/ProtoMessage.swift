package import Base

/// A protocol buffer message read by field number, for messages that travel inside the bytes fields of others.
package struct ProtoMessage: Sendable {
    private static let fieldsMax = 10_000
    private static let anyPrefix = "type.googleapis.com/"

    private var numbers: [Int: [UInt64]] = [:]
    private var payloads: [Int: [ArraySlice<UInt8>]] = [:]

    package init(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) {
        var (reader, count) = (WireReader(bytes), 0)
        while let (field, value) = try reader.next() {
            count += 1
            guard count <= Self.fieldsMax else { throw WireReader.malformed("it has over \(Self.fieldsMax) fields") }
            switch value {
            case .number(let number), .eight(let number): numbers[field, default: []].append(number)
            case .four(let number): numbers[field, default: []].append(UInt64(number))
            case .bytes(let bytes): payloads[field, default: []].append(bytes)
            }
        }
    }

    /// The type name and the content of a google.protobuf.Any; nil for bytes that are none.
    package static func unpack(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) -> (
        name: String, message: ProtoMessage
    )? {
        guard let any = try? ProtoMessage(bytes), let url = any.text(1), url.hasPrefix(anyPrefix) else { return nil }
        return (String(url.dropFirst(anyPrefix.count)), try any.message(2))
    }

    package func number(_ field: Int) -> UInt64? { numbers[field]?.last }
    package func bytes(_ field: Int) -> ArraySlice<UInt8> { payloads[field]?.last ?? [] }
    package func text(_ field: Int) -> String? { texts(field).last }
    package func texts(_ field: Int) -> [String] { payloads[field]?.map { String(decoding: $0, as: UTF8.self) } ?? [] }
    package func message(_ field: Int) throws(LeibrixError) -> ProtoMessage { try ProtoMessage(bytes(field)) }
    package func messages(_ field: Int) throws(LeibrixError) -> [ProtoMessage] {
        try (payloads[field] ?? []).map(ProtoMessage.init)
    }

    /// A repeated number, packed or not.
    package func repeatedNumber(_ field: Int) throws(LeibrixError) -> [UInt64] {
        var found = numbers[field] ?? []
        for packed in payloads[field] ?? [] {
            var reader = WireReader(packed)
            while !reader.isAtEnd { found.append(try reader.number()) }
        }
        return found
    }

    package enum Value {
        case number(Int)
        case text(String)
        case bytes([UInt8])
        case message(KeyValuePairs<Int, Value>)
        /// The length of a last field whose bytes the caller appends.
        case bytesFollow(Int)
    }

    package static func encode(_ fields: KeyValuePairs<Int, Value>) -> [UInt8] {
        var writer = WireWriter()
        for (field, value) in fields {
            switch value {
            case .number(let number): writer.number(field, UInt64(truncatingIfNeeded: number))
            case .text(let text): writer.bytes(field, text.utf8)
            case .bytes(let bytes): writer.bytes(field, bytes)
            case .message(let inner): writer.bytes(field, encode(inner))
            case .bytesFollow(let count):
                writer.number(UInt64(field) << 3 | 2)
                writer.number(UInt64(count))
            }
        }
        return writer.bytes
    }

    /// As a google.protobuf.Any.
    package static func pack(_ name: String, _ fields: KeyValuePairs<Int, Value>) -> [UInt8] {
        encode([1: .text(anyPrefix + name), 2: .message(fields)])
    }
}
