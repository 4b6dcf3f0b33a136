// pgoutput, protocol version 1 (PostgreSQL manual, "Logical Replication Message Formats"). Big-endian.
//
//   k  end of log u64 · time u64 · reply u8                    keepalive
//   w  start u64 · end u64 · time u64 · one of:
//      B  commit LSN u64 · …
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
    private let numbers: [UInt64: Int]
    /// Tables whose last description in the log has the expected columns.
    private var matching: Set<Int> = []
    /// Where the open transaction commits.
    private var commitLSN: UInt64?

    init(_ tables: [FollowedTable]) {
        self.tables = tables
        numbers = Dictionary(zip(tables.map(\.table.oid), tables.indices)) { $1 }
    }

    mutating func events(in message: [UInt8]) throws(LeibrixError) -> [ChangeEvent] {
        var reader = LogReader(message[...])
        if try reader.byte() == UInt8(ascii: "k") {
            return commitLSN == nil ? [.commit(position: try reader.bigEndian(8), micros: nil)] : []
        }
        try reader.take(24)
        let kind = UnicodeScalar(try reader.byte())
        switch kind {
        case "B": commitLSN = try reader.bigEndian(8)
        case "C":
            commitLSN = nil
            try reader.take(9)
            return [
                .commit(
                    position: try reader.bigEndian(8),
                    micros: Int64(bitPattern: try reader.bigEndian(8)) &+ Self.epochMicros)
            ]
        case "R": try relation(&reader)
        case "I", "U", "D":
            guard let table = try wantedTable(&reader) else { break }
            guard matching.contains(table) else { return [.invalidated(table: table)] }
            do throws(LeibrixError) { return [try row(of: table, isUpdate: kind == "U", &reader)] } catch {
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

    private func wantedTable(_ reader: inout LogReader) throws(LeibrixError) -> Int? {
        numbers[try reader.bigEndian(4)].flatMap { commitLSN ?? 0 >= tables[$0].after ? $0 : nil }
    }

    private mutating func relation(_ reader: inout LogReader) throws(LeibrixError) {
        guard let table = numbers[try reader.bigEndian(4)] else { return }
        for _ in 0..<2 { _ = try reader.terminatedText() }
        try reader.take(1)
        var columns: [[String]] = []
        for _ in 0..<(try reader.bigEndian(2)) {
            try reader.take(1)
            let (name, type, modifier) = (try reader.terminatedText(), try reader.bigEndian(4), try reader.bigEndian(4))
            columns.append([name, "\(type) \(Int32(truncatingIfNeeded: modifier))"])
        }
        if columns == tables[table].table.columns.map({ [$0.name, $0.declared] }) {
            matching.insert(table)
        } else {
            matching.remove(table)
        }
    }

    private func row(of table: Int, isUpdate: Bool, _ reader: inout LogReader) throws(LeibrixError) -> ChangeEvent {
        var (old, new): ([Value?]?, [Value?]?)
        while !reader.rest.isEmpty {
            let isNew = try reader.byte() == UInt8(ascii: "N")
            let values = try tuple(tables[table].table.columns, &reader)
            if isNew { new = values } else { old = values }
        }
        // An update that keeps the key sends no old tuple.
        return .row(table: table, old: isUpdate ? old ?? new : old, new: new)
    }

    private func tuple(_ columns: [SourceTable.Column], _ reader: inout LogReader) throws(LeibrixError) -> [Value?] {
        guard try reader.bigEndian(2) == columns.count else { throw LogReader.malformed }
        return try columns.map { (column) throws(LeibrixError) -> Value? in
            switch UnicodeScalar(try reader.byte()) {
            case "n": Value.null
            case "u": Value?.none
            case "t": try column.value(postgres: try reader.text(try reader.bigEndian(4)))
            default: throw LogReader.malformed
            }
        }
    }
}
