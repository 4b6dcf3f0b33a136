// Binlog events, format 4. Little-endian; "packed" is the protocol's length-encoded integer.
//
//   header     time u32 · type u8 · server u32 · size u32 · end offset u32 · flags u16 | body | [CRC32]
//   table map  id u48 · flags u16 · schema · table · count packed · type u8… · size packed · metadata
//   rows       id u48 · flags u16 · [size u16 · extra] · count packed · present bits (twice for updates) ·
//              (null bits · values)…
//
// Rows carry no column names. A statement that changes a followed table's columns is therefore an event, after which the
// table is redescribed, so rows are never read with another layout than the one that wrote them.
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
        case gtid = 33
        case anonymousGTID = 34
        case xaPrepare = 38
        case partialUpdate = 39
        case compressedTransaction = 40
        case taggedGTID = 42
        case mariaGTID = 162
        case mariaCompressedQuery = 165
        case mariaCompressedInsert = 166
        case mariaCompressedUpdate = 167
        case mariaCompressedDelete = 168
    }

    private static let transactionBytesMax: UInt64 = 256 << 20

    /// LOG_EVENT_THREAD_SPECIFIC_F: a name in the statement may be that of a temporary table.
    private static let usesTemporaryTables: UInt64 = 4

    /// A rows event has no cascades to derive with NO_FOREIGN_KEY_CHECKS_F, or with USE_SQL_FOREIGN_KEY_F, by which
    /// MySQL 9.6 says that it has logged them.
    private static let withoutCascades: UInt64 = 0x02 | 0x10
    /// Also STMT_END_F, RELAXED_UNIQUE_CHECKS_F, COMPLETE_ROWS_F and MariaDB's NO_CHECK_CONSTRAINT_CHECKS_F.
    private static let knownRowFlags: UInt64 = withoutCascades | 0x01 | 0x04 | 0x08 | 0x80
    /// TM_BIT_LEN_EXACT_F, TM_REFERRED_FK_DB_F, TM_GENERATED_INVISIBLE_PK_F and MariaDB's TM_BIT_HAS_TRIGGERS_F.
    private static let knownTableFlags: UInt64 = 0x01 | 0x02 | 0x04 | 0x4000

    /// What the log itself does not tell.
    struct Lookups {
        /// The tables that an XA transaction changes which was prepared before the stream began. nil if unknown.
        var prepared: (_ xid: String) throws(LeibrixError) -> Set<Int>?
        /// A label of an ENUM or SET. nil if unknown.
        var label: (_ table: SourceTable, _ column: Int, _ place: Int) throws(LeibrixError) -> String?
        /// Whether the table has at least so many hidden hash columns. nil for a server that has none.
        var hasHashColumns: (_ table: SourceTable, _ count: Int) throws(LeibrixError) -> Bool?
    }

    private var tables: [FollowedTable]
    private var types: [[MySQLType]]
    private let numbers: [[String]: Int]
    private let ignoresCase: Bool
    /// Without them, only statements are decoded.
    private let lookups: Lookups?
    private(set) var position: BinlogPosition
    private(set) var anchor: LogAnchor?
    /// Of the last transaction that has begun, and how many have.
    private(set) var transaction: GlobalTransaction?
    private(set) var transactionCount = 0
    private var checksumBytes = 0
    /// The followed tables that the open transaction has changed, by the log's id.
    private var mapped: [UInt64: (table: Int, columns: [BinlogColumn])] = [:]
    /// The same, with those whose rows are skipped.
    private var touched: Set<Int> = []
    /// The tables of XA transactions that have ended and are not decided yet.
    private(set) var prepared: [String: Set<Int>] = [:]

    init(_ tables: [FollowedTable], at position: BinlogPosition, ignoresCase: Bool, _ lookups: Lookups?) {
        (self.tables, self.position, self.ignoresCase, self.lookups) = (tables, position, ignoresCase, lookups)
        types = tables.map { $0.table.columns.map { MySQLType($0.declared) } }
        numbers = Dictionary(zip(tables.map(\.table.path), tables.indices)) { first, _ in first }
    }

    /// Between two transactions. With nil, the table has no more events.
    mutating func redescribe(_ table: Int, as description: SourceTable?) {
        guard let description else {
            tables[table].after = .max
            return
        }
        (tables[table].table, types[table]) = (description, description.columns.map { MySQLType($0.declared) })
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
        let server = try reader.littleEndian(4)
        let (size, end, flags) = (try reader.littleEndian(4), try reader.littleEndian(4), try reader.littleEndian(2))
        // The format event at a stream's start, and a rotation, say nothing of where the stream is.
        let mayWrap = kind != .format && kind != .rotate
        let next = mayWrap ? position.unwrapped(end) : end
        // A stream cannot start beyond 4 GB.
        if !isNested, end > size, next == end, [.format, .xid, .query, .compressedTransaction].contains(kind) {
            // The server rewrites parts of a format event; its time is that of the file's creation.
            let bytes = event.prefix(9) + (kind == .format ? [] : event.dropFirst(19).prefix(256))
            anchor = LogAnchor(position: position.at(end - size).packed, hashing: bytes)
        }
        // MariaDB may leave the offset out of the events inside a transaction.
        if !isNested { position.advance(to: end == 0 && kind == .tableMap ? position.offset + 1 : next) }
        switch kind {
        case nil, .format: return []
        case .rotate:
            let offset = try reader.littleEndian(8)
            position = BinlogPosition(file: try reader.text(reader.rest.count), offset: offset)
            return []
        case .gtid, .anonymousGTID, .taggedGTID, .mariaGTID:
            transaction = try Self.name(kind, server: server, &reader)
            transactionCount += 1
            return []
        case .heartbeat: return mapped.isEmpty ? [commit(nil)] : []
        case .xid: return [commit(micros)]
        case .query: return try statement(&reader, micros, flags: flags)
        case .loadQuery: return doubts
        case .incident, .mariaCompressedQuery: return wanted.map { .invalidated(table: $0) }
        case .xaPrepare:
            let refusals = mapped.values.map {
                ChangeEvent.unreadable(table: $0.table, reason: "XA transactions cannot be mirrored")
            }
            return refusals + [commit(nil)]
        case .compressedTransaction: return isNested ? [] : try decompress(&reader)
        case .tableMap: return try map(&reader)
        case let kind?:
            guard let (table, columns) = mapped[try reader.littleEndian(6)] else { return [] }
            do throws(LeibrixError) { return try rows(kind, of: table, columns, &reader) } catch {
                switch error.code {
                case .changesLost: return [.invalidated(table: table)]
                case .sourceUnavailable, .cancelled, .shuttingDown, .statementTimeout: throw error
                default: return [.unreadable(table: table, reason: error.message)]
                }
            }
        }
    }

    /// MySQL: flags u8 · UUID · number u64. MariaDB: number u64 · domain u32.
    private static func name(_ kind: Kind?, server: UInt64, _ reader: inout LogReader) throws(LeibrixError)
        -> GlobalTransaction?
    {
        if kind == .mariaGTID {
            let (number, domain) = (try reader.littleEndian(8), try reader.littleEndian(4))
            return GlobalTransaction(origin: "\(domain)-\(server)", number: number)
        }
        guard kind == .gtid else { return nil }
        let origin = Value.hexadecimal(Array(try reader.take(17).dropFirst()))
        return GlobalTransaction(origin: origin, number: try reader.littleEndian(8))
    }

    private mutating func commit(_ micros: Int64?) -> ChangeEvent {
        (mapped, touched) = ([:], [])
        return .commit(position: position.packed, micros: micros)
    }

    private mutating func statement(_ reader: inout LogReader, _ micros: Int64, flags: UInt64) throws(LeibrixError)
        -> [ChangeEvent]
    {
        try reader.take(8)
        let schemaLength = try reader.littleEndian(1)
        try reader.take(2)
        try reader.take(try reader.littleEndian(2))
        let schema = try reader.text(schemaLength)
        try reader.take(1)
        let isCertain = flags & Self.usesTemporaryTables == 0
        var events: [ChangeEvent] = []
        switch LoggedStatement(reader.rest, schema: schema) {
        case .insideTransaction: return []
        case .changeRows: return doubts
        case .commit: return [commit(micros)]
        case .rollback(let endsTransaction):
            events = mapped.values.map { .invalidated(table: $0.table) }
            return endsTransaction ? events + [commit(nil)] : events
        case .endXA(let xid):
            prepared[xid] = touched
            return []
        case .decideXA(let xid, let isCommit):
            var changed = prepared.removeValue(forKey: xid)
            if changed == nil, isCommit, let lookups { changed = try lookups.prepared(xid) ?? Set(tables.indices) }
            if isCommit { events = wanted.filter { changed?.contains($0) == true }.map { .invalidated(table: $0) } }
        case .harmless: break
        case .truncate(let name):
            events = named([name]).map { isCertain ? .truncate(table: $0) : .invalidated(table: $0) }
        case .alter(let name, var alteration):
            alteration.position = position.packed
            events = named([name]).map { isCertain ? .altered(table: $0, alteration) : .invalidated(table: $0) }
        case .rebuild(let name):
            events = named([name]).map { .doubted(table: $0, reason: "its table was rebuilt, which may lose rows") }
        case .rename(let names): events = named(names).map { rename($0, by: names, isCertain: isCertain) }
        case .replace(let names): events = named(names).map { .invalidated(table: $0) }
        case .dropSchema(let name):
            events = wanted.filter { isSame(name, tables[$0].table.schema) }.map { .invalidated(table: $0) }
        }
        return touched.isEmpty ? events + [commit(nil)] : events
    }

    /// One statement may move a table several times, and another into its place.
    private func rename(_ table: Int, by names: [LoggedStatement.Name], isCertain: Bool) -> ChangeEvent {
        var path = tables[table].table.path
        for place in stride(from: 1, to: names.count, by: 2) where names[place - 1].elementsEqual(path, by: isSame) {
            path = names[place]
        }
        return isCertain && path != tables[table].table.path
            ? .renamed(table: table, to: path) : .invalidated(table: table)
    }

    private var doubts: [ChangeEvent] {
        wanted.map { .doubted(table: $0, reason: "a session has logged a statement instead of its rows") }
    }

    private func named(_ names: [LoggedStatement.Name]) -> [Int] {
        wanted.filter { table in names.contains { $0.elementsEqual(tables[table].table.path, by: isSame) } }
    }

    /// A statement is in its client's character set: a name that is not UTF-8 may be any that is not ASCII.
    private func isSame(_ written: String, _ name: String) -> Bool {
        if written.unicodeScalars.contains("\u{FFFD}") { return name.utf8.contains { $0 >= 128 } }
        return ignoresCase ? written.lowercased() == name.lowercased() : written == name
    }

    private mutating func map(_ reader: inout LogReader) throws(LeibrixError) -> [ChangeEvent] {
        let id = try reader.littleEndian(6)
        let flags: UInt64 = try reader.littleEndian(2)
        try reader.take(1)
        let schema = try reader.terminatedText()
        try reader.take(1)
        let path = [schema, try reader.terminatedText()]
        guard let table = numbers[path] else { return [] }
        touched.insert(table)
        guard let lookups, tables[table].after < position.packed else { return [] }
        if let reason = Self.unknown(flags & ~Self.knownTableFlags) {
            return [.unreadable(table: table, reason: reason)]
        }
        let codes = try reader.take(try reader.packed())
        let period = tables[table].table.identity == SourceTable.hiddenPeriodIdentity ? 2 : 0
        let hidden = codes.dropFirst(types[table].count)
        let hashes = hidden.dropFirst(period)
        let fits =
            codes.count >= types[table].count + period && hashes.allSatisfy { $0 == BinlogColumn.hashCode }
            && hidden.prefix(period).allSatisfy { $0 == BinlogColumn.periodCode }
        guard fits,
            let hasHashes = hashes.isEmpty ? true : try lookups.hasHashColumns(tables[table].table, hashes.count)
        else {
            let reason =
                "the binlog has \(codes.count) columns for \(tables[table].table.text), not \(types[table].count)"
            return [.unreadable(table: table, reason: reason)]
        }
        // The keys were dropped since, or a column was added behind the log's back.
        guard hasHashes else { return [.invalidated(table: table)] }
        let all =
            types[table] + hidden.map { MySQLType($0 == BinlogColumn.hashCode ? "binary bigint" : "binary timestamp") }
        var metadata = LogReader(try reader.take(try reader.packed()))
        mapped[id] = (
            table,
            try zip(codes, all).map { (code, type) throws(LeibrixError) in
                try BinlogColumn(code, type, &metadata)
            }
        )
        return []
    }

    /// Why a mirror stops at these flags, which may change what its rows mean; nil for none.
    private static func unknown(_ flags: UInt64) -> String? {
        flags == 0 ? nil : "the binlog has the unknown flag 0x\(String(flags, radix: 16)), which needs a newer Leibrix"
    }

    private func rows(_ kind: Kind, of table: Int, _ columns: [BinlogColumn], _ reader: inout LogReader)
        throws(LeibrixError) -> [ChangeEvent]
    {
        guard kind.rawValue <= Kind.delete.rawValue else {
            throw LeibrixError(.notSupported, "binlog_row_value_options and log_bin_compress must be off")
        }
        let flags: UInt64 = try reader.littleEndian(2)
        if let reason = Self.unknown(flags & ~Self.knownRowFlags) { throw LeibrixError(.notSupported, reason) }
        let cascades: Bool = flags & Self.withoutCascades == 0
        if kind.rawValue >= Kind.insert.rawValue { try reader.take(Int(try reader.littleEndian(2)) - 2) }
        _ = try reader.packed()
        let (hasOld, hasNew) = (kind != .insert && kind != .insertV1, kind != .delete && kind != .deleteV1)
        for _ in 0..<(hasOld && hasNew ? 2 : 1) where try reader.bits(columns.count).contains(false) {
            throw LeibrixError(.notSupported, "a row was logged without binlog_row_image = FULL")
        }
        let (described, rowEnd) = (tables[table].table.columns, tables[table].table.rowEndPlace)
        // nil for a row of a system-versioned table's history.
        func image() throws(LeibrixError) -> [Value?]? {
            var values = [Value?](repeating: Value.null, count: columns.count)
            for (column, isNull) in try reader.bits(columns.count).enumerated() where !isNull {
                guard column == rowEnd || column < described.count && described[column].isMirrored else {
                    try columns[column].skip(&reader)
                    continue
                }
                values[column] = try columns[column].value(&reader) { (place) throws(LeibrixError) -> String in
                    if let label = try lookups?.label(tables[table].table, column, place) { return label }
                    throw LeibrixError(.changesLost, "no row has this label any more")
                }
            }
            if let rowEnd, !Self.isEndOfTime(values[rowEnd]) { return nil }
            values.removeLast(columns.count - described.count)
            return values
        }
        var events: [ChangeEvent] = []
        while !reader.rest.isEmpty {
            let (old, new) = (hasOld ? try image() : nil, hasNew ? try image() : nil)
            if old != nil || new != nil { events.append(.row(table: table, old: old, new: new, cascades: cascades)) }
        }
        return events
    }

    /// The last TIMESTAMP, in 2038 or, from MariaDB 11.5 on, in 2106.
    private static func isEndOfTime(_ value: Value?) -> Bool {
        guard case .timestampTZ(let micros)? = value else { return false }
        return [Int64(Int32.max), Int64(UInt32.max)].contains { $0 * 1_000_000 + 999_999 == micros }
    }

    /// (field packed · length packed · value packed)… 0 | zstd. Field 3 is the uncompressed size.
    private mutating func decompress(_ reader: inout LogReader) throws(LeibrixError) -> [ChangeEvent] {
        if tables.isEmpty { return [] }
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

extension SourceTable {
    /// Among the binlog's columns.
    fileprivate var rowEndPlace: Int? {
        identity == Self.hiddenPeriodIdentity
            ? columns.count + 1 : columns.firstIndex { $0.declared.hasSuffix(MySQLType.rowEndSuffix) }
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
