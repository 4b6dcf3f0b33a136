// Databases as they come and go. A database's files are made before its record and go after it, so that a server that is killed in between finds
// either a whole database or files that are nobody's, which go when it starts.
internal import Backups
package import Base
package import Catalog
internal import ClusterStore
internal import ControlStore
internal import Platform
internal import Session
internal import StreamEngine
internal import TableEngine

extension TenantService {
    private static let farewellMS = 2_000

    /// Files of databases that have no record go. Before anybody is connected. Blocks.
    func removeForeignDatabases(of tenant: TenantRecord) throws(LeibrixError) {
        let known = Set(tenant.databases.map { DataLayout.folder(of: tenant.name, database: $0.name, directory) })
        let folder = DataLayout.folder(of: tenant.name, directory) + "/databases"
        guard Files.exists(folder) else { return }
        for entry in try Files.list(folder) where !known.contains("\(folder)/\(entry.name)") { try Files.removeTree("\(folder)/\(entry.name)") }
    }

    package func createDatabase(_ database: DatabaseRecord, of tenant: String, copying source: String?) throws(LeibrixError) {
        var database = database
        database.id = HomeFolder.makeID()
        if let homes {
            return try DatabaseLifecycle(tenants: self, homes: homes).create(database, of: tenant, copying: source)
        }
        let storage = try storage(of: tenant)
        try changing { () throws(LeibrixError) in
            let folder = DataLayout.folder(of: database.name, in: storage.folder)
            // Another session may have made it since the statement looked.
            guard self.principals.tenant(tenant)?.database(database.name) == nil else {
                throw Self.exists(database.name)
            }
            try self.removeFiles(folder, storage)
            do throws(LeibrixError) {
                if let source { try self.copy(source, of: tenant, to: folder, storage) }
                try self.principals.alterDatabases(of: tenant) { (databases) throws(LeibrixError) in
                    guard !databases.contains(where: { $0.name == database.name }) else {
                        throw Self.exists(database.name)
                    }
                    databases.append(database)
                }
                // The tenant's other databases have less of its memory now.
                do throws(LeibrixError) { if let record = self.principals.tenant(tenant) { try self.tenantAltered(record) } } catch {
                    try self.forget(database.name, of: tenant)
                    throw error
                }
            } catch {
                try? storage.disk.removeTree(folder)
                throw error
            }
        }
    }

    package static func exists(_ database: String) -> LeibrixError {
        LeibrixError(
            .duplicateObject, "database \"\(database)\" already exists", hint: "Choose another name.", sqlState: "42P04"
        )
    }

    package func dropDatabase(_ name: String, of tenant: String, isForced: Bool) throws(LeibrixError) {
        if let homes, try DatabaseLifecycle(tenants: self, homes: homes).drop(name, of: tenant, isForced: isForced) {
            return
        }
        try dropFromTenantHome(name, of: tenant, isForced: isForced)
    }

    func dropFromTenantHome(_ name: String, of tenant: String, isForced: Bool) throws(LeibrixError) {
        try changing { () throws(LeibrixError) in
            guard self.homes == nil || self.principals.tenant(tenant)?.database(name)?.homeID == nil else {
                throw LeibrixError(
                    .serializationFailure, "database \"\(name)\" has moved meanwhile", hint: "Run the statement again.")
            }
            let (place, storage) = (TenantPlace(tenant, database: name), try self.storage(of: tenant))
            if let open = self.opened(place) { try self.emptied(open.sql, name, isForced: isForced) }
            try self.forget(name, of: tenant)
            self.remove(place)
            try self.removeFiles(DataLayout.folder(of: name, in: storage.folder), storage)
            if let record = self.principals.tenant(tenant) { try self.tenantAltered(record) }
        }
    }

    private func removeFiles(_ folder: String, _ storage: TenantStorage) throws(LeibrixError) {
        try storage.disk.removeTree(folder)
        if Files.exists(DatabaseDetach.marker(of: folder)) {
            try storage.disk.removeFile(DatabaseDetach.marker(of: folder))
        }
    }

    private func forget(_ name: String, of tenant: String) throws(LeibrixError) {
        try principals.alterDatabases(of: tenant) { $0.removeAll { $0.name == name } }
    }

    func changing(_ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        let result = databaseChanges.withLock { _ -> Result<Void, LeibrixError> in
            do throws(LeibrixError) { return .success(try body()) } catch { return .failure(error) }
        }
        try result.get()
    }

    /// Nobody is connected to it when this returns, and nobody can connect.
    func emptied(_ server: SQLServer, _ name: String, isForced: Bool) throws(LeibrixError) {
        server.stopAccepting()
        if isForced { server.terminateOwnSessions() }
        // Who has just gone may still be on the way out.
        let end = Clock.system.monotonicNanos() + UInt64(Self.farewellMS) * 1_000_000
        while server.ownSessionCount > 0, Clock.system.monotonicNanos() < end { Pause.milliseconds(5) }
        let count = server.ownSessionCount
        guard count > 0 else { return }
        server.acceptAgain()
        throw LeibrixError(
            .objectInUse, "database \"\(name)\" is being accessed by other users",
            detail: count == 1 ? "There is 1 other session using the database." : "There are \(count) other sessions using the database.",
            hint: "Close them, or DROP DATABASE … WITH (FORCE).", sqlState: "55006")
    }

    /// A backup of the source, restored.
    private func copy(_ name: String, of tenant: String, to folder: String, _ storage: TenantStorage) throws(LeibrixError) {
        let source = try open(TenantPlace(tenant, database: name))
        try emptied(source.sql, name, isForced: false)
        defer { source.sql.acceptAgain() }
        let backup = folder + ".copy"
        try storage.disk.createDirectory(folder)
        try storage.disk.removeTree(backup)
        defer { try? storage.disk.removeTree(backup) }
        _ = try TableBackup.make(data: source.folder, to: backup, disk: storage.disk)
        _ = try TableBackup.restore(backup, to: .everything, data: folder, disk: storage.disk)
    }
}
