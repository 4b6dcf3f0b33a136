// Protocol buffers' wire format (protobuf.dev, "Encoding"): a key with a field's number and one of four forms, then the value.
internal import Base

struct WireReader {
    enum Value {
        case number(UInt64)
        case eight(UInt64)
        case four(UInt32)
        case bytes(ArraySlice<UInt8>)
    }

    private var left: ArraySlice<UInt8>

    init(_ bytes: ArraySlice<UInt8>) { left = bytes }

    static func malformed(_ what: String) -> LeibrixError { LeibrixError(.invalidValue, "the request is no message of its type: \(what)") }

    var isAtEnd: Bool { left.isEmpty }

    /// Groups, which no message has had for long, are refused.
    mutating func next() throws(LeibrixError) -> (field: Int, value: Value)? {
        guard !left.isEmpty else { return nil }
        let key = try number()
        let field = Int(truncatingIfNeeded: key >> 3)
        guard field > 0, field < 1 << 29 else { throw Self.malformed("it has a field \(field)") }
        switch key & 7 {
        case 0: return (field, .number(try number()))
        case 1: return (field, .eight(try fixed(8)))
        case 2:
            let count = try number()
            guard count <= UInt64(left.count) else { throw Self.malformed("field \(field) is longer than the message") }
            defer { left = left.dropFirst(Int(count)) }
            return (field, .bytes(left.prefix(Int(count))))
        case 5: return (field, .four(UInt32(truncatingIfNeeded: try fixed(4))))
        default: throw Self.malformed("field \(field) has no form that there is")
        }
    }

    mutating func number() throws(LeibrixError) -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: UInt64(0), to: 70, by: 7) {
            guard let byte = left.popFirst() else { throw Self.malformed("it ends within a number") }
            value |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw Self.malformed("it has a number of more than 64 bits")
    }

    mutating func fixed(_ count: Int) throws(LeibrixError) -> UInt64 {
        guard left.count >= count else { throw Self.malformed("it ends within a number") }
        defer { left = left.dropFirst(count) }
        return left.prefix(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
}

struct WireWriter {
    private(set) var bytes: [UInt8] = []

    mutating func number(_ value: UInt64) {
        var left = value
        while left >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: left) | 0x80)
            left >>= 7
        }
        bytes.append(UInt8(left))
    }

    mutating func number(_ field: Int, _ value: UInt64) {
        number(UInt64(field) << 3)
        number(value)
    }

    mutating func eight(_ field: Int, _ value: UInt64) {
        number(UInt64(field) << 3 | 1)
        for shift in 0..<8 { bytes.append(UInt8(truncatingIfNeeded: value >> UInt64(shift * 8))) }
    }

    mutating func bytes(_ field: Int, _ value: some Collection<UInt8>) {
        number(UInt64(field) << 3 | 2)
        number(UInt64(value.count))
        bytes += value
    }
}
