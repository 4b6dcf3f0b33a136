// What the clients of a soak share: the server, how many answers there were, what each client is doing, and what went wrong.
import Platform
import Foundation
import PostgresClient
import Synchronization

final class SoakRun: Sendable {
    let server: ServerProcess
    let seed: UInt64
    private let answers = Atomic(0)
    private let isOver = Atomic(false)
    private let notes = Mutex(Notes())
    private let clients = DispatchGroup()

    private struct Notes {
        var doing: [String: String] = [:]
        var failures: [String] = []
    }

    /// Errors that a client may meet here: its own cancelling, a name that somebody else has just dropped, a busy server. Anything of class XX
    /// is none of them.
    static let wrongClasses: Set<String> = ["XX"]

    init(_ server: ServerProcess, seed: UInt64) {
        self.server = server
        self.seed = seed
    }

    var isRunning: Bool { !isOver.load(ordering: .relaxed) }
    var answered: Int { answers.load(ordering: .relaxed) }
    var failures: [String] { notes.withLock { $0.failures } }

    /// One more client has got what it waited for.
    func answer() { answers.add(1, ordering: .relaxed) }

    func fail(_ reason: String) {
        notes.withLock { notes in if notes.failures.count < 50 { notes.failures.append(reason) } }
    }

    /// `body` again and again on a thread of its own, each time with a connection or more of its own.
    func start(_ name: String, _ number: Int, _ body: @escaping @Sendable (inout SoakClient) throws -> Void) {
        clients.enter()
        Thread.detachNewThread { [self] in
            defer { clients.leave() }
            var client = SoakClient(run: self, name: "\(name) \(number)", random: SeededRandom(seed: seed &+ UInt64(truncatingIfNeeded: "\(name)\(number)".utf8.reduce(7) { $0 &* 31 &+ Int($1) })))
            while isRunning {
                do {
                    try body(&client)
                } catch let error as ClientError {
                    judge(error, client)
                } catch { fail("\(client.name): \(error)") }
            }
            doing(client.name, nil)
        }
    }

    private func judge(_ error: ClientError, _ client: SoakClient) {
        if let server = error.server {
            answer()
            if Self.wrongClasses.contains(String(server.sqlState.prefix(2))) { fail("\(client.name): \(client.last): \(error)") }
        } else if isRunning {
            fail("\(client.name): \(client.last): \(error)")
            // A server that is gone would be asked a million times.
            usleep(100_000)
        }
    }

    func doing(_ client: String, _ what: String?) { notes.withLock { $0.doing[client] = what } }

    /// Lets the clients go on for so long. Ends sooner, with a failure, when for 5 s nobody got any answer.
    func watch(seconds: Double) {
        let end = Date().addingTimeInterval(seconds)
        while Date() < end, failures.isEmpty, isAlive() {}
        isOver.store(true, ordering: .relaxed)
        while clients.wait(timeout: .now() + .milliseconds(1)) == .timedOut {
            guard isAlive() else { break }
        }
    }

    /// The short form runs beside other tests, where only a standstill is told from a busy machine.
    private static let silenceSecondsMax = SoakTests.environment["LEIBRIX_SOAK"] == nil ? 60.0 : 5.0

    /// Whether somebody is answered within the time that clients have patience for. The server ends with the last hope, so that its clients do.
    private func isAlive() -> Bool {
        let before = answered
        let silence = Date()
        while answered == before {
            if clients.wait(timeout: .now() + .milliseconds(20)) == .success { return true }
            guard Date().timeIntervalSince(silence) > Self.silenceSecondsMax else { continue }
            let waiting = notes.withLock { $0.doing }.sorted { $0.key < $1.key }.map { "\($0.key): \($0.value)" }
            fail("nobody was answered for \(Self.silenceSecondsMax) s; they wait for\n\(waiting.joined(separator: "\n"))\n\(server.logTail())")
            server.kill()
            return false
        }
        return true
    }
}

/// One client's thread: its choices come from the seed.
struct SoakClient {
    let run: SoakRun
    let name: String
    var random: SeededRandom
    private(set) var last = ""
    /// Names that nobody else uses.
    private var made = 0

    init(run: SoakRun, name: String, random: SeededRandom) {
        self.run = run
        self.name = name
        self.random = random
    }

    mutating func connect(user: String = "admin", password: String? = nil) throws -> PostgresConnection {
        note("connect")
        let connection = try run.server.connect(user: user, password: password)
        run.answer()
        return connection
    }

    mutating func note(_ what: String) {
        last = what
        run.doing(name, what)
    }

    @discardableResult
    mutating func query(_ connection: PostgresConnection, _ sql: String) throws -> [StatementResult] {
        note(sql)
        let results = try connection.query(sql)
        run.answer()
        return results
    }

    mutating func freshName(_ prefix: String) -> String {
        made += 1
        return "\(prefix)_\(name.filter { $0.isLetter || $0.isNumber })_\(made)"
    }

    /// Sends a statement and waits for nothing.
    mutating func send(_ connection: PostgresConnection, _ sql: String) throws {
        note(sql)
        let length = UInt32(sql.utf8.count + 5)
        try connection.sendRaw([UInt8(ascii: "Q")] + (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - 8 * UInt32($0))) } + Array(sql.utf8) + [0])
    }
}
