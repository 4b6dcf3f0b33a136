internal import Base

// Event time of a source: a row may come up to `delay` after a later one (bounded out-of-orderness). The watermark is the
// greatest time seen less the delay; with partitions, the least of theirs, silent ones left out.
//
// While every input is silent for longer than the idle timeout, event time is taken to go on with the clock, so that
// windows whose rows are all there do not wait for the next row. A row that comes late after that is counted as late.
// Silence is measured by a `ListeningClock`.

struct WatermarkTracker {
    /// Units of event time.
    let delay: Int64
    /// Microseconds in a unit.
    let microsPerUnit: Int64
    /// nil: never idle.
    let idleMicros: Int64?

    private(set) var watermark = Int64.min
    private var greatest = Int64.min
    /// When the last row came, or when somebody first looked for one. It belongs to a checkpoint: who is idle follows from it.
    var lastRow = Int64.min
    /// By partition, where the source has them.
    private var partitions: [Int64: Partition] = [:]
    /// How far the slowest partition has come.
    private var slowest: Int64?
    private var clock: ListeningClock = ListeningClock()

    private struct Partition {
        var greatest: Int64
        var lastRow: Int64
    }

    init(delay: Int64, microsPerUnit: Int64, idleMicros: Int64?) {
        self.delay = delay
        self.microsPerUnit = microsPerUnit
        self.idleMicros = idleMicros
    }

    /// Has another's state, and keeps its own delay and timeout.
    mutating func goOn(from other: WatermarkTracker) {
        (watermark, greatest, lastRow) = (other.watermark, other.greatest, other.lastRow)
        (partitions, slowest, clock) = (other.partitions, other.slowest, other.clock)
    }

    /// Takes the times of a chunk and writes the watermark that each row met. Returns whether rows met different ones.
    @inline(__always)
    mutating func observe(_ times: Vector, _ count: Int, marks: Lane<Int64>, now: Int64) -> Bool {
        let before = watermark
        var mark = watermark
        var most = greatest
        let ints = times.ints
        if times.hasNulls {
            for row in 0..<count {
                marks[row] = mark
                if times.nulls[row] == 0 && ints[row] > most {
                    most = ints[row]
                    mark = max(mark, delayed(most))
                }
            }
        } else {
            for row in 0..<count {
                marks[row] = mark
                if ints[row] > most {
                    most = ints[row]
                    mark = max(mark, delayed(most))
                }
            }
        }
        greatest = most
        watermark = mark
        lastRow = clock.read(now)
        return before != mark
    }

    /// The same where rows belong to partitions: the watermark follows the slowest that is not silent.
    mutating func observe(_ times: Vector, _ keys: Vector, isText: Bool = false, _ count: Int, marks: Lane<Int64>, now: Int64) -> Bool {
        let now: Int64 = clock.read(now)
        let before = watermark
        for row in 0..<count {
            marks[row] = watermark
            if times.isNull(row) { continue }
            var key = keys.isNull(row) ? Int64.min : isText ? Int64(bitPattern: keys.texts[row].hash(0)) : keys.ints[row]
            let time = times.ints[row]
            var old = partitions[key]?.greatest
            if old == nil && partitions.count >= StreamLimits.partitionsMax {
                // No room: all further ones are one together.
                key = .max
                old = partitions[key]?.greatest
            }
            partitions[key] = Partition(greatest: max(old ?? time, time), lastRow: now)
            if old != nil && time <= old! { continue }
            greatest = max(greatest, time)
            // Only the slowest moves the watermark; one that is new only holds it up.
            if old == nil { slowest = min(slowest ?? time, time) }
            if old == nil && partitions.count > 1 || old != nil && old! > slowest ?? .min { continue }
            follow()
        }
        lastRow = now
        return before != watermark
    }

    /// Less the delay. Wrapped round, -infinity would make every later row late.
    @inline(__always)
    private func delayed(_ time: Int64) -> Int64 { max(time, .min &+ delay) &- delay }

    private mutating func follow() {
        slowest = partitions.values.lazy.map(\.greatest).min()
        guard let least = slowest else { return }
        watermark = max(watermark, delayed(least))
    }

    /// What the rows alone make of the watermark; nil before the first.
    var ofRows: Int64? { greatest == .min ? nil : delayed(greatest) }

    /// A watermark the producer says itself. It never goes back.
    mutating func set(_ value: Int64) { watermark = max(watermark, value) }

    /// Processing time has advanced: partitions that are silent no longer hold the others up.
    /// Returns whether the whole source is idle.
    mutating func tick(_ wallMicros: Int64) -> Bool {
        guard let idleMicros else { return false }
        let now: Int64 = clock.read(wallMicros)
        if lastRow == .min { lastRow = now }
        if clock.isInGracePeriod { return false }
        if greatest > .min { passSilence(until: now, idleMicros: idleMicros) }
        return now - lastRow >= idleMicros
    }

    private mutating func passSilence(until now: Int64, idleMicros: Int64) {
        if !partitions.isEmpty {
            let silent = partitions.filter { now - $0.value.lastRow >= idleMicros }.map(\.key)
            if silent.count < partitions.count {
                for key in silent { partitions[key] = nil }
                follow()
                return
            }
        }
        let silence = now - lastRow
        if silence < idleMicros { return }
        watermark = max(watermark, delayed(greatest) &+ silence / microsPerUnit)
    }

    /// No row could arrive since the last row or tick. Returns whether that suspends idleness.
    mutating func interrupt(until wallMicros: Int64) -> Bool {
        if let idleMicros { clock.interrupt(until: wallMicros, graceMicrosMax: idleMicros) }
        return clock.isInGracePeriod
    }

    /// Writes the end of a source's state, which releases before 0.6 neither write nor read.
    func saveSilence(_ writer: inout StateWriter) {
        clock.save(&writer)
        for (_, partition) in partitions.sorted(by: { $0.key < $1.key }) { writer.add(partition.lastRow) }
    }

    mutating func loadSilence(_ reader: inout StateReader) throws(LeibrixError) {
        guard reader.isAtEnd else {
            try clock.load(&reader)
            for key in partitions.keys.sorted() { partitions[key]?.lastRow = try reader.word() }
            return
        }
        guard lastRow > .min else { return }
        _ = clock.read(lastRow)
        for key in Array(partitions.keys) { partitions[key]?.lastRow = lastRow }
    }

    func save(_ writer: inout StateWriter) {
        writer.add(watermark)
        writer.add(greatest)
        writer.add(partitions.count)
        for (key, partition) in partitions.sorted(by: { $0.key < $1.key }) {
            writer.add(key)
            writer.add(partition.greatest)
        }
    }

    mutating func load(_ reader: inout StateReader) throws(LeibrixError) {
        watermark = try reader.word()
        greatest = try reader.word()
        for _ in 0..<(try reader.integer()) {
            let key = try reader.word()
            partitions[key] = Partition(greatest: try reader.word(), lastRow: 0)
        }
        slowest = partitions.values.lazy.map(\.greatest).min()
    }
}
