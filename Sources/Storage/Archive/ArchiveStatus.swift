// How far each uploader or follower of a process is: leibrix.archive, the metrics, and the log's events.
package import Base
package import Catalog
internal import Columnar
internal import Platform

package final class ArchiveStatus: Sendable {
    package struct Figures: Sendable {
        var timeline: Int?
        var entry: Int?
        /// All that was durable at the primary at this time is in the archive, or applied here.
        package var completeMicros: Int64?
        /// Nothing is to come until the database is opened again.
        var isIdle = false
        /// When a follower last saw that. Once the database opens again, its lag counts from there.
        var seenClosedMicros: Int64 = 0
        package var backlogBytes = 0
        /// Attempts in a row that failed.
        package var failures = 0
        package var error: LeibrixError?
        var isFenced = false
        /// When the last gap within the retention ended.
        package var gapMicros: Int64?
        /// Of the backlog, given up since the last upload.
        package var droppedBytes = 0
        /// Found missing or damaged in the archive by this process.
        package var damagedObjects = 0
        package var lastCommitMicros: Int64?
        /// The database takes no writes until its head is open.
        var pausesWrites: Bool = false
        var hasLoggedPause: Bool = false
    }

    /// nil for users and definitions.
    private let name: DatabaseName?
    private let isFollower: Bool
    private let begunMicros = Clock.system.wallMicros()
    private let current = Lock(Figures())

    fileprivate init(_ name: DatabaseName?, isFollower: Bool) { (self.name, self.isFollower) = (name, isFollower) }

    package var figures: Figures { current.withLock { $0 } }

    package var lagMS: Int {
        let now = figures
        let sinceMicros: Int64 = max(now.completeMicros ?? begunMicros, now.seenClosedMicros)
        return now.isIdle ? 0 : Int(max(0, Clock.system.wallMicros() - sinceMicros) / 1_000)
    }

    func update(_ change: (inout Figures) -> Void) { current.withLock { change(&$0) } }

    var subject: LogField { .text("of", name?.description ?? "definitions") }

    /// Runs one attempt. The first of a row of failures is logged, then every 64th, and the recovery.
    func attempt(_ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        let before = figures
        do throws(LeibrixError) { try body() } catch {
            update { ($0.failures, $0.error, $0.isIdle) = ($0.failures + 1, error, false) }
            if before.failures % 64 == 0 || before.error?.code != error.code {
                Log.error(isFollower ? "archive.follow" : "archive.upload", subject, .text("error", error.description))
            }
            throw error
        }
        guard before.failures > 0 else { return }
        update { ($0.failures, $0.error) = (0, nil) }
        Log.info("archive.recovered", subject)
    }

    func noteDamage(_ object: String, count: Int = 1) {
        update { $0.damagedObjects += count }
        Log.error("archive.damaged", subject, .text("object", object), .number("objects", count))
    }

    /// A worker's blank copy of a database uploads nothing.
    fileprivate var isShown: Bool { isFollower || !figures.isIdle }

    fileprivate func row(firstDatabase: String) -> [Value] {
        let now = figures
        let working = now.completeMicros == nil && !now.isIdle ? "STARTING" : "RUNNING"
        return [
            .string(name?.tenant ?? TenantRecord.defaultName), .optional(name.map { $0.database ?? firstDatabase }),
            .string(isFollower ? "follower" : "primary"),
            .string(now.isFenced ? "FENCED" : now.failures > 0 ? "FAILING" : working),
            .optional(now.timeline.map { Int64($0) }), .optional(now.entry.map { Int64($0) }),
            .optional(micros: now.completeMicros), .integer(Int64(lagMS)), .integer(Int64(now.backlogBytes)),
            .integer(Int64(now.failures)), .optional(now.error?.message), .optional(micros: now.gapMicros),
            .integer(Int64(now.droppedBytes)), .integer(Int64(now.damagedObjects)),
        ]
    }
}

/// All of one process.
package final class ArchiveStatuses: Sendable {
    private let statuses = Lock<[DatabaseName?: ArchiveStatus]>([:])

    package init() {}

    package var all: [ArchiveStatus] { statuses.withLock { Array($0.values) } }

    /// Whether the first database of the default tenant waits for its head.
    package var pausesDefaultWrites: Bool {
        statuses.withLock { statuses in
            statuses.first { $0.key?.tenant == TenantRecord.defaultName && $0.key?.database == nil }?.value
        }?.figures.pausesWrites == true
    }

    package subscript(_ name: DatabaseName?) -> ArchiveStatus? { statuses.withLock { $0[name] } }

    /// One that a failed attempt has left goes on counting.
    package func add(_ name: DatabaseName?, isFollower: Bool) -> ArchiveStatus {
        statuses.withLock { statuses in
            let status = statuses[name] ?? ArchiveStatus(name, isFollower: isFollower)
            statuses[name] = status
            return status
        }
    }

    package func remove(_ name: DatabaseName?) { _ = statuses.withLock { $0.removeValue(forKey: name) } }

    /// leibrix.archive. `isPaused`: a restored directory, which uploads nothing.
    package func systemTable(firstDatabase: String, isPaused: Bool) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("database", .varchar), .init("role", .varchar), .init("state", .varchar),
            .init("timeline", .bigInt), .init("entry", .bigInt), .init("complete_at", .timestampTZ),
            .init("lag_ms", .bigInt), .init("backlog_bytes", .bigInt), .init("failures", .bigInt),
            .init("error", .varchar), .init("gap_at", .timestampTZ), .init("dropped_bytes", .bigInt),
            .init("damaged_objects", .bigInt),
        ]
        return SystemTable(schema: "leibrix", name: "archive", columns: columns) { [self] () throws(LeibrixError) in
            guard isPaused else { return all.filter(\.isShown).map { $0.row(firstDatabase: firstDatabase) } }
            let paused: [Value] = [.string(TenantRecord.defaultName), .null, .string("restored"), .string("PAUSED")]
            return [paused + [Value](repeating: .null, count: columns.count - paused.count)]
        }
    }
}
