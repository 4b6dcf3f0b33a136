// A lookup table: rows by key that a connector has, kept for a while within a bound of memory.
//
// `replicated`: all rows, in one map for each list of columns that was asked by. When the rows are older than half their time a thread reads
// them anew meanwhile; whoever finds them older than all of it waits for that.
// `on-demand`: see OnDemandLookup.
internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import LookupCache
internal import Platform
internal import StreamEngine

final class LookupTable: ConvertingLookup {
    /// What has been asked, and what is kept.
    struct Statistics: Sendable {
        var rows = 0
        var bytes = 0
        var hits = 0
        var misses = 0
        /// Among the hits.
        var diskHits = 0
        var filterHits = 0
        var filterKeys: Int?
        /// Microseconds since 1970; nil before the first rows.
        var loadedMicros: Int64?
        var error: String?
    }

    private struct State {
        var statistics = Statistics()
        // Of a table that is here as a whole.
        var all: [[Value]] = []
        var indexes: [[String]: [[Value]: [Int]]] = [:]
        var isReading = false
        /// A thread reads the table now; who else wants it waits for its bell.
        var isBeingRead = false
        var waiting: [Doorbell] = []
    }

    let columns: [DataType.Field]
    /// "replicated", "partitioned", "on-demand"
    var strategy: String { settings.strategy.rawValue }
    let settings: LookupSettings
    private let connector: any LookupConnector
    private let access: ConnectorAccess
    private let clock: Clock
    private let state = Lock(State())
    private let onDemand: OnDemandLookup?
    static let readers = BlockingPool(name: "lookup-tables", threads: 2, priority: .background)

    init(
        _ connector: any LookupConnector, columns: [DataType.Field], settings: LookupSettings, clock: Clock,
        directory: String?, access: ConnectorAccess = ConnectorAccess()
    ) throws(LeibrixError) {
        self.access = access
        onDemand =
            settings.strategy == .onDemand
            ? try OnDemandLookup(connector, columns, settings, directory: directory) : nil
        (self.connector, self.columns, self.settings, self.clock) = (connector, columns, settings, clock)
    }

    var statistics: Statistics { onDemand?.statistics ?? state.withLock { $0.statistics } }

    private var isWhole: Bool { settings.strategy != .onDemand }

    /// Asks for something, so that what is wrong with the connector is known. Blocks.
    func check() throws(LeibrixError) {
        if isWhole { try read() } else { _ = try connector.rows(columns: [0], keys: []) }
    }

    var convertsKeys: Bool { isWhole }

    func lookUp(_ keys: Batch, by wanted: [LookupColumn]) throws(LeibrixError) -> LookupAnswer {
        try access.verify()
        let asked = (0..<keys.rowCount).map { row in wanted.indices.map { keys.value(row: row, column: $0) } }
        let found =
            if let onDemand {
                try onDemand.rows(of: asked, columns: wanted.map(\.column), now: clock.wallMicros())
            } else {
                try fromAll(asked, wanted)
            }
        var rows: [[Value]] = []
        var keyRows: [Int32] = []
        for (place, answer) in found.enumerated() {
            for row in answer {
                rows.append(row)
                keyRows.append(Int32(place))
            }
        }
        return LookupAnswer(rows: Batch.rows(rows, columns), keyRows: keyRows)
    }

    /// All rows, as a SELECT reads them. Blocks.
    func all() throws(LeibrixError) -> [[Value]] {
        try access.verify()
        guard isWhole else { return try connector.rows(columns: [], keys: nil) }
        _ = try fromAll([], [LookupColumn(column: 0)])
        return state.withLock { $0.all }
    }

    // MARK: replicated

