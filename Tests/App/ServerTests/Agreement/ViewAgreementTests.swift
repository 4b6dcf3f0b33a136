// A materialized view is its SELECT: generated queries become views, their tables change at random, and after every commit each view has the columns and
// the rows of its query, byte by byte. Half-way through the server is stopped or killed.
import PostgresClient
import Testing

@Suite struct ViewAgreementTests {
    private static let viewCount = 10
    /// Commits to one set of tables.
    private static let length = 16

    /// The views of one seed.
    private struct Views {
        var connection: PostgresConnection
        var queries: [String: String] = [:]
        var differences: [String] = []

        /// A query that is refused makes no view.
        mutating func make(_ name: String, _ query: String) throws {
            guard case .result(_, _, let rows, _) = try answer(query) else { return }
            if case .refused(let state) = try answer("CREATE MATERIALIZED VIEW \(name) AS \(query)") {
                // A stream evaluates its constants at CREATE, and a SELECT only if it has a row.
                if rows.isEmpty, state.hasPrefix("22") { return }
                differences.append("CREATE is refused with \(state)\n  \(query)")
            } else {
                queries[name] = query
            }
        }

        /// A view leaves out a row for which its query would fail: it is compared again once the query has an answer.
        mutating func compare(after event: String) throws {
            for (name, query) in queries.sorted(by: { $0.key < $1.key }) {
                guard case let expected = try answer(query), case .result = expected,
                    let difference = Agreement.compare(expected, try answer("SELECT * FROM \(name)")), try !isTie(name, query)
                else { continue }
                differences.append("\(difference)\n  \(query)\n  after \(event)")
                queries[name] = nil
            }
        }

        /// Of 1.0 and 1.00, min and max give the one that they meet last, and a view's rows have no order.
        private func isTie(_ name: String, _ query: String) throws -> Bool {
            let extremes = query.matches(of: /\s(?:min|max)\(.*? AS (c\d)/).map { String($0.1) }
            guard !extremes.isEmpty else { return false }
            let items = try connection.query(query)[0].fields.map { $0.typeOID == 1_700 && extremes.contains($0.name) ? "trim_scale(\($0.name))" : $0.name }
            let answers = try [name, "(\(query)) q"].map { try answer("SELECT \(items.joined(separator: ", ")) FROM \($0)") }
            return if case .result = answers[0] { answers[0] == answers[1] } else { false }
        }

        /// 0 and -0 are one value, of which a view keeps the first.
        func answer(_ sql: String) throws -> Agreement.Answer {
            let answer = try Agreement.answer(connection, GeneratedStatement(sql: sql), isBinary: false)
            guard case .result(let fields, let parameters, let rows, let tag) = answer else { return answer }
            let plain = rows.map { $0.map { $0 == Array("-0".utf8) ? Array("0".utf8) : $0 } }
            return .result(fields: fields, parameters: parameters, rows: plain.sorted(by: Agreement.ordered), tag: tag)
        }
    }

    private func connect(_ server: ServerProcess, _ seed: UInt64) throws -> PostgresConnection {
        try server.connect(settings: ["TimeZone": ["UTC", "Europe/Berlin", "America/New_York"][Int(seed % 3)]])
    }

    /// What differed, and how many of the views were kept by streams.
    private func run(_ seed: UInt64, _ server: ServerProcess) throws -> (differences: [String], kept: Int) {
        var generator = StatementGenerator(seed: seed, leavingOut: ["NULL"])
        var views = Views(connection: try connect(server, seed))
        for sql in generator.preparation() { _ = try views.answer(sql) }
        for number in 1...Self.viewCount { try views.make("v\(number)", generator.nextView().sql) }
        let kept = try views.connection.query("SELECT 1 FROM leibrix.streams")[0].rows.count
        try views.compare(after: "CREATE")
        var commits = 0
        while commits < Self.length, let change = generator.nextChange() {
            guard case .result = try Agreement.answer(views.connection, change, isBinary: false) else { continue }
            commits += 1
            try views.compare(after: "\(change.sql) \(change.parameters.map { $0 ?? "NULL" })")
            guard commits == Self.length / 2, seed % 4 < 2 else { continue }
            if seed % 4 == 0 { server.stop() } else { server.kill() }
            try server.start()
            views.connection = try connect(server, seed)
            try views.compare(after: "a restart")
        }
        for number in 1...Self.viewCount { _ = try views.connection.query("DROP MATERIALIZED VIEW IF EXISTS v\(number)") }
        _ = try views.connection.query("DROP TABLE g1, g2, g3")
        return (views.differences.map { "seed \(seed): \($0)" }, kept)
    }

    /// Seeds that have found something.
    @Test func earlierFindingsStayMended() throws {
        let folder = TemporaryFolder("views")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        for seed in [234, 249, 273, 519, 547, 566, 602] as [UInt64] { #expect(try run(seed, server).differences == []) }
    }

    @Test func aViewIsItsSelect() throws {
        let folder = TemporaryFolder("views")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        var seeds = SeedRun("views", short: 64, long: 2_000)
        var (differences, kept) = ([String](), 0)
        while !seeds.isOver && differences.count < 60 {
            let outcome = Result { try run(seeds.seed, server) }
            let result = try outcome.mapError { HarnessError("seed \(seeds.seed): \($0)\n\(server.logTail())\n\(differences.joined(separator: "\n"))") }.get()
            (differences, kept) = (differences + result.differences, kept + result.kept)
            try seeds.advance(by: Self.length, isClean: differences.isEmpty)
        }
        print("commits under views, of which streams kept \(kept): \(seeds.summary)")
        #expect(differences.isEmpty, "\(differences.count) views differ:\n\(differences.joined(separator: "\n"))")
        // One that is computed when it is read agrees by itself.
        #expect(kept > 0)
        #expect(server.stop() == 0)
    }
}
