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

/// Statements that differ only in their constants.
struct QueryShape {
    var calls: Int = 0
    /// Why it is never run. Leibrix is only asked to prepare it.
    var skipReason: SkipReason?
    private var ranked: [(rank: UInt64, sample: Sample)] = []

    init(skipReason: SkipReason?) { self.skipReason = skipReason }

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
    private(set) var all: [QueryShape] = []
    /// The names of the tables and views that the input creates, which no server has beforehand.
    private(set) var created: Set<String> = []
    private(set) var skipped: [SkipReason: Int] = [:]
    private let database: String
    private let samplesMax: Int
    private var places: [String: Int] = [:]
    private var shapeCounts: [SkipReason?: Int] = [:]
    private var sampleBytes: Int = 0
    private var sessions: [String: LoggedSession] = [:]
    private var sessionBytes: Int = 0
    private var messages: Int = 0

    /// Entries of a log that name another database are skipped.
    package init(database: String, samplesMax: Int) { (self.database, self.samplesMax) = (database, samplesMax) }

    /// Those of the queries.
    var shapes: [QueryShape] { all.filter { $0.skipReason == nil } }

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
            if session.apply(text, parameters) {
                add(text, parameters, [:], skipped: .session)
            } else {
                add(text, parameters, session.settings)
            }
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
        if let name = text.createdRelation, created.count < ComparisonLimits.shapesMax { created.insert(name) }
        let hasValues: Bool = text.tokens.allSatisfy { text.parameterNumber($0) ?? 0 <= parameters.count }
        let reason: SkipReason? = text.writes ? .write : !text.isQuery ? .notQuery : hasValues ? nil : .noParameters
        add(text, parameters, settings, skipped: reason)
    }

    private mutating func add(
        _ text: SQLText, _ parameters: [String?], _ settings: [String: String], skipped reason: SkipReason?
    ) {
        let key: String = (reason?.rawValue ?? "") + text.shape
        let hasRoom: Bool = sampleBytes < ComparisonLimits.sampleBytesMax
        let place: Int = places[key] ?? all.count
        if place == all.count {
            // Each kind has its own limit, so that commands cannot crowd out queries.
            guard hasRoom, shapeCounts[reason, default: 0] < ComparisonLimits.shapesMax else { return skip(.overLimit) }
            shapeCounts[reason, default: 0] += 1
            places[key] = place
            all.append(QueryShape(skipReason: reason))
            sampleBytes += key.utf8.count
        }
        if let reason { skip(reason) }
        all[place].calls += 1
        let sample = Sample(sql: text.string(0..<text.bytes.count), parameters: parameters, settings: settings)
        if hasRoom { sampleBytes += all[place].offer(sample, samplesMax: reason == nil ? samplesMax : 1) }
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