    private func fromAll(_ asked: [[Value]], _ wanted: [LookupColumn]) throws(LeibrixError) -> [[[Value]]] {
        let now = clock.wallMicros()
        let age = state.withLock { state in state.statistics.loadedMicros.map { now - $0 } }
        if age.map({ $0 > settings.ttlMicros || settings.ttlMicros == 0 }) ?? true {
            try read(ifOlderThan: now - settings.ttlMicros)
        } else if let age, age > settings.ttlMicros / 2 {
            let isMine = state.withLock { state in
                defer { state.isReading = true }
                return !state.isReading
            }
            if isMine { Self.readers.start { [weak self] in try? self?.read() } }
        }
        let name: [String] = wanted.map { "\($0.column) \($0.conversion?.sql ?? "")" }
        let (all, known, loaded) = state.withLock { ($0.all, $0.indexes[name], $0.statistics.loadedMicros) }
        let index: [[Value]: [Int]] = if let known { known } else { try self.index(of: all, by: wanted) }
        let answers: [[[Value]]] = asked.map { key in index[key]?.map { all[$0] } ?? [] }
        let hits: Int = answers.count { !$0.isEmpty }
        state.withLock { state in
            if known == nil, state.statistics.loadedMicros == loaded { state.indexes[name] = index }
            state.statistics.hits += hits
            state.statistics.misses += answers.count - hits
        }
        return answers
    }

    /// No lock is held, since DuckDB evaluates the conversions.
    private func index(of rows: [[Value]], by keys: [LookupColumn]) throws(LeibrixError) -> [[Value]: [Int]] {
        var index: [[Value]: [Int]] = [:]
        for start in stride(from: 0, to: rows.count, by: StreamLimits.chunkRowsMax) {
            let part: ArraySlice<[Value]> = rows[start...].prefix(StreamLimits.chunkRowsMax)
            let values: [[Value]] = try keys.map { (key) throws(LeibrixError) in
                guard let conversion = key.conversion?.expression else { return part.map { $0[key.column] } }
                let made: Batch = try conversion.values(
                    Batch.rows(part.map { [$0[key.column]] }, [columns[key.column]]))
                return (0..<made.rowCount).map { made.value(row: $0, column: 0) }
            }
            for row in 0..<part.count { index[values.map { $0[row] }, default: []].append(start + row) }
        }
        return index
    }

    private enum Turn {
        /// Somebody has read it since.
        case over
        case mine
        case after(Doorbell)
    }

    /// Reads all rows, unless somebody has done so since. One thread reads at a time, and no lock is held meanwhile: the connector asks an engine.
    private func read(ifOlderThan moment: Int64 = .max) throws(LeibrixError) {
        while true {
            let turn = state.withLock { state -> Turn in
                if let loaded = state.statistics.loadedMicros, loaded > moment { return .over }
                guard state.isBeingRead else {
                    state.isBeingRead = true
                    return .mine
                }
                let bell = Doorbell()
                state.waiting.append(bell)
                return .after(bell)
            }
            switch turn {
            case .over: return
            case .after(let bell): bell.wait()
            case .mine:
                defer { endTurn() }
                return try readNow()
            }
        }
    }

    private func endTurn() {
        let waiting = state.withLock { state in
            defer { (state.isBeingRead, state.waiting) = (false, []) }
            return state.waiting
        }
        for bell in waiting { bell.ring() }
    }

    private func readNow() throws(LeibrixError) {
        let began = clock.wallMicros()
        do throws(LeibrixError) {
            let rows = try connector.rows(columns: [], keys: nil)
            let bytes = rows.reduce(0) { $0 + CachedRows.bytes($1) }
            guard bytes <= settings.bytesMax else {
                throw LeibrixError(
                    .streamStateFull, "the table's rows take \(bytes) bytes, more than its cache may have", hint: "Raise cache.memory, or say strategy = 'on-demand'.")
            }
            state.withLock { state in
                (state.all, state.indexes, state.isReading) = (rows, [:], false)
                (state.statistics.rows, state.statistics.bytes) = (rows.count, bytes)
                (state.statistics.loadedMicros, state.statistics.error) = (began, nil)
            }
        } catch {
            state.withLock { ($0.isReading, $0.statistics.error) = (false, error.message) }
            throw error
        }
    }
}
