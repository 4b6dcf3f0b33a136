// Users, tenants, catalogs and datasets in an archive: `control/log/N` has all of them as of one time.
package import Base
internal import Catalog
package import ControlStore
internal import Platform
internal import WriteAheadLog

package struct ControlSnapshot: Sendable {
    /// Streams are defined in their database's entries, since they must fit its logs.
    private static let streamsPrefix = "stream/"

    var number = 0
    var micros: Int64 = 0
    /// Where it is not known when the records changed: the last time of the previous snapshot's.
    var sinceMicros: Int64?
    var epoch = 0
    var process: String?
    package private(set) var records: [ControlKey: ControlRecord] = [:]

    /// Without what one server has loaded of datasets.
    package init(_ state: ControlState) {
        var all: [ControlRecord] = state.tenants.values.map { .tenant($0.onOneServer) }
        all += state.users.values.map { .user($0) }
        all += state.catalogs.values.map { .catalog($0) }
        all += state.datasets.values.filter(\.spec.isNamed).map {
            .dataset(DatasetRecord(spec: $0.spec.onOneServer, createdMicros: $0.createdMicros))
        }
        all += state.settings.filter { !$0.key.hasPrefix(Self.streamsPrefix) }.map {
            .setting(name: $0.key, value: $0.value)
        }
        for record in all { records[record.key] = record }
    }

    var origin: Origin { Origin(number: number, epoch: epoch, process: process) }

    mutating func remove(_ name: DatabaseName) {
        guard case .tenant(var tenant)? = records[.tenant(name.tenant)] else { return }
        tenant.databases.removeAll { $0.name == name.database }
        records[.tenant(name.tenant)] = .tenant(tenant)
    }

    package var databases: [DatabaseName] {
        records.values.flatMap { record -> [DatabaseName] in
            guard case .tenant(let tenant) = record else { return [] }
            return DatabaseName.all(of: tenant)
        }.sorted { $0.folder < $1.folder }
    }

    /// What gives a store these records. A dataset keeps what the store has loaded of it, unless it was made anew.
    /// Deletions come first, and users go before their tenants and come after them.
    package func writes(to state: ControlState) -> [ControlWrite] {
        let present = ControlSnapshot(state).records
        var deleted = present.keys.filter { records[$0] == nil }
        var written: [ControlRecord] = []
        for record in records.values where present[record.key] != record {
            guard case .dataset(let wanted) = record, var known = state.datasets[wanted.spec.key] else {
                written.append(record)
                continue
            }
            if known.createdMicros != wanted.createdMicros { deleted.append(record.key) }
            known.spec = wanted.spec
            written.append(known.createdMicros == wanted.createdMicros ? .dataset(known) : record)
        }
        return deleted.sorted { $0.rank > $1.rank }.map { .delete($0) }
            + written.sorted { $0.key.rank < $1.key.rank }.map { .put($0) }
    }

    var encoded: [UInt8] {
        let json: JSON = [
            "version": 1, "time": .integer(micros), "records": .array(records.values.map { ControlWrite.put($0).json }),
            "since": .optional(sinceMicros), "epoch": .integer(Int64(epoch)), "process": .optional(process),
        ]
        return Self.sealed(Array(json.text().utf8.dropLast()))
    }

    /// Ends the object with a member of fixed length: the checksum of the bytes before it.
    private static func sealed(_ bytes: [UInt8]) -> [UInt8] {
        bytes + ",\"crc32c\":\"\(padded(Int(LogChecksum.crc32c(bytes, from: 0)), 10))\"}".utf8
    }

    init?(number: Int, decoding bytes: [UInt8]) {
        guard let json = try? JSON.parse(utf8: bytes), json["version"]?.integer == 1,
            let micros = json["time"]?.integer,
            let items = json["records"]?.array,
            json["crc32c"]?.string == nil && json["epoch"]?.count == nil
                || bytes == Self.sealed(Array(bytes.dropLast(Self.sealed([]).count)))
        else { return nil }
        (self.number, self.micros, sinceMicros) = (number, micros, json["since"]?.integer)
        (epoch, process) = (json["epoch"]?.count ?? 0, json["process"]?.string)
        for item in items {
            guard case .put(let record)? = ControlWrite(json: item) else { return nil }
            records[record.key] = record
        }
    }
}

extension ControlKey {
    /// Records refer only to those of lower ranks.
    fileprivate var rank: Int {
        switch self {
        case .tenant: 0
        case .user: 1
        case .catalog: 2
        default: 3
        }
    }
}

extension DatasetSpec {
    /// Followers and restored directories are single servers, which hold a dataset whole.
    fileprivate var onOneServer: DatasetSpec {
        var spec = self
        (spec.sharding, spec.binding) = (nil, DatasetBinding())
        return spec
    }
}

extension TenantRecord {
    fileprivate var onOneServer: TenantRecord {
        var tenant = self
        for place in databases.indices { tenant.databases[place].homeID = nil }
        return tenant
    }
}

