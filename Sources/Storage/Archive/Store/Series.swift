// One database's part of an archive. docs/contributing/formats/archive.md has the layout.
//
// Entries are numbered without gaps, and created only where the number is free. So there is one history, and a writer
// learns at its next entry that another has written.
internal import Base
package import Catalog
internal import Columnar
internal import Platform
internal import Reactor

/// A tenant's database; nil is its first.
package struct DatabaseName: Hashable, Sendable {
    package let tenant: String
    package let database: String?
    /// A database that is dropped and created again has another series, so that it never has the old one's rows.
    private let id: String?

    package init(_ tenant: TenantRecord, database: String?) {
        (self.tenant, self.database, id) = (tenant.name, database, database.flatMap { tenant.database($0)?.id })
    }

    package static func all(of tenant: TenantRecord) -> [DatabaseName] {
        [DatabaseName(tenant, database: nil)] + tenant.databases.map { DatabaseName(tenant, database: $0.name) }
    }

    /// In an archive, and among a follower's files.
    package var folder: String {
        "databases/\(Value.hexadecimal(tenant.utf8))/\(database.map { Value.hexadecimal($0.utf8) } ?? "first")"
            + (id.map { "-" + $0 } ?? "")
    }

    package var description: String { "tenant \(tenant)" + (database.map { ", database \($0)" } ?? "") }
}

/// The chunks of a file, by their SHA-256.
typealias Chunks = [String]

struct Series: Sendable {
    /// What the name of an object in `bases` says of the entry that has a base.
    struct BaseMark {
        let number: Int
        let firstEntry: Int
        let micros: Int64

        var name: String { "bases/\(sortable(number))-\(firstEntry)-\(micros)" }
    }

    let bucket: any Bucket
    let folder: String
    /// Where its files are downloaded.
    let disk: any Disk

    init(_ bucket: any Bucket, _ name: DatabaseName, disk: any Disk = LinuxDisk()) {
        (self.bucket, folder, self.disk) = (bucket, name.folder, disk)
    }

    func name(ofEntry number: Int) -> String { "\(folder)/log/\(sortable(number))" }

    func entry(_ number: Int) throws(LeibrixError) -> Entry? {
        guard let bytes = try bucket.read(name(ofEntry: number)) else { return nil }
        guard let entry = Entry(decoding: bytes), entry.number == number else {
            throw bucket.damaged(name(ofEntry: number))
        }
        return entry
    }

    func required(_ number: Int) throws(LeibrixError) -> Entry {
        guard let entry = try entry(number) else { throw bucket.damaged(name(ofEntry: number)) }
        return entry
    }

    /// Throws unless it has its base: the number of a lost entry may have been given to another.
    func entry(marked mark: BaseMark) throws(LeibrixError) -> Entry {
        let entry = try required(mark.number)
        guard entry.base != nil else { throw bucket.damaged(name(ofEntry: mark.number)) }
        return entry
    }

    /// Whether an entry of that number was written. The head knows of one that has been lost since.
    func hasUsed(_ number: Int) throws(LeibrixError) -> Bool {
        if try bucket.read(name(ofEntry: number)) != nil { return true }
        let head = try unlessDamaged { () throws(LeibrixError) in try self.head() }
        return head?.next ?? 0 > number
    }

    /// False where its number is taken.
    func append(_ entry: Entry) throws(LeibrixError) -> Bool {
        let chunks = entry.chunks
        if !chunks.isEmpty {
            // First, so that no entry names chunks which look unused. A loser of the number must not replace the list.
            let list = Array(chunks.sorted().joined(separator: "\n").utf8)
            try bucket.write("\(folder)/uses/\(sortable(entry.number))-\(Self.name(of: list).prefix(16))", list)
        }
        return try bucket.create(name(ofEntry: entry.number), entry.encoded)
    }

    /// nil before the first. The head and the bases say where to begin looking.
    func last() throws(LeibrixError) -> Entry? {
        let head = try unlessDamaged { () throws(LeibrixError) in try self.head() }
        let known = max((head?.next ?? 1) - 1, try bases().last?.number ?? 0)
        var last = known > 0 ? try required(known) : nil
        while let next = try entry((last?.number ?? 0) + 1) { last = next }
        return last
    }

