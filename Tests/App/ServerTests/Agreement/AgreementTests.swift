// Random statements over random tables mean the same here and on a real PostgreSQL 15.
import Foundation
import PostgresClient
import Testing

@Suite(.enabled(if: PostgresServer.isInstalled, "PostgreSQL 15 is not installed")) struct AgreementTests {
    private static let environment = ProcessInfo.processInfo.environment
    /// Statements over one set of tables. Making them would take a third of a soak's time.
    static let length = environment["LEIBRIX_SOAK"] == nil ? 40 : 200

    private struct Servers {
        let postgres: PostgresServer
        let folder: TemporaryFolder
        let server: ServerProcess

        init() throws {
            postgres = try PostgresServer()
            // Letters have cases beyond ASCII here as there, and texts are ordered by their bytes.
            _ = try postgres.connect().query("CREATE DATABASE agreement TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'C.UTF-8'")
            folder = TemporaryFolder("agreement")
            server = try ServerProcess(dataDirectory: folder.path + "/data")
        }

        func connect() throws -> Agreement {
            let real = try PostgresConnection(host: "127.0.0.1", port: postgres.port, user: "admin", database: "agreement")
            return Agreement(postgres: real, server: try server.connect())
        }
    }

    /// The tables of a seed with their first rows; what differs already.
    private func prepare(_ generator: inout StatementGenerator, _ seed: UInt64, _ agreement: Agreement) throws -> String? {
        try agreement.run("DROP TABLE IF EXISTS g1, g2, g3")
        try agreement.run("SET synchronous_commit = off; SET TimeZone = '\(["UTC", "Europe/Berlin", "America/New_York"][Int(seed % 3)])'")
        // These tables are small: with it the evaluator of single rows reads them, without it the engine.
        try agreement.run("SET enable_seqscan = \(seed % 2 == 0)")
        for sql in generator.preparation() {
            if let difference = try agreement.difference(GeneratedStatement(sql: sql), isBinary: false) { return "seed \(seed): \(difference)\n  \(sql)" }
        }
        return nil
    }

    private struct Tally {
        var answered = 0
        var inOtherOrder = 0
        var refusedNaNs = 0
        var differences: [String] = []
    }

    /// Statements over the tables of a seed, until one of them leaves the tables different.
    private func ask(_ seed: UInt64, _ agreement: Agreement, _ tally: inout Tally, length: Int = Self.length) throws {
        var generator = StatementGenerator(seed: seed, leavingOut: Restriction.left)
        if let difference = try prepare(&generator, seed, agreement) { return tally.differences.append(difference) }
        for number in 0..<length {
            let statement = generator.next()
            tally.answered += 1
            switch try agreement.verdict(statement, isBinary: number % 3 == 0) {
            case .same: continue
            case .otherOrder: tally.inOtherOrder += 1
            case .refusedNaN: tally.refusedNaNs += 1
            case .different(let difference):
                tally.differences.append("seed \(seed), statement \(number): \(difference)\n  \(statement.sql)\n  \(statement.parameters.map { $0 ?? "NULL" })")
            }
            if try statement.changes.flatMap(agreement.difference(in:)) != nil { return }
        }
    }

    @Test func generatedStatementsMeanTheSame() throws {
        let servers = try Servers()
        let agreement = try servers.connect()
        var run = SeedRun("statements", short: 240, long: 20_000)
        var tally = Tally()
        while !run.isOver && tally.differences.count < 100 {
            try ask(run.seed, agreement, &tally)
            try run.advance(by: tally.answered - run.done, isClean: tally.differences.isEmpty)
        }
        print("generated statements, of which \(tally.inOtherOrder) met faults in another order and \(tally.refusedNaNs) could not store NaN: \(run.summary)")
        #expect(tally.differences.isEmpty, "\(tally.differences.count) of \(run.done) differ:\n\(tally.differences.joined(separator: "\n"))")
        // Many of them would mean that errors get lost.
        #expect(tally.inOtherOrder <= 10 + run.done / 100)
    }

    /// Seeds that have found something.
    @Test func earlierFindingsStayMended() throws {
        let servers = try Servers()
        let agreement = try servers.connect()
        var tally = Tally()
        for seed in [52, 69, 1_010, 1_075, 1_120, 1_122, 1_129, 2_449, 2_673, 3_015, 3_117] as [UInt64] { try ask(seed, agreement, &tally) }
        for (seed, statement) in [704: 30, 1_002: 16, 1_015: 155, 1_609: 176, 2_752: 34, 4_538: 37, 4_832: 138, 4_974: 18] as KeyValuePairs<UInt64, Int> {
            try ask(seed, agreement, &tally, length: statement + 1)
        }
        #expect(tally.differences == [])
    }

    @Test func theGrammarSaysWhatBelongsTogether() throws {
        let servers = try Servers()
        let agreement = try servers.connect()
        for sql in GrammarGenerator.preparation { try agreement.run(sql) }
        var generator = GrammarGenerator(random: SeededRandom(seed: SeedRun.single))
        var answered = 0
        while answered < (SeedRun.isSoak ? 2_000 : 200) {
            let statement = GeneratedStatement(sql: generator.next())
            guard case .result = try Agreement.answer(agreement.postgres, statement, isBinary: false) else { continue }
            answered += 1
            #expect(try agreement.difference(statement, isBinary: false) == nil, "\(statement.sql)")
        }
    }

    @Test func nestedQueriesMeanTheSame() throws {
        let servers = try Servers()
        let agreement = try servers.connect()
        for sql in NestingGenerator.preparation { try agreement.run(sql) }
        // PostgreSQL overrates these joins, and would take seconds to compile them.
        _ = try agreement.postgres.query("SET jit = off")
        var run = SeedRun("nesting", short: 200, long: 10_000)
        var differences: [String] = []
        while !run.isOver && differences.count < 20 {
            var generator = NestingGenerator(seed: run.seed)
            for _ in 0..<100 {
                let statement = generator.next()
                try agreement.run("BEGIN")
                let verdict = try agreement.verdict(statement, isBinary: false)
                if verdict != .same { differences.append("seed \(run.seed): \(verdict)\n  \(statement.sql)") }
                try agreement.run("ROLLBACK")
            }
            try run.advance(by: 100, isClean: differences.isEmpty)
        }
        print("nested queries: \(run.summary)")
        #expect(differences.isEmpty, "\(differences.count) of \(run.done) differ:\n\(differences.joined(separator: "\n"))")
    }

    @Test func parametersHaveTheTypesOfTheirPlaces() throws {
        let servers = try Servers()
        let agreement = try servers.connect()
        for sql in ParameterPlaces.preparation { try agreement.run(sql) }
        for sql in ParameterPlaces.statements {
            let values = try agreement.postgres.prepare("", sql).parameters.map { ParameterPlaces.values[$0] }
            try agreement.run("BEGIN")
            let difference = try agreement.difference(GeneratedStatement(sql: sql, parameters: values), isBinary: false)
            #expect(difference == nil, "\(sql)")
            try agreement.run("ROLLBACK")
        }
        for (sql, value) in [("SELECT $1::int2[]", "{{1,2},{3,NULL}}"), ("SELECT $1::text[], cardinality($1::text[])", "{{{a}},{{b}}}")] {
            #expect(try agreement.difference(GeneratedStatement(sql: sql, parameters: [value]), isBinary: true) == nil, "\(sql)")
        }
    }

    @Test func typesHaveTheirOrderInEveryPlace() throws {
        let servers = try Servers()
        let agreement = try servers.connect()
        for sql in OrderedTypes.preparation { try agreement.run(sql) }
        for (type, values) in OrderedTypes.values {
            let written = values.map { "'\($0)'::\(type)" }
            let rows = written.enumerated().map { "(\($0 + 1), \($1))" }.joined(separator: ", ")
            try agreement.run("DROP TABLE IF EXISTS t; CREATE TABLE t (id int, v \(type)); INSERT INTO t VALUES \(rows), (6, NULL)")
            for sql in OrderedTypes.queries(written[0], written[1]) where OrderedTypes.exceptions[type].map(sql.contains) != true {
                let statement = GeneratedStatement(sql: sql)
                // Rows alone: the servers number users' types differently. Some types have no min there.
                guard case .result(_, _, let expected, _) = try Agreement.answer(agreement.postgres, statement, isBinary: false) else {
                    #expect(sql.contains("min(v)"))
                    continue
                }
                #expect(try agreement.server.query(sql)[0].rows.sorted(by: Agreement.ordered) == expected, "\(type): \(sql)")
            }
        }
    }

    /// Every production by itself, without restrictions: what still differs, and which restrictions are needed no longer.
    @Test(.enabled(if: environment["LEIBRIX_SURVEY"] != nil, "LEIBRIX_SURVEY is not set")) func survey() throws {
        let servers = try Servers()
        let agreement = try servers.connect()
        var differing: [String: String] = [:]
        let first = SeedRun("survey", short: 0, long: 0).seed
        for seed in first..<first + 8 {
            var generator = StatementGenerator(seed: seed, leavingOut: [])
            guard try prepare(&generator, seed, agreement) == nil else { continue }
            for (productions, isAggregate) in [(Productions.expressions.values.joined(), false), (Productions.aggregates.values.joined(), true)] {
                for production in productions {
                    let statement = generator.sample(production, isAggregate: isAggregate)
                    if let difference = try agreement.difference(statement, isBinary: seed % 2 == 0) { differing[production] = "\(difference)\n    \(statement.sql)" }
                }
            }
        }
        for (production, difference) in differing.sorted(by: { $0.key < $1.key }) where !Restriction.names.contains(production) {
            print("differs: \(production)\n    \(difference)")
        }
        for name in Restriction.names.intersection(Productions.all).sorted() where differing[name] == nil { print("agrees: \(name)") }
    }

    /// A restriction that names nothing hides nothing.
    @Test func restrictionsNameWhatIsGenerated() {
        var known = Productions.all
        for kind in SQLKind.allCases {
            known.insert("\(kind) parameter")
            for value in kind.common { known.insert("\(kind) \(value)") }
            for value in kind.boundary { known.insert("\(kind) \(value)") }
            for declaration in kind.declarations { known.insert("column \(declaration)") }
        }
        let unknown = Restriction.names.subtracting(known)
        #expect(unknown.isEmpty, "\(unknown.sorted())")
    }
}
