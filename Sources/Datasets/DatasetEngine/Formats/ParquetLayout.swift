// A Parquet file is "PAR1", the pages of each column of each row group, the footer, its length in four bytes, and "PAR1". These are the numbers
// of the fields and constants of its Thrift structures, as far as they are used here.

enum ParquetLayout {
    enum Footer { static let (version, schema, rows, rowGroups) = (1, 2, 3, 4) }
    enum Element { static let (type, length, repetition, name, children, annotation, logicalType) = (1, 2, 3, 4, 5, 6, 10) }
    enum Group { static let (chunks, bytes, rows, offset, packedBytes) = (1, 2, 3, 5, 6) }
    enum Chunk { static let (offset, column) = (2, 3) }
    enum Column {
        static let (type, encodings, path, codec, values, bytes, packedBytes, dataOffset, dictionaryOffset) = (1, 2, 3, 4, 5, 6, 7, 9, 11)
        /// An index page, counts of pages by encoding, a Bloom filter.
        static let aids = [10, 13, 14, 15]
    }
    enum Page { static let (type, bytes, packedBytes, checksum, data, dictionary, data2) = (1, 2, 3, 4, 5, 7, 8) }
    enum Data { static let (values, encoding, definitionEncoding, repetitionEncoding) = (1, 2, 3, 4) }
    enum Data2 { static let (encoding, definitionBytes, repetitionBytes, isPacked) = (4, 5, 6, 7) }

    enum Physical { static let (int32, int64, fixed) = (1, 2, 7) }
    enum Repetition { static let (required, repeated) = (0, 2) }
    enum Annotation { static let (map, keyValue, list) = (1, 2, 3) }
    enum Codec { static let (plain, oldLZ4, rawLZ4) = (0, 5, 7) }
    enum Encoding { static let (plain, runs, split) = (0, 3, 9) }

    static let magic = Array("PAR1".utf8)

    static func tail(_ footer: Thrift) -> [UInt8] {
        let bytes = footer.encoded
        let length: [UInt8] = (0..<4).map { UInt8(truncatingIfNeeded: bytes.count >> ($0 * 8)) }
        return bytes + length + magic
    }
}
