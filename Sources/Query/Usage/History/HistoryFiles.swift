// The stored rows of one system table: a file for each tenant and period, TENANT/TABLE/START.json, where START is in
// seconds since 1970. Only the process that serves a tenant writes its files, and it replaces them atomically, so any
// process may read them.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform

struct HistoryFiles {
    private struct Place: Hashable {
        let tenant: String
        let startMicros: Int64
    }

    let directory: String
    /// For its name and columns.
    let table: SystemTable
    let periodMicros: Int64
    let retentionMicros: Int64
    /// Makes the rows of one file from its old ones followed by new ones.
    let merge: @Sendable ([[Value]]) -> [[Value]]
    private let bytesMax: Int
    /// Rows that could not be written yet.
    private var unwritten: [Place: [[Value]]] = [:]
    /// By tenant, the period in which its old files were last deleted.
    private var trimmed: [String: Int64] = [:]

    init(
        _ table: SystemTable, in directory: String, periodMicros: Int64, days: Int,
        bytesMax: Int = UsageLimits.storedBytesMax, merge: @escaping @Sendable ([[Value]]) -> [[Value]]
    ) {
        (self.table, self.directory, self.periodMicros, self.merge) = (table, directory, periodMicros, merge)
        (retentionMicros, self.bytesMax) = (Int64(days) * UsageLimits.dayMicros, bytesMax)
    }

    static func folder(of tenant: String, in directory: String) -> String {
        directory + "/" + Value.hexadecimal(tenant.utf8)
    }

    var hasUnwritten: Bool { !unwritten.isEmpty }

    func start(of micros: Int64) -> Int64 { micros - micros % periodMicros }

    private func folder(_ tenant: String) -> String { Self.folder(of: tenant, in: directory) + "/" + table.name }
    private func path(_ place: Place) -> String { "\(folder(place.tenant))/\(place.startMicros / 1_000_000).json" }

    /// Oldest first.
    private func stored(_ tenant: String) -> [Place] {
        let names: [String] = ((try? Files.list(folder(tenant))) ?? []).map(\.name).filter { $0.hasSuffix(".json") }
        let seconds: [UInt32] = names.compactMap { UInt32($0.dropLast(5)) }
        return seconds.sorted().map { Place(tenant: tenant, startMicros: Int64($0) * 1_000_000) }
    }

    private func isExpired(_ place: Place, at now: Int64) -> Bool {
        place.startMicros + periodMicros + retentionMicros <= now
    }

    /// A damaged file has no rows.
    private func read(_ place: Place) throws(LeibrixError) -> [[Value]] {
        guard Files.exists(path(place)) else { return [] }
        let bytes: [UInt8] = try Files.read(path(place))
        if let rows = (try? JSON.parse(utf8: bytes)).flatMap(table.rows(stored:)) { return rows }
        Log.warning("history.damaged", .text("file", path(place)))
        return []
    }

    mutating func add(_ rows: [[Value]], of tenant: String, atMicros micros: Int64) {
        let place = Place(tenant: tenant, startMicros: start(of: micros))
        unwritten[place] = merge((unwritten[place] ?? []) + rows)
    }

    /// Rows that cannot be written, as on a full disk, stay in memory for the next call.
    mutating func write(of tenants: Set<String>, atMicros now: Int64) {
        for (place, rows) in exchange(&unwritten, with: [:]) where tenants.contains(place.tenant) {
            do throws(LeibrixError) {
                try Files.createDirectory(folder(place.tenant))
                let all: [[Value]] = merge(try read(place) + rows)
                try Files.replace(path(place), with: Array(table.stored(all).text().utf8))
            } catch {
                if !isExpired(place, at: now) { unwritten[place] = rows }
                Log.warning("history.unwritten", .text("file", path(place)), .text("error", error.message))
            }
            if trimmed.updateValue(start(of: now), forKey: place.tenant) != start(of: now) {
                trim(place.tenant, atMicros: now)
            }
        }
    }

    private func trim(_ tenant: String, atMicros now: Int64) {
        var bytes: Int = 0
        for place in stored(tenant).reversed() {
            let isOverLimit: Bool = bytes >= bytesMax
            bytes += Files.status(path(place))?.size ?? 0
            guard isOverLimit || isExpired(place, at: now) else { continue }
            if isOverLimit { Log.warning("history.trimmed", .text("file", path(place))) }
            try? Files.remove(path(place))
        }
    }

    /// Oldest first. `last` limits the number of periods.
    func rows(of tenant: String, atMicros now: Int64, last: Int = .max) throws(LeibrixError) -> [[Value]] {
        let places: Set<Place> = Set(stored(tenant) + unwritten.keys.filter { $0.tenant == tenant })
        var rows: [[Value]] = []
        for place in places.sorted(by: { $0.startMicros < $1.startMicros }).suffix(last)
        where !isExpired(place, at: now) {
            let found: [[Value]] = try read(place)
            rows += unwritten[place].map { merge(found + $0) } ?? found
        }
        return rows
    }
}
