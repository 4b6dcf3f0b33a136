package import Base

/// An Avro file that was cut between two blocks is still valid, so only the file that names it can show the loss.
package enum IcebergTruncation {
    /// Throws `validationFailed` for a manifest with both fewer live files and fewer bytes than its list states.
    /// One figure alone may be a writer's mistake: a tool that rewrites paths, for example, can leave the old length.
    package static func check(
        manifest location: String, liveFiles: Int, stated: (liveFiles: Int128, bytes: Int64), _ files: any LakeFiles
    ) throws(LeibrixError) {
        guard liveFiles < stated.liveFiles, try files.head(of: location, bytesMax: 1).size < stated.bytes else {
            return
        }
        throw error("the manifest \(location) is truncated: it has \(liveFiles) of its \(stated.liveFiles) files")
    }

    /// What a row of `IcebergManifestList.relation` states. A list of version 1 may lack the counts, which are 0 then.
    package static func stated(by row: JSON) -> (liveFiles: Int128, bytes: Int64) {
        let added: Int64 = row["added_files_count"]?.integer ?? 0
        let existing: Int64 = row["existing_files_count"]?.integer ?? 0
        return (Int128(added) + Int128(existing), row["manifest_length"]?.integer ?? 0)
    }

    /// Throws `validationFailed` for an empty list of a snapshot that has added files. Nothing states a list's length.
    package static func check(listOf snapshot: JSON, manifests: Int) throws(LeibrixError) {
        let added: Int = snapshot["summary"]?["added-data-files"]?.string.flatMap { Int($0) } ?? 0
        guard manifests == 0, added > 0, let path = snapshot["manifest-list"]?.string else { return }
        throw error("the manifest list \(path) is truncated: it is empty, though its snapshot has added files")
    }

    private static func error(_ message: String) -> LeibrixError {
        LeibrixError(
            .validationFailed, message, hint: "Restore the file, or roll the table back to a snapshot without it.")
    }
}
