// Takes a database out of its tenant's home, into a home of its own at the same worker. Every call blocks.
//
//   1. Write a marker with the new home's id beside the database's folder, at the primary and its standby. No worker
//      opens a marked database, and whichever is the primary of a home with a marker performs the remaining steps.
//   2. Name the new home in the database's entry. Gateways now wait for that home.
//   3. Close the database. Both copies of the tenant's home have every acknowledged commit, and get no more.
//   4. Copy the folder as the new home's first copy, which writes the home's record. Two workers may get this far, one
//      after the other: either copy is complete, and the record takes the first.
//   5. Once there is a record, delete the folder, and the marker last.
//
// Each step may be repeated, so a crash at any point only delays the move.
internal import Backups
internal import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import ServerConfiguration
internal import Session
internal import StreamEngine

struct DatabaseDetach {
    private static let markerSuffix = ".moving"
    private static let recordWaitMS = 10_000
    private static let pollMS = 50
    private static let pieceBytes = 4 << 20

    let tenants: TenantService
    let homes: HomeKeeper

    static func marker(of folder: String) -> String { folder + markerSuffix }

    /// Throws `notReady` for a database that must not be opened from its folder in the tenant's home.
    static func checkStillHere(_ name: String, of tenant: String, in folder: String, _ view: ClusterView)
        throws(LeibrixError)
    {
        let hasOwnHome = view.parts(of: tenant, kind: .database).contains { $0.home.part?.name == name }
        guard hasOwnHome || Files.exists(marker(of: folder)) else { return }
        throw LeibrixError(.notReady, "database \"\(name)\" is moving to a home of its own", hint: "Connect again.")
    }

    /// Throws `notReady` unless the tenant's home is open here.
    func markedDatabases(of tenant: String) throws(LeibrixError) -> [String] {
        let folder = try homes.storage(of: tenant).folder + "/databases"
        guard Files.exists(folder) else { return [] }
        return try Files.list(folder).filter { $0.name.hasSuffix(Self.markerSuffix) }
            .compactMap { Hexadecimal.decode(String($0.name.dropLast(Self.markerSuffix.count))) }
    }

    func run(_ name: String, of tenant: String) throws(LeibrixError) {
        try tenants.changing { () throws(LeibrixError) in
            let storage = try homes.storage(of: tenant)
            let folder = DataLayout.folder(of: name, in: storage.folder)
            if Files.exists(Self.marker(of: folder)) { return try finish(name, of: tenant, id: nil, storage) }
            guard let entry = tenants.principals.tenant(tenant)?.database(name) else {
                throw LeibrixError(.undefinedDatabase, "database \"\(name)\" does not exist")
            }
            guard entry.homeID == nil else { return }
            try checkFeasible(name, folder)
            try finish(name, of: tenant, id: HomeFolder.makeID(), storage)
        }
    }

    func resume(_ tenant: String) throws(LeibrixError) {
        try tenants.changing { () throws(LeibrixError) in
            for name in try markedDatabases(of: tenant) {
                try finish(name, of: tenant, id: nil, try homes.storage(of: tenant))
            }
        }
    }

    /// There is no way back from the marker, so what would keep the database closed is refused before it.
    private func checkFeasible(_ name: String, _ folder: String) throws(LeibrixError) {
        let bytes = try Self.size(of: folder)
        guard let free = Files.freeBytes(at: tenants.directory), free < bytes * 2 else { return }
        throw LeibrixError(
            .limitExceeded, "worker \(homes.member.name) has too little free disk space to copy database \"\(name)\"",
            hint: "Free \(ByteSize.spelled(Int64(bytes * 2))) there.")
    }

    /// `id`: nil for the marker's.
    private func finish(_ name: String, of tenant: String, id: String?, _ storage: TenantStorage) throws(LeibrixError) {
        let folder = DataLayout.folder(of: name, in: storage.folder)
        let marker = Self.marker(of: folder)
        let id = if let id { id } else { String(decoding: try Files.read(marker), as: UTF8.self) }
        let (home, place) = (HomeID(tenant, .database(name, id: id)), TenantPlace(tenant, database: name))
        // Written again when resuming: a former primary, whose first write never reached its successor, fails here.
        try storage.disk.createDirectory(storage.folder + "/databases")
        try storage.disk.replaceFile(marker, with: Array(id.utf8))
        fault("detach-marked")
        let isNew = try homes.stored(home).record == nil
        let isCurrent = isNew ? try record(home) : false
        fault("detach-recorded")
        if let open = tenants.opened(place), open.homeID.part == nil { tenants.closeEngines(at: [place]) }
        if isCurrent { try seed(home, from: folder) }
        fault("detach-seeded")
        try storage.disk.removeTree(folder)
        try storage.disk.removeFile(marker)
        try storage.disk.syncDirectory(storage.folder + "/databases")
        Log.info("database.detached", .text("tenant", tenant), .text("database", name))
    }

    /// False if the name belongs to a later database by now. Throws while the store has no database of that name:
    /// it may have lost its records, and only a home's own record deletes files.
    private func record(_ home: HomeID) throws(LeibrixError) -> Bool {
        let name = home.part?.name ?? ""
        func entry() -> DatabaseRecord? { tenants.principals.tenant(home.tenant)?.database(name) }
        if let known = entry(), known.homeID == nil {
            try DatabaseLifecycle(tenants: tenants, homes: homes).alterDatabases(of: home.tenant) { databases in
                for index in databases.indices where databases[index].name == name && databases[index].homeID == nil {
                    databases[index].homeID = home.part?.id
                }
            }
        }
        guard let id = entry()?.homeID else { throw LeibrixError(.notReady, "\(home) is not in the cluster's store") }
        return id == home.part?.id
    }

    private func seed(_ home: HomeID, from folder: String) throws(LeibrixError) {
        try homes.seed(home) { (target) throws(LeibrixError) in
            // A database that nobody has connected to has no files.
            if Files.exists(folder) { try Self.copy(folder, to: target) }
            // The tenant's home may have moved meanwhile, and its copy here been deleted.
            guard Files.exists(Self.marker(of: folder)) else {
                throw homes.view.unavailability(of: HomeID(home.tenant))
            }
        }
        for _ in 0..<Self.recordWaitMS / Self.pollMS {
            if try homes.stored(home).record != nil { return }
            Pause.milliseconds(Self.pollMS)
        }
        throw homes.view.unavailability(of: home)
    }

    private func fault(_ point: String) {
        if Environment.variables["LEIBRIX_FAULT"] == point { ProcessEnd.now(137) }
    }

    private static func size(of path: String) throws(LeibrixError) -> Int {
        guard let status = Files.status(path) else { return 0 }
        guard status.isDirectory else { return status.size }
        var bytes = 0
        for entry in try Files.list(path) { bytes += try size(of: path + "/" + entry.name) }
        return bytes
    }

    /// Durably, into a folder that exists.
    private static func copy(_ folder: String, to target: String) throws(LeibrixError) {
        for entry in try Files.list(folder) {
            let (from, to) = (folder + "/" + entry.name, target + "/" + entry.name)
            if entry.isDirectory {
                try Files.createDirectory(to)
                try copy(from, to: to)
                continue
            }
            let source = try File(from, .read)
            let file = try File(to, .create)
            for offset in stride(from: 0, to: try source.size(), by: pieceBytes) {
                let piece = try source.read(pieceBytes, at: offset)
                try unsafe file.write(piece.span.bytes, at: offset)
            }
            try file.sync()
        }
        try Files.syncDirectory(of: target + "/.")
    }
}
