// A lookup table that fetches rows by key. A key is tried in memory, then against the filter of the table's keys, then
// on disk, and only then at the connector. No tier answers with anything older than the TTL.
internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import LookupCache
internal import Platform

final class OnDemandLookup: Sendable {
    /// The disk cache is used under the lock only.
    private struct State: @unchecked Sendable {
        var statistics = LookupTable.Statistics()
        var memory: MemoryCache
        var disk: DiskCache?
        var diskError: String?
    }

    private let connector: any LookupConnector
    private let columns: [DataType.Field]
    private let ttlMicros: Int64
    private let filters: KeyFilters?
    private let state: Lock<State>

    init(_ connector: any LookupConnector, _ columns: [DataType.Field], _ settings: LookupSettings, directory: String?)
        throws(LeibrixError)
    {
        (self.connector, self.columns, ttlMicros) = (connector, columns, settings.ttlMicros)
        filters = settings.hasKeyFilter ? KeyFilters(connector, ttlMicros: settings.ttlMicros) : nil
        var first = State(memory: MemoryCache(bytesMax: settings.bytesMax))
        if let bytes = settings.diskBytesMax {
            guard let directory else {
                throw LeibrixError(.streamConfiguration, "cache.disk needs a data directory", hint: "Leave it out.")
            }
            first.disk = try DiskCache(in: directory, bytesMax: bytes)
        }
        state = Lock(first)
    }

    var statistics: LookupTable.Statistics {
        let filter = filters?.status
        return state.withLock { state in
            var shown = state.statistics
            (shown.rows, shown.bytes, shown.filterKeys) = (state.memory.rowCount, state.memory.bytes, filter?.keyCount)
            shown.error = shown.error ?? state.diskError ?? filter?.error
            return shown
        }
    }

    /// The rows of each key. Blocks.
    func rows(of keys: [[Value]], columns wanted: [Int], now: Int64) throws(LeibrixError) -> [[[Value]]] {
        let filter = filters?.current(columns: wanted, now: now)
        let answers = state.withLock { state in
            let answers = keys.map { cached(LookupKey(columns: wanted, values: $0), filter, now, &state) }
            let hits = answers.count { $0 != nil }
            state.statistics.hits += hits
            state.statistics.misses += keys.count - hits
            return answers
        }
        var fetched: [[Value]: [[Value]]] = [:]
        var missing: [[Value]] = []
        for (key, answer) in zip(keys, answers) where answer == nil {
            if fetched.updateValue([], forKey: key) == nil { missing.append(key) }
        }
        if missing.isEmpty { return answers.map { $0 ?? [] } }
        do throws(LeibrixError) {
            for row in try connector.rows(columns: wanted, keys: missing) {
                fetched[wanted.map { row[$0] }]?.append(row)
            }
        } catch {
            state.withLock { $0.statistics.error = error.message }
            throw error
        }
        state.withLock { state in
            (state.statistics.loadedMicros, state.statistics.error) = (now, nil)
            for key in missing {
                let value = CachedRows(fetched[key] ?? [], expiresMicros: now + ttlMicros)
                insert(value, LookupKey(columns: wanted, values: key), now, &state)
            }
        }
        return zip(keys, answers).map { $1 ?? fetched[$0] ?? [] }
    }

    private func cached(_ key: LookupKey, _ filter: XorFilter?, _ now: Int64, _ state: inout State) -> [[Value]]? {
        if let value = state.memory.read(key), value.expiresMicros > now { return value.rows }
        if filter?.mayContain(key.values.hashValue) == false {
            state.statistics.filterHits += 1
            return []
        }
        do throws(LeibrixError) {
            guard let value = try state.disk?.read(key).map(decoded), value.expiresMicros > now else { return nil }
            state.statistics.diskHits += 1
            insert(value, key, now, &state)
            return value.rows
        } catch {
            state.diskError = error.message
            return nil
        }
    }

    /// A disk that fails costs cache hits, not rows.
    private func insert(_ value: CachedRows, _ key: LookupKey, _ now: Int64, _ state: inout State) {
        for (key, value) in state.memory.insert(value, for: key) where value.expiresMicros > now {
            do throws(LeibrixError) {
                try state.disk?.write(encoded(value), for: key)
                state.diskError = nil
            } catch { state.diskError = error.message }
        }
    }

    /// u64 expiry · the rows as in BatchCoding
    private func encoded(_ value: CachedRows) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(integer: UInt64(bitPattern: value.expiresMicros))
        BatchCoding.append(Batch.rows(value.rows, columns), to: &bytes)
        return bytes
    }

    private func decoded(_ bytes: [UInt8]) throws(LeibrixError) -> CachedRows {
        var offset = 0
        let expires = Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset))
        let batch = try BatchCoding.read(bytes, at: &offset, types: columns.map(\.type))
        let rows = (0..<batch.rowCount).map { row in columns.indices.map { batch.value(row: row, column: $0) } }
        return CachedRows(rows, expiresMicros: expires)
    }
}
