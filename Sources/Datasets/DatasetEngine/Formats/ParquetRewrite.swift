// A copy of a Parquet file without what the format allows and DuckDB does not read. Rows and statistics stay as they are.
//
//   the old LZ4 codec                          the pages uncompressed
//   BYTE_STREAM_SPLIT of others than floats    the pages uncompressed, and PLAIN
//   a map without values                       the list of its keys, as Arrow reads it
internal import Base
internal import DuckDBKit
internal import LakeFormats
internal import Platform

struct ParquetRewrite {
    private typealias Layout = ParquetLayout
    private typealias Column = ParquetLayout.Column
    private typealias Element = ParquetLayout.Element
    private typealias Page = ParquetLayout.Page

    /// A column with values of its own.
    private struct Leaf {
        /// Bytes of a value; nil for types that are never split, or are read so.
        var width: Int?
        /// Runs of levels before a page's values: one of definitions where it may be NULL, and one of repetitions too inside a list.
        var levelRuns: Int
    }

    /// Of the rows of `parquet_metadata`: the column's pages have to be written again.
    static let condition = "(compression = 'LZ4' OR contains(encodings, 'BYTE_STREAM_SPLIT') AND type NOT IN ('FLOAT', 'DOUBLE'))"

    private let source: ByteCursor
    private let codecs: ParquetCodecs

    /// The copy's path; it is there until the request is done. Folders that name partitions are in it too.
    static func copy(_ path: String, _ connection: Connection) throws(LeibrixError) -> String {
        let notes = try LoaderDatabase.notes(of: connection)
        let folder = ([notes] + path.split(separator: "/").dropLast().filter { $0.contains("=") }.map(String.init)).joined(separator: "/")
        let target = "\(folder)/\(MarkHash.of([path])).parquet"
        guard !Files.exists(target) else { return target }
        try Files.createDirectory(folder)
        let source = ByteCursor(try SourceFiles.bytes(path, connection)[...], name: path)
        try ParquetRewrite(source: source, codecs: ParquetCodecs(scratch: notes + "/page", connection: connection)).write(to: target)
        return target
    }

    private func range(from start: Int, count: Int) throws(LeibrixError) -> ByteCursor {
        var cursor = source
        try cursor.bytes(start)
        return ByteCursor(try cursor.bytes(count), name: source.name)
    }

    private func write(to path: String) throws(LeibrixError) {
        var tail = try range(from: source.rest.count - 8, count: 4)
        let length = try tail.littleEndian(4)
        tail = try range(from: source.rest.count - 8 - length, count: length)
        var footer = try Thrift.read(&tail)
        let schema = footer[Layout.Footer.schema]?.items ?? []
        let leaves = Self.leaves(schema)
        let file = try File(path, .create)
        var end = try file.append(Layout.magic, at: 0)
        var groups: [Thrift] = []
        for var group in footer[Layout.Footer.rowGroups]?.items ?? [] {
            var chunks: [Thrift] = []
            for (chunk, leaf) in zip(group[Layout.Group.chunks]?.items ?? [], leaves) {
                guard var column = chunk[Layout.Chunk.column] else { throw source.damaged }
                let pages = try pages(&column, leaf, movedTo: end)
                chunks.append(.structure([Layout.Chunk.offset: .int64(end), Layout.Chunk.column: column]))
                end = try file.append(pages, at: end)
            }
            group[Layout.Group.chunks] = .structures(chunks)
            for field in [Layout.Group.offset, Layout.Group.packedBytes] { group[field] = nil }
            groups.append(group)
        }
        footer[Layout.Footer.rowGroups] = .structures(groups)
        footer[Layout.Footer.schema] = .structures(Self.listingKeys(schema))
        _ = try file.append(Layout.tail(footer), at: end)
    }

    /// The schema is a tree, each node before its children.
    private static func leaves(_ schema: [Thrift]) -> [Leaf] {
        var leaves: [Leaf] = []
        var above: [(left: Int, levelRuns: Int)] = [(.max, 0)]
        for element in schema.dropFirst() {
            while above[above.count - 1].left == 0 { above.removeLast() }
            above[above.count - 1].left -= 1
            let repetition = element[Element.repetition]?.integer ?? Layout.Repetition.required
            let runs = max(above[above.count - 1].levelRuns, repetition == Layout.Repetition.repeated ? 2 : repetition == Layout.Repetition.required ? 0 : 1)
            if let children = element[Element.children]?.integer, children > 0 {
                above.append((children, runs))
            } else {
                let widths = [Layout.Physical.int32: 4, Layout.Physical.int64: 8, Layout.Physical.fixed: element[Element.length]?.integer ?? 0]
                leaves.append(Leaf(width: element[Element.type]?.integer.flatMap { widths[$0] }, levelRuns: runs))
            }
        }
        return leaves
    }

