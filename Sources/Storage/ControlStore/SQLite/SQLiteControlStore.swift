// One table of records by path, and one row of numbers: schema version, fence, revision, the last version given out.
// WAL with synchronous FULL: a commit that returned survives kill -9 and power loss.
public import Base
internal import Platform

/// The embedded control store: `{data}/control.db`, and `{data}/lock` held until it is closed or goes.
public final class SQLiteControlStore: ControlStore {
    /// Grows when records or tables change so that an older release must not read them.
    public static let schemaVersion: Int64 = 1

    public let directory: String
    public let fence: Int64
    private let database: Lock<SQLiteDatabase>
    private let lock: Lock<DirectoryLock?>
    private let note: RevisionNote
    private let refusal = Lock<LeibrixError?>(nil)

    /// Opens or creates the store of a data directory.
    ///
    /// Throws `directoryLocked` when another process has it, `configuration` when a newer release wrote it, and
    /// `corruptLog` when it has lost commits.
    public init(directory: String) throws(LeibrixError) {
        try Files.createDirectory(directory)
        let loan = DiskReserve(directory).borrow()
        defer { loan?.end() }
        let lock = try DirectoryLock(directory)
        self.lock = Lock(lock)
        self.directory = directory
        let path = directory + "/control.db"
        let note = RevisionNote(of: path)
        self.note = note
        if !Files.exists(path) { try note.remove() }
        let database = try SQLiteDatabase(path, .create)
        fence = try Self.prepare(database, directory, note)
        self.database = Lock(database)
    }

    private static func prepare(_ database: SQLiteDatabase, _ directory: String, _ note: RevisionNote)
        throws(LeibrixError) -> Int64
    {
        try database.run("PRAGMA journal_mode = WAL")
        try database.run("PRAGMA synchronous = FULL")
        try database.run(
            "CREATE TABLE IF NOT EXISTS numbers (name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID")
        try database.run(
            """
            CREATE TABLE IF NOT EXISTS records (path TEXT PRIMARY KEY, kind TEXT NOT NULL, value TEXT NOT NULL, \
            revision INTEGER NOT NULL) WITHOUT ROWID
            """)
        for (name, value) in [("schema", schemaVersion), ("fence", 0), ("revision", 0), ("version", 0)] {
            try database.run("INSERT OR IGNORE INTO numbers VALUES (?1, ?2)", [.text(name), .integer(value)])
        }
        let found = try number(database, "schema")
        guard found <= schemaVersion else {
            throw LeibrixError(
                .configuration, "the data directory \(directory) was written by a newer release (schema \(found), this one knows \(schemaVersion))",
                hint: "Run the newer release, or start with another --data directory.")
        }
        try note.requireReached(by: number(database, "revision"))
        return try bump(database, "fence")
    }

    public func load() throws(LeibrixError) -> ControlState { try load(ControlScope()) }

    public func load(_ scope: ControlScope) throws(LeibrixError) -> ControlState {
        // No UTF-8 has the byte FF, so it sorts after every path with the prefix.
        let selection: String = "SELECT path, kind, value FROM records WHERE path >= ?1 AND path <"
        let nextEpochSQL: String = "\(selection) ?2 || x'ff' AND kind = 'epoch' ORDER BY path LIMIT 1"
        let prefixes: [String]? = scope.tenant.map { name, settings in
            ["tenants/\(ControlKey.part(name))/"] + settings.map { ControlKey.setting($0).path }
        }
        let omitted: Set<[UInt8]> = Set(scope.tenantsWithoutEpochs.map { Array(ControlKey.part($0).utf8) })
        return try locked { database throws(LeibrixError) in
            var state = ControlState()
            state.revision = try Self.number(database, "revision")
            var rows: [[SQLiteDatabase.Cell]] = []
            for prefix in prefixes ?? [""] {
                var from: String = prefix
                // Epochs are nearly all of a large store, and SQLite reads each record that it steps over.
                while !scope.hasEpochs || !omitted.isEmpty,
                    let path = try database.run(nextEpochSQL, [.text(from), .text(prefix)]).first?[0].text
                {
                    let tenant: [UInt8] = Array(path.utf8.dropFirst("tenants/".count).prefix { $0 != 0x2F })
                    let epochs: String = "tenants/" + String(decoding: tenant, as: UTF8.self) + "/epochs"
                    // "0" follows "/".
                    let (first, end): (String, String) = (epochs + "/", epochs + "0")
                    guard path.utf8.starts(with: first.utf8) else { break }
                    let bound: String = scope.hasEpochs && !omitted.contains(tenant) ? end : first
                    rows += try database.run("\(selection) ?2 ORDER BY path", [.text(from), .text(bound)])
                    from = end
                }
                rows += try database.run("\(selection) ?2 || x'ff' ORDER BY path", [.text(from), .text(prefix)])
            }
            for row in rows {
                guard let kind = row[1].text, let value = row[2].text, let record = ControlRecord(kind: kind, value: value) else {
                    throw LeibrixError(
                        .io, "the control store holds a record that cannot be read: \(row[0].text ?? "")",
                        hint: "Restore control.db from a backup, or start with another --data directory.")
                }
                state.add(record)
            }
            return state
        }
    }

