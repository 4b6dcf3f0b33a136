// Decompresses pages. DuckDB has every codec of the format and no function that offers them, so a page goes to it as a file of one value,
// whose bytes are the whole page.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

struct ParquetCodecs {
    private typealias Layout = ParquetLayout

    /// Where that file is written.
    let scratch: String
    let connection: Connection

    func unpacked(_ page: ByteCursor, codec: Int, size: Int) throws(LeibrixError) -> [UInt8] {
        guard size > 0 else { return [] }
        guard codec != Layout.Codec.plain else { return Array(page.rest) }
        guard codec != Layout.Codec.oldLZ4 else { return try unpackedLZ4(page, size: size) }
        try SourceFiles.write(Self.file(page.rest, codec: codec, size: size), to: scratch)
        let rows: [[Value]]
        do throws(LeibrixError) {
            rows = try connection.rows("SELECT page FROM read_parquet(\(SQLText.files([scratch])), hive_partitioning = false)")
        } catch  where error.shows(.file(scratch)) {
            throw page.damaged
        }
        guard case .blob(let bytes)? = rows.first?.first, bytes.count == size else { throw page.damaged }
        return bytes
    }

    /// Some writers left one bare block under this codec's number, others Hadoop's frames.
    private func unpackedLZ4(_ page: ByteCursor, size: Int) throws(LeibrixError) -> [UInt8] {
        var bytes: [UInt8] = []
        for (block, size) in (try? Self.hadoopBlocks(page, size: size)) ?? [(page, size)] { bytes += try unpacked(block, codec: Layout.Codec.rawLZ4, size: size) }
        return bytes
    }

    /// A frame is its size unpacked, then blocks behind their sizes packed until it is full; all sizes have four bytes, the highest first.
    private static func hadoopBlocks(_ page: ByteCursor, size: Int) throws(LeibrixError) -> [(ByteCursor, Int)] {
        var (page, blocks, total): (ByteCursor, [(ByteCursor, Int)], Int) = (page, [], 0)
        while !page.rest.isEmpty {
            let end = try total + page.bigEndian(4)
            while total < end {
                let block = ByteCursor(try page.bytes(page.bigEndian(4)), name: page.name)
                let size = try unpackedSize(block)
                blocks.append((block, size))
                total += size
            }
        }
        guard total == size else { throw page.damaged }
        return blocks
    }

    /// An LZ4 block alternates literals and matches; a token has four bits for the length of each, and 15 goes on in the bytes behind.
    private static func unpackedSize(_ block: ByteCursor) throws(LeibrixError) -> Int {
        var (block, size) = (block, 0)
        func length(_ first: Int) throws(LeibrixError) -> Int {
            var (length, more) = (first, first == 15 ? 255 : 0)
            while more == 255 {
                more = try block.littleEndian(1)
                length += more
            }
            return length
        }
        while true {
            let token = try block.littleEndian(1)
            let literals = try length(token >> 4)
            size += try block.bytes(literals).count
            if block.rest.isEmpty { return size }
            try block.bytes(2)
            size += try length(token & 15) + 4
        }
    }

    private static func file(_ packed: ArraySlice<UInt8>, codec: Int, size: Int) -> [UInt8] {
        typealias Column = Layout.Column
        typealias Element = Layout.Element
        let (name, type, start) = (Thrift.bytes(Array("page".utf8)), Thrift.int32(Layout.Physical.fixed), Thrift.int64(Layout.magic.count))
        let (plain, runs) = (Thrift.int32(Layout.Encoding.plain), Thrift.int32(Layout.Encoding.runs))
        let data = Thrift.structure([
            Layout.Data.values: .int32(1), Layout.Data.encoding: plain, Layout.Data.definitionEncoding: runs, Layout.Data.repetitionEncoding: runs,
        ])
        let header = Thrift.structure([
            Layout.Page.type: .int32(0), Layout.Page.bytes: .int32(size), Layout.Page.packedBytes: .int32(packed.count), Layout.Page.data: data,
        ])
        let page = header.encoded + packed
        let column = Thrift.structure([
            Column.type: type, Column.encodings: .list(kind: 5, [plain]), Column.path: .list(kind: 8, [name]), Column.codec: .int32(codec), Column.values: .int64(1),
            Column.bytes: .int64(size), Column.packedBytes: .int64(page.count), Column.dataOffset: start,
        ])
        let chunk = Thrift.structure([Layout.Chunk.offset: start, Layout.Chunk.column: column])
        let group = Thrift.structure([Layout.Group.chunks: .structures([chunk]), Layout.Group.bytes: .int64(size), Layout.Group.rows: .int64(1)])
        let schema = Thrift.structures([
            .structure([Element.name: name, Element.children: .int32(1)]),
            .structure([Element.type: type, Element.length: .int32(size), Element.repetition: .int32(Layout.Repetition.required), Element.name: name]),
        ])
        let footer = Thrift.structure([
            Layout.Footer.version: .int32(1), Layout.Footer.schema: schema, Layout.Footer.rows: .int64(1), Layout.Footer.rowGroups: .structures([group]),
        ])
        return Layout.magic + page + Layout.tail(footer)
    }
}
