// The head of an Avro object container file: 'Obj' 1, then blocks of a map of text to bytes, ended by an empty one. The schema, as
// JSON, is in the map.
internal import Base

struct AvroHeader {
    private let bytes: [UInt8]
    private var index = 4

    /// The schema; nil for bytes that are no such file, or end before the schema does.
    static func schema(_ bytes: [UInt8]) -> JSON? {
        guard bytes.starts(with: [0x4F, 0x62, 0x6A, 0x01]) else { return nil }
        var header = AvroHeader(bytes: bytes)
        while let count = header.long(), count != 0 {
            // A negative count has the block's bytes behind it.
            if count < 0, header.long() == nil { return nil }
            for _ in 0..<min(count.magnitude, 1_000) {
                guard let name = header.text(), let value = header.text() else { return nil }
                if name.elementsEqual("avro.schema".utf8) { return try? JSON.parse(utf8: Array(value)) }
            }
        }
        return nil
    }

    private init(bytes: [UInt8]) { self.bytes = bytes }

    /// Zigzag, seven bits a byte.
    private mutating func long() -> Int64? {
        var value: UInt64 = 0
        for shift in stride(from: UInt64(0), to: 64, by: 7) {
            guard index < bytes.count else { return nil }
            let byte = bytes[index]
            index += 1
            value |= UInt64(byte & 0x7F) << shift
            if byte & 0x80 == 0 { return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1) }
        }
        return nil
    }

    private mutating func text() -> ArraySlice<UInt8>? {
        guard let count = long(), count >= 0, count <= Int64(bytes.count - index) else { return nil }
        defer { index += Int(count) }
        return bytes[index..<index + Int(count)]
    }
}
