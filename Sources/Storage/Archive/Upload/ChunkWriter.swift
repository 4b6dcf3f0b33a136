// Uploads chunks once, and deletes those that no entry within the retention uses.
internal import Base
internal import Platform

final class ChunkWriter: Sendable {
    private struct State {
        /// Chunks that are in the bucket, and that the newest base or a later upload needs.
        var stored: Set<String> = []
        /// Of files that never change, by path.
        var files: [String: Chunks] = [:]
        /// While old objects are deleted: what a writer may have relied on since that began.
        var spared: Set<String>?
    }

    private let series: Series
    private let state = Lock(State())

    init(_ series: Series) { self.series = series }

    func upload(_ bytes: [UInt8]) throws(LeibrixError) -> Chunks {
        var chunks: Chunks = []
        for start in stride(from: 0, to: bytes.count, by: ArchiveLimits.chunkBytes) {
            chunks.append(try upload(chunk: Array(bytes[start..<min(start + ArchiveLimits.chunkBytes, bytes.count)])))
        }
        return chunks
    }

    /// A file that has had this `path` before is not even opened.
    func upload(_ path: String, _ open: () throws(LeibrixError) -> any DiskFile) throws(LeibrixError) -> Chunks {
        if let known = state.withLock({ $0.files[path] }) { return known }
        let file = try open()
        var chunks: Chunks = []
        for offset in stride(from: 0, to: try file.size(), by: ArchiveLimits.chunkBytes) {
            chunks.append(try upload(chunk: try file.read(ArchiveLimits.chunkBytes, at: offset)))
        }
        state.withLock { [chunks] in $0.files[path] = chunks }
        return chunks
    }

    private func upload(chunk: [UInt8]) throws(LeibrixError) -> String {
        let name = Series.name(of: chunk)
        let isStored = state.withLock { state in
            state.spared?.insert(name)
            return state.stored.contains(name)
        }
        if !isStored { try series.bucket.write("\(series.folder)/chunks/\(name)", chunk) }
        state.withLock { state in
            state.stored.insert(name)
            state.spared?.insert(name)
        }
        return name
    }

    /// From now on only the chunks of the newest base count as stored, since all others will expire.
    func rebase(on entry: Entry?) {
        let stored = entry?.chunks ?? []
        state.withLock { state in
            state.stored = stored
            state.spared?.formUnion(stored)
            state.files = state.files.filter { stored.isSuperset(of: $0.value) }
        }
    }

    /// The stored chunk that follows `name`, in a circle.
    func stored(after name: String) -> String? {
        state.withLock { state in state.stored.filter { $0 > name }.min() ?? state.stored.min() }
    }

    /// They are uploaded again when a file has their bytes.
    func forget(_ names: Set<String>) {
        state.withLock { state in
            state.stored.subtract(names)
            state.files = state.files.filter { names.isDisjoint(with: $0.value) }
        }
    }

    /// Forgets the chunks that count as stored and that the bucket does not list. Returns them.
    func forgetMissing() throws(LeibrixError) -> Set<String> {
        let stored = state.withLock { $0.stored }
        guard !stored.isEmpty else { return [] }
        let missing = stored.subtracting(try series.bucket.names(in: series.folder + "/chunks"))
        forget(missing)
        return missing
    }

    /// Deletes what no restore to `cutoff` or later needs. One call at a time, beside uploads. `confirm` throws for a
    /// writer that has lost the series.
    func expire(before cutoff: Int64, confirm: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        let bases = try series.bases()
        guard let oldest = bases.first, let kept = bases.last(where: { $0.micros <= cutoff }),
            kept.number > oldest.number
        else { return }
        state.withLock { $0.spared = $0.stored }
        defer { state.withLock { $0.spared = nil } }
        let (bucket, folder) = (series.bucket, series.folder)
        let first = bases.filter { $0.number >= kept.number }.reduce(kept.firstEntry) { min($0, $1.firstEntry) }
        // Listed before their uses, so that a chunk of a later writer is not taken for garbage.
        var unused = Set(try bucket.names(in: folder + "/chunks"))
        var expired = try bucket.names(in: folder + "/log").filter { $0 < sortable(first) }.map { "log/" + $0 }
        for name in try bucket.names(in: folder + "/uses") {
            guard name >= sortable(first) else {
                expired.append("uses/" + name)
                continue
            }
            guard let list = try bucket.read("\(folder)/uses/\(name)") else {
                throw bucket.damaged("\(folder)/uses/\(name)")
            }
            unused.subtract(String(decoding: list, as: UTF8.self).parts(between: "\n"))
        }
        try confirm()
        // Marks first, so that each that remains can be restored. The next call finds what this one leaves.
        for name in bases.filter({ $0.number < kept.number }).map(\.name) { try bucket.delete("\(folder)/\(name)") }
        for name in unused {
            // Under the lock, or an upload of the same bytes could come between the look and the deletion.
            try state.withLock { (state) throws(LeibrixError) in
                if state.spared?.contains(name) == false { try bucket.delete("\(folder)/chunks/\(name)") }
            }
        }
        for name in expired { try bucket.delete("\(folder)/\(name)") }
    }
}
