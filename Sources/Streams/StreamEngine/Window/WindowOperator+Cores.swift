// Windows that several cores fill. Each core's copy of the operator takes whole chunks, and what they collected comes together in one of them
// before it is looked at; or each has its own keys, when there are many.
internal import Base

extension WindowOperator {
    /// Whether a watermark may close a window that the last one asked about did not. Later watermarks are greater.
    func isDue(_ watermark: Int64) -> Bool {
        if watermark == .max { return true }
        let closed = closedThrough(watermark)
        defer { lastClosed = closed }
        return closed != lastClosed
    }

    /// Counts the ends of windows that a watermark has passed, lateness and all.
    private func closedThrough(_ watermark: Int64) -> Int64 {
        let (time, isBefore) = watermark.subtractingReportingOverflow(slack)
        if isBefore { return .min }
        return floorDivide(time &- spec.offset &- spec.size, spec.step)
    }

    /// Takes over the windows of another core's copy that a watermark closes; .max: all of them.
    func absorb(_ other: WindowOperator, through watermark: Int64 = .max) {
        var count = 0
        while count < other.windows.open.count, watermark == .max || !isOpen(other.windows.open[count].end, watermark) { count += 1 }
        if count == 0 { return }
        for place in 0..<count { take(other.windows.open[place], of: other) }
        other.windows.drop(count)
        if other.windows.open.isEmpty { other.groupsMax = 0 }
    }

    private func take(_ window: OpenWindow, of other: WindowOperator) {
        let waiting = window.waiting
        window.waiting = 0
        other.counts.buffered -= waiting
        guard let place = windows.place(end: window.end, spec) else {
            other.counts.fail(waiting, HotPathError.stateFull.rawValue)
            return
        }
        let mine = windows.open[place]
        // The fewer groups go to the more.
        if mine.state.table.count < window.state.table.count && !mine.state.table.isSnapshotting && !window.state.table.isSnapshotting { mine.exchange(window) }
        mine.waiting += waiting
        counts.buffered += waiting
        let refused = mine.state.takeGroups(of: window.state, room, rowsOffset: rowsOffset)
        if refused > 0 {
            // Of rows in several windows, those whose latest this is.
            let lost = min(refused, mine.waiting)
            mine.waiting -= lost
            counts.buffered -= lost
            counts.fail(lost, HotPathError.stateFull.rawValue)
        }
        groupsMax = max(groupsMax, mine.state.table.count)
    }

    /// Gives one core the groups whose keys are its own. This operator is core 0's.
    func scatter(to core: Int, of cores: [WindowOperator]) {
        for window in windows.open {
            guard let place = cores[core].windows.place(end: window.end, spec) else { continue }
            let state = cores[core].windows.open[place].state
            _ = state.takeGroups(of: window.state, room, rowsOffset: rowsOffset, core: core, of: cores.count)
            cores[core].groupsMax = max(cores[core].groupsMax, state.table.count)
        }
    }
}

extension AggregateState {
    /// Adds the groups of another state of the same layout; of a `core`, those whose keys are that core's, which the other does not keep then.
    /// Returns how many rows there was no room for.
    func takeGroups(of other: AggregateState, _ room: GroupRoom, rowsOffset: Int, core: Int = 0, of cores: Int = 1) -> Int {
        var refused = 0
        var number = 0
        while number < other.table.used {
            let count = room.read(other, &number, layout.partition, core, cores)
            if !table.locate(room.keys, room.identity, count, into: room.found) { table.trash.zero(count: table.stride) }
            for index in 0..<count {
                if room.found[index].address == table.trash.address {
                    refused += Int(room.records[index].load(rowsOffset, as: Int64.self))
                } else {
                    merge(room.records[index], into: room.found[index])
                }
                if cores > 1 { other.remove(room.records[index]) }
            }
        }
        return refused
    }
}

/// Room for the keys of some groups on their way from one table to another.
final class GroupRoom {
    static let rows = 256
    let keys: Lane<Vector>
    let identity: Lane<Int32>
    let records: Lane<Memory>
    let found: Lane<Memory>
    private let kinds: [LaneKind]
    private let arena = Arena()

    init(_ kinds: [LaneKind]) {
        self.kinds = kinds
        keys = arena.lane(Vector.self, count: kinds.count)
        for (index, kind) in kinds.enumerated() { keys[index] = arena.vector(kind, count: Self.rows) }
        identity = arena.lane(Int32.self, count: Self.rows)
        records = arena.lane(Memory.self, count: Self.rows)
        found = arena.lane(Memory.self, count: Self.rows)
        for row in 0..<Self.rows { identity[row] = Int32(row) }
    }

    /// The next groups from record `number` on; of several cores, those of `core`.
    func read(_ state: AggregateState, _ number: inout Int, _ partition: [Int], _ core: Int, _ cores: Int) -> Int {
        var count = 0
        for index in kinds.indices { keys[index].hasNulls = true }
        while count < Self.rows && number < state.table.used {
            let record = state.table.record(number)
            number += 1
            if !state.table.isLive(record) { continue }
            for index in kinds.indices { state.table.readKey(record, index, into: keys[index], count) }
            if cores > 1 && Partition.core(keys, partition, kinds, count, cores: cores) != core { continue }
            records[count] = record
            count += 1
        }
        for index in kinds.indices { keys[index].hasNulls = hasNull(keys[index], count) }
        return count
    }

    private func hasNull(_ vector: Vector, _ count: Int) -> Bool {
        for row in 0..<count where vector.nulls[row] != 0 { return true }
        return false
    }
}