    /// Of the last commit; far cheaper than `load`.
    package func revision() throws(LeibrixError) -> Int64 {
        try locked { database throws(LeibrixError) in try Self.number(database, "revision") }
    }

    /// From now on only loads of datasets are recorded. A commit that is under way ends first.
    package func refuseDefinitions(_ reason: LeibrixError) {
        database.withLock { _ in refusal.withLock { $0 = reason } }
    }

    private static func mayBeOfLoad(_ write: ControlWrite) -> Bool {
        switch write.key {
        case .dataset, .epoch: true
        default: false
        }
    }

    @discardableResult
    public func commit(_ writes: [ControlWrite]) throws(LeibrixError) -> Int64 {
        try writing { database throws(LeibrixError) in
            let committed: Int64 = try Self.transaction(database) { () throws(LeibrixError) in
                guard try Self.number(database, "fence") == fence else {
                    throw LeibrixError(.directoryLocked, "another process took over the data directory \(directory)")
                }
                if let reason = refusal.withLock({ $0 }), !writes.allSatisfy(Self.mayBeOfLoad) { throw reason }
                let revision = try Self.bump(database, "revision")
                for write in writes { try Self.apply(write, revision, database) }
                return revision
            }
            note.write(committed)
            return committed
        }
    }

    /// Lets the next store of the directory in; from then on commits of this one fail.
    public func close() { lock.withLock { $0 = nil } }

    /// A descriptor of the lock of those that work in the directory for this process: no other server gets in before all of them are gone.
    /// The caller closes it. Throws `directoryLocked` once it was closed.
    public func shareLock() throws(LeibrixError) -> Int32 {
        guard let lock = lock.withLock({ $0 }) else { throw LeibrixError(.directoryLocked, "the data directory \(directory) is closed") }
        return try lock.share()
    }

    public func nextVersion() throws(LeibrixError) -> Int64 {
        try writing { database throws(LeibrixError) in try Self.bump(database, "version") }
    }

    private static func apply(_ write: ControlWrite, _ revision: Int64, _ database: SQLiteDatabase) throws(LeibrixError) {
        switch write {
        case .put(let record):
            let (kind, value) = record.encoded
            try database.run(
                "INSERT OR REPLACE INTO records VALUES (?1, ?2, ?3, ?4)",
                [.text(record.key.path), .text(kind), .text(value), .integer(revision)])
        case .delete(let key):
            try database.run("DELETE FROM records WHERE path = ?1", [.text(key.path)])
        }
    }

    /// On a full disk, tries again with the reserve: DROP and REVOKE are commits of this store.
    private func writing<T>(_ body: (SQLiteDatabase) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        do throws(LeibrixError) { return try locked(body) } catch {
            // SQLite reports a full disk as an I/O error where it grows its shared memory.
            guard [.diskFull, .io].contains(error.code), let loan = DiskReserve(directory).borrow() else { throw error }
            defer { loan.end() }
            return try locked(body)
        }
    }

    private func locked<T>(_ body: (SQLiteDatabase) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let result: Result<T, LeibrixError> = database.withLock { database in
            do throws(LeibrixError) { return .success(try body(database)) } catch { return .failure(error) }
        }
        return try result.get()
    }

    private static func transaction<T>(
        _ database: SQLiteDatabase, _ body: () throws(LeibrixError) -> T
    ) throws(LeibrixError) -> T {
        try database.run("BEGIN IMMEDIATE")
        do throws(LeibrixError) {
            let result = try body()
            try database.run("COMMIT")
            return result
        } catch {
            _ = try? database.run("ROLLBACK")
            throw error
        }
    }

    private static func number(_ database: SQLiteDatabase, _ name: String) throws(LeibrixError) -> Int64 {
        try database.run("SELECT value FROM numbers WHERE name = ?1", [.text(name)]).first?.first?.integer ?? 0
    }

    private static func bump(_ database: SQLiteDatabase, _ name: String) throws(LeibrixError) -> Int64 {
        let rows = try database.run("UPDATE numbers SET value = value + 1 WHERE name = ?1 RETURNING value", [.text(name)])
        return rows.first?.first?.integer ?? 0
    }
}
