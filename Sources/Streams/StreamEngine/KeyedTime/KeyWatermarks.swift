// The event time of each key, and the deadlines of its windows. A key's watermark is the greatest of
//
//   - the greatest time of its rows, less the delay;
//   - the same plus the time since its last row, as of the last tick, once that exceeds the idle timeout;
//   - the floor: what the producer has declared for all keys.
//
// That is a function of the saved state. Timers and wakeups only say which keys to look at, and are rebuilt on loading.
// Keys are never forgotten, since a late row would otherwise open a closed window again.
internal import Base
internal import Platform

final class KeyWatermarks {
    private struct Key: BitwiseCopyable {
        var greatest = Int64.min
        var watermark = Int64.min
        /// By the listening clock, as are `wakeup` and `lastTick`.
        var lastRow = Int64.min
        /// The root of its timers.
        var timers = 0
        /// When its idle time may reach its first timer.
        var wakeup = Int64.max
        var isKnown = true
    }

    let plan: KeyedWindowPlan
    /// How long after its end a window stays open.
    private let lateness: Int64
    private let clock: Clock
    /// `KeyWatermarkOperator` saves it, so that the window's state has the layout of earlier releases.
    var listening: ListeningClock = ListeningClock()
    private let table: KeyTable
    private var timers = TimerForest()
    /// Their owners are numbers of the table's records.
    private let wakeups = TimerHeap()
    /// Keys whose watermark or timers have changed since `fire`.
    private let touched = AddressList()
    private(set) var floor = Int64.min
    private var lastTick = Int64.min
    private let probe: KeyRow
    private let keyColumn: Lane<Vector>
    private let allRows: Lane<Int32>
    private let found: Lane<Memory>
    private let arena = Arena()

    init(_ plan: KeyedWindowPlan, kind: LaneKind, lateness: Int64, clock: Clock, limit: Int) {
        (self.plan, self.lateness, self.clock) = (plan, lateness, clock)
        table = KeyTable(kinds: [kind], stateBytes: MemoryLayout<Key>.stride, limit: limit)
        probe = KeyRow([kind])
        keyColumn = arena.lane(Vector.self, count: 1)
        found = arena.lane(Memory.self, count: StreamLimits.chunkRowsMax)
        allRows = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        for row in 0..<StreamLimits.chunkRowsMax { allRows[row] = Int32(row) }
    }

    var byteCount: Int { table.byteCount + timers.byteCount }
    var keyCount: Int { table.count }
    var bound: OperatorBound {
        OperatorBound(
            unit: "key", bytes: table.bytesPerKey, countMax: table.limit, timeToLive: nil,
            note: "stays as long as the stream")
    }

    private subscript(_ record: Memory) -> Key {
        get {
            let key = record.load(table.stateOffset, as: Key.self)
            return key.isKnown ? key : Key()
        }
        set { record.store(newValue, at: table.stateOffset) }
    }

    private func watermark(_ key: Key) -> Int64 {
        let declared = max(key.watermark, floor)
        guard let idle = plan.time.idleMicros, key.greatest > .min, lastTick >= key.lastRow.clampedSum(idle) else {
            return declared
        }
        let silence = (lastTick - key.lastRow) / plan.time.microsPerUnit
        return max(declared, key.greatest.clampedSum(-plan.time.delay).clampedSum(silence))
    }

    // MARK: time

    /// Writes the watermark that each row met. Returns how many rows `selection` has: those whose key had room.
    func observe(_ chunk: Chunk, marks: Lane<Int64>, selection: Lane<Int32>) -> Int {
        raise(to: chunk.mark)
        keyColumn[0] = chunk.columns[plan.time.keys[0]]
        _ = table.locate(keyColumn, allRows, chunk.count, into: found)
        let times = chunk.columns[plan.time.times[0]]
        let now = plan.time.idleMicros == nil ? 0 : listening.read(clock.wallMicros())
        var count = 0
        for row in 0..<chunk.count where found[row].address != table.trash.address {
            var key = self[found[row]]
            marks[row] = watermark(key)
            if !times.isNull(row) {
                (key.greatest, key.lastRow) = (max(key.greatest, times.ints[row]), now)
                key.watermark = max(marks[row], key.greatest.clampedSum(-plan.time.delay))
            }
            self[found[row]] = key
            touched.addOnce(found[row])
            selection[count] = Int32(row)
            count += 1
        }
        return count
    }

