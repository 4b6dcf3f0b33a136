// pgoutput, protocol version 1 (PostgreSQL manual, "Logical Replication Message Formats"). Big-endian.
//
//   k  end of log u64 · time u64 · reply u8                    keepalive
//   w  start u64 · end u64 · time u64 · one of:
//      B  commit LSN u64 · time u64 · transaction id u32
//      C  flags u8 · commit LSN u64 · end LSN u64 · time u64
//      R  OID u32 · schema · name · identity u8 · count u16 · (flags u8 · name · type u32 · modifier i32)…
//      I, U, D  OID u32 · [K or O · tuple] · [N · tuple]       tuple: count u16 · (n | u | t · length u32 · text)…
//      T  count u32 · options u8 · OID u32…
internal import Base
internal import Columnar
internal import Mirrors

struct PgOutputDecoder {
    /// From 1970 to 2000.
    private static let epochMicros: Int64 = 946_684_800_000_000

    let tables: [FollowedTable]
    private let end: UInt64
    private let encoding: SourceEncoding
    private let numbers: [UInt64: Int]
    /// For each column in a table's last description in the log, its place today. None if the description is unknown.
    private var places: [Int: [Int?]] = [:]
    /// The open transaction, and the last one that has ended.
    private var transaction: LogAnchor?
    private(set) var anchor: LogAnchor?
    /// Of the last transaction that has begun.
    private(set) var transactionID: UInt64 = 0
    private var commitLSN: UInt64? { transaction?.position }
    private(set) var hasEnded = false

    init(_ tables: [FollowedTable], until end: UInt64?, _ encoding: SourceEncoding) {
        (self.tables, self.end, self.encoding) = (tables, end ?? .max, encoding)
        numbers = Dictionary(zip(tables.map(\.table.oid), tables.indices)) { $1 }
    }

    /// How far a message between two transactions shows the log to have been sent, and the transaction that it begins.
    static func progress(in message: [UInt8]) throws(LeibrixError) -> (position: UInt64, begun: LogAnchor?)? {
        var reader = LogReader(message[...])
        if try reader.byte() == UInt8(ascii: "k") { return (try reader.bigEndian(8), nil) }
        try reader.take(24)
        guard try reader.byte() == UInt8(ascii: "B") else { return nil }
        let begun = try begin(&reader)
        return (begun.position, begun)
    }

    static func isRelation(_ message: [UInt8]) -> Bool {
        message.first == UInt8(ascii: "w") && message.dropFirst(25).first == UInt8(ascii: "R")
    }

    private static func begin(_ reader: inout LogReader) throws(LeibrixError) -> LogAnchor {
        let position = try reader.bigEndian(8)
        return LogAnchor(position: position, hashing: try reader.take(12))
    }

    mutating func events(in message: [UInt8]) throws(LeibrixError) -> [ChangeEvent] {
        var reader = LogReader(message[...])
        if try reader.byte() == UInt8(ascii: "k") {
            return commitLSN == nil ? [progress(to: try reader.bigEndian(8), micros: nil)] : []
        }
        try reader.take(24)
        let kind = UnicodeScalar(try reader.byte())
        switch kind {
        case "B":
            var fields: LogReader = reader
            try fields.take(16)
            transactionID = try fields.bigEndian(4)
            transaction = try Self.begin(&reader)
            if commitLSN ?? 0 >= end { return [progress(to: end, micros: nil)] }
        case "C":
            anchor = transaction.take()
            try reader.take(9)
            let position = try reader.bigEndian(8)
            return [progress(to: position, micros: Int64(bitPattern: try reader.bigEndian(8)) &+ Self.epochMicros)]
        case "R":
            guard let table = numbers[try reader.bigEndian(4)] else { break }
            try relation(of: table, &reader)
            return [.redescribed(table: table)]
        case "I", "U", "D":
            guard let table = try wantedTable(&reader) else { break }
            guard places[table] != nil else { return [.altered(table: table, nil)] }
            do throws(LeibrixError) { return [try row(of: table, isUpdate: kind == "U", &reader)] } catch {
                guard [.incompatibleSchema, .sourceCorrupt].contains(error.code) else { throw error }
                return [.unreadable(table: table, reason: error.message)]
            }
        case "T":
            try reader.take(5)
            var events: [ChangeEvent] = []
            while !reader.rest.isEmpty {
                if let table = try wantedTable(&reader) { events.append(.truncate(table: table)) }
            }
            return events
        default: break
        }
        return []
    }

