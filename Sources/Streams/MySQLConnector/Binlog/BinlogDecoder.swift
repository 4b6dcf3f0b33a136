// Binlog events, format 4. Little-endian; "packed" is the protocol's length-encoded integer.
//
//   header     time u32 · type u8 · server u32 · size u32 · end offset u32 · flags u16 | body | [CRC32]
//   table map  id u48 · flags u16 · schema · table · count packed · type u8… · size packed · metadata
//   rows       id u48 · flags u16 · [size u16 · extra] · count packed · present bits (twice for updates) ·
//              (null bits · values)…
//
// Rows carry no column names. Any statement that mentions a followed table therefore invalidates it, so rows are never
// read with another layout than the one that wrote them.
internal import Base
internal import CMariaDB
internal import Columnar
internal import Mirrors

struct BinlogDecoder {
    private enum Kind: UInt8 {
        case query = 2
        case rotate = 4
        case format = 15
        case xid = 16
        case loadQuery = 18
        case tableMap = 19
        case insertV1 = 23
        case updateV1 = 24
        case deleteV1 = 25
        case incident = 26
        case heartbeat = 27
        case insert = 30
        case update = 31
        case delete = 32
        case xaPrepare = 38
        case partialUpdate = 39
        case compressedTransaction = 40
        case mariaCompressedQuery = 165
        case mariaCompressedInsert = 166
        case mariaCompressedUpdate = 167
        case mariaCompressedDelete = 168
    }

    private static let transactionBytesMax: UInt64 = 256 << 20

    private let tables: [FollowedTable]
    private let types: [[MySQLType]]
    private var position: BinlogPosition
    private var checksumBytes = 0
    /// The followed tables that the open transaction has changed, by the log's id.
    private var mapped: [UInt64: (table: Int, columns: [BinlogColumn])] = [:]

    init(_ tables: [FollowedTable], at position: BinlogPosition) throws(LeibrixError) {
        (self.tables, self.position) = (tables, position)
        types = try tables.map { (followed) throws(LeibrixError) in
            try followed.table.columns.map { (column) throws(LeibrixError) in try MySQLType(column.declared) }
        }
    }

    /// The tables whose snapshots end before the current event does.
    private var wanted: [Int] { tables.indices.filter { tables[$0].after < position.packed } }

    mutating func events(in event: [UInt8]) throws(LeibrixError) -> [ChangeEvent] {
        guard event.count >= 19 else { throw LogReader.malformed }
        if event[4] == Kind.format.rawValue { checksumBytes = event[event.count - 5] == 1 ? 4 : 0 }
        return try decode(event.dropLast(checksumBytes), isNested: false)
    }

    private mutating func decode(_ event: ArraySlice<UInt8>, isNested: Bool) throws(LeibrixError) -> [ChangeEvent] {
        var reader = LogReader(event)
        let (micros, kind) = (Int64(try reader.littleEndian(4)) * 1_000_000, Kind(rawValue: try reader.byte()))
        try reader.take(8)
        let end = try reader.littleEndian(4)
        try reader.take(2)
        // MariaDB may leave the offset out of the events inside a transaction.
        if !isNested { position.advance(to: end == 0 && kind == .tableMap ? position.offset + 1 : end) }
        switch kind {
        case nil, .format: return []
        case .rotate:
            let offset = try reader.littleEndian(8)
            position = BinlogPosition(file: try reader.text(reader.rest.count), offset: offset)
            return []
        case .heartbeat: return mapped.isEmpty ? [commit(nil)] : []
        case .xid: return [commit(micros)]
        case .query, .loadQuery: return try statement(&reader, micros)
        case .incident, .mariaCompressedQuery: return wanted.map { .invalidated(table: $0) }
        case .xaPrepare:
            return mapped.values.map { .unreadable(table: $0.table, reason: "XA transactions cannot be mirrored") }
        case .compressedTransaction: return isNested ? [] : try decompress(&reader)
        case .tableMap: return try map(&reader)
        case let kind?:
            guard let (table, columns) = mapped[try reader.littleEndian(6)] else { return [] }
            do throws(LeibrixError) { return try rows(kind, of: table, columns, &reader) } catch {
                return [.unreadable(table: table, reason: error.message)]
            }
        }
    }

    private mutating func commit(_ micros: Int64?) -> ChangeEvent {
        mapped = [:]
        return .commit(position: position.packed, micros: micros)
    }