package struct ControlSeries: Sendable {
    static let folder = "control"

    let bucket: any Bucket

    package init(_ bucket: any Bucket) { self.bucket = bucket }

    func name(_ number: Int) -> String { "\(Self.folder)/log/\(sortable(number))" }

    func numbers() throws(LeibrixError) -> [Int] { try bucket.names(in: Self.folder + "/log").compactMap { Int($0) } }

    func snapshot(_ number: Int) throws(LeibrixError) -> ControlSnapshot {
        guard let bytes = try bucket.read(name(number)), let snapshot = ControlSnapshot(number: number, decoding: bytes)
        else { throw bucket.damaged(name(number)) }
        return snapshot
    }

    /// nil where it is missing or damaged.
    func intact(_ number: Int) throws(LeibrixError) -> ControlSnapshot? {
        try unlessDamaged { () throws(LeibrixError) in try snapshot(number) }
    }

    /// 0 for an empty archive. The head knows of a newest snapshot that has been lost.
    func lastNumber() throws(LeibrixError) -> Int {
        let head = try unlessDamaged { () throws(LeibrixError) in try self.head() }
        return max((head?.next ?? 1) - 1, try numbers().last ?? 0)
    }

    /// nil for an empty archive.
    package func latest() throws(LeibrixError) -> ControlSnapshot? {
        let number = try lastNumber()
        return number > 0 ? try snapshot(number) : nil
    }

    /// The last time at which the newest snapshot is known to have been current.
    func completeMicros(of latest: ControlSnapshot) throws(LeibrixError) -> Int64 {
        let head = try unlessDamaged { () throws(LeibrixError) in try self.head() }
        return max(latest.micros, head?.next == latest.number + 1 ? head?.micros ?? 0 : 0)
    }

    /// The last intact one of `numbers` that is not later; nil where all are.
    func snapshot(at micros: Int64, among numbers: [Int]) throws(LeibrixError) -> ControlSnapshot? {
        var (numbers, found) = (numbers, ControlSnapshot?.none)
        while !numbers.isEmpty {
            let middle = numbers.count / 2
            guard let candidate = try intact(numbers[middle]) else {
                numbers.remove(at: middle)
                continue
            }
            if candidate.micros <= micros { found = candidate }
            numbers = Array(candidate.micros <= micros ? numbers[(middle + 1)...] : numbers[..<middle])
        }
        return found
    }

    /// Ends the present writer's turn, with a copy of its last snapshot. Returns that.
    func fence(epoch: Int) throws(LeibrixError) -> ControlSnapshot? {
        while var copy = try latest() {
            if copy.epoch >= epoch { return copy }
            copy.micros = try completeMicros(of: copy)
            (copy.number, copy.sinceMicros, copy.epoch, copy.process) = (copy.number + 1, nil, epoch, nil)
            if try bucket.create(name(copy.number), copy.encoded) { return copy }
        }
        return nil
    }

    func head() throws(LeibrixError) -> Head? { try Head.read(Self.folder, bucket) }

    package var empty: LeibrixError {
        LeibrixError(
            .notReady, "\(bucket.location) holds no archive",
            hint: "Give the archive.url of a server that has uploaded.")
    }

    /// Deletes the snapshots that no restore to `cutoff` or later needs, and the databases that they alone name.
    func expire(before cutoff: Int64) throws(LeibrixError) {
        let numbers = try numbers()
        guard let kept = try snapshot(at: cutoff, among: numbers), kept.number != numbers.first else { return }
        var dropped = Set<DatabaseName>()
        for number in numbers where number < kept.number { dropped.formUnion(try intact(number)?.databases ?? []) }
        for number in numbers where number >= kept.number && !dropped.isEmpty {
            // A damaged one may have named any of them.
            dropped.subtract(try intact(number)?.databases ?? Array(dropped))
        }
        for database in dropped {
            let series = Series(bucket, database)
            // It was closed a little later, or one of its name has just been made: the next call tells.
            guard try series.head()?.micros ?? 0 <= cutoff else { return }
            try bucket.delete(series.markerName)
            let names = try bucket.names(in: series.folder).sorted { $0 == "head" && $1 != "head" }
            for name in names { try bucket.delete("\(series.folder)/\(name)") }
        }
        try expireUploads(of: numbers.filter { $0 < kept.number }, keeping: numbers.filter { $0 >= kept.number })
        for number in numbers where number < kept.number { try bucket.delete(name(number)) }
    }

    private func expireUploads(of expired: [Int], keeping kept: [Int]) throws(LeibrixError) {
        var unused = Set<String>()
        for number in expired { unused.formUnion(UploadedFiles(try intact(number)).folders) }
        for number in kept where !unused.isEmpty {
            unused.subtract(try intact(number).map { UploadedFiles($0).folders } ?? unused)
        }
        for folder in unused {
            for name in try bucket.names(in: folder) { try bucket.delete("\(folder)/\(name)") }
        }
    }
}