    func head() throws(LeibrixError) -> Head? { try Head.read(folder, bucket) }

    /// Ascending. A writer that died after an entry has left no mark of it.
    func bases() throws(LeibrixError) -> [BaseMark] {
        try bucket.names(in: folder + "/bases").compactMap { name in
            let numbers = name.parts(between: "-").compactMap { Int($0) }
            return numbers.count == 3
                ? BaseMark(number: numbers[0], firstEntry: numbers[1], micros: Int64(numbers[2])) : nil
        }
    }

    /// Ends the present writer's turn.
    func fence(epoch: Int) throws(LeibrixError) {
        guard try head() != nil else { return }
        var last = try last()
        while last?.epoch ?? 0 < epoch {
            var fence = Entry(number: (last?.number ?? 0) + 1, epoch: epoch, timeline: 0, writer: "")
            (fence.commit, fence.completeMicros) = (last?.commit ?? 0, last?.completeMicros ?? 0)
            fence.gapMicros = last?.gapMicros
            last = try append(fence) ? fence : try entry(fence.number) ?? last
        }
    }

    /// Outside the series' folder, whose loss would otherwise look like a database that never held anything.
    var markerName: String { "\(ControlSeries.folder)/series/\(Self.name(of: Array(folder.utf8)).prefix(32))" }

    /// For a series without an entry. Throws unless nothing was ever uploaded to it.
    func requireNeverBegun() throws(LeibrixError) {
        // In this order: a writer makes the head first.
        let isMarked = try bucket.read(markerName) != nil
        if try head() != nil { throw notUploaded }
        if isMarked { throw bucket.damaged(folder) }
    }

    var notUploaded: LeibrixError {
        LeibrixError(
            .notReady, "the first upload to \(bucket.location)/\(folder) has not finished",
            hint: "leibrix.archive on the primary shows its state.")
    }
}

// MARK: Chunks

extension Series {
    static func name(of chunk: [UInt8]) -> String { Value.hexadecimal(Digest.sha256(chunk)) }

    func chunk(_ name: String) throws(LeibrixError) -> [UInt8] {
        let object = "\(folder)/chunks/\(name)"
        guard let bytes = try bucket.read(object), Self.name(of: bytes) == name else { throw bucket.damaged(object) }
        return bytes
    }

    func bytes(_ chunks: Chunks) throws(LeibrixError) -> [UInt8] {
        var all: [UInt8] = []
        for name in chunks { all += try chunk(name) }
        return all
    }

    func records(of entry: Entry) throws(LeibrixError) -> [ArchivedRecord] {
        let payload = entry.payloadChunks.isEmpty ? entry.payload : try bytes(entry.payloadChunks)
        guard let records = ArchivedRecord.all(in: payload) else { throw bucket.damaged(name(ofEntry: entry.number)) }
        return records
    }

    /// Makes the file durable. One with the same bytes at `cached` is moved there instead.
    func download(_ chunks: Chunks, to path: String, cached: String?) throws(LeibrixError) {
        try disk.createDirectory(parentFolder(of: path))
        if let cached, (try? self.chunks(ofFile: cached)) == chunks {
            guard cached != path else { return }
            try disk.renameFile(cached, to: path)
            return try disk.syncDirectory(parentFolder(of: path))
        }
        try disk.install(path) { (file) throws(LeibrixError) in
            for name in chunks {
                let bytes = try chunk(name)
                try unsafe file.write(bytes.span.bytes, at: try file.size())
            }
        }
    }

    /// Throws unless `download` would succeed.
    func check(_ chunks: Chunks, cached: String?) throws(LeibrixError) {
        if let cached, (try? self.chunks(ofFile: cached)) == chunks { return }
        for name in chunks { _ = try chunk(name) }
    }

    private func chunks(ofFile path: String) throws(LeibrixError) -> Chunks {
        let file = try disk.openFile(path, .read)
        var chunks: Chunks = []
        for offset in stride(from: 0, to: try file.size(), by: ArchiveLimits.chunkBytes) {
            chunks.append(Self.name(of: try file.read(ArchiveLimits.chunkBytes, at: offset)))
        }
        return chunks
    }
}

/// So that listings are in the order of the numbers.
func sortable(_ number: Int) -> String { padded(number, 12) }
