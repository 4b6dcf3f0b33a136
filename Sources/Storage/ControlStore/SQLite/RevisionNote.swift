// The file `control.db-revision`: the last revision that was committed, in 20 digits. SQLite takes a damaged frame of its
// log for the log's end, and silently drops the commits behind it. The note is written after each commit and never
// synced, so it may be older than the store but never newer.
internal import Base
internal import Platform

struct RevisionNote: Sendable {
    private let store: String
    private var path: String { store + "-revision" }

    init(of store: String) { self.store = store }

    /// A failure leaves an older note.
    func write(_ revision: Int64) {
        let bytes = Array(padded(Int(revision), 20).utf8)
        guard let file = try? File(path, Files.exists(path) ? .write : .create) else { return }
        try? unsafe file.write(bytes.span.bytes, at: 0)
    }

    func remove() throws(LeibrixError) { try Files.remove(path) }

    func requireReached(by revision: Int64) throws(LeibrixError) {
        guard let bytes = try? Files.read(path), let noted = Int64(String(decoding: bytes, as: UTF8.self)),
            noted > revision
        else { return }
        throw LeibrixError(
            .corruptLog, "\(store) has lost its last \(noted - revision) changes of users and definitions",
            detail: "Its log was damaged or removed, or an older file was put in its place.",
            hint: "Restore a backup or the archive. To go on without those changes, delete \(path).")
    }
}
