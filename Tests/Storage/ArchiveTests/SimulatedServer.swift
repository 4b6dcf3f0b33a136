package import Base
import Catalog
import Columnar
package import ControlStore
import Platform

@testable import Archive
@testable import TableEngine

extension SQLiteControlStore: ControlSource {
    package func loadCurrent() throws(LeibrixError) -> ControlState { try load() }
}

/// What a data directory has held, oldest first. Rows and users are only added, and none twice in a simulation.
struct History {
    var moments: [(micros: Int64, rows: Set<Int64>)] = []
    var users: Set<String> = []

    var rows: Set<Int64> { moments.last?.rows ?? [] }
}

/// The shipped engine, control store and uploaders on one directory. Their rounds run only when they are called.
final class SimulatedServer {
    static let database = DatabaseName(TenantRecord(name: TenantRecord.defaultName), database: nil)

    let directory: String
    let owner: String
    let ownership: Ownership
    var history: History
    private let engine: TableEngine
    private let store: SQLiteControlStore
    private let statuses = ArchiveStatuses()
    private let uploader: DatabaseUploader?
    private let control: ControlUploader

    init(_ directory: String, owner: String, _ history: History, _ bucket: FaultyBucket) throws {
        (self.directory, self.owner, self.history) = (directory, owner, history)
        let ledger = UploadLedger(directory: directory, tracksPositions: true)
        try ledger.forgetVerdict()
        ownership = Ownership(bucket, name: owner, ledger: ledger)
        store = try SQLiteControlStore(directory: directory)
        try store.commit([.put(.tenant(TenantRecord(name: TenantRecord.defaultName)))])
        engine = try Self.openTables(directory)
        // Every round has a heartbeat and a step of the scrub, and a base is due after a few commits.
        var options = ArchiveOptions()
        (options.intervalMS, options.backlogBytes) = (0, 8_000)
        uploader = DatabaseUploader(
            Self.database, engine, bucket, ownership, home: nil, options, statuses.add(Self.database, isFollower: false)
        )
        uploader?.prepare(streams: nil)
        options.intervalMS = 3_600_000
        control = ControlUploader(store, bucket, ownership, options, statuses.add(nil, isFollower: false))
    }

    private static func openTables(_ directory: String) throws -> TableEngine {
        var configuration = TableEngineConfiguration()
        (configuration.directory, configuration.logSegmentBytes) = (directory, 64 << 10)
        (configuration.rowsPerGroup, configuration.checkpointBytes) = (2_048, 1 << 40)
        return try TableEngine(configuration)
    }

    /// Of a directory that nobody has open.
    static func rows(in directory: String) throws -> Set<Int64> {
        guard Files.exists(directory + "/tables") else { return [] }
        let engine = try openTables(directory)
        defer { engine.close() }
        let transaction = try engine.begin()
        defer { transaction.rollback() }
        transaction.beginStatement()
        var rows: Set<Int64> = []
        for table in engine.catalog.tables {
            for row in try transaction.rows(of: table.id, versionsMax: .max) ?? [] {
                if case .integer(let key)? = try transaction.values(table.id, row)?.first { rows.insert(key) }
            }
        }
        return rows
    }

    func insert(_ key: Int64, intoNewTable: Bool) throws {
        let transaction = try engine.begin()
        defer { transaction.rollback() }
        transaction.beginStatement()
        var table = engine.catalog.tables.last?.id
        if intoNewTable || table == nil {
            let id = engine.makeID()
            let column = TableColumn(attributeNumber: 1, name: "key", type: .bigInt, isNotNull: true)
            _ = try transaction.createTable(
                TableDefinition(
                    id: id, schema: "public", name: "t\(key)", columns: [column], keys: [], indexes: [], owner: "admin")
            )
            table = id
        }
        guard let table, let durability = engine.durability else { return }
        _ = try transaction.insert(table, rows: [[.integer(key)]])
        try transaction.commitBlocking(durability)
        history.moments.append((Clock.system.wallMicros(), history.rows.union([key])))
    }

    func createUser(_ name: String) throws {
        try store.commit([.put(.user(UserRecord(name: name, tenant: TenantRecord.defaultName)))])
        history.users.insert(name)
    }

    func checkpoint() throws { try engine.checkpoint() }

    /// Whether its status says that the archive has everything.
    func upload() -> Bool {
        uploader?.round()
        control.round(isLast: true)
        return statuses.all.allSatisfy { $0.figures.failures == 0 } && ownership.fence == nil
    }

    /// Without a last upload.
    func stop() {
        uploader?.willClose()
        engine.close()
        store.close()
    }
}
