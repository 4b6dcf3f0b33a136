// `leibrix restore URL`, `leibrix verify URL` and `leibrix resume`.
package import Archive
package import Base
package import ControlStore
internal import Platform
package import ServerConfiguration

package enum RestoredDirectory {
    /// Restores an archive into an empty directory, up to a time in microseconds or to its end, and leaves it paused
    /// unless it `resumes`. Returns a line for each database. Changes nothing in the archive. Blocks.
    package static func make(
        from url: String, until micros: Int64?, isPartial: Bool, resumes: Bool, _ configuration: Configuration
    ) throws(LeibrixError) -> [String] {
        let directory = try directory(configuration)
        let bucket = try configuration.integrations.archive.bucket(at: url, outlastsOutage: true)
        try Files.createDirectory(directory)
        guard try Files.list(directory).allSatisfy({ $0.name == "lost+found" }) else {
            throw LeibrixError(.duplicateObject, "\(directory) is not empty", hint: "Restore into a new directory.")
        }
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        do throws(LeibrixError) {
            try DirectoryRole.restoring.assign(to: directory)
            let restored = try ArchiveRestore(bucket).run(until: micros, isPartial: isPartial, into: store) {
                DataLayout.folder(of: $0.tenant, database: $0.database, directory)
            }
            let damage: [LeibrixError] = try restoreUploads(from: bucket, store, into: directory)
            if let first = damage.first, !isPartial {
                throw LeibrixError(first.code, first.message, hint: "--partial restores all but this file.")
            }
            try DirectoryOrigin.note(bucket, in: directory)
            try DirectoryRole.finishRestore(of: directory, resumes: resumes)
            return restored.map { outcome in
                if let refusal = outcome.refusal { return "\(outcome.name.description): left out: \(refusal.message)" }
                let last = outcome.lastMicros.map { ", last commit at \(timeText($0))" } ?? ""
                return "\(outcome.name.description): restored" + last
            } + damage.map { "left out: " + $0.message }
        } catch {
            for entry in (try? Files.list(directory)) ?? [] where entry.name != "lost+found" {
                try? Files.removeTree(directory + "/" + entry.name)
            }
            throw error
        }
    }

    /// Downloads the uploaded files that a restored store lists. Returns the errors of the damaged ones. Blocks.
    package static func restoreUploads(from bucket: any Bucket, _ store: any ControlStore, into directory: String)
        throws(LeibrixError) -> [LeibrixError]
    {
        let damage: [LeibrixError] = try UploadedFiles(try store.load()).restore(from: bucket, into: directory)
        try UploadCatalogs.relocate(in: directory, store, servedAt: directory)
        return damage
    }

    package static func pauseNotice(_ directory: String) -> String {
        "Mirrors, sources, sinks, uploads and retain are paused until leibrix resume --data \(directory)"
    }

    /// Reads a whole archive. Returns the lines of a report, and how many objects are missing or damaged. Blocks.
    package static func verify(_ url: String, _ configuration: Configuration) throws(LeibrixError)
        -> (lines: [String], problems: Int)
    {
        let bucket = try configuration.integrations.archive.bucket(at: url, outlastsOutage: true)
        let reports = try ArchiveCheck(bucket).run()
        var lines: [String] = []
        for report in reports {
            lines.append(report.subject + (report.spans.isEmpty ? ": no time can be restored" : ":"))
            for (index, span) in report.spans.enumerated() {
                if index > 0 {
                    lines.append(
                        "  gap from \(timeText(report.spans[index - 1].upperBound)) to \(timeText(span.lowerBound))")
                }
                lines.append("  restorable from \(timeText(span.lowerBound)) to \(timeText(span.upperBound))")
            }
            lines += report.problems.map { "  " + $0 }
        }
        let uploads: [String] = try UploadedFiles.check(bucket).map(\.message)
        return (lines + uploads, reports.reduce(uploads.count) { $0 + $1.problems.count })
    }

    /// Ends the pause of a directory that no server has. `takesOver`: it becomes the owner of `archive.url`, which
    /// fences the present one; so can a primary's directory that was fenced. Blocks.
    package static func resume(_ configuration: Configuration, takesOver: Bool) throws(LeibrixError) {
        let (directory, settings) = (try directory(configuration), configuration.integrations.archive)
        let role = try DirectoryRole.of(directory)
        let isPrimary = (role == nil || role == .promoted) && Files.exists(directory + "/" + ControlStoreCopy.fileName)
        guard role == .paused || takesOver && isPrimary else {
            throw LeibrixError(
                .configuration, "\(directory) is not paused",
                hint: "Give a directory that leibrix restore has made.")
        }
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        if takesOver {
            guard let url = settings.url else {
                throw LeibrixError(
                    .configuration, "--take-over needs archive.url", hint: "Give the archive's settings, as for serve.")
            }
            let bucket = try settings.bucket(at: url, outlastsOutage: true)
            try DirectoryOrigin.require(bucket, of: directory)
            // For another attempt, since the name that proved it is replaced.
            try DirectoryOrigin.note(bucket, in: directory)
            try ArchiveRestore(bucket).takeOver(as: Ownership(bucket, name: try OwnerName.renew(in: directory)))
            // A tenant without a folder is not opened, so the archive would keep the rows that it got later.
            for tenant in try ArchiveRestore(bucket).uploadedTenants() {
                let folder = DataLayout.folder(of: tenant, database: nil, directory)
                try Files.createDirectory(folder)
                try Files.syncDirectory(of: folder)
            }
        }
        if role == .paused { try DirectoryRole.remove(from: directory) }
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
