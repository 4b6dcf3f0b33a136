// The head of an Avro object container file: 'Obj' 1, then blocks of a map of text to bytes, ended by an empty one.
package import Base

package struct AvroHeader {
    private static let bytesMax = 1 << 20

    package let fileBytes: Int64
    private var values: [String: ArraySlice<UInt8>] = [:]

    /// Has no values for a file that is not Avro, and lacks those beyond its first megabyte.
    package init(of location: String, _ files: any LakeFiles) throws(LeibrixError) {
        let head = try files.head(of: location, bytesMax: Self.bytesMax)
        self.init(head.bytes, fileBytes: head.size, name: location)
    }

    /// From a file's first bytes.
    package init(_ bytes: [UInt8], fileBytes: Int64, name: String) {
        self.fileBytes = fileBytes
        guard bytes.starts(with: [0x4F, 0x62, 0x6A, 0x01]) else { return }
        try? read(ByteCursor(bytes.dropFirst(4), name: name))
    }

    private mutating func read(_ start: ByteCursor) throws(LeibrixError) {
        var cursor = start
        while case let count = try cursor.zigzag(), count != 0 {
            // A negative count has the block's size behind it.
            if count < 0 { _ = try cursor.zigzag() }
            for _ in 0..<min(count.magnitude, 1_000) {
                let name = String(decoding: try cursor.bytes(cursor.zigzag()), as: UTF8.self)
                values[name] = try cursor.bytes(cursor.zigzag())
            }
        }
    }

    package var schemaBytes: ArraySlice<UInt8>? { values["avro.schema"] }

    /// A value that is JSON, such as "avro.schema".
    package subscript(_ name: String) -> JSON? { values[name].flatMap { try? JSON.parse(utf8: Array($0)) } }
}
