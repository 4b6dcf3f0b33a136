internal import Base

/// Reads a source's bytes from the front. Whatever lengths they state, it throws `validationFailed` and never passes their end.
struct ByteCursor {
    private(set) var rest: ArraySlice<UInt8>
    /// The file, as errors name it.
    let name: String

    init(_ bytes: ArraySlice<UInt8>, name: String) {
        rest = bytes
        self.name = name
    }

    var damaged: LeibrixError {
        LeibrixError(.validationFailed, "\(name) is damaged or cut off", hint: "Repair the table at its source, and it is loaded again by itself.")
    }

    @discardableResult mutating func bytes(_ count: Int) throws(LeibrixError) -> ArraySlice<UInt8> {
        guard count >= 0, count <= rest.count else { throw damaged }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    mutating func littleEndian(_ width: Int) throws(LeibrixError) -> Int { try bytes(width).reversed().reduce(0) { $0 << 8 | Int($1) } }

    mutating func bigEndian(_ width: Int) throws(LeibrixError) -> Int { try bytes(width).reduce(0) { $0 << 8 | Int($1) } }

    /// Seven bits a byte, the least significant first.
    mutating func varint() throws(LeibrixError) -> Int {
        var value = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            let byte = try littleEndian(1)
            value |= (byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw damaged
    }

    /// A varint whose lowest bit is the sign.
    mutating func zigzag() throws(LeibrixError) -> Int {
        let value = try varint()
        return Int(UInt(bitPattern: value) >> 1) ^ -(value & 1)
    }
}