    private mutating func statement(_ reader: inout LogReader, _ micros: Int64) throws(LeibrixError) -> [ChangeEvent] {
        try reader.take(8)
        let schemaLength = try reader.littleEndian(1)
        try reader.take(2)
        try reader.take(try reader.littleEndian(2) + schemaLength + 1)
        let text = try reader.text(reader.rest.count).lowercased()
        if text == "commit" { return [commit(micros)] }
        if text.hasPrefix("rollback") { return mapped.values.map { .invalidated(table: $0.table) } }
        let words = Self.words(text)
        if ["begin", "savepoint", "analyze", "optimize", "grant", "revoke", "flush"].contains(words.first ?? "") {
            return []
        }
        return wanted.filter { Self.words(tables[$0].table.name.lowercased()).allSatisfy(words.contains) }.map {
            .invalidated(table: $0)
        }
    }

    private static func words(_ text: String) -> [Substring] {
        text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }
    }

    private mutating func map(_ reader: inout LogReader) throws(LeibrixError) -> [ChangeEvent] {
        let id = try reader.littleEndian(6)
        try reader.take(3)
        let schema = try reader.terminatedText()
        try reader.take(1)
        let path = [schema, try reader.terminatedText()]
        guard let table = wanted.first(where: { tables[$0].table.path == path }) else { return [] }
        let codes = try reader.take(try reader.packed())
        guard codes.count == types[table].count else {
            return [
                .unreadable(
                    table: table,
                    reason:
                        "the binlog has \(codes.count) columns for \(tables[table].table.text), not \(types[table].count)"
                )
            ]
        }
        var metadata = LogReader(try reader.take(try reader.packed()))
        mapped[id] = (
            table,
            try zip(codes, types[table]).map { (code, type) throws(LeibrixError) in
                try BinlogColumn(code, type, &metadata)
            }
        )
        return []
    }

    private func rows(_ kind: Kind, of table: Int, _ columns: [BinlogColumn], _ reader: inout LogReader)
        throws(LeibrixError) -> [ChangeEvent]
    {
        guard kind.rawValue <= Kind.delete.rawValue else {
            throw LeibrixError(.notSupported, "binlog_row_value_options and log_bin_compress must be off")
        }
        try reader.take(2)
        if kind.rawValue >= Kind.insert.rawValue { try reader.take(Int(try reader.littleEndian(2)) - 2) }
        _ = try reader.packed()
        let (hasOld, hasNew) = (kind != .insert && kind != .insertV1, kind != .delete && kind != .deleteV1)
        for _ in 0..<(hasOld && hasNew ? 2 : 1) where try reader.bits(columns.count).contains(false) {
            throw LeibrixError(.notSupported, "a row was logged without binlog_row_image = FULL")
        }
        func image() throws(LeibrixError) -> [Value?] {
            try zip(columns, try reader.bits(columns.count)).map { (column, isNull) throws(LeibrixError) in
                isNull ? Value.null : try column.value(&reader)
            }
        }
        var events: [ChangeEvent] = []
        while !reader.rest.isEmpty {
            events.append(.row(table: table, old: hasOld ? try image() : nil, new: hasNew ? try image() : nil))
        }
        return events
    }

    /// (field packed · length packed · value packed)… 0 | zstd. Field 3 is the uncompressed size.
    private mutating func decompress(_ reader: inout LogReader) throws(LeibrixError) -> [ChangeEvent] {
        if wanted.isEmpty { return [] }
        var size: UInt64 = 0
        while case let field = try reader.packed(), field != 0 {
            var value = LogReader(try reader.take(try reader.packed()))
            if field == 3 { size = try value.packed() }
        }
        guard size <= Self.transactionBytesMax else { return wanted.map { .invalidated(table: $0) } }
        var bytes = [UInt8](repeating: 0, count: Int(size))
        guard unsafe ZSTD_decompress(&bytes, Int(size), Array(reader.rest), reader.rest.count) == size else {
            throw LogReader.malformed
        }
        var (nested, events) = (LogReader(bytes[...]), [ChangeEvent]())
        while !nested.rest.isEmpty {
            var length = LogReader(nested.rest.dropFirst(9))
            events += try decode(try nested.take(try length.littleEndian(4)), isNested: true)
        }
        return events
    }
}

extension LogReader {
    fileprivate mutating func packed() throws(LeibrixError) -> UInt64 {
        let first = try byte()
        return first < 252 ? UInt64(first) : try littleEndian(first == 252 ? 2 : first == 253 ? 3 : 8)
    }

    fileprivate mutating func bits(_ count: Int) throws(LeibrixError) -> [Bool] {
        let bytes = try take((count + 7) / 8)
        return (0..<count).map { bytes[bytes.startIndex + $0 / 8] >> ($0 % 8) & 1 == 1 }
    }
}
