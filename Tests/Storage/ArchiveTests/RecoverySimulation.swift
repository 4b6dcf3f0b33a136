// An operator's days, by seed: writes, backups, restores, copied directories, promotions, outages, power failures and
// lost objects. All directories are on one simulated disk.
//
// 1. A server that says it has uploaded everything has every row and user that the archive was known to have.
// 2. A restore has exactly the rows of its time, or is refused. It succeeds wherever `ArchiveCheck` says so.
// 3. A backup restores the rows that its server had, on whichever base it was made, and to a time exactly or not at all.
import Base
import ControlStore
import Platform
import WriteAheadLog

@testable import Archive
@testable import TableEngine

final class RecoverySimulation {
    private var chance: SeededGenerator
    private let disk: SimulatedDisk
    private let bucket = FaultyBucket()
    private var servers: [SimulatedServer] = []
    /// Of the last server that uploaded everything, at that moment.
    private var archived = History()
    /// That server's directory, until another tries to upload.
    private var writer: String?
    private var backups: [(directory: String, server: SimulatedServer)] = []
    private var isDamaged = false
    private var serial: Int64 = 0
    private var steps: [String] = []

    init(seed: UInt64) {
        chance = SeededGenerator(seed: seed)
        disk = SimulatedDisk(seed: seed)
    }

    /// An expectation on a pool's thread would belong to no test.
    private func require(_ holds: Bool, line: Int = #line) throws {
        if !holds { throw LeibrixError(.internal, "line \(line) fails after " + steps.joined(separator: ", ")) }
    }

    private func pick(_ count: Int) -> Int { Int(chance.next() % UInt64(count)) }

    private func next() -> Int64 {
        serial += 1
        return serial
    }

    private func newDirectory() -> String { "/simulated/\(next())" }

    func run() throws {
        defer { for server in servers { server.stop() } }
        servers = [try SimulatedServer(newDirectory(), owner: "first", History(), ControlState(), disk, bucket)]
        try upload(servers[0])
        for _ in 0..<40 { try step(pick(servers.count)) }
        try restoreNewest()
    }

    private func step(_ index: Int) throws {
        let server = servers[index]
        func note(_ name: String) { steps.append("\(name) \(server.directory)") }
        switch pick(28) {
        case 0..<7:
            note("write")
            try write(at: server)
        case 7..<12:
            note("upload")
            try upload(server)
        case 12:
            note("outage")
            bucket.state.withLock { [left = pick(25)] in $0.requestsLeft = left }
            try upload(server)
            bucket.state.withLock { $0.requestsLeft = .max }
        case 13, 14:
            let isClean = pick(2) == 0
            note(isClean ? "restart" : "restart without an upload")
            if isClean { try upload(server, isLast: true) } else { server.stop() }
            servers[index] = try start(like: server, in: server.directory)
        case 15, 16:
            note("clone")
            let directory = newDirectory()
            try copy(server.directory, to: directory)
            add(try start(like: server, in: directory))
        case 17...19:
            note("backup")
            try backUp(server)
        case 20:
            steps.append("restore a backup")
            try restoreSomeBackup()
        case 21...24:
            steps.append("restore")
            if pick(4) == 0 { try restoreNewest() } else { try restoreToSomeTime() }
        case 25:
            steps.append("promote")
            try promote()
        case 26:
            steps.append("power failure")
            try failPower()
        default: damage()
        }
    }

    private func add(_ server: SimulatedServer) {
        servers.append(server)
        if servers.count > 3 { servers.remove(at: pick(3)).stop() }
    }

    private func start(like server: SimulatedServer, in directory: String) throws -> SimulatedServer {
        try SimulatedServer(directory, owner: server.owner, server.history, server.store.load(), disk, bucket)
    }

    private func failPower() throws {
        for server in servers { server.disk.end() }
        disk.crash()
        for server in servers { server.stop() }
        servers = try servers.map { try start(like: $0, in: $0.directory) }
    }

    /// Below a directory.
    private func paths(in directory: String) throws -> [String] {
        try ["/tables", "/wal", "/archive-state"].flatMap { folder in
            try disk.files(in: directory + folder).map { "\(folder)/\($0)" }
        }
    }

    private func copy(_ directory: String, to target: String) throws {
        for path in try paths(in: directory) where !path.hasSuffix(".new") {
            // The log may rename a segment that it makes ahead of its use.
            if let bytes = disk.content(directory + path) { _ = try SparseCopy.write(bytes, target + path, disk) }
        }
        try disk.syncDirectory(target)
    }

    /// Each file makes the disk slower.
    private func remove(_ directory: String) throws {
        for path in try paths(in: directory) { try disk.removeFile(directory + path) }
    }

    /// Often the last one, where an archive or a backup ends.
    private func someMoment(of moments: [(micros: Int64, rows: Set<Int64>)]) -> (micros: Int64, rows: Set<Int64>) {
        moments[pick(2) == 0 ? moments.count - 1 : pick(moments.count)]
    }