    /// No row of any key before this time will come. O(keys) if that is news.
    func raise(to watermark: Int64) {
        guard watermark > floor else { return }
        floor = watermark
        for number in 0..<table.used where self[table.record(number)].timers != 0 {
            touched.addOnce(table.record(number))
        }
    }

    /// Processing time has come to `now`.
    func tick(_ now: Int64) {
        let listened: Int64 = listening.read(now)
        if listening.isInGracePeriod { return }
        lastTick = max(lastTick, listened)
        var due: [Int] = []
        while wakeups.count > 0, wakeups.earliest <= lastTick {
            let (time, number) = wakeups.removeFirst()
            let record = table.record(Int(number))
            guard self[record].wakeup == time else { continue }
            self[record].wakeup = .max
            due.append(Int(number))
        }
        // Wakeups come in another order after a restart.
        for number in due.sorted() { touched.addOnce(table.record(number)) }
    }

    // MARK: windows

    /// Sets a timer for a window's end. `group` is a record of `groups`, whose keys are the window's.
    func schedule(_ timer: TimerForest.Timer, group: Memory, of groups: KeyTable) {
        groups.readKey(group, plan.groupKey, into: probe.vectors[0], 0)
        guard let record = table.find(probe.vectors, 0) else { preconditionFailure("a row's key has no watermark") }
        self[record].timers = timers.add(timer, to: self[record].timers)
    }

    /// Calls `close` with every timer that its key's watermark has passed, a key's in order. `close` may set timers.
    func fire(_ close: (TimerForest.Timer) -> Void) {
        for index in 0..<touched.count {
            let record = touched[index]
            AddressList.clear(record)
            let reached = watermark(self[record])
            while let timer = timers.earliest(self[record].timers), timer.time.clampedSum(lateness) <= reached {
                self[record].timers = timers.removeEarliest(self[record].timers)
                close(timer)
            }
            scheduleWakeup(record)
        }
        touched.removeAll()
    }

    private func scheduleWakeup(_ record: Memory) {
        let key = self[record]
        guard let idle = plan.time.idleMicros, let timer = timers.earliest(key.timers) else { return }
        let units = Int128(timer.time) + Int128(lateness) + Int128(plan.time.delay) - Int128(key.greatest)
        let time = key.lastRow.clampedSum(max(idle, Int64(clamping: units * Int128(plan.time.microsPerUnit))))
        guard time < key.wakeup else { return }
        self[record].wakeup = time
        wakeups.add(time, Int64(table.number(of: record)))
    }

    // MARK: checkpoints

    func save(_ writer: inout StateWriter) {
        writer.add(floor)
        writer.add(lastTick)
        writer.add(table.count)
        for number in 0..<table.used {
            let key = self[table.record(number)]
            table.saveKeys(table.record(number), &writer)
            writer.add(key.greatest)
            writer.add(key.watermark)
            writer.add(key.lastRow)
        }
    }

    /// `loadWindows` reads what follows, and sets its timers.
    func load(_ reader: inout StateReader, _ loadWindows: (inout StateReader) throws(LeibrixError) -> Void)
        throws(LeibrixError)
    {
        (floor, lastTick) = (try reader.word(), try reader.word())
        for _ in 0..<(try reader.integer()) {
            try probe.read(&reader)
            guard let record = probe.record(in: table) else {
                throw LeibrixError(.streamStateFull, "a checkpoint holds more keys than the operator may")
            }
            self[record] = Key(greatest: try reader.word(), watermark: try reader.word(), lastRow: try reader.word())
        }
        // A checkpoint of a release before 0.6 has no listening clock. Otherwise it is loaded after this.
        _ = listening.read(lastTick)
        try loadWindows(&reader)
        for number in 0..<table.used { scheduleWakeup(table.record(number)) }
    }
}

extension Int64 {
    /// The sum, or the end of the range that it would pass.
    func clampedSum(_ other: Int64) -> Int64 {
        let (sum, overflows) = addingReportingOverflow(other)
        return !overflows ? sum : other > 0 ? .max : .min
    }
}
