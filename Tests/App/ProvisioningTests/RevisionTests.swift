import Catalog
import Columnar
import Definitions
import SQLSyntax
import Testing

@Suite struct RevisionTests {
    @Test(arguments: [
        ("SELECT a FROM t -- all", "select \"a\"\nfrom public.T", true), ("(a != 1)", "a <> 1", true),
        ("a = 'x'", "a = 'X'", false), ("a = current_user", "a = \"current_user\"", false),
        ("WITH t AS (SELECT 1) SELECT * FROM t", "WITH t AS (SELECT 1) SELECT * FROM public.t", false),
    ]) func spellings(a: String, b: String, isSame: Bool) { #expect(Spelling.isSame(a, b) == isSame) }

    @Test func aDatasetIsReloadedOnlyForOtherRows() throws {
        func spec(_ options: [String: String]) throws -> DatasetSpec {
            try DatasetSpec.make(
                tenant: "t", name: "d", source: ["c", "t"], options: options.map { SpecOption($0, .string($1)) })
        }
        let old = try spec(["refresh": "1h", "where": "n > 1", "trust_statistics": "off"])
        let same = try spec([
            "refresh": "60 minutes", "where": "(N>1)", "trust_statistics": "false", "on_schema_change": "stop",
        ])
        #expect(Revision(from: old, to: same) == .unchanged)
        #expect(
            Revision(from: old, to: try spec(["where": "n > 1"]))
                == Revision(.change, ["ALTER DATASET public.d SET (refresh = NULL, trust_statistics = true)"]))
        #expect(Revision(from: old, to: try spec(["where": "n > 2"])).action == .reload)
    }

    /// An option that the writer lacked would be lost by an export.
    @Test func everyOptionOfATenantIsWritten() throws {
        let special: [String: Value] = [
            "dialect": .string("postgres"), "on_limit": .string("error"), "isolation": .string("none"),
            "folders": .string("/a"), "buckets": .string("s3://b"), "credentials": .string("aws"),
        ]
        for name in TenantRecord.optionNames + TenantPlaces.optionNames {
            let values: [Value] = special[name].map { [$0] } ?? [.integer(7), .string("7s"), .string("x")]
            let made = values.compactMap { try? TenantRecord.make(name: "t", options: [SpecOption(name, $0)]) }
            #expect(Definition(try #require(made.first, "\(name)")).statements.joined().contains("(\(name) = "))
        }
    }

    @Test func aLoginKeepsAPasswordThatItsFileDoesNotName() {
        var user = UserRecord(
            name: "u", tenant: "t", password: .init(iterations: 1, salt: [], storedKey: [], serverKey: []))
        user.mayCreateDatabases = true
        var wanted = UserAttributes()
        wanted.canLogIn = true
        #expect(
            Revision(from: user, to: wanted, limits: RoleLimits()) { _ in false }.statements == [
                "ALTER ROLE u NOCREATEDB"
            ])
        wanted.canLogIn = false
        #expect(
            Revision(from: user, to: wanted, limits: RoleLimits()) { _ in false }.statements == [
                "ALTER ROLE u NOLOGIN NOCREATEDB PASSWORD NULL"
            ])
    }
}