    private func write(at server: SimulatedServer) throws {
        guard server.ownership.fence == nil else {
            try require((try? server.insert(next(), intoNewTable: false)) == nil)
            try require((try? server.createUser("late")) == nil)
            return
        }
        if pick(6) == 0 { return try server.createUser("u\(next())") }
        try server.insert(next(), intoNewTable: pick(8) == 0)
    }

    private func upload(_ server: SimulatedServer, isLast: Bool = false) throws {
        if writer != server.directory { writer = nil }
        guard server.upload(isLast: isLast) else { return }
        try require(server.history.rows.isSuperset(of: archived.rows))
        // With the newest snapshot the proof of who wrote it is lost, too.
        try require(isDamaged || server.history.users.isSuperset(of: archived.users))
        (archived, writer) = (server.history, server.directory)
    }

    private func backUp(_ server: SimulatedServer) throws {
        if pick(3) > 0 { try server.checkpoint() }
        let backup = newDirectory()
        _ = try TableBackup.make(data: server.directory, to: backup, base: backups.last?.directory, disk: disk)
        try require(rows(ofBackup: backup, at: .everything) == server.history.rows)
        backups.append((backup, server))
    }

    private func restoreSomeBackup() throws {
        guard !backups.isEmpty else { return }
        let (backup, server) = backups[pick(backups.count)]
        guard !server.history.moments.isEmpty else { return }
        let moment = someMoment(of: server.history.moments)
        let held = try TableBackup.verify(backup, disk: disk)
        guard (try? held.requireHeld(.time(moment.micros), subject: "the backup")) != nil else { return }
        try require(rows(ofBackup: backup, at: .time(moment.micros)) == moment.rows)
    }

    private func rows(ofBackup backup: String, at goal: TableBackup.Goal) throws -> Set<Int64> {
        let directory = newDirectory()
        _ = try TableBackup.restore(backup, to: goal, data: directory, disk: disk)
        defer { try? remove(directory) }
        return try SimulatedServer.rows(in: directory, disk)
    }

    private func damage() {
        let names = bucket.state.withLock { $0.objects.keys.sorted() }.filter { name in
            name.parts(between: "/").contains { $0 == "log" || $0 == "chunks" }
        }
        let (name, isLost, place) = (names[pick(names.count)], pick(2) == 0, pick(1 << 20))
        steps.append("\(isLost ? "lose" : "damage") \(name.suffix(20))")
        isDamaged = true
        bucket.state.withLock { state in
            guard !isLost, var bytes = state.objects[name] else {
                state.objects[name] = nil
                return
            }
            bytes[place % bytes.count] ^= 1
            state.objects[name] = bytes
        }
    }

    /// nil where it is refused.
    private func restore(until micros: Int64?) throws -> (
        directory: String, rows: Set<Int64>, definitions: ControlState
    )? {
        let (directory, store) = (newDirectory(), MemoryControlStore())
        do throws(LeibrixError) {
            _ = try ArchiveRestore(bucket, disk: disk).run(until: micros, into: store) { _ in directory }
        } catch {
            steps.append("refused: " + error.message)
            try require([.outOfRange, .corruptSegment].contains(error.code))
            return nil
        }
        return (directory, try SimulatedServer.rows(in: directory, disk), store.load())
    }

    private func restoreNewest() throws {
        let isPromised = (try? ArchiveCheck(bucket).requireNewest(cache: nil)) != nil
        try require(isPromised || isDamaged)
        guard let restored = try restore(until: nil) else { return try require(!isPromised) }
        try remove(restored.directory)
        // An upload that failed may have added to it.
        try require(restored.rows.isSuperset(of: archived.rows))
        try require(isDamaged || archived.users.isSubset(of: restored.definitions.users.keys))
    }

    private func restoreToSomeTime() throws {
        // The writer's last commits may not be uploaded yet.
        let moments = (servers.first { $0.directory == writer }?.history ?? archived).moments
        guard !moments.isEmpty else { return }
        let (micros, rows) = someMoment(of: moments)
        let reports = try ArchiveCheck(bucket).run()
        try require(isDamaged || reports.allSatisfy { $0.problems.isEmpty })
        let isPromised = reports.allSatisfy { $0.spans.contains { $0.contains(micros) } }
        guard let restored = try restore(until: micros) else { return try require(!isPromised) }
        try remove(restored.directory)
        try require(restored.rows == rows)
    }

    private func promote() throws {
        guard (try? ArchiveCheck(bucket).requireNewest(cache: nil)) != nil else { return }
        let owner = "owner \(next())"
        writer = nil
        try ArchiveRestore(bucket).takeOver(as: Ownership(bucket, name: owner))
        guard let restored = try restore(until: nil) else { return try require(false) }
        try require(restored.rows.isSuperset(of: archived.rows))
        archived.moments.append((Clock.system.wallMicros(), restored.rows))
        archived.users = Set(restored.definitions.users.keys)
        let server = try SimulatedServer(restored.directory, owner: owner, archived, restored.definitions, disk, bucket)
        // That time is in the archive only after the next upload.
        archived.moments.removeLast()
        add(server)
    }
}
