package import Base
internal import Catalog
internal import Platform

/// The places in a data directory, which a backup and a restore repeat.
package enum DataLayout {
    package static let streamDefinitionsFile: String = "streams.json"

    /// Where the tables of a tenant's database are: the default tenant's first ones in the directory itself.
    package static func folder(of tenant: String, database: String? = nil, _ directory: String) -> String {
        folder(of: database, in: tenant == TenantRecord.defaultName ? directory : directory + "/" + folder(of: tenant))
    }

    package static func folder(of database: String?, in tenantFolder: String) -> String {
        database.map { tenantFolder + "/databases/" + hexadecimal($0) } ?? tenantFolder
    }

    /// The same inside of a data directory or a backup. A tenant's name may hold anything: its folder is called by the
    /// name's bytes.
    package static func folder(of tenant: String) -> String { "tenants/" + hexadecimal(tenant) }

    package static func isBackup(_ directory: String) -> Bool {
        // One that an earlier release has served is a data directory by now.
        Files.exists(directory + "/" + BackupContents.name) && !Files.exists(directory + "/lock")
    }

    /// Whether a worker has used the directory, or the one of which it is a backup.
    package static func isWorkers(_ directory: String) -> Bool {
        ["homes", "parts", "cluster.secret", "cluster.sessions"].contains { Files.exists("\(directory)/\($0)") }
    }

    /// Before a worker writes anything: it would serve none of a single server's tables, and replace its definitions.
    package static func requireFitForWorker(_ directory: String) throws(LeibrixError) {
        _ = try DirectoryRole.of(directory)
        let signs: [String] = ["tables", "tenants", "databases", "uploads", "archive-origin", "follower"]
        guard !isWorkers(directory), signs.contains(where: { Files.exists("\(directory)/\($0)") }) else { return }
        throw LeibrixError(
            .configuration, "\(directory) is a single server's data directory, which a worker cannot use",
            hint: "Give the worker an empty directory. leibrix cluster restore brings this one, or an archive, "
                + "into the cluster.")
    }

    package static func hexadecimal(_ name: String) -> String {
        name.utf8.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
