internal import Synchronization

/// How many rows wait for lookups that are out of reach.
public final class LookupBacklog: Sendable {
    private let count = Atomic<Int>(0)

    public init() {}

    /// Small chunks count as the rows that their memory could hold.
    public var rows: Int { count.load(ordering: .relaxed) }

    fileprivate func add(_ rows: Int) { count.add(rows, ordering: .relaxed) }
}

/// The input of a lookup join since its lookup failed, in order: a watermark must not overtake rows.
final class WaitingInput {
    enum Event {
        case rows(Chunk, Arena)
        case watermark(Int64)
        case idle(Bool)
        case finish
    }

    private static let rowsMin = 64

    private let kinds: [LaneKind]
    private let backlog: LookupBacklog
    private let texts = PageTexts()
    private var events: ArraySlice<Event> = []
    private var countedRows = 0
    private(set) var byteCount = 0

    init(_ kinds: [LaneKind], _ backlog: LookupBacklog) { (self.kinds, self.backlog) = (kinds, backlog) }

    deinit { backlog.add(-countedRows) }

    var first: Event? { events.first }

    func append(_ event: Event) {
        if case .watermark = event, case .watermark? = events.last { events.removeLast() }
        events.append(event)
    }

    /// Copies the rows, with their texts.
    func append(_ chunk: Chunk) {
        let (arena, capacity) = (Arena(), Self.capacity(chunk))
        var copy = Chunk(count: chunk.count, columns: arena.lane(Vector.self, count: kinds.count), mark: chunk.mark)
        for (column, kind) in kinds.enumerated() {
            var vector = arena.vector(kind, count: capacity)
            vector.hasNulls = true
            for row in 0..<chunk.count {
                copyValue(kind, chunk.columns[column], row, vector, row)
                if kind == .text { vector.texts[row] = vector.isNull(row) ? .empty : texts.kept(vector.texts[row]) }
            }
            copy.columns[column] = vector
        }
        (copy.marks, copy.hasMarks) = (arena.lane(Int64.self, count: capacity), true)
        (copy.weights, copy.hasWeights) = (arena.lane(Int8.self, count: capacity), chunk.hasWeights)
        for row in 0..<chunk.count { (copy.marks[row], copy.weights[row]) = (chunk.mark(row), chunk.weight(row)) }
        events.append(.rows(copy, arena))
        count(capacity, bytes: arena.byteCount)
    }

    func removeFirst() {
        if case .rows(let chunk, let arena) = events.removeFirst() {
            count(-Self.capacity(chunk), bytes: -arena.byteCount)
        }
    }

    private func count(_ rows: Int, bytes: Int) {
        countedRows += rows
        byteCount += bytes
        backlog.add(rows)
    }

    private static func capacity(_ chunk: Chunk) -> Int { (chunk.count / rowsMin + 1) * rowsMin }
}
