internal import Base
internal import SQLSyntax

/// One query as a client sent it.
struct Sample: Equatable {
    var sql: String
    var parameters: [String?] = []
    /// The statements that give a transaction its session's settings, by the setting's name.
    var settings: [String: String] = [:]

    /// The role comes last, since it may not be allowed to set the others.
    var setup: [String] {
        settings.filter { $0.key != "role" }.values.sorted() + (settings["role"].map { [$0] } ?? [])
    }

    fileprivate var texts: [String] { [sql] + parameters.map { $0 ?? "" } + setup }
    fileprivate var bytes: Int { texts.reduce(0) { $0 + $1.utf8.count } }

    /// With constants in the place of parameters. Like those, a quoted constant takes its type from its context.
    func inlined(unquotingNumbers: Bool = false) throws -> Sample {
        let text = try SQLText(sql)
        var (result, copied): (String, Int) = ("", 0)
        for token in text.tokens {
            guard let number = text.parameterNumber(token), number <= parameters.count else { continue }
            let constant: String? = parameters[number - 1].map { value in
                let isNumber: Bool = Double(value) != nil && value.allSatisfy("-.0123456789".contains)
                return unquotingNumbers && isNumber ? "(\(value))" : sqlString(value)
            }
            result += text.string(copied..<token.start) + (constant ?? "NULL")
            copied = token.end
        }
        return Sample(sql: result + text.string(copied..<text.bytes.count), settings: settings)
    }
}

/// Queries that differ only in their constants.
struct QueryShape {
    var calls: Int = 0
    private var ranked: [(rank: UInt64, sample: Sample)] = []

    var samples: [Sample] { ranked.map(\.sample) }

    /// Keeps the distinct samples with the smallest hashes: an even choice from the whole input, and the same in each
    /// run. One with settings that no other has is preferred. Returns by how many bytes the samples have grown.
    fileprivate mutating func offer(_ sample: Sample, samplesMax: Int) -> Int {
        var rank: UInt64 = 0xCBF2_9CE4_8422_2325
        for text in sample.texts {
            for byte in text.utf8 { rank = (rank ^ UInt64(byte)) &* 0x100_0000_01B3 }
        }
        // FNV-1a leaves a text's last bytes in the low bits.
        rank = (rank ^ rank >> 32) &* 0x9E37_79B9_7F4A_7C15
        guard !ranked.contains(where: { $0.rank == rank && $0.sample == sample }) else { return 0 }
        ranked.insert((rank, sample), at: ranked.firstIndex { $0.rank > rank } ?? ranked.count)
        guard ranked.count > samplesMax else { return sample.bytes }
        let repeated: Int? = ranked.indices.last { place in
            ranked[..<place].contains { $0.sample.settings == ranked[place].sample.settings }
        }
        return sample.bytes - ranked.remove(at: repeated ?? samplesMax).sample.bytes
    }
}

enum SkipReason: String, CaseIterable {
    case write = "writes and locks"
    case session = "settings and transaction control"
    case notQuery = "other commands"
    case otherDatabase = "in other databases"
    case noParameters = "without their parameters' values"
    case tooLong = "too long"
    case overLimit = "beyond the limit of shapes"
    case unreadable = "unreadable lines"
    case volatile = "with volatile functions"
    case introspection = "about the server itself"
    case failsAtSource = "failing at PostgreSQL"
}

/// The shapes of an input's queries, with a few samples of each.
package struct Workload {
    var format: InputFormat = .sql
    /// In the order of their first calls.
    private(set) var shapes: [QueryShape] = []
    private(set) var skipped: [SkipReason: Int] = [:]
    private let database: String
    private let samplesMax: Int
    private var places: [String: Int] = [:]
    private var sampleBytes: Int = 0
    private var sessions: [String: LoggedSession] = [:]
    private var sessionBytes: Int = 0
    private var messages: Int = 0

    /// Entries of a log that name another database are skipped.
    package init(database: String, samplesMax: Int) { (self.database, self.samplesMax) = (database, samplesMax) }

    mutating func skip(_ reason: SkipReason) { skipped[reason, default: 0] += 1 }

    mutating func add(_ entry: LogEntry) {
        if let sql = entry.statement {
            guard entry.database.isEmpty || entry.database == database else { return skip(.otherDatabase) }
            if entry.isCut { skip(.tooLong) } else { add(sql, entry.parameters, session: entry.session) }
        } else if entry.isSessionBoundary {
            _ = takeSession(entry.session)
        } else if entry.severity == "ERROR", var session = takeSession(entry.session) {
            session.failed(entry.failedStatement)
            keep(session, as: entry.session)
        }
    }

    /// One message, which may have several statements.
    mutating func add(_ sql: String, _ parameters: [String?] = [], session id: String = "") {
        // The protocol's strings end at a zero byte.
        guard !sql.utf8.contains(0), let statements = try? splitStatements(sql) else { return skip(.unreadable) }
        var session: LoggedSession = takeSession(id) ?? LoggedSession()
        session.beginMessage(sql)
        for text in statements.lazy.compactMap({ try? SQLText($0.sql) }) {
            if session.apply(text, parameters) { skip(.session) } else { add(text, parameters, session.settings) }
        }
        session.endMessage()
        keep(session, as: id)
    }

    private mutating func add(_ statement: SQLText, _ parameters: [String?], _ settings: [String: String]) {
        var text: SQLText = statement
        // BI tools read through cursors.
        if text.word(at: 0) == "declare", let place = text.find(["for"], in: text.places) {
            text = (try? SQLText(text.string(text.span(place + 1, text.places.upperBound)))) ?? text
        }
        guard !text.writes else { return skip(.write) }
        guard text.isQuery else { return skip(.notQuery) }
        guard text.tokens.allSatisfy({ text.parameterNumber($0) ?? 0 <= parameters.count }) else {
            return skip(.noParameters)
        }
        let key: String = text.shape
        let hasRoom: Bool = sampleBytes < ComparisonLimits.sampleBytesMax
        let place: Int = places[key] ?? shapes.count
        if place == shapes.count {
            guard hasRoom, place < ComparisonLimits.shapesMax else { return skip(.overLimit) }
            places[key] = place
            shapes.append(QueryShape())
            sampleBytes += key.utf8.count
        }
        shapes[place].calls += 1
        let sample = Sample(sql: text.string(0..<text.bytes.count), parameters: parameters, settings: settings)
        if hasRoom { sampleBytes += shapes[place].offer(sample, samplesMax: samplesMax) }
    }

    private mutating func takeSession(_ id: String) -> LoggedSession? {
        let session: LoggedSession? = sessions.removeValue(forKey: id)
        sessionBytes -= session?.bytes ?? 0
        return session
    }

    private mutating func keep(_ session: LoggedSession, as id: String) {
        messages += 1
        sessions[id] = session
        sessions[id]?.lastSeen = messages
        sessionBytes += session.bytes
        guard sessionBytes > ComparisonLimits.sessionBytesMax else { return }
        for old in sessions.sorted(by: { $0.value.lastSeen < $1.value.lastSeen }).prefix((sessions.count + 1) / 2) {
            _ = takeSession(old.key)
        }
    }
}
