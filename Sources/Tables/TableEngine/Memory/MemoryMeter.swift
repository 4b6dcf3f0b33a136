// What tables hold in memory, and its bound. Everything is counted that no file could give back: rows that are not in a checkpoint's
// segment file, stamps, indexes, what was replaced and waits for readers.
//
// Counting walks the row groups, so it is done now and then: by the maintenance, and by a writer once so much was written since that
// the bound may be passed. A writer looks before each step, so the bound is passed by one step's rows at most.
internal import Base
internal import Platform
internal import Synchronization

final class MemoryMeter: Sendable {
    private let counted = Atomic<Int>(0)
    private let written = Atomic<Int>(0)
    private let limit: Atomic<Int>
    /// Written before the last count, and since the process's free memory was last checked.
    private let unchecked = Atomic<Int>(0)

    init(limit: Int?) { self.limit = Atomic(limit ?? .max) }

    /// What is held, as far as is known.
    var used: Int { counted.load(ordering: .relaxed) + written.load(ordering: .relaxed) }

    /// nil: there is no bound.
    var bytesMax: Int? {
        get {
            let limit = limit.load(ordering: .relaxed)
            return limit == .max ? nil : limit
        }
        set { limit.store(newValue ?? .max, ordering: .relaxed) }
    }

    @inline(__always) var isOver: Bool { used > limit.load(ordering: .relaxed) }

    @inline(__always) var needsCheck: Bool {
        isOver
            || unchecked.load(ordering: .relaxed) + written.load(ordering: .relaxed)
                > TableEngineLimits.uncheckedBytesMax
    }

    func passedCheck() { unchecked.store(0, ordering: .relaxed) }

    func count(_ bytes: Int) {
        counted.store(bytes, ordering: .relaxed)
        unchecked.add(written.exchange(0, ordering: .relaxed), ordering: .relaxed)
    }

    @inline(__always) func wrote(_ bytes: Int) { written.add(bytes, ordering: .relaxed) }
}

final class WeakStore: Sendable {
    private let store: Lock<Reference>

    private struct Reference { weak var store: TableStore? }

    init(_ store: TableStore) { self.store = Lock(Reference(store: store)) }

    var value: TableStore? { store.withLock { $0.store } }
}

extension TableEngine {
    /// Bytes that tables may hold in memory: rows that no checkpoint has, stamps and indexes. What is in files is not counted, for it
    /// comes and goes. A write beyond is refused with 53200. nil: no bound.
    public var memoryMax: Int? {
        get { memory.bytesMax }
        set { memory.bytesMax = newValue }
    }

    /// Bytes that tables hold in memory now. O(row groups and indexes).
    public func countMemory() -> Int {
        let stores = everyStore.withLock { known in
            known.removeAll { $0.value == nil }
            return known
        }
        let bytes = stores.reduce(0) { $0 + ($1.value?.memoryBytes ?? 0) }
        memory.count(bytes)
        return bytes
    }

    /// Before a step that adds rows. Throws `memoryBudget`.
    @inline(__always)
    func requireMemory() throws(LeibrixError) {
        if memory.needsCheck { try requireMemory(uncounted: 0) }
    }

    /// Before an allocation that the tables will not keep. Throws `memoryBudget`.
    func requireFreeMemory(_ bytes: Int) throws(LeibrixError) {
        if isRecovering.load(ordering: .relaxed) || configuration.hasFreeMemory(bytes) { return }
        throw outOfMemory(
            "the server has too little free memory for this change",
            hint: "Commit in smaller parts, or give the server more memory.")
    }

    /// `uncounted`: bytes of an index that is being built. Throws `memoryBudget`.
    @inline(never)
    func requireMemory(uncounted: Int) throws(LeibrixError) {
        let used = countMemory() + uncounted
        guard let most = memory.bytesMax, used > most else {
            try requireFreeMemory(0)
            return memory.passedCheck()
        }
        throw outOfMemory(
            "the tables would need more than the \(most) bytes of memory that they may take",
            detail: "They hold \(used) bytes: indexes, versions that are in use, and rows that no checkpoint has yet.",
            hint: "Commit in smaller parts, delete rows, drop indexes, or raise table_memory.")
    }

    /// Names who keeps old row versions from being freed, if anybody does.
    private func outOfMemory(_ message: String, detail: String? = nil, hint: String) -> LeibrixError {
        var error: LeibrixError = LeibrixError(.memoryBudget, message, detail: detail, hint: hint)
        let newest: UInt64 = snapshot
        guard let (owner, oldest) = snapshots.oldestHolder(newest: newest) else { return error }
        let holder: String = owner == 0 ? "a background task, such as a checkpoint or a stream" : "session \(owner)"
        let age: String = newest - oldest == 1 ? "1 commit" : "\(newest - oldest) commits"
        error.detail = (detail.map { $0 + " " } ?? "") + "The oldest snapshot is \(age) old, and held by \(holder)."
        if owner != 0 {
            error.hint =
                "To free old row versions, end the transaction of \(holder), or run "
                + "SELECT pg_terminate_backend(\(owner)). \(hint)"
        }
        return error
    }

    /// Whether a checkpoint would give memory back that is needed soon.
    var needsRoom: Bool {
        guard let most = memory.bytesMax, durability != nil, countMemory() > most / 10 * 6 else { return false }
        let encoded = everyStore.withLock { $0 }.reduce(0) { sum, store in
            sum + (store.value?.locked { state in state.groups.reduce(0) { $0 + ($1.frozen?.bytes ?? 0) } } ?? 0)
        }
        return encoded > most / 16
    }
}

extension TableStore {
    var memoryBytes: Int {
        locked { state in
            let groups = state.groups.reduce(0) { $0 + $1.bytes + $1.stampBytes }
            let indexes = state.indexes.reduce(0) { $0 + $1.tree.bytes }
            let waiting = state.retired.reduce(0) { $0 + (($1.memory as? HotRows)?.bytes ?? ($1.memory as? FrozenRows)?.bytes ?? 0) }
            return groups + indexes + waiting + state.endedRows.count * 16
        }
    }
}

extension HotRows {
    var bytes: Int { columns.reduce(0) { $0 + $1.bytes } }
}

extension HotColumn {
    /// Bytes written to.
    var bytes: Int { rows * width + heapUsed + children.reduce(0) { $0 + $1.bytes } + (hasValidity ? capacity / 8 : 0) }
}

extension RowGroupStore {
    /// Pages of stamps that were written to, at most.
    var stampBytes: Int { hot == nil ? min(rows * 16, ended * 8_192) + (hasInsertStamps ? rows * 8 : 0) : 0 }
}

extension TableStore {
    /// About what a row takes in the group that takes rows, its stamps, its index entries and its place in a transaction included.
    func rowBytes(_ state: TableState, isBulk: Bool = false) -> Int {
        state.rowBytes.asked &+= 1
        if isBulk || state.rowBytes.asked & 511 == 1, let hot = state.hot, hot.rows > 0, hot.frozen == nil {
            state.rowBytes.known = hot.bytes / hot.rows + 24 + state.indexes.count * 32
        }
        return state.rowBytes.known
    }

    /// Rows of one step of an insert: memory is checked between steps, so wide rows take smaller ones.
    func stepRows(_ state: TableState) -> Int {
        guard state.rowBytes.asked > 0 else { return TableEngineLimits.firstStepRows }
        return min(max(TableEngineLimits.uncheckedBytesMax / state.rowBytes.known, 1), TableEngineLimits.rowsPerStep)
    }
}