    private static func listingKeys(_ schema: [Thrift]) -> [Thrift] {
        var schema = schema
        for (map, entry) in zip(schema.indices, schema.indices.dropFirst()) {
            guard [Layout.Annotation.map, Layout.Annotation.keyValue].contains(schema[map][Element.annotation]?.integer),
                schema[entry][Element.repetition]?.integer == Layout.Repetition.repeated, schema[entry][Element.children]?.integer == 1
            else { continue }
            schema[map][Element.annotation] = .int32(Layout.Annotation.list)
            schema[entry][Element.annotation] = nil
            schema[entry][Element.name] = .bytes(Array("list".utf8))
            for node in [map, entry] { schema[node][Element.logicalType] = nil }
        }
        return schema
    }

    /// The pages of one column of a row group; `column` then describes them at their new place.
    private func pages(_ column: inout Thrift, _ leaf: Leaf, movedTo place: Int) throws(LeibrixError) -> [UInt8] {
        guard let codec = column[Column.codec]?.integer, let size = column[Column.packedBytes]?.integer else { throw source.damaged }
        // Writers leave 0 for a page that is not there.
        let start = [Column.dataOffset, Column.dictionaryOffset].compactMap { column[$0]?.integer }.filter { $0 > 0 }.min()
        let isSplit = leaf.width != nil && column[Column.encodings]?.items.contains(.int32(Layout.Encoding.split)) == true
        let isRewritten = isSplit || codec == Layout.Codec.oldLZ4
        var cursor = try range(from: start ?? 0, count: size)
        var (bytes, dictionaryBytes): ([UInt8], Int) = ([], 0)
        while !cursor.rest.isEmpty {
            var header = try Thrift.read(&cursor)
            let packed = try cursor.bytes(header[Page.packedBytes]?.integer ?? -1)
            let body = isRewritten ? try plain(&header, ByteCursor(packed, name: source.name), codec: codec, leaf) : Array(packed)
            bytes += header.encoded + body
            if header[Page.dictionary] != nil { dictionaryBytes = bytes.count }
        }
        if isRewritten { column[Column.codec] = .int32(Layout.Codec.plain) }
        column[Column.packedBytes] = .int64(bytes.count)
        column[Column.dictionaryOffset] = dictionaryBytes > 0 ? .int64(place) : nil
        column[Column.dataOffset] = .int64(place + dictionaryBytes)
        for field in Column.aids { column[field] = nil }
        return bytes
    }

    /// Pages of the first version have their levels compressed with their values, each run behind its length; those of the second before them.
    private func plain(_ header: inout Thrift, _ page: ByteCursor, codec: Int, _ leaf: Leaf) throws(LeibrixError) -> [UInt8] {
        var page = page
        let second = header[Page.data2]
        var body: [UInt8] = []
        for field in [Layout.Data2.repetitionBytes, Layout.Data2.definitionBytes] { body += try page.bytes(second?[field]?.integer ?? 0) }
        let levelBytes = body.count
        guard let size = header[Page.bytes]?.integer, size >= levelBytes, size <= Int32.max else { throw page.damaged }
        body += try codecs.unpacked(page, codec: second?[Layout.Data2.isPacked] == .no ? Layout.Codec.plain : codec, size: size - levelBytes)
        header[Page.packedBytes] = .int32(body.count)
        header[Page.checksum] = nil
        let (data, encoding) = second == nil ? (Page.data, Layout.Data.encoding) : (Page.data2, Layout.Data2.encoding)
        guard let width = leaf.width, header[data]?[encoding]?.integer == Layout.Encoding.split else { return body }
        header[data]?[encoding] = .int32(Layout.Encoding.plain)
        var values = ByteCursor(body[levelBytes...], name: page.name)
        if second == nil { for _ in 0..<leaf.levelRuns { try values.bytes(values.littleEndian(4)) } }
        guard width > 0, values.rest.count % width == 0 else { throw page.damaged }
        // The first bytes of all values, then the second ones, and so on.
        let (start, count) = (body.count - values.rest.count, values.rest.count / width)
        for (index, byte) in values.rest.enumerated() { body[start + index % count * width + index / count] = byte }
        return body
    }
}
