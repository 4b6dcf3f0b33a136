// What a data directory is to an archive, in small files of their own, since this is needed before the control store.
package import Archive
package import Base
internal import Columnar
internal import Platform

/// The file `archive-role`. A directory without it is an ordinary primary's.
package enum DirectoryRole: String {
    case follower
    /// It owns the archive, and has yet to restore it.
    case promoting
    /// A primary, which may still be started with `follow`.
    case promoted
    /// `leibrix restore` has not finished.
    case restoring
    /// Restored: mirrors, sources, sinks, uploads and `retain` rest until `leibrix resume`.
    case paused

    private static func path(_ directory: String) -> String { directory + "/archive-role" }

    /// Throws for a backup, which a server would change, and whose sinks it would not pause.
    package static func of(_ directory: String) throws(LeibrixError) -> DirectoryRole? {
        if DataLayout.isBackup(directory) {
            throw LeibrixError(
                .configuration, "\(directory) is a backup", hint: "Make a data directory of it with leibrix restore.")
        }
        guard Files.exists(path(directory)) else { return nil }
        guard let role = DirectoryRole(rawValue: String(decoding: try Files.read(path(directory)), as: UTF8.self))
        else {
            throw LeibrixError(
                .configuration, "\(path(directory)) is damaged, or of a newer release",
                hint: "Restore the archive again.")
        }
        return role
    }

    package func assign(to directory: String) throws(LeibrixError) {
        try Files.replace(Self.path(directory), with: Array(rawValue.utf8))
    }

    /// The last step of a restore.
    static func finishRestore(of directory: String, resumes: Bool) throws(LeibrixError) {
        if resumes { try remove(from: directory) } else { try paused.assign(to: directory) }
    }

    package static func remove(from directory: String) throws(LeibrixError) {
        try Files.remove(path(directory))
        try Files.syncDirectory(of: path(directory))
    }
}

/// The file `archive-owner`: the name under which a directory owns an archive. Backups leave it out.
package enum OwnerName {
    /// Makes one unless there is one. A worker is `given` its cluster's.
    package static func of(_ directory: String, given: String? = nil) throws(LeibrixError) -> String {
        let path = directory + "/archive-owner"
        if !Files.exists(path) {
            try Files.replace(path, with: Array((given ?? Value.hexadecimal(Random.bytes(16))).utf8))
        }
        return String(decoding: try Files.read(path), as: UTF8.self)
    }

    /// A name that no copy of the directory has.
    static func renew(in directory: String) throws(LeibrixError) -> String {
        try Files.remove(directory + "/archive-owner")
        return try of(directory)
    }
}

/// The file `archive-origin`: the `ArchiveOrigin` of the archive that a directory was restored from, or follows.
package enum DirectoryOrigin {
    /// Blocks.
    package static func note(_ bucket: any Bucket, in directory: String) throws(LeibrixError) {
        guard let name = try ArchiveOrigin(bucket).name else { return }
        try Files.replace(directory + "/archive-origin", with: Array(name.utf8))
    }

    /// Before a take-over: a wrong URL would fence another system's primary, and replace its newest state. A restored
    /// backup has neither file, and may take any archive over. Blocks.
    package static func require(_ bucket: any Bucket, of directory: String) throws(LeibrixError) {
        let paths = [directory + "/archive-origin", directory + "/archive-owner"].filter { Files.exists($0) }
        guard !paths.isEmpty, try ArchiveOrigin(bucket).name != nil else { return }
        for path in paths {
            let name = String(decoding: try Files.read(path), as: UTF8.self)
            if try Ownership(bucket, name: name).isAmongOwners() { return }
        }
        let names = paths.joined(separator: " and ")
        throw LeibrixError(
            .objectInUse, "\(bucket.location) is not the archive that \(directory) comes from",
            hint: "Check the URL. To replace that archive's newest state all the same, delete \(names).")
    }
}
