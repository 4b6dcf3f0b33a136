internal import Base
internal import Synchronization

/// How many rows wait for lookups that are out of reach.
public final class LookupBacklog: Sendable {
    private let count = Atomic<Int>(0)

    private let total: LookupBacklog?

    public init() { total = nil }

    /// Its rows count in `total` too.
    package init(partOf total: LookupBacklog) { self.total = total }

    /// Small chunks count as the rows that their memory could hold.
    public var rows: Int { count.load(ordering: .relaxed) }

    fileprivate func add(_ rows: Int) {
        count.add(rows, ordering: .relaxed)
        total?.add(rows)
    }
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

// In a checkpoint: the number of events, then each as its tag and one word. For rows that word is their number, and
// they follow in RowStore's layout.
extension WaitingInput {
    private enum Tag: Int { case rows, weightedRows, watermark, idle, finish }

    func save(_ writer: inout StateWriter) {
        let store: RowStore = RowStore(kinds)
        writer.add(events.count)
        for event in events {
            let (tag, word): (Tag, Int64) =
                switch event {
                case .rows(let chunk, _): (chunk.hasWeights ? .weightedRows : .rows, Int64(chunk.count))
                case .watermark(let watermark): (.watermark, watermark)
                case .idle(let isIdle): (.idle, isIdle ? 1 : 0)
                case .finish: (.finish, 0)
                }
            writer.add(tag.rawValue)
            writer.add(word)
            guard case .rows(let chunk, _) = event else { continue }
            writer.add(chunk.mark)
            for row in 0..<chunk.count {
                store.save(store.add(chunk, row, time: chunk.mark(row), serial: Int64(chunk.weight(row))), &writer)
            }
            store.reset()
        }
    }

    /// Returns the number of rows.
    func load(_ reader: inout StateReader) throws(LeibrixError) -> Int {
        let (loader, store, buffer): (RowLoader, RowStore, RowBuffer) = (
            RowLoader(kinds), RowStore(kinds), RowBuffer(kinds)
        )
        var total: Int = 0
        for _ in 0..<max(try reader.integer(), 0) {
            let (tag, word): (Tag?, Int) = (Tag(rawValue: try reader.integer()), try reader.integer())
            switch (tag, word) {
            case (.watermark?, _): append(.watermark(Int64(word)))
            case (.idle?, _): append(.idle(word == 1))
            case (.finish?, _): append(.finish)
            case (_?, 0...StreamLimits.chunkRowsMax):
                var chunk: Chunk = buffer.chunk(word, mark: try reader.word())
                (chunk.marks, chunk.hasMarks) = (buffer.marks, true)
                (chunk.weights, chunk.hasWeights) = (buffer.weights, tag == .weightedRows)
                for row in 0..<word {
                    chunk.marks[row] = try reader.word()
                    _ = try reader.word()
                    chunk.weights[row] = Int8(truncatingIfNeeded: try reader.word())
                    try loader.read(&reader)
                    store.read(store.add(loader.chunk, 0, time: 0, serial: 0), into: chunk.columns, first: 0, row: row)
                }
                append(chunk)
                store.reset()
                total += word
            default: throw LeibrixError(.streamStateCorrupt, "the rows that wait for a lookup cannot be read")
            }
        }
        return total
    }
}
