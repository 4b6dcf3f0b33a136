public import Base

/// Reads a replication message. Throws `sourceCorrupt` instead of reading past its end.
@usableFromInline
package struct LogReader {
    package private(set) var rest: ArraySlice<UInt8>

    package init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

    package static var malformed: LeibrixError {
        LeibrixError(.sourceCorrupt, "the source sent a malformed replication message")
    }

    @discardableResult @inlinable
    package mutating func take(_ count: some BinaryInteger) throws(LeibrixError) -> ArraySlice<UInt8> {
        try take(bytes: Int(clamping: count))
    }

    @usableFromInline
    mutating func take(bytes count: Int) throws(LeibrixError) -> ArraySlice<UInt8> {
        guard count >= 0, count <= rest.count else { throw Self.malformed }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    package mutating func byte() throws(LeibrixError) -> UInt8 {
        guard let byte = rest.popFirst() else { throw Self.malformed }
        return byte
    }

    package mutating func bigEndian(_ count: Int) throws(LeibrixError) -> UInt64 {
        try take(count).reduce(0) { $0 << 8 | UInt64($1) }
    }

    package mutating func littleEndian(_ count: Int) throws(LeibrixError) -> UInt64 {
        try take(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    @inlinable
    package mutating func text(_ count: some BinaryInteger) throws(LeibrixError) -> String {
        String(decoding: try take(count), as: UTF8.self)
    }

    /// Up to a zero byte, which is skipped.
    package mutating func terminatedText() throws(LeibrixError) -> String {
        let text = try text(rest.prefix { $0 != 0 }.count)
        try take(1)
        return text
    }
}