    private mutating func progress(to position: UInt64, micros: Int64?) -> ChangeEvent {
        hasEnded = position >= end
        return .commit(position: min(position, end), micros: micros)
    }

    private func wantedTable(_ reader: inout LogReader) throws(LeibrixError) -> Int? {
        numbers[try reader.bigEndian(4)].flatMap { commitLSN ?? 0 >= tables[$0].after ? $0 : nil }
    }

    private mutating func relation(of table: Int, _ reader: inout LogReader) throws(LeibrixError) {
        for _ in 0..<2 { _ = try reader.terminatedText() }
        try reader.take(1)
        let described = tables[table].table
        var found: [Int?] = []
        places[table] = nil
        for _ in 0..<(try reader.bigEndian(2)) {
            try reader.take(1)
            let name = try encoding.text(try reader.take(reader.rest.prefix { $0 != 0 }.count + 1).dropLast())
            let (type, modifier) = (try reader.bigEndian(4), try reader.bigEndian(4))
            let declared = "\(type) \(Int32(truncatingIfNeeded: modifier))"
            let known = (described.columns + described.formerColumns).first {
                $0.name == name && $0.declared == declared
            }
            guard let known else { return }
            found.append(described.columns.firstIndex { $0.number == known.number })
        }
        let isComplete = described.columns.indices.allSatisfy { place in
            found.contains(place) || described.columns[place].isAdded || described.columns[place].generation != nil
        }
        if isComplete { places[table] = found }
    }

    private func row(of table: Int, isUpdate: Bool, _ reader: inout LogReader) throws(LeibrixError) -> ChangeEvent {
        var (old, new): ([Value?]?, [Value?]?)
        while !reader.rest.isEmpty {
            let isNew = try reader.byte() == UInt8(ascii: "N")
            let values = try tuple(tables[table].table.columns, places[table] ?? [], &reader)
            if isNew { new = values } else { old = values }
        }
        for (column, value) in zip(tables[table].table.columns, new ?? []) {
            guard let labels = column.labels, case .string(let label)? = value else { continue }
            // The log does not show that a label was added.
            if !labels.contains(label) { return .altered(table: table, nil) }
        }
        // An update that keeps the key sends no old tuple.
        return .row(table: table, old: isUpdate ? old ?? new : old, new: new)
    }

    private func tuple(_ columns: [SourceTable.Column], _ places: [Int?], _ reader: inout LogReader)
        throws(LeibrixError)
        -> [Value?]
    {
        guard try reader.bigEndian(2) == places.count else { throw LogReader.malformed }
        var values = [Value?](repeating: Value.null, count: columns.count)
        for place in places {
            let place = place.flatMap { columns[$0].isMirrored ? $0 : nil }
            switch UnicodeScalar(try reader.byte()) {
            case "n": break
            case "u": if let place { values[place] = Value?.none }
            case "t":
                let bytes = try reader.take(try reader.bigEndian(4))
                guard let place else { break }
                guard let text = try encoding.text(bytes) else {
                    throw LeibrixError(
                        .incompatibleSchema,
                        "column \"\(columns[place].name)\" has text in \(encoding.name) without a UTF-8 form")
                }
                values[place] = try columns[place].value(postgres: text)
            default: throw LogReader.malformed
            }
        }
        return values
    }
}
