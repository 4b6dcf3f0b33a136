// An operator's days, by seed: writes, backups, restores, copied directories, promotions, outages and lost objects.
//
// 1. A server that says it has uploaded everything has every row and user that the archive was known to have.
// 2. A restore has exactly the rows of its time, or is refused. It succeeds wherever `ArchiveCheck` says so.
// 3. A backup restores the rows that its server had, on whichever base it was made.
import Base
import ControlStore
import Glibc
import Platform
import Testing

@testable import Archive
@testable import TableEngine

private final class Simulation {
    private var chance: SeededGenerator
    private let root: String
    private let bucket = FaultyBucket()
    private var servers: [SimulatedServer] = []
    /// Of the last server that uploaded everything, at that moment.
    private var archived = History()
    private var backups: [String] = []
    private var isDamaged = false
    private var serial: Int64 = 0
    private var steps: [String] = []

    init(seed: UInt64) {
        chance = SeededGenerator(seed: seed)
        root = "/tmp/leibrix-recovery-\(Random.integer(UInt64.self))"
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

    private func newDirectory() -> String { "\(root)/\(next())" }

    func run() throws {
        defer {
            for server in servers { server.stop() }
            try? Files.removeTree(root)
        }
        servers = [try SimulatedServer(newDirectory(), owner: "first", History(), bucket)]
        try upload(servers[0])
        for _ in 0..<40 { try step(pick(servers.count)) }
        try restoreNewest()
    }

    private func step(_ index: Int) throws {
        let server = servers[index]
        func note(_ name: String) { steps.append("\(name) \(server.directory.dropFirst(root.count + 1))") }
        switch pick(24) {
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
        case 13:
            note("restart")
            server.stop()
            servers[index] = try SimulatedServer(server.directory, owner: server.owner, server.history, bucket)
        case 14, 15:
            note("clone")
            let directory = newDirectory()
            try copy(server.directory, to: directory)
            add(try SimulatedServer(directory, owner: server.owner, server.history, bucket))
        case 16...19:
            note("backup")
            try backUp(server)
        case 20, 21:
            steps.append("restore")
            if pick(2) == 0 { try restoreNewest() } else { try restoreToSomeTime() }
        case 22:
            steps.append("promote")
            try promote()
        default: damage()
        }
    }

    private func add(_ server: SimulatedServer) {
        servers.append(server)
        if servers.count > 3 { servers.remove(at: pick(3)).stop() }
    }

    private func copy(_ path: String, to target: String) throws {
        try Files.createDirectory(target)
        for entry in try Files.list(path) where !entry.name.hasSuffix(".new") {
            let (from, to) = (path + "/" + entry.name, target + "/" + entry.name)
            if entry.isDirectory {
                try copy(from, to: to)
            } else if let bytes = try? Files.read(from) {
                // The log may rename a segment that it makes ahead of its use.
                try Files.replace(to, with: bytes)
            }
        }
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

    private func upload(_ server: SimulatedServer) throws {
        guard server.upload() else { return }
        try require(server.history.rows.isSuperset(of: archived.rows))
        // With the newest snapshot the proof of who wrote it is lost, too.
        try require(isDamaged || server.history.users.isSuperset(of: archived.users))
        archived = server.history
    }

    private func backUp(_ server: SimulatedServer) throws {
        if pick(3) > 0 { try server.checkpoint() }
        let (backup, restored) = (newDirectory(), newDirectory())
        _ = try TableBackup.make(data: server.directory, to: backup, base: backups.last)
        _ = try TableBackup.restore(backup, to: .everything, data: restored)
        try require(SimulatedServer.rows(in: restored) == server.history.rows)
        backups.append(backup)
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
    private func restore(until micros: Int64?) throws -> (directory: String, rows: Set<Int64>, users: Set<String>)? {
        let directory = newDirectory()
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        do throws(LeibrixError) {
            _ = try ArchiveRestore(bucket).run(until: micros, into: store) { _ in directory }
        } catch {
            steps.append("refused: " + error.message)
            try require([.outOfRange, .corruptSegment].contains(error.code))
            return nil
        }
        return (directory, try SimulatedServer.rows(in: directory), Set(try store.load().users.keys))
    }

    private func restoreNewest() throws {
        let isPromised = (try? ArchiveCheck(bucket).requireNewest(cache: nil)) != nil
        try require(isPromised || isDamaged)
        guard let restored = try restore(until: nil) else { return try require(!isPromised) }
        // An upload that failed may have added to it.
        try require(restored.rows.isSuperset(of: archived.rows))
        try require(isDamaged || restored.users.isSuperset(of: archived.users))
    }

    private func restoreToSomeTime() throws {
        guard !archived.moments.isEmpty else { return }
        let (micros, rows) = archived.moments[pick(archived.moments.count)]
        let reports = try ArchiveCheck(bucket).run()
        try require(isDamaged || reports.allSatisfy { $0.problems.isEmpty })
        let isPromised = reports.allSatisfy { $0.spans.contains { $0.contains(micros) } }
        guard let restored = try restore(until: micros) else { return try require(!isPromised) }
        try require(restored.rows == rows)
    }

    private func promote() throws {
        guard (try? ArchiveCheck(bucket).requireNewest(cache: nil)) != nil else { return }
        let owner = "owner \(next())"
        try ArchiveRestore(bucket).takeOver(as: Ownership(bucket, name: owner))
        guard let restored = try restore(until: nil) else { return try require(false) }
        try require(restored.rows.isSuperset(of: archived.rows))
        archived.moments.append((Clock.system.wallMicros(), restored.rows))
        archived.users = restored.users
        let server = try SimulatedServer(restored.directory, owner: owner, archived, bucket)
        // That time is in the archive only after the next upload.
        archived.moments.removeLast()
        add(server)
    }
}

@Suite struct RecoverySimulationTests {
    private static let isSoak = unsafe getenv("LEIBRIX_SOAK") != nil
    private static let pool = BlockingPool(name: "simulation", threads: 2)

    @Test(arguments: 0..<UInt64(isSoak ? 2_000 : 12)) func restoresAreExactOrRefused(seed: UInt64) async throws {
        try await Self.pool.run { () throws(LeibrixError) in
            do { try Simulation(seed: seed).run() } catch { throw LeibrixError(.internal, "seed \(seed): \(error)") }
        }
    }
}
