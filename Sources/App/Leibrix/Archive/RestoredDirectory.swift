// `leibrix restore URL` and `leibrix resume`.
internal import Archive
package import Base
internal import ControlStore
internal import Platform

package enum RestoredDirectory {
    /// Restores an archive into an empty directory, up to a time in microseconds or to its end, and leaves it paused.
    /// Returns a line for each database. Changes nothing in the archive. Blocks.
    package static func make(from url: String, until micros: Int64?, _ configuration: Configuration)
        throws(LeibrixError) -> [String]
    {
        let (directory, bucket) = (try directory(configuration), try configuration.integrations.archive.bucket(at: url))
        try Files.createDirectory(directory)
        guard try Files.list(directory).allSatisfy({ $0.name == "lost+found" }) else {
            throw LeibrixError(.duplicateObject, "\(directory) is not empty", hint: "Restore into a new directory.")
        }
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        do throws(LeibrixError) {
            try DirectoryRole.restoring.assign(to: directory)
            let restored = try ArchiveRestore(bucket).run(until: micros, into: store) {
                TenantParts.folder(of: $0.tenant, database: $0.database, directory)
            }
            try DirectoryRole.paused.assign(to: directory)
            return restored.map {
                "\($0.name.description): restored" + ($0.lastMicros.map { ", last commit at \(timeText($0))" } ?? "")
            }
        } catch {
            for entry in (try? Files.list(directory)) ?? [] where entry.name != "lost+found" {
                try? Files.removeTree(directory + "/" + entry.name)
            }
            throw error
        }
    }

    /// Ends the pause of a directory that no server has. `takesOver`: it becomes the owner of `archive.url`, which
    /// fences the present one. Blocks.
    package static func resume(_ configuration: Configuration, takesOver: Bool) throws(LeibrixError) {
        let (directory, settings) = (try directory(configuration), configuration.integrations.archive)
        guard try DirectoryRole.of(directory) == .paused else {
            throw LeibrixError(
                .configuration, "\(directory) is not paused",
                hint: "Give a directory that leibrix restore made of an archive.")
        }
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        if takesOver {
            guard let url = settings.url else {
                throw LeibrixError(
                    .configuration, "--take-over needs archive.url", hint: "Give the archive's settings, as for serve.")
            }
            let bucket = try settings.bucket(at: url)
            try ArchiveRestore(bucket).takeOver(as: Ownership(bucket, name: try OwnerName.of(directory)))
        }
        try DirectoryRole.remove(from: directory)
    }

    private static func directory(_ configuration: Configuration) throws(LeibrixError) -> String {
        guard let directory = configuration.dataDirectory else {
            throw LeibrixError(.configuration, "--data is missing", hint: "See --help.")
        }
        return Files.absolute(directory)
    }
}

extension Configuration {
    /// Lets the server follow an archive: a promotion needs `restart`.
    package mutating func allowFollowing(restart: @escaping @Sendable () -> Void) {
        integrations.archive.restart = restart
    }
}
