import Base
import Catalog
import Columnar
import ControlStore
import Platform

@testable import Archive
@testable import TableEngine

/// What a data directory has held, oldest first. Rows and users are only added, and none twice in a simulation.
struct History {
    var moments: [(micros: Int64, rows: Set<Int64>)] = []
    var users: Set<String> = []

    var rows: Set<Int64> { moments.last?.rows ?? [] }
}

/// The shipped engine and uploaders on one directory of a simulated disk. Their rounds run only when they are called.
final class SimulatedServer {
    static let database = DatabaseName(TenantRecord(name: TenantRecord.defaultName), database: nil)

    let directory: String
    let owner: String
    let ownership: Ownership
    var history: History
    private let engine: TableEngine
    let store: MemoryControlStore
    let disk: ProcessDisk
    private let statuses = ArchiveStatuses()
    private let uploader: DatabaseUploader?
    private let control: ControlUploader

    init(
        _ directory: String, owner: String, _ history: History, _ definitions: ControlState, _ machine: SimulatedDisk,
        _ bucket: FaultyBucket
    ) throws {
        let disk = ProcessDisk(machine)
        (self.directory, self.owner, self.history, self.disk) = (directory, owner, history, disk)
        let ledger = UploadLedger(directory: directory, tracksPositions: true, disk: disk)
        try ledger.forgetVerdict()
        ownership = Ownership(bucket, name: owner, ledger: ledger)
        store = MemoryControlStore(definitions)
        try store.commit([.put(.tenant(TenantRecord(name: TenantRecord.defaultName)))])
        engine = try Self.openTables(directory, disk)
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

    private static func openTables(_ directory: String, _ disk: any Disk) throws -> TableEngine {
        var configuration = TableEngineConfiguration()
        (configuration.directory, configuration.disk, configuration.logSegmentBytes) = (directory, disk, 8 << 10)
        (configuration.rowsPerGroup, configuration.checkpointBytes) = (2_048, 1 << 40)
        return try TableEngine(configuration)
    }

    /// Of a directory that nobody has open.
    static func rows(in directory: String, _ disk: any Disk) throws -> Set<Int64> {
        let engine = try openTables(directory, disk)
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
    func upload(isLast: Bool = false) -> Bool {
        if isLast { stop() }
        uploader?.round(closing: isLast ? false : nil)
        control.round(isLast: true)
        // Sessions ask for the fence themselves. The engine learns of it in its own next round.
        if ownership.fence != nil { uploader?.round() }
        return statuses.all.allSatisfy { $0.figures.failures == 0 } && ownership.fence == nil
    }

    /// Without a last upload.
    func stop() {
        uploader?.willClose()
        engine.close()
    }
}
