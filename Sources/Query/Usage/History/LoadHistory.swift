internal import Base
internal import Catalog
internal import Columnar
internal import Platform

/// leibrix.loads: the dataset engine's rows, and the finished ones that it has forgotten or that an earlier process had.
struct LoadHistory {
    private struct Columns: Sendable {
        let id: Int
        let tenant: Int
        let finished: Int
        let error: Int

        init(_ table: SystemTable) {
            func place(_ name: String) -> Int { table.columns.firstIndex { $0.name == name } ?? 0 }
            (id, tenant, finished, error) = (place("load_id"), place("tenant"), place("finished_at"), place("error"))
        }

        /// Of too many loads, the failed and then the newest are kept.
        func kept(_ rows: [[Value]]) -> [[Value]] {
            func rank(_ row: [Value]) -> (Int, Int64) { (row[error].isNull ? 0 : 1, row[id].storedInteger) }
            let best: ArraySlice<[Value]> = rows.sorted { rank($0) > rank($1) }.prefix(UsageLimits.loadsMax)
            return best.sorted { $0[id].storedInteger < $1[id].storedInteger }
        }
    }

    private let engine: SystemTable
    private let columns: Columns
    private var files: HistoryFiles
    /// The engine numbers its loads from 1 after each start. They are shown above the stored ones.
    private var lastStoredID: Int64 = 0
    private var savedIDs: Set<Int64> = []
    /// At the last `save`.
    private(set) var isLoading: Bool = false

    init(_ engine: SystemTable, in directory: String, tenants: [String], atMicros now: Int64) {
        let columns = Columns(engine)
        (self.engine, self.columns) = (engine, columns)
        files = HistoryFiles(
            engine, in: directory, periodMicros: UsageLimits.dayMicros, days: UsageLimits.historyDays,
            merge: columns.kept)
        // A long load may have ended a day after a later one.
        for row in tenants.flatMap({ (try? files.rows(of: $0, atMicros: now, last: 2)) ?? [] }) {
            lastStoredID = max(lastStoredID, row[columns.id].storedInteger)
        }
    }

    private func current() throws(LeibrixError) -> [[Value]] {
        var rows: [[Value]] = try engine.rows()
        for place in rows.indices {
            rows[place][columns.id] = .integer(rows[place][columns.id].storedInteger + lastStoredID)
        }
        return rows
    }

    mutating func save(of tenants: Set<String>, atMicros now: Int64) {
        guard let rows = try? current() else { return }
        let columns: Columns = columns
        let finished: [[Value]] = rows.filter { !$0[columns.finished].isNull }
        let earlier: Set<Int64> = exchange(&savedIDs, with: Set(finished.map { $0[columns.id].storedInteger }))
        let new: [[Value]] = finished.filter { !earlier.contains($0[columns.id].storedInteger) }
        for (tenant, rows) in Dictionary(grouping: new, by: { $0[columns.tenant].storedText ?? "" }) {
            files.add(rows, of: tenant, atMicros: now)
        }
        files.write(of: tenants, atMicros: now)
        isLoading = finished.count < rows.count
    }

    func rows(of tenants: [String], atMicros now: Int64) throws(LeibrixError) -> [[Value]] {
        let live: [[Value]] = try current()
        let ids: Set<Int64> = Set(live.map { $0[columns.id].storedInteger })
        var stored: [[Value]] = []
        for tenant in tenants { stored += try files.rows(of: tenant, atMicros: now) }
        return stored.filter { !ids.contains($0[columns.id].storedInteger) } + live
    }
}
