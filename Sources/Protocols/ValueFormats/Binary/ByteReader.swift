package import Base

/// Reads a client's bytes from the front. Every read past their end throws `protocolViolation`.
package struct ByteReader {
    package private(set) var rest: ArraySlice<UInt8>

    package init(_ bytes: [UInt8]) { rest = bytes[...] }

    package var isAtEnd: Bool { rest.isEmpty }

    package mutating func slice(_ count: Int) throws(LeibrixError) -> ArraySlice<UInt8> {
        guard count >= 0, count <= rest.count else { throw .tooShort }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    package mutating func bytes(_ count: Int) throws(LeibrixError) -> [UInt8] { Array(try slice(count)) }

    package mutating func byte() throws(LeibrixError) -> UInt8 {
        guard let byte = rest.popFirst() else { throw .tooShort }
        return byte
    }

    /// The text up to a zero byte or the end. Invalid UTF-8 is repaired.
    package mutating func cString() -> String {
        let text = rest.prefix { $0 != 0 }
        rest = rest.dropFirst(text.count + 1)
        return String(decoding: text, as: UTF8.self)
    }

    /// In network order.
    package mutating func unsigned32() throws(LeibrixError) -> UInt32 {
        try slice(4).reduce(0) { $0 << 8 | UInt32($1) }
    }
}

extension LeibrixError {
    package static var tooShort: LeibrixError { .violation("insufficient data left in message") }
}
