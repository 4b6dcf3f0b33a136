// Functions and types that a transaction changes are its own until it commits.
internal import Base
internal import Columnar
internal import Session
internal import Testing

@Suite struct DraftTests {
    private static func rate(_ value: Int) -> String { "CREATE OR REPLACE FUNCTION rate() RETURNS int LANGUAGE sql AS 'SELECT \(value)'" }

    @Test(arguments: [("COMMIT", 2), ("ROLLBACK", 1)] as [(String, Int64)]) func othersCallTheOldFunctionUntilTheEnd(end: String, rate: Int64) async throws {
        let fixture = try Fixture()
        let (own, other) = (try fixture.session(), try fixture.session())
        try await own.run(Self.rate(1))
        try await own.run("CREATE VIEW rates AS SELECT rate(); CREATE FUNCTION twice() RETURNS int LANGUAGE sql AS 'SELECT 2 * rate()'")
        try await own.run("BEGIN; " + Self.rate(2))
        for _ in 0..<2 {
            #expect(try await own.run("SELECT rate(), twice(), * FROM rates") == [[2, 4, 2]])
            #expect(try await other.run("SELECT rate(), twice(), * FROM rates") == [[1, 2, 1]])
        }
        try await own.run(end)
        for session in [own, other] { #expect(try await session.run("SELECT rate()") == [[.integer(rate)]]) }
    }

    @Test func namesComeAndGoWithTheCommit() async throws {
        let fixture = try Fixture()
        let (own, other) = (try fixture.session(), try fixture.session())
        try await own.run("BEGIN; CREATE TYPE mood AS ENUM ('calm'); " + Self.rate(1))
        #expect(await other.failure("SELECT rate()")?.sqlState == "42883")
        #expect(await other.failure("SELECT 'calm'::mood")?.sqlState == "42704")
        try await own.run("COMMIT; BEGIN; DROP TYPE mood; DROP FUNCTION rate; SAVEPOINT s")
        #expect(try await other.run("SELECT rate(), 'calm'::mood::text") == [[1, "calm"]])
        #expect(await own.failure("SELECT rate()")?.sqlState == "42883")
        try await own.run("ROLLBACK TO s; COMMIT")
        #expect(await other.failure("SELECT 'calm'::mood")?.sqlState == "42704")
    }

    @Test func aDomainChecksForOthersUntilTheCommit() async throws {
        let fixture = try Fixture()
        let (own, other) = (try fixture.session(), try fixture.session())
        try await own.run("CREATE DOMAIN size AS int CONSTRAINT above CHECK (VALUE > 0)")
        #expect(try await own.run("BEGIN; ALTER DOMAIN size DROP CONSTRAINT above; SELECT 0::size") == [[0]])
        #expect(await other.failure("SELECT 0::size")?.sqlState == "23514")
        try await own.run("COMMIT")
        #expect(try await other.run("SELECT 0::size") == [[0]])
    }
}
