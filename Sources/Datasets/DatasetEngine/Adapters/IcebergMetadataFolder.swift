// Finds a table's current metadata file without a catalog. Writers number these files by commit, by time, or not at all,
// so the whole folder is listed and no name is guessed. Where the files contradict each other, the table is refused.
internal import Base
internal import Platform

struct IcebergMetadataFolder {
    private static let hintName: String = "version-hint.text"
    /// Files without a number that a poll looks into, the newest first.
    private static let unnumberedMax: Int = 100

    private struct Entry {
        let file: SourceFile
        /// The name before ".metadata.json".
        let stem: String
        /// This is -1 for a name without a number.
        let version: Int

        init(_ file: SourceFile) {
            (self.file, stem) = (file, String(file.name.prefix { $0 != "." }))
            version = IcebergMetadataFolder.version(stem)
        }

        /// A name without a UUID is taken atomically, so such a file is never left by a commit that failed.
        var isCommitted: Bool { version >= 0 && !stem.contains("-") }
    }

    private let folder: String
    private let lake: LoaderFiles
    private let heads: IcebergMetadataHeads
    /// These are in the order of their versions.
    private let entries: [Entry]
    private let hint: SourceFile?

    init(_ folder: String, _ lake: LoaderFiles, _ heads: IcebergMetadataHeads) throws(LeibrixError) {
        (self.folder, self.lake, self.heads) = (folder, lake, heads)
        // On a disk each file that is listed costs a system call, and most are manifests.
        let isLocal: Bool = SourceAdapters.isLocal(folder)
        let files: [SourceFile] = try lake.files(in: folder, containing: isLocal ? ".metadata.json" : "")
        hint = isLocal ? try lake.file("\(folder)/\(Self.hintName)") : files.first { $0.name == Self.hintName }
        entries = files.filter { TableFormat.iceberg.isShown(by: $0.name) && !$0.name.hasPrefix(".") }.map(Entry.init)
            .sorted { ($0.version, $0.stem) < ($1.version, $1.stem) }
    }

    /// "v5" and "00005-UUID" are version 5. A bare UUID has none, though it may begin with digits.
    private static func version(_ name: String) -> Int {
        let words: [Substring] = name.prefix { $0 != "." }.split(separator: "-")
        return words.count == 5 ? -1 : words.first.flatMap { Int($0.trimmingPrefix("v")) } ?? -1
    }

    /// `committedName` asks the table's catalog, if one is at hand. With `acceptsUncommitted` the newest file counts even
    /// where only a catalog knows whether it was committed.
    func current(committedName: () -> String?, acceptsUncommitted: Bool) throws(LeibrixError) -> SourceFile? {
        guard let highest = entries.last else { return nil }
        if let hint, var chosen = try entry(namedBy: hint) {
            // The hint is written after the commit, and a writer may fail in between.
            for next in entries where next.isCommitted && chosen.isCommitted && next.version > chosen.version {
                if next.version - 1 == chosen.version || next.file.age > hint.age { chosen = next }
            }
            try refuseNewer(than: chosen, among: entries.filter { $0.file.age >= hint.age }, isHinted: true)
            return chosen.file
        }
        if !highest.isCommitted, let name = committedName() { return try lake.file("\(folder)/\(name)") }
        // A table that was dropped and created again leaves both histories here, so some version is there twice.
        if let twins = zip(entries, entries.dropFirst()).first(where: { $0.version == $1.version }) {
            for twin in [twins.0, twins.1] { try requireSameTable(twin, highest) }
        }
        if let rival = entries.dropLast().last, rival.version == highest.version {
            throw unknown("\(rival.file.name) and \(highest.file.name) have the same version")
        }
        try refuseNewer(than: highest, among: entries, isHinted: false)
        if highest.isCommitted || acceptsUncommitted { return highest.file }
        // A table that has been put here has no catalog to ask about this folder.
        guard try heads.head(of: highest.file, lake)?.isPortable == true else {
            throw LeibrixError(
                .validationFailed,
                "\(highest.file.uri) was written for a catalog, and only that knows whether its commit has succeeded",
                hint:
                    "Read the table through its catalog (REST, Glue or SQL). To read the newest file, whose commit may "
                    + "have failed, create or alter the catalog here with the option catalog = 'none'.")
        }
        return highest.file
    }

    private func entry(namedBy hint: SourceFile) throws(LeibrixError) -> Entry? {
        let text: String = try heads.text(ofHint: hint, lake)
        return entries.first { $0.file.name == text } ?? entries.first { $0.stem == "v" + text || $0.stem == text }
    }

    /// A table that moves to another catalog is numbered from 0 again, and its hint is no longer kept. A copy has its
    /// files in any order of time, so a file's time only makes it a suspect, and its content decides.
    private func refuseNewer(than chosen: Entry, among candidates: [Entry], isHinted: Bool) throws(LeibrixError) {
        let later: Entry? = candidates.filter { $0.file.age > chosen.file.age }
            .max { ($0.file.age, $0.version) < ($1.file.age, $1.version) }
        let unlike: Entry? = candidates.last { $0.isCommitted != chosen.isCommitted && $0.version >= 0 }
        let higher: Entry? = candidates.last { $0.version > chosen.version }
        // No order is known among these. A Hadoop catalog writes one for a moment before each commit, but only its
        // writer can tell that from a commit of another catalog.
        let unnumbered: [Entry?] = entries.filter { $0.version < 0 && $0.file.name != chosen.file.name }
            .sorted { $0.file.age > $1.file.age }.prefix(Self.unnumberedMax).map { $0 }
        for case let suspect? in [later, unlike, higher] + unnumbered {
            if !isHinted { try requireSameTable(suspect, chosen) }
            guard let own = try heads.head(of: chosen.file, lake), let other = try heads.head(of: suspect.file, lake),
                !own.predecessors.contains(suspect.file.name)
            else { continue }
            let isRival: Bool =
                suspect.version < 0
                ? other.predecessors.last.map(own.predecessors.contains) ?? false
                : suspect.isCommitted == chosen.isCommitted
                    && own.predecessors.contains { Self.version($0) == suspect.version }
            let hasLost: Bool = isRival && other.sequenceNumber <= own.sequenceNumber
            guard other.predecessors.contains(chosen.file.name) || other.updatedMS > own.updatedMS && !hasLost else {
                continue
            }
            let role: String = isHinted ? "to which \(Self.hintName) leads" : "which has the highest version"
            throw unknown("\(suspect.file.name) is newer than \(chosen.file.name), \(role)")
        }
    }

    private func requireSameTable(_ first: Entry, _ second: Entry) throws(LeibrixError) {
        guard let one = try heads.head(of: first.file, lake)?.table,
            let other = try heads.head(of: second.file, lake)?.table,
            one != other
        else { return }
        throw LeibrixError(
            .validationFailed, "\(folder) has the metadata of several tables (their table-uuid differs)",
            hint: "Read it through its catalog (REST, Glue or SQL), or delete the dropped table's metadata files.")
    }

    private func unknown(_ cause: String) -> LeibrixError {
        LeibrixError(
            .validationFailed, "the current metadata file in \(folder) is not known: \(cause)",
            hint: "Read the table through its catalog (REST, Glue or SQL), which knows what was committed, "
                + "or delete the file of a commit that failed.")
    }
}
