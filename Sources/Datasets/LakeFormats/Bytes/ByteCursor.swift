package import Base

/// Reads a source's bytes from the front. Whatever lengths they state, it throws `validationFailed` and never passes their end.
package struct ByteCursor {
    package private(set) var rest: ArraySlice<UInt8>
    /// The file, as errors name it.
    package let name: String

    package init(_ bytes: ArraySlice<UInt8>, name: String) {
        rest = bytes
        self.name = name
    }

    package var damaged: LeibrixError {
        LeibrixError(.validationFailed, "\(name) is damaged or cut off", hint: "Repair the table at its source, and it is loaded again by itself.")
    }

    @discardableResult package mutating func bytes(_ count: Int) throws(LeibrixError) -> ArraySlice<UInt8> {
        guard count >= 0, count <= rest.count else { throw damaged }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    package mutating func littleEndian(_ width: Int) throws(LeibrixError) -> Int {
        try bytes(width).reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    package mutating func bigEndian(_ width: Int) throws(LeibrixError) -> Int {
        try bytes(width).reduce(0) { $0 << 8 | Int($1) }
    }

    /// Seven bits a byte, the least significant first.
    package mutating func varint() throws(LeibrixError) -> Int {
        var value = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            let byte = try littleEndian(1)
            value |= (byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw damaged
    }

    /// A varint whose lowest bit is the sign.
    package mutating func zigzag() throws(LeibrixError) -> Int {
        let value = try varint()
        return Int(UInt(bitPattern: value) >> 1) ^ -(value & 1)
    }
}
