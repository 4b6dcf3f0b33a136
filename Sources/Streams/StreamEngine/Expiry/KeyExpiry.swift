// Deadlines for the records of a key table. A row only overwrites its record's deadline. Each record has one timer,
// which is set again if it fires before the deadline. The clock is the log's, so a replay expires the same keys.
internal import Base
internal import Platform

struct StateTTL: Sendable, Hashable {
    var micros: Int64
    var clock: Clock
    /// Whether an expired key's output rows are retracted.
    var retracts: Bool

    static func == (a: Self, b: Self) -> Bool { a.micros == b.micros && a.retracts == b.retracts }
    func hash(into hasher: inout Hasher) { hasher.combine(micros) }
}

final class KeyExpiry {
    /// What the operator reserves in each record.
    static let recordBytes = 8

    let ttl: StateTTL
    private let table: KeyTable
    private let offset: Int
    private let timers = TimerHeap()
    private var now: Int64 = 0

    /// `offset` is the deadline's place in a record. Records must leave the table through `expire` only.
    init(_ ttl: StateTTL, _ table: KeyTable, offset: Int) { (self.ttl, self.table, self.offset) = (ttl, table, offset) }

    var byteCount: Int { timers.count * 16 }

    /// Reads the clock, and calls `remove` for each record that is due. Before each chunk, and on ticks.
    @inline(__always)
    func expire(_ remove: (Memory) -> Void) {
        now = ttl.clock.wallMicros()
        while timers.earliest <= now {
            let number = timers.removeFirst().owner
            let record = table.record(Int(number))
            let deadline = record.load(offset, as: Int64.self)
            if deadline > now { timers.add(deadline, number) } else { remove(record) }
        }
    }

    /// Whether the record was never touched.
    func isNew(_ record: Memory) -> Bool { record.load(offset, as: Int64.self) == 0 }

    func touch(_ record: Memory) { set(now + ttl.micros, record) }

    private func set(_ deadline: Int64, _ record: Memory) {
        if isNew(record) { timers.add(deadline, Int64(table.number(of: record))) }
        record.store(deadline, at: offset)
    }

    func save(_ writer: inout StateWriter) {
        writer.add(timers.count)
        timers.each { number in
            let record = table.record(Int(number))
            table.saveKeys(record, &writer)
            writer.add(record.load(offset, as: Int64.self))
        }
    }

    /// After the table is loaded. Keys that it lacks belong to other cores.
    func load(_ reader: inout StateReader) throws(LeibrixError) {
        let row = KeyRow(table.kinds)
        for _ in 0..<(try reader.integer()) {
            try row.read(&reader)
            let deadline = try reader.word()
            if let record = table.find(row.vectors, 0) { set(deadline, record) }
        }
    }
}
